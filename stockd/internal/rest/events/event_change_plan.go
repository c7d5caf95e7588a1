package events

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"ticketrush/ledger"
	"ticketrush/ledger/money"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/stock"
)

// Limits of event changes.
const (
	descriptionMax = 4000 // characters
	doorsMax       = 7 * 24 * time.Hour
	termsMax       = 1000 // price changes; nodes keep all earlier prices in memory
)

// EventChangeBody is the body of a request that changes an event. Omitted fields keep their values.
type EventChangeBody struct {
	State        *string            `json:"state,omitempty"`
	Name         *rest.Text         `json:"name,omitempty"`
	Venue        *rest.Text         `json:"venue,omitempty"`
	Description  *rest.Text         `json:"description,omitempty"`
	Picture      *string            `json:"picture,omitempty"`
	TimeZone     *string            `json:"time_zone,omitempty"`
	StartsAt     *time.Time         `json:"starts_at,omitempty"` // always rejected, with a hint to postpone
	EndsAt       *time.Time         `json:"ends_at,omitempty"`
	SalesUntil   *time.Time         `json:"sales_until,omitempty"`
	DoorsAt      *rest.OptionalTime `json:"doors_at,omitempty"`
	OpensAt      *rest.OptionalTime `json:"opens_at,omitempty"`
	RefundsUntil *rest.OptionalTime `json:"refunds_until,omitempty"`
	Types        []rest.Text        `json:"types,omitempty"`
	Access       []rest.TypeAccess  `json:"access,omitempty"`
	Days         daysByType         `json:"days,omitempty"`
	Prices       []priceBody        `json:"prices,omitempty"`
	RemovePrices []priceName        `json:"remove_prices,omitempty"`
	Limits       *limitsBody        `json:"limits,omitempty"`
	HoldTTL      *int64             `json:"hold_ttl_s,omitempty"`
	MaxTTL       *int64             `json:"max_hold_ttl_s,omitempty"`
	Reason       rest.Text          `json:"reason,omitempty"`

	Holds            *string `json:"holds,omitempty"`
	ExternalInvoices *bool   `json:"external_invoices,omitempty"`
	ExternalMail     *bool   `json:"external_mail,omitempty"`
}

// planChange validates a body against the event, and returns the changed event and the record of the change.
func (s *Server) planChange(ev *rest.Event,
	b *EventChangeBody) (next *rest.Event, change ledger.EventChange, err error) {
	var f problem.FieldErrors
	if reflect.DeepEqual(b, &EventChangeBody{Reason: b.Reason}) {
		f.Add("", "Send at least one field to change, such as state, name, prices or sales_until.")
	}
	if ev.Settings.Goods {
		if b.checkGoods(&f); len(f) > 0 {
			return nil, change, problem.Validation(f...)
		}
	}
	next = new(*ev)
	b.changeLimits(next, &f) // first, because it depends on the state before the change
	b.changeTexts(next, &f)
	b.changeTimes(next, &f)
	b.changePrices(next, &f)
	setAccess(next, b.Access, &f)
	setDays(next, b.Days, &f)
	setSettings(next, b.Holds, b.ExternalInvoices, b.ExternalMail, &f)
	if b.Picture != nil {
		change.Picture, next.About.Picture = readPicture(*b.Picture, &f)
	}
	change.NewTerms = startsNewTerms(ev, next)
	if len(f) == 0 {
		f = s.checkChange(ev, next)
	}
	if len(f) > 0 {
		return nil, change, problem.Validation(f...)
	}
	change.Differences = differences(auditFields(ev), auditFields(next))
	return next, change, nil
}

// startsNewTerms reports whether changing ev to next starts a new version of the event's prices and refund terms.
// Existing holds keep the previous version.
func startsNewTerms(ev, next *rest.Event) bool {
	return !slices.Equal(ev.Tiers, next.Tiers) || next.RefundsUntil.Before(ev.RefundsUntil)
}

// checkChange validates the event that results from an edit or a postponement. It ignores conflicting settings that the
// stored event already had, except that a changed refunds_until must always be valid.
func (s *Server) checkChange(ev, next *rest.Event) (f problem.FieldErrors) {
	if startsNewTerms(ev, next) && len(ev.Former) >= termsMax {
		f.Add("/prices", "The event has reached the limit of %d changes to its prices and refund terms.", termsMax)
		return f
	}
	of := func(e rest.Event) problem.FieldErrors {
		e.SalesUntil = e.NodeEvent().SaleEnds()
		return s.contradictions(&e)
	}
	before := of(*ev)
	return slices.DeleteFunc(of(*next), func(now problem.FieldError) bool {
		if now.Pointer == "/refunds_until" && !next.RefundsUntil.Equal(ev.RefundsUntil) {
			return false
		}
		return slices.ContainsFunc(before, func(was problem.FieldError) bool {
			return was == now || was.Pointer == now.Pointer && now.Pointer != "/prices"
		})
	})
}

