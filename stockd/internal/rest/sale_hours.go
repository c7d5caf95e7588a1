package rest

import (
	"fmt"
	"time"

	"ticketrush/stockd/internal/rest/problem"
)

// ForBoxOffice returns the event with its sale extended until its tickets expire, which is how long the box office may
// sell. An event that has no end of sale stays on sale until it is closed, online and at the box office. A sale
// of goods ends for both at the same time.
func (ev *Event) ForBoxOffice() *Event {
	if end := ev.NodeEvent().SaleEnds(); end.IsZero() || ev.Settings.Goods || !end.Before(ev.TicketsExpireAt()) {
		return ev
	}
	later := *ev
	later.SalesUntil = ev.TicketsExpireAt()
	return &later
}

// OnSale returns a NotOnSale problem unless the event accepts new holds at the given time.
func (ev *Event) OnSale(now time.Time) error {
	over := ev.NodeEvent().SalesOver(now)
	if ev.State == StateOnSale && !ev.OpensAt.After(now) && !over {
		return nil
	}
	p := problem.New(problem.NotOnSale, "").With("state", ev.SaleState(now))
	switch {
	case over:
		end := ev.NodeEvent().SaleEnds()
		p.Detail = fmt.Sprintf("The sale ended at %s. Seats that you hold can still be paid for.", ev.FormatLocal(end))
		return p.With("sales_until", FormatTime(end))
	case !ev.CancelledAt.IsZero():
		p.Detail = "The event was cancelled."
	case ev.State == StateOnSale, ev.State == StateDraft && ev.OpensAt.After(now):
		p.Detail = "The sale has not opened yet."
		return p.With("opens_at", FormatTime(ev.OpensAt)).With("opens_in_s", SecondsUntil(ev.OpensAt, now))
	case ev.State == StatePaused:
		p.Detail = "The sale is paused and will resume."
	case ev.State == StateDraft:
		p.Detail = "The sale is not open yet."
	default:
		p.Detail = "The sale has ended."
	}
	return p
}
