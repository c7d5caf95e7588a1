package caddymodule

import (
	"bytes"
	"fmt"
	"io/fs"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/note"

	"ticketrush/internal/testkit"
	"ticketrush/room"
	"ticketrush/room/draw"
	"ticketrush/room/openlog"
)

// logFiles reads a room's audit log through its public endpoints.
type logFiles struct {
	e      *edge
	change func(path string, text []byte) []byte // tampers with a file; may be nil
}

// Read implements openlog.Source.
func (l logFiles) Read(path string) ([]byte, error) {
	a := l.e.fan().get("/.wr/v1/demo/log/" + path)
	switch {
	case a.StatusCode == http.StatusNotFound:
		return nil, fs.ErrNotExist
	case a.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("%s: %d %s", path, a.StatusCode, a.text)
	}
	if l.change != nil {
		return l.change(path, []byte(a.text)), nil
	}
	return []byte(a.text), nil
}

// key returns the log's published verifier key.
func (l logFiles) key() note.Verifier {
	l.e.t.Helper()
	v, err := note.NewVerifier(strings.TrimSpace(l.e.fan().get("/.wr/v1/demo/log/key").text))
	if err != nil {
		l.e.t.Fatal(err)
	}
	return v
}

// checkpoint returns the current checkpoint.
func (l logFiles) checkpoint() openlog.Checkpoint {
	l.e.t.Helper()
	text, err := l.Read("checkpoint")
	if err != nil {
		l.e.t.Fatal(err)
	}
	c, err := openlog.OpenCheckpoint(text, l.key())
	if err != nil {
		l.e.t.Fatal(err)
	}
	return c
}

// verify verifies the whole log once it has an entry of the kind last. It polls because checkpoints are cached for a
// second.
func (l logFiles) verify(last openlog.Kind, o openlog.Options) (report *openlog.Report) {
	l.e.t.Helper()
	o.Key = l.key()
	l.e.until("the log has the last entry", func() bool {
		var err error
		if report, err = openlog.Verify(l, o); err != nil {
			l.e.t.Fatal(err)
		}
		return report.Kinds[last] > 0
	})
	return report
}

// runRoomLifecycle causes the kinds of log entries up to the end of the sale, verifies the log at the other edge
// meanwhile, and returns the published draw. It calls open once the lobby is filled, to move the opening forward.
func runRoomLifecycle(t *testing.T, e, other *edge, open func()) *draw.Header {
	t.Helper()
	ops := func(action, body string) response {
		t.Helper()
		a := e.callAdmin("POST", "/waiting_room/rooms/demo/"+action, body)
		if a.StatusCode != http.StatusOK {
			t.Fatalf("%s: %d %s", action, a.StatusCode, a.text)
		}
		return a
	}
	fans := make([]*fan, 6)
	for i := range fans {
		fans[i] = e.fan()
		if p := fans[i].join().json(t); p["in_draw"] != true {
			t.Fatalf("in the lobby: %v", p)
		}
	}
	open()
	e.until("the draw is done", func() bool { return fans[0].get("/.wr/v1/demo/place").json(t)["rank"] != "0" })
	e.until("three are inside", func() bool {
		for _, f := range fans {
			f.claim()
		}
		return e.demoRoom()["inside"] == 3.0
	})
	ops("pause", `{"reason":"the bank is away"}`)
	ops("resume", `{"reason":"it is back"}`)
	ops("rate", `{"rate":150,"reason":"the bank is slow"}`)
	e.fan().join()
	e.until("a visitor is waiting", func() bool {
		return e.demoRoom()["waiting"].(float64) > 0
	})
	ops("frontier", `{"open":2,"reason":"by hand"}`)
	ops("passthrough", `{"reason":"the room is in the way"}`)
	ops("enforce", `{"reason":"it is not"}`)
	codes := ops("codes", `{"count":2,"reason":"the fan club"}`).json(t)["codes"].([]any)
	if a := e.fan().do("POST", "/.wr/v1/demo/join", fmt.Sprintf(`{"code":%q}`, codes[0])); a.StatusCode != 200 {
		t.Fatalf("a code: %d %s", a.StatusCode, a.text)
	}
	ops("revoke_code", fmt.Sprintf(`{"code":%q,"reason":"it was sold on"}`, codes[1]))
	file, err := draw.NewFileReader(strings.NewReader(e.fan().get("/.wr/v1/demo/log/draw").text))
	if err != nil {
		t.Fatal(err)
	}
	if file.Header.Log == nil {
		t.Fatal("the published draw does not name the log")
	}
	verifyDraw(t, other)
	ops("edition", `{"reason":"once more"}`)
	return &file.Header
}

