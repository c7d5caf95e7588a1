package catalog

import (
	"ticketrush/internal/ticketdays"
	"ticketrush/internal/venuetime"
)

// Schedule returns the times that determine the event's days.
func (e *Event) Schedule() ticketdays.Schedule {
	return ticketdays.Schedule{Start: e.StartsAt, End: e.EndsAt, DoorsBefore: e.About.DoorsBefore,
		Location: venuetime.Location(e.TimeZone)}
}

// DaysOfType returns the days to which a ticket type is limited, or the empty set if it is valid throughout.
func (e *Event) DaysOfType(typ int) ticketdays.Set {
	if typ < 0 || typ >= len(e.TypeDays) {
		return 0
	}
	return ticketdays.Set(e.TypeDays[typ])
}

// WindowsOfType returns the periods in which a ticket type is valid, one for each of its days. It returns nil if the
// type is not limited to days.
func (e *Event) WindowsOfType(typ int) []ticketdays.Window {
	days := e.DaysOfType(typ)
	if days == 0 {
		return nil
	}
	return e.Schedule().Windows(days)
}
