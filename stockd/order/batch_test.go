package order_test

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/payment/sandbox"
	"ticketrush/stockd/stock"
)

// Requests that share a database call each get their own result, including those for unknown or repeated orders.
func TestBatchedCallsKeepRequestsApart(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx, until := t.Context(), time.Now().Add(time.Minute)
	var orders []ledger.Order
	for i := range 8 {
		orders = append(orders, w.openOrder(int32(1+i%3), time.Minute))
	}
	var wg sync.WaitGroup
	begun := make(chan uuid.UUID, 4*len(orders))
	for range 4 {
		for _, want := range orders {
			wg.Go(func() {
				if got, err := w.ledger.OrderGet(ctx, want.ID); err != nil || fmt.Sprint(got.Lines) != fmt.Sprint(want.Lines) {
					t.Errorf("order %s has the lines %v, %v; want %v", want.ID, got.Lines, err, want.Lines)
				}
				if attempt, err := w.ledger.PaymentBegin(ctx, want.ID, 1, until, time.Now()); attempt == 1 {
					begun <- want.ID
				} else if !errors.Is(err, steps.ErrBusy) {
					t.Errorf("a second attempt on order %s: %d, %v", want.ID, attempt, err)
				}
			})
			wg.Go(func() {
				_, readErr := w.ledger.OrderGet(ctx, uuid.New())
				_, beginErr := w.ledger.PaymentBegin(ctx, uuid.New(), 1, until, time.Now())
				if !errors.Is(readErr, ledger.ErrNotFound) || !errors.Is(beginErr, ledger.ErrNotFound) {
					t.Errorf("an unknown order: %v, %v", readErr, beginErr)
				}
			})
		}
	}
	wg.Wait()
	if len(begun) != len(orders) {
		t.Errorf("%d attempts began on %d orders", len(begun), len(orders))
	}
	w.mustReconcile()
}

func TestLockedOrderDoesNotDelayOtherPayments(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	locked, free := w.openOrder(1, time.Minute), w.openOrder(1, time.Minute)
	tx, err := w.ledger.SQL().BeginTx(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	if _, err := tx.ExecContext(t.Context(), "SELECT 1 FROM ledger.orders WHERE id = $1 FOR UPDATE",
		locked.ID); err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	attempts, err := w.ledger.PaymentsBeginTogether(t.Context(), []uuid.UUID{locked.ID, free.ID, free.ID},
		[]int32{3, 3, 3}, []time.Time{now, now, now}, []time.Time{now, now, now})
	if err != nil || attempts[0] != 0 || attempts[1]+attempts[2] != 1 {
		t.Errorf("attempts %v, %v; want none for the locked order and one for the other", attempts, err)
	}
}

func TestBriefOrderEqualsTheStoredOne(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	hold := w.newHold(1, 3, time.Minute)
	r := order.OpenRequest{ID: stock.NewCoordinatedID(stock.CoordinatorOf(hold.ID), hold.ID, hold.ID, "order"),
		Request: request(), Hold: hold, Currency: "EUR", Email: "ada@example.org", Brief: true}
	for i, s := range slices.Backward(hold.Seats) {
		r.Lines = append(r.Lines, stock.OrderLine{Seat: s.Seat, Face: 1000 + int64(i), Fee: 90, Tax: 7})
	}
	brief, _, err := w.service.Open(t.Context(), r)
	stored, readErr := w.service.Get(t.Context(), r.ID)
	if err != nil || readErr != nil || !brief.CreatedAt.IsZero() {
		t.Fatalf("created at %v: %v, %v", brief.CreatedAt, err, readErr)
	}
	stored.CreatedAt, stored.UpdatedAt = time.Time{}, time.Time{}
	stored.HoldUntil, stored.HoldMaxUntil = stored.HoldUntil.Local(), stored.HoldMaxUntil.Local()
	for i := range stored.Lines {
		stored.Lines[i].Label, stored.Lines[i].Category = "", 0
	}
	if got, want := fmt.Sprintf("%+v", brief), fmt.Sprintf("%+v", stored); got != want {
		t.Errorf("Open returned\n%s\nbut the ledger has\n%s", got, want)
	}
}

// The sandbox resends a webhook that the shop has missed, but neither one that led to a capture nor a "lost" one.
func TestSandboxResendsOnlyMissedWebhooks(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.issueTickets(1)
	lost, lostPayment := w.sandboxOrder(1, time.Minute)
	w.submitPayPage(lostPayment, "lost")
	missed, _, err := w.service.StartPayment(t.Context(), w.openOrder(1, time.Minute).ID, uuid.New(), sandbox.Name, "")
	if err != nil {
		t.Fatal(err)
	}
	w.setClockAndDrop(0, true)
	w.submitPayPage(missed, "success")
	w.setClockAndDrop(0, false)
	w.finishOutbox()
	w.awaitState(missed.OrderID, order.Issued)
	w.mu.Lock()
	webhooks := len(w.webhookResults)
	w.mu.Unlock()
	if state := w.state(lost.ID); webhooks != 2 || state != order.Paying {
		t.Errorf("the shop got %d webhooks, want 2; the order of the lost one is %s", webhooks, state)
	}
}

// Until the format level is raised, an older node may run the job. It sends only the job's body.
func TestSandboxResendJobHasBodyAtLevelOne(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	if _, err := w.ledger.SQL().ExecContext(t.Context(), "UPDATE ledger.identity SET format_level = 1"); err != nil {
		t.Fatal(err)
	}
	o, p := w.sandboxOrder(1, time.Minute)
	w.setClockAndDrop(0, true)
	w.submitPayPage(p, "success")
	w.setClockAndDrop(0, false)
	var body []byte
	err := w.ledger.SQL().QueryRowContext(t.Context(), "SELECT payload -> 'body' FROM ledger.outbox").Scan(&body)
	if err := errors.Join(err, w.sandbox.Send(t.Context(), w.webhookServer.URL, body, time.Now())); err != nil {
		t.Fatalf("%s: %v", body, err)
	}
	w.awaitState(o.ID, order.Issued)
}
