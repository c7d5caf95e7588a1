package rest

import (
	"ticketrush/internal/admission"
	"ticketrush/stockd/order"
)

// Validity returns the times at which the event's tickets may enter.
func (ev *Event) Validity() admission.Validity {
	v := admission.Validity{From: ev.StartsAt.Add(-order.DoorsBefore), Until: ev.TicketsExpireAt()}
	for typ := range ev.TypeDays {
		v.Days = append(v.Days, ev.NodeEvent().WindowsOfType(typ))
	}
	return v
}
