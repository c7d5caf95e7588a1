package ledger_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

func (b *bench) adopter() *ledger.Adopter {
	a := &ledger.Adopter{DB: b.db, Who: "ops", Sign: func(ledger.LostTicket, time.Time) string { return "signed again" }}
	b.t.Cleanup(func() { _ = a.Finish(context.Background()) })
	return a
}

func (b *bench) eventUID() uuid.UUID {
	b.t.Helper()
	event, err := b.db.EventForTickets(b.t.Context(), b.event)
	if err != nil {
		b.t.Fatal(err)
	}
	return event.Uid
}

// lostSale returns a captured payment for the first attempt of an order. Its reference is the order's ID.
func (b *bench) lostSale(orderID uuid.UUID, seats ...stock.SeatID) ledger.LostSale {
	b.t.Helper()
	sale := ledger.LostSale{Event: b.eventUID(), Captured: true, Payment: ledger.Payment{
		ID: steps.PaymentID(orderID, 1, "bank"), OrderID: orderID, Attempt: 1, Provider: "bank",
		ProviderRef: orderID.String(), Amount: 5300 * int64(len(seats)), Currency: "EUR"}}
	if p, err := b.db.PaymentByRef(b.t.Context(), "bank", orderID.String()); err == nil {
		sale.Payment.ID = p.ID
	}
	for _, seat := range seats {
		sale.Lines = append(sale.Lines, stock.OrderLine{Seat: seat, Face: 5000, Fee: 300})
	}
	return sale
}

func (b *bench) lostTicket(orderID uuid.UUID, seat stock.SeatID) ledger.LostTicket {
	return ledger.LostTicket{Event: b.eventUID(),
		NewTicket: ledger.NewTicket{ID: steps.TicketID(orderID, 1, seat), Seat: seat, Code: "presented"}}
}

// adopted checks that an adoption succeeded and that the ledger is consistent.
func (b *bench) adopted(result ledger.Adopted, err error) ledger.Adopted {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
	if r := b.reconcile(reconcile.Options{}); !r.OK {
		var text strings.Builder
		_ = r.WriteText(&text)
		b.t.Fatal(text.String())
	}
	return result
}

// wideHold holds a seat and a unit as one hold.
func (b *bench) wideHold(seat, unit stock.SeatID) {
	b.t.Helper()
	h := stock.WideHold{ID: uuid.New(), Event: b.event, Segments: []stock.SegmentNo{testSegment, areaSegment},
		Quantity: 2, Quotas: []stock.Quota{{Dimension: 1, Key: uuid.New(), Limit: 4}}}
	if _, err := b.db.WideBegin(b.t.Context(), &h, time.Hour, b.now); err != nil {
		b.t.Fatal(err)
	}
	for _, s := range []stock.SeatID{seat, unit} {
		leg := b.op(stock.KindLeg, h.ID, available, held, s)
		leg.Leg = true
		b.want(b.flush(leg), applied)
	}
	until := b.now.Add(time.Hour)
	outcome, err := b.db.WideCommit(b.t.Context(), h.ID, 1, []stock.SeatID{seat, unit}, until, until, stock.Request{},
		b.now)
	if err != nil || outcome != applied {
		b.t.Fatal(outcome, err)
	}
}

func TestAdoptionKeepsTaxRates(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	orderID := uuid.New()
	b.lose(uuid.New(), orderID, seatID(0), seatID(1))
	b.recoverLoss()
	sale := b.lostSale(orderID, seatID(0), seatID(1))
	line := &sale.Lines[1]
	line.Face, line.Fee, line.Tax = 4673, 252, 375 // 50.00 including 7 %, and 3.00 including 19 %
	line.SetDetails(stock.LineDetails{7000, 19000, 48, 9346, 252, 702})
	want := *line
	b.adopted(b.adopter().Payment(t.Context(), sale))
	if o, err := b.db.OrderGet(t.Context(), orderID); err != nil || o.Lines[0].Rated() || o.Lines[1].OrderLine != want {
		t.Errorf("lines %+v, %v; want %+v", o.Lines, err, want)
	}
	b.wantCount(2, `ledger.transfers WHERE (leg, credit, amount) IN ((20001, '2300:7', 327), (20002, '2300:19', 48))`)
}

