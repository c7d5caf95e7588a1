package sim

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// client is a simulated buyer that holds, extends, releases, orders and pays. It retries after timeouts, and sometimes
// duplicates a request that succeeded.
type client struct {
	w             *World
	no            int
	keys          uint64
	keepsRetrying bool // uses all its attempts even after the faults have ended
}

func newClient(w *World, no int) *client {
	c := &client{w: w, no: no}
	w.after(w.between(100*time.Millisecond, 700*time.Millisecond), c.requestHold)
	return c
}

// makeID returns a deterministic UUID made of a kind byte and a number.
func makeID(kind byte, n uint64) uuid.UUID {
	var id uuid.UUID
	id[0] = kind
	binary.BigEndian.PutUint64(id[8:], n)
	return id
}

// request returns a new idempotency key and fingerprint for the client.
func (c *client) request() stock.Request {
	c.keys++
	n := uint64(c.no)<<32 | c.keys
	return stock.Request{Scope: makeID(1, uint64(c.no)), Key: makeID(2, n), Fingerprint: makeID(3, n)}
}

// documentMax is the ticket limit per identity document.
const documentMax = 3

// requestHold requests a random hold and acts on the result. It reschedules itself until the faults end.
func (c *client) requestHold() {
	if c.w.healed {
		return
	}
	c.w.after(c.w.between(150*time.Millisecond, 900*time.Millisecond), c.requestHold)
	if c.w.plan.wide && c.w.chance(4) {
		c.requestWideHold()
		return
	}
	ref := c.w.catalog[c.w.rng.IntN(len(c.w.catalog))]
	cmd := stock.Command{Kind: stock.KindHold, Event: ref.Event, Segment: ref.Segment, Request: c.request(),
		Ask: c.randomAsk(ref.Segment), TTL: holdTTL, MaxTTL: holdMaxTTL}
	if seated := !c.w.ledger.segments[segmentKey{ref.Event, ref.Segment}].area; seated && len(cmd.Ask.Seats) == 0 {
		cmd.Ask.Categories = allCategories
		if c.w.chance(2) { // best available in the whole event
			cmd.Segment, cmd.Ask.Categories = 0, 1+c.w.rng.Uint64N(allCategories)
		}
	}
	if c.w.plan.loss != noLoss && c.no%2 == 0 { // so that some holds outlast a halt
		cmd.TTL = holdMaxTTL
	}
	cmd.Quotas, cmd.Ask.Allocations = c.quotas(), c.w.randomAllocations()
	cmd.Quotas = append(cmd.Quotas, c.documents(0, int(cmd.Ask.Quantity)+len(cmd.Ask.Seats))...)
	c.send(cmd, func(t response, sent time.Duration) {
		if t.Hold != nil && (t.Code == stock.CodeOK || t.Code == stock.CodeReplay) {
			c.w.seen[SawGranted]++
			c.useHold(cmd, t.Hold)
		}
	})
}

// documents returns one purchase limit entry, keyed by identity document, for each of the given number of tickets. The
// from parameter is the index of the first of them within the hold. Only even-numbered clients use documents. Clients
// share documents, and one document may cover two tickets.
func (c *client) documents(from, tickets int) (documents []stock.Quota) {
	if c.no%2 > 0 {
		return nil
	}
	for i := range tickets {
		documents = append(documents, stock.Quota{Dimension: stock.DimensionDocument,
			Key: makeID(6, uint64(c.no/4*2+(from+i)/2)), Limit: documentMax})
	}
	return documents
}

func (c *client) quotas() []stock.Quota {
	quotas := []stock.Quota{{Dimension: stock.DimensionTid, Key: makeID(4, uint64(c.no)), Limit: c.w.plan.limitTid}}
	if c.no%3 != 0 {
		quotas = append(quotas, stock.Quota{Dimension: stock.DimensionAccount, Key: makeID(5, uint64(c.no/2)),
			Limit: c.w.plan.limitAccount})
	}
	return quotas
}

