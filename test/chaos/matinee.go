package chaos

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"ticketrush/client/shop"
)

// matineeOneIn sets how often a buyer visits the matinee, the event that gets cancelled: with probability
// 1/matineeOneIn.
const matineeOneIn = 12

// matinee is an event that is cancelled during a fault. Afterwards every buyer must be refunded and no order may keep
// its seat.
type matinee struct {
	next      atomic.Int64 // index of the next seat; each is requested once, to avoid contention
	cancelled atomic.Bool  // cancellation was requested, so rejections are expected
	sold      atomic.Bool  // an order was issued, so the cancellation has something to refund
	called    sync.WaitGroup

	mu     sync.Mutex // guards the fields below
	orders []shop.Order
}

func newMatinee() *matinee { return &matinee{} }

// visitMatinee tries to buy one matinee seat. It returns false if the event is cancelled or has no seats left.
func (b *buyer) visitMatinee(ctx context.Context) bool {
	m := b.crowd.matinee
	n := int(m.next.Add(1)) - 1
	if m.cancelled.Load() || n >= matineeSections*rows*rowSeats {
		return false
	}
	label := fmt.Sprintf("S%d-%d-%d", n%matineeSections+1, n/matineeSections/rowSeats+1, n/matineeSections%rowSeats+1)
	var h shop.Hold
	if !b.callMatinee(ctx, func(c *shop.Client) (err error) {
		h, err = c.Hold(ctx, matineeSlug, shop.HoldRequest{Items: []shop.HoldItem{{Seat: label}}})
		return err
	}) {
		return true
	}
	var o shop.Order
	if !b.callMatinee(ctx, func(c *shop.Client) (err error) {
		o, err = c.Order(ctx, h, shop.Buyer{})
		return err
	}) {
		return true
	}
	m.mu.Lock()
	m.orders = append(m.orders, o)
	m.mu.Unlock()
	var p shop.Payment
	if !b.callMatinee(ctx, func(c *shop.Client) (err error) {
		p, err = c.Pay(ctx, o, "sandbox", "/tickets")
		return err
	}) {
		b.callMatinee(ctx, func(c *shop.Client) error { return c.Cancel(ctx, o) })
		return true
	}
	if _, ok := b.press(ctx, p, "success"); ok {
		if o, _ = b.awaitState(ctx, o, "issued", "refunding", "refunded", "expired", "cancelled"); o.State == "issued" {
			m.sold.Store(true)
		}
	}
	return true
}

// callMatinee makes a call and reports whether it succeeded. Any error fails the run, except a conflict after the
// cancellation.
func (b *buyer) callMatinee(ctx context.Context, call func(*shop.Client) error) bool {
	err := b.endpoint.call(ctx, 0, call)
	if err == nil {
		b.crowd.ops.Add(1)
		return true
	}
	if p := problemOf(err); p == nil || p.Status != http.StatusConflict || !b.crowd.matinee.cancelled.Load() {
		b.crowd.tally.failed("%s: %v", b.endpoint.name, err)
	}
	return false
}

// cancellation is the API's progress report for a cancelled event.
type cancellation struct {
	FinishedAt string `json:"finished_at"`
	Open       int    `json:"open"`
	Refunds    int    `json:"refunds"`
	Sent       int    `json:"sent"`
	Amount     int64  `json:"amount"`
	AmountSent int64  `json:"amount_sent"`
}

// withCancellation wraps f so that the matinee is cancelled while the fault is active.
func (d *deployment) withCancellation(f Fault) Fault {
	run := f.run
	f.run = func(ctx context.Context, d *deployment) (time.Duration, error) {
		if err := await(ctx, "a sale of the matinee", func(context.Context) error {
			if !d.crowd.matinee.sold.Load() {
				return errors.New("no order was issued")
			}
			return nil
		}); err != nil {
			return 0, err
		}
		d.cancelMatinee(ctx)
		return run(ctx, d)
	}
	return f
}

// cancelMatinee cancels the matinee in the background, after cancelAfter.
func (d *deployment) cancelMatinee(ctx context.Context) {
	m := d.crowd.matinee
	m.called.Go(func() {
		if shop.Sleep(ctx, cancelAfter) != nil {
			return
		}
		m.cancelled.Store(true)
		if err := d.cancellation(ctx, http.MethodPost, map[string]string{"reason": "chaos"}, nil); err != nil {
			d.tally.failed("the matinee could not be cancelled: %v", err)
		}
	})
}

// cancelAfter is the delay between the start of a fault and the cancellation.
const cancelAfter = 300 * time.Millisecond

// ops returns the endpoint for operator calls, which go directly to the nodes.
func (d *deployment) ops() *endpoint { return d.crowd.endpoints[1] }

// cancellation starts the matinee's cancellation (POST) or reads its progress (GET).
func (d *deployment) cancellation(ctx context.Context, method string, body, into any) error {
	return d.ops().call(ctx, 0, func(c *shop.Client) error {
		_, _, err := c.Do(ctx, shop.Call{Method: method, Path: shop.EventPath(matineeSlug) + "/cancellation", Body: body,
			Into: into, Header: map[string]string{"Authorization": "Bearer " + d.demo.Ready().APIKey}})
		return err
	})
}

// verifyMatinee checks that the cancellation has finished and that every order is fully refunded, expired or cancelled.
func (d *deployment) verifyMatinee(ctx context.Context, r *Report) {
	m := d.crowd.matinee
	m.called.Wait()
	wrong := func(format string, args ...any) { r.Wrong = append(r.Wrong, fmt.Sprintf(format, args...)) }
	var c cancellation
	if err := d.cancellation(ctx, http.MethodGet, nil, &c); err != nil {
		wrong("read the cancellation: %v", err)
		return
	}
	if c.FinishedAt == "" || c.Open != 0 || c.Refunds != c.Sent || c.Amount != c.AmountSent {
		wrong("the cancellation is incomplete: %+v", c)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	b := &buyer{crowd: d.crowd, endpoint: d.ops()}
	sent := 0
	for _, o := range m.orders {
		o, ok := b.readOrder(ctx, o)
		back := int64(0)
		for _, refund := range o.Refunds {
			back += refund.Amount
		}
		switch {
		case ok && o.State == "refunded" && back == o.Total:
			sent++
		case !ok || o.State != "expired" && o.State != "cancelled":
			wrong("order %s of the cancelled event is %s, with %d of %d refunded", o.ID, o.State, back, o.Total)
		}
	}
	if sent != c.Refunds {
		wrong("%d orders of the cancelled event were refunded, but it reports %d refunds", sent, c.Refunds)
	}
	d.crowd.refunds.count(func(r *Refunds) {
		r.Cancelled, r.CancelSent = len(m.orders), c.Sent
		r.Asked += c.Refunds
		r.Sent += c.Sent
	})
}
