package room

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// syncModel drives several edges of one room with lost, duplicated and delayed messages, and with restarts of edges and
// owner.
type syncModel struct {
	room   *testRoom
	now    time.Time
	base   State
	edge   []*Edge
	sent   []Report // kept for redelivery
	clocks []time.Duration
	ranks  []uint64 // issued by live edges, or reported before an edge stopped
	fresh  [][]uint64
	next   int
}

func (m *syncModel) join(t *rapid.T) {
	i := rapid.IntRange(0, len(m.edge)-1).Draw(t, "edge")
	for range rapid.IntRange(1, 40).Draw(t, "n") {
		m.next++
		rank, err := m.edge[i].Join(m.localTime(i), tid(m.next), ClassArrival)
		if errors.Is(err, ErrAway) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		m.fresh[i] = append(m.fresh[i], rank)
	}
}

// localTime returns the time on the local clock of edge i.
func (m *syncModel) localTime(i int) time.Time { return m.now.Add(m.clocks[i]) }

func (m *syncModel) sync(t *rapid.T) {
	i := rapid.IntRange(0, len(m.edge)-1).Draw(t, "edge")
	delivery := rapid.SampledFrom([]string{"whole", "whole", "report lost", "answer lost", "twice"}).Draw(t, "fate")
	m.syncEdge(t, i, delivery)
}

func (m *syncModel) syncEdge(t *rapid.T, i int, delivery string) {
	sent := m.localTime(i)
	p := throughJSON(t, m.edge[i].Report(sent))
	m.sent = append(m.sent, p)
	m.now = m.now.Add(time.Duration(rapid.IntRange(0, 30).Draw(t, "ms")) * time.Millisecond)
	if delivery == "report lost" {
		return
	}
	if err := m.room.Sync(m.now, &p); err != nil {
		t.Fatal(err)
	}
	if delivery == "twice" {
		if err := m.room.Sync(m.now, &p); err != nil {
			t.Fatal(err)
		}
	}
	m.room.store(m.now)
	a, err := m.room.Answer(m.now, &p)
	if err != nil {
		t.Fatal(err)
	}
	if delivery == "answer lost" {
		return
	}
	m.now = m.now.Add(time.Duration(rapid.IntRange(0, 30).Draw(t, "ms")) * time.Millisecond)
	a = throughJSON(t, a)
	m.edge[i].Took(sent, m.localTime(i), &p, &a)
	if off := m.edge[i].Time(m.localTime(i)) - m.now.UnixMilli(); max(off, -off) > int64(m.edge[i].Bound(m.localTime(i))) {
		t.Fatalf("the edge's estimate of the owner's clock is %d ms off, but Bound is %v",
			off, m.edge[i].Bound(m.localTime(i)))
	}
}

// redeliver applies an old report again, as if the network had delayed a duplicate.
func (m *syncModel) redeliver(t *rapid.T) {
	if len(m.sent) == 0 {
		return
	}
	p := rapid.SampledFrom(m.sent).Draw(t, "report")
	if err := m.room.Sync(m.now, &p); err != nil && !errors.Is(err, ErrEdgeTwice) {
		t.Fatal(err)
	}
	m.room.store(m.now)
}

func (m *syncModel) restartOwner(t *rapid.T) {
	next, err := Restore(Settings{}, throughJSON(t, m.base), throughJSON(t, m.room.log), m.now)
	if err != nil {
		t.Fatal(err)
	}
	m.room.Room = next
	m.room.store(m.now)
}

// restartEdge restarts an edge after a final sync, so that the owner has all its places.
func (m *syncModel) restartEdge(t *rapid.T) {
	i := rapid.IntRange(0, len(m.edge)-1).Draw(t, "edge")
	m.settle(t, i)
	m.room.Mark(m.now)
	m.room.store(m.now)
	m.ranks = append(m.ranks, m.fresh[i]...)
	m.fresh[i] = nil
	m.now = m.now.Add(edgeReplaceAfter * time.Millisecond)
	m.edge[i] = NewEdge(m.edge[i].name, m.edge[i].incarnation+1, m.localTime(i))
	m.settle(t, i)
}

func (m *syncModel) settle(t *rapid.T, i int) {
	for range 3 {
		m.syncEdge(t, i, "whole")
	}
}

