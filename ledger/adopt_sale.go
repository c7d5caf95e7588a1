package ledger

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/ledger/internal/flushenc"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// adoptSale writes a lost sale back into the ledger. It advances the order from whichever state survived the data loss
// to "issued", or to "paid" if its payment is not captured. A non-nil ticket is reused as the ticket for its seat.
func (a *adoption) adoptSale(ctx context.Context, sale *LostSale, ticket *LostTicket) (Adopted, error) {
	order, err := a.mergeWithLedger(ctx, sale)
	if err != nil {
		return Adopted{}, err
	}
	p := &sale.Payment
	evidence, err := a.q.QuarantineOfOrder(ctx, p.OrderID)
	if err != nil {
		return Adopted{}, err
	}
	resolved, err := a.q.QuarantineAdopt(ctx, p.OrderID, 0)
	if err != nil {
		return Adopted{}, err
	}
	a.reserved, a.changed = a.reserved || resolved > 0, a.changed || resolved > 0
	var placeholders map[stock.SeatID]uuid.UUID
	again := p.Placed && (order.State != steps.Paid || !sale.Captured)
	if !p.Placed {
		// A late payment pays a later attempt, perhaps for other seats.
		if len(evidence) == len(sale.Lines) && evidence[0].Attempt >= p.Attempt {
			for i, e := range evidence {
				p.Attempt, sale.Lines[i].Seat = e.Attempt, e.Seat
			}
		}
		if placeholders, err = a.pay(ctx, sale, &order, evidence); err != nil {
			return Adopted{}, err
		}
	}
	if _, err := a.q.PaymentNamed(ctx, p.Provider, p.ProviderRef, sale.Alias, p.ID); err != nil &&
		!errors.Is(err, ErrNotFound) {
		return Adopted{}, err
	}
	if err := a.q.AdoptionKeepPayment(ctx, p.ID, a.now); err != nil {
		return Adopted{}, err
	}
	seats, err := a.seatsOf(ctx, sale.Lines)
	if err != nil {
		return Adopted{}, err
	}
	result := Adopted{Event: a.event.Slug, Order: p.OrderID, Again: again}
	for i := range seats {
		result.Seats = append(result.Seats, seats[i].Label)
	}
	if again && ticket != nil {
		return Adopted{}, notAdopted("its order ord_%s has other tickets, or is %s", p.OrderID, order.State)
	} else if again {
		err = a.replayEvents(ctx, sale, &result)
		return result, err
	}
	pinned := slices.DeleteFunc(seats, func(s db.LedgerSeat) bool { return stock.State(s.State) != stock.Paying })
	if err := a.moveSeats(ctx, stock.Op{Kind: stock.KindSell, Leg: order.Wide()}, pinned, stock.Sold); err != nil {
		return Adopted{}, err
	}
	if !sale.Captured {
		return result, nil
	}
	if err := a.issue(ctx, sale, ticket, placeholders, evidence); err != nil {
		return Adopted{}, err
	}
	err = a.replayEvents(ctx, sale, &result)
	return result, err
}

// replayEvents applies the refunds and disputes that arrived before the adoption, and adds a warning to the result.
func (a *adoption) replayEvents(ctx context.Context, sale *LostSale, result *Adopted) error {
	n, err := a.q.AdoptionReplayEvents(ctx, sale.Payment.ID, !result.Again, a.now)
	if n > 0 {
		result.Warnings = append(result.Warnings, fmt.Sprintf("%d stored refund or dispute events were applied", n))
	}
	return err
}

