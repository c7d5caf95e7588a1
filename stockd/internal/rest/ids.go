package rest

import (
	"strings"

	"github.com/google/uuid"
)

// Prefixes of resource IDs.
const (
	PrefixChart   = "cht_"
	PrefixEvent   = "evt_"
	PrefixHold    = "hold_"
	PrefixMove    = "mov_"
	PrefixOrder   = "ord_"
	PrefixPayment = "pay_"
	PrefixRefund  = "ref_"
	PrefixTicket  = "tkt_"
	PrefixOffer   = "off_"
)

// ParseID parses an ID in canonical form: the prefix, then a lower-case UUID with dashes.
func ParseID(text, prefix string) (uuid.UUID, bool) {
	rest, ok := strings.CutPrefix(text, prefix)
	if !ok || len(rest) != 36 {
		return uuid.UUID{}, false
	}
	id, err := uuid.Parse(rest)
	return id, err == nil && id.String() == rest
}

// AsUUIDv8 sets the version and variant bits of a hash to make it a version 8 UUID (RFC 9562).
func AsUUIDv8(id uuid.UUID) uuid.UUID {
	id[6] = 0x80 | id[6]&0x0f
	id[8] = 0x80 | id[8]&0x3f
	return id
}
