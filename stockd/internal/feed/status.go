package feed

import (
	"context"
	"encoding/json"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/ledger/db"
)

// Status describes the feed and its webhooks.
type Status struct {
	Enabled  bool            `json:"enabled"`
	Entries  int64           `json:"entries"`
	Oldest   time.Time       `json:"oldest,omitzero"`
	Lag      float64         `json:"lag_s"` // the age of the oldest change that has no number yet
	Webhooks []WebhookStatus `json:"webhooks"`
}

// WebhookStatus describes the progress of a webhook.
type WebhookStatus struct {
	Name        string    `json:"name"`
	Pending     int64     `json:"pending"` // includes Retrying
	Retrying    int64     `json:"retrying"`
	Missed      int64     `json:"missed"` // deleted before their delivery
	Lag         float64   `json:"lag_s"`  // the age of the oldest pending entry
	DeliveredAt time.Time `json:"delivered_at,omitzero"`
	FailedAt    time.Time `json:"failed_at,omitzero"`
	LastError   string    `json:"last_error,omitempty"`
}

// ReadStatus returns the status that the ledger has recorded.
func ReadStatus(ctx context.Context, ledger *db.Queries) (Status, error) {
	var status Status
	text, err := ledger.FeedStatus(ctx)
	if err == nil {
		err = json.Unmarshal(text, &status)
	}
	return status, err
}

type metrics struct {
	feedLag              prometheus.Gauge
	pending, lag, missed *prometheus.GaugeVec
	requests             *prometheus.CounterVec
}

func newMetrics(registry prometheus.Registerer) *metrics {
	m := &metrics{
		feedLag: prometheus.NewGauge(prometheus.GaugeOpts{Name: "stockd_feed_lag_seconds",
			Help: "Age of the oldest committed change that is not in the feed yet."}),
		pending: prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "stockd_feed_webhook_pending",
			Help: "Feed entries that a webhook's receiver has not accepted yet. All nodes report the same value."},
			[]string{"webhook"}),
		lag: prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "stockd_feed_webhook_lag_seconds",
			Help: "Age of a webhook's oldest pending entry. All nodes report the same value."}, []string{"webhook"}),
		missed: prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "stockd_feed_webhook_missed",
			Help: "Entries that reached keep_feed before their delivery. All nodes report the same value."},
			[]string{"webhook"}),
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "stockd_feed_webhook_requests_total",
			Help: "Webhook requests of this node, by result: delivered or failed."}, []string{"webhook", "result"}),
	}
	registry.MustRegister(m.feedLag, m.pending, m.lag, m.missed, m.requests)
	return m
}

// observe updates the gauges. A scrape therefore never waits for the ledger.
func (s *Service) observe(ctx context.Context) (time.Duration, error) {
	if enabled, _, _ := s.state(); !enabled {
		return idleInterval, nil
	}
	status, err := ReadStatus(ctx, s.cfg.Ledger)
	if err != nil {
		return 0, err
	}
	s.metrics.feedLag.Set(status.Lag)
	for _, e := range s.cfg.Endpoints {
		for _, w := range status.Webhooks {
			if w.Name == e.Name {
				s.metrics.pending.WithLabelValues(w.Name).Set(float64(w.Pending))
				s.metrics.lag.WithLabelValues(w.Name).Set(w.Lag)
				s.metrics.missed.WithLabelValues(w.Name).Set(float64(w.Missed))
			}
		}
	}
	return statusInterval, nil
}