// mergeWithLedger completes the sale with the surviving order and payment. It returns the order, or the zero Order if
// the order was lost.
func (a *adoption) mergeWithLedger(ctx context.Context, sale *LostSale) (Order, error) {
	p := &sale.Payment
	if _, err := a.q.OrdersLock(ctx, []uuid.UUID{p.OrderID}); err != nil {
		return Order{}, err
	}
	order, err := a.q.OrderGet(ctx, p.OrderID)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return order, err
	}
	for _, known := range order.Payments {
		switch {
		case known.ID == p.ID:
			sale.Lines, p.Attempt, p.Placed = nil, known.Attempt, known.Placed
		case known.Placed:
			return order, notAdopted("payment %s has paid order ord_%s, so this one is a duplicate", known.ProviderRef,
				order.ID)
		}
	}
	if sale.Lines == nil {
		for _, l := range order.Lines {
			sale.Lines = append(sale.Lines, l.OrderLine)
		}
	}
	if p.Placed {
		return order, nil
	}
	var total int64
	for _, l := range sale.Lines {
		total += l.Face + l.Fee + l.Tax
	}
	refunded, err := a.q.PaymentHasRefund(ctx, p.ID)
	switch {
	case err != nil:
		return order, err
	case refunded || order.State == steps.Refunding || order.State == steps.Refunded:
		return order, notAdopted("the ledger has already decided to refund order ord_%s", order.ID)
	case a.event.Cancelled:
		return order, notAdopted("event %s is cancelled", a.event.Slug)
	case total != p.Amount || p.Currency != a.event.Currency:
		return order, notAdopted("the provider has %d %s, but the seats cost %d %s (minor units)", p.Amount, p.Currency,
			total, a.event.Currency)
	}
	return order, nil
}

// pay frees the sale's seats, pins them under a new hold, and marks the order as paid. It sets order.Segment to the
// segment of the new hold. It returns, by seat, the placeholder orders that it replaced, which were created for tickets
// recovered before their payment.
func (a *adoption) pay(ctx context.Context, sale *LostSale, order *Order,
	evidence []db.QuarantineOfOrderRow) (map[stock.SeatID]uuid.UUID, error) {
	p := &sale.Payment
	if order.ID != uuid.Nil {
		if _, err := a.q.AdoptionEndOrder(ctx, order.ID, p.ID, a.now); err != nil {
			return nil, err
		}
		if err := a.endHold(ctx, order.Hold, p.ID); err != nil {
			return nil, err
		}
	}
	placeholders, err := a.freeSeats(ctx, sale, evidence)
	if err != nil {
		return nil, err
	}
	hold, wide, err := a.holdSeats(ctx, sale.Lines)
	if err != nil {
		return nil, err
	}
	if order.Segment = sale.Lines[0].Seat.Segment(); wide {
		order.Segment = 0
	}
	open := db.AdoptionOpenOrderParams{OrderID: p.OrderID, Attempt: p.Attempt, Hold: hold, Payment: p.ID, Now: a.now,
		Provider: p.Provider, Ref: p.ProviderRef, Amount: p.Amount, Currency: p.Currency, Taxes: flushenc.Taxes(sale.Lines)}
	for _, l := range sale.Lines {
		open.Seats, open.Types = append(open.Seats, int64(l.Seat)), append(open.Types, l.Type)
		open.Faces, open.Fees = append(open.Faces, l.Face), append(open.Fees, l.Fee)
	}
	attempt, err := a.q.AdoptionOpenOrder(ctx, open)
	if err != nil {
		return nil, err
	}
	seats, err := a.seatsOf(ctx, sale.Lines)
	if err != nil {
		return nil, err
	}
	pin := stock.Op{Kind: stock.KindPin, Order: p.OrderID, Attempt: attempt, Leg: wide}
	if err := a.moveSeats(ctx, pin, seats, stock.Paying); err != nil {
		return nil, err
	}
	verdict, err := a.q.AdoptionDecide(ctx, p.OrderID, attempt, p.ID, a.now)
	if err == nil && verdict != steps.FactPaid {
		err = notAdopted("a seat is in quarantine for another order; if this buyer is to have it, release it first")
	}
	return placeholders, err
}

