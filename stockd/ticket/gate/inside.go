package gate

import (
	"slices"
	"time"

	"ticketrush/internal/admission"
	"ticketrush/internal/ticketdays"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// Day is a period in which a ticket type is valid. It includes From and excludes Until.
type Day struct {
	From  time.Time `json:"from"`
	Until time.Time `json:"until"`
}

// LastScan is the latest entry or exit of a seat.
type LastScan struct {
	Scan

	Exit bool `json:"exit,omitempty"`
}

// SetDays sets the days of the types in b.Types.
func (b *Bundle) SetDays(v admission.Validity) {
	b.Days = map[string][]Day{}
	for typ, name := range b.Types {
		for _, w := range v.DaysOf(int16(typ)) {
			b.Days[name] = append(b.Days[name], Day{w.From.UTC(), w.Until.UTC()})
		}
	}
}

// validity returns the days of the ticket types, without the event's own period.
func (b *Bundle) validity() admission.Validity {
	v := admission.Validity{Days: make([][]ticketdays.Window, len(b.Types))}
	for typ, name := range b.Types {
		for _, day := range b.Days[name] {
			v.Days[typ] = append(v.Days[typ], ticketdays.Window{From: day.From, Until: day.Until})
		}
	}
	return v
}

// SetLastScans sets b.LastScans.
func (b *Bundle) SetLastScans(seats []admission.ChangedSeat) {
	b.LastScans = make(map[stock.SeatID]LastScan, len(seats))
	for _, s := range seats {
		if s.Scanned {
			b.LastScans[stock.SeatID(s.Seat)] = LastScan{Scan{s.Ticket, s.Gate, s.At.UTC()}, s.Exit}
		}
	}
}

// firstEntry returns the earliest entry through which a code's seat is inside, from the bundle and the seat's logged
// scans. Entries before the ticket's current day, or before an exit in the bundle, do not count.
func (b *Bundle) firstEntry(code order.TicketCode, logged []Scan, now time.Time) (first Scan, inside bool) {
	entries, since := slices.Clone(logged), b.validity().DayStart(code.Type, now)
	switch last, ok := b.LastScans[code.Seat]; {
	case ok && !last.Exit:
		entries = append(entries, last.Scan)
	case ok && last.At.After(since):
		since = last.At
	}
	if entries = slices.DeleteFunc(entries, func(s Scan) bool { return s.At.Before(since) }); len(entries) == 0 {
		return first, false
	}
	return slices.MinFunc(entries, Scan.compare), true
}
