package events

import (
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/stock"
)

// limitDefault is the most tickets per visitor of an event with a waiting room that was created without such a
// limit, so that one pass does not buy all of them.
const limitDefault = 8

// limitsBody are the limits of a new event as they are sent: 0 is none, nil was left out.
type limitsBody struct {
	Tid      *int32 `json:"tid,omitempty"`
	Account  *int32 `json:"account,omitempty"`
	Document *int32 `json:"document,omitempty"`
}

// limitsDoc are the limits of an event as the API tells them.
type limitsDoc struct {
	Tid      int32 `json:"tid"` // 0: none, as the others
	Account  int32 `json:"account"`
	Document int32 `json:"document"`
}

func limitsOf(ev *rest.Event) limitsDoc {
	return limitsDoc{ev.Limits[stock.DimensionTid], ev.Limits[stock.DimensionAccount], ev.Limits[stock.DimensionDocument]}
}

// all are the limits by their dimension.
func (b *limitsBody) all() map[stock.Dimension]*int32 {
	return map[stock.Dimension]*int32{stock.DimensionTid: b.Tid, stock.DimensionAccount: b.Account,
		stock.DimensionDocument: b.Document}
}

func (b *limitsBody) check(f *problem.FieldErrors) {
	for d, n := range b.all() {
		if n != nil && (*n < 0 || *n > limitMax) {
			f.Add("/limits/"+rest.DimensionNames[d], "0 to %d; 0 is no limit.", limitMax)
		}
	}
}

// of returns the limits of a new event with this waiting room. A limit per account also counts per visitor, so it
// replaces the default, unless there is also a limit per document.
func (b *limitsBody) of(room string) (limits stock.Limits) {
	for d, n := range b.all() {
		limits[d] = rest.ValueOr(n, 0)
	}
	if b.Tid == nil && room != "" && (limits[stock.DimensionAccount] == 0 || limits[stock.DimensionDocument] > 0) {
		limits[stock.DimensionTid] = limitDefault
	}
	return limits
}

// allow reports whether a stored event has these limits. One that was left out may be anything: so the same request
// stays the same event, also where an earlier version stored it without a limit.
func (b *limitsBody) allow(ev *rest.Event) bool {
	for d, n := range b.all() {
		if n != nil && *n != ev.Limits[d] {
			return false
		}
	}
	return true
}
