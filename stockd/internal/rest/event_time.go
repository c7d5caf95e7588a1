package rest

import (
	"regexp"
	"time"

	"ticketrush/internal/venuetime"
	"ticketrush/stockd/order"
)

// zonePattern matches IANA zone names. It excludes other entries of the system's zone directory, such as "localtime"
// and "posix/…".
var zonePattern = regexp.MustCompile(`^[A-Z][A-Za-z0-9_+-]*(/[A-Za-z0-9_+-]+)*$`)

// IsTimeZone reports whether name is an IANA time zone or empty.
func IsTimeZone(name string) bool {
	if name == "" {
		return true
	}
	_, err := time.LoadLocation(name)
	return err == nil && name != "Local" && zonePattern.MatchString(name)
}

// Location returns the time zone of the event's venue, or UTC if none is set.
func (ev *Event) Location() *time.Location { return venuetime.Location(ev.TimeZone) }

// FormatLocal formats t in the venue's time zone, including the zone.
func (ev *Event) FormatLocal(t time.Time) string {
	return t.In(ev.Location()).Format("2006-01-02 15:04 MST")
}

// TicketsExpireAt returns the time at which the event's tickets expire.
func (ev *Event) TicketsExpireAt() time.Time {
	if ev.EndsAt.IsZero() {
		return ev.StartsAt.Add(order.DoorsAfter)
	}
	return ev.EndsAt
}

// CapRefunds limits a refund deadline to the event's end, or to its start if it has no end. Goods have no limit.
func (ev *Event) CapRefunds(until time.Time) time.Time {
	end := ev.EndsAt
	if end.IsZero() {
		end = ev.StartsAt
	}
	if until.After(end) && !ev.Settings.Goods {
		return end
	}
	return until
}

// SaleState returns the state that clients see. An event is closed once its sale has ended.
func (ev *Event) SaleState(now time.Time) string {
	if ev.NodeEvent().SalesOver(now) {
		return StateClosed
	}
	return ev.State
}
