package stock

import "github.com/google/uuid"

// SeatRow is the ledger's record of a seat or area unit. Load does not need rows for seats that have never changed.
type SeatRow struct {
	Seat       SeatID
	State      State
	Ver        int32
	Hold       uuid.UUID // zero when available
	Generation int32
	Order      uuid.UUID
	Attempt    int32
	Type       int16
	Allocation Allocation
}

// AreaRow is the ledger's record of an area segment, excluding its units.
type AreaRow struct {
	NextUnit int32                // lowest unit number not yet issued
	Added    int32                // net change in capacity from resizing
	Places   map[Allocation]int32 // capacity of each named allocation
}

// HoldRow is the ledger's record of a hold. Deadline, in Unix milliseconds, may have been adjusted by the loading node.
// The row of a sold hold is optional; it supplies the quotas that a refund returns.
type HoldRow struct {
	ID         uuid.UUID
	Generation int32
	Quantity   int32
	Deadline   int64
	MaxExpires int64
	Order      uuid.UUID
	Attempt    int32
	Quotas     []Quota
	// Leg marks a multi-segment hold. Quantity and Deadline are then ignored, as are documents bound to seats in other
	// segments.
	Leg bool
	// Rearmed reports whether Deadline differs from the one stored in the ledger.
	Rearmed bool
}

// Leg identifies a sub-hold: the part of a multi-segment hold that is in one segment. Try is its attempt number.
type Leg struct {
	Hold uuid.UUID
	Try  int32
}

// Pin identifies a hold that is reserved for a payment attempt.
type Pin struct {
	Hold    uuid.UUID
	Order   uuid.UUID
	Attempt int32
}
