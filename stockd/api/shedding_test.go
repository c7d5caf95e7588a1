package api

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"ticketrush/pass"
	"ticketrush/stockd/api/shed"
	"ticketrush/stockd/internal/rest"
)

// limitSlots replaces the gate with one that has the given number of slots in each pool.
func (w *world) limitSlots(t *testing.T, slots int) {
	t.Helper()
	gate, err := shed.New(shed.Config{Work: slots, Reads: slots})
	if err != nil {
		t.Fatal(err)
	}
	w.server.Gate = gate
}

// blockCommands blocks every stock command. Each call of the returned function releases one.
func (w *world) blockCommands() (release func()) {
	gate := make(chan struct{})
	w.node.mu.Lock()
	w.node.before = func() { <-gate }
	w.node.mu.Unlock()
	return func() { gate <- struct{}{} }
}

func (w *world) gateState() shed.Numbers { return w.server.Gate.Numbers(w.server.elapsed()) }

// A blocked request occupies the only slot. Each queued request is rejected after the maximum wait of its class.
func TestQueuedRequestTimesOutWithRetryAfter(t *testing.T) {
	t.Parallel()
	if _, err := contract(); err != nil { // initialize outside the synctest bubble
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		first := w.hold(1, "N-1-9")
		w.limitSlots(t, 1)
		let := w.blockCommands()
		answers := make(chan result, 3)
		ask := func(method, path, body string, options ...option) {
			go func() { answers <- w.do(method, path, body, options...) }()
			synctest.Wait()
		}
		begin := time.Now()
		ask("POST", "/v1/events/demo/holds", holdBodyOK, w.admitted(2))
		ask("POST", "/v1/events/demo/holds", holdBodyOK, w.admitted(3))
		ask("PATCH", "/v1/holds/"+first.string("id"), `{"extend":true}`, holdToken(first))
		if n := w.gateState(); n.Busy != [2]int{0, 1} || n.Waiting[shed.Hold] != 1 || n.Waiting[shed.Buy] != 1 {
			t.Fatalf("%+v", n)
		}
		w.do("GET", "/v1/events/demo/availability", "").want(t, 200, "") // reads have a separate pool
		for _, patience := range []time.Duration{shed.Hold.Patience(), shed.Buy.Patience()} {
			r := (<-answers).want(t, 503, "overloaded")
			if waited := time.Since(begin); waited != patience {
				t.Errorf("rejected after %v, want %v", waited, patience)
			}
			ms, err := strconv.Atoi(r.header.Get("X-Stockd-Retry-After-Ms"))
			if err != nil || ms < 100 || ms > 7500 || r.header.Get("Retry-After") == "" {
				t.Errorf("%v", r.header)
			}
		}
		let()
		(<-answers).want(t, 201, "")
		if n := w.gateState(); n.Busy != [2]int{0, 0} || n.Shed[shed.Hold][shed.Age] != 1 || n.Shed[shed.Buy][shed.Age] != 1 {
			t.Errorf("%+v", n)
		}
	})
}

// A free slot goes to a buyer with a hold, even if a request for a new hold was queued earlier.
func TestBuyerIsServedBeforeNewHold(t *testing.T) {
	t.Parallel()
	if _, err := contract(); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		first := w.hold(1, "N-1-1")
		w.limitSlots(t, 1)
		let := w.blockCommands()
		type answer struct {
			name string
			result
		}
		done := make(chan answer, 3)
		ask := func(name, method, path, body string, options ...option) {
			go func() { done <- answer{name, w.do(method, path, body, options...)} }()
			synctest.Wait()
		}
		ask("first", "POST", "/v1/events/demo/holds", `{"items":[{"seat":"N-1-5"}]}`, w.admitted(2))
		ask("newcomer", "POST", "/v1/events/demo/holds", `{"items":[{"seat":"N-1-7"}]}`, w.admitted(3))
		ask("buyer", "DELETE", "/v1/holds/"+first.string("id"), "", holdToken(first))
		for _, want := range []string{"first", "buyer", "newcomer"} {
			let()
			if got := <-done; got.name != want || got.status >= 300 {
				t.Errorf("%s was served with %d, want %s", got.name, got.status, want)
			}
		}
	})
}

// When a client disconnects, its request leaves the queue immediately and is never executed.
func TestDisconnectRemovesQueuedRequest(t *testing.T) {
	t.Parallel()
	if _, err := contract(); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.limitSlots(t, 1)
		let := w.blockCommands()
		answers := make(chan result, 2)
		go func() { answers <- w.do("POST", "/v1/events/demo/holds", holdBodyOK, w.admitted(2)) }()
		synctest.Wait()
		ctx, leave := context.WithCancel(t.Context())
		go func() {
			answers <- w.do("POST", "/v1/events/demo/holds", holdBodyOK, w.admitted(3),
				func(r *http.Request) { *r = *r.WithContext(ctx) })
		}()
		synctest.Wait()
		leave()
		(<-answers).want(t, 503, "overloaded")
		if n := w.gateState(); n.Waiting[shed.Hold] != 0 || n.Shed[shed.Hold][shed.Gone] != 1 {
			t.Errorf("%+v", n)
		}
		let()
		(<-answers).want(t, 201, "")
	})
}

func TestMonitoringIsNeverShed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.limitSlots(t, 1)
	for _, c := range shed.Classes() { // occupy all slots permanently
		if _, why := w.server.Gate.Enter(c, 0); why != shed.Admitted {
			t.Fatal(why)
		}
	}
	for _, path := range []string{"/healthz", "/readyz", "/metrics"} {
		w.do("GET", path, "").want(t, 200, "")
	}
	text := string(w.do("GET", "/metrics", "").text)
	for _, line := range []string{`stockd_shed_waiting{class="buy"} 1`, `stockd_shed_busy{pool="work"} 1`,
		`stockd_shed_share{class="hold"} 1`, `stockd_shed_total{class="hold",reason="age"} 0`} {
		if !strings.Contains(text, line) {
			t.Errorf("/metrics lacks %s", line)
		}
	}
}