// checkLogReport checks that the log verifies and has the expected entries.
func checkLogReport(t *testing.T, r *openlog.Report) {
	t.Helper()
	for _, c := range r.Checks {
		if c.Err != nil || c.Skipped {
			t.Errorf("%s: %s: %v (skipped: %v)", c.Step, c.Text, c.Err, c.Skipped)
		}
	}
	want := map[openlog.Kind]int64{
		openlog.KindSchedule: 1, openlog.KindCommit: 2, openlog.KindSeal: 1, openlog.KindDraw: 1, openlog.KindPause: 1,
		openlog.KindResume: 1, openlog.KindRate: 2, openlog.KindPassthrough: 1,
		openlog.KindEnforce: 1, openlog.KindCodes: 1, openlog.KindGrant: 1,
		openlog.KindCodeRevoked: 1, openlog.KindEdition: 1,
	}
	for kind, n := range want {
		if r.Kinds[kind] < n {
			t.Errorf("%d entries of %s, want %d", r.Kinds[kind], kind, n)
		}
	}
	if r.Kinds[openlog.KindFrontier] == 0 {
		t.Error("no move of the frontier")
	}
}

// verifyDraw runs `stockd verify-draw` against the edge.
func verifyDraw(t *testing.T, e *edge) {
	t.Helper()
	logFiles{e: e}.verify(openlog.KindDraw, openlog.Options{}) // the log follows the draw with a delay
	key := strings.TrimSpace(e.fan().get("/.wr/v1/demo/log/key").text)
	out, err := exec.CommandContext(t.Context(), testkit.Stockd(t), "verify-draw", "--key", key,
		e.http+"/.wr/v1/demo/").CombinedOutput()
	if err != nil {
		t.Errorf("verify-draw: %v", err)
	}
	t.Logf("%s", out)
}

