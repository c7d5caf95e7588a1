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

// policy describes how load shedding, rate limits, deadlines and dry runs apply to a route's requests.
type policy struct {
	class     shed.Class
	ungated   bool // bypasses load shedding, so that monitoring works during overload
	read      bool // counts against the read rate limit
	streaming bool // has no overall deadline, only the timeout per write
	dryRun    bool // the handler supports dry_run
	buffered  bool // the body is read before the request takes a slot, as in the classes Hold and Buy
	awaits    bool // reads an order whose tickets may be about to be issued, and supports long polls
	follows   bool // supports long polls, and reads no order
}

var (
	ungated = policy{ungated: true}
	browse  = policy{class: shed.Browse, read: true}
	hold    = policy{class: shed.Hold}
	look    = policy{class: shed.Look, read: true}
	await   = policy{class: shed.Look, read: true, awaits: true}
	follow  = policy{class: shed.Look, read: true, follows: true}
	buy     = policy{class: shed.Buy}
	operate = policy{class: shed.Operate}
	export  = policy{class: shed.Operate, streaming: true}
)

// admitAndServe authenticates a request, applies load shedding and runs the handler. The request's concurrency slot is
// released as soon as the response starts, so that slow readers and long-lived streams do not occupy one.
func (s *server) admitAndServe(rt route, w *recorder, r *http.Request) error {
	if rt.ungated {
		return rt.serve(w, r)
	}
	if err := rt.checkDryRun(r); err != nil {
		return err
	}
	if rt.class == shed.Hold || rt.class == shed.Buy || rt.buffered {
		if err := s.BufferBody(w, r); err != nil {
			return err
		}
	}
	arrived := time.Now()
	refund, err := s.authenticate(rt, r)
	if err == nil {
		err = s.serveWithSlot(rt, w, r, arrived)
	}
	if isRetriedByEdge(err) {
		refund()
	}
	return err
}

// serveWithSlot waits for a concurrency slot from the load shedder and then runs the handler.
func (s *server) serveWithSlot(rt route, w *recorder, r *http.Request, arrived time.Time) error {
	if rt.awaits { // saves the client another request; it waits without a slot
		if id, err := rest.PathOrderID(r); err == nil {
			s.Checkout.AwaitFulfilment(r.Context(), id)
		}
	}
	release, err := s.acquireSlot(r.Context(), rt.class)
	if err != nil {
		return err
	}
	defer release()
	w.onStart = release
	if rt.streaming || strings.HasSuffix(rt.path, "/stream") {
		return rt.serve(w, r)
	}
	ctx, cancel := rest.DetachContext(r.Context())
	defer cancel()
	if (rt.awaits || rt.follows) && rest.IsLongPoll(r) { // an abandoned long poll must not keep waiting
		defer context.AfterFunc(r.Context(), cancel)()
	}
	return rt.serve(w, r.WithContext(node.Arrived(ctx, arrived)))
}

// elapsed returns the current time on the load shedder's clock.
func (s *server) elapsed() time.Duration { return time.Since(s.gateEpoch) }

// acquireSlot waits for a concurrency slot from the load shedder, up to the queueing timeout of the priority class. The
// returned release function is idempotent.
func (s *server) acquireSlot(ctx context.Context, class shed.Class) (release func(), err error) {
	arrived := s.elapsed()
	ticket, reason := s.Gate.Enter(class, arrived)
	if ticket == nil {
		return nil, s.overloadProblem(class, reason)
	}
	if ticket.Ready() != nil {
		reason = s.awaitSlot(ctx, ticket, class.Patience())
	}
	if reason != shed.Admitted {
		return nil, s.overloadProblem(class, reason)
	}
	s.metrics.waited.WithLabelValues(class.String()).Observe((s.elapsed() - arrived).Seconds())
	return func() { s.Gate.Leave(ticket, s.elapsed()) }, nil
}

