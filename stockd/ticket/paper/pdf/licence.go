package pdf

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/go-text/typesetting/font/opentype"
	"github.com/go-text/typesetting/font/opentype/tables"
)

// Licences returns the copyright and licence notices stored in the embedded fonts.
func Licences() (string, error) {
	var text strings.Builder
	for _, t := range []*typeface{sans, arabic, eastAsian} {
		file, err := opentype.NewLoader(bytes.NewReader(t.file))
		if err != nil {
			return "", fmt.Errorf("read the font %s: %w", t.name, err)
		}
		raw, err := file.RawTable(opentype.MustNewTag("name"))
		if err != nil {
			return "", fmt.Errorf("read the name table of the font %s: %w", t.name, err)
		}
		names, _, err := tables.ParseName(raw)
		if err != nil {
			return "", fmt.Errorf("read the name table of the font %s: %w", t.name, err)
		}
		const copyright, licence, address = 0, 13, 14
		fmt.Fprintf(&text, "%s\n%s\n%s\n%s\n\n", t.name, names.Name(copyright), names.Name(licence), names.Name(address))
	}
	return text.String(), nil
}
