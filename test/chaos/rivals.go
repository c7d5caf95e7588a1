package chaos

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"ticketrush/client/shop"
)

// target is a seat whose sale the ledger loses.
type target struct {
	hold         heldSeats
	holdSurvives bool
}

func (t target) seat() string { return t.hold.labels()[0] }

// rivals is a group of competing buyers, one for each seat whose sale was lost. Each keeps trying to buy its seat, and
// none may succeed.
type rivals struct {
	stop     func()
	attempts []atomic.Int64 // completed, by rival
	halted   atomic.Bool    // a request was rejected with 503 ledger-halted

	mu  sync.Mutex
	won []string // seats for which a rival got a hold or started a payment
}

const rivalPause = 100 * time.Millisecond

func (d *deployment) startRivals(ctx context.Context, targets []target) *rivals {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	r := &rivals{attempts: make([]atomic.Int64, len(targets)), stop: func() { cancel(); running.Wait() }}
	options := d.ops().options
	options.Retry = shop.Once
	options.Seen = func(a shop.Answer) {
		if d.ops().classify(a); shop.Is(a.Err, haltedProblem) && unavailable(a.Status) {
			r.halted.Store(true)
		}
	}
	for i, t := range targets {
		running.Go(func() {
			c, b := shop.New(options), d.buyerAt(i%nodes)
			for shop.Sleep(ctx, rivalPause) == nil {
				if t.holdSurvives && i%2 == 0 {
					r.payAgain(ctx, c, t)
				} else {
					r.holdAgain(ctx, c, b, t)
				}
				r.attempts[i].Add(1)
			}
		})
	}
	return r
}

// holdAgain tries to hold the target seat, and buys it if that succeeds. If the original hold survived the loss,
// holdAgain first releases it, to simulate its expiry.
func (r *rivals) holdAgain(ctx context.Context, c *shop.Client, b *buyer, t target) {
	if t.holdSurvives {
		_ = c.Release(ctx, t.hold.Hold) // succeeds at most once
	}
	if h, err := c.Hold(ctx, eventSlug, shop.HoldRequest{Items: []shop.HoldItem{{Seat: t.seat()}}}); err == nil {
		r.win(t)
		b.buy(ctx, heldSeats{Hold: h})
	}
}

// payAgain tries to pay a second time for a hold that survived the loss of its sale.
func (r *rivals) payAgain(ctx context.Context, c *shop.Client, t target) {
	if o, err := c.Order(ctx, t.hold.Hold, shop.Buyer{}); err == nil {
		if _, err := c.Pay(ctx, o, "sandbox", "/tickets"); err == nil {
			r.win(t)
		}
	}
}

func (r *rivals) win(t target) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Contains(r.won, t.seat()) {
		r.won = append(r.won, t.seat())
	}
}

// err returns errViolated if a competing buyer has obtained a lost seat.
func (r *rivals) err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.won) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %d of %d lost seats were on sale again: %v", errViolated, len(r.won), len(r.attempts), r.won)
}

// awaitRound waits until every rival has made several new attempts, and returns r.err().
func (r *rivals) awaitRound(ctx context.Context) error {
	const attempts = 5
	goals := make([]int64, len(r.attempts))
	for i := range goals {
		goals[i] = r.attempts[i].Load() + attempts
	}
	// A rival that has won a seat may wait indefinitely for its purchase.
	for i, begin := 0, time.Now(); i < len(goals) && (r.err() == nil || time.Since(begin) < resumeMax); {
		if r.attempts[i].Load() >= goals[i] {
			i++
		} else if err := shop.Sleep(ctx, rivalPause); err != nil {
			return err
		}
	}
	return r.err()
}
