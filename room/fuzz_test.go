package room

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"testing"
	"time"
)

// reportFuzzer feeds arbitrary reports to a room, and tracks the values that must never decrease.
type reportFuzzer struct {
	*testRoom
	base   State
	now    time.Time
	total  [groups]uint64
	shown  [groups]uint64
	ids    map[string]uint8
	taken  map[string]uint64 // acknowledged lobby tids, by edge and incarnation
	before []byte            // the state before a report
}

// FuzzReports checks these properties for any sequence of reports:
//   - Each is accepted, or rejected with an error that edges know.
//   - A malformed report changes nothing.
//   - Counts and frontiers never decrease, and memory stays bounded.
//   - Each edge keeps its ID.
//   - A restored owner has the same state.
func FuzzReports(f *testing.F) {
	for _, lines := range []string{
		`{"edge":"a","incarnation":1,"fence":1,"edition":1,"lines":[{},{},{"before":4611686018427387904,` +
			`"buckets":[{"r":4611686018427387905,"n":1}]},{}]}`,
		`{"edge":"a","incarnation":1,"fence":1,"edition":1,"lines":[{},{},{"before":4611686018427387904,` +
			`"buckets":[{"r":4611686018427387905,"n":2}]},{}],"pressure":1,"p99_ms":3}` + "\n" +
			`{"edge":"a","incarnation":1,"fence":1,"edition":1,"lines":[{},{},{"from":2,"before":4611686018427387905,` +
			`"buckets":[{"r":4611686018427388905,"n":5}]},{}],"voids":7}`,
		`{"edge":"a","incarnation":1,"edition":1,"lines":[{"buckets":[{"r":5,"n":5}]},{},{},` +
			`{"before":6917529027641081856,"buckets":[{"r":6917529027641081857,"n":1}]}]}` + "\n" +
			`{"edge":"a","incarnation":2,"edition":1}` + "\n" +
			`{"edge":"b","incarnation":1,"edition":1,"lobby":{"tids":"AAAAAAAAAAAAAAAAAAAAAA==","closed":true}}`,
		`{"edge":"b","incarnation":1,"fence":1,"edition":1,"lobby":{"from":0,"tids":"AAAAAAAAAAAAAAAAAAAAAA=="}}` + "\n" +
			`{"edge":"b","incarnation":1,"lobby":{"from":18446744073709551615}}`,
		`{"edge":"a","incarnation":1,"fence":1,"edition":1,"lines":[{},{},{"before":4611686018427388904,` +
			`"buckets":[{"r":4611686018427388905,"n":1}]},{}]}` + "\n" +
			`{"edge":"a","incarnation":1,"fence":1,"edition":1,"lines":[{},{},{"from":1,"before":4611686018427387904,` +
			`"buckets":[{"r":4611686018427387905,"n":2}]},{}]}`,
		`{"edge":"a","incarnation":1,"fence":1,"edition":1,"lines":[{"buckets":[{"r":5,"n":5}]},{},` +
			`{"buckets":[{"r":4611686018427388905,"n":9}]},{}]}`,
		`{"edge":"","pressure":-1}`, `{"edge":"a","lines":[{},{},{"from":9,"width":18446744073709551615}]}`,
	} {
		for _, wait := range []uint16{0, 250, 2500} {
			f.Add([]byte(lines), wait, false)
			f.Add([]byte(lines), wait, true)
		}
	}
	f.Fuzz(func(t *testing.T, body []byte, wait uint16, lobby bool) {
		set := Settings{Rate: 50, MaxActive: 5}
		if lobby {
			set.OpensAt = start.Add(10 * time.Second)
		}
		r := &reportFuzzer{testRoom: newTestRoom(t, set), now: start, ids: map[string]uint8{}, taken: map[string]uint64{}}
		r.log = nil
		var err error
		if r.base, err = r.Snapshot(); err != nil {
			t.Fatal(err)
		}
		for i, text := range bytes.Split(body, []byte("\n")) {
			var p Report
			if i > 50 || json.Unmarshal(text, &p) != nil {
				return
			}
			r.now = r.now.Add(time.Duration(wait) * time.Millisecond)
			r.Tick(r.now)
			r.store(r.now)
			r.report(t, &p)
		}
		r.checkRestore(t, set)
	})
}

