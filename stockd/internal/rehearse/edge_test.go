package rehearse

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"ticketrush/internal/testkit"
	"ticketrush/stockd/command/failure"
)

func TestCrowdPassesThroughTheQueueToNginx(t *testing.T) {
	t.Parallel()
	site, accessLog := startNginx(t)
	edge := startRoom(t, "rate 20\nmax_active 8\ngrace 1s", site)
	o := smallCrowd(12, edge.URL+"/", edge.URL+"/buy/", edge.URL+"/buy/cart")
	o.Leave = true // the last four visitors need a freed slot
	r := rehearse(t.Context(), t, o)
	if c := r.Totals; r.code != failure.Done || r.End != endCompleted || r.Room != "sale" || c.Completed != 12 ||
		c.Admitted != 12 || c.Direct != 0 || c.Waiting != 0 || c.Inside != 0 || c.PeakWaiting == 0 {
		t.Errorf("exit code %d, end %s, room %q, totals %+v", r.code, r.End, r.Room, c)
	}
	if r.Wait.Count != 12 || r.Wait.Max < 1000 || r.SiteLatency.Count != 36 || r.RoomLatency.Count < 36 {
		t.Errorf("wait %+v, site %+v, room %+v", r.Wait, r.SiteLatency, r.RoomLatency)
	}
	testkit.Until(t, "twelve passes and places at the edge", func() bool { // places are counted after a sync
		room := readRoom(t, edge)
		return room.Granted == 12 && room.Joined == 12
	})
	testkit.Until(t, "a cart for each of twelve visitor IDs in nginx's log", func() bool {
		log, _ := os.ReadFile(accessLog)
		carts := map[string]bool{}
		for line := range strings.Lines(string(log)) {
			if tid, ok := strings.CutSuffix(line, " /buy/cart 200\n"); ok {
				carts[tid] = true
			}
		}
		return len(carts) == 12
	})
}

func TestVisitorsEnterAnEmptyRoomDirectlyAndRenew(t *testing.T) {
	t.Parallel()
	site, _ := startNginx(t)
	edge := startRoom(t, "queue when_full\nrate 1000", site)
	o := smallCrowd(5, edge.URL+"/buy/", edge.URL+"/buy/cart", edge.URL+"/buy/missing")
	o.Renew = true
	r := rehearse(t.Context(), t, o)
	if c := r.Totals; c.Direct != 5 || c.Completed != 5 || c.PeakWaiting != 0 || c.Renewals != 5 || r.Wait.Max != 0 {
		t.Errorf("totals %+v, wait %+v", c, r.Wait)
	}
	want := ErrorCount{o.URLs[2], "404 Not Found", 5}
	if r.code != failure.Failed || len(r.Errors) != 1 || r.Errors[0] != want || r.Pages[2].Errors != 5 {
		t.Errorf("exit code %d, errors %+v, want %+v", r.code, r.Errors, want)
	}
}

func TestVisitorsMeetTheBotFilterUnlessItIsInShadowMode(t *testing.T) {
	t.Parallel()
	site := startSite(t, func(http.ResponseWriter, *http.Request) {})
	edge := startRoom(t, "queue when_full\nsuspect everyone /*\nplaces 32 {\nwork 10\n}", site)
	r := rehearse(t.Context(), t, smallCrowd(2, edge.URL+"/buy/"))
	if c := r.Totals; c.Challenged != 2 || c.ProofsOfWork == 0 || c.Completed != 2 || !r.warns("bot filter") {
		t.Errorf("totals %+v, warnings %q", c, r.Warnings)
	}
	control(t, edge, "filter", `{"mode":"shadow"}`)
	if c := rehearse(t.Context(), t, smallCrowd(2, edge.URL+"/buy/")).Totals; c.Challenged != 0 || c.Completed != 2 {
		t.Errorf("in shadow mode: totals %+v", c)
	}
	control(t, edge, "filter", `{"reset":true}`)
	control(t, edge, "edition", "")
}

