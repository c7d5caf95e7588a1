package mail

import (
	"cmp"
	"net/mail"
	"strings"
	"unicode"

	"ticketrush/stockd/ticket/paper"
)

// Seller is the business in whose name a mail is sent. All its fields are optional.
type Seller struct {
	Name, Address                    string // the address may have several lines
	SenderName                       string // replaces the name in the From header
	Email                            string // receives replies
	Colour, OnColour                 string // of the button and its text, as #rrggbb
	TermsURL, PrivacyURL, ImprintURL string // each may be a path in the shop
	Logo                             *paper.Image
}

// Names of the inline images. A mail contains one only if its HTML refers to it, as in src="cid:logo.jpg".
const (
	logoFile    = "logo.jpg"
	pictureFile = "picture.jpg"
)

// from returns the operator's address with the seller's name. The address stays, because SPF and DKIM cover only it.
func (s *Sender) from(l *Letter) *mail.Address {
	// Mail clients would decode an RFC 2047 encoded word, even in quotes.
	words := strings.FieldsFunc(strings.ReplaceAll(l.Seller.SenderName, "=?", "= ?"),
		func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) })
	return &mail.Address{Name: cmp.Or(strings.Join(words, " "), s.From.Name), Address: s.From.Address}
}

// replyTo returns the seller's address, or else the operator's, which may be nil.
func (s *Sender) replyTo(l *Letter) *mail.Address {
	if a, err := ParseAddress(l.Seller.Email); err == nil {
		return &mail.Address{Address: a.Address}
	}
	return s.ReplyTo
}

// link is a labelled URL.
type link struct{ Label, URL string }

// setSeller sets the fields that derive from the seller and the images.
func (v *view) setSeller(t translate) {
	s := &v.Seller
	if s.Colour == "" {
		s.Colour, s.OnColour = "#c8371b", "#ffffff"
	}
	lines := paper.Seller{Name: s.Name, Address: s.Address, Email: s.Email}.ContactLines()
	v.Contact = strings.Join(lines, " · ")
	for _, l := range []link{{"terms", s.TermsURL}, {"privacy", s.PrivacyURL}, {"imprint", s.ImprintURL}} {
		if strings.HasPrefix(l.URL, "/") {
			l.URL = v.Shop + l.URL
		}
		if l.URL != "" {
			v.Legal = append(v.Legal, link{t("legal." + l.Label), l.URL})
		}
	}
	v.LogoWidth, v.PictureWidth = displayWidth(s.Logo, 180, 44), displayWidth(v.Picture, 510, 340)
}

// displayWidth returns the width at which an image fits into a box, in CSS pixels. Outlook ignores max-height.
func displayWidth(img *paper.Image, width, height int) int {
	if img == nil {
		return 0
	}
	return max(1, min(width, img.Width*height/img.Height))
}