// randomAsk returns a random seat request for a segment.
func (c *client) randomAsk(no stock.SegmentNo) stock.Ask {
	ask := stock.Ask{Quantity: 1 + c.w.rng.Int32N(c.w.plan.partyMax), Together: stock.Together(c.w.rng.IntN(3)),
		Orphans: stock.Orphans(c.w.rng.IntN(3))}
	if c.w.plan.area && int(no) >= c.w.plan.segments {
		if c.w.plan.shares > 1 {
			return stock.Ask{Quantity: ask.Quantity}
		}
		return stock.Ask{Quantity: min(ask.Quantity, 2)}
	}
	if c.w.chance(3) { // a specific seat, sometimes with its neighbour
		i := c.w.rng.Int32N(c.w.hallOf(no).Capacity())
		ask = stock.Ask{Seats: []stock.SeatAsk{{Seat: stock.NewSeatID(no, i)}}, Nearest: c.w.chance(2)}
		if i > 0 && c.w.chance(2) {
			ask.Seats = append(ask.Seats, stock.SeatAsk{Seat: stock.NewSeatID(no, i-1)})
		}
	}
	return ask
}

// maxAttempts is the number of times a client sends a request before it gives up.
const maxAttempts = 6

// send sends a command to random nodes, retrying with the same idempotency key. Some seeds also send a delayed
// duplicate.
func (c *client) send(cmd stock.Command, then func(t response, sent time.Duration)) {
	if c.w.plan.duplicates && c.w.chance(5) {
		c.w.after(c.w.between(0, 1200*time.Millisecond), func() {
			c.w.seen[SawDuplicate]++
			c.sendOnce(cmd, func(response, time.Duration) {})
		})
	}
	c.sendWithRetry(cmd, 0, then)
}

func (c *client) sendWithRetry(cmd stock.Command, try int, then func(t response, sent time.Duration)) {
	c.sendOnce(cmd, func(t response, sent time.Duration) {
		retry := t.problem != owner.ProblemNone || t.Code == stock.CodeBusy || t.Code == stock.CodeKeyInFlight
		if !retry || try == maxAttempts-1 || c.w.healed && try > 1 && !c.keepsRetrying {
			then(t, sent)
			return
		}
		c.w.seen[SawRetry]++
		c.w.after(c.w.between(10*time.Millisecond, 80*time.Millisecond), func() { c.sendWithRetry(cmd, try+1, then) })
	})
}

// sendOnce sends a command to a random node and waits for the response until the client's timeout.
func (c *client) sendOnce(cmd stock.Command, then func(t response, sent time.Duration)) {
	w := c.w
	sent := w.now
	answered := false
	answer := func(t response) {
		if !answered {
			answered = true
			then(t, sent)
		}
	}
	w.check.clientSent(&cmd)
	if p := w.randomProcess(); p != nil {
		w.after(w.networkDelay(), func() {
			p.deliver(func() {
				p.serve(cmd, func(t response) {
					p.transmit(func() {
						w.check.clientReceived(c, &cmd, t, sent)
						answer(t)
					})
				})
			})
		})
	}
	w.after(w.plan.clientTimeout, func() { answer(response{problem: owner.ProblemLedgerAway}) })
}

// serve executes a client's command. New holds go through package placement, except those that list several segments.
func (p *process) serve(cmd stock.Command, then func(response)) {
	if request, wide := p.w.wides[cmd.Hold]; wide {
		p.respond(then, func(ctx context.Context, t *task) (stock.Answer, error) { return t.serveWide(ctx, request, cmd) })
		return
	}
	if cmd.Kind == stock.KindHold {
		p.respond(then, func(ctx context.Context, t *task) (stock.Answer, error) { return t.placeHold(ctx, cmd) })
		return
	}
	p.do(cmd, then)
}

// useHold schedules the client's next action on a hold: release, extend, replay, abandon or order.
func (c *client) useHold(cmd stock.Command, view *stock.HoldView) {
	hold := *view
	c.w.after(c.w.between(5*time.Millisecond, 900*time.Millisecond), func() {
		change := stock.Command{Event: hold.Event, Segment: hold.Segment, Hold: hold.ID, Request: c.request(), TTL: holdTTL}
		if c.w.chance(4) {
			change.Segment, change.Event = 0, 0 // route by the hold's ID alone
		}
		switch c.w.rng.IntN(10) {
		case 0:
			change.Kind = stock.KindRelease
			c.send(change, func(response, time.Duration) {})
		case 1, 2:
			change.Kind = stock.KindExtend
			c.send(change, func(t response, _ time.Duration) {
				if t.Code == stock.CodeOK && t.problem == owner.ProblemNone && !c.w.healed {
					c.w.seen[SawExtended]++
					c.useHold(cmd, &hold)
				}
			})
		case 3:
			c.sendOnce(cmd, func(response, time.Duration) {}) // replay the request to check the remaining TTL
		case 4:
		default:
			if c.w.shop != nil && !c.w.chance(3) {
				c.w.shop.checkOut(c, &hold)
				return
			}
			c.order(change, &hold)
		}
	})
}

