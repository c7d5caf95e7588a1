package pdf

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/go-text/typesetting/font"
	"github.com/go-text/typesetting/font/opentype"
)

// AddFonts loads font files as fallbacks for characters that the embedded fonts lack. It uses only the first font of a
// collection. Call it before New.
func AddFonts(files ...string) error {
	for _, path := range files {
		file, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		parsed, err := firstFont(file)
		if err != nil {
			return fmt.Errorf("%s is not a font in TrueType or OpenType format: %w", path, err)
		}
		if _, ok := font.NewFace(parsed).GlyphDataOutline(0); !ok {
			return fmt.Errorf("%s is a bitmap font, which cannot be embedded; use an outline font", path)
		}
		name := nameUnsafe.ReplaceAllString(strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)), "-")
		one := &typeface{name: name, parse: func() *font.Font { return parsed }}
		regularFaces, boldFaces = append(regularFaces, one), append(boldFaces, one)
	}
	typesetters = newTypesetters()
	return nil
}

func firstFont(file []byte) (*font.Font, error) {
	fonts, err := opentype.NewLoaders(bytes.NewReader(file))
	if err != nil {
		return nil, err
	}
	return font.NewFont(fonts[0])
}

// nameUnsafe matches the characters that are replaced in a PDF font name.
var nameUnsafe = regexp.MustCompile(`[^A-Za-z0-9-]+`)
