package api

import (
	"errors"
	"log/slog"
	"net/http"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/holds"
	"ticketrush/stockd/internal/rest/problem"
)

// metrics are labelled by what is in our own table of routes only.
type metrics struct {
	seconds  *prometheus.HistogramVec
	waited   *prometheus.HistogramVec
	problems *prometheus.CounterVec
}

func newMetrics(reg prometheus.Registerer) *metrics {
	auto := promauto.With(reg)
	return &metrics{
		seconds: auto.NewHistogramVec(prometheus.HistogramOpts{
			Name: "stockd_api_seconds", Help: "Time to answer by route and status, streams left out.",
			Buckets: []float64{.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5},
		}, []string{"route", "status"}),
		waited: auto.NewHistogramVec(prometheus.HistogramOpts{
			Name: "stockd_shed_wait_seconds", Help: "Time that requests waited for a place before work on them began, by class.",
			Buckets: []float64{.0001, .001, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5},
		}, []string{"class"}),
		problems: auto.NewCounterVec(prometheus.CounterOpts{Name: "stockd_api_problems_total",
			Help: "Refusals by type of problem."}, []string{"type"}),
	}
}

// recorder remembers the status, and whether anything was sent.
type recorder struct {
	http.ResponseWriter
	status int
	begun  func()        // called when the answer begins; nil: nothing is
	within time.Duration // how long each write may take; 0: the writer below knows
	timed  time.Time     // when the deadline of writes was set
}

func (r *recorder) WriteHeader(status int) {
	r.begin(status)
	r.ResponseWriter.WriteHeader(status)
}

func (r *recorder) Write(b []byte) (int, error) {
	r.begin(http.StatusOK)
	return r.ResponseWriter.Write(b)
}

// begin comes before everything that is written.
func (r *recorder) begin(status int) {
	if r.status == 0 {
		r.status = status
		if r.begun != nil {
			r.begun()
		}
	}
	if r.within > 0 && time.Since(r.timed) > time.Millisecond { // head and body of a small answer share a deadline
		r.timed = time.Now()
		_ = http.NewResponseController(r.ResponseWriter).SetWriteDeadline(r.timed.Add(r.within)) // tests have none
	}
}

// Unwrap lets http.ResponseController reach the connection.
func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }

// wrap makes a handler of a route: limit of reads, the gate, errors to problems, metrics.
func (s *server) wrap(rt route) http.Handler {
	name := strings.TrimSpace(rt.method + " " + rt.path)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		rec := &recorder{ResponseWriter: w}
		start := s.Now()
		err := s.countRead(rt, r)
		if err == nil {
			err = checkQuery(r)
		}
		if err == nil {
			err = s.admitAndServe(rt, rec, r)
		}
		if err != nil {
			s.refused(rec, r, err)
		}
		if !strings.HasSuffix(rt.path, "/stream") {
			s.metrics.seconds.WithLabelValues(name, strconv.Itoa(rec.status)).Observe(s.Now().Sub(start).Seconds())
		}
	})
}

// checkQuery refuses parameters that no text of the ledger can be equal to.
func checkQuery(r *http.Request) error {
	if r.URL.RawQuery == "" {
		return nil
	}
	for name, values := range r.URL.Query() {
		for _, value := range values {
			if wrong := rest.CheckText(value, []byte(value)); wrong != "" {
				return problem.InvalidField(name, wrong)
			}
		}
	}
	return nil
}

// refused turns an error into a problem document. When the answer has begun there is nothing left to say: the
// connection is cut, so that nobody takes a part for the whole.
func (s *server) refused(w *recorder, r *http.Request, err error) {
	p := s.ExplainBusy(r.Context(), problem.From(err))
	if p.Type == problem.Internal {
		id := "urn:uuid:" + uuid.NewString()
		p = p.With("instance", id)
		s.Log.Error("request failed", "instance", id, "method", r.Method, "path", r.URL.Path, "error", err)
	} else if p.Cause != nil {
		s.Log.Debug("request refused", "type", p.Type.Name, "path", r.URL.Path, "error", err)
	}
	s.metrics.problems.WithLabelValues(p.Type.Name).Inc()
	if w.status != 0 {
		panic(http.ErrAbortHandler)
	}
	p.Write(w)
}

// guard is around everything: a panic is answered and logged with an id, whatever answers gets the headers that all
// answers have, and neither a body that drips in nor a reader who does not read keeps a connection busy for longer than
// it may.
func (s *server) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff")
		rec := &recorder{ResponseWriter: w, within: answerWriteMax}
		if strings.HasSuffix(r.URL.Path, "/stream") {
			rec.within = holds.StreamWriteMax
		}
		if r.ContentLength != 0 {
			rest.SetReadTimeout(w, rest.BodyTimeout)
		}
		defer func() {
			reason := recover()
			if reason == nil {
				return
			}
			if abort, ok := reason.(error); ok && errors.Is(abort, http.ErrAbortHandler) {
				panic(reason)
			}
			id := "urn:uuid:" + uuid.NewString()
			s.Log.LogAttrs(r.Context(), slog.LevelError, "handler panicked", slog.String("instance", id),
				slog.String("method", r.Method),
				slog.String("path", r.URL.Path), slog.Any("reason", reason), slog.String("stack", string(debug.Stack())))
			s.metrics.problems.WithLabelValues(problem.Internal.Name).Inc()
			if rec.status != 0 {
				panic(http.ErrAbortHandler)
			}
			problem.New(problem.Internal, "Tell the instance to those who run this.").With("instance", id).Write(rec)
		}()
		next.ServeHTTP(rec, r)
	})
}

func methodNotAllowed(methods []string) func(http.ResponseWriter, *http.Request) error {
	if slices.Contains(methods, http.MethodGet) {
		methods = append(slices.Clone(methods), http.MethodHead)
	}
	slices.Sort(methods)
	list := strings.Join(methods, ", ")
	return func(http.ResponseWriter, *http.Request) error {
		return problem.New(problem.MethodNotAllowed, "Possible here: "+list+".").WithHeader("Allow", list)
	}
}

// answerWriteMax bounds each write of a response.
const answerWriteMax = 30 * time.Second

// detach does so for a handler of somebody else.
func detach(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := rest.DetachContext(r.Context())
		defer cancel()
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}
