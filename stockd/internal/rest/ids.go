package rest

import (
	"strings"

	"github.com/google/uuid"
)

// Prefixes of ids.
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

// ParseID reads an id in its one form: prefix, lower case, dashes.
func ParseID(text, prefix string) (uuid.UUID, bool) {
	rest, ok := strings.CutPrefix(text, prefix)
	if !ok || len(rest) != 36 {
		return uuid.UUID{}, false
	}
	id, err := uuid.Parse(rest)
	return id, err == nil && id.String() == rest
}

// AsUUIDv8 makes a hash a UUID of version 8 (RFC 9562).
func AsUUIDv8(id uuid.UUID) uuid.UUID {
	id[6] = 0x80 | id[6]&0x0f
	id[8] = 0x80 | id[8]&0x3f
	return id
}