func (s *server) awaitSlot(ctx context.Context, ticket *shed.Ticket, patience time.Duration) shed.Reason {
	timer := time.NewTimer(patience)
	defer timer.Stop()
	select {
	case <-ticket.Ready():
		return ticket.Decided()
	case <-timer.C:
		return s.Gate.GiveUp(ticket, shed.Age, s.elapsed())
	case <-ctx.Done():
		reason := s.Gate.GiveUp(ticket, shed.Gone, s.elapsed())
		if reason == shed.Admitted { // admitted concurrently; pass the slot on
			s.Gate.Leave(ticket, s.elapsed())
		}
		return shed.Gone
	}
}

// overloadRetryMax is the longest retry delay after load shedding, before jitter.
const overloadRetryMax = 5 * time.Second

// overloadProblem returns the error response for a request that load shedding rejected. Retry-After is inversely
// proportional to the admitted fraction of the request's priority class, so that clients back off as the overload
// grows. With a fixed delay, a client would retry at the same rate even if only one request in ten were admitted.
func (s *server) overloadProblem(class shed.Class, reason shed.Reason) *problem.Problem {
	share := s.Gate.Numbers(s.elapsed()).Share[class]
	wait := min(time.Duration(math.Round(float64(problem.OverloadRetry)/max(share, 0.01))), overloadRetryMax)
	detail := "The node is overloaded. Retry the request with the same key."
	if reason == shed.Age {
		detail = "The request was queued for too long. Retry it with the same key."
	}
	return problem.New(problem.Overloaded, detail).WithRetryAfter(problem.Jitter(wait))
}

// gateMetrics is a prometheus.Collector that reads the load shedder's state at each scrape.
type gateMetrics struct{ *server }

var (
	shedTotal = prometheus.NewDesc("stockd_shed_total",
		"Requests rejected by load shedding, by class and reason.", []string{"class", "reason"}, nil)
	shedShare = prometheus.NewDesc("stockd_shed_share",
		"Fraction of a class's requests that is admitted; 1 when none are shed.",
		[]string{"class"}, nil)
	shedWaiting = prometheus.NewDesc("stockd_shed_waiting",
		"Requests waiting for a slot, by class.", []string{"class"}, nil)
	shedBusy = prometheus.NewDesc("stockd_shed_busy",
		"Slots in use, by pool: reads for the class browse, work for all others.",
		[]string{"pool"}, nil)
	shedAge = prometheus.NewDesc("stockd_shed_oldest_seconds",
		"Age of the oldest request that is waiting for a slot.", nil, nil)
)

// Describe implements prometheus.Collector.
func (m gateMetrics) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{shedTotal, shedShare, shedWaiting, shedBusy, shedAge} {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (m gateMetrics) Collect(to chan<- prometheus.Metric) {
	n := m.Gate.Numbers(m.elapsed())
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	for _, c := range shed.Classes() {
		gauge(shedShare, n.Share[c], c.String())
		gauge(shedWaiting, float64(n.Waiting[c]), c.String())
		for _, why := range shed.Reasons() {
			to <- prometheus.MustNewConstMetric(shedTotal, prometheus.CounterValue,
				float64(n.Shed[c][why]), c.String(), why.String())
		}
	}
	gauge(shedBusy, float64(n.Busy[0]), "reads")
	gauge(shedBusy, float64(n.Busy[1]), "work")
	gauge(shedAge, n.Oldest.Seconds())
}

// withDryRun returns a copy of the policy for a handler that supports dry_run.
func (g policy) withDryRun() policy {
	g.dryRun = true
	return g
}

// checkDryRun rejects dry_run on a write that does not support it, because the handler would apply the write.
func (rt route) checkDryRun(r *http.Request) error {
	if rt.dryRun || rt.method == http.MethodGet || r.URL.RawQuery == "" {
		return nil
	}
	dry, err := rest.IsDryRun(r)
	if dry {
		return problem.InvalidField("dry_run", "This operation has no dry run. Nothing was changed.")
	}
	return err
}
