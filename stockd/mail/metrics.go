package mail

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

const (
	measureEvery = 15 * time.Second
	lateAfter    = time.Hour
	// outagesMax is the number of consecutive failures to reach the SMTP server after which the alarm is raised.
	outagesMax = 3
	// rejectionsMax is the number of consecutive rejected emails at which a server problem is assumed, rather than
	// mistyped addresses.
	rejectionsMax = 10
)

// metrics holds the outbox's Prometheus metrics.
type metrics struct {
	tries          *prometheus.CounterVec
	queued, oldest atomic.Int64 // the cluster's queue length, and the age of its oldest mail in seconds
}

func newMetrics(registry prometheus.Registerer) *metrics {
	factory := promauto.With(registry)
	w := &metrics{tries: factory.NewCounterVec(prometheus.CounterOpts{Name: "ticketrush_mail_tries_total",
		Help: "Delivery attempts, by kind of mail and resulting state."}, []string{"kind", "state"})}
	for _, kind := range Kinds {
		for _, state := range []string{Queued, Sent, Failed, Dropped} {
			w.tries.WithLabelValues(kind, state)
		}
	}
	factory.NewGaugeFunc(prometheus.GaugeOpts{Name: "ticketrush_mail_queued", Help: "Mails queued in the ledger."},
		func() float64 { return float64(w.queued.Load()) })
	factory.NewGaugeFunc(prometheus.GaugeOpts{Name: "ticketrush_mail_oldest_seconds",
		Help: "Age of the oldest queued mail."}, func() float64 { return float64(w.oldest.Load()) })
	return w
}

func (o *Outbox) updateBacklog(ctx context.Context) error {
	backlog, err := o.ledger.MailBacklog(ctx)
	if err == nil {
		o.queued.Store(backlog.Queued)
		o.oldest.Store(int64(backlog.OldestSeconds))
	}
	return err
}

// Alarm returns a description of the current delivery problem, or "" if there is none, and the age of the oldest queued
// mail. It may be called on a nil Outbox.
func (o *Outbox) Alarm() (text string, waited time.Duration) {
	if o == nil {
		return "", 0
	}
	switch waited = time.Duration(o.oldest.Load()) * time.Second; {
	case o.rejections.Load() >= rejectionsMax:
		return "The mail server refuses one mail after the other. See `stockd mail status`.", waited
	case o.queued.Load() == 0:
		return "", 0
	case o.outages.Load() >= outagesMax:
		text = "The mail server takes no mail."
	case waited > lateAfter:
		text = "Mail is more than an hour late."
	default:
		return "", waited
	}
	return fmt.Sprintf("%s Mails that wait: %d.", text, o.queued.Load()), waited
}
