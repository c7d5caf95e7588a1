// Package roommetrics exports the visitor statistics of waiting rooms to Prometheus. Edges and nodes share it, so that
// a room has the same metrics whichever of them owns it.
package roommetrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"ticketrush/room"
)

// Metrics holds the collectors of one process. All labels but the room's name have a fixed set of values.
type Metrics struct {
	admissions, called, abandoned *prometheus.CounterVec
	wait, stay                    *prometheus.HistogramVec
}

// New creates the collectors in a registry, which may be nil.
func New(registry prometheus.Registerer) *Metrics {
	factory := promauto.With(registry)
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return factory.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
	}
	duration := func(name, help string, labels ...string) *prometheus.HistogramVec {
		return factory.NewHistogramVec(prometheus.HistogramOpts{Name: name, Help: help, Buckets: []float64{
			1, 2, 5, 10, 20, 30, 60, 120, 180, 300, 450, 600, 900, 1200, 1800, 2700, 3600, 5400, 7200, 14400, 28800,
		}}, labels)
	}
	return &Metrics{
		admissions: counter("ticketrush_room_admissions_total",
			"Admissions: from the queue, by access code, direct (without queueing), or the return of an admitted place.",
			"room", "via"),
		called: counter("ticketrush_room_called_total", "Places that the frontier has passed.", "room"),
		abandoned: counter("ticketrush_room_abandoned_total",
			"Called places whose visitors did not claim a pass within 30 s. They can still claim later.", "room"),
		wait: duration("ticketrush_room_wait_seconds",
			"Time from joining, or from the opening if later, to an admission from the queue, by lane: main or slow.",
			"room", "lane"),
		stay: duration("ticketrush_room_stay_seconds",
			"Time from an admission to the end of its last pass, by end: left (also released or banned) or expired.",
			"room", "end"),
	}
}

// Observer returns the observer of a room. It creates all of the room's series at zero, because Prometheus sees no
// increase in the first sample of a series.
func (m *Metrics) Observer(name string) room.Observer {
	via := func(label string) prometheus.Counter { return m.admissions.WithLabelValues(name, label) }
	return &observer{
		admissions: []prometheus.Counter{
			room.ViaQueue: via("queue"), room.ViaCode: via("code"), room.ViaDirect: via("direct"),
			room.ViaReturn: via("return"),
		},
		wait: []prometheus.Observer{
			room.GroupMain: m.wait.WithLabelValues(name, "main"), room.GroupSlow: m.wait.WithLabelValues(name, "slow"),
		},
		left: m.stay.WithLabelValues(name, "left"), expired: m.stay.WithLabelValues(name, "expired"),
		called: m.called.WithLabelValues(name), abandoned: m.abandoned.WithLabelValues(name),
	}
}

// observer holds one room's series, so that an event needs no label lookup.
type observer struct {
	admissions        []prometheus.Counter  // by room.Via
	wait              []prometheus.Observer // by room.Group
	left, expired     prometheus.Observer
	called, abandoned prometheus.Counter
}

func (o *observer) Admitted(via room.Via) { o.admissions[via].Inc() }

func (o *observer) Waited(g room.Group, wait time.Duration) { o.wait[g].Observe(wait.Seconds()) }

func (o *observer) Stayed(stay time.Duration, left bool) {
	if left {
		o.left.Observe(stay.Seconds())
	} else {
		o.expired.Observe(stay.Seconds())
	}
}

func (o *observer) Called(places uint64) { o.called.Add(float64(places)) }

func (o *observer) Abandoned(places uint64) { o.abandoned.Add(float64(places)) }
