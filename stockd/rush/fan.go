package rush

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	"ticketrush/client/shop"
	"ticketrush/internal/waitpage"
)

// fan is one simulated buyer.
type fan struct {
	person
	n     int
	world *world
	rng   *rand.Rand
	bot   bool // belongs to the bot farm

	// State of the current visit.
	tab     *tab
	key     waitpage.DeviceKey
	cost    shop.Cost
	consent int // see waitpage.Document
}

// outcome classifies the end of a visit.
type outcome int

const (
	completed outcome = iota // the fan bought tickets or left as planned
	missedOut                // no tickets were available
	aborted                  // an error occurred, or the load test was stopped
)

// run waits for the fan's arrival time and makes a visit. While tickets remain and the queue is empty, it makes further
// visits as a new visitor, up to Config.Visits.
func (f *fan) run(ctx context.Context) {
	w := f.world
	if shop.Sleep(ctx, f.arrival) != nil {
		w.endVisit(false)
		return
	}
	for visit := 1; ; visit++ {
		got := f.visit(ctx)
		again := got != aborted && visit < w.config.Visits && !f.bot
		w.endVisit(again)
		if !again || !w.awaitNextVisit(ctx) {
			return
		}
		f.randomizeVisit(w.config, f.rng)
	}
}

// visit simulates one visit to the shop with a new browser. Only a purchase releases the waiting room slot: a fan
// without tickets closes the tab, and the slot stays taken until the pass expires.
func (f *fan) visit(ctx context.Context) outcome {
	w := f.world
	f.tab, f.key, f.cost = &tab{browser: w.newBrowser(f.network())}, waitpage.NewDeviceKey(), shop.Cost{}
	defer func() {
		f.tab.closePage()
		f.tab = nil // free the cache between visits
	}()
	if err := f.openLanding(ctx); err != nil {
		return f.classifyError("open the front page", err)
	}
	f.think(ctx)
	if err := f.enter(ctx); err != nil {
		return f.classifyError("join the line", err)
	}
	defer func() { w.tally.recordDeparture(time.Now()) }()
	if err := f.startMap(ctx); err != nil {
		return f.classifyError("load the map", err)
	}
	f.think(ctx)
	hold, err := f.getSeats(ctx)
	if err != nil {
		return f.classifyError("hold seats", err)
	}
	f.think(ctx)
	switch f.behavior {
	case releases:
		return f.releaseHold(ctx, hold)
	case abandons:
		w.tally.update(time.Now(), func(c *Counts, _ *Row) { c.LeftBehind++ })
		return completed
	case overstays:
		return f.awaitExpiry(ctx, hold)
	}
	return f.checkout(ctx, hold)
}

// enter goes through the waiting room and records the waiting time.
func (f *fan) enter(ctx context.Context) error {
	t, joined := f.world.tally, time.Now()
	t.recordArrival(joined)
	err := f.passWaitingRoom(ctx)
	if f.bot {
		t.recordBot(f.cost, err == nil)
	}
	if now := time.Now(); err != nil {
		t.recordQueueExit(now)
	} else {
		t.recordAdmission(now, now.Sub(joined))
	}
	return err
}

func (f *fan) think(ctx context.Context) {
	if !f.bot {
		_ = shop.Sleep(ctx, thinkTime(f.world.config, f.rng))
	}
}

// network returns the network from which the fan connects.
func (f *fan) network() network {
	if f.bot {
		return f.world.botNetworks[f.n%len(f.world.botNetworks)]
	}
	return f.world.fanNetworks[f.n%len(f.world.fanNetworks)]
}

// classifyError records why a visit ended early and returns its outcome. Individual responses have been counted
// already.
func (f *fan) classifyError(what string, err error) outcome {
	t, now := f.world.tally, time.Now()
	var p *shop.Problem
	switch {
	case errors.Is(err, errOver), errors.Is(err, shop.ErrEnded), errors.Is(err, errNoSeats),
		shop.Is(err, "sold-out", "room-ended"):
		t.update(now, func(c *Counts, _ *Row) { c.MissedOut++ })
		return missedOut
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return aborted
	case errors.As(err, &p) && p.Status < 500:
		t.recordError(now, fmt.Sprintf("%s: unexpected %d %s", what, p.Status, p.Kind()))
	default:
		t.update(now, func(c *Counts, _ *Row) { c.GaveUp++ })
	}
	return aborted
}

