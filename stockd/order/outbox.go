package order

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/order/steps"
)

// Limits of the outbox worker. A job's lease must outlast its timeout. After callAttemptsMax attempts, which take about
// 40 minutes, the job is marked dead and left to an operator.
const (
	callConcurrency = 8
	callTimeout     = 10 * time.Second
	callLease       = 3 * callTimeout
	callAttemptsMax = 12
	callBackoffMax  = 10 * time.Minute
)

// wakeOutbox wakes the outbox worker without blocking.
func (s *Service) wakeOutbox() {
	select {
	case s.calls <- struct{}{}:
	default: // a wake-up is already pending
	}
}

// runOutbox runs due jobs on every tick and wake-up until ctx is cancelled.
func (s *Service) runOutbox(ctx context.Context) {
	tick := time.NewTicker(s.config.Every)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-s.calls:
		case <-ctx.Done():
			return
		}
		if err := s.drainOutbox(ctx); err != nil && ctx.Err() == nil {
			s.log.Warn("some outbox jobs failed; will retry", "error", err)
		}
	}
}

// drainOutbox leases and runs due jobs in batches until none are left or a batch fails.
func (s *Service) drainOutbox(ctx context.Context) error {
	now := s.config.Now()
	jobs, err := s.ledger.OutboxTake(ctx, now.Add(callLease), now, callConcurrency)
	for len(jobs) > 0 && err == nil {
		var g group
		for _, job := range jobs {
			g.run(func() error { return s.runJob(ctx, job) })
		}
		if err = g.wait(); err != nil {
			break
		}
		jobs, err = s.ledger.OutboxTake(ctx, now.Add(callLease), now, callConcurrency)
	}
	return err
}

// runJob runs one outbox job and records its outcome.
func (s *Service) runJob(ctx context.Context, job ledger.OutboxJob) error {
	err := s.dispatchJob(ctx, job)
	now := s.config.Now()
	if err == nil {
		return s.ledger.OutboxDone(ctx, now, job.ID, job.Payload)
	}
	if errors.Is(err, steps.ErrRefundRejected) {
		return s.rejectRefund(ctx, job, err)
	}
	if job.Attempts >= callAttemptsMax && !errors.Is(err, ErrLimited) {
		s.metrics.dead.Inc()
		s.log.Error("an outbox job exhausted its attempts; inspect it in ledger.outbox", "id", job.ID,
			"topic", job.Topic, "error", err)
	}
	again := backoff(job.Attempts)
	var later interface{ RetryAfter() time.Duration }
	if errors.As(err, &later) { // honour the provider's Retry-After
		again = max(again, min(later.RetryAfter(), callBackoffMax))
	}
	if errors.Is(err, ErrLimited) { // rate limiting does not count as an attempt, so the job never becomes dead
		return errors.Join(err, s.ledger.OutboxPutOff(ctx, err.Error(), now.Add(again), job.ID))
	}
	return errors.Join(err, s.ledger.OutboxFailed(ctx, err.Error(), now.Add(again), callAttemptsMax, now, job.ID))
}

// updateOutboxMetrics sets the gauges for waiting and dead jobs.
func (s *Service) updateOutboxMetrics(ctx context.Context) error {
	calls, err := s.ledger.OutboxCount(ctx)
	if err != nil {
		return err
	}
	s.metrics.calls.WithLabelValues("waiting").Set(float64(calls.Waiting))
	s.metrics.calls.WithLabelValues("dead").Set(float64(calls.Dead))
	return nil
}

// backoff returns the delay after a number of failed attempts. It grows exponentially, with jitter so that jobs that
// failed together are not retried together.
func backoff(attempts int32) time.Duration {
	d := min(callBackoffMax, time.Second<<min(attempts, 20))
	return d/2 + rand.N(d/2)
}

// dispatchJob passes an outbox job to the handler of its topic.
func (s *Service) dispatchJob(ctx context.Context, job ledger.OutboxJob) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	switch job.Topic {
	case steps.TopicVoid, steps.TopicRefund, steps.TopicOrphan, steps.TopicUnsell:
		var back steps.Reversal
		if err := json.Unmarshal(job.Payload, &back); err != nil {
			return err
		}
		if job.Topic == steps.TopicOrphan {
			if err := s.checkOrphan(ctx, &back); err != nil {
				return err
			}
		}
		return s.steps.GiveBack(ctx, job.Topic, &back)
	}
	name, _, _ := strings.Cut(job.Topic, "-")
	if p, ok := s.providers[name].(Deferring); ok {
		return p.Deferred(ctx, job.Topic, job.Payload, s.config.Now())
	}
	return fmt.Errorf("no handler for the outbox topic %q; if it belongs to a payment provider, enable that provider",
		job.Topic)
}

func (s *Service) provider(name string) (Provider, error) {
	switch name {
	case steps.Free:
		return freeProvider{}, nil
	case Desk:
		return boxOfficeProvider{}, nil
	}
	if p, ok := s.providers[name]; ok {
		return p, nil
	}
	return nil, fmt.Errorf("the provider %q is no longer configured", name)
}

// group runs up to callConcurrency functions concurrently and joins their errors.
type group struct {
	wg    sync.WaitGroup
	slots chan struct{}
	mu    sync.Mutex
	errs  error
}

func (g *group) run(f func() error) {
	if g.slots == nil {
		g.slots = make(chan struct{}, callConcurrency)
	}
	g.slots <- struct{}{}
	g.wg.Go(func() {
		err := f()
		<-g.slots
		g.mu.Lock()
		g.errs = errors.Join(g.errs, err)
		g.mu.Unlock()
	})
}

func (g *group) wait() error {
	g.wg.Wait()
	return g.errs
}
