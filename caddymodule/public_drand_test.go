package caddymodule

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"ticketrush/room/draw"
)

// Recorded responses of drand's quicknet relays. The tests have no network, so the room's clock is set to the time of
// the recorded round.
const (
	recordedRound  = 32281667
	recordedAnswer = `{"round":32281667,` +
		`"signature":"b0f5ae301358ff87a9d3dd539ed4a07c0148b1ab4f7b61a8ca43c7e9ca7ca9553e4faae9188deb30b2cd1a7f447e3e5b",` +
		`"previous_signature":""}`
	recordedValue = "4fd2fc55983dbfa3f446d8a0bd56f16cc8c5e76afd1ec154b60d477cbabed13b"
	anotherAnswer = `{"round":1000,` +
		`"signature":"b44679b9a59af2ec876b1a6b1ad52ea9b1615fc3982b19576350f93447cb1125e342b73a8dd2bacbe47e4b6b63ed5e39"}`
)

// invalidRounds are relay responses that must not be accepted as the round.
var invalidRounds = []string{
	"<html>be back soon</html>", anotherAnswer, strings.Replace(anotherAnswer, "1000", "32281667", 1),
	strings.Replace(recordedAnswer, "b0f5", "b0f6", 1),
	strings.Replace(recordedAnswer, `"previous_signature":""`, `"randomness":"`+strings.Repeat("00", 32)+`"`, 1),
}

// relay is a local fake of drand's HTTP API.
type relay struct {
	*httptest.Server
	requests atomic.Int64
}

func newRelay(t *testing.T, answer func(n int64, w http.ResponseWriter, r *http.Request)) *relay {
	t.Helper()
	r := &relay{}
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if req.URL.Path != draw.Quicknet().Path(recordedRound) {
			t.Errorf("unexpected request to the relay: %s", req.URL.Path)
		}
		answer(r.requests.Add(1)-1, w, req)
	}))
	t.Cleanup(r.Close)
	return r
}

// sealForRound returns a time at which a sealed list selects the recorded round.
func sealForRound() time.Time { return draw.Quicknet().TimeOf(recordedRound).Add(-2 * time.Second) }

// opensForRound returns the opening time that closes the lobby just before sealForRound.
func opensForRound() time.Time { return sealForRound().Add(4 * time.Second) }

func siteForRound(beacon string) string {
	return strings.Replace(shared, "rate 200",
		"rate 200\n\t\tbeacon "+beacon+"\n\t\topens "+opensForRound().UTC().Format(time.RFC3339Nano), 1)
}

// lobbyAtRound starts a room, fills its lobby, and moves its clock to the opening, where the draw needs the recorded
// round. It returns the visitors.
func lobbyAtRound(t *testing.T, e *edge, beacon string) []*fan {
	t.Helper()
	e.setClock(testClock{Frozen: sealForRound().Add(-time.Hour)})
	e.mustLoad("", siteForRound("drand "+beacon))
	fans := make([]*fan, 5)
	for i := range fans {
		fans[i] = e.fan()
		if p := fans[i].join().json(t); p["in_draw"] != true {
			t.Fatalf("in the lobby: %v", p)
		}
	}
	e.setClock(testClock{Frozen: sealForRound()})
	e.until("the draw waits for the round", func() bool { return strings.Contains(e.drawWaitReason(), "comes out at") })
	e.setClock(testClock{Offset: time.Until(opensForRound())})
	return fans
}

// drawWaitReason returns the admin API's reason for the delay of the draw.
func (e *edge) drawWaitReason() string {
	text, _ := e.demoRoom()["draw_waits"].(string)
	return text
}

