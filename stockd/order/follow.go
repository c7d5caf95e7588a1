package order

import (
	"context"
	"errors"
	"fmt"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order/steps"
)

// followSoon runs Follow for an order in the background.
func (s *Service) followSoon(id uuid.UUID) {
	s.inBackground(id, func(ctx context.Context) error { return s.Follow(ctx, id) })
}

// inBackground runs the function that fulfils an order, unless one is already running. If followMax orders are in
// flight, it leaves the order to the periodic sweep.
func (s *Service) inBackground(id uuid.UUID, fulfil func(context.Context) error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running == nil || s.following[id] != nil || len(s.following) >= followMax {
		return
	}
	done := make(chan struct{})
	s.following[id] = done
	ctx, cancel := context.WithTimeout(s.running, callTimeout)
	s.done.Go(func() {
		defer cancel()
		if err := fulfil(ctx); err != nil && !errors.Is(err, context.Canceled) {
			s.log.Warn("failed to complete a paid order; will retry", "order", id, "error", err)
		}
		s.mu.Lock()
		delete(s.following, id)
		s.mu.Unlock()
		close(done)
	})
}

// Follow fulfils a paid order: it sells the pinned seats, captures the payment and issues the tickets. It is
// idempotent, and any node may call it at any time. The ledger operations of concurrent calls are batched.
func (s *Service) Follow(ctx context.Context, id uuid.UUID) error {
	o, err := s.paid.Do(ctx, id)
	if err != nil || o == nil {
		return err
	}
	return s.fulfil(ctx, o)
}

func (s *Service) fulfil(ctx context.Context, o *ledger.PaidOrder) error {
	by := &o.Payments[0]
	if by.ID == uuid.Nil {
		return fmt.Errorf("invariant violated: order %s is paid but has no payment", o.ID)
	}
	return s.steps.Finish(ctx, &o.Order, by, func() error { return s.issue(ctx, o) })
}

// readPaid loads a batch of orders for Follow. The entry is nil for an order that is not in the state Paid.
func (s *Service) readPaid(ctx context.Context, ids []uuid.UUID) ([]*ledger.PaidOrder, error) {
	found, err := s.ledger.OrdersPaid(ctx, ids)
	out := make([]*ledger.PaidOrder, len(ids))
	for i, id := range ids {
		if o, ok := found[id]; ok {
			out[i] = &o
		}
	}
	return out, err
}

// issue signs and commits the tickets of an order. An order of goods is issued without any.
func (s *Service) issue(ctx context.Context, o *ledger.PaidOrder) error {
	now := s.config.Now()
	n := ledger.NewIssue{Order: o.ID, Payment: o.Payments[0].ID}
	lines := o.Lines
	if o.Goods {
		lines = nil
	}
	for _, l := range lines {
		id := steps.TicketID(o.ID, o.Attempt, l.Seat)
		code := TicketCode{Event: o.EventUID, Ticket: id, Seat: l.Seat, Type: l.Type,
			ValidFrom: now, ValidUntil: o.ValidUntil}
		n.Tickets = append(n.Tickets, ledger.NewTicket{ID: id, Seat: l.Seat, Code: code.Sign(s.config.TicketKeys[0])})
	}
	done, err := s.issues.Do(ctx, n)
	if err == nil && done != ledger.IssuedNow && done != ledger.IssuedAlready {
		err = fmt.Errorf("order %s cannot be issued (%d)", o.ID, done)
	}
	return err
}

// issueAll commits the tickets of a batch of orders in one transaction.
func (s *Service) issueAll(ctx context.Context, orders []ledger.NewIssue) ([]int32, error) {
	found, err := s.ledger.Issue(ctx, orders, s.config.Now())
	for i, f := range found {
		if f == ledger.IssuedNow {
			s.metrics.issued.Inc()
			s.config.Issued(orders[i].Order)
			s.waiters.wake(orders[i].Order)
		}
	}
	return found, err
}

// Tickets returns the tickets of an order. It returns none before the order is issued.
func (s *Service) Tickets(ctx context.Context, order uuid.UUID) ([]ledger.Ticket, error) {
	return s.ledger.TicketsOfOrder(ctx, order)
}

// Ticket returns a ticket, or ErrNotFound.
func (s *Service) Ticket(ctx context.Context, id uuid.UUID) (ledger.Ticket, error) {
	t, err := s.ledger.TicketGet(ctx, id)
	if errors.Is(err, ledger.ErrNotFound) {
		return t, ErrNotFound
	}
	return t, err
}

// Known returns summaries of the given orders and tickets, newest first. Unknown IDs are omitted.
func (s *Service) Known(ctx context.Context, orders,
	tickets []uuid.UUID) (o []ledger.OrderSummary, t []ledger.TicketSummary, err error) {
	if len(orders) > 0 {
		if o, err = s.ledger.OrdersKnown(ctx, orders); err != nil {
			return nil, nil, err
		}
	}
	if len(tickets) > 0 {
		t, err = s.ledger.TicketsKnown(ctx, tickets)
	}
	return o, t, err
}

// Invoices returns an order's invoice and credit notes, creating any that are missing. It returns none before the
// tickets are issued.
func (s *Service) Invoices(ctx context.Context, order uuid.UUID) ([]ledger.Invoice, error) {
	if _, err := s.ledger.InvoicesMake(ctx, order, s.config.Now()); err != nil {
		return nil, err
	}
	return s.ledger.InvoicesOfOrder(ctx, order)
}

// MakeInvoices creates missing invoices and credit notes and returns their number. It yields without an error if
// another node is already doing so.
func (s *Service) MakeInvoices(ctx context.Context) (int, error) {
	made, err := s.ledger.InvoicesDue(ctx, false, s.config.Now())
	s.metrics.invoiced.Add(float64(made))
	if errors.Is(err, ledger.ErrInvoicing) {
		err = nil
	}
	return made, err
}
