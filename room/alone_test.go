package room

import (
	"encoding/json"
	"testing"
	"time"
)

// testRoom is a Room with a single Edge. Syncs between them round-trip through JSON.
type testRoom struct {
	*Room
	edge *Edge
	t    fataler
	log  []Batch
}

type fataler interface {
	Helper()
	Fatal(...any)
	Fatalf(string, ...any)
}

func newTestRoom(t testing.TB, set Settings) *testRoom {
	t.Helper()
	r, err := New(set, start)
	if err != nil {
		t.Fatal(err)
	}
	a := &testRoom{Room: r, edge: NewEdge("a", 1, start), t: t}
	a.sync(start)
	return a
}

// store takes the pending batch and marks it as stored.
func store(r *Room, now time.Time) *Batch {
	b, ok := r.Take(now)
	if !ok {
		return nil
	}
	r.Stored()
	return &b
}

func (a *testRoom) store(now time.Time) {
	if b := store(a.Room, now); b != nil {
		a.log = append(a.log, *b)
	}
}

// syncEdge performs one sync of e: it applies the report, stores the batch and delivers the response.
func (a *testRoom) syncEdge(e *Edge, sent, received time.Time) {
	a.t.Helper()
	p := throughJSON(a.t, e.Report(sent))
	if err := a.Sync(received, &p); err != nil {
		a.t.Fatal(err)
	}
	a.store(received)
	answer, err := a.Answer(received, &p)
	if err != nil {
		a.t.Fatal(err)
	}
	d := a.Document(received)
	if answer.Document, answer.Tag, err = d.Encode(testKey); err != nil {
		a.t.Fatal(err)
	}
	answer = throughJSON(a.t, answer)
	e.Took(sent, received, &p, &answer)
}

func (a *testRoom) sync(now time.Time) { a.syncEdge(a.edge, now, now) }

// join adds a place, syncs it to the owner and returns its rank.
func (a *testRoom) join(now time.Time, tid Tid, class Class) uint64 {
	a.t.Helper()
	rank, err := a.edge.Join(now, tid, class)
	if err != nil {
		a.t.Fatal(err)
	}
	a.sync(now)
	return rank
}

// checkPass returns the edge's verdict on the pass of session s: nil if it is valid.
func (a *testRoom) checkPass(now time.Time, tid Tid, s Session) error {
	return a.edge.Alive(now, tid, time.UnixMilli(s.Issued), time.UnixMilli(s.Expires))
}

func throughJSON[V any](t fataler, v V) (out V) {
	t.Helper()
	text, err := json.Marshal(v)
	if err == nil {
		err = json.Unmarshal(text, &out)
	}
	if err != nil {
		t.Fatal(err)
	}
	return out
}
