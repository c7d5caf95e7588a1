package api

import (
	"cmp"
	"fmt"
	"time"

	"ticketrush/stockd/stock"
)

// holdStates are the words for the state of a hold.
var holdStates = map[stock.State]string{stock.Held: "held", stock.Paying: "paying", stock.Sold: "sold"}

// allowedOf are the requests that are possible for a hold in a state.
var allowedOf = map[stock.State][]string{stock.Held: {"extend", "release", "order"}}

// refusal is the problem document of an answer of the engine. event names the request, for illegal-transition.
func refusal(ev *event, a stock.Answer, event string) *problem {
	switch a.Code {
	case stock.CodeSeatTaken:
		return refuse(kindSeatTaken,
			"Somebody else was faster. on_conflict: nearest takes seats like them in the same call.").
			with("conflicts", ev.labels(a.Conflicts)).with("alternatives", ev.labels(a.Alternatives))
	case stock.CodeAllHeld:
		return refuse(kindAllHeld, "Nothing of this is free now; some may come back.").with("free_estimate_s",
			int64((a.FreeEstimate+time.Second-1)/time.Second))
	case stock.CodeSoldOut:
		return refuse(kindSoldOut, "Nothing of this is left.")
	case stock.CodeNotTogether:
		return refuse(kindNotTogether, "A smaller party fits, or together: any.").with("largest_run", a.LargestRun)
	case stock.CodeWouldOrphan:
		suggestions := [][]string{}
		if len(a.Alternatives) > 0 {
			suggestions = append(suggestions, ev.labels(a.Alternatives))
		}
		return refuse(kindWouldOrphan, "Choose seats that leave no single one, or orphans: allow.").with("suggestions",
			suggestions)
	case stock.CodeLimitReached:
		return limitReached(ev, a)
	case stock.CodeLimitBusy:
		return refuse(kindLimitBusy, "Other holds of the same buyer are being tried and may yet be given up. Repeat the "+
			"request with the same key.").after(jitter(busyRetry))
	case stock.CodeHoldExpired:
		return refuse(kindExpired, "Its deadline has passed; the seats are free for others.")
	case stock.CodeHoldNotYours:
		return refuse(kindNotYours, "The hold is another order's.")
	case stock.CodeNoHold:
		return refuse(kindExpired, "The hold is over.")
	case stock.CodeIllegal:
		return illegal(a, event)
	case stock.CodeKeyReused:
		return refuse(kindKeyReused, "Use a fresh key for another request.")
	case stock.CodeKeyInFlight, stock.CodeBusy:
		return refuse(kindKeyInFlight, "Repeat the request with the same key.").after(jitter(busyRetry))
	case stock.CodeUnknownSeat:
		return invalid(fault{"/items", "There is no such seat."})
	case stock.CodeInvalid:
		return invalid(fault{"", "The owner of the seats cannot make sense of this."})
	case stock.CodeOK, stock.CodeReplay:
	}
	return refuse(kindInternal, "")
}

func limitReached(ev *event, a stock.Answer) *problem {
	dimension := cmp.Or(a.Dimension, stock.DimensionTid)
	limit := a.Limit
	if limit == 0 && ev != nil {
		if limit = ev.Limits[dimension]; limit == 0 && dimension == stock.DimensionTid {
			limit = ev.Limits[stock.DimensionAccount]
		}
	}
	counted := "Tickets that are held, being paid and bought count together."
	if ev != nil && dimension == stock.DimensionTid && limit != ev.Limits[dimension] &&
		limit == ev.Limits[stock.DimensionAccount] {
		counted += " The limit per account also counts per visitor, with any account or none."
	}
	p := refuse(kindLimitReached, counted).with("dimension", dimensions[dimension]).with("limit", limit)
	if a.Used < 0 {
		p.detail = fmt.Sprintf("This would be more than %d %s. %s", limit, limitUnits[dimension], counted)
		return p
	}
	p.detail = fmt.Sprintf("%s %d of at most %d. %s", limitOwners[dimension], a.Used, limit, counted)
	if a.Used == 0 {
		p.detail = fmt.Sprintf("At most %d %s are possible. %s", limit, limitUnits[dimension], counted)
	}
	return p.with("used", a.Used)
}

func illegal(a stock.Answer, event string) *problem {
	from, allowed := "held", []string{}
	if a.Hold != nil {
		from = holdStates[a.Hold.State]
		allowed = append(allowed, allowedOf[a.Hold.State]...)
		if a.Hold.State == stock.Held && a.Hold.Order != nilID {
			from, allowed = "ordered", []string{"extend"}
		}
	}
	detail := "This hold does not allow it now."
	if from == "ordered" && event == "release" {
		detail = "There is an order; cancel the order."
	}
	return refuse(kindIllegal, detail).with("from", from).with("event", event).with("allowed", allowed)
}
