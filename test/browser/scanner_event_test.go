//go:build browser

package browser

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"ticketrush/client/shop"
	"ticketrush/stockd/chart"
)

// doorEvent is an event with one large standing area, which starts in an hour.
type doorEvent struct {
	t    testing.TB
	demo demoInfo
	slug string
}

// newDoorEvent creates a doorEvent. more adds or overrides fields of the event.
func newDoorEvent(t testing.TB, demo demoInfo, slug string, more map[string]any) doorEvent {
	t.Helper()
	venue := meadowChart()
	venue.Format, venue.Name, venue.Areas[1].Capacity = chart.Format, slug, 60_000
	venue.Areas, venue.Categories = venue.Areas[1:], venue.Categories[1:]
	e := doorEvent{t, demo, slug}
	var stored struct{ ID string }
	e.call("POST", "/v1/charts", venue, &stored)
	event := map[string]any{"slug": slug, "name": "Lakeside <b>Open Air</b>", "currency": "EUR", "open": true,
		"chart": stored.ID, "starts_at": time.Now().Add(time.Hour).UTC().Format(time.RFC3339),
		"types": []string{"adult", "sunday"}, "prices": []any{
			map[string]any{"category": "Regular", "type": "adult", "face": 1000},
			map[string]any{"category": "Regular", "type": "sunday", "face": 500}}}
	maps.Copy(event, more)
	e.call("POST", "/v1/events", event, nil)
	return e
}

// call sends a request with the operator's key. A path without a leading slash is relative to the event.
func (e doorEvent) call(method, path string, body, into any) {
	e.t.Helper()
	if !strings.HasPrefix(path, "/") {
		path = shop.EventPath(e.slug) + "/" + path
	}
	callAPI(e.t, e.demo, e.demo.APIKey, shop.Call{Method: method, Path: path, Body: body, Into: into})
}

// invite issues free tickets to a guest, and returns the order's ID and the ticket codes.
func (e doorEvent) invite(name, kind string, tickets int) (order string, codes []string) {
	e.t.Helper()
	var list struct{ Guests []struct{ Order string } }
	guest := map[string]any{"name": name, "tickets": tickets}
	e.call("POST", "guests?type="+kind, map[string]any{"guests": []any{guest}}, &list)
	order = list.Guests[0].Order
	return order, e.codesOf(order, tickets)
}

func (e doorEvent) codesOf(order string, count int) (codes []string) {
	e.t.Helper()
	var issued struct{ Tickets []shop.Ticket }
	for deadline := time.Now().Add(stepTimeout); len(issued.Tickets) < count; { // the request waits for the tickets
		if time.Now().After(deadline) {
			e.t.Fatalf("order %s has %d of %d tickets", order, len(issued.Tickets), count)
		}
		e.call("GET", "/v1/orders/"+order+"/tickets", nil, &issued)
	}
	for _, ticket := range issued.Tickets {
		codes = append(codes, ticket.Code)
	}
	return codes
}

type doorLink struct{ ID, Path string }

func (e doorEvent) createLink(gate string, rehearsal bool) (link doorLink) {
	e.t.Helper()
	e.call("POST", "door-links", map[string]any{"name": gate, "rehearsal": rehearsal}, &link)
	return link
}

// awaitStatus waits until the server reports the given numbers.
func (e doorEvent) awaitStatus(inside, doubleEntries int) {
	e.t.Helper()
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for deadline := time.Now().Add(stepTimeout); ; <-tick.C {
		var status struct {
			Inside  int
			Doubles int `json:"double_entries"`
		}
		if e.call("GET", "door/status", nil, &status); status.Inside == inside && status.Doubles == doubleEntries {
			return
		}
		if time.Now().After(deadline) {
			e.t.Fatalf("the status is %+v, want %d inside and %d double entries", status, inside, doubleEntries)
		}
	}
}

// venueNetwork is a proxy between a phone and the demo. Unlike the browser's emulation, it also affects service
// workers.
type venueNetwork struct {
	url  string
	down atomic.Bool // closes every connection without a response
	// stallNextScan forwards the next scan but withholds its response, and then takes the network down.
	stallNextScan atomic.Bool
	rejected      sync.Map // maps a path to the status with which its requests fail
	// failNextScan is a status with which to replace the response to the next scan, which is still forwarded.
	failNextScan atomic.Int32
}

func startVenueNetwork(t testing.TB, demo demoInfo) *venueNetwork {
	t.Helper()
	target, err := url.Parse(demo.Site)
	if err != nil {
		t.Fatal(err)
	}
	n, proxy := &venueNetwork{}, httputil.NewSingleHostReverseProxy(target)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch status, rejected := n.rejected.Load(r.URL.Path); {
		case n.down.Load():
			panic(http.ErrAbortHandler)
		case rejected:
			http.Error(w, "{}", status.(int))
		case r.URL.Path == "/v1/door/scans" && n.stallNextScan.Swap(false):
			n.down.Store(true)
			proxy.ServeHTTP(httptest.NewRecorder(), r)
			<-r.Context().Done()
		case r.URL.Path == "/v1/door/scans" && n.failNextScan.Load() != 0:
			proxy.ServeHTTP(httptest.NewRecorder(), r)
			w.WriteHeader(int(n.failNextScan.Swap(0)))
		default:
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(func() { _ = server.Config.Close() }) // server.Close would wait for a stalled request
	n.url = server.URL
	return n
}

// typeAll types the codes one after the other, and returns the results of their verdicts.
func (p doorPhone) typeAll(codes ...string) []string {
	p.t.Helper()
	list, _ := json.Marshal(codes)
	return eval[[]string](p.fan, fmt.Sprintf(`(async () => { const verdicts = [], panel = document.querySelector('#verdict');
		for (const code of %s) {
			const shown = new Promise((done) => new MutationObserver((_, observer) => {
				if (panel.dataset.result !== 'checking') done(observer.disconnect());
			}).observe(panel, {attributeFilter: ['data-result']}));
			for (const key of [...code, 'Enter']) dispatchEvent(new KeyboardEvent('keydown', {key}));
			await shown;
			verdicts.push(panel.dataset.result);
		}
		return verdicts; })()`, list))
}
