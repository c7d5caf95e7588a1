package room

import (
	"encoding/json"
	"errors"
	"reflect"
	"time"

	"pgregory.net/rapid"
)

// roomModel drives a Room with random actions, and checks it against a model of the valid passes that is built only
// from the room's responses.
type roomModel struct {
	t        *rapid.T
	set      Settings
	room     *testRoom
	now      time.Time
	ranks    map[Tid]uint64
	requeued map[Tid]uint64  // new ranks of requeued visitors
	sessions map[Tid]Session // valid passes, according to the responses
	freed    map[Tid]int64   // when the slot of an ended pass may be reused
	frontier [groups]uint64
	shown    [groups]uint64
	base     State
}

func newRoomModel(t *rapid.T) *roomModel {
	m := &roomModel{
		t: t, now: start, ranks: map[Tid]uint64{}, requeued: map[Tid]uint64{},
		sessions: map[Tid]Session{}, freed: map[Tid]int64{},
		set: Settings{
			Rate: rapid.Float64Range(0.5, 50).Draw(t, "rate"), MaxActive: rapid.IntRange(1, 6).Draw(t, "max"),
			PassLife: 20 * time.Second,
			Grace:    3 * time.Second, Overlap: 4 * time.Second,
			StayMax: time.Duration(rapid.SampledFrom([]int{0, 20, 45}).Draw(t, "stay")) * time.Second,
		},
	}
	r, err := New(m.set, m.now)
	if err != nil {
		t.Fatal(err)
	}
	m.room = &testRoom{Room: r, edge: NewEdge("a", 1, m.now), t: t}
	m.room.sync(m.now)
	m.room.log = nil
	if m.base, err = m.room.Snapshot(); err != nil {
		t.Fatal(err)
	}
	return m
}

func (m *roomModel) actions() map[string]func(*rapid.T) {
	return map[string]func(*rapid.T){
		"join": m.join, "claim": m.claim, "claim too": m.claim, "tick": m.tick, "tick too": m.tick,
		"renew": m.renew, "leave": m.leave,
		"overstay": m.overstay,
		"ops":      m.operatorAction, "restart": m.restart, "wait": m.wait, "": m.check,
	}
}

func (m *roomModel) drawTid(t *rapid.T) Tid { return tid(rapid.IntRange(0, 12).Draw(t, "who")) }

func (m *roomModel) join(t *rapid.T) {
	id := m.drawTid(t)
	class := rapid.SampledFrom([]Class{ClassArrival, ClassArrival, ClassPriority, ClassSlow}).Draw(t, "class")
	rank := m.room.join(m.now, id, class)
	if old, ok := m.ranks[id]; ok && old != rank {
		t.Fatalf("a second join of %v gave rank %d after %d", id, rank, old)
	}
	m.ranks[id] = rank
	m.store()
}

func (m *roomModel) claim(t *rapid.T) { m.claimBy(t, m.drawTid(t)) }

func (m *roomModel) claimBy(t *rapid.T, id Tid) {
	rank, ok := m.ranks[id]
	if !ok {
		return
	}
	if end := m.requeued[id]; end != 0 && rapid.Bool().Draw(t, "new token") {
		rank = end
	}
	s, ok, waits, err := m.room.Claim(m.now, Claim{Tid: id, Rank: rank, Until: m.now.Add(time.Second)})
	var to *MovedError
	if errors.As(err, &to) {
		m.recordRequeue(t, id, rank, to.Rank)
		return
	}
	if err != nil {
		t.Fatal(err)
	}
	if waits {
		rank = m.room.pending[id].Rank
	}
	s.TurnEnds = m.sessions[id].TurnEnds // depends on other visitors, so it is not compared
	if ok && s != m.sessions[id] {
		t.Fatalf("claim by an admitted visitor = %+v, want %+v", s, m.sessions[id])
	}
	if (ok || waits) && rank > m.room.state.Frontier[groupOf(rank)] {
		t.Fatalf("claim for rank %d was accepted beyond frontier %v", rank, m.room.state.Frontier)
	}
}

