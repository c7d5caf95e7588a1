package feed

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"ticketrush/internal/testkit"
)

// receiver is a webhook's receiver. It verifies each request with both secrets, using the scheme's own library.
type receiver struct {
	Endpoint
	mu       sync.Mutex
	accepted map[int64]int // by sequence
	requests atomic.Int64
}

// newReceiver starts a receiver. The respond function returns the status for an entry.
func newReceiver(t testing.TB, respond func(http.ResponseWriter, *http.Request, Entry) int) *receiver {
	t.Helper()
	r := &receiver{Endpoint: Endpoint{Name: "shop"}, accepted: map[int64]int{}}
	var verifiers []*standardwebhooks.Webhook
	for _, text := range []string{NewSecret(), NewSecret()} {
		secret, err := ParseSecret(text)
		verifier, errLibrary := standardwebhooks.NewWebhook(text)
		if err != nil || errLibrary != nil {
			t.Fatal(err, errLibrary)
		}
		r.Secrets, verifiers = append(r.Secrets, secret), append(verifiers, verifier)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		body, err := io.ReadAll(request.Body)
		if err != nil {
			return // the sender has stopped
		}
		for _, v := range verifiers {
			if err := v.Verify(body, request.Header); err != nil {
				t.Errorf("verify %s: %v", body, err)
			}
		}
		var e Entry
		if err := json.Unmarshal(body, &e); err != nil || e.ID != request.Header.Get("Webhook-Id") {
			t.Errorf("the body %s does not match the headers %v: %v", body, request.Header, err)
		}
		r.requests.Add(1)
		status := respond(w, request, e)
		if status/100 == 2 {
			r.mu.Lock()
			r.accepted[e.Sequence]++
			r.mu.Unlock()
		}
		w.WriteHeader(status)
	}))
	t.Cleanup(server.Close)
	r.URL = server.URL + "/hook?token=private"
	return r
}

func acceptAll(http.ResponseWriter, *http.Request, Entry) int { return http.StatusNoContent }

// count returns how many entries the receiver has accepted exactly the given number of times.
func (r *receiver) count(times int) (n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, got := range r.accepted {
		if got == times {
			n++
		}
	}
	return n
}

func (f *fixture) status() WebhookStatus {
	f.t.Helper()
	status, err := ReadStatus(f.t.Context(), f.db.Queries)
	f.must(err)
	return status.Webhooks[0]
}

// drain delivers batches until none is due.
func (f *fixture) drain() {
	f.t.Helper()
	d := newDispatcher(f.Service, f.cfg.Endpoints[0])
	defer d.client.CloseIdleConnections()
	for found := true; found; {
		var err error
		found, err = d.deliverBatch(f.t.Context())
		f.must(err)
	}
}

// skipDelays ends the webhook's pause, and makes its retries due.
func (f *fixture) skipDelays() {
	f.execute(`UPDATE ledger.feed_webhooks SET busy_until = now(); UPDATE ledger.feed_retries SET due_at = now()`)
}

// longestDelay returns the longest delay of a retry.
func (f *fixture) longestDelay() time.Duration {
	var seconds float64
	f.must(f.db.SQL().QueryRowContext(f.t.Context(),
		`SELECT extract(epoch FROM max(due_at - tried_at)) FROM ledger.feed_retries`).Scan(&seconds))
	return time.Duration(seconds * float64(time.Second))
}

func TestRejectedEntryBacksOffAndBlocksNothing(t *testing.T) {
	t.Parallel()
	r := newReceiver(t, func(_ http.ResponseWriter, _ *http.Request, e Entry) int {
		if e.Sequence == 1 {
			return http.StatusInternalServerError
		}
		return http.StatusOK
	})
	f := newFixture(t, r.Endpoint)
	for range 10 {
		f.add(2)
		f.skipDelays()
		f.drain()
	}
	if s := f.status(); r.count(1) != 19 || s.Pending != 1 || s.Retrying != 1 || s.Lag <= 0 ||
		!strings.Contains(s.LastError, "status 500") || f.longestDelay() < time.Minute {
		t.Errorf("%d of 19 accepted, retry after %v, status %+v", r.count(1), f.longestDelay(), s)
	}
	f.add(3)
	_, err := f.db.FeedTrim(t.Context(), time.Now().Add(time.Hour), 100)
	if s := f.status(); err != nil || s.Pending != 0 || s.Missed != 4 {
		t.Errorf("after the retention period: %+v, %v; want 4 missed entries", s, err)
	}
}

func TestReceiverGetsEverythingAfterAnOutage(t *testing.T) {
	t.Parallel()
	const entries = 2*deliveryBatch + 10
	var up atomic.Bool
	r := newReceiver(t, func(http.ResponseWriter, *http.Request, Entry) int {
		if up.Load() {
			return http.StatusOK
		}
		return http.StatusServiceUnavailable
	})
	f := newFixture(t, r.Endpoint)
	f.add(entries)
	d := newDispatcher(f.Service, r.Endpoint)
	for range 14 {
		f.skipDelays()
		_, err := d.deliverBatch(t.Context())
		f.must(err)
	}
	if s := f.status(); s.Pending != entries || f.longestDelay() > 15*time.Second {
		t.Fatalf("during the outage: retry after %v, status %+v", f.longestDelay(), s)
	}
	up.Store(true)
	f.skipDelays()
	f.drain()
	if s := f.status(); r.count(1) != entries || s.Pending != 0 || s.Lag != 0 {
		t.Errorf("%d of %d accepted, status %+v", r.count(1), entries, s)
	}
}

