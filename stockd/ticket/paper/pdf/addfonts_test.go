package pdf

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-text/typesetting/font/opentype"
)

// koreanFont returns a font whose only character is U+D55C.
func koreanFont(t *testing.T) []byte {
	t.Helper()
	file, err := opentype.NewLoader(bytes.NewReader(sans.file))
	if err != nil {
		t.Fatal(err)
	}
	picture, _ := sans.parse().NominalGlyph('H')
	// Build a cmap with one format 12 subtable (platform 3, encoding 10) and one character group.
	letters := pack(uint16(0), uint16(1), uint16(3), uint16(10), uint32(12), uint16(12), uint16(0), uint32(28), uint32(0),
		uint32(1), uint32(0xd55c), uint32(0xd55c), uint32(picture))
	if size := binary.Size(letters); size != 40 {
		t.Fatalf("the cmap table has %d bytes", size)
	}
	tables := []opentype.Table{{Tag: opentype.MustNewTag("cmap"), Content: letters}}
	for _, name := range []string{"glyf", "head", "hhea", "hmtx", "loca", "maxp"} {
		content, err := file.RawTable(opentype.MustNewTag(name))
		if err != nil {
			t.Fatal(err)
		}
		tables = append(tables, opentype.Table{Tag: opentype.MustNewTag(name), Content: content})
	}
	return opentype.WriteTTF(tables)
}

// This test is not parallel, because AddFonts must run before New.
func TestAddFontsSuppliesMissingGlyphs(t *testing.T) {
	dir := t.TempDir()
	good, bad := filepath.Join(dir, "Korean (1).ttf"), filepath.Join(dir, "bad.ttf")
	for path, content := range map[string][]byte{good: koreanFont(t), bad: []byte("no font")} {
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := AddFonts(bad); err == nil || !strings.Contains(err.Error(), "bad.ttf is not a font") {
		t.Errorf("%v", err)
	}
	if err := AddFonts(filepath.Join(dir, "none.ttf")); !os.IsNotExist(err) {
		t.Errorf("%v", err)
	}
	if before := Printable("한 A"); before != "A" {
		t.Errorf("without the font: %q", before)
	}
	if err := AddFonts(good); err != nil {
		t.Fatal(err)
	}
	if after := Printable("한 A"); after != "한 A" {
		t.Errorf("with the font: %q", after)
	}
}
