// Package seller validates, stores and caches seller profiles: the business that sells an organiser's tickets, its
// legal pages and its branding.
package seller

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"time"
)

// Profile is one version of an organiser's seller profile. The zero value means that the organiser has none.
type Profile struct {
	Version int32 // from 1
	// TermsSince is the first version since which the name, the terms and the privacy notice are unchanged.
	TermsSince int32
	CreatedAt  time.Time

	Details
	Logo Logo // empty if there is none
}

// Details holds the settings of a profile, except for the logo. Only Name is required.
type Details struct {
	Name       string // the legal name
	Address    string // lines are separated by \n
	Email      string // for buyers' questions
	SenderName string // see Sender
	Colour     string // #rrggbb; see NewTheme for tones that are readable
	Pages
	// ConsentRequired makes the API reject a buyer's order without consent.
	ConsentRequired bool
}

// Pages holds the legal pages.
type Pages struct {
	Terms   Page `json:"terms,omitzero"`
	Privacy Page `json:"privacy,omitzero"`
	Imprint Page `json:"imprint,omitzero"`
}

// Page is a legal page. At most one of its fields is set.
type Page struct {
	Text string `json:"text,omitempty"` // plain text
	URL  string `json:"url,omitempty"`  // an https URL
}

// Sender returns the display name for the From header of mails, or "" if there is no profile.
func (d *Details) Sender() string { return cmp.Or(d.SenderName, d.Name) }

// HasTerms reports whether there are terms that a buyer can accept.
func (d *Details) HasTerms() bool { return d.Terms != Page{} }

// hasSameTerms reports whether a buyer who accepted one of the profiles has also accepted the other.
func (d *Details) hasSameTerms(other *Details) bool {
	return d.Name == other.Name && d.Terms == other.Terms && d.Privacy == other.Privacy
}

func (p *Profile) hasSameContent(other *Profile) bool {
	return p.Details == other.Details && bytes.Equal(p.Logo, other.Logo)
}

// Logo is an image file as NewLogo returns it: an 8-bit PNG, which may be transparent, or a baseline JPEG.
type Logo []byte

// MediaType returns image/png or image/jpeg.
func (l Logo) MediaType() string { return http.DetectContentType(l) }

// Digest returns a hash that is safe in URLs, or "" if the logo is empty.
func (l Logo) Digest() string {
	if len(l) == 0 {
		return ""
	}
	sum := sha256.Sum256(l)
	return base64.RawURLEncoding.EncodeToString(sum[:18])
}
