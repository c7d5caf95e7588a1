package catalog

import (
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

// Allocation is a named part of an event's stock with its own access rule.
type Allocation = ledger.Allocation

// Access rules that control who may buy from an allocation (a reserved part of an event's stock). A caller with an API
// key may buy from any allocation by naming it in the request, unless its rule is AccessNobody.
const (
	AccessEverybody = "everybody"
	AccessCode      = "code"
	AccessKey       = "key"
	AccessNobody    = "nobody"
)

// AllAllocations returns the default "public" allocation followed by those that the organiser created. The slice is
// indexed by allocation number.
func (e *Event) AllAllocations() []Allocation {
	return append([]Allocation{{No: stock.Public, Name: "public", Access: AccessEverybody}}, e.Allocations...)
}

// Open returns a bit mask, by allocation number, of the allocations from which any buyer may buy.
func (e *Event) Open() uint64 { return e.OpenTo(AccessEverybody) | stock.Public.Mask() }

// OpenTo returns a bit mask, by allocation number, of the allocations that have the given access rule. It never
// includes the default "public" allocation.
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