// order opens an order on a hold, and then pays or occasionally cancels it.
func (c *client) order(change stock.Command, hold *stock.HoldView) {
	id := stock.NewCoordinatedID(stock.CoordinatorOf(hold.ID), change.Request.Scope, change.Request.Key, "order")
	open := &stock.NewOrder{ID: id, Buyer: "b", Currency: "EUR"}
	for _, seat := range hold.Seats {
		open.Lines = append(open.Lines, stock.OrderLine{Seat: seat.Seat, Type: seat.Type,
			Face: 1000 + int64(seat.Category)*500, Fee: 90, Tax: 7})
	}
	var total int64
	for _, line := range open.Lines {
		total += line.Face + line.Fee + line.Tax
	}
	change.Kind, change.NewOrder, change.Order = stock.KindOrder, open, id
	c.send(change, func(t response, _ time.Duration) {
		if t.problem != owner.ProblemNone || t.Code != stock.CodeOK && t.Code != stock.CodeReplay {
			return
		}
		if c.w.chance(8) { // cancel instead of paying
			cancel := stock.Command{Kind: stock.KindRelease, Event: hold.Event, Segment: hold.Segment, Hold: hold.ID,
				Order: id, Request: c.request()}
			c.send(cancel, func(response, time.Duration) {})
			return
		}
		if c.w.shop != nil && c.w.chance(2) {
			c.w.shop.pay(&checkout{client: c, hold: *hold, order: id, total: total}, c.w.chance(3))
			return
		}
		c.pay(id, 0)
	})
}

// pay starts a payment at a random node and polls the order.
func (c *client) pay(id uuid.UUID, try int) {
	w := c.w
	if p := w.randomProcess(); p != nil {
		p.deliver(func() { p.startPayment(id) })
		if w.chance(6) {
			if q := w.randomProcess(); q != nil { // concurrent duplicate
				q.deliver(func() { q.startPayment(id) })
			}
		}
	}
	c.pollOrder(id, try, 8)
}

// pollOrder reads an order repeatedly; the looks parameter limits the number of reads. Depending on the order's state,
// the client retries the payment, abandons it or requests a refund.
func (c *client) pollOrder(id uuid.UUID, try, looks int) {
	w := c.w
	w.after(w.between(60*time.Millisecond, 300*time.Millisecond), func() {
		p := w.randomProcess()
		if p == nil || looks == 0 {
			return
		}
		heard := false
		p.deliver(func() {
			var o Order
			found := false
			p.query(func() { o, _, found = w.ledger.OrderGet(id) }, func(ok bool) {
				if !ok || !found {
					return
				}
				heard = true
				switch {
				case o.State == steps.Paid || o.State == steps.Issued:
					w.check.reportedPaid(id)
					if o.State == steps.Paid && w.chance(2) {
						c.pollOrder(id, try, looks-1)
					} else if w.chance(3) {
						c.requestRefund(&o)
					}
				case o.State == steps.PendingPayment && o.Attempt > 0 && try < 3 && !w.healed:
					w.seen[SawSecondAttempt]++
					c.pay(id, try+1)
				case o.State == steps.Paying && !w.healed && w.chance(8):
					c.abandonPayment(&o)
				case o.State == steps.PendingPayment, o.State == steps.Paying:
					if o.State == steps.PendingPayment && try < 3 && !w.healed {
						c.pay(id, try+1)
						return
					}
					c.pollOrder(id, try, looks-1)
				}
			})
		})
		w.after(500*time.Millisecond, func() {
			if !heard {
				c.pollOrder(id, try, looks-1)
			}
		})
	})
}