func (b *EventChangeBody) changeTexts(ev *rest.Event, f *problem.FieldErrors) {
	if b.State != nil && !slices.Contains([]string{rest.StateOnSale, rest.StatePaused, rest.StateClosed}, *b.State) {
		f.Add("/state", "Must be on_sale, paused or closed.")
	}
	ev.State = rest.ValueOr(b.State, ev.State)
	set := func(into *string, pointer string, t *rest.Text, least, limit int) {
		if t != nil {
			*into = t.CheckLength(pointer, least, limit, f)
		}
	}
	set(&ev.Name, "/name", b.Name, 1, rest.NameMax)
	set(&ev.Venue, "/venue", b.Venue, 0, rest.NameMax)
	set(&ev.About.Description, "/description", b.Description, 0, descriptionMax)
	b.Reason.CheckLength("/reason", 0, rest.ReasonMax, f)
}

func (b *EventChangeBody) changeTimes(ev *rest.Event, f *problem.FieldErrors) {
	if b.TimeZone != nil && (*b.TimeZone == "" || !rest.IsTimeZone(*b.TimeZone)) {
		f.Add("/time_zone", unknownZone, *b.TimeZone)
	}
	if b.StartsAt != nil {
		f.Add("/starts_at", "To change the start, postpone the event: POST /v1/events/%s/postponement.", ev.Slug)
	}
	if b.EndsAt != nil && !ev.EndsAt.IsZero() && ev.NodeEvent().SaleEnds().Equal(ev.EndsAt) {
		ev.SalesUntil = *b.EndsAt // the sale still lasts until the event ends
	}
	ev.TimeZone = rest.ValueOr(b.TimeZone, ev.TimeZone)
	ev.EndsAt, ev.SalesUntil = rest.ValueOr(b.EndsAt, ev.EndsAt), rest.ValueOr(b.SalesUntil, ev.SalesUntil)
	ev.OpensAt = b.OpensAt.Or(ev.OpensAt, "/opens_at", f)
	ev.RefundsUntil = b.RefundsUntil.Or(ev.RefundsUntil, "/refunds_until", f)
	setDoors(ev, b.DoorsAt.Or(doorsAt(ev), "/doors_at", f), f)
}

// doorsAt returns the time at which the doors open, or zero if it is not set.
func doorsAt(ev *rest.Event) time.Time {
	if ev.About.DoorsBefore == 0 {
		return time.Time{}
	}
	return ev.StartsAt.Add(-ev.About.DoorsBefore)
}

func setDoors(ev *rest.Event, at time.Time, f *problem.FieldErrors) {
	if ev.About.DoorsBefore = 0; at.IsZero() {
		return
	}
	ev.About.DoorsBefore = ev.StartsAt.Sub(at).Truncate(time.Second)
	if ev.About.DoorsBefore <= 0 || ev.About.DoorsBefore > doorsMax {
		f.Add("/doors_at", "The doors must open in the week before the start, %s.", ev.FormatLocal(ev.StartsAt))
	}
}

func (b *EventChangeBody) changeLimits(ev *rest.Event, f *problem.FieldErrors) {
	checkSeconds(f, "/hold_ttl_s", b.HoldTTL, TtlMin, holdTTLMax)
	checkSeconds(f, "/max_hold_ttl_s", b.MaxTTL, TtlMin, maxTTLMax)
	ev.HoldTTL = seconds(b.HoldTTL, int64(ev.HoldTTL/time.Second))
	ev.MaxTTL = max(seconds(b.MaxTTL, int64(ev.MaxTTL/time.Second)), ev.HoldTTL)
	if b.Limits == nil {
		return
	}
	b.Limits.check(f)
	if n := b.Limits.Document; n != nil && (*n > 0) != (ev.Limits[stock.DimensionDocument] > 0) &&
		ev.State != rest.StateDraft {
		f.Add("/limits/document", "The document limit can be added or removed only in a draft: tickets keep their terms.")
	}
	for d, n := range b.Limits.all() {
		ev.Limits[d] = rest.ValueOr(n, ev.Limits[d])
	}
}

