package api

import (
	"context"
	"math"
	"net/http"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/stockd/api/shed"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
)

// gating is how the requests of a route are let in.
type gating struct {
	class shed.Class
	open  bool // past the gate: what watches a node must see it most when it is full
	read  bool // counts against the limit of reads
	flows bool // its answer lasts as long as data flows: only single writes are bounded, by guard
	dry   bool // its handler knows dry runs
}

var (
	openly  = gating{open: true}
	browse  = gating{class: shed.Browse, read: true}
	hold    = gating{class: shed.Hold}
	look    = gating{class: shed.Look, read: true}
	buy     = gating{class: shed.Buy}
	operate = gating{class: shed.Operate}
	export  = gating{class: shed.Operate, flows: true}
)

// admitAndServe runs a request of a route when the gate lets it in. Its place is free again as soon as its answer
// begins: how fast a client reads is not the others' business, and streams last for hours.
func (s *server) admitAndServe(rt route, w *recorder, r *http.Request) error {
	if rt.open {
		return rt.serve(w, r)
	}
	if err := rt.checkDryRun(r); err != nil {
		return err
	}
	if rt.class == shed.Hold || rt.class == shed.Buy {
		if err := s.BufferBody(w, r); err != nil {
			return err
		}
	}
	arrived := time.Now()
	giveBack, err := s.check(rt, r)
	if err == nil {
		err = s.serveInTurn(rt, w, r, arrived)
	}
	if repeatsAtOnce(err) {
		giveBack()
	}
	return err
}

// serveInTurn waits for a place and answers.
func (s *server) serveInTurn(rt route, w *recorder, r *http.Request, arrived time.Time) error {
	leave, err := s.enter(r.Context(), rt.class)
	if err != nil {
		return err
	}
	defer leave()
	w.begun = leave
	if rt.flows || strings.HasSuffix(rt.path, "/stream") {
		return rt.serve(w, r)
	}
	ctx, cancel := rest.DetachContext(r.Context())
	defer cancel()
	return rt.serve(w, r.WithContext(node.Arrived(ctx, arrived)))
}

// elapsed is the gate's clock.
func (s *server) elapsed() time.Duration { return time.Since(s.began) }

// enter waits for a place, for as long as the class may. leave gives it back and may be called more than once.
func (s *server) enter(ctx context.Context, class shed.Class) (leave func(), err error) {
	arrived := s.elapsed()
	ticket, why := s.Gate.Enter(class, arrived)
	if ticket == nil {
		return nil, s.tooMuch(class, why)
	}
	if ticket.Ready() != nil {
		why = s.await(ctx, ticket, class.Patience())
	}
	if why != shed.Admitted {
		return nil, s.tooMuch(class, why)
	}
	s.metrics.waited.WithLabelValues(class.String()).Observe((s.elapsed() - arrived).Seconds())
	return func() { s.Gate.Leave(ticket, s.elapsed()) }, nil
}

func (s *server) await(ctx context.Context, ticket *shed.Ticket, patience time.Duration) shed.Reason {
	timer := time.NewTimer(patience)
	defer timer.Stop()
	select {
	case <-ticket.Ready():
		return ticket.Decided()
	case <-timer.C:
		return s.Gate.GiveUp(ticket, shed.Age, s.elapsed())
	case <-ctx.Done():
		why := s.Gate.GiveUp(ticket, shed.Gone, s.elapsed())
		if why == shed.Admitted { // a place came at the same moment: to whoever is next
			s.Gate.Leave(ticket, s.elapsed())
		}
		return shed.Gone
	}
}

// overloadRetryMax is the longest time that a client is asked to stay away, before jitter.
const overloadRetryMax = 5 * time.Second

// tooMuch is the refusal. The smaller the share of its class that is let in, the longer Retry-After: clients of a class
// with a share of a tenth would otherwise send ten requests each.
func (s *server) tooMuch(class shed.Class, why shed.Reason) *problem.Problem {
	share := s.Gate.Numbers(s.elapsed()).Share[class]
	wait := min(time.Duration(math.Round(float64(problem.OverloadRetry)/max(share, 0.01))), overloadRetryMax)
	detail := "More is asked for than can be served just now. Repeat the request with the same key."
	if why == shed.Age {
		detail = "It has waited too long for its turn. Repeat the request with the same key."
	}
	return problem.New(problem.Overloaded, detail).WithRetryAfter(problem.Jitter(wait))
}

// gateMetrics reads the gate's numbers when they are asked for.
type gateMetrics struct{ *server }

var (
	shedTotal = prometheus.NewDesc("stockd_shed_total",
		"Requests that were refused because too many came, by class and reason.", []string{"class", "reason"}, nil)
	shedShare = prometheus.NewDesc("stockd_shed_share", "The part of a class that is let in, 1 when nothing is refused.",
		[]string{"class"}, nil)
	shedLine = prometheus.NewDesc("stockd_shed_waiting",
		"Requests that wait for a place, by class.", []string{"class"}, nil)
	shedBusy = prometheus.NewDesc("stockd_shed_busy", "Requests at work, of those that browse and of all others.",
		[]string{"pool"}, nil)
	shedAge = prometheus.NewDesc("stockd_shed_oldest_seconds",
		"Age of the oldest request that waits for a place.", nil, nil)
)

// Describe names the metrics.
func (m gateMetrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{shedTotal, shedShare, shedLine, shedBusy, shedAge} {
		to <- d
	}
}

// Collect reads them.
func (m gateMetrics) Collect(to chan<- prometheus.Metric) {
	n := m.Gate.Numbers(m.elapsed())
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	for _, c := range shed.Classes() {
		gauge(shedShare, n.Share[c], c.String())
		gauge(shedLine, float64(n.Waiting[c]), c.String())
		for _, why := range shed.Reasons() {
			to <- prometheus.MustNewConstMetric(shedTotal, prometheus.CounterValue,
				float64(n.Shed[c][why]), c.String(), why.String())
		}
	}
	gauge(shedBusy, float64(n.Busy[0]), "reads")
	gauge(shedBusy, float64(n.Busy[1]), "work")
	gauge(shedAge, n.Oldest.Seconds())
}

// orDry marks a route whose handler knows dry runs.
func (g gating) orDry() gating {
	g.dry = true
	return g
}

// checkDryRun refuses the dry run of a write that has none: its handler would carry it out.
func (rt route) checkDryRun(r *http.Request) error {
	if rt.dry || rt.method == http.MethodGet || r.URL.RawQuery == "" {
		return nil
	}
	dry, err := rest.IsDryRun(r)
	if dry {
		return problem.InvalidField("dry_run", "This operation has no dry run. Nothing was changed.")
	}
	return err
}