// The audit log of a standalone edge is complete across a restart, and verification detects tampering.
func TestAuditLogRecordsRoomLifecycle(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", withOpening(shared, time.Hour))
	log := logFiles{e: e}
	first := log.checkpoint()
	var site string
	header := runRoomLifecycle(t, e, e, func() {
		site = withOpening(shared, 0)
		e.mustLoad("", site)
	})
	kept := log.checkpoint()
	report := log.verify(openlog.KindEdition, openlog.Options{Seen: []openlog.Checkpoint{first}, Draw: header})
	checkLogReport(t, report)

	for name, change := range map[string]func(string, []byte) []byte{
		"another reason": func(_ string, b []byte) []byte {
			return bytes.Replace(b, []byte("by hand"), []byte("by rate"),
				1)
		},
		"a larger seal": func(_ string, b []byte) []byte {
			return bytes.Replace(b, []byte(`"count":6`), []byte(`"count":7`),
				1)
		},
		"another message": func(_ string, b []byte) []byte {
			return bytes.Replace(b, []byte("fan club"), []byte("fun club"),
				1)
		},
	} {
		tampered, err := openlog.Verify(logFiles{e, change}, openlog.Options{Key: log.key(), Draw: header})
		if err != nil || tampered.OK() {
			t.Errorf("%s: tampering was not detected: %v", name, err)
		}
	}
	for _, path := range []string{"tile/9/000", "tile/entries/999", "tile/entries/000.p/999",
		"tile/../checkpoint", "secret", "tile/"} {
		if a := e.fan().get("/.wr/v1/demo/log/" + path); a.StatusCode != http.StatusNotFound {
			t.Errorf("%s: %d %s", path, a.StatusCode, a.text)
		}
	}
	for path, cache := range map[string]string{"checkpoint": "max-age=1,", "key": "max-age=300",
		openlog.EntriesPath(0, 1): "immutable"} {
		if a := e.fan().get("/.wr/v1/demo/log/" + path); a.StatusCode != 200 ||
			!strings.Contains(a.Header.Get("Cache-Control"), cache) {
			t.Errorf("%s: %d %v", path, a.StatusCode, a.Header)
		}
	}
	if a := e.callAdmin("POST", "/waiting_room/rooms/demo/pause",
		`{"reason":"`+strings.Repeat("x", 301)+`"}`); a.StatusCode != http.StatusBadRequest {
		t.Errorf("a long reason: %d %s", a.StatusCode, a.text)
	}

	// The log continues after a restart.
	e.stop()
	e.mustLoad("", site)
	e.mustLoad("", strings.Replace(site, "rate 200",
		"rate 200\n\t\tends "+time.Now().Add(time.Hour).UTC().Format(time.RFC3339), 1))
	// Expect schedule entries for the start, the earlier opening and the new end, but none for the restart.
	schedules := func() int64 { return log.verify(openlog.KindSchedule, openlog.Options{}).Kinds[openlog.KindSchedule] }
	e.until("the log has the new end", func() bool { return schedules() > 2 })
	if n := schedules(); n != 3 {
		t.Errorf("two reloads and a restart wrote %d schedules", n)
	}
	if a := e.callAdmin("POST", "/waiting_room/rooms/demo/end", `{"reason":"that was it"}`); a.StatusCode != 200 {
		t.Fatalf("end: %d %s", a.StatusCode, a.text)
	}
	checkLogReport(t, log.verify(openlog.KindEnd, openlog.Options{Seen: []openlog.Checkpoint{first, kept}, Draw: header}))
}

// The audit log of a room owned by stockd verifies at both edges, across a crash of the owner.
func TestAuditLogSurvivesOwnerFailure(t *testing.T) {
	t.Parallel()
	p := &edgePair{t: t, nodes: newNodes(t, 2), a: newProcess(t), b: newProcess(t)}
	p.nodes.start(0)
	p.nodes.start(1)
	site := withOpening(shared, time.Hour)
	for name, e := range map[string]*process{"a": p.a, "b": p.b} {
		e.start(p.nodes.global(e.edge, name), site)
		e.ready()
	}
	log := logFiles{e: p.a.edge}
	first := log.checkpoint()
	header := runRoomLifecycle(t, p.a.edge, p.b.edge, func() {
		p.nodes.reschedule(p.a.edge, func(s *room.Settings) { s.OpensAt = time.Now() })
	})
	kept := log.checkpoint()
	owner := p.nodes.ownerOf(p.a.edge, "demo")
	p.nodes.crash(owner)
	if got := p.a.fan().get("/.wr/v1/demo/log/" + openlog.EntriesPath(0, int(kept.Size))); got.StatusCode != 200 &&
		got.StatusCode != 503 {
		t.Errorf("the log without an owner: %d %s", got.StatusCode, got.text)
	}
	if p.nodes.ownerOf(p.a.edge, "demo") == owner {
		t.Fatal("the dead node owns the room")
	}
	p.b.until("the new owner accepts a change", func() bool {
		return p.b.callAdmin("POST", "/waiting_room/rooms/demo/end", `{"reason":"that was it"}`).StatusCode == 200
	})
	for _, e := range []*process{p.a, p.b} {
		checkLogReport(t, logFiles{e: e.edge}.verify(openlog.KindEnd,
			openlog.Options{Seen: []openlog.Checkpoint{first, kept}, Draw: header}))
	}
	problems, err := p.nodes.reconcile()
	if err != nil || problems != 0 {
		t.Errorf("the ledger's check of its rooms: %d, %v", problems, err)
	}
}
