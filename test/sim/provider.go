package sim

import (
	"context"
	"errors"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
)

// provider is a simulated payment provider that may time out, and may delay or duplicate webhooks. Its records are the
// ground truth for payments.
type provider struct {
	w        *World
	payments map[string]*charge
	order    []string // payment references in creation order
}

// charge is the provider's record of a payment.
type charge struct {
	Payment
	state   string
	amount  int64
	refunds map[uuid.UUID]int64 // amount by refund ID
}

// balance returns the captured amount minus refunds.
func (c *charge) balance() int64 {
	if c.state != steps.PaymentCaptured && c.state != steps.PaymentRefunded {
		return 0
	}
	n := c.amount
	for _, back := range c.refunds {
		n -= back
	}
	return n
}

// call runs the do function at the provider and passes its result to the then callback. After a timeout, the callback's
// ok argument is false, and the function may or may not have run.
func (b *provider) call(p *process, do func() bool, then func(done, ok bool)) {
	answered := false
	answer := func(done, ok bool) {
		p.deliver(func() {
			if !answered {
				answered = true
				then(done, ok)
			}
		})
	}
	slow := b.w.plan.slowBank && !b.w.healed && b.w.chance(4)
	p.transmit(func() {
		if slow && b.w.chance(2) {
			b.w.seen[SawProviderSilent]++
			if b.w.chance(2) {
				do()
			}
			return
		}
		wait := b.w.between(time.Millisecond, 10*time.Millisecond)
		if slow {
			wait = b.w.between(50*time.Millisecond, 280*time.Millisecond)
		}
		b.w.after(wait, func() {
			done := do()
			b.w.after(b.w.networkDelay(), func() { answer(done, true) })
		})
	})
	b.w.after(providerTimeout, func() { answer(false, false) })
}

// create opens a payment and is idempotent. The buyer completes it promptly, late or never.
func (b *provider) create(pay Payment, prompt bool) {
	if b.payments[pay.ProviderRef] != nil {
		return
	}
	b.payments[pay.ProviderRef] = &charge{Payment: pay, state: steps.PaymentCreated, amount: pay.Amount}
	b.order = append(b.order, pay.ProviderRef)
	wait := b.w.between(10*time.Millisecond, 200*time.Millisecond)
	switch n := b.w.rng.IntN(10); {
	case prompt:
		wait = b.w.between(0, 20*time.Millisecond)
	case n < 2:
		wait = b.w.between(time.Second, 2500*time.Millisecond)
	case n == 2:
		return // abandoned
	case n == 3: // close to the payment deadline
		wait = rules.PayFor + b.w.between(-50*time.Millisecond, 150*time.Millisecond)
	}
	b.w.after(wait, func() { b.resolvePayment(pay.ProviderRef) })
}

// resolvePayment randomly authorises, captures or declines an open payment, and schedules its webhooks.
func (b *provider) resolvePayment(ref string) {
	c := b.payments[ref]
	if c.state != steps.PaymentCreated {
		return
	}
	switch b.w.rng.IntN(10) {
	case 0, 1, 2:
		c.state = steps.PaymentFailed
		b.w.seen[SawDeclined]++
	case 3:
		c.state = steps.PaymentCaptured // immediate capture
	default:
		c.state = steps.PaymentAuthorized
	}
	if b.w.tracing() {
		b.w.tracef("bank", "payment %.8s of order %.8v attempt %d is %s", ref, c.OrderID, c.Attempt, c.state)
	}
	copies := 1
	silent := b.w.plan.silentBank && b.w.chance(3)
	if b.w.plan.doubleBank && b.w.chance(3) {
		copies = 2 + b.w.rng.IntN(2)
		b.w.seen[SawDoubleWebhook]++
	}
	fact := Fact{ID: ref + ":" + c.state, Ref: ref, Kind: c.state, Amount: c.amount}
	for range copies {
		wait := b.w.networkDelay()
		if b.w.plan.lateBank && b.w.chance(3) {
			wait = b.w.between(200*time.Millisecond, 2*time.Second)
			b.w.seen[SawLateWebhook]++
		}
		if silent { // the webhook arrives long after nodes have polled
			wait = b.w.between(3*time.Second, 5*time.Second)
			b.w.seen[SawSilentWebhook]++
		}
		b.w.after(wait, func() { b.sendWebhook(fact, 8) })
	}
}

