package rush

import (
	"context"
	"net/http"
	"slices"
	"time"

	"ticketrush/client/shop"
)

// awaitMax is the timeout for the order page to show a result.
const awaitMax = 60 * time.Second

// orderView holds the fields of an order that the order page uses.
type orderView struct {
	State        string
	Version      int
	Event        string
	HoldUntilInS int64 `json:"hold_until_in_s"`
	Mail         struct{ State string }
}

// orderPage sends the requests of the shop's order.js.
type orderPage struct {
	*fan
	id      string
	pressed time.Time // when the fan clicked the provider's button
	updates chan orderUpdate
	wake    chan struct{} // triggers an immediate poll

	// Accessed only by the follow goroutine.
	paidAt     time.Time
	hasTickets bool
	mailChecks int
}

// orderUpdate is the state that the page shows, or the error that stopped its script.
type orderUpdate struct {
	state string
	err   error
}

// openOrder loads an order page, which polls the order in the background until the fan leaves.
func (f *fan) openOrder(ctx context.Context, path, id string, pressed time.Time) (*orderPage, error) {
	if _, err := f.open(ctx, path); err != nil {
		return nil, err
	}
	p := &orderPage{fan: f, id: id, pressed: pressed, updates: make(chan orderUpdate, 1), wake: make(chan struct{}, 1)}
	f.tab.background(func(ctx context.Context) { p.publish(orderUpdate{err: p.follow(ctx)}) })
	return p, nil
}

// publish sends an update to the fan, replacing any unread one.
func (p *orderPage) publish(u orderUpdate) {
	select {
	case <-p.updates:
	default:
	}
	p.updates <- u
}

func (p *orderPage) follow(ctx context.Context) error {
	var o *orderView
	for round := 0; ctx.Err() == nil; round++ {
		if o == nil {
			o = new(orderView)
			if err := p.tab.call(ctx, http.MethodGet, "/v1/orders/"+p.id, nil, o); err != nil {
				return err
			}
		}
		if round == 0 {
			_ = p.tab.download(ctx, shop.EventPath(o.Event)) // the page works without it
			if w := p.world; w.ownPaths {
				_ = p.tab.download(ctx, "/tickets?event="+w.event.Slug) // adopt.js
			}
		}
		if err := p.show(ctx, o); err != nil {
			return err
		}
		p.publish(orderUpdate{state: o.State})
		o = p.awaitChange(ctx, o, p.nextPoll(o, round))
	}
	return ctx.Err()
}

// awaitChange waits for the page's next update, or for ever if pause is 0. While the order is being paid, it first
// sends a long poll, and returns the order if that has changed.
func (p *orderPage) awaitChange(ctx context.Context, o *orderView, pause time.Duration) *orderView {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	next := make(chan *orderView, 1)
	go func() {
		if slices.Contains([]string{"paying", "paid", "stuck"}, o.State) {
			r, changed := jsonRequest(http.MethodGet, "/v1/orders/"+p.id+"?wait_s=10", nil), new(orderView)
			r.longPoll = true
			if res, err := p.tab.fetchWithRetries(ctx, r); err == nil && res.decode(changed) == nil &&
				changed.Version > o.Version {
				next <- changed
				return
			}
		}
		if pause > 0 && shop.Sleep(ctx, pause) == nil {
			next <- nil
		}
	}()
	select {
	case changed := <-next:
		return changed
	case <-p.wake:
	case <-ctx.Done():
	}
	return nil
}

// nextPoll returns the delay until the page polls the order again, or 0 to stop polling.
func (p *orderPage) nextPoll(o *orderView, round int) time.Duration {
	switch o.State {
	case "pending_payment":
		return time.Duration(max(o.HoldUntilInS, 1))*time.Second + 1500*time.Millisecond
	case "expired", "cancelled":
		return 15 * time.Second
	case "issued":
		if o.Mail.State != "queued" {
			return 0
		}
		p.mailChecks++
		return min(time.Second<<min(p.mailChecks, 6), time.Minute)
	}
	return shop.Jitter(min(time.Duration(600+200*round)*time.Millisecond, 5*time.Second))
}

