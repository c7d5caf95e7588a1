package admission

import (
	"time"

	"ticketrush/internal/ticketdays"
)

// Validity holds the times at which an event's tickets may enter. With the zero value, they always may.
type Validity struct {
	From, Until time.Time             // for all tickets; both are included
	Days        [][]ticketdays.Window // by ticket type, in ascending order; empty if a type is not limited to days
}

// Timing is the result of comparing a time with a ticket's validity. Its values are part of the API.
type Timing string

// The timings of a scan.
const (
	OnTime   Timing = ""
	Early    Timing = "early"
	Late     Timing = "late"
	WrongDay Timing = "wrong-day"
)

// DaysOf returns the days of a ticket type, or nil if it is not limited to days.
func (v Validity) DaysOf(typ int16) []ticketdays.Window {
	if typ < 0 || int(typ) >= len(v.Days) {
		return nil
	}
	return v.Days[typ]
}

// Check reports whether a ticket type may enter at t. It also returns the type's current period of validity, or else
// the next, or else the last.
func (v Validity) Check(typ int16, t time.Time) (Timing, ticketdays.Window) {
	days, window := v.DaysOf(typ), ticketdays.Window{From: v.From, Until: v.Until}
	for _, window = range days {
		if t.Before(window.Until) {
			break
		}
	}
	switch {
	case t.Before(v.From):
		return Early, window
	case !v.Until.IsZero() && t.After(v.Until):
		return Late, window
	case len(days) > 0 && !window.Contains(t):
		return WrongDay, window
	}
	return OnTime, window
}

// DayStart returns the start of the ticket type's latest day that has begun at t, or the zero time. Earlier entries no
// longer count at t.
func (v Validity) DayStart(typ int16, t time.Time) (start time.Time) {
	for _, day := range v.DaysOf(typ) {
		if !day.From.After(t) {
			start = day.From
		}
	}
	return start
}
