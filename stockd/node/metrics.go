package node

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"ticketrush/stockd/stock"
)

// metrics holds the node's Prometheus metrics. All labels have a fixed set of values.
type metrics struct {
	flush, batch, renewal prometheus.Histogram
	do                    *prometheus.HistogramVec
	waiting, oldest       prometheus.Gauge
	served                prometheus.Gauge
	misdirected, unknown  prometheus.Counter
	alarms                *prometheus.CounterVec
	deltas                prometheus.Counter
	granted, gathered     prometheus.Counter
}

var latencyBuckets = []float64{.0002, .0005, .001, .002, .003, .005, .0075, .01, .015, .025, .05, .1, .25, .5, 1, 2.5}

func newMetrics(reg prometheus.Registerer, n *Node) *metrics {
	auto := promauto.With(reg)
	histogram := func(name, help string, buckets []float64) prometheus.Histogram {
		return auto.NewHistogram(prometheus.HistogramOpts{Namespace: "stockd", Name: name,
			Help: help, Buckets: buckets})
	}
	gauge := func(name, help string) prometheus.Gauge {
		return auto.NewGauge(prometheus.GaugeOpts{Namespace: "stockd", Name: name, Help: help})
	}
	counter := func(name, help string) prometheus.Counter {
		return auto.NewCounter(prometheus.CounterOpts{Namespace: "stockd", Name: name, Help: help})
	}
	auto.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "stockd", Name: "members",
		Help: "Live nodes, as seen by this node."},
		func() float64 { return float64(len(n.routes.ids())) })
	auto.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "stockd", Name: "ledger_halted",
		Help: "1 while sales are halted because the ledger has lost commits; run stockd restored --lost."},
		func() float64 {
			if n.LedgerHalt() != nil {
				return 1
			}
			return 0
		})
	auto.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "stockd", Name: "ledger_reachable",
		Help: "1 while the ledger confirms this node's session. At 0, the node grants no holds."},
		func() float64 {
			if n.Promising() {
				return 1
			}
			return 0
		})
	m := &metrics{
		flush: histogram("flush_seconds", "Duration of a flush, measured at the node.", latencyBuckets),
		batch: histogram("flush_operations", "Operations per flush.", []float64{1, 2, 4, 8, 16, 32, 64, 128}),
		renewal: histogram("session_renewal_seconds",
			"Duration of a session renewal; as it nears session_ttl, the node stops confirming holds.", latencyBuckets),
		do: auto.NewHistogramVec(prometheus.HistogramOpts{
			Namespace: "stockd", Name: "command_seconds", Help: "Duration of a command, including forwarding and commit, by " +
				"result.",
			Buckets: latencyBuckets,
		}, []string{"result"}),
		waiting: gauge("requests_waiting", "Requests waiting for a response from this node's core."),
		oldest: gauge("request_oldest_seconds",
			"Age of the oldest request queued at this owner; requests are rejected at queue_wait."),
		served: gauge("partitions_served", "Partitions that this node serves."),
		misdirected: counter("misdirected_total",
			"Commands received by, or forwarded to, a node that does not own their partition."),
		unknown: counter("flush_unknown_total", "Flushes that were retried because their outcome was unknown."),
		alarms: auto.NewCounterVec(prometheus.CounterOpts{Namespace: "stockd", Name: "alarms_total",
			Help: "Alarms that need an operator's attention, by kind."}, []string{"kind"}),
		deltas: counter("availability_deltas_total", "Segment availability changes merged by this node."),
		granted: counter("area_places_moved_total",
			"Units that this node transferred between segments of an area."),
		gathered: counter("area_gatherings_total",
			"Consolidations of an area's free units into its primary segment, for holds that no single segment could satisfy."),
	}
	for _, kind := range []string{"constraint", "load", "panic", "reset", "silent-witness"} {
		m.alarms.WithLabelValues(kind) // starts at 0, so that the first alarm is an increase
	}
	return m
}

func resultOf(answer stock.Answer, err error) string {
	switch {
	case err != nil:
		return "error"
	case answer.Code == stock.CodeOK:
		return "ok"
	case answer.Code == stock.CodeReplay:
		return "replay"
	}
	return "refused"
}
