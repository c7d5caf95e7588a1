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

// AddFonts adds fonts from files for letters that the embedded ones lack; of a collection only the first. Call
// it before New.
func AddFonts(files ...string) error {
	for _, path := range files {
		file, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		parsed, err := firstFont(file)
		if err != nil {
			return fmt.Errorf("%s is not a font in the format TrueType or OpenType: %w", path, err)
		}
		if _, ok := font.NewFace(parsed).GlyphDataOutline(0); !ok {
			return fmt.Errorf("%s has pictures instead of outlines, which PDFs cannot carry; name another font", path)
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

// nameUnsafe matches characters that names in a PDF may not have.
var nameUnsafe = regexp.MustCompile(`[^A-Za-z0-9-]+`)
