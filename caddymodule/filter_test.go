package caddymodule

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// loadBusyRoom loads a room with one admitted and one waiting visitor, so that the bot filter applies. more is added to
// the room's options.
func loadBusyRoom(e *edge, more string) {
	e.t.Helper()
	e.mustLoad("", strings.Replace(shop, "max_active 3", "max_active 1\n\t\t"+more, 1))
	e.fan().enter()
	e.fan().join()
	e.until("a visitor is waiting", func() bool { return e.joined() == 2 && e.room("waiting") == 1.0 })
}

func (e *edge) room(field string) any {
	e.t.Helper()
	return e.demoRoom()[field]
}

// joined returns the number of settled places.
func (e *edge) joined() int { e.t.Helper(); return int(e.room("joined").(float64)) }

// solveChallenge solves an ALTCHA proof of work.
func solveChallenge(t *testing.T, challenge any) string {
	t.Helper()
	text, err := json.Marshal(challenge)
	if err != nil {
		t.Fatal(err)
	}
	var c struct {
		Parameters struct {
			Cost, KeyLength        int
			KeyPrefix, Nonce, Salt string
		}
	}
	if err := json.Unmarshal(text, &c); err != nil {
		t.Fatal(err)
	}
	p := c.Parameters
	nonce, _ := hex.DecodeString(p.Nonce)
	salt, _ := hex.DecodeString(p.Salt)
	for counter := uint32(0); ; counter++ {
		key, err := pbkdf2.Key(sha256.New, string(binary.BigEndian.AppendUint32(nonce, counter)), salt, p.Cost, p.KeyLength)
		if err != nil {
			t.Fatal(err)
		}
		if derived := hex.EncodeToString(key); strings.HasPrefix(derived, p.KeyPrefix) {
			return base64.StdEncoding.EncodeToString(fmt.Appendf(nil,
				`{"challenge":%s,"solution":{"counter":%d,"derivedKey":%q}}`,
				text, counter, derived))
		}
	}
}

func (f *fan) joinWithWork(work string) map[string]any {
	f.t.Helper()
	return f.do("POST", "/.wr/v1/demo/join", body(f.t, "work", work)).json(f.t)
}

// A flood of first requests does not lengthen the queue.
func TestPlaceSettlesOnSecondRequest(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	loadBusyRoom(e, "")
	for range 50 {
		if a := e.fan().navigate("/buy/"); a.StatusCode != 202 {
			t.Fatalf("a first request: %d", a.StatusCode)
		}
	}
	f := e.fan()
	f.navigate("/buy/")
	first := f.cookie("wr_demo_pub")
	if n := e.joined(); n != 2 {
		t.Errorf("%d places are settled, want 2", n)
	}
	f.navigate("/buy/") // without JavaScript
	e.until("the returning visitor's place is settled", func() bool { return e.joined() == 3 })
	if now := f.cookie("wr_demo_pub"); now != first {
		t.Errorf("the place is %s, and was %s at the first request", now, first)
	}
	for range 3 {
		f.navigate("/buy/")
		if p := f.get("/.wr/v1/demo/place").json(t); p["settled"] != true || p["settle"] != nil {
			t.Errorf("a settled place: %v", p)
		}
	}
	if n := e.joined(); n != 3 {
		t.Errorf("%d places are settled after more requests by the same visitor", n)
	}
}

