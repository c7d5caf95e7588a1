package api

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"time"

	"ticketrush/ledger"
	"ticketrush/ledger/money"
	"ticketrush/stockd/stock"
)

// Limits of changes.
const (
	descriptionMax = 4000 // letters
	doorsMax       = 7 * 24 * time.Hour
	termsMax       = 1000 // changes of prices: nodes keep all former ones in memory
)

// eventChangeBody has the members of an event that can be changed. Members that are left out stay.
type eventChangeBody struct {
	State        *string      `json:"state,omitempty"`
	Name         *text        `json:"name,omitempty"`
	Venue        *text        `json:"venue,omitempty"`
	Description  *text        `json:"description,omitempty"`
	Picture      *string      `json:"picture,omitempty"`
	TimeZone     *string      `json:"time_zone,omitempty"`
	StartsAt     *time.Time   `json:"starts_at,omitempty"` // only to say where it is changed
	EndsAt       *time.Time   `json:"ends_at,omitempty"`
	SalesUntil   *time.Time   `json:"sales_until,omitempty"`
	DoorsAt      *timeOrNone  `json:"doors_at,omitempty"`
	OpensAt      *timeOrNone  `json:"opens_at,omitempty"`
	RefundsUntil *timeOrNone  `json:"refunds_until,omitempty"`
	Types        []text       `json:"types,omitempty"`
	Access       []typeAccess `json:"access,omitempty"`
	Prices       []priceBody  `json:"prices,omitempty"`
	RemovePrices []priceName  `json:"remove_prices,omitempty"`
	Limits       *limitsBody  `json:"limits,omitempty"`
	HoldTTL      *int64       `json:"hold_ttl_s,omitempty"`
	MaxTTL       *int64       `json:"max_hold_ttl_s,omitempty"`
	Reason       text         `json:"reason,omitempty"`
}

// timeOrNone is a time in a body; the empty text takes it away.
type timeOrNone string

// or returns the time, and the old one when the member was left out.
func (t *timeOrNone) or(old time.Time, pointer string, f *faults) time.Time {
	if t == nil {
		return old
	}
	at, err := time.Parse(time.RFC3339, string(*t))
	if err != nil && *t != "" {
		f.add(pointer, `Write a time with its offset from UTC, as 2026-12-24T20:00:00+01:00, or "" for none.`)
	}
	return at
}

func valueOr[T any](p *T, otherwise T) T {
	if p == nil {
		return otherwise
	}
	return *p
}

// planChange checks a body against the event. next is the event after the change.
func (s *server) planChange(ev *event, b *eventChangeBody) (next *event, change ledger.EventChange, err error) {
	var f faults
	if reflect.DeepEqual(b, &eventChangeBody{Reason: b.Reason}) {
		f.add("", "Send what is to change, for example state, name, prices or sales_until.")
	}
	next = new(*ev)
	b.changeLimits(next, &f) // by the state before the change
	b.changeTexts(next, &f)
	b.changeTimes(next, &f)
	b.changePrices(next, &f)
	next.setAccess(b.Access, &f)
	if b.Picture != nil {
		change.Picture, next.About.Picture = readPicture(*b.Picture, &f)
	}
	change.NewTerms = startsNewTerms(ev, next)
	if len(f) == 0 {
		f = s.checkChange(ev, next)
	}
	if len(f) > 0 {
		return nil, change, invalid(f...)
	}
	change.Differences = differences(ev.members(), next.members())
	return next, change, nil
}

// startsNewTerms reports whether existing holds must keep the terms from before a change.
func startsNewTerms(ev, next *event) bool {
	return !slices.Equal(ev.Tiers, next.Tiers) || next.RefundsUntil.Before(ev.RefundsUntil)
}

// checkChange validates the result of an edit or a postponement. It tolerates contradictions that a stored event
// already had, but never in a new refunds_until.
func (s *server) checkChange(ev, next *event) (f faults) {
	if startsNewTerms(ev, next) && len(ev.Former) >= termsMax {
		f.add("/prices", "The prices and refunds of an event can change %d times, and these have.", termsMax)
		return f
	}
	of := func(e event) faults {
		e.SalesUntil = e.node().SaleEnds()
		return s.contradictions(&e)
	}
	before := of(*ev)
	return slices.DeleteFunc(of(*next), func(now fault) bool {
		if now.Pointer == "/refunds_until" && !next.RefundsUntil.Equal(ev.RefundsUntil) {
			return false
		}
		return slices.ContainsFunc(before, func(was fault) bool {
			return was == now || was.Pointer == now.Pointer && now.Pointer != "/prices"
		})
	})
}

