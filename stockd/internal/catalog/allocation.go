package catalog

import (
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

// Allocation is a named part of an event's stock with its own access rule.
type Allocation = ledger.Allocation

// Access rules of an allocation. An API key may buy from any allocation that the request names, unless the allocation's
// rule is AccessNobody.
const (
	AccessEverybody = "everybody"
	AccessCode      = "code"
	AccessKey       = "key"
	AccessNobody    = "nobody"
)

// AllAllocations returns the public allocation and the named ones, indexed by number.
func (e *Event) AllAllocations() []Allocation {
	return append([]Allocation{{No: stock.Public, Name: "public", Access: AccessEverybody}}, e.Allocations...)
}

// Open returns the mask of the allocations that have no access restriction.
func (e *Event) Open() uint64 { return e.OpenTo(AccessEverybody) | stock.Public.Mask() }

// OpenTo returns the mask of the named allocations with the given access rule.
func (e *Event) OpenTo(access string) (mask uint64) {
	for _, a := range e.Allocations {
		if a.Access == access {
			mask |= a.No.Mask()
		}
	}
	return mask
}

// SegmentNumbers returns the numbers of all segments.
func (e *Event) SegmentNumbers() []stock.SegmentNo {
	numbers := make([]stock.SegmentNo, len(e.Segments))
	for i := range e.Segments {
		numbers[i] = e.Segments[i].No
	}
	return numbers
}

// FreeWithCode returns the number of free tickets that require an access code. Pass Node.CountsIn as countsIn.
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