// recordRequeue records the new rank of a visitor whose turn is over. It must be behind the frontier, and the same
// for every claim until it is called.
func (m *roomModel) recordRequeue(t *rapid.T, id Tid, from, to uint64) {
	g := groupOf(to)
	if m.set.StayMax == 0 || to <= from || groupOf(from) != g || to <= m.room.state.Frontier[g] {
		t.Fatalf("rank %d became %d, the frontier is %v", from, to, m.room.state.Frontier)
	}
	if old := m.requeued[id]; old > m.room.state.Frontier[g] && old != to {
		t.Fatalf("%v was requeued twice, at ranks %d and %d", id, old, to)
	}
	m.requeued[id] = to
	m.store()
}

// overstay admits a visitor, lets their pass expire while all others wait, and claims again.
func (m *roomModel) overstay(t *rapid.T) {
	id := m.drawTid(t)
	for i := range 13 {
		if _, ok := m.ranks[tid(i)]; !ok {
			m.ranks[tid(i)] = m.room.join(m.now, tid(i), ClassArrival)
		}
	}
	for tries := 0; tries < 10 && m.now.UnixMilli() >= m.sessions[id].Expires; tries++ {
		m.claimBy(t, id)
		m.advance(t, openEvery)
	}
	for s := m.sessions[id]; m.now.UnixMilli() < s.Expires; {
		m.advance(t, openEvery)
	}
	m.claimBy(t, id)
}

func (m *roomModel) tick(t *rapid.T) {
	m.advance(t, rapid.SampledFrom([]int{25, 50, 250}).Draw(t, "ms"))
}

// advance moves the clock forward by ms milliseconds and ticks the room.
func (m *roomModel) advance(t *rapid.T, ms int) {
	m.now = m.now.Add(time.Duration(ms) * time.Millisecond)
	waiting := map[Tid]uint64{}
	for id, c := range m.room.pending {
		waiting[id] = c.Rank
	}
	best := [groups]uint64{^uint64(0), ^uint64(0)}
	highest := [groups]uint64{}
	for _, d := range m.room.Tick(m.now) {
		if !d.Granted {
			continue
		}
		delete(waiting, d.Tid)
		g := groupOf(d.Session.Rank)
		highest[g] = max(highest[g], d.Session.Rank)
		if m.room.state.Paused || m.room.state.Ended {
			t.Fatal("a pass was granted in a paused or ended room")
		}
		m.recordPass(d.Tid, d.Session)
		if n := m.slots(); n > m.room.state.Limits.MaxActive {
			t.Fatalf("%d slots are taken, max_active is %d", n, m.room.state.Limits.MaxActive)
		}
	}
	for id, rank := range waiting {
		if _, inside := m.room.state.Inside[id]; !inside {
			best[groupOf(rank)] = min(best[groupOf(rank)], rank)
		}
	}
	for g := range groups {
		if highest[g] > best[g] {
			t.Fatalf("rank %d was admitted before pending rank %d", highest[g], best[g])
		}
	}
	m.store()
}

func (m *roomModel) recordPass(id Tid, s Session) {
	if _, ok := m.sessions[id]; ok && m.now.UnixMilli() < m.sessions[id].Expires {
		m.t.Fatalf("%v has two passes", id)
	}
	m.sessions[id] = s
	m.freed[id] = s.Expires + m.set.Grace.Milliseconds() + clockBound
}

// slots counts the passes that are valid or within their grace period.
func (m *roomModel) slots() (n int) {
	for _, free := range m.freed {
		if m.now.UnixMilli() < free {
			n++
		}
	}
	return n
}

func (m *roomModel) renew(t *rapid.T) {
	id := m.drawTid(t)
	old, ok := m.sessions[id]
	s, err := m.room.Renew(m.now, id, Renewal{Renewal: old.Renewal})
	valid := ok && m.now.UnixMilli() < old.Expires
	if valid && m.set.StayMax > 0 && errors.Is(err, ErrStay) {
		return
	}
	if valid != (err == nil) {
		t.Fatalf("renewal of %+v: %v", old, err)
	}
	if err == nil {
		if s.Renewal < old.Renewal || s.Expires < old.Expires {
			t.Fatalf("renewed from %+v to %+v", old, s)
		}
		m.sessions[id], m.freed[id] = s, s.Expires+m.set.Grace.Milliseconds()+clockBound
	}
	m.store()
}

