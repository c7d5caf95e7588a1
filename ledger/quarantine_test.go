package ledger_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

// lose stores evidence that the seats were sold to the first attempt of an order.
func (b *bench) lose(holdID, orderID uuid.UUID, seats ...stock.SeatID) {
	b.t.Helper()
	for _, seat := range seats {
		b.exec(`INSERT INTO ledger.loss_evidence(event_uid, seat, order_id, attempt, state, type, hold, generation, node)
			SELECT uid, $2, $3, 1, 3, 0, $4, 1, 'n1' FROM ledger.events WHERE id = $1`, b.event, seat, orderID, holdID)
	}
}

// recoverLoss stops the node, runs the recovery, and starts the node again.
func (b *bench) recoverLoss() *ledger.Recovery {
	b.t.Helper()
	b.exec(`UPDATE ledger.sess SET dead = true`)
	r, err := b.db.RestoredLost(b.t.Context(), "ops", "a test", 0)
	if err != nil {
		b.t.Fatal(err)
	}
	b.reclaim()
	return r
}

// reclaim claims all of the bench's partitions under a new session.
func (b *bench) reclaim() {
	b.t.Helper()
	b.claim("n1")
	claimed, err := b.db.Claim(b.t.Context(), b.session, "n1", []stock.PartitionID{sharePart})
	if err != nil {
		b.t.Fatal(err)
	}
	b.epoch[sharePart], b.seq[sharePart] = claimed[0].Epoch, claimed[0].Seq
}

// checkout holds seats and opens an order whose first attempt has begun.
func (b *bench) checkout(seats ...stock.SeatID) (holdID, orderID uuid.UUID) {
	b.t.Helper()
	holdID, h := b.hold(seats...)
	orderID = uuid.New()
	b.want(b.flush(limited(h, uuid.New(), 99)), applied)
	b.want(b.flush(b.openOrderOp(holdID, orderID, seats...)), applied)
	b.orderTo(orderID, "pay_start", 2, 1)
	return holdID, orderID
}

// awaitPayment is checkout with pinned seats and a payment whose reference is the order's ID.
func (b *bench) awaitPayment(seats ...stock.SeatID) (holdID, orderID uuid.UUID) {
	b.t.Helper()
	holdID, orderID = b.checkout(seats...)
	b.want(b.flush(b.orderOp(pin, holdID, orderID, held, paying, seats...)), applied)
	b.exec(`INSERT INTO ledger.payments(id, order_id, attempt, provider, provider_ref, pay_url, key, amount, currency,
		state) SELECT gen_random_uuid(), id, 1, 'bank', id, '', id, total, currency, 'created' FROM ledger.orders
		WHERE id = $1`, orderID)
	return holdID, orderID
}

// report applies a provider event to a payment for one seat.
func (b *bench) report(ref, kind string) {
	b.t.Helper()
	if _, err := b.db.PaymentTake(b.t.Context(), []ledger.PaymentFact{{Provider: "bank", ID: uuid.NewString(), Ref: ref,
		Kind: kind, Amount: 5300, Currency: "EUR"}}, time.Now()); err != nil {
		b.t.Fatal(err)
	}
}

func (b *bench) wantCount(want int, from string, args ...any) {
	b.t.Helper()
	if got := b.queryInt("SELECT count(*) FROM "+from, args...); got != want {
		b.t.Errorf("%d rows in %s, want %d", got, from, want)
	}
}

func (b *bench) releaseAll() {
	b.t.Helper()
	seats, err := b.db.QuarantineList(b.t.Context())
	if err == nil {
		err = b.db.ReleaseQuarantined(b.t.Context(), "ops", seats)
	}
	if err != nil {
		b.t.Fatal(err)
	}
	b.reclaim()
}

func unitRange(from, n int) (all []stock.SeatID) {
	for i := range n {
		all = append(all, unitID(from+i))
	}
	return all
}

func TestFlushRejectsQuarantinedSeats(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	heldHold, heldOrder := b.checkout(seatID(1))
	ownHold, ownOrder := b.awaitPayment(seatID(2))
	otherHold, otherOrder := b.awaitPayment(seatID(3))
	b.report(otherOrder.String(), "authorized")
	b.lose(uuid.New(), uuid.New(), seatID(0), seatID(3))
	b.lose(heldHold, heldOrder, seatID(1))
	b.lose(ownHold, ownOrder, seatID(2))
	if r := b.recoverLoss(); r.Quarantined != 4 || !slices.Equal(r.Paused, []string{"concert"}) {
		t.Fatalf("%+v", r)
	}
	b.setEventState("on_sale")

	_, lost := b.hold(seatID(0), seatID(5))
	_, free := b.hold(seatID(4))
	leg := b.op(stock.KindLeg, uuid.New(), available, held, seatID(0))
	leg.Leg = true
	b.want(b.flush(keyed(lost), free, leg), limitBusy, applied, orderLocked)
	b.want(b.flush(b.orderOp(pin, heldHold, heldOrder, held, paying, seatID(1))), orderNo)
	b.want(b.flush(b.orderOp(sell, otherHold, otherOrder, paying, sold, seatID(3))), orderNo)

	b.report(ownOrder.String(), "captured")
	b.want(b.flush(b.orderOp(sell, ownHold, ownOrder, paying, sold, seatID(2))), applied)
	b.wantCount(1, `ledger.quarantine WHERE resolution = 'completed'`)

	b.releaseAll()
	b.want(b.flush(lost), applied)
	b.lose(uuid.New(), uuid.New(), seatID(9))
	if r := b.recoverLoss(); r.Quarantined != 1 {
		t.Errorf("a second recovery quarantined %d seats, want only the new one", r.Quarantined)
	}
}

