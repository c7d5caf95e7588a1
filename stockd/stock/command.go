package stock

import (
	"github.com/google/uuid"
)

// Kind is the type of a command or operation. The values are stored in the journal and must never be renumbered.
type Kind int16

const (
	KindHold     Kind = 1 + iota // available → held
	KindExtend                   // postpones the deadline of a hold
	KindPin                      // held → paying, for one payment attempt of an order
	KindUnpin                    // paying → held, or → available if Free is set
	KindRelease                  // held → available, on request
	KindExpire                   // held → available, after the deadline
	KindSell                     // paying → sold
	KindRefund                   // sold → available
	KindGrantOut                 // sends capacity to another segment of the area; Hold is the transfer ID
	KindGrantIn                  // receives capacity from another segment of the area; Hold is the transfer ID
	KindOrder                    // creates an order for a hold; changes no seats
	KindNote                     // records a final rejection or a replay; uses a sequence number but changes no seats
	KindLeg                      // available → held, for one leg of a multi-segment hold
	KindUnleg                    // held or paying → available, after the leg's hold was dropped or has ended
	KindAllot                    // reallocates free stock or resizes an area; Hold is the move ID
)

// Command is a request to one segment. Kind determines which of the optional fields apply.
type Command struct {
	Kind    Kind      `json:"kind"`
	Event   EventID   `json:"event"`
	Segment SegmentNo `json:"segment"`
	// Hold is the ID of the hold to create or change, or of the capacity transfer or allocation move.
	Hold uuid.UUID `json:"hold"`
	// Other is the peer segment in a capacity transfer. For KindGrantOut, the peer is the receiver, and Ask.Quantity is
	// the maximum to send (0 means half of the free units). For KindGrantIn, the peer is the sender, and Ask.Quantity is
	// the amount sent.
	Other SegmentNo `json:"other,omitempty"`
	// Request identifies the caller and the idempotency key. It is zero for internal commands, such as expiry.
	Request Request `json:"request"`
	// Ask specifies the seats or units for KindHold and KindLeg.
	Ask Ask `json:"ask"`
	// TTL is the time until the hold expires, in milliseconds, for KindHold and KindExtend.
	TTL int64 `json:"ttl_ms,omitempty"`
	// MaxTTL limits the hold's total lifetime including extensions, in milliseconds, for KindHold.
	MaxTTL int64 `json:"max_ttl_ms,omitempty"`
	// Quotas lists the purchase limits that a new hold counts against, each once. A sale of named tickets adds one quota
	// per ticket for the holder's identity document, in the order of the requested tickets. A sub-hold (leg) lists only
	// the documents of its own tickets. A leg's quotas are charged through the ledger row of its multi-segment hold, and
	// the leg releases them only on a refund.
	Quotas []Quota `json:"quotas,omitempty"`
	// Order and Attempt identify the payment attempt for pin, unpin, sell and refund. KindOrder, and a release that ends
	// an order, use only Order.
	Order   uuid.UUID `json:"order"`
	Attempt int32     `json:"attempt,omitempty"`
	// Try is the attempt number of the multi-segment hold for KindLeg, starting at 1.
	Try int32 `json:"try,omitempty"`
	// Free makes KindUnpin release the seats instead of returning them to the held state.
	Free bool `json:"free,omitempty"`
	// NewOrder is the order to insert for KindOrder. The engine checks its seats and passes it on to the ledger.
	NewOrder *NewOrder `json:"new_order,omitempty"`
	// Allot describes the step for KindAllot.
	Allot *Allot `json:"allot,omitempty"`
}

// Request identifies a client request for idempotency. Scope is a hash of the caller's identity (the waiting room's
// visitor ID or the API key), Key is a hash of the Idempotency-Key header, and Fingerprint is a hash of the payload.
type Request struct {
	Scope       uuid.UUID `json:"scope"`
	Key         uuid.UUID `json:"key"`
	Fingerprint uuid.UUID `json:"fingerprint"`
}