func (r *reportFuzzer) report(t *testing.T, p *Report) {
	r.before = r.stateText(t)
	err := r.Sync(r.now, p)
	malformed := errors.Is(err, ErrReport)
	if err != nil && !malformed && !errors.Is(err, ErrEdgeTwice) && !errors.Is(err, ErrEdgesFull) {
		t.Fatalf("Sync returned an error that edges do not handle: %v", err)
	}
	r.store(r.now)
	if after := r.stateText(t); malformed && !bytes.Equal(after, r.before) {
		t.Fatalf("a rejected report (%v) changed\n%s\nto\n%s", err, r.before, after)
	}
	r.check(t)
	if err != nil {
		return
	}
	a, err := r.Answer(r.now, p)
	if err != nil {
		t.Fatalf("Answer failed for an accepted report: %v", err)
	}
	if err := a.Validate(); err != nil {
		t.Fatalf("invalid response: %v", err)
	}
	if id, ok := r.ids[p.Edge]; ok && id != a.ID {
		t.Fatalf("the ID of edge %q changed from %d to %d", p.Edge, id, a.ID)
	}
	r.ids[p.Edge] = a.ID
	process := fmt.Sprint(p.Edge, " ", p.Incarnation)
	if a.Lobby.Taken < r.taken[process] {
		t.Fatalf("acknowledged lobby tids decreased from %d to %d", r.taken[process], a.Lobby.Taken)
	}
	r.taken[process] = a.Lobby.Taken
}