func TestVisitorsLeaveARoomThatHasEnded(t *testing.T) {
	t.Parallel()
	edge := startRoom(t, "", startSite(t, func(http.ResponseWriter, *http.Request) {}))
	control(t, edge, "end", "")
	r := rehearse(t.Context(), t, smallCrowd(3, edge.URL+"/buy/"))
	if c := r.Totals; c.RoomEnded != 3 || c.Waiting != 0 || r.End != endCompleted || !r.warns("has ended") {
		t.Errorf("end %s, totals %+v, warnings %q", r.End, c, r.Warnings)
	}
}

func TestVisitorsStopUnlessAccountsAreOptional(t *testing.T) {
	t.Parallel()
	keys := filepath.Join(t.TempDir(), "account.jwks")
	set := `{"keys":[{"kty":"oct","k":"` + strings.Repeat("abcd", 12) + `"}]}`
	if err := os.WriteFile(keys, []byte(set), 0o600); err != nil {
		t.Fatal(err)
	}
	site := startSite(t, func(http.ResponseWriter, *http.Request) {})
	edge := startRoom(t, "accounts "+keys+" {\nrequired\nsign_in /login\n}", site)
	r := rehearse(t.Context(), t, smallCrowd(3, edge.URL+"/buy/"))
	if c := r.Totals; c.NeedsAccount != 3 || c.Waiting != 0 || r.End != endCompleted || !r.warns("requires an account") {
		t.Errorf("end %s, totals %+v, warnings %q", r.End, c, r.Warnings)
	}
	control(t, edge, "filter", `{"mode":"shadow","accounts":"optional"}`)
	if c := rehearse(t.Context(), t, smallCrowd(3, edge.URL+"/buy/")).Totals; c.NeedsAccount != 0 || c.Completed != 3 {
		t.Errorf("with optional accounts: totals %+v", c)
	}
}

func TestVisitorWhoLosesThePassQueuesAgain(t *testing.T) {
	t.Parallel()
	site := startSite(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/buy/release" {
			w.Header().Set("Wr-Command", "release")
		}
	})
	edge := startRoom(t, "grace 1s", site)
	r := rehearse(t.Context(), t, smallCrowd(1, edge.URL+"/buy/release", edge.URL+"/buy/"))
	if c := r.Totals; c.Requeued != 1 || c.Admitted != 1 || c.Completed != 1 || c.Inside != 0 ||
		!r.warns("queued again") {
		t.Errorf("totals %+v, warnings %q", c, r.Warnings)
	}
}

func TestInterruptedRehearsalWritesItsReport(t *testing.T) {
	t.Parallel()
	edge := startRoom(t, "max_active 1", startSite(t, func(http.ResponseWriter, *http.Request) {}))
	ctx, interrupt := context.WithCancel(t.Context())
	var watcher sync.WaitGroup
	watcher.Go(func() {
		defer interrupt()
		testkit.Until(t, "a queue at the edge", func() bool { return readRoom(t, edge).Joined == 200 })
	})
	r := rehearse(ctx, t, smallCrowd(200, edge.URL+"/buy/"))
	watcher.Wait()
	if r.code != failure.Failed || r.End != endInterrupted || !strings.Contains(r.html, "Interrupted after") ||
		r.Totals.Waiting == 0 || r.UnfinishedWait.Count != r.Totals.Waiting || len(r.Errors) > 0 {
		t.Errorf("exit code %d, end %s, totals %+v, errors %+v", r.code, r.End, r.Totals, r.Errors)
	}
}

func TestRehearsalStopsAtItsDuration(t *testing.T) {
	t.Parallel()
	opens := time.Now().Add(time.Hour).Format(time.RFC3339)
	edge := startRoom(t, "opens "+opens, startSite(t, func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("%s reached the site before the opening", r.URL)
	}))
	o := smallCrowd(10, edge.URL+"/buy/")
	o.Duration = time.Second
	r := rehearse(t.Context(), t, o)
	if r.code != failure.Done || r.End != endDuration || r.SiteLatency.Count != 0 || !r.warns("--duration: 10.") {
		t.Errorf("exit code %d, end %s, site latency %+v, warnings %q", r.code, r.End, r.SiteLatency, r.Warnings)
	}
}
