package rest

import (
	"cmp"
	"fmt"
	"time"

	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/stock"
)

// HoldStateNames maps the states of a hold to their names in the API.
var HoldStateNames = map[stock.State]string{stock.Held: "held", stock.Paying: "paying", stock.Sold: "sold"}

// allowedOf are the requests that are possible for a hold in a state.
var allowedOf = map[stock.State][]string{stock.Held: {"extend", "release", "order"}}

// StockProblem converts a rejection by the stock engine to a problem. event names the request in an illegal-transition
// problem.
func StockProblem(ev *Event, a stock.Answer, event string) *problem.Problem {
	switch a.Code {
	case stock.CodeSeatTaken:
		return problem.New(problem.SeatTaken,
			"Somebody else was faster. on_conflict: nearest takes seats like them in the same call.").
			With("conflicts", ev.SeatLabels(a.Conflicts)).With("alternatives", ev.SeatLabels(a.Alternatives))
	case stock.CodeAllHeld:
		return problem.New(problem.AllHeld, "Nothing of this is free now; some may come back.").With("free_estimate_s",
			int64((a.FreeEstimate+time.Second-1)/time.Second))
	case stock.CodeSoldOut:
		return problem.New(problem.SoldOut, "Nothing of this is left.")
	case stock.CodeNotTogether:
		return problem.New(problem.NotTogether, "A smaller party fits, or together: any.").With("largest_run", a.LargestRun)
	case stock.CodeWouldOrphan:
		suggestions := [][]string{}
		if len(a.Alternatives) > 0 {
			suggestions = append(suggestions, ev.SeatLabels(a.Alternatives))
		}
		return problem.New(problem.WouldOrphan, "Choose seats that leave no single one, or orphans: allow.").
			With("suggestions",
				suggestions)
	case stock.CodeLimitReached:
		return limitReached(ev, a)
	case stock.CodeLimitBusy:
		return problem.New(problem.LimitBusy,
			"Other holds of the same buyer are being tried and may yet be given up. Repeat the "+
				"request with the same key.").WithRetryAfter(problem.Jitter(problem.BusyRetry))
	case stock.CodeHoldExpired:
		return problem.New(problem.HoldExpired, "Its deadline has passed; the seats are free for others.")
	case stock.CodeHoldNotYours:
		return problem.New(problem.NotYours, "The hold is another order's.")
	case stock.CodeNoHold:
		return problem.New(problem.HoldExpired, "The hold is over.")
	case stock.CodeIllegal:
		return illegal(a, event)
	case stock.CodeKeyReused:
		return problem.New(problem.KeyReused, "Use a fresh key for another request.")
	case stock.CodeKeyInFlight, stock.CodeBusy:
		return problem.New(problem.KeyInFlight, "Repeat the request with the same key.").
			WithRetryAfter(problem.Jitter(problem.BusyRetry))
	case stock.CodeUnknownSeat:
		return problem.InvalidField("/items", "There is no such seat.")
	case stock.CodeInvalid:
		return problem.InvalidField("", "The owner of the seats cannot make sense of this.")
	case stock.CodeOK, stock.CodeReplay:
	}
	return problem.New(problem.Internal, "")
}

func limitReached(ev *Event, a stock.Answer) *problem.Problem {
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
	p := problem.New(problem.LimitReached, counted).With("dimension", DimensionNames[dimension]).With("limit", limit)
	if a.Used < 0 {
		p.Detail = fmt.Sprintf("This would be more than %d %s. %s", limit, limitUnits[dimension], counted)
		return p
	}
	p.Detail = fmt.Sprintf("%s %d of at most %d. %s", limitOwners[dimension], a.Used, limit, counted)
	if a.Used == 0 {
		p.Detail = fmt.Sprintf("At most %d %s are possible. %s", limit, limitUnits[dimension], counted)
	}
	return p.With("used", a.Used)
}

func illegal(a stock.Answer, event string) *problem.Problem {
	from, allowed := "held", []string{}
	if a.Hold != nil {
		from = HoldStateNames[a.Hold.State]
		allowed = append(allowed, allowedOf[a.Hold.State]...)
		if a.Hold.State == stock.Held && a.Hold.Order != NilID {
			from, allowed = "ordered", []string{"extend"}
		}
	}
	detail := "This hold does not allow it now."
	if from == "ordered" && event == "release" {
		detail = "There is an order; cancel the order."
	}
	return problem.New(problem.IllegalTransition, detail).With("from", from).With("event", event).With("allowed", allowed)
}