// freeSeats makes the sale's seats available. It ends unpaid holds, and any placeholder order that was created when one
// of the sale's tickets was recovered before its payment. It returns those placeholder orders by seat.
func (a *adoption) freeSeats(ctx context.Context, sale *LostSale,
	evidence []db.QuarantineOfOrderRow) (map[stock.SeatID]uuid.UUID, error) {
	p := &sale.Payment
	placeholders := map[stock.SeatID]uuid.UUID{}
	for _, line := range sale.Lines {
		rows, err := a.seatsOf(ctx, []stock.OrderLine{line}) // ending a hold may have freed it
		if err != nil {
			return nil, err
		}
		first, err := a.q.TicketGet(ctx, steps.TicketID(p.OrderID, p.Attempt, line.Seat))
		if err != nil && !errors.Is(err, ErrNotFound) {
			return nil, err
		}
		switch seat := &rows[0]; {
		case stock.State(seat.State) == stock.Sold:
			buyer := seat.OrderID.UUID
			contested, err := a.q.SeatAdoptedForOther(ctx, a.event.ID, line.Seat, p.OrderID)
			if err != nil {
				return nil, err
			}
			// A renamed or transferred ticket has an unrelated ID, so without evidence the seat alone decides.
			own := first.OrderID == buyer || first.ID == uuid.Nil && !contested ||
				slices.ContainsFunc(evidence, func(e db.QuarantineOfOrderRow) bool {
					return e.Seat == line.Seat && e.Resolution == "adopted"
				})
			if placeholder, err := a.q.IsPlaceholder(ctx, buyer); err != nil {
				return nil, err
			} else if !placeholder || !own || !sale.Captured {
				return nil, notAdopted("seat %s of %s is sold to order ord_%s", seat.Label, a.event.Slug, buyer)
			}
			if placeholders[line.Seat], err = buyer, a.q.AdoptionEndPlaceholder(ctx, buyer, a.now); err == nil {
				err = a.moveSeats(ctx, stock.Op{Kind: stock.KindRefund}, rows, stock.Available)
			}
			if err != nil {
				return nil, err
			}
		case first.ID != uuid.Nil:
			return nil, notAdopted("its ticket for %s was adopted and then refunded", first.Label)
		case stock.State(seat.State) != stock.Available:
			if err := a.endHold(ctx, seat.Hold.UUID, p.ID); err != nil {
				return nil, err
			}
		}
	}
	return placeholders, nil
}

// issue issues a ticket for each seat of a paid order. It prefers the ticket of a placeholder order, then a ticket
// registered with Adopter.Present, and otherwise signs a new ticket with the ID of the lost one.
func (a *adoption) issue(ctx context.Context, sale *LostSale, given *LostTicket,
	placeholders map[stock.SeatID]uuid.UUID, evidence []db.QuarantineOfOrderRow) error {
	p := &sale.Payment
	issue := NewIssue{Order: p.OrderID, Payment: p.ID}
	for _, line := range sale.Lines {
		if placeholder, ok := placeholders[line.Seat]; ok {
			if err := a.q.AdoptionMoveTickets(ctx, placeholder); err != nil {
				return err
			}
			continue
		}
		t := LostTicket{Event: a.eventUID, Type: line.Type,
			NewTicket: NewTicket{ID: steps.TicketID(p.OrderID, p.Attempt, line.Seat), Seat: line.Seat}}
		witnessed := slices.ContainsFunc(evidence, func(e db.QuarantineOfOrderRow) bool { return e.Seat == line.Seat })
		var candidates []LostTicket
		if given != nil && given.Seat == line.Seat {
			candidates, witnessed = []LostTicket{*given}, true
		}
		for _, c := range append(candidates, a.presented[eventSeat{t.Event, t.Seat}]...) {
			if c.ID != t.ID && !witnessed {
				continue
			}
			if _, err := a.q.TicketGet(ctx, c.ID); errors.Is(err, ErrNotFound) {
				t = c
				break
			} else if err != nil {
				return err
			}
		}
		if t.Code == "" {
			t.Code = a.Sign(t, a.event.ValidUntil)
		}
		issue.Tickets = append(issue.Tickets, t.NewTicket)
	}
	found, err := a.q.Issue(ctx, []NewIssue{issue}, a.now)
	if err == nil && found[0] != IssuedNow {
		err = fmt.Errorf("order %s cannot be issued (%d)", p.OrderID, found[0])
	}
	return err
}
