package tickets

import (
	"strings"
	"time"

	"ticketrush/internal/ticketdays"
	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
)

// daysOf returns the days on which any of the tickets is valid, or the empty set if one is valid throughout.
func daysOf(ev *rest.Event, tickets ...ledger.Ticket) (all ticketdays.Set) {
	for i := range tickets {
		days := ev.NodeEvent().DaysOfType(int(tickets[i].Type))
		if days == 0 {
			return 0
		}
		all |= days
	}
	return all
}

// datesOf returns the dates of the days, each as midnight UTC.
func datesOf(ev *rest.Event, days ticketdays.Set) (dates []time.Time) {
	y, m, d := ev.StartsAt.In(ev.Location()).Date()
	for day := range days.All() {
		dates = append(dates, time.Date(y, m, d+day, 0, 0, 0, 0, time.UTC))
	}
	return dates
}

// printedTimes returns the date and the door time for tickets that are valid on the given days. Consecutive days form a
// range. The event's start and doors concern only its first day.
func printedTimes(ev *rest.Event, days ticketdays.Set, p rest.PrintOptions) (when, doors string) {
	if days == 0 {
		return ev.PrintedDate(p), doorsText(ev, p)
	}
	var ranges []string
	for dates := datesOf(ev, days); len(dates) > 0; {
		n := 1
		for n < len(dates) && dates[n].Equal(dates[0].AddDate(0, 0, n)) {
			n++
		}
		text := p.Lang.Day(dates[0])
		if len(ranges) == 0 && days&1 == 1 {
			text, doors = p.Lang.DateTime(ev.PrintedTime(ev.StartsAt, p)), doorsText(ev, p)
		}
		if n > 1 {
			text += " – " + p.Lang.Day(dates[n-1])
		}
		ranges, dates = append(ranges, text), dates[n:]
	}
	return strings.Join(ranges, " · "), doors
}