func TestQuarantineReservesAreaCapacity(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.splitArea()
	survivor, h := b.hold(unitRange(1, 10)...)
	b.want(b.flush(h), applied)
	b.lose(survivor, uuid.New(), unitRange(1, 10)...)
	b.lose(uuid.New(), uuid.New(), unitRange(11, 110)...) // needs a lost grant of 20 from the other segment
	b.recoverLoss()
	b.setEventState("on_sale")

	_, one := b.hold(unitID(200))
	b.want(b.flush(one), limitBusy)
	b.want(b.flush(b.op(release, survivor, held, available, unitRange(1, 10)...)), applied)
	b.want(b.flush(one), limitBusy)
	first, second := uuid.New(), uuid.New()
	b.want(b.flushAt(sharePart, b.grant(grantOut, first, shareSegment, areaSegment, 30),
		b.grant(grantOut, second, shareSegment, areaSegment, 1)), applied, orderLocked)
	b.want(b.flush(b.grant(grantIn, first, areaSegment, shareSegment, 30)), applied)
	_, rest := b.hold(unitRange(201, 30)...)
	b.want(b.flush(rest, one), applied, limitBusy)

	stored, err := b.db.Load(t.Context(), []stock.PartitionID{areaPart, sharePart})
	if err != nil || len(stored[0].Quarantined) != 100 || len(stored[1].Quarantined) != 20 {
		t.Errorf("loaded %d and %d quarantined units, %v", len(stored[0].Quarantined), len(stored[1].Quarantined), err)
	}
}

// The hold expired in the lost commits, and its capacity was sold to another buyer.
func TestSurvivingHoldCannotPinReservedCapacity(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	holdID, orderID := b.checkout(unitRange(1, 2)...)
	b.lose(uuid.New(), uuid.New(), unitRange(3, areaPlaces-1)...)
	b.recoverLoss()
	b.setEventState("on_sale")
	b.want(b.flush(b.orderOp(pin, holdID, orderID, held, paying, unitRange(1, 2)...)), orderNo)
}

func TestPaymentForContestedSeatIsReturned(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	_, orderID := b.awaitPayment(seatID(0))
	b.lose(uuid.New(), uuid.New(), seatID(0))
	b.recoverLoss()
	b.report(orderID.String(), "authorized")
	b.wantCount(0, `ledger.payments WHERE placed`)
	b.wantCount(1, `ledger.outbox WHERE topic = 'void'`)
}

func TestPaymentOfLostSaleWaitsForOperator(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	holdID, orderID := b.awaitPayment(seatID(0))
	b.lose(holdID, orderID, seatID(0))
	b.recoverLoss()
	b.orderTo(orderID, "deadline", 5, 1)
	b.report(orderID.String(), "captured")
	b.wantCount(0, `ledger.late_payments`)
	b.wantCount(0, `ledger.refunds`)
	b.releaseAll()
	b.wantCount(1, `ledger.late_payments WHERE captured`)
}

func TestRecoveryPausesOrphanRefunds(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.recoverLoss()
	b.report("unknown", "authorized")
	b.report("unknown", "captured")
	b.wantCount(1, `ledger.outbox WHERE (payload ->> 'posted')::boolean`)
	later := time.Now().Add(time.Hour)
	for want := range 2 {
		if jobs, err := b.db.OutboxTake(t.Context(), later, later, 10); err != nil || len(jobs) != want {
			t.Errorf("took %d jobs, want %d: %v", len(jobs), want, err)
		}
		if resumed, err := b.db.ResumeRefunds(t.Context(), "ops"); err != nil || resumed != (want == 0) {
			t.Errorf("resumed: %v, %v", resumed, err)
		}
	}
}

func TestRestoredLostWaitsForLiveNodes(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	b := newBench(t, database(t).DSN)
	if _, err := b.db.RestoredLost(ctx, "ops", "a test", 0); !errors.Is(err, ledger.ErrUnreported) ||
		!strings.Contains(err.Error(), "n1") {
		t.Fatalf("without a report: %v", err)
	}
	if _, err := b.db.Restored(ctx, "ops", "a test"); !errors.Is(err, ledger.ErrHalted) {
		t.Fatalf("Restored on a halted ledger: %v", err)
	}
	if _, err := b.db.StoreEvidence(ctx, "n1", []ledger.Evidence{{EventUID: uuid.New(),
		Sale: stock.Sale{Seat: seatID(0), State: sold, Order: uuid.New()}}}); err != nil {
		t.Fatal(err)
	}
	r, err := b.db.RestoredLost(ctx, "ops", "a test", 0)
	if err != nil || !slices.Equal(r.Reported, []string{"n1"}) || len(r.LostEvents) != 1 {
		t.Fatalf("%+v, %v", r, err)
	}
	b.wantCount(1, `ledger.identity WHERE halted_at IS NULL AND generation >= $1`, b.now.UnixMicro())
	b.wantCount(0, `ledger.sess WHERE NOT dead`)
}
