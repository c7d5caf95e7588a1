// Package ticketdays computes when a ticket that is limited to some days of an event is valid.
//
// Days are numbered from the event's first day, so that a postponement moves them with the event. A day lasts from
// 06:00 to 06:00 local time, so that it includes the following night.
package ticketdays

import (
	"fmt"
	"iter"
	"time"
)

// MaxDays is the number of days, counted from an event's first, to which a ticket can be limited.
const MaxDays = 62

const (
	changeHour = 6             // the local hour at which one day ends and the next begins
	earlyEntry = 3 * time.Hour // the first day begins at least this long before the event
)

// A Set is a bit mask of days, in which bit 0 is the event's first day. The empty set means no restriction.
type Set int64

// All returns the numbers of the days in ascending order.
func (s Set) All() iter.Seq[int] {
	return func(yield func(int) bool) {
		for day := range MaxDays {
			if s>>day&1 == 1 && !yield(day) {
				return
			}
		}
	}
}

// Covers reports whether a ticket with the days s is valid whenever one with the days other is.
func (s Set) Covers(other Set) bool { return s == 0 || other != 0 && other&^s == 0 }

// A Schedule holds the times of an event that determine its days.
type Schedule struct {
	Start       time.Time
	End         time.Time     // zero if unknown; the event then has one day
	DoorsBefore time.Duration // how long before Start the doors open
	Location    *time.Location
}

// A Window is the period of one day in which a ticket is valid. It includes From and excludes Until.
type Window struct {
	Date        string // the local date, as 2027-07-24
	From, Until time.Time
}

// Contains reports whether t is in the window.
func (w Window) Contains(t time.Time) bool { return !t.Before(w.From) && t.Before(w.Until) }

// Len returns the number of the event's days. An end at or before 06:00 belongs to the previous day.
func (s Schedule) Len() int {
	if !s.End.After(s.Start) {
		return 1
	}
	last := s.dayOf(s.End.In(s.Location))
	if !s.End.After(s.begin(last)) {
		last--
	}
	return max(last, 0) + 1
}

// Fits reports whether all the days belong to the event.
func (s Schedule) Fits(days Set) bool { return days>>min(s.Len(), MaxDays) == 0 }

// Parse returns the set of the given local dates, such as "2027-07-24". Its errors are sentences for the organiser.
func (s Schedule) Parse(dates []string) (days Set, err error) {
	for _, text := range dates {
		date, err := time.Parse(time.DateOnly, text)
		if err != nil {
			return 0, fmt.Errorf("%.40q is not a date: write it as 2027-07-24", text)
		}
		day := s.dayOf(date)
		switch {
		case day > 0 && s.End.IsZero():
			return 0, fmt.Errorf("%s is after the event's first day, %s: set the event's end first", text, s.date(0))
		case day < 0 || day >= s.Len():
			return 0, fmt.Errorf("%s is not a day of the event: choose from %s to %s", text, s.date(0), s.date(s.Len()-1))
		case day >= MaxDays:
			return 0, fmt.Errorf("%s is not among the event's first %d days: choose a day up to %s", text, MaxDays,
				s.date(MaxDays-1))
		case days>>day&1 == 1:
			return 0, fmt.Errorf("%s is listed twice", text)
		}
		days |= 1 << day
	}
	return days, nil
}

// Dates returns the local dates of the days in ascending order. It is the inverse of Parse.
func (s Schedule) Dates(days Set) (dates []string) {
	for day := range days.All() {
		dates = append(dates, s.date(day))
	}
	return dates
}

// Windows returns one window for each of the days in ascending order, or nil for the empty set. The first day begins
// early enough for the doors and the start, and no window lasts beyond the event's end.
func (s Schedule) Windows(days Set) (windows []Window) {
	for day := range days.All() {
		w := Window{Date: s.date(day), From: s.begin(day), Until: s.begin(day + 1)}
		if entry := s.Start.Add(-max(s.DoorsBefore, earlyEntry)); day == 0 && entry.Before(w.From) {
			w.From = entry.In(s.Location)
		}
		if !s.End.IsZero() && s.End.Before(w.Until) {
			w.Until = s.End.In(s.Location)
		}
		windows = append(windows, w)
	}
	return windows
}

// begin returns 06:00 local time on a day. Days are 23 or 25 hours long when the clocks change.
func (s Schedule) begin(day int) time.Time {
	y, m, d := s.Start.In(s.Location).Date()
	return time.Date(y, m, d+day, changeHour, 0, 0, 0, s.Location)
}

func (s Schedule) date(day int) string { return s.begin(day).Format(time.DateOnly) }

// dayOf returns the number of the day that has t's calendar date.
func (s Schedule) dayOf(t time.Time) int {
	return daysSinceEpoch(t) - daysSinceEpoch(s.Start.In(s.Location))
}

func daysSinceEpoch(t time.Time) int {
	y, m, d := t.Date()
	return int(time.Date(y, m, d, 0, 0, 0, 0, time.UTC).Unix() / (24 * 60 * 60))
}
