package caddymodule

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/certmagic"
	"go.uber.org/zap"

	"ticketrush/caddymodule/line"
	"ticketrush/internal/testkit"
	"ticketrush/pass"
	"ticketrush/room"
	"ticketrush/room/host"
)

// A reload preserves an admitted visitor, a queued visitor and a request in flight.
func TestReloadKeepsPassesAndCounts(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	release, started := make(chan struct{}), make(chan struct{})
	slow := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		close(started)
		<-release
		_, _ = w.Write([]byte("finished"))
	}))
	defer slow.Close()
	site := shop + "\nreverse_proxy /buy/slow " + slow.URL
	e.mustLoad("", site)
	in, waits := e.fan(), e.fan()
	in.enter()
	place := waits.join().json(t)
	var g sync.WaitGroup
	g.Go(func() {
		if a := in.get("/buy/slow"); a.StatusCode != 200 || a.text != "finished" {
			t.Errorf("the request in flight: %d %q", a.StatusCode, a.text)
		}
	})
	<-started
	e.mustLoad("", strings.ReplaceAll(site, "max_active 3", "max_active 7"))
	close(release)
	g.Wait()
	if a := in.get("/buy/"); a.StatusCode != 200 {
		t.Errorf("the pass after a reload: %d", a.StatusCode)
	}
	if again := waits.join().json(t); again["rank"] != place["rank"] {
		t.Errorf("the place after a reload: %v, before %v", again, place)
	}
	r := e.demoRoom()
	if r["inside"] != 1.0 || r["joined"] != 2.0 || r["max_active"] != 7.0 {
		t.Errorf("the room after a reload: %v", r)
	}
	metrics := e.callAdmin("GET", "/metrics", "").text
	for _, want := range []string{`ticketrush_room_inside{room="demo"} 1`, `ticketrush_room_joins_total{room="demo"}`,
		`ticketrush_room_claims_total{result="granted",room="demo"}`} {
		if !strings.Contains(metrics, want) {
			t.Errorf("metrics lack %s", want)
		}
	}
}

// Passes and places stay valid when Caddy is restarted on the same storage.
func TestRestartKeepsPassesAndPlaces(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop)
	in, waits := e.fan(), e.fan()
	in.enter()
	place := waits.join().json(t)
	if a := e.callAdmin("POST", "/waiting_room/rooms/demo/rate", `{"rate":77}`); a.StatusCode != 200 {
		t.Fatalf("%d %s", a.StatusCode, a.text)
	}
	e.stop()
	e.mustLoad("", shop)
	if a := in.get("/buy/"); a.StatusCode != 200 {
		t.Errorf("the pass after a restart: %d %s", a.StatusCode, a.text)
	}
	if again := waits.join().json(t); again["rank"] != place["rank"] {
		t.Errorf("the place after a restart: %v, before %v", again, place)
	}
	if late := e.fan().join().json(t); late["rank"].(string) <= place["rank"].(string) {
		t.Errorf("rank %v after %v", late["rank"], place["rank"])
	}
	if r := e.demoRoom(); r["inside"] != 1.0 ||
		r["joined"] != 3.0 || r["rate"] != 77.0 {
		t.Errorf("the room after a restart: %v", r)
	}
}

// recoverFromCopy simulates a crash: it copies the live storage and loads the room from the copy.
func (e *edge) recoverFromCopy(name string) (left string, r *room.Room, batches []room.Batch) {
	e.t.Helper()
	left = filepath.Join(e.dir, name)
	if err := os.CopyFS(left, os.DirFS(filepath.Join(e.dir, "storage"))); err != nil {
		e.t.Fatal(err)
	}
	snapshot, batches, found, err := line.NewJournal(&certmagic.FileStorage{Path: left}, "demo").Load(e.t.Context())
	if err != nil || !found {
		e.t.Fatalf("found %v, %v", found, err)
	}
	if r, err = room.Restore(room.Settings{MaxActive: 3}, snapshot, batches, time.Now()); err != nil {
		e.t.Fatal(err)
	}
	return left, r, batches
}

// Every granted pass can be recovered from a copy of the live storage.
func TestCrashKeepsPasses(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop)
	tids := map[string]bool{}
	for range 3 {
		f := e.fan()
		f.enter()
		tids[f.get("/.wr/v1/demo/place").json(t)["tid"].(string)] = true
	}
	left, r, batches := e.recoverFromCopy("crashed")
	if n := r.Document(time.Now()).Inside; n != len(tids) {
		t.Errorf("%d inside after a crash, %d had a pass", n, len(tids))
	}
	if err := os.Remove(filepath.Join(left, "waiting_room/demo/log",
		fmt.Sprintf("%016x.json", batches[0].Seq))); err != nil {
		t.Fatal(err)
	}
	snapshot, batches, _, err := line.NewJournal(&certmagic.FileStorage{Path: left}, "demo").Load(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := room.Restore(room.Settings{}, snapshot, batches, time.Now()); err == nil {
		t.Error("a journal with a gap was accepted")
	}
}

