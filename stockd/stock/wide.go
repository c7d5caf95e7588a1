package stock

import (
	"slices"

	"github.com/google/uuid"
)

// WideHold describes a multi-segment ("wide") hold to be created, as stored in its ledger row.
type WideHold struct {
	ID       uuid.UUID
	Event    EventID
	Segments []SegmentNo // sorted
	Quantity int32       // total over all legs
	Quotas   []Quota     // includes one document per ticket, in leg order
	Request  Request
}

// Segments returns the distinct segments of the hold's seats, sorted.
func (v *HoldView) Segments() []SegmentNo {
	var all []SegmentNo
	for _, s := range v.Seats {
		all = append(all, s.Seat.Segment())
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Wide reports whether the hold spans several segments.
func (v *HoldView) Wide() bool { return v.Segment == 0 }

// HoldState is the state of a hold's ledger row. The values are stored in the ledger.
type HoldState int16

const (
	HoldTrying  HoldState = iota // multi-segment only: the legs are being reserved
	HoldHeld                     // the seats are held or pinned
	HoldDropped                  // multi-segment only: the attempt was aborted
	HoldEnded                    // the seats were released or sold
)

// WideRow is the ledger's state of a hold that spans several segments. Each segment uses it to decide whether to keep
// or free its part of the hold. The Try field is the number of the attempt to reserve all parts.
type WideRow struct {
	Hold  uuid.UUID
	State HoldState
	Try   int32
}

// Keeps reports whether the multi-segment hold still needs a sub-hold (leg) that was reserved in the attempt with the
// given number.
func (r WideRow) Keeps(try int32) bool {
	return r.Try <= try && (r.State == HoldTrying || r.State == HoldHeld)
}

// WideCode converts the outcome of a ledger call on a multi-segment hold to a result code.
func (o Outcome) WideCode() Code {
	switch o {
	case OutcomeApplied:
		return CodeOK
	case OutcomeReplay:
		return CodeReplay
	case OutcomeKeyReused:
		return CodeKeyReused
	case OutcomeHoldGone:
		return CodeHoldExpired
	case OutcomeOrderNo, OutcomeOrderOpen:
		return CodeIllegal
	case OutcomeLimitBusy:
		return CodeLimitBusy
	}
	return CodeBusy
}
