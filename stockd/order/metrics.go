package order

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// metrics holds the service's Prometheus metrics.
type metrics struct {
	decided        *prometheus.CounterVec // payment events, by outcome
	decidedRefunds prometheus.Counter
	late           *prometheus.CounterVec // late payments, by outcome
	issued         prometheus.Counter
	voided         prometheus.Counter
	refunded       prometheus.Counter
	stuck          prometheus.Counter
	ended          *prometheus.CounterVec // rows removed by retention, by kind
	invoiced       prometheus.Counter
	dead           prometheus.Counter
	calls          *prometheus.GaugeVec // unfinished outbox jobs, by state
}

func newMetrics(reg prometheus.Registerer) *metrics {
	auto := promauto.With(reg)
	counter := func(name, help string) prometheus.Counter {
		return auto.NewCounter(prometheus.CounterOpts{Name: "ticketrush_order_" + name, Help: help})
	}
	counters := func(name, label, help string) *prometheus.CounterVec {
		return auto.NewCounterVec(prometheus.CounterOpts{Name: "ticketrush_" + name, Help: help}, []string{label})
	}
	return &metrics{
		decided: counters("order_decisions_total", "outcome", "Payment events from providers, by outcome."),
		issued:  counter("issued_total", "Orders whose tickets were issued by this node."),
		voided:  counter("voided_total", "Payments that were voided because they paid for no order."),
		late: counters("order_late_total", "outcome",
			"Payments that arrived after their order had ended, by outcome: placed, offered or returned."),
		decidedRefunds: counter("refunds_decided_total", "Full and partial refunds that were committed."),
		refunded:       counter("refunded_total", "Refunds sent to payment providers."),
		stuck: counter("stuck_total",
			"Orders whose provider was unresponsive at the payment deadline. Alert on this."),
		invoiced: counter("invoiced_total", "Invoices and credit notes that this node created in the background."),
		dead:     counter("outbox_dead_total", "Outbox jobs that failed permanently and need an operator."),
		calls: auto.NewGaugeVec(prometheus.GaugeOpts{Name: "ticketrush_order_outbox_calls",
			Help: "Unfinished outbox jobs in the cluster, by state: waiting or dead. Alert on dead jobs."}, []string{"state"}),
		ended: counters("retention_ended_total", "kind",
			"Rows that this node deleted or anonymised after their retention period, by kind."),
	}
}
