package order_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"ticketrush/stockd/order"
)

// During a long provider outage a job becomes dead. It runs again only when an operator retries it.
func TestDeadLetters(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(1)
	w.card.setState(p.ProviderRef, order.PaymentCreated, p.Amount)
	w.setClockAndDrop(2*time.Minute, false)
	w.card.setVoid(errUnavailable)
	_ = w.service.Tidy(t.Context())
	w.awaitState(o.ID, order.Expired)
	count := func() string {
		calls, err := w.ledger.OutboxCount(t.Context())
		return fmt.Sprint(calls.Waiting, calls.Dead, err)
	}
	at := 2 * time.Minute
	w.until("the job is dead", func() bool {
		at += 11 * time.Minute
		w.setClockAndDrop(at, false)
		_ = w.service.Tidy(t.Context())
		return count() == "0 1 <nil>"
	})
	list, err := w.ledger.OutboxList(t.Context(), true, 10)
	if err != nil || len(list) != 1 || list[0].Topic != "void" || !list[0].DeadAt.Valid || list[0].Error == "" {
		t.Fatalf("dead jobs = %+v, %v, want one void", list, err)
	}
	w.card.setVoid(nil)
	w.setClockAndDrop(at+time.Hour, false)
	w.tidy(w.service) // dead jobs are not retried automatically
	if got := w.card.stateOf(p.ProviderRef); got != order.PaymentCreated || count() != "0 1 <nil>" {
		t.Errorf("the payment is %s, and the job counts are %s", got, count())
	}
	for _, c := range []struct{ id, n int64 }{{list[0].ID + 1, 0}, {list[0].ID, 1}} {
		if n, err := w.ledger.OutboxRetry(t.Context(), w.now(), c.id); err != nil || n != c.n {
			t.Errorf("OutboxRetry(%d) = %d, %v", c.id, n, err)
		}
	}
	w.tidy(w.service)
	w.until("the payment is voided", func() bool {
		return w.card.stateOf(p.ProviderRef) == order.PaymentVoided &&
			count() == "0 0 <nil>"
	})
	if n, err := w.ledger.OutboxRetry(t.Context(), w.now(), 0); err != nil || n != 0 {
		t.Errorf("OutboxRetry of all dead jobs = %d, %v, want 0", n, err)
	}
	w.mustReconcile()
}

// rateLimitError is a provider error with a Retry-After of five minutes.
type rateLimitError struct{ error }

func (rateLimitError) RetryAfter() time.Duration { return 5 * time.Minute }

// The outbox does not retry a job before the provider's Retry-After has elapsed.
func TestOutboxHonoursRetryAfter(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	_, p := w.cardOrder(1)
	w.card.setState(p.ProviderRef, order.PaymentCreated, p.Amount)
	w.setClockAndDrop(2*time.Minute, false)
	w.card.setVoid(rateLimitError{errors.New("too many requests")})
	_ = w.service.Tidy(t.Context())
	w.until("the provider has rejected the call", func() bool {
		list, err := w.ledger.OutboxList(t.Context(), false, 10)
		return err == nil && len(list) == 1 && list[0].Error != "" && list[0].Due.After(w.now().Add(4*time.Minute))
	})
}