func (b *eventChangeBody) changeTexts(ev *event, f *faults) {
	if b.State != nil && !slices.Contains([]string{stateOnSale, statePaused, stateClosed}, *b.State) {
		f.add("/state", "on_sale, paused or closed.")
	}
	ev.State = valueOr(b.State, ev.State)
	set := func(into *string, pointer string, t *text, least, most int) {
		if t != nil {
			*into = t.within(pointer, least, most, f)
		}
	}
	set(&ev.Name, "/name", b.Name, 1, nameMax)
	set(&ev.Venue, "/venue", b.Venue, 0, nameMax)
	set(&ev.About.Description, "/description", b.Description, 0, descriptionMax)
	b.Reason.within("/reason", 0, reasonMax, f)
}

// within returns the composed text, and checks its length.
func (t text) within(pointer string, least, most int, f *faults) string {
	if n := t.letters(); n < least || n > most {
		f.add(pointer, "%d to %d letters.", least, most)
	}
	return t.String()
}

func (b *eventChangeBody) changeTimes(ev *event, f *faults) {
	if b.TimeZone != nil && (*b.TimeZone == "" || !zoneKnown(*b.TimeZone)) {
		f.add("/time_zone", noZone, *b.TimeZone)
	}
	if b.StartsAt != nil {
		f.add("/starts_at", "Another start is a postponement: POST /v1/events/%s/postponement.", ev.Slug)
	}
	if b.EndsAt != nil && !ev.EndsAt.IsZero() && ev.node().SaleEnds().Equal(ev.EndsAt) {
		ev.SalesUntil = *b.EndsAt // the event is sold to its end
	}
	ev.TimeZone = valueOr(b.TimeZone, ev.TimeZone)
	ev.EndsAt, ev.SalesUntil = valueOr(b.EndsAt, ev.EndsAt), valueOr(b.SalesUntil, ev.SalesUntil)
	ev.OpensAt = b.OpensAt.or(ev.OpensAt, "/opens_at", f)
	ev.RefundsUntil = b.RefundsUntil.or(ev.RefundsUntil, "/refunds_until", f)
	ev.setDoors(b.DoorsAt.or(ev.doorsAt(), "/doors_at", f), f)
}

// doorsAt is when the doors open; zero when that is not known.
func (ev *event) doorsAt() time.Time {
	if ev.About.DoorsBefore == 0 {
		return time.Time{}
	}
	return ev.StartsAt.Add(-ev.About.DoorsBefore)
}

func (ev *event) setDoors(at time.Time, f *faults) {
	if ev.About.DoorsBefore = 0; at.IsZero() {
		return
	}
	ev.About.DoorsBefore = ev.StartsAt.Sub(at).Truncate(time.Second)
	if ev.About.DoorsBefore <= 0 || ev.About.DoorsBefore > doorsMax {
		f.add("/doors_at", "The doors have to open in the week before the start, %s.", ev.clock(ev.StartsAt))
	}
}

func (b *eventChangeBody) changeLimits(ev *event, f *faults) {
	between(f, "/hold_ttl_s", b.HoldTTL, ttlMin, holdTTLMax)
	between(f, "/max_hold_ttl_s", b.MaxTTL, ttlMin, maxTTLMax)
	ev.HoldTTL = seconds(b.HoldTTL, int64(ev.HoldTTL/time.Second))
	ev.MaxTTL = max(seconds(b.MaxTTL, int64(ev.MaxTTL/time.Second)), ev.HoldTTL)
	if b.Limits == nil {
		return
	}
	b.Limits.check(f)
	if n := b.Limits.Document; n != nil && (*n > 0) != (ev.Limits[stock.DimensionDocument] > 0) &&
		ev.State != stateDraft {
		f.add("/limits/document", "Only a draft can begin or cease to be sold by name: tickets keep their terms.")
	}
	for d, n := range b.Limits.all() {
		ev.Limits[d] = valueOr(n, ev.Limits[d])
	}
}