// TestOwnerCountsPlacesOfAllEdges checks the owner's counts under lost, duplicated and delayed messages.
func TestOwnerCountsPlacesOfAllEdges(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		r, err := New(Settings{MaxActive: 1, Rate: 0.001}, start)
		if err != nil {
			rt.Fatal(err)
		}
		m := &syncModel{room: &testRoom{Room: r, t: rt}, now: start}
		m.room.store(m.now)
		if m.base, err = m.room.Snapshot(); err != nil {
			rt.Fatal(err)
		}
		m.room.log = nil
		for i := range 3 {
			m.clocks = append(m.clocks, time.Duration(rapid.IntRange(-100_000, 100_000).Draw(rt, "clock"))*time.Millisecond)
			m.edge = append(m.edge, NewEdge(fmt.Sprint("edge", i), 1, m.localTime(i)))
			m.fresh = append(m.fresh, nil)
			m.settle(rt, i)
		}
		rt.Repeat(map[string]func(*rapid.T){"join": m.join, "join too": m.join, "sync": m.sync, "sync too": m.sync,
			"late": m.redeliver, "owner": m.restartOwner, "restart": m.restartEdge})
		for i := range m.edge {
			m.settle(rt, i)
			m.ranks = append(m.ranks, m.fresh[i]...)
		}
		m.compare(rt)
	})
}

func (m *syncModel) compare(t *rapid.T) {
	slices.Sort(m.ranks)
	if n := len(slices.Compact(slices.Clone(m.ranks))); n != len(m.ranks) {
		t.Fatalf("of %d ranks only %d are distinct", len(m.ranks), n)
	}
	c := m.room.allLines()
	if got := c.total(GroupMain); got != uint64(len(m.ranks)) {
		t.Fatalf("the owner counts %d places, want %d", got, len(m.ranks))
	}
	// Counts are exact until a Line has more ranks than buckets. After that, they are accurate to the largest bucket.
	slack := 0
	if len(m.ranks) > bucketsMax {
		slack = int(m.room.state.Gone[ClassArrival].Width)
	}
	for i, rank := range m.ranks {
		if got := int(c.countUpTo(GroupMain, rank)); got < i+1-slack || got > i+1+slack {
			t.Fatalf("count up to rank %d = %d, want %d ± %d", rank, got, i+1, slack)
		}
	}
}

func TestSyncRejectsInvalidEdges(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{})
	now := start.Add(time.Second)
	report := func(name string, incarnation uint64) error {
		err := r.Sync(now, &Report{Edge: name, Incarnation: incarnation})
		r.store(now)
		return err
	}
	if err := report("a", 2); !errors.Is(err, ErrEdgeTwice) { // it synced at the start
		t.Errorf("second process with a live edge's name = %v, want ErrEdgeTwice", err)
	}
	now = now.Add(2 * time.Second)
	if err := report("a", 2); err != nil {
		t.Errorf("a new process after silence: %v", err)
	}
	if err := report("a", 1); !errors.Is(err, ErrEdgeTwice) {
		t.Errorf("the old process after that: %v", err)
	}
	ids := map[uint8]bool{r.state.Edges["a"].ID: true}
	for i := range 254 {
		name := fmt.Sprint("edge", i)
		if err := report(name, 1); err != nil {
			t.Fatal(err)
		}
		if id := r.state.Edges[name].ID; ids[id] {
			t.Fatalf("edge ID %d was assigned twice", id)
		}
		ids[r.state.Edges[name].ID] = true
	}
	if err := report("one more", 1); !errors.Is(err, ErrEdgesFull) {
		t.Errorf("the 256th edge: %v", err)
	}
	now = now.Add(edgeIDTTL * time.Millisecond)
	if err := report("one more", 1); err != nil {
		t.Errorf("new edge after the other IDs expired: %v", err)
	}
	for name, p := range map[string]Report{
		"no name": {}, "pressure": {Edge: "a", Pressure: 2}, "long name": {Edge: strings.Repeat("a", 65)},
		"bucket ranks not increasing": {Edge: "a",
			Lines: lines{ClassArrival: {Buckets: []Bucket{{1 << 62, 5}, {1 << 62, 6}}}}},
		"class": {Edge: "a", Lines: lines{ClassArrival: {Buckets: []Bucket{{5, 1}}}}},
		"lobby": {Edge: "a", Lobby: LobbyReport{Tids: make(Tids, tidsPerReport+1)}},
	} {
		if err := r.Sync(now, &p); !errors.Is(err, ErrReport) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestEdgeLearnsTheNumberOfLiveEdges(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{Rate: 1})
	r.syncEdge(NewEdge("b", 1, start), start, start)
	if r.sync(start); r.edge.Edges() != 2 {
		t.Errorf("%d edges, want 2", r.edge.Edges())
	}
	if r.sync(start.Add(edgeLease * time.Millisecond)); r.edge.Edges() != 1 {
		t.Errorf("%d edges after the other one's lease, want 1", r.edge.Edges())
	}
}
