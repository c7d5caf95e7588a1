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

// metrics holds the request metrics. No label value comes from a request, so cardinality is bounded.
type metrics struct {
	seconds  *prometheus.HistogramVec
	waited   *prometheus.HistogramVec
	problems *prometheus.CounterVec
}

func newMetrics(reg prometheus.Registerer) *metrics {
	auto := promauto.With(reg)
	return &metrics{
		seconds: auto.NewHistogramVec(prometheus.HistogramOpts{
			Name: "stockd_api_seconds", Help: "Request duration by route and status, excluding streams and long polls.",
			Buckets: []float64{.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5},
		}, []string{"route", "status"}),
		waited: auto.NewHistogramVec(prometheus.HistogramOpts{
			Name: "stockd_shed_wait_seconds", Help: "Time that admitted requests waited for a load shedding slot, by class.",
			Buckets: []float64{.0001, .001, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5},
		}, []string{"class"}),
		problems: auto.NewCounterVec(prometheus.CounterOpts{Name: "stockd_api_problems_total",
			Help: "Error responses by problem type."}, []string{"type"}),
	}
}

// recorder wraps a ResponseWriter to record the status and enforce a write timeout.
type recorder struct {
	http.ResponseWriter
	status        int
	onStart       func()        // if not nil, called before the first write
	warning       string        // added last, because a forwarded response may already have it
	writeTimeout  time.Duration // per write; 0 leaves deadlines to the wrapped writer
	deadlineSetAt time.Time     // when the write deadline was last set
}

func (r *recorder) WriteHeader(status int) {
	r.beforeWrite(status)
	r.ResponseWriter.WriteHeader(status)
}

func (r *recorder) Write(b []byte) (int, error) {
	r.beforeWrite(http.StatusOK)
	return r.ResponseWriter.Write(b)
}

// beforeWrite records the first status and renews the write deadline.
func (r *recorder) beforeWrite(status int) {
	if r.status == 0 {
		r.status = status
		if r.warning != "" {
			rest.Warn(r, r.warning)
		}
		if r.onStart != nil {
			r.onStart()
		}
	}
	if r.writeTimeout > 0 && time.Since(r.deadlineSetAt) > time.Millisecond { // a small response sets it only once
		r.deadlineSetAt = time.Now()
		// unsupported in tests
		_ = http.NewResponseController(r.ResponseWriter).SetWriteDeadline(r.deadlineSetAt.Add(r.writeTimeout))
	}
}

// Unwrap lets http.ResponseController reach the connection.
func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }

// wrap returns the route's handler with rate limits, load shedding, error responses and metrics.
func (s *server) wrap(rt route) http.Handler {
	name := strings.TrimSpace(rt.method + " " + rt.path)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		rec := &recorder{ResponseWriter: w}
		start := s.Now()
		r = rest.WithoutBuyerCookies(r)
		err := s.limitRead(rt, r)
		if err == nil && r.URL.RawQuery != "" {
			rec.warning, err = checkQuery(name, r.URL.RawQuery)
		}
		if err == nil {
			err = s.admitAndServe(rt, rec, r)
		}
		if err != nil {
			s.writeError(rec, r, err)
		}
		if !strings.HasSuffix(rt.path, "/stream") && !rest.IsLongPoll(r) {
			s.metrics.seconds.WithLabelValues(name, strconv.Itoa(rec.status)).Observe(s.Now().Sub(start).Seconds())
		}
	})
}

// writeError sends err as a problem document. If the response has already started, it aborts the connection, so that
// the client cannot mistake a partial response for a complete one.
func (s *server) writeError(w *recorder, r *http.Request, err error) {
	p := s.ExplainBusy(r.Context(), problem.From(err))
	if p.Type == problem.Internal {
		id := "urn:uuid:" + uuid.NewString()
		p = p.With("instance", id)
		s.Log.Error("request failed", "instance", id, "method", r.Method, "path", r.URL.Path, "error", err)
	} else if p.Cause != nil {
		s.Log.Debug("request rejected", "type", p.Type.Name, "path", r.URL.Path, "error", err)
	}
	s.metrics.problems.WithLabelValues(p.Type.Name).Inc()
	if w.status != 0 {
		panic(http.ErrAbortHandler)
	}
	p.Write(w)
}

// recoverPanics turns a panic into a 500 response and a log entry with the same ID. It also sets common headers, and
// the read and write timeouts that stop slow clients from tying up connections.
func (s *server) recoverPanics(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Content-Type-Options", "nosniff")
		rec := &recorder{ResponseWriter: w, writeTimeout: writeTimeout}
		if strings.HasSuffix(r.URL.Path, "/stream") {
			rec.writeTimeout = holds.StreamWriteMax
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
			problem.New(problem.Internal,
				"Internal error. Quote the instance ID to the operator.").With("instance", id).Write(rec)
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
		return problem.New(problem.MethodNotAllowed, "Allowed methods: "+list+".").WithHeader("Allow", list)
	}
}

// writeTimeout is the deadline for each write of a response.
const writeTimeout = 30 * time.Second

// withDetachedContext runs next with [rest.DetachContext], so that a client's disconnect does not cancel its work.
func withDetachedContext(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := rest.DetachContext(r.Context())
		defer cancel()
		next.ServeHTTP(w, r.WithContext(ctx))
	})
}