// members are the values that a change can reach, for people.
func (ev *event) members() map[string]string {
	m := map[string]string{
		"state": ev.State, "name": ev.Name, "venue": ev.Venue, "description": ev.About.Description,
		"picture": ev.About.Picture, "time_zone": ev.TimeZone,
		"hold_ttl_s": fmt.Sprint(ev.HoldTTL.Seconds()), "max_hold_ttl_s": fmt.Sprint(ev.MaxTTL.Seconds()),
	}
	for name, at := range map[string]time.Time{"doors_at": ev.doorsAt(), "opens_at": ev.OpensAt, "ends_at": ev.EndsAt,
		"sales_until": ev.node().SaleEnds(), "refunds_until": ev.RefundsUntil} {
		if !at.IsZero() {
			m[name] = stamp(at)
		}
	}
	for d := range new(limitsBody).all() {
		m["limits/"+dimensions[d]] = strconv.Itoa(int(ev.Limits[d]))
	}
	for i, name := range ev.Types {
		m["access/"+name] = ev.accessOf(i)
	}
	for _, t := range ev.Tiers {
		price := money.Format(t.Face, ev.Currency) + " " + ev.Currency
		if t.Fee > 0 {
			price += " + " + money.Format(t.Fee, ev.Currency) + " fee"
		}
		if t.Tax > 0 {
			price += " + " + money.Format(t.Tax, ev.Currency) + " tax"
		}
		m["prices/"+nameAt(ev.Categories, t.Category)+"/"+nameAt(ev.Types, t.Type)] = price
	}
	return m
}

// differences compares the members of two events, in order of their names.
func differences(from, to map[string]string) (list []ledger.Difference) {
	all := maps.Clone(from)
	maps.Copy(all, to)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if from[name] != to[name] {
			list = append(list, ledger.Difference{Member: name, From: from[name], To: to[name]})
		}
	}
	return list
}

// changeWarnings say what a change does that is probably not meant.
func (s *server) changeWarnings(ev, next *event, b *eventChangeBody) (list []string) {
	warn := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	if b.StartsAt != nil || b.SalesUntil != nil || b.RefundsUntil != nil {
		next.warnOfTimes(s.Now(), warn)
	}
	if b.StartsAt != nil || b.OpensAt != nil {
		next.warnOfRefundWindow(s.Now(), s.RefundWindow, warn)
	}
	if b.OpensAt != nil && ev.onSale(s.Now()) == nil && next.OpensAt.After(s.Now()) {
		warn("The sale was open, and now rests until %s.", next.clock(next.OpensAt))
	}
	for d, limit := range next.Limits {
		counted := ev.Limits[d] > 0 || stock.Dimension(d) == stock.DimensionTid && ev.Limits[stock.DimensionAccount] > 0
		if limit > 0 && !counted && ev.State != stateDraft {
			warn("limits.%s does not count tickets that were taken without it.", dimensions[stock.Dimension(d)])
		}
	}
	if b.Limits != nil && next.Room == "" && next.Limits[stock.DimensionAccount] > 0 && s.Accounts == nil {
		warn(noAccountKeys)
	}
	for _, t := range next.Tiers {
		if was, _ := ev.node().Price(t.Category, t.Type); t.Face > 0 && t.Face*10 <= was.Face {
			warn("Category %q, type %q, falls from %s to %s %s. Numbers without quotes are minor units.",
				nameAt(ev.Categories, t.Category), nameAt(ev.Types, t.Type), money.Format(was.Face, ev.Currency),
				money.Format(t.Face, ev.Currency), ev.Currency)
		}
	}
	for i, name := range next.Categories {
		if !ev.sells(int16(i)) && next.sells(int16(i)) {
			warn("Category %q had no price, so moves left its places out. Those in no allocation are public now. "+
				"To hold them back, move them to an allocation.", name)
		}
	}
	if b.Access != nil || b.Prices != nil || b.RemovePrices != nil {
		next.warnOfHidden(warn)
	}
	return list
}