// Operations on existing holds, orders and tickets must have a higher class than new holds.
func TestEveryRouteHasItsClass(t *testing.T) {
	t.Parallel()
	for _, rt := range newServer(Config{}).routes() {
		own := strings.HasPrefix(rt.path, "/v1/holds/") || strings.HasPrefix(rt.path, "/v1/orders/") ||
			strings.HasPrefix(rt.path, "/v1/tickets/") || strings.HasPrefix(rt.path, "/v1/webhooks/")
		switch {
		case own && rt.method == http.MethodGet && rt.class != shed.Look, own &&
			rt.method != http.MethodGet && rt.class != shed.Buy:
			t.Errorf("%s %s is of class %v", rt.method, rt.path, rt.class)
		case rt.read != (rt.method == http.MethodGet && (rt.class == shed.Browse || rt.class == shed.Look) && !rt.ungated):
			t.Errorf("%s %s: counts as a read: %v", rt.method, rt.path, rt.read)
		}
	}
}

// dialServer serves the API over TCP and returns a connection to it.
func (w *world) dialServer(t *testing.T) net.Conn {
	t.Helper()
	server := httptest.NewServer(w.server.handler())
	t.Cleanup(server.Close)
	conn, err := net.Dial("tcp", server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

// A request takes a slot only after its whole body has arrived.
func TestSlowBodyDoesNotOccupySlot(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.limitSlots(t, 1)
	conn := w.dialServer(t)
	pass := w.pass("demo", 4, 10*time.Minute)
	fmt.Fprintf(conn, "POST /v1/events/demo/holds HTTP/1.1\r\nHost: x\r\nContent-Type: "+
		"application/json\r\nIdempotency-Key: %s\r\nAuthorization: WaitingRoom %s\r\nContent-Length: %d\r\nExpect: "+
		"100-continue\r\n\r\n",
		uuid.NewString(), pass, len(holdBodyOK))
	answer := bufio.NewReader(conn)
	// the node is now reading the body
	if line, err := answer.ReadString('\n'); err != nil || !strings.Contains(line, "100") {
		t.Fatalf("%q %v", line, err)
	}
	fmt.Fprint(conn, holdBodyOK[:5])
	if n := w.gateState(); n.Busy != [2]int{0, 0} {
		t.Errorf("%+v", n)
	}
	w.hold(5, "N-1-9")
	fmt.Fprint(conn, holdBodyOK[5:])
	if _, err := answer.ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	r, err := http.ReadResponse(answer, nil)
	if err != nil || r.StatusCode != http.StatusCreated {
		t.Errorf("%v %v", r, err)
	}
}

// A body above SmallBodySize needs a semaphore permit. A body above BodyMax is rejected without being read.
func TestLargeBodiesAreBounded(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	large := `{"items":[{"seat":"` + strings.Repeat("x", rest.SmallBodySize) + `"}]}`
	w.do("POST", "/v1/events/demo/holds", large, w.admitted(1)).want(t, 422, "invalid")
	for range rest.MaxLargeBodies {
		w.server.LargeBodies <- struct{}{}
	}
	w.do("POST", "/v1/events/demo/holds", large, w.admitted(1)).want(t, 503, "overloaded")
	w.hold(1, "N-1-1") // a small body needs no permit
	conn := w.dialServer(t)
	fmt.Fprintf(conn, "POST /v1/events/demo/holds HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n", rest.BodyMax+1)
	r, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	text, _ := io.ReadAll(r.Body)
	if r.StatusCode != http.StatusRequestEntityTooLarge || !strings.Contains(string(text), "too-large") {
		t.Errorf("%d %s", r.StatusCode, text)
	}
}

// signedByEdge adds the signed X-Wr-Tid header with which an edge vouches for an admitted visitor.
func (w *world) signedByEdge(tid string) option {
	return func(r *http.Request) {
		r.Header.Set("X-Wr-Tid", tid)
		pass.Vouch(w.server.InternalKey, r.Header, w.now)
	}
}

// The node checks a pass with the room's owner, unless an edge has signed the same visitor's ID.
func TestEdgeSignatureSkipsPassLookup(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	asked := 0
	w.server.Admits = func(_ context.Context, room string, token *pass.Token) bool {
		asked++
		return room == "demo" && token.Tid[15] == 1
	}
	tid := func(n int) string { return fmt.Sprintf("%032x", n) }
	for i, c := range []struct {
		who     byte
		told    option
		status  int
		kind    string
		askedOf int
	}{
		{1, nil, 201, "", 1},
		{2, nil, 403, "admission-required", 1},
		{2, header("X-Wr-Tid", tid(2)), 403, "admission-required", 1},
		{2, w.signedByEdge(tid(1)), 403, "admission-required", 1},
		{2, w.signedByEdge(tid(2)), 201, "", 0},
	} {
		asked = 0
		options := []option{w.admitted(c.who)}
		if c.told != nil {
			options = append(options, c.told)
		}
		w.do("POST", "/v1/events/demo/holds", fmt.Sprintf(`{"items":[{"seat":"N-1-%d"}]}`, 1+3*i),
			options...).want(t, c.status, c.kind)
		if asked != c.askedOf {
			t.Errorf("case %d: %d calls to the owner, want %d", i, asked, c.askedOf)
		}
	}
}
