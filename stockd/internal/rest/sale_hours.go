package api

import (
	"fmt"
	"time"
)

// atBoxOffice returns the event with the end of sale that applies to the box office: when its tickets expire. An
// event without any end of sale is sold until it is closed, by the box office too.
func (ev *event) atBoxOffice() *event {
	if end := ev.node().SaleEnds(); end.IsZero() || !end.Before(ev.validUntil()) {
		return ev
	}
	later := *ev
	later.SalesUntil = ev.validUntil()
	return &later
}

// maySell returns an error unless the caller may make a new hold now. A key that acts for a visitor sells online,
// whatever its roles. Errors for staff name the remedy.
func (who *asker) maySell(ev *event, now time.Time) error {
	if who.key == nil || who.admitted {
		return ev.onSale(now)
	}
	desk := ev.atBoxOffice()
	if who.key.may(scopeBoxOffice) {
		ev = desk
	}
	err := ev.onSale(now)
	if err == nil || !ev.CancelledAt.IsZero() {
		return err
	}
	p := asProblem(err)
	switch {
	case desk.node().SalesOver(now):
		p.detail += fmt.Sprintf(" The event is over. If it lasts longer: `stockd event change %s --ends-at TIME`.",
			ev.Slug)
	case ev.State != stateOnSale:
		p.detail += fmt.Sprintf(" An organiser opens it with `stockd event open %s`.", ev.Slug)
	case ev.node().SalesOver(now):
		p.detail += fmt.Sprintf(" An API key with the role box_office can sell until %s.",
			ev.clock(desk.node().SaleEnds()))
	default:
		p.detail += fmt.Sprintf(" To open it earlier: `stockd event change %s --opens-at TIME`.", ev.Slug)
	}
	return p
}

// onSale is whether new holds may be made now.
func (ev *event) onSale(now time.Time) error {
	over := ev.node().SalesOver(now)
	if ev.State == stateOnSale && !ev.OpensAt.After(now) && !over {
		return nil
	}
	p := refuse(kindNotOnSale, "").with("state", ev.saleState(now))
	switch {
	case over:
		end := ev.node().SaleEnds()
		p.detail = fmt.Sprintf("The sale ended at %s. Seats that you hold can still be paid for.", ev.clock(end))
		return p.with("sales_until", stamp(end))
	case !ev.CancelledAt.IsZero():
		p.detail = "The event was cancelled."
	case ev.State == stateOnSale, ev.State == stateDraft && ev.OpensAt.After(now):
		p.detail = "It has not opened yet."
		return p.with("opens_at", stamp(ev.OpensAt)).with("opens_in_s", secondsUntil(ev.OpensAt, now))
	case ev.State == statePaused:
		p.detail = "The sale is paused; it goes on."
	case ev.State == stateDraft:
		p.detail = "It is not open yet."
	default:
		p.detail = "The sale has ended."
	}
	return p
}