// Dimension is the kind of key under which a purchase limit counts tickets, such as per visitor, per account or per
// identity document.
type Dimension int16

const (
	DimensionTid Dimension = 1 + iota
	DimensionAccount
	DimensionDocument
	DimensionCode      // a sale code
	DimensionCodeBuyer // a buyer within a batch of sale codes
	DimensionTerms     // carries a hold's prices, not a limit; see Terms.Quota

	dimensions
)

// Limits is the maximum number of seats per buyer in an event, indexed by Dimension. Zero means unlimited.
type Limits [dimensions]int32

// Quota is a purchase limit that a hold counts against. Limit is the maximum number of an event's seats that may be
// held, pinned or sold under the same Key, which identifies the buyer, for example. A hold counts as one seat against
// the quota of an identity document, and with all its seats against any other quota.
type Quota struct {
	Dimension Dimension `json:"dimension"`
	Key       uuid.UUID `json:"key"` // hash of the tid, account or document
	Limit     int32     `json:"limit"`
	// Seat is the seat that a document quota is bound to, and 0 for other dimensions. It must be 0 in a command: the
	// segment sets it when it selects the seats, which for a multi-segment hold happens leg by leg.
	Seat SeatID `json:"seat,omitempty"`
}

// Together specifies how closely a party must be seated. With TogetherPreferred a segment rejects the request rather
// than scatter the party, because another segment may have adjacent seats. Callers should therefore try every segment
// with TogetherPreferred before they fall back to TogetherAny.
type Together int8

const (
	TogetherPreferred Together = iota // adjacent, in two rows, or in nearby groups of at least two
	TogetherRequired                  // adjacent only
	TogetherAny                       // like TogetherPreferred, then any seats, including companion seats
)

// Orphans specifies whether a selection may leave an orphan: a free seat with no free neighbour.
type Orphans int8

const (
	OrphansAvoid Orphans = iota
	OrphansNever
	OrphansAllow
)

// Ask specifies the contents of a hold: either a list of specific seats, or a quantity of best-available seats or area
// units.
type Ask struct {
	Seats []SeatAsk `json:"seats,omitempty"`
	// Quantity is the number of seats or units for the segment to select. It must be 0 if Seats is set.
	Quantity int32 `json:"quantity,omitempty"`
	// Types lists the type of each of the Quantity tickets. If it is empty, all have type 0.
	Types []int16 `json:"types,omitempty"`
	// Categories is the mask of acceptable categories. Zero means any.
	Categories uint64   `json:"categories,omitempty"`
	Together   Together `json:"together,omitempty"`
	Orphans    Orphans  `json:"orphans,omitempty"`
	// Accessible is the number of seats that must be accessible. Their free companion seats are preferred for the rest of
	// the party.
	Accessible int32 `json:"accessible,omitempty"`
	// Nearest substitutes equivalent seats, instead of failing, if a requested seat is taken.
	Nearest bool `json:"nearest,omitempty"`
	// Allocations is the mask of allocations that the buyer may use. Zero means only Public.
	Allocations uint64 `json:"allocations,omitempty"`
}

// SeatAsk requests a specific seat with a ticket type.
type SeatAsk struct {
	Seat SeatID `json:"seat"`
	Type int16  `json:"type"`
}

// NewOrder is the order that KindOrder creates. Amounts are in minor units of Currency.
type NewOrder struct {
	ID       uuid.UUID   `json:"id"`
	Buyer    string      `json:"buyer"` // pseudonym
	Currency string      `json:"currency"`
	ClientIP string      `json:"client_ip,omitempty"`
	Lines    []OrderLine `json:"lines"`
}

// OrderLine is the price of one seat, fixed when the order is created.
type OrderLine struct {
	Seat SeatID `json:"seat"`
	Type int16  `json:"type"`
	Face int64  `json:"face"`
	Fee  int64  `json:"fee"`
	Tax  int64  `json:"tax"`
	Rates
	ListPrice
}