// The rate and max_active hold while many visitors claim continuously.
func TestLimitsHoldUnderConcurrentClaims(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	const rate, limit, crowd = 20, 30, 60
	settings := strings.NewReplacer("rate 200", fmt.Sprint("rate ", rate), "max_active 3",
		fmt.Sprint("max_active ", limit), "pass 1m", "pass 10m")
	e.mustLoad("", settings.Replace(shop))
	var inside atomic.Int64
	began := time.Now()
	var g sync.WaitGroup
	for range crowd {
		f := e.fan()
		g.Go(func() {
			f.join()
			// Visitors who are still waiting when the last slot is taken claim once more.
			f.until("the room is full", func() bool {
				full := inside.Load() >= limit
				if f.claim().StatusCode != http.StatusCreated {
					return full
				}
				// The rate is an upper bound, so a slow machine cannot exceed it.
				if n := inside.Add(1); n > int64(rate/2+rate*time.Since(began).Seconds()+1) {
					t.Errorf("%d passes after %v, at %d a second", n, time.Since(began), rate)
				}
				return true
			})
		})
	}
	g.Wait()
	if n := inside.Load(); n != limit {
		t.Errorf("%d are inside, max_active is %d and %d came", n, limit, crowd)
	}
	if r := e.demoRoom(); r["inside"] != float64(limit) {
		t.Errorf("%v", r)
	}
}

// failingStorage is a storage whose writes fail while broken is set.
type failingStorage struct {
	certmagic.Storage
	broken   atomic.Bool
	failures atomic.Int64
}

var errBroken = errors.New("the disk is full")

func (b *failingStorage) Store(ctx context.Context, key string, value []byte) error {
	if b.broken.Load() {
		b.failures.Add(1)
		return errBroken
	}
	return b.Storage.Store(ctx, key, value)
}

// No claim is granted while the storage fails, and claims succeed again after it recovers.
func TestPassIsGrantedOnlyWhenDurable(t *testing.T) {
	t.Parallel()
	text, err := pass.NewKeysFile()
	if err != nil {
		t.Fatal(err)
	}
	keys, err := pass.ParseKeyring(text)
	if err != nil {
		t.Fatal(err)
	}
	storage := &failingStorage{Storage: &certmagic.FileStorage{Path: t.TempDir()}}
	k := line.New("brittle", "edge")
	k.Start(line.RoomConfig{Settings: room.Settings{Rate: 100}.WithDefaults(), Storage: storage}, keys, zap.NewNop())
	h := &Handler{Room: "brittle", keeper: k, shared: &sharedRoom{}, names: newCookieNames("brittle", ""),
		Place: caddy.Duration(time.Hour)}
	k.Refresh(t.Context())
	v, err := h.joinQueue(httptest.NewRequestWithContext(t.Context(), "POST", "/", nil), visit{}, &input{})
	if err != nil {
		t.Fatal(err)
	}
	testkit.Until(t, "the visitor is called", func() bool { return h.queueStatus(v).Standing == room.StandingEligible })
	storage.broken.Store(true)
	for storage.failures.Load() < 3 {
		ctx, cancel := context.WithTimeout(t.Context(), 2*room.TickEvery)
		_, granted, err := h.claim(ctx, &v)
		if cancel(); granted && err == nil {
			t.Fatal("a pass was granted without being stored")
		}
	}
	storage.broken.Store(false)
	testkit.Until(t, "a claim is granted", func() bool {
		_, granted, err := h.claim(t.Context(), &v)
		return granted && err == nil
	})
	if err := k.Destruct(); err != nil {
		t.Fatal(err)
	}
	snapshot, batches, found, err := line.NewJournal(storage, "brittle").Load(t.Context())
	if err != nil || !found || len(batches) != 0 || len(snapshot.Inside) != 1 {
		t.Errorf("after the stop: %d batches, %d inside, %v", len(batches), len(snapshot.Inside), err)
	}
	if _, _, err := h.claim(t.Context(), &v); !errors.Is(err, host.ErrNotReady) {
		t.Errorf("a claim after the stop: %v", err)
	}
}

// A pass stops working when it expires, and its slot is reused only after the grace period.
func TestExpiredPassFreesSlot(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", strings.NewReplacer("grace 1s", "grace 10m", "pass 1m", "pass 10m", "max_active 3", "max_active 1").
		Replace(shop))
	f, next := e.fan(), e.fan()
	passed := f.enter()["pass"]
	next.join()
	wantQueued := func(when string) {
		t.Helper()
		// Without the call, the claim would be rejected even if the slot were free.
		wantStatus(t, e.callAdmin("POST", "/waiting_room/rooms/demo/frontier", `{"open":1}`), http.StatusOK)
		e.until("the next visitor is called", func() bool {
			return next.get("/.wr/v1/demo/place").json(t)["state"] == "eligible"
		})
		if a := next.claim(); a.StatusCode != http.StatusAccepted || a.Header.Get("Retry-After") == "" {
			t.Fatalf("a claim %s: %d %s", when, a.StatusCode, a.text)
		}
	}
	e.advance(5 * time.Minute)
	wantQueued("while the pass is valid")
	e.advance(10 * time.Minute)
	wantStatus(t, e.fan().do("GET", "/buy/", "", bearer(passed)...), http.StatusTooManyRequests)
	wantQueued("during the grace period")
	e.advance(6 * time.Minute)
	next.enter()
	if a := next.get("/buy/"); a.StatusCode != 200 {
		t.Errorf("the next visitor: %d", a.StatusCode)
	}
	if a := f.get("/.wr/v1/demo/place"); a.StatusCode != 200 {
		t.Errorf("the place outlives the pass: %d %s", a.StatusCode, a.text)
	}
}