func (m *roomModel) leave(t *rapid.T) {
	id := m.drawTid(t)
	old, ok := m.sessions[id]
	err := m.room.Leave(m.now, id)
	if valid := ok && m.now.UnixMilli() < old.Expires; valid != (err == nil) {
		t.Fatalf("leave of %+v: %v", old, err)
	}
	if err == nil {
		delete(m.sessions, id)
		m.room.sync(m.now) // the edge receives the void
		m.room.sync(m.now) // and acknowledges it
		m.freed[id] = min(m.freed[id], m.now.Add(m.set.Grace).UnixMilli())
	}
	m.store()
}

func (m *roomModel) operatorAction(t *rapid.T) {
	switch rapid.IntRange(0, 9).Draw(t, "op") {
	case 0:
		m.room.Pause(m.now, "test")
	case 1, 2, 3:
		m.room.Resume(m.now, "test")
	case 4:
		l := Limits{Rate: rapid.Float64Range(0.5, 50).Draw(t, "rate"), MaxActive: rapid.IntRange(1, 8).Draw(t, "max")}
		if err := m.room.SetLimits(m.now, l, "test"); err != nil {
			t.Fatal(err)
		}
	case 7:
		m.room.Passthrough(m.now, "test")
	case 8:
		m.room.Enforce(m.now, "test")
	case 5:
		m.room.OpenPlaces(m.now, rapid.Uint64Range(0, 3).Draw(t, "n"), "test")
	case 6:
		m.room.NewEdition(m.now, "test")
		m.room.store(m.now)
		m.room.sync(m.now)
		clear(m.ranks)
		clear(m.requeued)
		clear(m.sessions)
		clear(m.freed)
		m.frontier, m.shown = m.room.state.Frontier, m.room.published
	}
	m.store()
}

func (m *roomModel) wait(t *rapid.T) {
	m.now = m.now.Add(time.Duration(rapid.IntRange(1, 30_000).Draw(t, "ms")) * time.Millisecond)
	m.store()
}

// restart simulates a crash by restoring the room from its snapshot and journal, through JSON. Counts since the last
// mark may be lost.
func (m *roomModel) restart(t *rapid.T) {
	m.room.Mark(m.now)
	m.store()
	base, log := roundTrip(t, m.base), roundTrip(t, m.room.log)
	again, err := Restore(m.set, base, log, m.now)
	if err != nil {
		t.Fatal(err)
	}
	m.room.advanceClock(m.now)
	a, b := m.room.state.clone(), again.state.clone()
	a.nextFree, b.nextFree, a.Fence = 0, 0, b.Fence
	for _, e := range []*State{&a, &b} {
		for name := range e.Edges {
			e.Edges[name].Heard = 0
		}
	}
	if !reflect.DeepEqual(roundTrip(t, a), roundTrip(t, b)) {
		t.Fatalf("replayed state differs:\nlive   %+v\nreplay %+v", a, b)
	}
	m.room.Room = again
	m.store()
	m.room.sync(m.now)
	m.room.sync(m.now)
	if rapid.Bool().Draw(t, "compact") {
		if m.base, err = m.room.Snapshot(); err != nil {
			t.Fatal(err)
		}
		m.room.log = nil
	}
}

func roundTrip[V any](t *rapid.T, v V) (out V) {
	text, err := json.Marshal(v)
	if err == nil {
		err = json.Unmarshal(text, &out)
	}
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func (m *roomModel) store() {
	m.room.store(m.now)
}

// check verifies the invariants after every action.
func (m *roomModel) check(t *rapid.T) {
	for g := range groups {
		if m.room.state.Frontier[g] < m.frontier[g] || m.room.published[g] < m.shown[g] {
			t.Fatalf("the frontier went back from %v to %v", m.frontier, m.room.state.Frontier)
		}
		if m.room.published[g] > m.room.state.Frontier[g] {
			t.Fatal("the published frontier is ahead of the actual one")
		}
	}
	m.frontier, m.shown = m.room.state.Frontier, m.room.published
	m.room.sync(m.now)
	for id, s := range m.sessions {
		err := m.room.checkPass(m.now, id, s)
		if valid := m.now.UnixMilli() < s.Expires; valid != (err == nil) {
			t.Fatalf("pass %+v at %d: %v", s, m.now.UnixMilli(), err)
		}
	}
	if d := m.room.Document(m.now); len(d.Histogram) > PointsMax || d.Inside != m.slots() {
		t.Fatalf("document %+v, %d slots taken", d, m.slots())
	}
}
