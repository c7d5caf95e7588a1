package events

import (
	"maps"
	"slices"
	"strings"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// daysByType maps the names of ticket types to the local dates on which they are valid.
type daysByType map[string][]string

var pointerEscaper = strings.NewReplacer("~", "~0", "/", "~1")

func daysPointer(typeName string) string { return "/days/" + pointerEscaper.Replace(typeName) }

// setDays sets the days of the listed ticket types; an empty list removes a type's restriction. The event must already
// have its new times and types. It leaves ev.TypeDays nil if no type has days.
func setDays(ev *rest.Event, sent daysByType, f *problem.FieldErrors) {
	if len(sent) == 0 {
		return
	}
	if len(sent) > typesMax {
		f.Add("/days", "At most %d types are allowed.", typesMax)
		return
	}
	all, schedule := make([]int64, len(ev.Types)), ev.NodeEvent().Schedule()
	copy(all, ev.TypeDays)
	for _, name := range slices.Sorted(maps.Keys(sent)) {
		typ := rest.IndexText(ev.Types, name)
		if typ < 0 {
			f.Add("/days", "There is no ticket type %.200q; there are %q.", name, ev.Types)
			continue
		}
		days, err := schedule.Parse(sent[name])
		if err != nil {
			f.Add(daysPointer(name), "%v.", err)
		}
		all[typ] = int64(days)
	}
	if ev.TypeDays = all; slices.Max(all) == 0 {
		ev.TypeDays = nil
	}
}

// checkDays adds an error for each ticket type with a day after the event's end.
func checkDays(ev *rest.Event, f *problem.FieldErrors) {
	for typ, name := range ev.Types {
		days := ev.NodeEvent().DaysOfType(typ)
		if days == 0 {
			continue
		}
		if schedule := ev.NodeEvent().Schedule(); !schedule.Fits(days) {
			dates := schedule.Dates(days)
			f.Add(daysPointer(name), "Tickets of type %q would be valid on %s, after the event's end. Choose a later end, "+
				"or change the type's days first.", name, dates[len(dates)-1])
		}
	}
}

// daysDoc returns the days of the ticket types that have any and that the caller may see.
func daysDoc(ev *rest.Event) daysByType {
	if len(ev.TypeDays) == 0 {
		return nil
	}
	doc, schedule := daysByType{}, ev.NodeEvent().Schedule()
	for _, name := range ev.TypeNames() {
		if days := ev.NodeEvent().DaysOfType(slices.Index(ev.Types, name)); days != 0 {
			doc[name] = schedule.Dates(days)
		}
	}
	return doc
}

// warnOfLostDays warns if a change takes a day from tickets that may have been sold.
func warnOfLostDays(ev, next *rest.Event, warn func(string, ...any)) {
	if ev.State == rest.StateDraft {
		return
	}
	for typ, name := range ev.Types {
		if days := next.NodeEvent().DaysOfType(typ); !days.Covers(ev.NodeEvent().DaysOfType(typ)) {
			warn("Tickets of type %q that are already sold will also be valid only on %s. Their buyers are not notified.",
				name, strings.Join(next.NodeEvent().Schedule().Dates(days), ", "))
		}
	}
}
