package caddymodule

import (
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"
)

func (f *fan) joinVia(address, work string) (place, settle map[string]any) {
	f.t.Helper()
	place = f.do("POST", "/.wr/v1/demo/join", body(f.t, "work", work), "X-Forwarded-For", address).json(f.t)
	settle, _ = place["settle"].(map[string]any)
	return place, settle
}

// joinAtOnceFrom sends n concurrent joins from one address, and returns the number of settled places.
func (e *edge) joinAtOnceFrom(address string, n int) int {
	var counted atomic.Int64
	var all sync.WaitGroup
	for range n {
		all.Go(func() {
			if _, settle := e.fan().joinVia(address, ""); settle == nil {
				counted.Add(1)
			}
		})
	}
	all.Wait()
	return int(counted.Load())
}

func TestDelayedPlaceKeepsItsRankAndItsSolution(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad(trustLoopback, strings.Replace(shop, "max_active 3", "max_active 1\nplaces 32 {\n work 20\n}", 1))
	e.callAdmin("POST", "/waiting_room/rooms/demo/pause", `{"reason":"no place is quiet"}`)
	const address = "203.0.113.7"
	e.joinAtOnceFrom(address, 120)
	solver, waiter, mover := e.fan(), e.fan(), e.fan()
	first, settle := solver.joinVia(address, "")
	delay, _ := settle["delay_s"].(float64)
	if delay < 600 || settle["wait_s"] != delay+45 {
		t.Fatalf("the 121st place of an address: %v", first)
	}
	place, settle := solver.joinVia(address, solveChallenge(t, settle["work"]))
	if settle == nil || settle["work"] != nil || settle["wait_s"] != settle["delay_s"] {
		t.Fatalf("after the solution: %v", place)
	}
	second, settle := waiter.joinVia(address, "")
	wait := settle["wait_s"].(float64)
	third, _ := mover.joinVia(address, "")
	if place, settle := mover.joinVia("198.51.100.1", ""); settle != nil || place["rank"] != third["rank"] {
		t.Errorf("on another network: %v, was %v", place, third)
	}
	e.joinAtOnceFrom(address, 50) // later joins do not change a due time

	e.setClock(testClock{Offset: time.Duration(delay+2) * time.Second})
	if place, settle := solver.joinVia(address, ""); settle != nil || place["rank"] != first["rank"] {
		t.Errorf("when the solved place is due: %v, was %v", place, first)
	}
	e.setClock(testClock{Offset: time.Duration(wait+2) * time.Second})
	if place, settle := waiter.joinVia(address, ""); settle != nil || place["rank"] != second["rank"] {
		t.Errorf("after the announced wait: %v, was %v", place, second)
	}
}

func TestJoinReportsAPlaceThatMissesTheDraw(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	opens := time.Now().Add(10 * time.Minute).UTC().Format(time.RFC3339)
	e.mustLoad(trustLoopback, strings.Replace(shop, "max_active 3", "max_active 1\nopens "+opens, 1))
	const address = "203.0.113.7"
	e.joinAtOnceFrom(address, 40)
	if place, settle := e.fan().joinVia("203.0.113.8", ""); settle == nil || settle["misses_draw"] != nil {
		t.Errorf("a neighbour with time to wait: %v", place)
	}
	e.joinAtOnceFrom(address, 100)
	late := e.fan()
	if place, settle := late.joinVia(address, ""); settle["misses_draw"] != true ||
		settle["delay_s"].(float64) < settle["lobby_s"].(float64)-1 {
		t.Errorf("a place that is due after the lobby: %v", place)
	}
	a := late.do("GET", "/buy/", "", "Sec-Fetch-Dest", "document", "X-Forwarded-For", address)
	if !strings.Contains(a.text, "won’t be ready before the lobby closes") {
		t.Errorf("the page without JavaScript: %s", a.text)
	}
}

func TestJoinReportsAWaitThatOutlastsTheLobby(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	opens := time.Now().Add(time.Hour)
	e.mustLoad(trustLoopback, strings.Replace(shop, "max_active 3",
		"max_active 1\nplaces 0 {\n work 20\n}\nopens "+opens.UTC().Format(time.RFC3339), 1))
	e.advance(time.Until(opens) - 48*time.Second)
	f := e.fan()
	place, settle := f.joinVia("203.0.113.7", "")
	if settle["misses_draw"] != true || settle["delay_s"] != nil {
		t.Fatalf("43 seconds before the lobby closes: %v", place)
	}
	if place, _ := f.joinVia("203.0.113.7", solveChallenge(t, settle["work"])); place["settled"] != true {
		t.Errorf("after the solution: %v", place)
	}
}

func TestFirstRequestsDoNotDelayAnAddress(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	loadBusyRoom(e, "places 32 {\n private\n}")
	for range 100 {
		e.fan().navigate("/buy/")
	}
	if place := e.fan().join().json(t); place["settled"] != true {
		t.Errorf("after first requests without a second one: %v", place)
	}
}

func TestEmptyRoomLimitsAnAddress(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad(trustLoopback, "waiting_room demo {\nprotect /buy/*\nrate 10000\nmax_active 10000\n}")
	began := time.Now()
	counted := e.joinAtOnceFrom("203.0.113.7", 1)
	for range 199 {
		e.until("no visitor waits", func() bool { return e.room("waiting") == 0.0 })
		counted += e.joinAtOnceFrom("203.0.113.7", 1)
	}
	// The limit is the allowance of an empty room, plus the free places, plus one place per second.
	if limit := 2*32 + 1 + int(time.Since(began).Seconds()); counted > limit {
		t.Errorf("%d places are settled, want at most %d", counted, limit)
	}
}

func TestPublicProxyIsReportedByItsDelay(t *testing.T) {
	t.Parallel()
	h := &Handler{shared: &sharedRoom{}, log: zap.NewNop()}
	r := httptest.NewRequestWithContext(t.Context(), "POST", "/", nil) // from 192.0.2.1
	h.suspectDelayedProxy(r, time.Hour)
	r.Header.Set("X-Forwarded-For", "198.51.100.7")
	if h.suspectDelayedProxy(r, time.Second); h.shared.proxy.Load() != nil {
		t.Error("a proxy is reported without a header, or after a short delay")
	}
	if h.suspectDelayedProxy(r, proxyDelay); h.shared.proxy.Load() == nil {
		t.Error("the proxy is not reported")
	}
}