// checkDrandDraw verifies the receipts, and runs verify-draw on the published draw and the audit log.
func checkDrandDraw(t *testing.T, e *edge, fans []*fan) {
	t.Helper()
	e.until("the draw is done", func() bool { return fans[0].get("/.wr/v1/demo/place").json(t)["rank"] != "0" })
	for _, f := range fans {
		receipt, err := draw.ParseReceipt([]byte(f.get("/.wr/v1/demo/receipt").text))
		if err != nil {
			t.Fatal(err)
		}
		if err := receipt.Verify(draw.Trusted{}); err != nil {
			t.Error(err)
		}
		if b := receipt.Beacon; b.Mode() != draw.ModeDrand || b.Round != recordedRound || b.Value != recordedValue ||
			receipt.N != int64(len(fans)) {
			t.Errorf("%+v", receipt)
		}
	}
	if text := e.drawWaitReason(); text != "" {
		t.Errorf("after the draw, draw_waits is still set: %s", text)
	}
	e.until("three are inside", func() bool {
		for _, f := range fans {
			f.claim()
		}
		return e.demoRoom()["inside"] == 3.0
	})
	verifyDraw(t, e)
}

// The draw completes with a genuine drand round, after relays have timed out, failed and returned invalid rounds.
func TestDrawByDrand(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	var allReported atomic.Bool // the admin API has reported every failure; each shows for a second, so they repeat
	liar := newRelay(t, func(n int64, w http.ResponseWriter, r *http.Request) {
		if turn := int(n) % (1 + len(invalidRounds)); turn > 0 {
			fmt.Fprint(w, invalidRounds[turn-1])
		} else if !allReported.Load() {
			<-r.Context().Done() // never responds
		}
	})
	honest := newRelay(t, func(_ int64, w http.ResponseWriter, _ *http.Request) {
		if !allReported.Load() {
			http.Error(w, "not yet", http.StatusNotFound)
			return
		}
		fmt.Fprint(w, recordedAnswer)
	})
	fans := lobbyAtRound(t, e, liar.URL+" "+liar.URL+"/ "+honest.URL)
	unreported := []string{"deadline exceeded", "not the expected JSON", "round 1000, want",
		"not that of drand", "randomness", "404 Not Found"}
	shown := false
	e.until("the admin API has reported every failure", func() bool {
		text := e.drawWaitReason()
		unreported = slices.DeleteFunc(unreported, func(want string) bool { return strings.Contains(text, want) })
		if fans[0].claim().StatusCode == http.StatusCreated {
			t.Fatal("a pass before the draw")
		}
		shown = shown || strings.Contains(e.callAdmin("GET", "/metrics", "").text,
			`ticketrush_room_draw_waits{room="demo"} 1`)
		return len(unreported) == 0
	})
	allReported.Store(true)
	if !shown {
		t.Error("no metric reports the delayed draw")
	}
	checkDrandDraw(t, e, fans)
}

// If all relays are down, an operator can enter the round, but only the genuine one.
func TestDrawByDrandWithoutARelay(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	gone := newRelay(t, func(_ int64, w http.ResponseWriter,
		_ *http.Request) {
		http.Error(w, "gone", http.StatusBadGateway)
	})
	fans := lobbyAtRound(t, e, gone.URL)
	e.until("the admin API reports the error", func() bool {
		return strings.Contains(e.drawWaitReason(), "502 Bad Gateway; configure other relays, or enter")
	})
	// The list is sealed, so the draw must use the round that the seal names, even if the configuration changes.
	told := gone.requests.Load()
	e.mustLoad("", siteForRound("operator"))
	e.until("the draw still waits", func() bool { return gone.requests.Load() > told })
	enter := func(value string) response {
		return e.callAdmin("POST", "/waiting_room/rooms/demo/beacon",
			fmt.Sprintf(`{"beacon":%q,"reason":"read by curl"}`, value))
	}
	for _, invalid := range invalidRounds {
		if a := enter(invalid); a.StatusCode != http.StatusBadRequest {
			t.Errorf("%s is entered: %d %s", invalid, a.StatusCode, a.text)
		}
	}
	if a := enter(recordedAnswer); a.StatusCode != http.StatusOK {
		t.Fatalf("the round is entered: %d %s", a.StatusCode, a.text)
	}
	checkDrandDraw(t, e, fans)
}
