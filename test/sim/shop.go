package sim

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// shopProvider is the name of the shop's own payment provider.
const shopProvider = "shop"

// shop simulates a shop that takes payments at its own provider and reports their outcomes. It retries each request
// with the same idempotency key until it has a final response. Its records are the ground truth for external payments.
type shop struct {
	w        *World
	charges  []*shopCharge
	byRef    map[string]*shopCharge
	ids      uint64
	inFlight int // requests and checkouts that have not finished
}

// shopCharge is the shop's record of a payment.
type shopCharge struct {
	ref      string
	order    uuid.UUID
	recorded bool                // a response has shown that the ledger has the payment
	rejected bool                // the request to record it was rejected
	paid     bool                // the buyer has paid
	kept     int64               // the amount, from the acceptance of "paid" until a full refund
	refunds  map[uuid.UUID]int64 // the refunds that the ledger has decided and the shop has sent
}

// balance returns the money that the shop has kept. The shop returns a payment that the ledger does not accept.
func (c *shopCharge) balance() int64 {
	n := c.kept
	for _, amount := range c.refunds {
		n -= amount
	}
	return max(n, 0)
}

// checkout is a buyer's visit to the shop's payment page.
type checkout struct {
	*client
	hold     stock.HoldView
	order    uuid.UUID // zero unless the order was opened by a separate request
	total    int64
	payments int // started so far
}

// checkoutPayments limits the payments of one checkout.
const checkoutPayments = 4

func newShop(w *World) *shop {
	s := &shop{w: w, byRef: map[string]*shopCharge{}}
	w.after(sweepEvery, s.pollRefunds)
	return s
}

func (s *shop) newID() uuid.UUID {
	s.ids++
	return makeID(11, s.ids)
}

// later schedules a step that must run before the simulation ends.
func (s *shop) later(low, high time.Duration, do func()) {
	s.inFlight++
	s.w.after(s.w.between(low, high), func() {
		s.inFlight--
		do()
	})
}

// isRejection reports whether an error is a final response, as opposed to one after which the caller retries.
func isRejection(err error) bool {
	_, unavailable := errors.AsType[unavailableError](err)
	return err != nil && !unavailable && !errors.Is(err, steps.ErrBusy) && !errors.Is(err, errHalted)
}

// send runs a request at random nodes until one returns a final response, which it passes to the then callback.
func (s *shop) send(request func(context.Context, *externalCall) error, then func(err error)) {
	w, answered := s.w, false
	s.inFlight++
	answer := func(err error) {
		if answered {
			return
		}
		answered = true
		if s.inFlight--; err == nil || isRejection(err) {
			then(err)
			return
		}
		w.seen[SawExternalRetry]++
		s.later(10*time.Millisecond, 150*time.Millisecond, func() { s.send(request, then) })
	}
	if p := w.randomProcess(); p != nil {
		p.deliver(func() {
			p.run(func(ctx context.Context, t *task) {
				err := request(ctx, &externalCall{task: t})
				p.transmit(func() { answer(err) })
			})
		})
	}
	w.after(w.plan.clientTimeout, func() { answer(errUnavailable) })
}

// checkOut starts the checkout of a hold: at once, when the hold is about to expire, or around its release.
func (s *shop) checkOut(c *client, hold *stock.HoldView) {
	w := s.w
	visit := &checkout{client: c, hold: *hold, total: seatPrice * int64(len(hold.Seats))}
	switch w.rng.IntN(6) {
	case 0:
		left := min(time.Duration(hold.Deadline-w.clock()/1000), time.Duration(holdMaxTTL)) * time.Millisecond
		s.later(left-50*time.Millisecond, left+300*time.Millisecond, func() { s.pay(visit, !w.chance(4)) })
	case 1:
		c.send(stock.Command{Kind: stock.KindRelease, Event: hold.Event, Segment: hold.Segment, Hold: hold.ID,
			Request: c.request()}, func(response, time.Duration) {})
		s.later(0, 15*time.Millisecond, func() { s.pay(visit, !w.chance(4)) })
	default:
		s.pay(visit, w.chance(3))
	}
}

