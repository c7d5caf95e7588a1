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
	// outagesMax is how many tries in a row may find no server before that is an alarm.
	outagesMax = 3
	// refusedMax is how many mails in a row the server may refuse before that is more than typing mistakes.
	refusedMax = 10
)

// watch is what ops see of the outbox.
type watch struct {
	tries          *prometheus.CounterVec
	queued, oldest atomic.Int64 // mails of all nodes, and the age of the oldest in seconds
}

func newWatch(registry prometheus.Registerer) *watch {
	metrics := promauto.With(registry)
	w := &watch{tries: metrics.NewCounterVec(prometheus.CounterOpts{Name: "ticketrush_mail_tries_total",
		Help: "Tries to send a mail, by the state that they left it in."}, []string{"kind", "state"})}
	for _, kind := range Kinds {
		for _, state := range []string{Queued, Sent, Failed, Dropped} {
			w.tries.WithLabelValues(kind, state)
		}
	}
	metrics.NewGaugeFunc(prometheus.GaugeOpts{Name: "ticketrush_mail_queued", Help: "Mails that wait in the ledger."},
		func() float64 { return float64(w.queued.Load()) })
	metrics.NewGaugeFunc(prometheus.GaugeOpts{Name: "ticketrush_mail_oldest_seconds",
		Help: "How long the oldest mail has waited."}, func() float64 { return float64(w.oldest.Load()) })
	return w
}

func (o *Outbox) measure(ctx context.Context) error {
	backlog, err := o.config.Ledger.MailBacklog(ctx)
	if err == nil {
		o.queued.Store(backlog.Queued)
		o.oldest.Store(int64(backlog.OldestSeconds))
	}
	return err
}

// Alarm says what is wrong, or "", and how long the oldest mail has waited. A nil Outbox has no alarm.
func (o *Outbox) Alarm() (text string, waited time.Duration) {
	if o == nil {
		return "", 0
	}
	switch waited = time.Duration(o.oldest.Load()) * time.Second; {
	case o.refused.Load() >= refusedMax:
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
