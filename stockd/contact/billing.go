package contact

import (
	"strings"
	"unicode"

	"github.com/google/uuid"
)

// Billing names the recipient of an order's invoice and credit notes. It is stored as encrypted JSON.
type Billing struct {
	Name    string `json:"name"`
	Address string `json:"address,omitempty"` // may have several lines
	Country string `json:"country,omitempty"`
	VATID   string `json:"vat_id,omitempty"`
}

// Clean returns the details without control characters, blank lines and repeated spaces. Only the address keeps its
// line breaks.
func (b Billing) Clean() Billing {
	var lines []string
	for _, line := range strings.FieldsFunc(b.Address, func(r rune) bool { return r == '\n' || r == '\r' }) {
		if line = cleanLine(line); line != "" {
			lines = append(lines, line)
		}
	}
	return Billing{cleanLine(b.Name), strings.Join(lines, "\n"), cleanLine(b.Country), cleanLine(b.VATID)}
}

func cleanLine(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool {
		return unicode.IsSpace(r) || unicode.IsControl(r)
	}), " ")
}

// SealBilling encrypts the billing details of an order with the current key.
func (b *Book) SealBilling(order uuid.UUID, details Billing) []byte {
	return sealJSON(b.keys[0].cipher(useBilling, order), details)
}

// OpenBilling decrypts the billing details of an order. It returns ErrNoKey if none of the keys fits.
func (b *Book) OpenBilling(order uuid.UUID, sealed []byte) (Billing, error) {
	for _, key := range b.keys {
		if details, ok := openJSON[Billing](key.cipher(useBilling, order), sealed); ok {
			return details, nil
		}
	}
	return Billing{}, ErrNoKey
}
