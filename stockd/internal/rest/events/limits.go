package events

import (
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/stock"
)

// limitDefault is the default ticket limit per visitor for an event with a waiting room. It prevents one pass from
// buying all tickets.
const limitDefault = 8

// limitsBody holds the purchase limits in a request. Zero means no limit, and nil that the field was omitted.
type limitsBody struct {
	Tid      *int32 `json:"tid,omitempty"`
	Account  *int32 `json:"account,omitempty"`
	Document *int32 `json:"document,omitempty"`
}

// limitsDoc holds an event's purchase limits in a response. Zero means no limit.
type limitsDoc struct {
	Tid      int32 `json:"tid"` // per visitor
	Account  int32 `json:"account"`
	Document int32 `json:"document"`
}

func limitsOf(ev *rest.Event) limitsDoc {
	return limitsDoc{ev.Limits[stock.DimensionTid], ev.Limits[stock.DimensionAccount], ev.Limits[stock.DimensionDocument]}
}

// all returns the purchase limits, keyed by what they count: visitor, account or identity document.
func (b *limitsBody) all() map[stock.Dimension]*int32 {
	return map[stock.Dimension]*int32{stock.DimensionTid: b.Tid, stock.DimensionAccount: b.Account,
		stock.DimensionDocument: b.Document}
}

func (b *limitsBody) check(f *problem.FieldErrors) {
	for d, n := range b.all() {
		if n != nil && (*n < 0 || *n > limitMax) {
			f.Add("/limits/"+rest.DimensionNames[d], "Must be 0 to %d; 0 is no limit.", limitMax)
		}
	}
}

// resolve returns the purchase limits of a new event. If the event has a waiting room and the request sets no limit per
// visitor, limitDefault applies. The exception is an event with a limit per account and none per document: the account
// limit is also enforced per visitor, so no default is needed.
func (b *limitsBody) resolve(room string) (limits stock.Limits) {
	for d, n := range b.all() {
		limits[d] = rest.ValueOr(n, 0)
	}
	if b.Tid == nil && room != "" && (limits[stock.DimensionAccount] == 0 || limits[stock.DimensionDocument] > 0) {
		limits[stock.DimensionTid] = limitDefault
	}
	return limits
}

// matches reports whether a stored event has the requested limits. An omitted limit matches any value, so that a retry
// also matches an event that an earlier release stored without the default limit.
func (b *limitsBody) matches(ev *rest.Event) bool {
	for d, n := range b.all() {
		if n != nil && *n != ev.Limits[d] {
			return false
		}
	}
	return true
}
