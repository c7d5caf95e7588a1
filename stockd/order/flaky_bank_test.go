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

var errFlaky = errors.New("the bank answers 500")

// flakyProvider is a provider whose calls may be slow, time out, or fail before or after taking effect. Its webhooks
// may be lost, duplicated or delayed. Its own records are always correct.
type flakyProvider struct {
	mu          sync.Mutex
	rng         *rand.Rand
	book        map[string]*flakyPayment
	failureRate float64 // fraction of calls that fail
	silent      bool
	count       map[string]int // statistics for the test log
}

type flakyPayment struct {
	order.Status
	order    uuid.UUID
	refunded map[uuid.UUID]int64
	sent     bool // a buyer was redirected to its page; if the Create response was lost, it cannot be paid
	decided  bool // the buyer has acted; the result may still be pending
}

func newFlakyProvider(seed uint64) *flakyProvider {
	return &flakyProvider{rng: rand.New(rand.NewPCG(seed, 1)), book: map[string]*flakyPayment{}, count: map[string]int{}}
}

func (*flakyProvider) Name() string { return flakyName }

// call runs do with random fault injection: it may skip do, or run it and still return an error.
func (m *flakyProvider) call(ctx context.Context, do func() error) error {
	m.mu.Lock()
	mood, pause := m.rng.Float64(), time.Duration(0)
	switch {
	case m.silent:
		m.count["calls without an answer"]++
		m.mu.Unlock()
		return errUnavailable
	case mood < m.failureRate*0.35:
		m.count["calls that failed"]++
		m.mu.Unlock()
		return errFlaky
	case mood < m.failureRate*0.7:
		m.count["calls that were done and said to have failed"]++
		defer m.mu.Unlock()
		return errors.Join(errFlaky, drop(do()))
	case mood < m.failureRate:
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
		if m.book[ref] == nil {
			m.book[ref] = &flakyPayment{Status: order.Status{State: order.PaymentCreated, Amount: in.Amount,
				Currency: in.Currency}, order: in.Order, refunded: map[uuid.UUID]int64{}}
		}
		return nil
	})
}

func (m *flakyProvider) move(ctx context.Context, ref, to string, from ...string) error {
	return m.call(ctx, func() error {
		p := m.book[ref]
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
		p := m.book[ref]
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
		if p := m.book[ref]; p != nil {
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
	for ref, p := range m.book {
		if !p.sent || p.decided || p.State != order.PaymentCreated || m.rng.Float64() < 0.3 {
			continue
		}
		p.decided = true
		switch mood := m.rng.Float64(); {
		case mood < 0.15:
			m.count["buyers who went away"]++
			continue
		case mood < 0.35:
			m.count["buyers who were declined"]++
			p.State = order.PaymentFailed
		case mood < 0.45:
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
	switch mood := m.rng.Float64(); {
	case mood < 0.2:
		m.count["messages that were lost"]++
		return nil
	case mood < 0.4:
		m.count["messages that came twice"]++
		return []int{round, round + m.rng.IntN(6)}
	case mood < 0.6:
		m.count["messages that came late"]++
		return []int{round + 1 + m.rng.IntN(12)}
	}
	return []int{round}
}

// setFaults sets the failure rate and whether the provider is unresponsive.
func (m *flakyProvider) setFaults(trouble float64, silent bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.failureRate, m.silent = trouble, silent
}

// send marks a payment's page as visited by its buyer.
func (m *flakyProvider) send(ref string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.book[ref].sent = true
}

// held counts an order's payments that are captured, and those that can still be captured.
func (m *flakyProvider) held(id uuid.UUID) (captured, loose int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range m.book {
		if p.order != id {
			continue
		}
		switch p.State {
		case order.PaymentCaptured:
			captured++
		case order.PaymentAuthorized:
			loose++
		}
	}
	return captured, loose
}
