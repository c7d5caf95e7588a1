package rooms

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// metrics are those of the rooms that this node owns. Labels are room names, which operators enter, and fixed
// words.
type metrics struct {
	rooms *Rooms

	syncs, calls, restarts, storeErrors *prometheus.CounterVec
	store                               *prometheus.HistogramVec
}

func desc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("ticketrush_room_"+name, help, labels, nil)
}

var (
	ownedDesc     = desc("owned", "Rooms that this node owns: 1 while it decides, 0 while it does not.", "room")
	edgesDesc     = desc("edges", "Edges that have synced within ten seconds.", "room")
	insideDesc    = desc("inside", "Slots taken.", "room")
	maxActiveDesc = desc("max_active", "Slots in all.", "room")
	waitingDesc   = desc("waiting", "Places behind the frontier, also those whose visitors have gone.", "room")
	rateDesc      = desc("rate", "Passes per second that the room allows.", "room")
	showDesc      = desc("show_ratio", "Share of called people who come.", "room")
	grantedDesc   = desc("granted", "Passes issued in this edition.", "room")
	turnsDesc     = desc("turns_ended_total", "Places that went back to the end of the line after their turn.", "room")
	drawDesc      = desc("draw_waits",
		"1 while the draw of the lobby waits for its beacon's value: nobody is let in; the room's description says why.",
		"room")
	strainDesc = desc("strain", "Load of this node, 0 to 1; from 0.8 on rooms with an automatic rate let fewer people in.")
)

func newMetrics(reg prometheus.Registerer, r *Rooms) *metrics {
	auto := promauto.With(reg)
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return auto.NewCounterVec(prometheus.CounterOpts{Name: "ticketrush_room_" + name, Help: help}, labels)
	}
	m := &metrics{
		rooms: r,
		syncs: counter("syncs_total", "Syncs of edges, by result.", "room", "result"),
		calls: counter("calls_total", "Calls of edges and operators, without syncs, by result.",
			"room", "call", "result"),
		restarts: counter("restarts_total", "Restarts of a room's owner after an error; the log has the cause.",
			"room"),
		storeErrors: counter("store_errors_total",
			"Failed attempts to store a batch; while this grows nobody is let in.", "room"),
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