func (f *fan) releaseHold(ctx context.Context, h shop.Hold) outcome {
	if err := f.tab.call(ctx, http.MethodDelete, "/v1/holds/"+h.ID, nil, nil); err != nil {
		return f.classifyError("release", err)
	}
	f.world.tally.update(time.Now(), func(c *Counts, _ *Row) { c.Released++ })
	_ = f.refreshSeats(ctx) // the page ignores an error
	return completed
}

// awaitExpiry waits for the hold to expire and then fetches it, like the page.
func (f *fan) awaitExpiry(ctx context.Context, h shop.Hold) outcome {
	if shop.Sleep(ctx, time.Duration(h.ExpiresInS)*time.Second+1500*time.Millisecond) != nil {
		return aborted
	}
	var now shop.Hold
	err := f.tab.call(ctx, http.MethodGet, "/v1/holds/"+h.ID, nil, &now)
	switch {
	case err != nil && !shop.Is(err, "hold-expired", "not-found"):
		return f.classifyError("read the expired hold", err)
	case err == nil && now.ExpiresInS > 1:
		return f.checkout(ctx, h) // a new owner extended the hold after a failover
	}
	f.world.tally.update(time.Now(), func(c *Counts, _ *Row) { c.RanOut++ })
	_ = f.refreshSeats(ctx) // the page ignores an error
	return completed
}

// checkout opens the order and then pays or cancels it, according to the fan's profile.
func (f *fan) checkout(ctx context.Context, h shop.Hold) outcome {
	t := f.world.tally
	buyer := shop.Buyer{Name: fmt.Sprintf("Fan %d", f.n), Email: "fan@example.org", Language: "en"}
	var o shop.Order
	body := map[string]any{"buyer": buyer}
	if f.consent > 0 {
		body["consent"] = map[string]int{"version": f.consent}
	}
	err := f.tab.call(ctx, http.MethodPost, "/v1/holds/"+h.ID+"/order", body, &o)
	if shop.Is(err, "hold-expired", "not-found") {
		if f.behavior == overstays {
			t.update(time.Now(), func(c *Counts, _ *Row) { c.RanOut++ })
			return completed
		}
		t.recordLostHold(time.Now(), h.ID, err.Error())
		return aborted
	}
	if err != nil {
		return f.classifyError("open the order", err)
	}
	t.recordOrder(time.Now(), o)
	if f.behavior == cancels && o.Total > 0 {
		return f.cancelOrder(ctx, o)
	}
	if f.declined && o.Total > 0 {
		if _, err := f.pay(ctx, o, "decline", "pending_payment"); err != nil {
			return f.classifyError("have a payment declined", err)
		}
		t.update(time.Now(), func(c *Counts, _ *Row) { c.Declined++ })
		f.think(ctx)
	}
	if _, err := f.pay(ctx, o, "success", "issued"); err != nil {
		return f.classifyError("pay and get the tickets", err)
	}
	f.think(ctx)
	return completed
}

// cancelOrder leaves the payment page without paying and cancels the order.
func (f *fan) cancelOrder(ctx context.Context, o shop.Order) outcome {
	page, err := f.pay(ctx, o, "", "paying")
	if err == nil {
		f.think(ctx)
		err = page.cancel(ctx)
	}
	if err != nil {
		return f.classifyError("cancel", err)
	}
	f.world.tally.update(time.Now(), func(c *Counts, _ *Row) { c.Released++ })
	return completed
}

// pay starts a payment, clicks the given button of the sandbox provider, and waits until the order page shows the given
// state. An empty button selects the provider's cancel link. A free order skips the provider.
func (f *fan) pay(ctx context.Context, o shop.Order, button, state string) (*orderPage, error) {
	back := "/tickets?order=" + o.ID
	var payment shop.Payment
	err := f.tab.call(ctx, http.MethodPost, "/v1/orders/"+o.ID+"/payments",
		map[string]string{"provider": "sandbox", "return_url": back + "&payment=made"}, &payment)
	if err != nil {
		return nil, err
	}
	pressed := time.Now()
	if payment.PayURL != "" {
		if _, err := f.tab.navigate(ctx, payment.PayURL); err != nil {
			return nil, err
		}
		f.think(ctx)
		if pressed = time.Now(); button == "" {
			back += "&payment=cancelled"
		} else if back, err = f.tab.submit(ctx, payment.PayURL, "action="+button); err != nil {
			return nil, err
		}
	}
	page, err := f.openOrder(ctx, back, o.ID, pressed)
	if err != nil {
		return nil, err
	}
	return page, page.await(ctx, state)
}