// pay records a new payment of a checkout. If paid is false, the request only pins the seats, and the buyer pays later.
func (s *shop) pay(visit *checkout, paid bool) {
	w := s.w
	if visit.payments++; visit.payments > checkoutPayments {
		return
	}
	if len(s.charges) > 0 && w.chance(4) {
		s.sendInvalidPayment(visit, paid)
	}
	c := &shopCharge{ref: fmt.Sprint("shop-", len(s.charges)), paid: paid, refunds: map[uuid.UUID]int64{}}
	s.charges, s.byRef[c.ref] = append(s.charges, c), c
	req := &steps.ExternalRequest{ID: s.newID(), Key: s.newID(), Provider: shopProvider, Ref: c.ref, Paid: paid}
	if w.chance(2) {
		req.Amount = &visit.total
	}
	s.record(visit, req, func(order uuid.UUID, err error) {
		if c.recorded, c.rejected = err == nil, err != nil; c.rejected {
			return
		}
		if c.order = order; paid {
			s.keep(visit, c)
		}
		if w.chance(8) { // a duplicate, long after the response
			s.later(0, time.Second, func() { s.record(visit, req, func(uuid.UUID, error) {}) })
		}
	})
	if !paid {
		s.awaitBuyer(visit, c)
	}
}

// record sends the request to record a payment, and passes the order and the final result to the then callback.
func (s *shop) record(visit *checkout, req *steps.ExternalRequest, then func(order uuid.UUID, err error)) {
	var order uuid.UUID
	s.send(func(ctx context.Context, call *externalCall) (err error) {
		retry := s.w.ledger.payments[req.ID] != nil
		var o steps.Order
		if visit.order != noID {
			o, err = call.payOrder(ctx, visit.order, req)
		} else {
			o, err = call.payHold(ctx, visit.hold.ID, req)
		}
		s.w.tracef(call.name, "responds to payment %s of hold %.8v: order %v, error %v", req.Ref, visit.hold.ID, o.State, err)
		s.w.check.checkPaymentResponse(call, req, &o, visit.total, retry, err)
		if err == nil {
			order = o.ID
		}
		return err
	}, func(err error) { then(order, err) })
}

// sendInvalidPayment sends a payment with a wrong amount, or with the reference of a recorded payment.
func (s *shop) sendInvalidPayment(visit *checkout, paid bool) {
	other := s.charges[s.w.rng.IntN(len(s.charges)/2+1)] // the older ones are more often recorded
	req := &steps.ExternalRequest{ID: s.newID(), Key: s.newID(), Provider: shopProvider, Ref: other.ref, Paid: paid}
	if !other.recorded {
		req.Ref, req.Amount = fmt.Sprint("wrong-", s.ids), new(visit.total+1)
	}
	s.record(visit, req, func(_ uuid.UUID, err error) {
		if errors.Is(err, steps.ErrReferenceTaken) {
			s.w.seen[SawReferenceTaken]++
		} else if err == nil {
			s.w.check.failUnlessLost("X2: payment %s is accepted with a used reference or a wrong amount", req.Ref)
		}
	})
}

// awaitBuyer schedules the outcome of a payment: before its request has finished, in time, at its deadline, late or
// never. Meanwhile the buyer may abandon the payment, or start another.
func (s *shop) awaitBuyer(visit *checkout, c *shopCharge) {
	w := s.w
	low, high := 20*time.Millisecond, 400*time.Millisecond
	switch w.rng.IntN(8) {
	case 0:
		return
	case 1, 2:
		low, high = 0, time.Millisecond
	case 3:
		low, high = rules.PayFor-50*time.Millisecond, rules.PayFor+sweepEvery
	case 4:
		low, high = rules.PayFor+sweepEvery, 2500*time.Millisecond
	}
	if w.chance(5) {
		s.later(0, high, func() { s.readOrder(c, visit.abandonPayment) })
	}
	s.later(low, high, func() {
		if c.paid = !w.chance(3); w.chance(6) {
			s.pay(visit, w.chance(2))
		}
		s.later(0, 10*time.Millisecond, func() { s.reportOutcome(visit, c, s.newID()) })
	})
}