func TestAdoptPaymentFromEverySurvivingState(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.splitArea()
	sales := map[uuid.UUID][]stock.SeatID{}
	lose := func(orderID uuid.UUID, seats ...stock.SeatID) {
		b.lose(uuid.New(), orderID, seats...)
		sales[orderID] = seats
	}
	lose(uuid.New(), seatID(0), seatID(1)) // nothing survived
	_, unpinned := b.checkout(seatID(2), seatID(3))
	lose(unpinned, seatID(2), seatID(3))
	_, pinned := b.awaitPayment(unitID(1))
	lose(pinned, unitID(1))
	_, paid := b.awaitPayment(seatID(4))
	b.report(paid.String(), "authorized")
	lose(paid, seatID(4))
	b.awaitPayment(seatID(5), seatID(6)) // another buyer's order, which expired in the lost commits
	lose(uuid.New(), seatID(6))
	b.wideHold(seatID(7), unitID(2))
	lose(uuid.New(), seatID(7), unitID(2))
	_, other := b.hold(unitID(3), unitID(200)) // another buyer's hold, of which the sale needs only one unit
	b.want(b.flush(other), applied)
	_, moved := b.checkout(unitID(201)) // the hold expired in the lost commits, and the order got another unit
	lose(moved, unitID(202))
	lose(uuid.New(), unitRange(3, 60)...)
	lose(uuid.New(), unitRange(63, 60)...) // needs a lost grant
	unmatched := uuid.New()
	lose(unmatched, seatID(8))
	b.recoverLoss()
	b.report(unmatched.String(), "captured")

	for orderID, seats := range sales {
		for _, again := range []bool{false, true} {
			result, err := b.adopter().Payment(t.Context(), b.lostSale(orderID, seats...))
			if err != nil || result.Again != again || len(result.Seats) != len(seats) {
				t.Fatalf("seats %v: %+v, %v", seats, result, err)
			}
		}
		b.wantCount(1, `ledger.tickets WHERE id = $1 AND order_id = $2`, steps.TicketID(orderID, 1, seats[0]), orderID)
	}
	b.adopted(ledger.Adopted{}, nil)
	b.wantCount(0, `ledger.quarantine WHERE resolution IS NULL`)
	b.wantCount(0, `ledger.v_seats WHERE state IN (1, 2)`)
	b.wantCount(1, `ledger.outbox WHERE done_at IS NULL`) // voids the other buyer's payment
	_, stale := b.hold(seatID(20))
	if results, err := b.lane.Flush(b.batch(stale)); err != nil || !results[0].Fenced {
		t.Errorf("the previous owner is not fenced: %+v, %v", results, err)
	}
}

func TestAdoptTicketThenItsPayment(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	b := newBench(t, database(t).DSN)
	witnessed, unknown := uuid.New(), uuid.New()
	b.lose(uuid.New(), witnessed, seatID(0), seatID(1))
	b.recoverLoss()
	renamed, unit := b.lostTicket(uuid.New(), seatID(0)), b.lostTicket(unknown, unitID(7))
	for _, ticket := range []ledger.LostTicket{renamed, unit} {
		if result := b.adopted(b.adopter().Ticket(ctx, ticket)); !result.Placeholder || result.Again {
			t.Errorf("%+v", result)
		}
	}
	b.wantCount(1, `ledger.quarantine WHERE resolution IS NULL`)
	if waits, err := b.db.SaleAwaitsAdoption(ctx, unknown, []int64{int64(unit.Seat)}, unit.Event); err != nil || !waits {
		t.Errorf("the payment of an adopted ticket may be refunded: %v", err)
	}
	if _, err := b.db.InvoicesDue(ctx, true, b.now); err != nil {
		t.Fatal(err)
	}
	b.wantCount(2, `ledger.invoices WHERE series ~ '^house-r[0-9]{12}$'`)

	b.adopted(b.adopter().Payment(ctx, b.lostSale(witnessed, seatID(0), seatID(1))))
	b.adopted(b.adopter().Payment(ctx, b.lostSale(unknown, unitID(7))))
	b.wantCount(3, `ledger.tickets`)
	b.wantCount(2, `ledger.tickets WHERE (id, order_id) IN (($1, $2), ($3, $4)) AND code = 'presented'
		AND voided_at IS NULL`, renamed.ID, witnessed, unit.ID, unknown)
	if result := b.adopted(b.adopter().Ticket(ctx, b.lostTicket(witnessed, seatID(1)))); !result.Again {
		t.Errorf("%+v", result)
	}
	b.wantCount(3, `ledger.tickets WHERE code = 'presented'`)
}