// sendWebhook delivers an event to a random node. It retries until a node commits the event or the given number of
// attempts is used up.
func (b *provider) sendWebhook(f Fact, tries int) {
	if tries == 0 {
		return
	}
	heard := false
	if p := b.w.randomProcess(); p != nil {
		p.deliver(func() {
			p.run(func(ctx context.Context, t *task) {
				_, err := t.applyFact(ctx, f)
				heard = heard || err == nil
			})
		})
	}
	b.w.after(400*time.Millisecond, func() {
		if !heard {
			b.sendWebhook(f, tries-1)
		}
	})
}

// capture captures an authorised payment. It returns false if the capture is permanently declined.
func (b *provider) capture(ref string) bool {
	c := b.payments[ref]
	switch c.state {
	case steps.PaymentCaptured:
		return true
	case steps.PaymentAuthorized:
		if b.w.plan.refusesCapture && b.w.chance(6) {
			c.state = steps.PaymentFailed
			if b.w.plan.doubleBank { // repeat the authorisation under a new event ID
				again := Fact{ID: ref + ":again", Ref: ref, Kind: steps.PaymentAuthorized, Amount: c.amount}
				b.w.after(b.w.between(0, 20*time.Millisecond), func() { b.sendWebhook(again, 8) })
			}
			return false
		}
		c.state = steps.PaymentCaptured
		return true
	}
	return false
}

func (b *provider) void(ref string) bool {
	c := b.payments[ref]
	if c == nil || c.state == steps.PaymentCaptured || c.state == steps.PaymentRefunded {
		return false
	}
	if c.state == steps.PaymentAuthorized {
		b.w.seen[SawLatePayment]++
	}
	c.state = steps.PaymentVoided
	return true
}

// refund refunds part or all of a captured payment. It is idempotent per refund ID.
func (b *provider) refund(ref string, id uuid.UUID, amount int64) bool {
	c := b.payments[ref]
	if c == nil || c.state != steps.PaymentCaptured && c.state != steps.PaymentRefunded {
		return false
	}
	if c.refunds == nil {
		c.refunds = map[uuid.UUID]int64{}
	}
	if c.refunds[id] = amount; c.balance() <= 0 {
		c.state = steps.PaymentRefunded
	}
	return true
}

// bankName is the name of the only provider that nodes call.
const bankName = "bank"

func (t *task) Provider(name string) (steps.Provider, error) {
	return bankClient{t}, t.w.check.checkProviderCall(name)
}

// bankClient implements steps.Provider for a task.
type bankClient struct{ *task }

var errBank = errors.New("the provider rejected the request")

// invoke runs the given function at the provider. It returns errBank if the function returns false, and errUnavailable
// after a timeout.
func (b bankClient) invoke(do func() bool) error {
	var err error = errUnavailable
	b.await(func(back func()) {
		b.w.provider.call(b.process, do, func(done, ok bool) {
			if err = nil; !ok {
				err = errUnavailable
			} else if !done {
				err = errBank
			}
			back()
		})
	})
	return err
}

func (b bankClient) Void(_ context.Context, ref string) error {
	return b.invoke(func() bool { return b.w.provider.void(ref) })
}

func (b bankClient) Refund(_ context.Context, ref string, id uuid.UUID, amount int64) error {
	return b.invoke(func() bool { return b.w.provider.refund(ref, id, amount) })
}

func (b bankClient) Status(_ context.Context, ref string) (is steps.Status, err error) {
	err = b.invoke(func() bool {
		c := b.w.provider.payments[ref]
		is = steps.Status{State: c.state, Amount: c.amount}
		return true
	})
	return is, err
}

func (t *task) Capture(_ context.Context, p *steps.Payment) error {
	if err := t.w.check.checkProviderCall(p.Provider); err != nil {
		return err
	}
	err := bankClient{t}.invoke(func() bool {
		t.w.check.checkCapture(p.OrderID)
		return t.w.provider.capture(p.ProviderRef)
	})
	if errors.Is(err, errBank) {
		err = steps.ErrDeclined
	}
	return err
}

// CreatePayment creates a payment at the provider. If t.eager is set, the buyer pays immediately, so that the payment
// races with the pinning of the seats.
func (t *task) CreatePayment(_ context.Context, _ *steps.Order, p *steps.Payment, _ string) error {
	p.ProviderRef = p.ID.String()
	return bankClient{t}.invoke(func() bool { t.w.provider.create(*p, t.eager); return true })
}
