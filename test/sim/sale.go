package sim

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Intervals and timeouts of the order workflows, scaled down from stockd/order.
const (
	followDelay     = int64(200) // ms
	callLease       = int64(900)
	orphanGrace     = int64(600)
	simLateSearch   = int64(1200)
	sweepEvery      = 250 * time.Millisecond
	providerTimeout = 300 * time.Millisecond // per call
)

var rules = steps.Rules{Attempts: 3, PayFor: 1200 * time.Millisecond, StuckFor: 800 * time.Millisecond,
	OfferFor: 900 * time.Millisecond, LateHold: 2500 * time.Millisecond, PayGrace: 600 * time.Millisecond}

func (t *task) Now() time.Time { return time.UnixMilli(t.wall()) }

// Wait sleeps for d in simulated time. The order steps call it when a hold is busy.
func (t *task) Wait(_ context.Context, d time.Duration) error {
	t.w.seen[SawBusy]++
	t.await(func(back func()) { t.w.after(d, func() { t.deliver(back) }) })
	return nil
}

func (t *task) Did(what steps.Deed) {
	t.w.seen[map[steps.Deed]Scenario{steps.OrderExpired: SawOrderExpired, steps.OrderStuck: SawStuck,
		steps.OrderUnsold: SawCaptureRefused, steps.PaymentVoid: SawVoided, steps.PaymentSentBack: SawRefunded,
		steps.LatePlaced: SawLatePlaced, steps.LateOffered: SawLateOffered, steps.LateReturned: SawLateReturned}[what]]++
}

func (t *task) Warn(what string, order uuid.UUID, err error) {
	if t.w.tracing() {
		t.w.tracef(t.name, "order %.8v: %s: %v", order, what, err)
	}
}

// Do runs a command, and sometimes injects a variation that must be harmless: a delayed duplicate, a pin that arrives
// after the payment, or a refund command for all of the order's seats.
func (t *task) Do(_ context.Context, cmd stock.Command) (stock.Answer, error) {
	t.w.duplicateLater(t.process, cmd)
	switch {
	case t.eager && cmd.Kind == stock.KindPin:
		t.w.seen[SawEager]++
		t.w.after(t.w.between(0, 40*time.Millisecond), func() { t.deliver(func() { t.do(cmd, func(response) {}) }) })
		return stock.Answer{Code: stock.CodeOK}, nil
	case cmd.Kind == stock.KindRefund && !t.w.healed && t.w.chance(3):
		all := cmd
		all.Ask = stock.Ask{}
		_, _ = t.doAndWait(all)
	}
	return t.doAndWait(cmd)
}

func (t *task) doAndWait(cmd stock.Command) (stock.Answer, error) {
	var answer response
	t.await(func(back func()) {
		t.do(cmd, func(a response) {
			answer = a
			back()
		})
	})
	if answer.problem != owner.ProblemNone {
		return answer.Answer, unavailableError(answer.problem)
	}
	t.remainingMs = answer.remainingMs
	return answer.Answer, nil
}

// duplicateLater sometimes resends a command much later from a random process. The duplicate must be harmless.
func (w *World) duplicateLater(from *process, cmd stock.Command) {
	if w.healed || !w.plan.duplicates || !w.chance(4) {
		return
	}
	w.after(w.between(50*time.Millisecond, 1500*time.Millisecond), func() {
		if p := w.randomProcess(); p != nil {
			w.seen[SawLateCommand]++
			p.deliver(func() { p.do(cmd, func(response) {}) })
		}
	})
}

func (t *task) HoldWide(ctx context.Context, hold stock.WideHold, legs []stock.Command,
	_ time.Duration) (stock.Answer, error) {
	wide := owner.Wide{Hold: hold, Legs: legs}
	t.w.wides[hold.ID] = wide
	return t.coordinate(ctx, &wide)
}

func (t *task) BestSegments(event stock.EventID, _ stock.Ask) (all []stock.SegmentNo) {
	for _, ref := range t.w.catalog {
		if ref.Event == event {
			all = append(all, ref.Segment)
		}
	}
	return all
}

// AreaOf implements steps.Areas.
func (t *task) AreaOf(event stock.EventID, no stock.SegmentNo) (stock.SegmentNo, bool) {
	s := t.w.ledger.segments[segmentKey{event, no}]
	return s.home, s.area
}

// startPayment starts or resumes the payment of an order.
func (p *process) startPayment(id uuid.UUID) {
	p.run(func(ctx context.Context, t *task) {
		o, err := t.Get(ctx, id)
		if err != nil {
			return
		}
		t.eager = p.w.plan.eager && !p.w.healed && p.w.chance(2)
		_, again, err := t.Pay(ctx, &o, &steps.PayRequest{Provider: bankName, At: t.Now()})
		made := slices.ContainsFunc(o.Payments, func(p steps.Payment) bool { return p.Attempt == o.Attempt })
		if again && err == nil && !made {
			p.w.seen[SawPaymentResumed]++
		}
	})
}

func (t *task) Follow(ctx context.Context, id uuid.UUID) error {
	o, err := t.Get(ctx, id)
	i := slices.IndexFunc(o.Payments, func(p steps.Payment) bool { return p.Placed })
	if err != nil || o.State != steps.Paid || i < 0 {
		return err
	}
	by := &o.Payments[i]
	return t.Finish(ctx, &o, by, func() error {
		code, err := write(t, id, func() (int32, error) { return t.w.ledger.Issue(id, by.ID, t.wall()) })
		if err == nil && code == issuedNow {
			t.w.seen[SawIssued]++
		}
		return err
	})
}

// FollowSoon starts the workflow that completes a paid order, unless this process is already running it.
func (t *task) FollowSoon(id uuid.UUID) { t.followOrder(id) }

func (p *process) followOrder(id uuid.UUID) {
	if p.follow[id] {
		return
	}
	p.follow[id] = true
	p.run(func(ctx context.Context, t *task) {
		_ = t.Follow(ctx, id)
		delete(p.follow, id)
	})
}

// abandonPayment stops an order's payment in progress, and then cancels the order.
func (c *client) abandonPayment(o *Order) {
	p := c.w.randomProcess()
	if p == nil {
		return
	}
	cancel := stock.Command{Kind: stock.KindRelease, Hold: o.Hold, Order: o.ID, Request: c.request()}
	p.deliver(func() {
		p.run(func(ctx context.Context, t *task) {
			now, err := t.Get(ctx, o.ID)
			if err != nil || now.State != steps.Paying && now.State != steps.Stuck || t.StopPayments(ctx, &now) != nil {
				return
			}
			if now, err = t.Get(ctx, o.ID); err == nil && now.State == steps.PendingPayment {
				c.w.seen[SawLeft]++
				c.send(cancel, func(response, time.Duration) {})
			}
		})
	})
}

// sortedLines returns the order's lines sorted by seat.
func sortedLines(o *Order) []stock.OrderLine {
	return slices.SortedFunc(slices.Values(o.Lines), func(a, b stock.OrderLine) int { return cmp.Compare(a.Seat, b.Seat) })
}

func segmentsOf(o *Order) []stock.SegmentNo {
	var all []stock.SegmentNo
	for _, line := range o.Lines {
		all = append(all, line.Seat.Segment())
	}
	slices.Sort(all)
	return slices.Compact(all)
}