func TestReceiverCanPauseAndSuspendItsWebhook(t *testing.T) {
	t.Parallel()
	for _, x := range []struct {
		status            int
		retryAfter, pause string
		stops             bool
	}{
		{http.StatusTooManyRequests, "", "00:00:02", true},
		{http.StatusServiceUnavailable, "600", "00:10:00", true},
		{http.StatusGone, "5", "infinity", true},
		{http.StatusBadGateway, "", "00:00:02", false},
		{http.StatusInternalServerError, "soon", "00:00:00", false},
	} {
		var up atomic.Bool
		r := newReceiver(t, func(w http.ResponseWriter, _ *http.Request, e Entry) int {
			if up.Load() || !x.stops && e.Sequence > 1 {
				return http.StatusOK
			}
			w.Header().Set("Retry-After", x.retryAfter)
			return x.status
		})
		f := newFixture(t, r.Endpoint)
		f.add(deliveryBatch)
		_, err := newDispatcher(f.Service, r.Endpoint).deliverBatch(t.Context())
		f.must(err)
		var pause string
		f.must(f.db.SQL().QueryRowContext(t.Context(), `SELECT CASE WHEN isfinite(busy_until)
			THEN (busy_until - failed_at)::text ELSE busy_until::text END FROM ledger.feed_webhooks`).Scan(&pause))
		if pause != x.pause || x.stops != (r.requests.Load() <= requestsMax) || x.stops != (f.longestDelay() == 0) {
			t.Errorf("%+v: a pause of %s after %d requests, and a backoff of %v", x, pause, r.requests.Load(),
				f.longestDelay())
		}
		up.Store(true)
		f.execute(`UPDATE ledger.feed_retries SET due_at = now()`)
		_, err = f.db.WebhookReplay(t.Context(), "shop", deliveryBatch)
		if f.drain(); err != nil || r.count(1) != deliveryBatch {
			t.Errorf("%+v: %d entries are accepted after a replay: %v", x, r.count(1), err)
		}
	}
}

func TestParseRetryAfter(t *testing.T) {
	t.Parallel()
	now := time.Date(2027, 3, 1, 10, 0, 0, 0, time.UTC)
	for text, want := range map[string]time.Duration{
		"": 0, "-5": 0, "1.5": 0, "7": 7 * time.Second, "86400": time.Hour, "99999999999999999999": time.Hour,
		"Mon, 01 Mar 2027 10:01:00 GMT": time.Minute, "Mon, 01 Mar 2027 09:00:00 GMT": 0,
		"Fri, 31 Dec 9999 10:00:00 GMT": time.Hour,
	} {
		if got := parseRetryAfter(text, now); got != want {
			t.Errorf("parseRetryAfter(%q) = %v, want %v", text, got, want)
		}
	}
}

func TestReplayTypesAndHalt(t *testing.T) {
	t.Parallel()
	r := newReceiver(t, acceptAll)
	f := newFixture(t, r.Endpoint)
	f.add(5)
	f.execute(`UPDATE ledger.identity SET halted_at = now()`)
	if f.drain(); r.requests.Load() > 0 {
		t.Error("entries are sent during a halt")
	}
	f.execute(`UPDATE ledger.identity SET halted_at = NULL`)
	if n, err := f.db.WebhookReplay(t.Context(), "shop", 3); n != 5 || err != nil {
		t.Errorf("a replay from ahead leaves %d of 5 entries: %v", n, err)
	}
	f.drain()
	_, err := f.db.WebhookReplay(t.Context(), "shop", 3)
	if f.drain(); err != nil || r.count(1) != 3 || r.count(2) != 2 {
		t.Errorf("accepted after a replay of two entries: %v, %v", r.accepted, err)
	}
	f.cfg.Endpoints[0].Types = MatchTypes("order.*")
	f.add(1)
	if f.drain(); r.requests.Load() != 7 || f.status().Pending != 0 {
		t.Errorf("with a filter: %d requests, status %+v", r.requests.Load(), f.status())
	}
}

func TestFailuresNameTheCauseAndNotTheURL(t *testing.T) {
	t.Parallel()
	target := newReceiver(t, acceptAll)
	for want, respond := range map[string]func(http.ResponseWriter, *http.Request, Entry) int{
		"redirects are not followed": func(w http.ResponseWriter, _ *http.Request, _ Entry) int {
			w.Header().Set("Location", target.URL)
			return http.StatusTemporaryRedirect
		},
		"EOF": func(http.ResponseWriter, *http.Request, Entry) int { panic(http.ErrAbortHandler) },
	} {
		f := newFixture(t, newReceiver(t, respond).Endpoint)
		f.add(1)
		f.drain()
		if s := f.status(); s.Pending != 1 || !strings.Contains(s.LastError, want) ||
			strings.Contains(s.LastError, "private") || target.requests.Load() > 0 {
			t.Errorf("status %+v, want the error %q", s, want)
		}
	}
}

func TestStalledReceiverHoldsNoConnectionAndAnotherNodeTakesOver(t *testing.T) {
	t.Parallel()
	var stalled atomic.Bool
	r := newReceiver(t, func(_ http.ResponseWriter, request *http.Request, _ Entry) int {
		if stalled.CompareAndSwap(false, true) {
			<-request.Context().Done()
			return http.StatusGatewayTimeout
		}
		return http.StatusOK
	})
	f := newFixture(t, r.Endpoint)
	f.add(1)
	stop := f.start(f.Service)
	testkit.Until(t, "the receiver stalls", stalled.Load)
	testkit.Until(t, "no connection is in use", func() bool { return f.db.SQL().Stats().InUse == 0 })
	if r.count(1) > 0 {
		t.Error("a connection was in use until the request ended")
	}
	stop()
	f.start(f.open(r.Endpoint))
	testkit.Until(t, "the other node delivers", func() bool { return r.count(1) == 1 && f.status().Pending == 0 })
}