// auditFields returns the event's changeable fields as human-readable strings, by name.
func auditFields(ev *rest.Event) map[string]string {
	m := map[string]string{
		"state": ev.State, "name": ev.Name, "venue": ev.Venue, "description": ev.About.Description,
		"picture": ev.About.Picture, "time_zone": ev.TimeZone,
		"hold_ttl_s": fmt.Sprint(ev.HoldTTL.Seconds()), "max_hold_ttl_s": fmt.Sprint(ev.MaxTTL.Seconds()),
	}
	addSettings(m, ev)
	for name, at := range map[string]time.Time{"doors_at": doorsAt(ev), "opens_at": ev.OpensAt, "ends_at": ev.EndsAt,
		"sales_until": ev.NodeEvent().SaleEnds(), "refunds_until": ev.RefundsUntil} {
		if !at.IsZero() {
			m[name] = rest.FormatTime(at)
		}
	}
	for d := range new(limitsBody).all() {
		m["limits/"+rest.DimensionNames[d]] = strconv.Itoa(int(ev.Limits[d]))
	}
	for i, name := range ev.Types {
		m["access/"+name] = ev.AccessOfType(i)
	}
	for name, dates := range daysDoc(ev) {
		m["days/"+name] = strings.Join(dates, ", ")
	}
	for _, t := range ev.Tiers {
		face, fee := t.Price().Amounts(t.TaxIncluded) // as the organiser has set them
		price := money.Format(face, ev.Currency) + " " + ev.Currency
		if fee > 0 {
			price += " + " + money.Format(fee, ev.Currency) + " fee"
		}
		if t.Tax > 0 && !t.TaxIncluded {
			price += " + " + money.Format(t.Tax, ev.Currency) + " tax"
		}
		if t.Rated() {
			price += " (" + describeRates(t.Price()) + ")"
		}
		m["prices/"+rest.NameAt(ev.Categories, t.Category)+"/"+rest.NameAt(ev.Types, t.Type)] = price
	}
	return m
}

// differences compares two results of auditFields and returns the changed fields, sorted by name.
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

// changeWarnings returns warnings about effects of a change that are probably unintended.
func (s *Server) changeWarnings(ev, next *rest.Event, b *EventChangeBody) (list []string) {
	warn := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	if b.StartsAt != nil || b.SalesUntil != nil || b.RefundsUntil != nil {
		warnOfTimes(next, s.Now(), warn)
	}
	if b.StartsAt != nil || b.OpensAt != nil {
		warnOfRefundWindow(next, s.Now(), s.RefundWindow, warn)
	}
	if b.OpensAt != nil && ev.OnSale(s.Now()) == nil && next.OpensAt.After(s.Now()) {
		warn("The sale was open, and is now suspended until %s.", next.FormatLocal(next.OpensAt))
	}
	for d, limit := range next.Limits {
		counted := ev.Limits[d] > 0 || stock.Dimension(d) == stock.DimensionTid && ev.Limits[stock.DimensionAccount] > 0
		if limit > 0 && !counted && ev.State != rest.StateDraft {
			warn("limits.%s does not count tickets that were taken before it was set.", rest.DimensionNames[stock.Dimension(d)])
		}
	}
	if b.Limits != nil && next.Room == "" && next.Limits[stock.DimensionAccount] > 0 && s.Accounts == nil {
		warn(noAccountKeys)
	}
	for _, t := range next.Tiers {
		if was, _ := ev.NodeEvent().Price(t.Category, t.Type); t.Face > 0 && t.Face*10 <= was.Face {
			warn("Category %q, type %q, falls from %s to %s %s. Numbers without quotes are minor units.",
				rest.NameAt(ev.Categories, t.Category), rest.NameAt(ev.Types, t.Type), money.Format(was.Face, ev.Currency),
				money.Format(t.Face, ev.Currency), ev.Currency)
		}
	}
	if b.Prices != nil {
		warnOfFractions(next.Tiers, warn)
	}
	for i, name := range next.Categories {
		if !ev.SellsCategory(int16(i)) && next.SellsCategory(int16(i)) {
			warn("Category %q had no price, so moves skipped its stock. Stock in no allocation is public now. To hold it "+
				"back, move it to an allocation.", name)
		}
	}
	if b.Access != nil || b.Prices != nil || b.RemovePrices != nil {
		warnOfHidden(next, warn)
	}
	warnOfLostDays(ev, next, warn)
	return list
}
