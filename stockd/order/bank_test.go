package order_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// cardName is the name of the fake card provider.
const cardName = "card"

var errUnavailable = errors.New("the provider is unavailable")

// card is a fake provider that can be made to fail, decline or capture immediately. It records payments and refunds.
type card struct {
	mu            sync.Mutex
	state         map[string]order.Status
	unavailable   bool   // every call fails
	declines      bool   // Create and Capture return ErrDeclined
	voidErr       error  // returned by Void if not nil
	beforeVoid    func() // called before the next Void
	refunds       map[uuid.UUID]int64
	refundedByRef map[string]int64 // refunded amount by payment

	hangs atomic.Bool  // Status blocks until its context ends
	hung  atomic.Int32 // number of calls that blocked
}

func newCard() *card {
	return &card{state: map[string]order.Status{}, refunds: map[uuid.UUID]int64{}, refundedByRef: map[string]int64{}}
}

func (c *card) Name() string { return cardName }

func (c *card) respond(f func() error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.unavailable {
		return errUnavailable
	}
	return f()
}

func (c *card) Create(_ context.Context, in order.Intent) (order.Created, error) {
	ref := "card_" + in.ID.String()
	return order.Created{Ref: ref, PayURL: "/card/" + ref}, c.respond(func() error {
		if c.declines {
			return fmt.Errorf("%w: no such currency", order.ErrDeclined)
		}
		if _, ok := c.state[ref]; !ok {
			c.state[ref] = order.Status{State: order.PaymentCreated, Amount: in.Amount, Currency: in.Currency}
		}
		return nil
	})
}

func (c *card) move(ref, to string, from ...string) error {
	return c.respond(func() error {
		s := c.state[ref]
		for _, f := range from {
			if s.State == f {
				s.State = to
				c.state[ref] = s
				return nil
			}
		}
		return fmt.Errorf("%w: %s is %q", order.ErrDeclined, ref, s.State)
	})
}

func (c *card) Capture(_ context.Context, ref string, _ int64) error {
	c.mu.Lock()
	declines := c.declines
	c.mu.Unlock()
	if declines {
		return fmt.Errorf("%w: the card was stolen", order.ErrDeclined)
	}
	return c.move(ref, order.PaymentCaptured, order.PaymentAuthorized, order.PaymentCaptured)
}

// setVoid sets the error that Void returns.
func (c *card) setVoid(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.voidErr = err
}

func (c *card) Void(_ context.Context, ref string) error {
	c.mu.Lock()
	err, first := c.voidErr, c.beforeVoid
	c.beforeVoid = nil
	c.mu.Unlock()
	if first != nil {
		first()
	}
	if err != nil {
		return err
	}
	return c.move(ref, order.PaymentVoided, order.PaymentCreated, order.PaymentAuthorized,
		order.PaymentFailed, order.PaymentVoided)
}

func (c *card) Refund(_ context.Context, ref string, id uuid.UUID, amount int64) error {
	return c.respond(func() error {
		if _, again := c.refunds[id]; again {
			return nil
		}
		c.refunds[id] = amount
		c.refundedByRef[ref] += amount
		if s := c.state[ref]; c.refundedByRef[ref] >= s.Amount {
			s.State = order.PaymentRefunded
			c.state[ref] = s
		}
		return nil
	})
}

func (c *card) Status(ctx context.Context, ref string) (s order.Status, err error) {
	if c.hangs.Load() {
		c.hung.Add(1)
		<-ctx.Done()
		return s, ctx.Err()
	}
	err = c.respond(func() error {
		s = c.state[ref]
		return nil
	})
	return s, err
}

func (c *card) Verify([]byte, http.Header, time.Time) ([]order.Message, error) {
	return nil, order.ErrSignature
}

// setState changes a payment at the provider without sending a webhook.
func (c *card) setState(ref, state string, amount int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state[ref] = order.Status{State: state, Amount: amount, Currency: "EUR"}
}

func (c *card) setFaults(unavailable, declines bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.unavailable, c.declines = unavailable, declines
}

// stateOf returns the provider's state of a payment.
func (c *card) stateOf(ref string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state[ref].State
}

// balance returns the amount of a payment that has been charged and not refunded.
func (c *card) balance(ref string) int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.state[ref]; s.State == order.PaymentCaptured || s.State == order.PaymentRefunded {
		return s.Amount - c.refundedByRef[ref]
	}
	return 0
}

// refunded returns the total of all refunds.
func (c *card) refunded() (sum int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, amount := range c.refunds {
		sum += amount
	}
	return sum
}

// cardOrder opens an order and starts its payment at the card provider.
func (w *world) cardOrder(quantity int32) (ledger.Order, ledger.Payment) {
	w.t.Helper()
	o := w.openOrder(quantity, time.Minute)
	p, _, err := w.service.StartPayment(w.t.Context(), o.ID, uuid.New(), cardName, "/tickets")
	if err != nil {
		w.t.Fatal(err)
	}
	return o, p
}

// countSeats counts the seats of the event in a state.
func (w *world) countSeats(state stock.State) (n int) {
	w.t.Helper()
	if err := w.ledger.SQL().QueryRowContext(w.t.Context(), `SELECT count(*) FROM ledger.seats WHERE state = $1`,
		int(state)).Scan(&n); err != nil {
		w.t.Fatal(err)
	}
	return n
}

// outcome returns the result that the ledger stored for a payment event.
func (w *world) outcome(provider, id string) string {
	w.t.Helper()
	var outcome string
	if err := w.ledger.SQL().QueryRowContext(w.t.Context(), `SELECT outcome || ': ' || detail
		FROM ledger.payment_event_results WHERE provider = $1 AND event_id = $2`, provider, id).Scan(&outcome); err != nil {
		w.t.Fatal(err)
	}
	return outcome
}
