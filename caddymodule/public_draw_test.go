package caddymodule

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"ticketrush/room"
	"ticketrush/room/draw"
)

// withOpening returns site with an opening time that is in from now. Tests fill a lobby that stays open for an hour and
// then move the opening forward, which also works on a slow machine.
func withOpening(site string, in time.Duration) string {
	return strings.Replace(site, "rate 200", "rate 200\n\t\topens "+time.Now().Add(in).UTC().Format(time.RFC3339Nano), 1)
}

// TestLobbyIsDrawn covers a sale with a lobby: joins, the draw, receipts, the order of admission and the published
// draw.
func TestLobbyIsDrawn(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	site, opens := withOpening(shop, time.Hour), time.Now().Add(time.Hour)
	e.mustLoad("", site)
	fans := make([]*fan, 12)
	for i := range fans {
		fans[i] = e.fan()
		p := fans[i].join().json(t)
		if p["state"] != "lobby" || p["rank"] != "0" || p["in_draw"] != true {
			t.Fatalf("in the lobby: %v", p)
		}
		if again := fans[i].join().json(t); again["tid"] != p["tid"] {
			t.Errorf("a second join gave another place: %v, before %v", again, p)
		}
	}
	if a := fans[0].get("/.wr/v1/demo/receipt"); a.StatusCode != http.StatusNotFound ||
		!strings.Contains(a.text, "when the lobby ends") {
		t.Errorf("a receipt before the draw: %d %s", a.StatusCode, a.text)
	}
	if a := fans[0].claim(); a.StatusCode != http.StatusAccepted || a.json(t)["rank"] != "0" {
		t.Errorf("a claim in the lobby: %d %s", a.StatusCode, a.text)
	}
	// The lobby closes five seconds before the opening. With a running clock, the first of the draw could miss their
	// turn on a slow machine.
	e.setClock(testClock{Frozen: opens.Add(-2 * time.Second)})
	e.until("the draw is done", func() bool { return fans[0].get("/.wr/v1/demo/place").json(t)["rank"] != "0" })
	late := e.fan()
	latecomer := late.join().json(t)
	if latecomer["class"] != float64(room.ClassArrival) {
		t.Errorf("a visitor who joins after the lobby: %v", latecomer)
	}
	ordinals := map[int64]uint64{}
	var root draw.Hash
	for _, f := range fans {
		p := f.get("/.wr/v1/demo/place").json(t)
		receipt, err := draw.ParseReceipt([]byte(f.get("/.wr/v1/demo/receipt").text))
		if err != nil {
			t.Fatal(err)
		}
		root = receipt.Root
		if err := receipt.Verify(draw.Trusted{}); err != nil || receipt.N != int64(len(fans)) || receipt.Room != "demo" {
			t.Errorf("receipt %+v: %v", receipt, err)
		}
		rank, _ := strconv.ParseUint(p["rank"].(string), 10, 64)
		if fmt.Sprint(receipt.Tid) != p["tid"] || receipt.Rank != rank {
			t.Errorf("the receipt has %v at %v, the place is %v", receipt.Tid, receipt.Rank, p)
		}
		ordinals[receipt.Ordinal] = rank
	}
	if len(ordinals) != len(fans) {
		t.Errorf("%d different ordinals for %d places", len(ordinals), len(fans))
	}
	for i := int64(2); i <= int64(len(fans)); i++ {
		if ordinals[i] <= ordinals[i-1] {
			t.Errorf("number %d has rank %d, number %d has %d", i, ordinals[i], i-1, ordinals[i-1])
		}
	}
	if a := late.get("/.wr/v1/demo/receipt"); a.StatusCode != http.StatusNotFound {
		t.Errorf("the receipt of a visitor outside the draw: %d", a.StatusCode)
	}
	report, err := draw.VerifyDraw(strings.NewReader(late.get("/.wr/v1/demo/log/draw").text))
	if err != nil || report.Header.Root != root {
		t.Errorf("the published draw: %+v %v", report, err)
	}
	checkDrawIsCacheable(t, e)
	// The three slots go to the first three of the draw, regardless of who claims first.
	e.until("three are inside", func() bool {
		e.advance(time.Second)
		for _, f := range slices.Backward(fans) {
			f.claim()
		}
		return e.demoRoom()["inside"] == 3.0
	})
	for _, f := range fans {
		receipt, _ := draw.ParseReceipt([]byte(f.get("/.wr/v1/demo/receipt").text))
		if inside := f.get("/buy/").StatusCode == http.StatusOK; inside != (receipt.Ordinal <= 3) {
			t.Errorf("number %d of the draw is inside: %v", receipt.Ordinal, inside)
		}
	}
}

// checkDrawIsCacheable checks the published draw's cache headers and a conditional request for it.
func checkDrawIsCacheable(t *testing.T, e *edge) {
	t.Helper()
	const path = "/.wr/v1/demo/log/draw"
	first := e.fan().get(path)
	tag := first.Header.Get("Etag")
	if tag == "" || !strings.Contains(first.Header.Get("Cache-Control"), "public, max-age=60") ||
		first.Header.Get("Access-Control-Allow-Origin") != "*" {
		t.Errorf("the published draw has the headers %v", first.Header)
	}
	if known := e.fan().do("GET", path, "", "If-None-Match", tag); known.StatusCode != http.StatusNotModified ||
		known.text != "" {
		t.Errorf("a draw that the client has: %d %s", known.StatusCode, known.text)
	}
}

// An operator can enter the beacon only after the list is sealed, and the receipt names its source.
func TestDrawWaitsForEnteredBeacon(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	site := strings.Replace(shop, "rate 200", "rate 200\n\t\tbeacon entered \"lotto of today\"", 1)
	e.mustLoad("", withOpening(site, time.Hour))
	f := e.fan()
	f.join()
	enter := func() response {
		return e.callAdmin("POST", "/waiting_room/rooms/demo/beacon", `{"beacon":"7 12 19","reason":"drawn on television"}`)
	}
	if a := enter(); a.StatusCode != 400 || !strings.Contains(a.text, "not sealed yet") {
		t.Errorf("before the seal: %d %s", a.StatusCode, a.text)
	}
	e.mustLoad("", withOpening(site, 0))
	e.until("the value is taken", func() bool { return enter().StatusCode == 200 })
	e.until("the draw is done", func() bool { return f.get("/.wr/v1/demo/place").json(t)["rank"] != "0" })
	receipt, err := draw.ParseReceipt([]byte(f.get("/.wr/v1/demo/receipt").text))
	if err != nil || receipt.Beacon.Mode() != draw.ModeEntered || receipt.Beacon.Source != "lotto of today" ||
		receipt.Beacon.Value != "7 12 19" {
		t.Errorf("%+v, %v", receipt, err)
	}
}
