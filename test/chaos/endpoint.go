package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"ticketrush/client/shop"
)

// endpoint is a route to the API, either through the edge or directly to the nodes.
type endpoint struct {
	name    string
	options shop.Options
	gaps    *gaps
	tally   *tally
	pace    *rateLimiter
	outage  time.Duration          // time allowed for a call in addition to callTimeLimit
	pass    atomic.Pointer[string] // the waiting room pass, if one is needed
}

// tally counts client observations by kind, and collects unexpected errors.
type tally struct {
	mu     sync.Mutex // guards the fields below
	met    map[string]int
	errors []string // errors that a correct client should never receive
}

func newTally() *tally { return &tally{met: map[string]int{}} }

func (b *tally) note(what string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.met[what]++
}

// errorsMax limits the number of error messages kept.
const errorsMax = 50

func (b *tally) failed(format string, args ...any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.met["errors"]++
	if len(b.errors) < errorsMax {
		b.errors = append(b.errors, time.Now().Format("15:04:05.000 ")+fmt.Sprintf(format, args...))
	}
}

func (b *tally) count(what string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.met[what]
}

// callTimeLimit is the duration after which a call counts as a failure of the run. The call is not cancelled.
const callTimeLimit = 20 * time.Second

// failuresMax limits how many failed attempts of a slow call are reported.
const failuresMax = 20

// call runs the given function with a new client that retries until it gets a final response or ctx is done. Unless the
// segment is 0, the call is included in that segment's measurement of availability gaps.
func (w *endpoint) call(ctx context.Context, segment int, call func(*shop.Client) error) error {
	w.pace.wait(ctx)
	o, last := w.options, shop.Answer{}
	var failures []string // of the attempts
	o.Retry, o.Seen = retryForever, func(a shop.Answer) {
		last = a
		w.classify(a)
		if a.Err != nil && len(failures) < failuresMax {
			failures = append(failures, fmt.Sprintf("%d after %s", a.Status, millis(a.Took)))
		}
	}
	if pass := w.pass.Load(); pass != nil {
		o.Pass = *pass
	}
	begin := time.Now()
	if segment != 0 {
		w.gaps.begin(segment, begin)
	}
	err := call(shop.New(o))
	now := time.Now()
	w.tally.note("answers at the " + w.name)
	if segment != 0 {
		w.gaps.end(segment, err == nil, now)
	}
	if took := now.Sub(begin); took > callTimeLimit+w.outage && ctx.Err() == nil {
		w.tally.failed("%s: %s %s took %v in %d attempts, with the statuses %s", w.name, last.Call.Method,
			last.Call.Path, took.Round(time.Millisecond), last.Try, strings.Join(failures, ", "))
	}
	return err
}

// retryForever is shop.Retry without its limits and without growing backoff.
func retryForever(a shop.Answer) (wait time.Duration, again bool) {
	a.Try, a.Took = 0, 0
	return shop.Retry(a)
}

// classify counts a response as a transient condition, or records it as a failure if a correct client should never
// receive it.
func (w *endpoint) classify(a shop.Answer) {
	p := a.Problem()
	switch {
	case a.Status == 0:
		w.tally.note("connection")
	case p == nil && a.Err != nil, a.Status >= http.StatusInternalServerError && !unavailable(a.Status),
		a.Status == http.StatusBadRequest, a.Status == http.StatusMisdirectedRequest,
		a.Status == http.StatusUnprocessableEntity:
		w.tally.failed("%s: %s %s: %v", w.name, a.Call.Method, a.Call.Path, a.Err)
	case unavailable(a.Status), a.Status == http.StatusTooManyRequests, a.Status == http.StatusTooEarly,
		shop.Is(a.Err, "key-in-flight"):
		w.tally.note(strings.Replace(p.Kind(), "none", p.Title, 1))
	}
}

// unavailable reports whether status is 502, 503 or 504.
func unavailable(status int) bool {
	return status == http.StatusBadGateway || status == http.StatusServiceUnavailable ||
		status == http.StatusGatewayTimeout
}

// problemOf returns the API problem that err wraps, or nil.
func problemOf(err error) *shop.Problem {
	p, _ := errors.AsType[*shop.Problem](err)
	return p
}

// balancer sends each request to a random node.
type balancer struct {
	http.RoundTripper
	hosts []string
}

func (b *balancer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Host = b.hosts[rand.IntN(len(b.hosts))]
	return b.RoundTripper.RoundTrip(r)
}
