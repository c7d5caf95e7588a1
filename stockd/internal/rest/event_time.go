package api

import (
	"regexp"
	"time"
	_ "time/tzdata" // servers without a zoneinfo directory know all zones too

	"ticketrush/stockd/order"
)

// zoneText leaves out what some systems keep beside the zones, such as "localtime" and "posix/…".
var zoneText = regexp.MustCompile(`^[A-Z][A-Za-z0-9_+-]*(/[A-Za-z0-9_+-]+)*$`)

// zoneKnown reports whether name is a time zone of IANA's, or empty for none.
func zoneKnown(name string) bool {
	if name == "" {
		return true
	}
	_, err := time.LoadLocation(name)
	return err == nil && name != "Local" && zoneText.MatchString(name)
}

// Location is the time zone of the event's venue, UTC where none is set.
func (ev *event) Location() *time.Location {
	location, err := time.LoadLocation(ev.TimeZone)
	if err != nil {
		return time.UTC
	}
	return location
}

// noZone says how to write a time zone.
const noZone = "There is no time zone %q. Write its IANA name, for example Europe/Berlin."

// clock is a time as the clock at the venue shows it, with its zone.
func (ev *event) clock(t time.Time) string { return t.In(ev.Location()).Format("2006-01-02 15:04 MST") }

// validUntil is when tickets of the event stop being valid.
func (ev *event) validUntil() time.Time {
	if ev.EndsAt.IsZero() {
		return ev.StartsAt.Add(order.DoorsAfter)
	}
	return ev.EndsAt
}

// capRefunds limits a refund deadline to the event's end, or to its start if it has no end.
func (ev *event) capRefunds(until time.Time) time.Time {
	end := ev.EndsAt
	if end.IsZero() {
		end = ev.StartsAt
	}
	if until.After(end) {
		return end
	}
	return until
}

// saleState is the state that clients see: from its end of sale on an event is closed to them.
func (ev *event) saleState(now time.Time) string {
	if ev.node().SalesOver(now) {
		return stateClosed
	}
	return ev.State
}

// checkTimes finds times in the wrong order.
func (ev *event) checkTimes(f *faults) {
	if !ev.EndsAt.IsZero() && !ev.EndsAt.After(ev.StartsAt) {
		f.add("/ends_at", "The event has to end after its start, %s.", ev.clock(ev.StartsAt))
		return
	}
	if !ev.SalesUntil.IsZero() {
		if !ev.OpensAt.Before(ev.SalesUntil) {
			f.add("/opens_at", "Sales have to open before they end, %s.", ev.clock(ev.SalesUntil))
		}
		if end := ev.validUntil(); ev.SalesUntil.After(end) {
			f.add("/sales_until", "Sales have to end while tickets are valid, by %s. A longer event needs a later "+
				"ends_at.", ev.clock(end))
		}
	}
	if ev.RefundsUntil.IsZero() {
		return
	}
	if end := ev.capRefunds(ev.RefundsUntil); ev.RefundsUntil.After(end) {
		f.add("/refunds_until", "Buyers cannot give tickets back after the event: choose a time up to %s.",
			ev.clock(end))
	}
	if !ev.OpensAt.IsZero() && !ev.RefundsUntil.After(ev.OpensAt) {
		f.add("/refunds_until", "Choose a time after sales open, %s: nobody has a ticket to give back before.",
			ev.clock(ev.OpensAt))
	}
}

// warnOfTimes finds times that are probably mistyped.
func (ev *event) warnOfTimes(now time.Time, warn func(string, ...any)) {
	switch {
	case !ev.StartsAt.After(now):
		warn("The event is in the past: it began at %s. Check the year.", ev.clock(ev.StartsAt))
		return
	case ev.StartsAt.After(now.AddDate(yearsAhead, 0, 0)):
		warn("The event is more than %d years ahead: it begins at %s. Check the year.", yearsAhead,
			ev.clock(ev.StartsAt))
	}
	if ev.node().SalesOver(now) {
		warn("sales_until is in the past: nobody can buy since %s, except at the box office.", ev.clock(ev.SalesUntil))
	}
	if !ev.RefundsUntil.IsZero() && !ev.RefundsUntil.After(now) {
		warn("refunds_until is in the past: buyers could give tickets back until %s.", ev.clock(ev.RefundsUntil))
	}
}

// warnOfOffsets finds times whose offset from UTC is not the one of the venue on that day, as after the clocks change.
// Times in UTC are certain.
func (b *eventBody) warnOfOffsets(ev *event, warn func(string, ...any)) {
	for _, t := range []struct {
		name string
		at   *time.Time
	}{{"starts_at", b.StartsAt}, {"ends_at", b.EndsAt}, {"opens_at", b.OpensAt}, {"sales_until", b.Until},
		{"refunds_until", b.Refunds}} {
		if t.at == nil {
			continue
		}
		_, written := t.at.Zone()
		_, there := t.at.In(ev.Location()).Zone()
		switch {
		case written == 0 || written == there:
		case ev.TimeZone == "":
			warn("The event has no time_zone, so its tickets say %s. Name the zone of the venue, for example "+
				"Europe/Berlin.", ev.clock(ev.StartsAt))
			return
		default:
			warn("%s is written as %s: that is %s at the venue. Check its offset from UTC.", t.name,
				t.at.Format(time.RFC3339), ev.clock(*t.at))
		}
	}
}

// kept says which times an event has kept that was sent again with others. They may be changed after it was made, so
// they do not make it another event.
func (ev *event) kept(sent *event) (list []string) {
	for _, m := range []struct {
		name      string
		has, sent time.Time
	}{
		{"ends_at", ev.EndsAt, sent.EndsAt},
		{"sales_until", ev.node().SaleEnds(), sent.SalesUntil},
		{"refunds_until", ev.RefundsUntil, sent.RefundsUntil},
	} {
		if m.sent.IsZero() || m.sent.Equal(m.has) || m.name == "sales_until" && m.sent.Equal(sent.StartsAt) {
			continue
		}
		has := "without one"
		if !m.has.IsZero() {
			has = "at " + ev.clock(m.has)
		}
		list = append(list, "The event was there before, and its "+m.name+" stays "+has+". `stockd event change` "+
			"changes it.")
	}
	if sent.TimeZone != "" && sent.TimeZone != ev.TimeZone {
		list = append(list, "The event was there before, and stays in the time zone "+ev.Location().String()+". "+
			"`stockd event change` changes it.")
	}
	return list
}
