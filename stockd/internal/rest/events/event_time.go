package events

import (
	"time"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// unknownZone is the format of the error for an invalid time zone.
const unknownZone = "There is no time zone %q. Write its IANA name, for example Europe/Berlin."

// checkTimes adds an error for each of the event's times that is out of order.
func checkTimes(ev *rest.Event, f *problem.FieldErrors) {
	if !ev.EndsAt.IsZero() && !ev.EndsAt.After(ev.StartsAt) {
		f.Add("/ends_at", "The event must end after its start, %s.", ev.FormatLocal(ev.StartsAt))
		return
	}
	if !ev.SalesUntil.IsZero() {
		if !ev.OpensAt.Before(ev.SalesUntil) {
			f.Add("/opens_at", "Sales must open before they end, %s.", ev.FormatLocal(ev.SalesUntil))
		}
		if end := ev.TicketsExpireAt(); ev.SalesUntil.After(end) && !ev.Settings.Goods {
			f.Add("/sales_until",
				"Sales must end while tickets are valid, by %s. A longer event needs a later ends_at.", ev.FormatLocal(end))
		}
	}
	if ev.RefundsUntil.IsZero() {
		return
	}
	if end := ev.CapRefunds(ev.RefundsUntil); ev.RefundsUntil.After(end) {
		f.Add("/refunds_until", "Buyers cannot return tickets after the event: choose a time up to %s.",
			ev.FormatLocal(end))
	}
	if !ev.OpensAt.IsZero() && !ev.RefundsUntil.After(ev.OpensAt) {
		f.Add("/refunds_until", "Choose a time after sales open, %s: there are no tickets to refund before then.",
			ev.FormatLocal(ev.OpensAt))
	}
}

// warnOfTimes warns about times that are probably mistyped.
func warnOfTimes(ev *rest.Event, now time.Time, warn func(string, ...any)) {
	switch {
	case ev.Settings.Goods:
	case !ev.StartsAt.After(now):
		warn("The event is in the past: it began at %s. Check the year.", ev.FormatLocal(ev.StartsAt))
		return
	case ev.StartsAt.After(now.AddDate(yearsAhead, 0, 0)):
		warn("The event is more than %d years ahead: it begins at %s. Check the year.", yearsAhead,
			ev.FormatLocal(ev.StartsAt))
	}
	if over := ev.NodeEvent().SalesOver(now); over && ev.Settings.Goods {
		warn("sales_until is in the past: the sale ended at %s.", ev.FormatLocal(ev.SalesUntil))
	} else if over {
		warn("sales_until is in the past: since %s, only the box office can sell.", ev.FormatLocal(ev.SalesUntil))
	}
	if !ev.RefundsUntil.IsZero() && !ev.RefundsUntil.After(now) {
		warn("refunds_until is in the past: buyers could return tickets until %s.", ev.FormatLocal(ev.RefundsUntil))
	}
}

// warnOfOffsets warns about times whose UTC offset differs from the venue's on that day, for example because of
// daylight saving time. It assumes that times in UTC are intentional.
func (b *EventBody) warnOfOffsets(ev *rest.Event, warn func(string, ...any)) {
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
		case written == 0 || written == there || ev.TimeZone == "" && ev.Settings.Goods:
		case ev.TimeZone == "":
			warn("The event has no time_zone, so its tickets say %s. Name the zone of the venue, for example "+
				"Europe/Berlin.", ev.FormatLocal(ev.StartsAt))
			return
		default:
			warn("%s is written as %s: that is %s at the venue. Check its offset from UTC.", t.name,
				t.at.Format(time.RFC3339), ev.FormatLocal(*t.at))
		}
	}
}

// keptTimeWarnings compares the times in a retried create request (sent) with those of the stored event (ev), and warns
// that each differing time keeps its stored value. A difference is not an error, because these times can be edited
// after creation.
func keptTimeWarnings(ev *rest.Event, sent *rest.Event) (list []string) {
	for _, m := range []struct {
		name      string
		has, sent time.Time
	}{
		{"ends_at", ev.EndsAt, sent.EndsAt},
		{"sales_until", ev.NodeEvent().SaleEnds(), sent.SalesUntil},
		{"refunds_until", ev.RefundsUntil, sent.RefundsUntil},
	} {
		if m.sent.IsZero() || m.sent.Equal(m.has) || m.name == "sales_until" && m.sent.Equal(sent.StartsAt) {
			continue
		}
		has := "unset"
		if !m.has.IsZero() {
			has = "at " + ev.FormatLocal(m.has)
		}
		list = append(list, "The event already exists, and its "+m.name+" stays "+has+". `stockd event change` "+
			"changes it.")
	}
	if sent.TimeZone != "" && sent.TimeZone != ev.TimeZone {
		list = append(list, "The event already exists, and stays in the time zone "+ev.Location().String()+". "+
			"`stockd event change` changes it.")
	}
	return list
}
