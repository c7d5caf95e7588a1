// Package calendar writes an order's calendar entry in iCalendar format (RFC 5545).
package calendar

import (
	"cmp"
	"strings"
	"time"
	"unicode"

	ics "github.com/arran4/golang-ical"
)

// ContentType is the media type of an entry that is not cancelled. See Entry.MediaType.
const ContentType = typeWithoutMethod + "PUBLISH"

const (
	typeWithoutMethod = "text/calendar; charset=utf-8; method="
	// defaultDuration is the length of an entry whose end is unknown.
	defaultDuration = "PT2H"
	// defaultOrganizer is an undeliverable address. RFC 5546 requires an organizer in every entry.
	defaultOrganizer = "noreply@ticketrush.invalid"
)

// Entry is a calendar entry for an event. Calendars are often shared, so it should contain no ticket code and no link
// to an order.
type Entry struct {
	// Calendar applications replace an entry when they receive one with the same UID and a higher Sequence.
	UID                       string
	Sequence                  int
	Title, Venue, Description string
	Starts                    time.Time
	Ends                      time.Time // zero if unknown
	AllDay                    bool      // only the dates of Starts and Ends count, and that of Ends is excluded
	Cancelled                 bool
	// Organizer is an e-mail address. Calendars accept updates only from the organizer of the original entry.
	Organizer, OrganizerName string
}

func (e *Entry) method() ics.Method {
	if e.Cancelled {
		return ics.MethodCancel
	}
	return ics.MethodPublish
}

// MediaType returns the content type of File. Its method parameter must match the file's METHOD (RFC 6047).
func (e *Entry) MediaType() string { return typeWithoutMethod + string(e.method()) }

// File returns the entry as an .ics file, with times in UTC.
func (e *Entry) File(now time.Time) []byte {
	file := ics.NewCalendar()
	file.SetProductId("-//ticketrush//stockd//EN")
	file.SetMethod(e.method())
	event := file.AddEvent(e.UID)
	event.SetDtStampTime(now)
	event.SetSequence(e.Sequence)
	switch {
	case e.AllDay:
		event.SetAllDayStartAt(e.Starts)
		event.SetAllDayEndAt(e.Ends)
	case e.Ends.After(e.Starts):
		event.SetStartAt(e.Starts)
		event.SetEndAt(e.Ends)
	default:
		event.SetStartAt(e.Starts)
		event.SetProperty(ics.ComponentPropertyDuration, defaultDuration)
	}
	var params []ics.PropertyParameter
	if name := parameterValue(e.OrganizerName); name != "" {
		params = append(params, ics.WithCN(name))
	}
	event.SetOrganizer(stripControls(cmp.Or(e.Organizer, defaultOrganizer)), params...)
	event.SetSummary(stripControls(e.Title))
	if venue := joinLines(e.Venue); venue != "" {
		event.SetLocation(venue)
	}
	if e.Description != "" {
		event.SetDescription(stripControls(e.Description))
	}
	event.SetStatus(ics.ObjectStatusConfirmed)
	if e.Cancelled {
		event.SetStatus(ics.ObjectStatusCancelled)
	}
	return []byte(file.Serialize(ics.WithNewLineWindows))
}

// joinLines joins the lines of an address with commas. Outlook and Thunderbird display a location on one line.
func joinLines(text string) string {
	var lines []string
	isBreak := func(r rune) bool { return strings.ContainsRune("\r\n\u0085\u2028\u2029", r) }
	for line := range strings.FieldsFuncSeq(text, isBreak) {
		if line = strings.Trim(stripControls(line), ", "); line != "" {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, ", ")
}

// parameterValue makes text safe as an iCalendar parameter value. It replaces the characters that the library would
// escape with a backslash, because parameters do not allow such escapes.
func parameterValue(text string) string {
	text = strings.NewReplacer(",", " ", ";", " ", ":", " ", `"`, " ", `\`, " ", "'", "’").Replace(stripControls(text))
	return strings.Join(strings.Fields(text), " ")
}

// stripControls removes all control characters except newlines, because iCalendar cannot escape them.
func stripControls(text string) string {
	return strings.Map(func(r rune) rune {
		if r != '\n' && unicode.IsControl(r) {
			return -1
		}
		return r
	}, text)
}
