package order_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order"
)

// flakyName is the name of flakyProvider.
const flakyName = "moody"

var errFlaky = errors.New("the provider returned status 500")

// flakyProvider is a provider whose calls may be slow, time out, or fail before or after taking effect. Its webhooks
// may be lost, duplicated or delayed. Its own records are always correct.
type flakyProvider struct {
	mu          sync.Mutex
	rng         *rand.Rand
	payments    map[string]*flakyPayment
	failureRate float64 // fraction of calls that fail
	unavailable bool
	count       map[string]int // statistics for the test log
}

type flakyPayment struct {
	order.Status
	order    uuid.UUID
	refunded map[uuid.UUID]int64
	visited  bool // a buyer was redirected to its page; if the Create response was lost, it cannot be paid
	decided  bool // the buyer has acted; the result may still be pending
}

func newFlakyProvider(seed uint64) *flakyProvider {
	return &flakyProvider{rng: rand.New(rand.NewPCG(seed, 1)), payments: map[string]*flakyPayment{},
		count: map[string]int{}}
}

func (*flakyProvider) Name() string { return flakyName }

// call runs do with random fault injection: it may skip do, or run it and still return an error.
func (m *flakyProvider) call(ctx context.Context, do func() error) error {
	m.mu.Lock()
	roll, pause := m.rng.Float64(), time.Duration(0)
	switch {
	case m.unavailable:
		m.count["calls without a response"]++
		m.mu.Unlock()
		return errUnavailable
	case roll < m.failureRate*0.35:
		m.count["calls that failed"]++
		m.mu.Unlock()
		return errFlaky
	case roll < m.failureRate*0.7:
		m.count["calls that took effect but returned an error"]++
		defer m.mu.Unlock()
		return errors.Join(errFlaky, drop(do()))
	case roll < m.failureRate:
		m.count["slow calls"]++
		pause = time.Duration(m.rng.IntN(20)) * time.Millisecond
	}
	m.mu.Unlock()
	if pause > 0 {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return do()
}

// drop discards the result of a call whose response is lost.
func drop(error) error { return nil }

func (m *flakyProvider) Create(ctx context.Context, in order.Intent) (order.Created, error) {
	ref := "moody_" + in.ID.String()
	return order.Created{Ref: ref, PayURL: "/moody/" + ref}, m.call(ctx, func() error {
		if m.payments[ref] == nil {
			m.payments[ref] = &flakyPayment{Status: order.Status{State: order.PaymentCreated, Amount: in.Amount,
				Currency: in.Currency}, order: in.Order, refunded: map[uuid.UUID]int64{}}
		}
		return nil
	})
}

func (m *flakyProvider) move(ctx context.Context, ref, to string, from ...string) error {
	return m.call(ctx, func() error {
		p := m.payments[ref]
		for _, f := range from {
			if p != nil && p.State == f {
				p.State = to
				return nil
			}
		}
		return fmt.Errorf("%w: %s is not in a state to become %s", order.ErrDeclined, ref, to)
	})
}

func (m *flakyProvider) Capture(ctx context.Context, ref string, _ int64) error {
	return m.move(ctx, ref, order.PaymentCaptured, order.PaymentAuthorized, order.PaymentCaptured)
}

func (m *flakyProvider) Void(ctx context.Context, ref string) error {
	return m.move(ctx, ref, order.PaymentVoided, order.PaymentCreated, order.PaymentAuthorized,
		order.PaymentVoided, order.PaymentFailed)
}

func (m *flakyProvider) Refund(ctx context.Context, ref string, id uuid.UUID, amount int64) error {
	return m.call(ctx, func() error {
		p := m.payments[ref]
		if p == nil || p.State != order.PaymentCaptured && p.State != order.PaymentRefunded {
			return fmt.Errorf("%w: nothing was captured of %s", order.ErrDeclined, ref)
		}
		p.refunded[id] = amount
		p.State = order.PaymentRefunded
		return nil
	})
}

func (m *flakyProvider) Status(ctx context.Context, ref string) (s order.Status, err error) {
	err = m.call(ctx, func() error {
		if p := m.payments[ref]; p != nil {
			s = p.Status
		}
		return nil
	})
	return s, err
}

// Verify parses a webhook without checking a signature.
func (*flakyProvider) Verify(body []byte, _ http.Header, _ time.Time) ([]order.Message, error) {
	var m order.Message
	if err := json.Unmarshal(body, &m); err != nil {
		return nil, order.ErrMessage
	}
	return []order.Message{m}, nil
}

// delivery is a pending webhook and the rounds in which its copies arrive.
type delivery struct {
	body   []byte
	rounds []int
}

// advanceBuyers lets each undecided buyer act or keep waiting, and returns the resulting webhooks.
func (m *flakyProvider) advanceBuyers(round int) (out []delivery) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for ref, p := range m.payments {
		if !p.visited || p.decided || p.State != order.PaymentCreated || m.rng.Float64() < 0.3 {
			continue
		}
		p.decided = true
		switch roll := m.rng.Float64(); {
		case roll < 0.15:
			m.count["buyers who abandoned the payment"]++
			continue
		case roll < 0.35:
			m.count["buyers who were declined"]++
			p.State = order.PaymentFailed
		case roll < 0.45:
			m.count["payments that were captured at once"]++
			p.State = order.PaymentCaptured
		default:
			m.count["payments that were authorised"]++
			p.State = order.PaymentAuthorized
		}
		body, _ := json.Marshal(order.Message{ID: ref + ":" + p.State, Ref: ref, Kind: p.State,
			Amount: p.Amount, Currency: p.Currency})
		out = append(out, delivery{body: body, rounds: m.deliveryRounds(round)})
	}
	return out
}

// deliveryRounds picks the rounds in which the copies of a webhook arrive.
func (m *flakyProvider) deliveryRounds(round int) []int {
	switch roll := m.rng.Float64(); {
	case roll < 0.2:
		m.count["lost webhooks"]++
		return nil
	case roll < 0.4:
		m.count["duplicated webhooks"]++
		return []int{round, round + m.rng.IntN(6)}
	case roll < 0.6:
		m.count["delayed webhooks"]++
		return []int{round + 1 + m.rng.IntN(12)}
	}
	return []int{round}
}

// setFaults sets the failure rate and whether the provider is unresponsive.
func (m *flakyProvider) setFaults(failureRate float64, silent bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.failureRate, m.unavailable = failureRate, silent
}

// markVisited marks a payment's page as visited by its buyer.
func (m *flakyProvider) markVisited(ref string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.payments[ref].visited = true
}

// countPayments returns the numbers of an order's captured and authorised payments.
func (m *flakyProvider) countPayments(id uuid.UUID) (captured, authorized int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range m.payments {
		if p.order != id {
			continue
		}
		switch p.State {
		case order.PaymentCaptured:
			captured++
		case order.PaymentAuthorized:
			authorized++
		}
	}
	return captured, authorized
}