// Beyond a network's free places, each place needs a proof of work or a wait of 45 seconds. The wait also works for
// clients that are unaware of the filter, and a solution cannot be reused.
func TestCrowdedNetworkNeedsWorkOrWait(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	loadBusyRoom(e, "places 1 {\n private\n work 20\n}")
	e.fan().join() // the last free place; joins into the empty room were not counted
	page, app, plain := e.fan(), e.fan(), e.fan()
	p := page.join().json(t)
	if p["settled"] != false || p["settle"].(map[string]any)["wait_s"].(float64) < 44 || p["reference"] == nil {
		t.Fatalf("beyond the free places: %v", p)
	}
	work := solveChallenge(t, p["settle"].(map[string]any)["work"])
	if a := app.joinWithWork(work); a["settled"] != false {
		t.Errorf("another visitor's solution: %v", a)
	}
	if a := plain.navigate("/buy/"); !strings.Contains(a.text, "45 seconds") {
		t.Errorf("the page without JavaScript does not show the wait: %s", a.text)
	}
	if a := page.joinWithWork(work); a["settled"] != true || a["rank"] != p["rank"] || a["tid"] != p["tid"] {
		t.Errorf("after the work: %v, was %v", a, p)
	}
	for range 5 {
		page.joinWithWork(work)
		if a := app.claim().json(t); a["settled"] != false || a["settle"] == nil || a["state"] == "admitted" {
			t.Errorf("a claim with an unsettled place: %v", a)
		}
	}
	e.until("the solved place is settled", func() bool { return e.joined() == 4 })
	e.advance(46 * time.Second)
	e.until("a polling app's place is settled",
		func() bool { return app.get("/.wr/v1/demo/place").json(t)["settled"] == true })
	plain.navigate("/buy/")
	e.until("the place of a browser without JavaScript is settled", func() bool { return e.joined() == 6 })
}

// The admin API changes the filter without a reload, reports its effect, and explains support references.
func TestAdminAPIChangesFilter(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	loadBusyRoom(e, "places 0 {\n private\n}\n\t\tsuspect curl {\n header User-Agent curl*\n}")
	f := e.fan()
	p := f.do("POST", "/.wr/v1/demo/join", "{}", "User-Agent", "curl/8").json(t)
	if p["settled"] != false {
		t.Fatalf("no place is free: %v", p)
	}
	look := func(query string) map[string]any {
		t.Helper()
		return e.callAdmin("GET", "/waiting_room/rooms/demo/filter"+query, "").json(t)
	}
	if place := look("?place=" + p["reference"].(string))["place"].(map[string]any); place["rule"] != "curl" ||
		!strings.Contains(place["why"].(string), "no free places left") {
		t.Errorf("the reference %v is explained as %v", p["reference"], place)
	}
	if a := e.callAdmin("GET", "/waiting_room/rooms/demo/filter?place=nonsense", ""); a.StatusCode != 400 {
		t.Errorf("no reference: %d %s", a.StatusCode, a.text)
	}
	set := func(body string, want map[string]any) {
		t.Helper()
		if a := e.callAdmin("POST", "/waiting_room/rooms/demo/filter", body); a.StatusCode != 200 {
			t.Fatalf("%s: %d %s", body, a.StatusCode, a.text)
		}
		got := look("")
		for name, value := range want {
			if got[name] != value {
				t.Errorf("after %s %s is %v", body, name, got[name])
			}
		}
	}
	set(`{"mode":"shadow","reason":"too strict"}`, map[string]any{"mode": "shadow", "free": 0.0, "accounts": "none"})
	if a := e.fan().join().json(t); a["settled"] != true {
		t.Errorf("a visitor is challenged in shadow mode: %v", a)
	}
	set(`{"mode":"on","free":50,"reason":"a school"}`, map[string]any{"mode": "on", "free": 50.0})
	if a := e.fan().join().json(t); a["settled"] != true {
		t.Errorf("a visitor is challenged despite free places: %v", a)
	}
	if a := e.fan().do("POST", "/.wr/v1/demo/join", "{}", "User-Agent", "curl/8").json(t); a["settled"] != false {
		t.Errorf("a suspect visitor got a free place: %v", a)
	}
	if n := look("")["networks"].([]any); len(n) != 1 || n[0].(map[string]any)["places"].(float64) < 2 {
		t.Errorf("the networks: %v", n)
	}
	if got := look(""); got["open"].(float64) < 2 || got["places"].(map[string]any)["free"].(float64) < 1 ||
		got["rules"].(map[string]any)["curl"] == nil {
		t.Errorf("settled places by label: %v", got)
	}
	set(`{"reset":true,"reason":"as before"}`, map[string]any{"mode": "on", "free": 0.0})
	e.waitForRoom()
	e.mustLoad("", strings.Replace(shop, "max_active 3", "max_active 1\n\t\tfilter off", 1))
	e.fan().navigate("/buy/")
	e.until("with the filter off a first request settles", func() bool { return e.joined() == 5 })
}

