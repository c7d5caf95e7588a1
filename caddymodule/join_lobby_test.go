package caddymodule

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"ticketrush/pass"
)

// A lobby place reports in_draw once the owner has stored it. An unconfirmed place is registered at its next join.
func TestLobbyPlaceReportsInDraw(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	lobby := strings.Replace(shop, "rate 200", "rate 200\n\t\topens "+time.Now().Add(time.Hour).UTC().Format(time.RFC3339),
		1)
	e.mustLoad("", lobby)
	f, b := e.fan(), newBrowser(t)
	place := f.joinWith(b).json(t)
	if place["in_draw"] != true || f.get("/.wr/v1/demo/place").json(t)["in_draw"] != true {
		t.Fatalf("%v", place)
	}
	// Build the unconfirmed lobby place that an edge issues if it loses its owner during the join.
	before := e.room("lobby").(float64)
	text, err := e.generatedKeys().Sign(&pass.Token{
		Type: pass.Lobby, Flags: pass.Unbound, Room: pass.RoomNumber("demo"), Edition: 1, Tid: randomTid(),
		Issued: time.Now(), Expires: time.Now().Add(time.Hour),
	})
	if err != nil {
		t.Fatal(err)
	}
	g := e.fan()
	g.setCookie("wr_demo_place", text)
	if p := g.get("/.wr/v1/demo/place").json(t); p["in_draw"] == true || p["state"] != "lobby" {
		t.Errorf("the unconfirmed place: %v", p)
	}
	if p := g.join().json(t); p["in_draw"] != true || p["rank"] != "0" {
		t.Errorf("joined again: %v", p)
	}
	e.until("the owner has it", func() bool {
		return g.get("/.wr/v1/demo/frontier").json(t)["lobby"].(float64) > before
	})
}

// A place with a TTL of 24 hours that is issued three days before the sale is valid until 24 hours after the opening.
func TestPlaceTTLStartsAtOpening(t *testing.T) {
	t.Parallel()
	const lobby = 72 * time.Hour
	e := newChildEdge(t)
	e.mustLoad("", withOpening(shop, lobby))
	cookies := e.fan().join().Cookies()
	at := slices.IndexFunc(cookies, func(c *http.Cookie) bool { return c.Name == "wr_demo_place" })
	if at < 0 {
		t.Fatalf("no place among %v", cookies)
	}
	place := cookies[at]
	if ttl := time.Duration(place.MaxAge) * time.Second; ttl.Round(time.Hour) != lobby+24*time.Hour {
		t.Errorf("the browser keeps the place for %v", ttl)
	}
	keys, number := e.generatedKeys(), pass.RoomNumber("demo")
	for after, valid := range map[time.Duration]bool{23 * time.Hour: true, 25 * time.Hour: false} {
		err := keys.Verify(place.Value, pass.Lobby, number, time.Now().Add(lobby+after), new(pass.Token))
		if (err == nil) != valid {
			t.Errorf("%v after the opening: %v, want valid = %t", after, err, valid)
		}
	}
}
