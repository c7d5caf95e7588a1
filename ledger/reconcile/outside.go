package reconcile

import (
	"context"
	"fmt"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// OutsideTicket is a ticket decoded from a buyer's ticket code, to be compared with the ledger after a restore.
type OutsideTicket struct {
	Where  string // the code's location in the input, such as "line 7"
	Ticket uuid.UUID
	Event  uuid.UUID
	Seat   stock.SeatID
}

// outsideChunk is the number of tickets that one query looks up.
const outsideChunk = 1000

// Tickets compares buyers' tickets with the ledger. Use it after a restore, which loses the tickets sold since the
// backup. It reports each ticket that is missing, void or recorded for another seat, with the current state of its
// seat.
func Tickets(ctx context.Context, l *ledger.DB, outside []OutsideTicket) (*Check, error) {
	begin := time.Now()
	check := &Check{Name: "outside", About: "the tickets that people hold are those of the ledger", Breaks: []Break{}}
	for len(outside) > 0 {
		chunk := outside[:min(len(outside), outsideChunk)]
		outside = outside[len(chunk):]
		var tickets, events []uuid.UUID
		var seats []int64
		for _, t := range chunk {
			tickets, events, seats = append(tickets, t.Ticket), append(events, t.Event), append(seats, int64(t.Seat))
		}
		rows, err := l.TicketsOutside(ctx, tickets, events, seats)
		if err != nil {
			return nil, fmt.Errorf("compare tickets: %w", err)
		}
		check.Rows += int64(len(chunk))
		for _, r := range rows {
			if text := outsideBreak(&r); text != "" {
				t := chunk[r.N-1]
				check.Breaks = append(check.Breaks, Break{Row: fmt.Sprintf("%s: ticket %s", t.Where, t.Ticket), Text: text})
			}
		}
	}
	check.Took = time.Since(begin)
	return check, nil
}

// outsideBreak describes how a ticket differs from the ledger, or returns "" if it matches.
func outsideBreak(r *db.TicketsOutsideRow) string {
	seat := fmt.Sprintf("seat %s of event %s", r.Label, r.Slug.String)
	switch {
	case r.Found && r.VoidedAt.Valid:
		return fmt.Sprintf("%s: it was voided at %s", seat, r.VoidedAt.Time.UTC().Format(time.RFC3339))
	case r.Found && r.Same:
		return ""
	case r.Found:
		return "the ledger has it for another seat or event than its code says: is the code of this system?"
	case !r.Slug.Valid:
		return "the ledger has neither the ticket nor its event"
	case r.Label == "":
		return fmt.Sprintf("the ledger does not have it, and event %s has no such seat: was the place of an area sold "+
			"after the time of the restore?", r.Slug.String)
	}
	now := "free: take it off sale for the holder of the ticket"
	switch r.State {
	case 1:
		now = fmt.Sprintf("held by hold %s", r.Hold.UUID)
	case 2:
		now = fmt.Sprintf("being paid for by order %s", r.OrderID.UUID)
	case stateSold:
		now = fmt.Sprintf("sold to order %s: two people hold a ticket for it", r.OrderID.UUID)
	}
	return fmt.Sprintf("the ledger does not have it; %s is %s", seat, now)
}
