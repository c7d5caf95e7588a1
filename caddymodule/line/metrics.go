package line

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"ticketrush/internal/roommetrics"
	"ticketrush/room"
)

// Metrics holds the edge's collectors. They are created once per process and registered with each configuration's
// registry, so that counters survive reloads. Label values are only configured room names and constants.
var Metrics = prometheus.NewRegistry()

var visitorMetrics = roommetrics.New(Metrics)

var metrics = struct {
	storeErrors, syncErrors, turnsEnded    *prometheus.CounterVec
	inside, maxActive, waiting, rate, show *prometheus.GaugeVec
	drawWaits, ownerReachable, standby     *prometheus.GaugeVec
	clockBound, siteP99, open              *prometheus.GaugeVec
	storeSeconds                           *prometheus.HistogramVec
}{
	storeErrors: Counter("ticketrush_room_store_errors_total",
		"Room batches that could not be stored. Admission stops while this rises.", "room"),
	syncErrors: Counter("ticketrush_room_sync_errors_total",
		"Failed syncs with the room's owner. Admission stops while this rises.", "room"),
	turnsEnded: Counter("ticketrush_room_turns_ended_total",
		"Places that moved to the end of the queue after their turn expired.", "room"),
	ownerReachable: gauge("ticketrush_room_owner_reachable",
		"1 if this edge's last sync with the room's owner succeeded. At 0, the edge admits no visitors.", "room"),
	standby: gauge("ticketrush_room_standby",
		"1 while this edge waits for the room's storage lock, as a standby edge does.", "room"),
	clockBound: gauge("ticketrush_room_clock_bound_seconds",
		"Maximum error of this edge's estimate of the owner's clock, which limits the accuracy of arrival order.", "room"),
	open: gauge("ticketrush_filter_open", "Places issued in the last ten minutes that are not settled yet.", "room"),
	siteP99: gauge("ticketrush_room_site_p99_seconds",
		"99th percentile of the site's response time over 5 s; 0 with too few samples or without the latency option.",
		"room"),
	inside:    gauge("ticketrush_room_inside", "Occupied slots.", "room"),
	maxActive: gauge("ticketrush_room_max_active", "Total slots.", "room"),
	waiting: gauge("ticketrush_room_waiting",
		"Places behind the frontier, including abandoned ones.", "room"),
	rate: gauge("ticketrush_room_rate", "Allowed admissions per second.", "room"),
	drawWaits: gauge("ticketrush_room_draw_waits",
		"1 while the lobby's draw waits for its beacon, which blocks admission.",
		"room"),
	show: gauge("ticketrush_room_show_ratio", "Share of called visitors who claim a pass.", "room"),
	storeSeconds: promauto.With(Metrics).NewHistogramVec(prometheus.HistogramOpts{
		Name: "ticketrush_room_store_seconds", Help: "Time to store one batch of the room's journal.",
		Buckets: prometheus.ExponentialBuckets(0.0005, 2, 12),
	}, []string{"room"}),
}

// Counter creates a counter in Metrics.
func Counter(name, help string, labels ...string) *prometheus.CounterVec {
	return promauto.With(Metrics).NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
}

func gauge(name, help string, labels ...string) *prometheus.GaugeVec {
	return promauto.With(Metrics).NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, labels)
}

// gauges returns the gauges of a room's state. Only the owner exports them, so that a sum over all edges and nodes
// counts each room once.
func gauges() []*prometheus.GaugeVec {
	return []*prometheus.GaugeVec{metrics.inside, metrics.maxActive, metrics.waiting, metrics.rate,
		metrics.show, metrics.drawWaits}
}

// updateGauges exports the state of a locally owned room. The caller holds the lock.
func (k *Room) updateGauges(d *room.Document) {
	if !k.owner.isLocal() {
		return
	}
	waits := 0.0
	if drawWaits(k.owner) != "" {
		waits = 1
	}
	for i, v := range []float64{float64(d.Inside), float64(d.MaxActive), float64(d.Waiting), d.Rate, d.ShowRate, waits} {
		gauges()[i].WithLabelValues(k.Name).Set(v)
	}
	if d.TurnsEnded < k.turnsEnded {
		k.turnsEnded = 0 // a new owner restarts the count
	}
	metrics.turnsEnded.WithLabelValues(k.Name).Add(float64(d.TurnsEnded - k.turnsEnded))
	k.turnsEnded = d.TurnsEnded
}

// deleteGauges removes the series that updateGauges has set.
func (k *Room) deleteGauges() {
	for _, g := range gauges() {
		g.DeleteLabelValues(k.Name)
	}
}

// updateSyncMetrics exports the result of a sync. The caller holds the lock.
func (k *Room) updateSyncMetrics(err error, now time.Time) {
	reachable, standby := 1.0, 0.0
	if err != nil {
		reachable = 0
	}
	if l, here := k.owner.(*local); here && l.standby.Load() {
		standby = 1
	}
	metrics.standby.WithLabelValues(k.Name).Set(standby)
	metrics.ownerReachable.WithLabelValues(k.Name).Set(reachable)
	metrics.syncErrors.WithLabelValues(k.Name).Add(1 - reachable)
	metrics.clockBound.WithLabelValues(k.Name).Set(k.edge.Bound(now) / 1000)
}

// deleteAllGauges removes the gauges of a stopped room, whose last values would otherwise keep an alert firing.
func (k *Room) deleteAllGauges() {
	k.deleteGauges()
	for _, g := range []*prometheus.GaugeVec{
		metrics.ownerReachable, metrics.standby, metrics.clockBound, metrics.siteP99, metrics.open,
	} {
		g.DeleteLabelValues(k.Name)
	}
}
