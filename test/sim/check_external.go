package sim

import (
	"errors"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
)

// checkProviderCall checks that a node calls no external provider (X1). It returns an error if the call must not run.
func (c *checker) checkProviderCall(provider string) error {
	if provider != shopProvider {
		return nil
	}
	c.w.fail("X1: a node calls the shop's provider")
	return errUnavailable
}

// checkReferences checks that no two payments have the same reference (X2).
func (c *checker) checkReferences() {
	if l := c.w.ledger; len(l.byRef) != len(l.payments) {
		c.w.fail("X2: %d payments have %d references", len(l.payments), len(l.byRef))
	}
}

// orderWrites returns a number that grows with each new order, state transition, payment, outcome, refund and job.
func (l *Ledger) orderWrites() int {
	n := len(l.payments) + len(l.outcomes) + len(l.refunds) + len(l.outbox)
	for _, o := range l.orders {
		n += int(o.Ver)
	}
	return n
}

// checkRejection checks that a rejected request has not changed the ledger (X3).
func (c *checker) checkRejection(call *externalCall, ref string, err error) {
	if isRejection(err) && call.wrote {
		c.failUnlessLost("X3: a request for payment %s changes the ledger and is then rejected: %v", ref, err)
	}
}

// checkPaymentResponse checks the response to a request that records a payment (X3, I2). The total is the price of the
// hold, and retry reports whether the ledger had the payment before the request.
func (c *checker) checkPaymentResponse(call *externalCall, req *steps.ExternalRequest, o *steps.Order, total int64,
	retry bool, err error) {
	_, unpinned := errors.AsType[*steps.Refused](err)
	if p := c.w.ledger.payments[req.ID]; unpinned && !req.Paid && p != nil && !p.Placed {
		return // the payment is recorded, but its attempt has ended
	}
	c.checkRejection(call, req.Ref, err)
	switch {
	case isRejection(err) && retry:
		c.failUnlessLost("X3: payment %s is recorded, but its retry is rejected: %v", req.Ref, err)
	case errors.Is(err, steps.ErrWrongAmount) && *req.Amount == total:
		c.failUnlessLost("X3: payment %s is rejected for its amount, which is the price of the hold", req.Ref)
	case err == nil && (o.State == steps.Paid || o.State == steps.Issued):
		c.reportedPaid(o.ID)
	}
}

// externalOpened records the result of opening an order with an external payment.
func (c *checker) externalOpened(o *steps.Order, code steps.OpenCode) {
	if code > steps.OpenExpired {
		return
	}
	c.paymentBegan(o.ID)
	wide := c.w.ledger.holds[o.Hold].wide()
	switch {
	case code == steps.OpenExpired && wide:
		c.w.seen[SawExternalEndedWide]++
	case code == steps.OpenExpired:
		c.w.seen[SawExternalEnded]++
	case wide:
		c.checkAllSeatsHeld(o.Hold)
		fallthrough
	default:
		c.w.seen[SawExternalOpened]++
	}
}

// externalReported checks the ledger's decision on an outcome, like that on a provider's event (I6).
func (c *checker) externalReported(r *steps.Report, result steps.Reported, truth pinState) {
	switch {
	case result.Code == steps.ReportNotPinned:
		c.w.seen[SawOutcomeBeforePin]++
	case result.Code != steps.ReportAccepted:
	case r.Outcome != steps.OutcomeRefunded:
		c.checkVerdict(Fact{ID: r.Ref}, Verdict{Code: result.Fact, Order: result.Order}, truth)
	case r.Refund == noID && c.w.ledger.orders[result.Order].activeLines() == 0:
		c.refunded(result.Order, nil)
	}
}

// checkReported checks that an external payment pays an order only after the shop has reported it as paid (X4).
func (c *checker) checkReported(o *Order) {
	if c.w.shop == nil || o.State != steps.Paid {
		return
	}
	if p := c.w.ledger.placed(o.ID); p != nil && p.External {
		if charge := c.w.shop.byRef[p.ProviderRef]; charge == nil || !charge.paid {
			c.failUnlessLost("X4: order %.8v is paid by payment %s, which the buyer has not paid", o.ID, p.ProviderRef)
		}
	}
}

// addShopBalances adds the money that the shop has kept to the balance of each order (M1).
func (c *checker) addShopBalances(balances map[uuid.UUID]int64) {
	if c.w.shop == nil {
		return
	}
	for _, charge := range c.w.shop.charges {
		if n := charge.balance(); n > 0 {
			balances[charge.order] += n
		}
	}
}

// pendingShopWork describes the shop's unfinished work, or returns "" if there is none.
func (c *checker) pendingShopWork() string {
	switch {
	case c.w.shop == nil:
	case c.w.shop.inFlight > 0:
		return "the shop has requests without a final response"
	case len(c.w.ledger.ExternalRefundsDue()) > 0:
		return "the shop has a refund to send"
	}
	return ""
}