func TestAdoptTicketCompletesSurvivingOrder(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	_, orderID := b.awaitPayment(seatID(0), seatID(1))
	b.recoverLoss()
	result := b.adopted(b.adopter().Ticket(t.Context(), b.lostTicket(orderID, seatID(1))))
	if result.Order != orderID || result.Placeholder || len(result.Seats) != 2 {
		t.Errorf("%+v", result)
	}
	b.wantCount(1, `ledger.payments WHERE placed AND state = 'captured' AND provider = 'bank'`)
	b.wantCount(0, `ledger.outbox WHERE done_at IS NULL`)
}

// In the lost commits, the buyer of a late payment got another seat and transferred its ticket.
func TestAdoptLatePayment(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	_, orderID := b.awaitPayment(seatID(0))
	b.orderTo(orderID, "deadline", 5, 1)
	b.report(orderID.String(), "captured")
	b.lose(uuid.New(), orderID, seatID(5))
	b.exec(`UPDATE ledger.loss_evidence SET attempt = 2`)
	b.recoverLoss()
	b.setEventState("on_sale")
	if returned, err := b.db.LateReturn(t.Context(), orderID, 2, "no seats", b.now); returned || err != nil {
		t.Fatalf("the payment was returned: %v", err)
	}
	adopter, transferred := b.adopter(), b.lostTicket(uuid.New(), seatID(5))
	adopter.Present(transferred)
	b.adopted(adopter.Payment(t.Context(), b.lostSale(orderID, seatID(0))))
	b.wantCount(1, `ledger.tickets WHERE id = $1 AND order_id = $2`, transferred.ID, orderID)
}

func TestAdoptAuthorizedPaymentLeavesCaptureToNodes(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	sale := b.lostSale(uuid.New(), seatID(0))
	sale.Captured = false
	b.adopted(b.adopter().Payment(t.Context(), sale))
	b.wantCount(0, `ledger.tickets`)
	if paid, err := b.db.OrdersPaid(t.Context(), []uuid.UUID{sale.Payment.OrderID}); err != nil || len(paid) != 1 {
		t.Errorf("the nodes find %d paid orders: %v", len(paid), err)
	}
}

func TestPaymentIsRefundableAfterItsAdoptedTicketIsVoid(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	orderID := uuid.New()
	b.lose(uuid.New(), orderID, seatID(0))
	b.recoverLoss()
	ticket := b.lostTicket(orderID, seatID(0))
	b.adopted(b.adopter().Ticket(t.Context(), ticket))
	b.exec(`UPDATE ledger.tickets SET voided_at = now(), void_reason = 'cancelled'`)
	waits, err := b.db.SaleAwaitsAdoption(t.Context(), orderID, []int64{int64(ticket.Seat)}, ticket.Event)
	if err != nil || waits {
		t.Errorf("the refund still waits: %v", err)
	}
}

