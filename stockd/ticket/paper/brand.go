package paper

import (
	"encoding/hex"
	"strings"

	"ticketrush/stockd/ticket/paper/pdf"
)

// Seller is the business that sells the tickets. All its fields are optional.
type Seller struct {
	Name, Email string
	Address     string // may have several lines
	Colour      string // #rrggbb, dark enough for text on white
	Logo        *Image
}

// Colours of a ticket; style.css has the same.
var (
	defaultAccent = pdf.Colour{0xb2, 0x2f, 0x16}
	softColour    = pdf.Colour{0x55, 0x52, 0x5f}
	lineColour    = pdf.Colour{0xbd, 0xb7, 0xad}
	white         = pdf.Colour{0xff, 0xff, 0xff}
)

// accent returns the seller's colour, or the default if it is missing or invalid.
func (s Seller) accent() pdf.Colour {
	channels, err := hex.DecodeString(strings.TrimPrefix(s.Colour, "#"))
	if err != nil || len(channels) != 3 {
		return defaultAccent
	}
	return pdf.Colour(channels)
}

// ContactLines returns the seller's name, the lines of its address and its e-mail address.
func (s Seller) ContactLines() []string {
	return strings.FieldsFunc(s.Name+"\n"+s.Address+"\n"+s.Email, func(r rune) bool { return r == '\n' })
}