// With required accounts, no place settles without an account. An account has one place across its devices, with the
// rank of its first request. An operator can make accounts optional while the site's sign-in is down.
func TestOnePlaceForEachAccount(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", strings.Replace(accountShop, "KEYS", siteKeysFile(t), 1))
	f, phone, stranger := e.fan(), e.fan(), e.fan()
	f.navigate("/buy/")
	first := f.get("/.wr/v1/demo/place").json(t)
	if needs, _ := first["settle"].(map[string]any); first["settled"] != false ||
		needs["sign_in"] != "/login?from=sale&return=%2Fbuy%2F" {
		t.Fatalf("without an account: %v", first)
	}
	if a := stranger.navigate("/buy/"); !strings.Contains(a.text, `href="/login?from=sale&amp;return=%2Fbuy%2F"`) {
		t.Errorf("the page does not lead to the login: %s", a.text)
	}
	token := accountToken(t, "u_1", time.Hour)
	f.setCookie(accountCookie, token)
	if p := f.join().json(t); p["settled"] != true || p["rank"] != first["rank"] || p["tid"] == first["tid"] {
		t.Errorf("signed in: %v, was %v", p, first)
	}
	place := f.get("/.wr/v1/demo/place").json(t)
	for range 5 {
		again := phone.do("POST", "/.wr/v1/demo/join", `{"anew":true}`, "X-Account-Token", token).json(t)
		if again["tid"] != place["tid"] || again["rank"] != place["rank"] {
			t.Errorf("on another device the account has %v, and here %v", again, place)
		}
	}
	e.until("one place is settled", func() bool { return e.joined() == 1 })
	if a := stranger.claim().json(t); a["settled"] != false {
		t.Errorf("a claim without an account: %v", a)
	}
	e.callAdmin("POST", "/waiting_room/rooms/demo/filter", `{"accounts":"optional","reason":"the login is down"}`)
	stranger.enter()

	opens := "waiting_room demo {\n\t\topens " + time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	e.mustLoad("", strings.NewReplacer("KEYS", siteKeysFile(t), "waiting_room demo {", opens).Replace(accountShop))
	e.callAdmin("POST", "/waiting_room/rooms/demo/filter", `{"reset":true,"reason":"the login works"}`)
	if a := e.fan().navigate("/buy/"); !strings.Contains(a.text, "Sign in to join") {
		t.Errorf("the page of the lobby does not lead to the login: %s", a.text)
	}
}

// Lobby joins block on the owner, so many from one network overlap. Together they must not exceed its free places.
func TestConcurrentJoinsRespectFreePlaces(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	opens := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	e.mustLoad("", strings.Replace(shop, "max_active 3", "max_active 1\nopens "+opens+"\nplaces 4 {\n private\n}", 1))
	var counted atomic.Int64
	var all sync.WaitGroup
	for range 40 {
		f := e.fan()
		all.Go(func() {
			if f.do("POST", "/.wr/v1/demo/join", "{}").json(t)["settled"] == true {
				counted.Add(1)
			}
		})
	}
	all.Wait()
	if n := counted.Load(); n != 4 {
		t.Errorf("%d places are settled, want the 4 free places", n)
	}
}

// Replaying the token of a first request needs no second proof of work, and does not use up the network's free places.
func TestReplayedPlaceIsCountedOnce(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	loadBusyRoom(e, "places 3 {\n private\n}")
	places := func() (sum float64) {
		t.Helper()
		for _, n := range e.callAdmin("GET", "/waiting_room/rooms/demo/filter", "").json(t)["networks"].([]any) {
			sum += n.(map[string]any)["places"].(float64)
		}
		return sum
	}
	f := e.fan()
	f.navigate("/buy/")
	first := f.cookie("wr_demo_place")
	before := places()
	for range 10 {
		p := e.fan().do("POST", "/.wr/v1/demo/join", "{}", "Authorization", "WaitingRoom "+first).json(t)
		if p["settled"] != true {
			t.Fatalf("a settled place is challenged again: %v", p)
		}
	}
	if n := places(); n != before+1 {
		t.Errorf("one place is counted %v times in its network", n-before)
	}
	e.until("the place is counted in the queue", func() bool { return e.joined() == 3 })
}
