// Package calendar writes the calendar entry of an order, in the format of RFC 5545.
package calendar

import (
	"strings"
	"time"
	"unicode"

	ics "github.com/arran4/golang-ical"
)

// ContentType is the media type of an entry.
const ContentType = "text/calendar; charset=utf-8; method=PUBLISH"

// Entry is a visit to an event. People share calendars, so it should hold no code and no link to an order.
type Entry struct {
	// A calendar replaces an entry by one with the same UID and a higher Sequence.
	UID                       string
	Sequence                  int
	Title, Venue, Description string
	Starts                    time.Time
	Ends                      time.Time // zero: not known
	Cancelled                 bool
}

// File returns the entry as an .ics file, with times in UTC.
func (e *Entry) File(now time.Time) []byte {
	file := ics.NewCalendar()
	file.SetProductId("-//ticketrush//stockd//EN")
	file.SetMethod(ics.MethodPublish)
	event := file.AddEvent(e.UID)
	event.SetDtStampTime(now)
	event.SetSequence(e.Sequence)
	event.SetStartAt(e.Starts)
	if e.Ends.After(e.Starts) {
		event.SetEndAt(e.Ends)
	}
	event.SetSummary(plain(e.Title))
	if e.Venue != "" {
		event.SetLocation(plain(e.Venue))
	}
	if e.Description != "" {
		event.SetDescription(plain(e.Description))
	}
	event.SetStatus(ics.ObjectStatusConfirmed)
	if e.Cancelled {
		event.SetStatus(ics.ObjectStatusCancelled)
	}
	return []byte(file.Serialize(ics.WithNewLineWindows))
}

// plain removes the control characters for which the format has no escape.
func plain(text string) string {
	return strings.Map(func(r rune) rune {
		if r != '\n' && unicode.IsControl(r) {
			return -1
		}
		return r
	}, text)
}
