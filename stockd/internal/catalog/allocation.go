package catalog

import (
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

// Allocation is a part of an event's stock, and who may buy it.
type Allocation = ledger.Allocation

// Who may buy from an allocation. API keys may buy from all but AccessNobody, when they name it.
const (
	AccessEverybody = "everybody"
	AccessCode      = "code"
	AccessKey       = "key"
	AccessNobody    = "nobody"
)

// AllAllocations are the public allocation and the named ones. The index of each is its number.
func (e *Event) AllAllocations() []Allocation {
	return append([]Allocation{{No: stock.Public, Name: "public", Access: AccessEverybody}}, e.Allocations...)
}

// Open is the mask of the allocations that everybody may buy from.
func (e *Event) Open() uint64 { return e.OpenTo(AccessEverybody) | stock.Public.Mask() }

// OpenTo is the mask of the named allocations that have an access.
func (e *Event) OpenTo(access string) (mask uint64) {
	for _, a := range e.Allocations {
		if a.Access == access {
			mask |= a.No.Mask()
		}
	}
	return mask
}

// SegmentNumbers are the numbers of all segments.
func (e *Event) SegmentNumbers() []stock.SegmentNo {
	numbers := make([]stock.SegmentNo, len(e.Segments))
	for i := range e.Segments {
		numbers[i] = e.Segments[i].No
	}
	return numbers
}

// FreeWithCode is how many free places only a code opens. countsIn is Node.CountsIn.
func (e *Event) FreeWithCode(
	countsIn func(stock.EventID, uint64) (map[stock.SegmentNo]stock.Counts, time.Time, bool)) (free int32) {
	if coded := e.OpenTo(AccessCode); coded != 0 {
		counts, _, _ := countsIn(e.Number, coded)
		for _, c := range counts {
			free += c.Free
		}
	}
	return free
}