func TestAdoptionRejectsConflicts(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	b := newBench(t, database(t).DSN)
	_, paid := b.awaitPayment(seatID(1))
	b.report(paid.String(), "authorized")
	b.lose(uuid.New(), uuid.New(), seatID(2), seatID(3))
	b.lose(uuid.New(), uuid.New(), unitRange(1, areaPlaces)...)
	b.recoverLoss()
	first := uuid.New()
	b.adopted(b.adopter().Payment(ctx, b.lostSale(first, seatID(0))))
	b.adopted(b.adopter().Ticket(ctx, b.lostTicket(uuid.New(), seatID(3))))
	duplicate, cheap := b.lostSale(first, seatID(0)), b.lostSale(uuid.New(), seatID(9))
	duplicate.Payment.ID, duplicate.Payment.ProviderRef, cheap.Payment.Amount = uuid.New(), "second", 1
	for want, sale := range map[string]ledger.LostSale{
		"A-1-00 of concert is sold to order ord_" + first.String(): b.lostSale(uuid.New(), seatID(0), seatID(9)),

		"A-1-03 of concert is sold":       b.lostSale(uuid.New(), seatID(3)),
		"which is paid":                   b.lostSale(uuid.New(), seatID(1)),
		"in quarantine for another order": b.lostSale(uuid.New(), seatID(2)),
		"the area is full":                b.lostSale(uuid.New(), unitID(500)),
		"has no seat":                     b.lostSale(uuid.New(), seatID(testSeats)),
		"a duplicate":                     duplicate,
		"the seats cost 5300":             cheap,
		"has no event":                    {Event: uuid.New()},
	} {
		if _, err := b.adopter().Payment(ctx, sale); !errors.Is(err, ledger.ErrNotAdopted) ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if _, err := b.adopter().Ticket(ctx, b.lostTicket(uuid.New(), seatID(0))); !errors.Is(err, ledger.ErrNotAdopted) {
		t.Errorf("a second ticket for a seat: %v", err)
	}
	b.wantCount(2, `ledger.sales`)
}

func TestPaymentTakesOverRenamedTicketWithoutEvidence(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.recoverLoss()
	orderID, renamed := uuid.New(), b.lostTicket(uuid.New(), seatID(0))
	b.adopted(b.adopter().Ticket(t.Context(), renamed))
	waits, err := b.db.SaleAwaitsAdoption(t.Context(), orderID, []int64{int64(renamed.Seat)}, renamed.Event)
	if err != nil || !waits {
		t.Errorf("the payment of an adopted ticket may be refunded: %v", err)
	}
	b.adopted(b.adopter().Payment(t.Context(), b.lostSale(orderID, seatID(0))))
	b.wantCount(1, `ledger.tickets WHERE id = $1 AND order_id = $2 AND voided_at IS NULL`, renamed.ID, orderID)
}

func TestAdoptionAppliesStoredRefundsAndDisputes(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	_, survivor := b.awaitPayment(seatID(3), seatID(4))
	b.recoverLoss()
	refunded, disputed := uuid.New(), uuid.New()
	b.report(refunded.String(), "refund_sent")
	b.report(survivor.String(), "refund_sent")
	b.report(disputed.String(), "dispute_opened")
	b.report(disputed.String(), "dispute_lost")
	for range 2 {
		for _, sale := range []ledger.LostSale{b.lostSale(refunded, seatID(0), seatID(1)),
			b.lostSale(disputed, seatID(2)), b.lostSale(survivor, seatID(3), seatID(4))} {
			if _, err := b.adopter().Payment(t.Context(), sale); err != nil {
				t.Fatal(err)
			}
		}
		b.wantCount(2, `ledger.v_refunds_elsewhere WHERE order_id IN ($1, $2)`, refunded, survivor)
		b.wantCount(1, `ledger.tickets WHERE order_id = $1 AND void_reason = 'charged_back'`, disputed)
	}
}

func TestAdoptionKeepsCodeOfNamedTicket(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	ticket := b.lostTicket(uuid.New(), seatID(0))
	b.exec(`INSERT INTO ledger.ticket_rules(event, names, name_changes, transfers, changes_end_s, updated_at)
		VALUES ($1, 'required', 3, 3, 0, now())`, b.event)
	wantWarning(t, b.adopted(b.adopter().Ticket(t.Context(), ticket)), "the name must be entered again")
	b.exec(`INSERT INTO ledger.ticket_holders(ticket, name, salt, set_at) VALUES ($1, 'Ada', uuid_send($1), now())`,
		ticket.ID)
	ticket.Code = "with the lost salt"
	wantWarning(t, b.adopted(b.adopter().Ticket(t.Context(), ticket)), "only the buyer's newer code is valid")
	b.wantCount(1, `ledger.tickets WHERE code = 'presented'`)
}

func wantWarning(t *testing.T, result ledger.Adopted, want string) {
	t.Helper()
	if len(result.Warnings) != 1 || !strings.Contains(result.Warnings[0], want) {
		t.Errorf("warnings %q, want %q", result.Warnings, want)
	}
}

func TestAdoptedGoodsGetNoTickets(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.exec(`UPDATE ledger.events SET goods = true, starts_at = NULL WHERE id = $1`, b.event)
	orderID := uuid.New()
	b.lose(uuid.New(), orderID, unitID(1))
	b.recoverLoss()
	b.adopted(b.adopter().Payment(t.Context(), b.lostSale(orderID, unitID(1))))
	b.wantCount(1, `ledger.orders WHERE id = $1 AND state = ledger.order_state('issued')`, orderID)
	b.wantCount(0, `ledger.tickets WHERE order_id = $1`, orderID)
}