// reportOutcome reports a payment as paid or failed. After a failure the buyer usually tries again.
func (s *shop) reportOutcome(visit *checkout, c *shopCharge, key uuid.UUID) {
	outcome, opposite := steps.OutcomeFailed, steps.OutcomePaid
	if c.paid {
		outcome, opposite = opposite, outcome
	}
	s.report(c, steps.Report{Outcome: outcome, Request: key}, func(err error) {
		switch {
		case errors.Is(err, steps.ErrNoPayment) && !c.rejected && !s.w.loss.diverged:
			s.later(0, 100*time.Millisecond, func() { s.reportOutcome(visit, c, key) })
			return
		case err != nil:
			return
		case c.paid:
			s.keep(visit, c)
		case !s.w.chance(3):
			s.pay(visit, s.w.chance(3))
		}
		if s.w.chance(4) {
			s.sendConflictingOutcome(c, []string{outcome, opposite}[s.w.rng.IntN(2)])
		}
	})
}

// sendConflictingOutcome reports a second outcome of a payment under a new idempotency key.
func (s *shop) sendConflictingOutcome(c *shopCharge, outcome string) {
	s.report(c, steps.Report{Outcome: outcome, Request: s.newID()}, func(err error) {
		if _, conflict := errors.AsType[*steps.OutcomeConflict](err); !conflict {
			s.w.check.failUnlessLost("X3: a second outcome of payment %s, %s, returns %v", c.ref, outcome, err)
		}
		s.w.seen[SawOutcomeConflict]++
	})
}

// report sends an outcome of a payment.
func (s *shop) report(c *shopCharge, r steps.Report, then func(err error)) {
	r.Provider, r.Ref = shopProvider, c.ref
	s.send(func(ctx context.Context, call *externalCall) error {
		result, err := call.workflows().Report(ctx, &r)
		s.w.check.checkRejection(call, c.ref, err)
		if err == nil {
			c.order = result.Order
		}
		return err
	}, then)
}

// keep books a payment that the ledger has accepted as paid. Sometimes the buyer then requests a refund, or the shop
// returns the whole payment.
func (s *shop) keep(visit *checkout, c *shopCharge) {
	c.kept = visit.total
	switch s.w.rng.IntN(8) {
	case 0, 1:
		s.later(0, 500*time.Millisecond, func() { s.readOrder(c, visit.requestRefund) })
	case 2:
		s.later(0, 500*time.Millisecond, func() { s.readOrder(c, func(*Order) { s.refundAll(c) }) })
	}
}

// refundAll returns the balance of a payment that has paid its order, and reports that.
func (s *shop) refundAll(c *shopCharge) {
	if p := s.w.ledger.placed(c.order); p != nil && p.ProviderRef == c.ref {
		s.w.seen[SawShopRefundedAll]++
		c.kept = 0
		s.report(c, steps.Report{Outcome: steps.OutcomeRefunded, Request: s.newID()}, func(error) {})
	}
}

// readOrder reads a payment's order at a random node. It does nothing if that fails.
func (s *shop) readOrder(c *shopCharge, then func(o *Order)) {
	var o Order
	found := false
	s.query(func() { o, _, found = s.w.ledger.OrderGet(c.order) }, func() {
		if found && !s.w.healed {
			then(&o)
		}
	})
}

// query runs a read at a random node, and calls the then callback if it succeeds.
func (s *shop) query(do, then func()) {
	if p := s.w.randomProcess(); p != nil {
		p.deliver(func() {
			p.query(do, func(ok bool) {
				if ok {
					then()
				}
			})
		})
	}
}

// pollRefunds periodically sends the refunds that the ledger has decided, and reports each of them.
func (s *shop) pollRefunds() {
	s.w.after(sweepEvery, s.pollRefunds)
	var due []Refund
	var refs []string
	s.query(func() {
		due = s.w.ledger.ExternalRefundsDue()
		for _, r := range due {
			refs = append(refs, s.w.ledger.payments[r.Payment].ProviderRef)
		}
	}, func() {
		for i, r := range due {
			if c := s.byRef[refs[i]]; c != nil && c.refunds[r.ID] == 0 {
				s.w.seen[SawShopRefunded]++
				c.refunds[r.ID] = r.Amount
				s.report(c, steps.Report{Outcome: steps.OutcomeRefunded, Request: s.newID(), Refund: r.ID,
					Amount: &r.Amount}, func(error) {})
			}
		}
	})
}
