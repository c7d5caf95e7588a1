package ledger

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/ledger/internal/bulk"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// ErrNotAdopted means that a lost ticket or payment cannot be written back (adopted) because it conflicts with the
// ledger, which is left unchanged. The wrapping error gives the reason.
var ErrNotAdopted = errors.New("not adopted")

func notAdopted(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrNotAdopted, fmt.Sprintf(format, args...))
}

// LostTicket is a buyer's ticket to write back into the ledger after a data loss. The caller must have verified its
// signature.
type LostTicket struct {
	NewTicket
	Event uuid.UUID
	Type  int16
}

// LostSale is an order and its successful payment, to be written back into the ledger after a data loss.
type LostSale struct {
	Event    uuid.UUID
	Lines    []stock.OrderLine // sorted by seat; nil if the ledger has the payment
	Payment  Payment           // ID, OrderID, Attempt, Provider, ProviderRef, Amount and Currency
	Alias    string            // another reference of the payment, or empty
	Captured bool              // if not, the nodes capture the payment and issue the tickets
	Refunded int64             // the amount that the provider has refunded and the ledger lacks
}

// Adopted describes a lost sale after it was written back into the ledger (adopted).
type Adopted struct {
	Event string // slug
	Order uuid.UUID
	Seats []string // labels
	Again bool     // the ledger already had it
	// Placeholder is true if the ticket got a free stand-in order, because the ledger lacks its payment.
	Placeholder bool
	Warnings    []string // what the operator must still do or check
}

// Adopter writes lost sales back into the ledger, each in one transaction. It takes the affected partitions from their
// owners, so call Finish at the end. Its methods may return ErrNotAdopted, ErrNotOwner or ErrHalted.
type Adopter struct {
	DB  *DB
	Who string // for the audit log
	// Sign returns the code for a ticket of a rebuilt order.
	Sign func(t LostTicket, validUntil time.Time) string

	writer    *DB // DB with a connection that can send the binary arrays of a flush
	changed   bool
	presented map[eventSeat][]LostTicket
}

type eventSeat struct {
	event uuid.UUID
	seat  stock.SeatID
}

// Present registers a ticket that a buyer holds, so that a rebuilt order keeps that ticket's code instead of getting a
// new one. If a seat has several tickets, register the newest first.
func (a *Adopter) Present(t LostTicket) {
	if a.presented == nil {
		a.presented = map[eventSeat][]LostTicket{}
	}
	key := eventSeat{t.Event, t.Seat}
	a.presented[key] = append(a.presented[key], t)
}

// Finish closes the adopter's connection. If stock may have changed, it ends the sessions (leases) of all nodes, which
// makes them reload their stock.
func (a *Adopter) Finish(ctx context.Context) error {
	if a.writer != nil {
		_ = a.writer.pool.Close() // every transaction has ended
		a.writer = nil
	}
	if !a.changed {
		return nil
	}
	return a.DB.SessionsForget(ctx)
}

// adoption holds the state of the transaction that adopts one payment or ticket.
type adoption struct {
	*Adopter
	tx       *sql.Tx
	q        *DB // runs queries in tx; it has no pool
	now      time.Time
	eventUID uuid.UUID
	event    db.AdoptionEventRow
	segments map[stock.SegmentNo]db.AdoptionSegmentsRow
	fences   map[int32]*db.AdoptionFenceRow // by partition
	reserved bool                           // the quarantine kept the seats for this sale
}

func (a *Adopter) run(ctx context.Context, event uuid.UUID, subject string,
	adopt func(*adoption) (Adopted, error)) (result Adopted, err error) {
	if a.writer == nil {
		options := poolOptions(a.DB.config, defaultTimeout)
		options.Config.BinaryParameters = true
		a.writer = &DB{Queries: a.DB.Queries, group: a.DB.group, pool: a.DB.group.Open(options, 1)}
	}
	err = a.writer.inRecoveryTx(ctx, func(tx *sql.Tx) error {
		t := &adoption{Adopter: a, tx: tx, q: &DB{Queries: db.New(tx)}, eventUID: event,
			segments: map[stock.SegmentNo]db.AdoptionSegmentsRow{}, fences: map[int32]*db.AdoptionFenceRow{}}
		t.q.bulk = bulk.New(t.q.Queries, nil)
		if err := t.begin(ctx); err != nil {
			return err
		}
		if result, err = adopt(t); err != nil || result.Again {
			return err
		}
		a.changed = true
		if unnamed, err := t.q.OrderLacksNames(ctx, result.Order); err != nil {
			return err
		} else if unnamed {
			result.Warnings = append(result.Warnings, "the event requires names, and the ledger has lost them: "+
				"the name must be entered again, which replaces the code")
		}
		return auditRecovery(ctx, t.q.Queries, a.Who, "recovery.adopted", "ord_"+result.Order.String(),
			map[string]any{"from": subject, "seats": result.Seats})
	})
	return result, err
}

