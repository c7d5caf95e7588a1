package rooms

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"ticketrush/internal/roommetrics"
)

// metrics holds the Prometheus metrics of this node's rooms. Label values are fixed, except for room names, which
// operators choose.
type metrics struct {
	rooms    *Rooms
	visitors *roommetrics.Metrics

	syncs, calls, restarts, storeErrors *prometheus.CounterVec
	store                               *prometheus.HistogramVec
}

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("ticketrush_room_"+name, help, labels, nil)
}

var (
	ownedDesc     = desc("owned", "1 for each room on this node that is ready to serve, 0 for each that is not.", "room")
	edgesDesc     = desc("edges", "Edges that have synced in the last ten seconds.", "room")
	insideDesc    = desc("inside", "Slots in use.", "room")
	maxActiveDesc = desc("max_active", "Total number of slots.", "room")
	waitingDesc   = desc("waiting", "Places behind the frontier, including abandoned ones.", "room")
	rateDesc      = desc("rate", "Passes per second that the room allows.", "room")
	showDesc      = desc("show_ratio", "Fraction of visitors who claim their pass when the frontier reaches them.", "room")
	grantedDesc   = desc("granted", "Passes issued in this edition.", "room")
	turnsDesc     = desc("turns_ended_total", "Places that returned to the end of the queue after their turn.", "room")
	drawDesc      = desc("draw_waits",
		"1 while the lobby's draw waits for its beacon value and admission is blocked; the room's status has the reason.",
		"room")
	strainDesc = desc("strain",
		"Load of this node, from 0 to 1; from 0.8, rooms with an automatic rate admit fewer visitors.")
)

func newMetrics(reg prometheus.Registerer, r *Rooms) *metrics {
	auto := promauto.With(reg)
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return auto.NewCounterVec(prometheus.CounterOpts{Name: "ticketrush_room_" + name, Help: help}, labels)
	}
	m := &metrics{
		rooms: r, visitors: roommetrics.New(reg),
		syncs: counter("syncs_total", "Syncs from edges, by result.", "room", "result"),
		calls: counter("calls_total", "Calls from edges and operators, excluding syncs, by result.",
			"room", "call", "result"),
		restarts: counter("restarts_total", "Restarts of a room after an error; the log has the cause.",
			"room"),
		storeErrors: counter("store_errors_total",
			"Failed attempts to store a batch; no visitors are admitted while this grows.", "room"),
		store: auto.NewHistogramVec(prometheus.HistogramOpts{
			Name: "ticketrush_room_store_seconds", Help: "Time to store one batch of the room's log.",
			Buckets: prometheus.ExponentialBuckets(0.0005, 2, 12),
		}, []string{"room"}),
	}
	if reg != nil {
		reg.MustRegister(m)
	}
	return m
}

// initRoom creates a room's error counters at zero, so that the first error is an increase.
func (m *metrics) initRoom(name string) {
	m.restarts.WithLabelValues(name)
	m.storeErrors.WithLabelValues(name)
}

func (m *metrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		ownedDesc, edgesDesc, insideDesc, maxActiveDesc, waitingDesc, rateDesc, showDesc, grantedDesc,
		turnsDesc, drawDesc, strainDesc,
	} {
		to <- d
	}
}

func (m *metrics) Collect(to chan<- prometheus.Metric) {
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	gauge(strainDesc, m.rooms.strain())
	for _, t := range m.rooms.localRunners() {
		s := t.state()
		owned := 1.0
		if s.NotReady != "" {
			owned = 0
		}
		gauge(ownedDesc, owned, s.Room)
		gauge(edgesDesc, float64(len(s.Edges)), s.Room)
		gauge(insideDesc, float64(s.Inside), s.Room)
		gauge(maxActiveDesc, float64(s.MaxActive), s.Room)
		gauge(waitingDesc, float64(s.Waiting), s.Room)
		gauge(rateDesc, s.Rate, s.Room)
		gauge(showDesc, s.ShowRate, s.Room)
		gauge(grantedDesc, float64(s.Granted), s.Room)
		to <- prometheus.MustNewConstMetric(turnsDesc, prometheus.CounterValue, float64(s.TurnsEnded), s.Room)
		waits := 0.0
		if s.DrawWaits != "" {
			waits = 1
		}
		gauge(drawDesc, waits, s.Room)
	}
}