func (r *reportFuzzer) stateText(t *testing.T) []byte {
	s, err := r.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func (r *reportFuzzer) check(t *testing.T) {
	c := r.allLines()
	for g := range groups {
		total := c.total(g)
		if total < r.total[g] || r.shown[g] > r.published[g] {
			t.Fatalf("group %d: total went from %d to %d, frontier from %d to %d; neither may decrease", g, r.total[g], total,
				r.shown[g], r.published[g])
		}
		r.total[g], r.shown[g] = total, r.published[g]
		if r.waiting(g) > total || c.rankOf(g, total) < c.rankOf(g, total/2) {
			t.Fatal("the queue's counts and ranks are inconsistent")
		}
	}
	if len(r.state.Edges) > 255 {
		t.Fatalf("%d edges", len(r.state.Edges))
	}
	for name, e := range r.state.Edges {
		for class := range classes {
			l := e.Lines[class].clone()
			if len(l.Buckets) > bucketsMax {
				t.Fatalf("edge %q: %d buckets", name, len(l.Buckets))
			}
			if err := l.validate(class); err != nil {
				t.Fatalf("edge %q has an invalid stored Line: %v", name, err)
			}
		}
	}
	d := r.Document(r.now)
	if len(d.Histogram) > PointsMax {
		t.Fatalf("%d points are published", len(d.Histogram))
	}
	for i := 1; i < len(d.Histogram); i++ {
		if a, b := d.Histogram[i-1], d.Histogram[i]; b.Rank < a.Rank || b.Count < a.Count {
			t.Fatalf("the published histogram decreases from %v to %v", a, b)
		}
	}
}

// checkRestore restores a new owner from the stored state and compares the two.
func (r *reportFuzzer) checkRestore(t *testing.T, set Settings) {
	r.Mark(r.now)
	r.store(r.now)
	next, err := Restore(set, throughJSON(t, r.base), throughJSON(t, r.log), r.now)
	if err != nil {
		t.Fatal(err)
	}
	was, is := r.state, next.state
	if !reflect.DeepEqual(is.Frontier, was.Frontier) || len(is.Edges) != len(was.Edges) || is.Draw.Told != was.Draw.Told {
		t.Fatalf("restored state = %+v, want %+v", is, was)
	}
	for g := range groups {
		if n := next.allLines().total(g); n != r.total[g] {
			t.Fatalf("group %d: restored total = %d, want %d", g, n, r.total[g])
		}
	}
}

// FuzzTook checks that an edge keeps working after any sync response that passes Validate: its reports are valid, its
// ranks have the right class and increase within an edition, and its views stay in range.
func FuzzTook(f *testing.F) {
	for _, lines := range []string{
		`{"fence":1,"now":1796115600000,"id":1,"edition":1,"base":1796115600000,"phase":"open","frontier":[0,` +
			`6917529027641081855]}`,
		`{"fence":1,"now":1796115600000,"id":7,"edition":1,"base":1796115600000,"phase":"open",` +
			`"frontier":[4611686020000000000,6917529027641081855],"whole":true}` + "\n" +
			`{"fence":2,"now":1796115600300,"id":7,"edition":1,"base":1796115600000,"phase":"paused",` +
			`"frontier":[4611686020000000000,6917529027641081855]}`,
		`{"fence":1,"now":1796115600000,"id":1,"edition":1,"base":1796115600000,"phase":"open","voids":[{"n":5,` +
			`"tid":"01000000000000000000000000000000","hard":9,"until":1}],"more":true}` + "\n" +
			`{"fence":1,"now":1,"id":2,"edition":2,"base":253402300799999,"phase":"open","passthrough":true}`,
		`{"fence":3,"now":1796115600000,"id":1,"edition":1,"phase":"lobby","lobby":{"opens_at":1796115700000,"taken":3}}` +
			"\n" +
			`{"fence":3,"now":1796115600000,"id":1,"edition":1,"phase":"drawing","lobby":{"opens_at":1796115700000,` +
			`"taken":18446744073709551615,"draw":{"sealed":{}}}}`,
		`{"fence":1,"now":-1,"id":1,"phase":"open"}`, `{"fence":1,"now":1,"id":1,"phase":"dancing"}`,
		`{"fence":1,"now":1,"id":1,"phase":"lobby","lobby":{"draw":{}}}`,
	} {
		f.Add([]byte(lines), uint8(3), uint16(250))
		f.Add([]byte(lines), uint8(40), uint16(0))
	}
	f.Fuzz(func(t *testing.T, body []byte, joins uint8, wait uint16) {
		e, now, visitor := NewEdge("a", 1, start), start, 0
		last, edition := [classes]uint64{}, uint16(0)
		for i, text := range bytes.Split(body, []byte("\n")) {
			var a Answer
			if i > 50 || json.Unmarshal(text, &a) != nil || a.Validate() != nil {
				return
			}
			sent := now
			p := e.Report(sent)
			if err := p.Validate(); err != nil {
				t.Fatalf("the edge's report is invalid: %v", err)
			}
			now = now.Add(time.Duration(wait) * time.Millisecond)
			e.Took(sent, now, &p, &a)
			if e.Edition() != edition {
				last, edition = [classes]uint64{}, e.Edition()
			}
			for n := range int(joins) {
				visitor++
				class := []Class{ClassArrival, ClassSlow}[n%2]
				rank, err := e.Join(now, tid(visitor), class)
				switch {
				case errors.Is(err, ErrClosed), err == nil && rank == 0 && e.Phase(now) == PhaseLobby:
				case err != nil:
					t.Fatalf("Join after a sync: %v", err)
				case RankClass(rank) != class || rank <= last[class]:
					t.Fatalf("rank %d of class %d after %d", rank, class, last[class])
				default:
					last[class] = rank
				}
				if v := e.Look(now, rank); v.Standing == "" || v.Position < 0 || v.Wait < 0 ||
					v.NextPoll < pollEligible || v.NextPoll > pollFar {
					t.Fatalf("Look(%d) = %+v, which is out of range", rank, v)
				}
			}
		}
	})
}