func (a *adoption) begin(ctx context.Context) (err error) {
	a.event, err = a.q.AdoptionEvent(ctx, a.eventUID)
	if errors.Is(err, ErrNotFound) {
		return notAdopted("the ledger has no event evt_%s", a.eventUID)
	} else if err != nil {
		return err
	}
	if err := a.q.AdoptionLockParts(ctx, a.event.ID); err != nil {
		return err
	}
	clock, err := a.q.Queries.Clock(ctx)
	if err != nil {
		return err
	}
	a.now = clock.At
	segments, err := a.q.AdoptionSegments(ctx, a.event.ID)
	for _, g := range segments {
		a.segments[g.Segment] = g
	}
	return err
}

// Payment writes a lost sale, identified by its payment, back into the ledger with all of its seats.
func (a *Adopter) Payment(ctx context.Context, sale LostSale) (Adopted, error) {
	p := &sale.Payment
	return a.run(ctx, sale.Event, "payment "+p.Provider+" "+p.ProviderRef, func(t *adoption) (Adopted, error) {
		return t.adoptSale(ctx, &sale, nil)
	})
}

// Ticket writes a lost ticket back into the ledger with its ID and code. If its order and payment survived, that whole
// order is completed. Otherwise the ticket gets a placeholder order, and moves to its real order when the payment is
// adopted.
func (a *Adopter) Ticket(ctx context.Context, ticket LostTicket) (Adopted, error) {
	return a.run(ctx, ticket.Event, "ticket "+ticket.ID.String(), func(t *adoption) (Adopted, error) {
		return t.adoptTicket(ctx, ticket)
	})
}

func (a *adoption) adoptTicket(ctx context.Context, t LostTicket) (Adopted, error) {
	known, err := a.q.TicketGet(ctx, t.ID)
	switch {
	case err == nil && known.VoidReason != "":
		return Adopted{}, notAdopted("the ticket for %s is void (%s)", known.Label, known.VoidReason)
	case err == nil:
		placeholder, err := a.q.IsPlaceholder(ctx, known.OrderID)
		if err != nil {
			return Adopted{}, err
		}
		result := Adopted{Event: a.event.Slug, Order: known.OrderID, Seats: []string{known.Label}, Again: true,
			Placeholder: placeholder}
		if known.Code != t.Code {
			if n, err := a.q.AdoptionSetCode(ctx, t.Code, t.ID); err != nil {
				return Adopted{}, err
			} else if n == 0 {
				result.Warnings = []string{"the name was entered again, so only the buyer's newer code is valid"}
			}
		}
		_, err = a.resolveTicket(ctx, t, false)
		return result, err
	case !errors.Is(err, ErrNotFound):
		return Adopted{}, err
	}
	payments, err := a.q.AdoptionPaymentsOfSeat(ctx, a.event.ID, t.Seat)
	if err != nil {
		return Adopted{}, err
	}
	payments = slices.DeleteFunc(payments, func(p db.AdoptionPaymentsOfSeatRow) bool {
		return steps.TicketID(p.OrderID, p.Attempt, t.Seat) != t.ID
	})
	if len(payments) == 1 || len(payments) > 1 && payments[0].Placed {
		p, err := a.q.PaymentByRef(ctx, payments[0].Provider, payments[0].ProviderRef)
		if err != nil {
			return Adopted{}, err
		}
		return a.adoptSale(ctx, &LostSale{Payment: p, Captured: true}, &t) // tickets are issued after the capture
	}
	if a.reserved, err = a.resolveTicket(ctx, t, true); err != nil {
		return Adopted{}, err
	}
	order := stock.NewCoordinatedID(stock.PartitionOf(a.event.ID, t.Seat.Segment()), t.Event, t.ID, "placeholder")
	result, err := a.adoptSale(ctx, &LostSale{Lines: []stock.OrderLine{{Seat: t.Seat, Type: t.Type}}, Captured: true,
		Payment: Payment{ID: steps.PaymentID(order, 1, steps.Free), OrderID: order, Attempt: 1, Provider: steps.Free,
			ProviderRef: a.event.Currency + "-adopted-" + t.ID.String(), Currency: a.event.Currency}}, &t)
	result.Placeholder = true
	return result, err
}

// resolveTicket looks for a lost ticket's order among those for which its seat is quarantined (kept off sale after a
// data loss). It ends that quarantine and reports whether it found one. An order matches if the ticket's ID was derived
// from it, which is not so for a transferred or renamed ticket. If the guess parameter is true, the order also matches
// when it is the only candidate.
func (a *adoption) resolveTicket(ctx context.Context, t LostTicket, guess bool) (bool, error) {
	rows, err := a.q.QuarantineOfSeat(ctx, a.event.ID, t.Seat)
	if err != nil {
		return false, err
	}
	for _, r := range rows {
		if steps.TicketID(r.OrderID, r.Attempt, t.Seat) == t.ID || guess && len(rows) == 1 {
			a.changed = true
			_, err := a.q.QuarantineAdopt(ctx, r.OrderID, int64(t.Seat))
			return true, err
		}
	}
	return false, nil
}
