package feed

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/ledger/db"
)

const (
	pollInterval   = 100 * time.Millisecond // between checks for new entries
	idleInterval   = time.Second            // the same while the feed is disabled, and after an error
	trimInterval   = time.Minute
	statusInterval = 5 * time.Second // between updates of the metrics
	sequenceBatch  = 2000
	trimBatch      = 5000
)

// Config holds the dependencies and settings of a Service.
type Config struct {
	Ledger *db.Queries
	// Enable enables the feed in the ledger, as any endpoint does. Without it, the ledger keeps its state.
	Enable    bool
	Endpoints []Endpoint
	Keep      time.Duration // the retention period of entries
	Now       func() time.Time
	Log       *slog.Logger
	Registry  prometheus.Registerer
}

// Service is a node's part in numbering, deleting and delivering entries.
type Service struct {
	cfg     Config
	metrics *metrics

	mu       sync.Mutex // guards the fields below
	enabled  bool
	head     int64
	advanced chan struct{} // closed and replaced when head changes
}

// Open returns a service, after it has enabled the feed and added the webhooks if cfg requires that.
func Open(ctx context.Context, cfg Config) (*Service, error) {
	if cfg.Enable || len(cfg.Endpoints) > 0 {
		var names []string
		for _, e := range cfg.Endpoints {
			names = append(names, e.Name)
		}
		if err := cfg.Ledger.FeedEnable(ctx, names); err != nil {
			return nil, err
		}
	}
	return &Service{cfg: cfg, metrics: newMetrics(cfg.Registry), advanced: make(chan struct{})}, nil
}

// Run runs the workers until ctx is cancelled.
func (s *Service) Run(ctx context.Context) {
	var workers sync.WaitGroup
	workers.Go(func() { s.repeat(ctx, "number entries", s.sequence) })
	workers.Go(func() { s.repeat(ctx, "delete old entries", s.trim) })
	workers.Go(func() { s.repeat(ctx, "read the status", s.observe) })
	for _, e := range s.cfg.Endpoints {
		d := newDispatcher(s, e)
		workers.Go(func() {
			defer d.client.CloseIdleConnections()
			s.repeat(ctx, "deliver to "+e.Name, d.step)
		})
	}
	workers.Wait()
}

// repeat calls step, which returns the delay before its next call. It logs the first of consecutive errors.
func (s *Service) repeat(ctx context.Context, task string, step func(context.Context) (time.Duration, error)) {
	for failing := false; ctx.Err() == nil; {
		delay, err := step(ctx)
		if err != nil {
			delay = idleInterval
			if !failing && ctx.Err() == nil {
				s.cfg.Log.Warn("a task of the feed failed; retrying", "task", task, "error", err)
			}
		}
		failing = err != nil
		select {
		case <-time.After(delay):
		case <-ctx.Done():
		}
	}
}

// sequence numbers staged changes, and wakes the readers that wait for an entry.
func (s *Service) sequence(ctx context.Context) (time.Duration, error) {
	state, err := s.cfg.Ledger.FeedHead(ctx)
	more := false
	if err == nil && state.Enabled && state.Staged {
		if more, err = s.cfg.Ledger.FeedSequence(ctx, sequenceBatch); err == nil {
			state, err = s.cfg.Ledger.FeedHead(ctx)
		}
	}
	if err != nil {
		return 0, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.enabled = state.Enabled; s.head != state.Head {
		close(s.advanced)
		s.head, s.advanced = state.Head, make(chan struct{})
	}
	switch {
	case more:
		return 0, nil
	case state.Enabled:
		return pollInterval, nil
	}
	return idleInterval, nil
}

// state returns what the node last read from the ledger, and a channel that is closed when head changes.
func (s *Service) state() (enabled bool, head int64, advanced <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.enabled, s.head, s.advanced
}

func (s *Service) trim(ctx context.Context) (time.Duration, error) {
	if enabled, _, _ := s.state(); !enabled {
		return idleInterval, nil
	}
	more, err := s.cfg.Ledger.FeedTrim(ctx, s.cfg.Now().Add(-s.cfg.Keep), trimBatch)
	if more {
		return pollInterval, err // leaves the lock to the sequencer in between
	}
	return trimInterval, err
}

// Read calls the function Read with the service's ledger.
func (s *Service) Read(ctx context.Context, q Query) (Page, error) { return Read(ctx, s.cfg.Ledger, q) }

// Await blocks until the feed has an entry after the cursor, and returns false if ctx ends first. It uses no database
// connection.
func (s *Service) Await(ctx context.Context, after Cursor) bool {
	for ctx.Err() == nil {
		_, head, advanced := s.state()
		if head > after.Seq {
			return true
		}
		select {
		case <-advanced:
		case <-ctx.Done():
		}
	}
	return false
}
