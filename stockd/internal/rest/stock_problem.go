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

// allowedActions lists the actions that a hold permits in each state.
var allowedActions = map[stock.State][]string{stock.Held: {"extend", "release", "order"}}

// StockProblem converts a rejection by the stock engine to a problem document. The event parameter names the attempted
// action, for use in an IllegalTransition problem.
func StockProblem(ev *Event, a stock.Answer, event string) *problem.Problem {
	switch a.Code {
	case stock.CodeSeatTaken:
		return problem.New(problem.SeatTaken,
			"Another buyer took a seat first. Use on_conflict: nearest to get similar seats instead.").
			With("conflicts", ev.SeatLabels(a.Conflicts)).With("alternatives", ev.SeatLabels(a.Alternatives))
	case stock.CodeAllHeld:
		return problem.New(problem.AllHeld, "All matching tickets are held; some may be released.").With("free_estimate_s",
			int64((a.FreeEstimate+time.Second-1)/time.Second))
	case stock.CodeSoldOut:
		return problem.New(problem.SoldOut, "All matching tickets are sold.")
	case stock.CodeNotTogether:
		return problem.New(problem.NotTogether,
			"Request fewer seats, or use together: any.").With("largest_run", a.LargestRun)
	case stock.CodeWouldOrphan:
		suggestions := [][]string{}
		if len(a.Alternatives) > 0 {
			suggestions = append(suggestions, ev.SeatLabels(a.Alternatives))
		}
		return problem.New(problem.WouldOrphan, "Choose seats that leave no single seat empty, or use orphans: allow.").
			With("suggestions",
				suggestions)
	case stock.CodeLimitReached:
		return limitReached(ev, a)
	case stock.CodeLimitBusy:
		return problem.New(problem.LimitBusy,
			"Other holds of the same buyer are in flight and may still fail. Retry the request with the same key.").
			WithRetryAfter(problem.Jitter(problem.BusyRetry))
	case stock.CodeHoldExpired:
		return problem.New(problem.HoldExpired, "The hold's deadline has passed and its seats were released.")
	case stock.CodeHoldNotYours:
		return problem.New(problem.NotYours, "The hold belongs to another order.")
	case stock.CodeNoHold:
		return problem.New(problem.HoldExpired, "The hold no longer exists.")
	case stock.CodeIllegal:
		return transitionProblem(a, event)
	case stock.CodeKeyReused:
		return problem.New(problem.KeyReused, "Use a new key for a different request.")
	case stock.CodeKeyInFlight, stock.CodeBusy:
		return problem.New(problem.KeyInFlight, "Retry the request with the same key.").
			WithRetryAfter(problem.Jitter(problem.BusyRetry))
	case stock.CodeUnknownSeat:
		return problem.InvalidField("/items", "There is no such seat.")
	case stock.CodeInvalid:
		return problem.InvalidField("", "The segment's owner rejected the request as invalid.")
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
	counted := "Held and sold tickets, and those being paid for, count together."
	if ev != nil && dimension == stock.DimensionTid && limit != ev.Limits[dimension] &&
		limit == ev.Limits[stock.DimensionAccount] {
		counted += " The limit per account also counts per visitor, with or without an account."
	}
	p := problem.New(problem.LimitReached, counted).With("dimension", DimensionNames[dimension]).With("limit", limit)
	if a.Used < 0 {
		p.Detail = fmt.Sprintf("This would be more than %d %s. %s", limit, limitUnits[dimension], counted)
		return p
	}
	p.Detail = fmt.Sprintf("%s %d of at most %d. %s", limitSubjects[dimension], a.Used, limit, counted)
	if a.Used == 0 {
		p.Detail = fmt.Sprintf("At most %d %s are allowed. %s", limit, limitUnits[dimension], counted)
	}
	return p.With("used", a.Used)
}

func transitionProblem(a stock.Answer, event string) *problem.Problem {
	from, allowed := "held", []string{}
	if a.Hold != nil {
		from = HoldStateNames[a.Hold.State]
		allowed = append(allowed, allowedActions[a.Hold.State]...)
		if a.Hold.State == stock.Held && a.Hold.Order != NilID {
			from, allowed = "ordered", []string{"extend"}
		}
	}
	detail := "The hold's current state does not allow this."
	if from == "ordered" && event == "release" {
		detail = "The hold has an order; cancel the order instead."
	}
	return problem.New(problem.IllegalTransition, detail).With("from", from).With("event", event).With("allowed", allowed)
}
