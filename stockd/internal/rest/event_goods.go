package rest

import (
	"time"

	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/stock"
)

// RequireTickets returns a problem if the event is a sale of goods.
func (ev *Event) RequireTickets() error {
	if !ev.Settings.Goods {
		return nil
	}
	return problem.New(problem.NotFound, "This is a sale of goods: it has no tickets, gates, guests or calendar "+
		"entry. An order's lines list what was bought.")
}

// FormatStart returns the event's start for a response, or "" for a sale of goods.
func (ev *Event) FormatStart() string {
	if ev.Settings.Goods {
		return ""
	}
	return FormatTime(ev.StartsAt)
}

// SKU returns the SKU of a unit, or "" unless the event is a sale of goods.
func (ev *Event) SKU(id stock.SeatID) string {
	if seg := ev.PrimarySegment(id.Segment()); seg != nil && ev.Settings.Goods {
		return seg.Section
	}
	return ""
}

// accessCountsFrom returns the time from which the buyers' access to their orders is counted. For a sale of goods
// that has no end yet, it moves with each day.
func (ev *Event) accessCountsFrom(now time.Time) time.Time {
	if !ev.Settings.Goods {
		return ev.TicketsExpireAt()
	}
	if end := ev.NodeEvent().GoodsEnd(); !end.IsZero() {
		return end
	}
	const day = 24 * time.Hour
	return now.Truncate(day).Add(day)
}