// show simulates rendering an order. It releases the waiting room slot the first time that the order is paid, and loads
// the tickets of an issued order.
func (p *orderPage) show(ctx context.Context, o *orderView) error {
	var steps []func() error
	if p.paidAt.IsZero() && (o.State == "paid" || o.State == "issued") {
		p.paidAt = time.Now()
		p.world.tally.recordPayment(p.paidAt, p.id, p.paidAt.Sub(p.pressed))
		steps = append(steps, func() error { p.releaseSlot(ctx); return nil })
	}
	if o.State == "issued" {
		steps = append(steps, func() error { return p.loadTickets(ctx) })
	}
	if o.State == "expired" || o.State == "cancelled" {
		_ = p.tab.download(ctx, shop.EventPath(o.Event)+"/availability") // decides whether the page offers other seats
	}
	return concurrently(steps...)
}

// releaseSlot releases the fan's slot in the room. It ignores errors, because the pass expires anyway.
func (f *fan) releaseSlot(ctx context.Context) {
	switch w := f.world; {
	case w.room == "":
	case w.allEvents:
		_ = f.tab.call(ctx, http.MethodPost, "/release?room="+w.room, nil, nil)
	case w.hasShop:
		_ = f.tab.call(ctx, http.MethodPost, "/release", nil, nil)
	default:
		_ = f.tab.call(ctx, http.MethodPost, w.roomPath("leave"), struct{}{}, nil)
	}
}

// loadTickets fetches the order's tickets and, on the first call, their barcodes. It loads those that
// the list omits as images.
func (p *orderPage) loadTickets(ctx context.Context) error {
	var list struct {
		Tickets []struct {
			shop.Ticket
			SVG     string `json:"svg"`
			SVGText string `json:"svg_text"`
		}
	}
	path := "/v1/orders/" + p.id + "/tickets"
	if !p.hasTickets {
		path += "?include=svg"
	}
	for {
		if err := p.tab.call(ctx, http.MethodGet, path, nil, &list); err != nil {
			return err
		}
		if len(list.Tickets) > 0 {
			break
		}
		if err := shop.Sleep(ctx, time.Second); err != nil {
			return err
		}
	}
	if p.hasTickets {
		return nil
	}
	p.hasTickets = true
	var tickets []shop.Ticket
	var images []func() error
	for _, t := range list.Tickets {
		tickets = append(tickets, t.Ticket)
		if t.SVG != "" && t.SVGText == "" {
			images = append(images, func() error { return p.tab.loadFile(ctx, t.SVG) })
		}
	}
	err := concurrently(images...)
	now := time.Now()
	p.world.tally.recordTickets(now, now.Sub(p.paidAt), tickets)
	if p.bot {
		p.world.tally.update(now, func(c *Counts, _ *Row) { c.Farm.Tickets += len(tickets) })
	}
	return err
}

// await waits until the page shows one of the states.
func (p *orderPage) await(ctx context.Context, states ...string) error {
	state := "loading"
	for timeout := time.After(awaitMax); ; {
		select {
		case u := <-p.updates:
			if state = u.state; u.err != nil || slices.Contains(states, state) {
				return u.err
			}
			if !slices.Contains([]string{"pending_payment", "paying", "paid", "stuck"}, state) {
				return &shop.Problem{Type: "order-" + state, Status: http.StatusConflict, Title: "the order is " + state}
			}
		case <-timeout:
			return &shop.Problem{Type: "order-still-" + state, Status: http.StatusConflict,
				Title: "the order is still " + state}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// cancel cancels the order, like the page's "Release these seats" button.
func (p *orderPage) cancel(ctx context.Context) error {
	err := p.tab.call(ctx, http.MethodPost, "/v1/orders/"+p.id+"/cancel", map[string]bool{"stop_payment": true}, nil)
	if err != nil {
		return err
	}
	p.wake <- struct{}{}
	return p.await(ctx, "cancelled", "expired")
}
