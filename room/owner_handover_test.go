package room

import (
	"encoding/binary"
	"errors"
	"maps"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func digest(n int) (d Digest) {
	binary.BigEndian.PutUint32(d[:], uint32(n)+1)
	return d
}

// handoverModel hands places over at random, and tracks the bearer of each.
type handoverModel struct {
	*testRoom
	now    time.Time
	base   State
	ranks  map[Tid]uint64
	held   map[Tid]uint16 // current handover count
	offers map[Tid]pendingOffer
	codes  int
	used   map[Digest]Digest // used codes and their recipients
	inside map[Tid]int64     // pass expiry, according to the responses
	claims map[Tid]uint16    // handover count of each pending claim
	voided map[Tid]bool      // a previous bearer's claim is still unanswered
}

type pendingOffer struct {
	code  Digest
	until time.Time
}

func newHandoverModel(t *rapid.T) *handoverModel {
	r, err := New(Settings{Rate: 20, MaxActive: 3, PassLife: 20 * time.Second, Grace: time.Second}, start)
	if err != nil {
		t.Fatal(err)
	}
	m := &handoverModel{
		testRoom: &testRoom{Room: r, edge: NewEdge("a", 1, start), t: t}, now: start, ranks: map[Tid]uint64{},
		held: map[Tid]uint16{}, offers: map[Tid]pendingOffer{},
		used: map[Digest]Digest{}, inside: map[Tid]int64{}, claims: map[Tid]uint16{}, voided: map[Tid]bool{},
	}
	m.sync(m.now)
	m.compact(t)
	for i := range 4 {
		m.ranks[tid(i)] = m.join(m.now, tid(i), ClassArrival)
	}
	return m
}

func (m *handoverModel) compact(t *rapid.T) {
	var err error
	m.store(m.now)
	if m.base, err = m.Snapshot(); err != nil {
		t.Fatal(err)
	}
	m.log = nil
}

func (m *handoverModel) isAdmitted(id Tid) bool { return m.now.UnixMilli() < m.inside[id] }

// token returns a token of a random place, possibly that of a previous bearer.
func (m *handoverModel) token(t *rapid.T) Place {
	id := tid(rapid.IntRange(0, 3).Draw(t, "who"))
	return Place{Tid: id, Rank: m.ranks[id], Handed: m.held[id] - min(m.held[id],
		rapid.Uint16Range(0, 2).Draw(t, "old"))}
}

func (m *handoverModel) offer(t *rapid.T) {
	p, code := m.token(t), digest(m.codes)
	m.codes++
	p.Flags, p.Risk = 4, byte(m.codes)
	_, err := m.Offer(m.now, p, code, false)
	var want error
	switch {
	case p.Handed != m.held[p.Tid]:
		want = ErrHandedOver
	case m.isAdmitted(p.Tid):
		want = ErrInside
	case p.Handed >= handoversMax:
		want = ErrHandoverMax
	}
	if !errors.Is(err, want) || (want == nil) != (err == nil) {
		t.Fatalf("offer of %+v: %v, want %v", p, err, want)
	}
	if err == nil {
		m.offers[p.Tid] = pendingOffer{code, m.now.Add(OfferLife)}
		if left, err := m.Offer(m.now, p, code, true); err != nil || left != OfferLife {
			t.Fatalf("checking the offer = %v, %v, want OfferLife", left, err)
		}
	}
}

func (m *handoverModel) handover(t *rapid.T) {
	code, taker := digest(rapid.IntRange(max(0, m.codes-4), m.codes).Draw(t, "code")),
		digest(1000+rapid.IntRange(0, 2).Draw(t, "taker"))
	p, err := m.Handover(m.now, code, taker)
	if by, used := m.used[code]; used {
		if err == nil && by != taker {
			t.Fatalf("code %x was used by %x and again by %x", code, by, taker)
		}
		return
	}
	for id, w := range m.offers {
		if w.code != code || !m.now.Before(w.until) {
			continue
		}
		if m.isAdmitted(id) {
			if !errors.Is(err, ErrInside) {
				t.Fatalf("handover of an admitted visitor's place = %v, want ErrInside", err)
			}
			return
		}
		if err != nil || p.Tid != id || p.Rank != m.ranks[id] || p.Handed != m.held[id]+1 || p.Flags != 4 {
			t.Fatalf("the code of %v, rank %d, gave %+v, %v", id, m.ranks[id], p, err)
		}
		m.held[id]++
		m.used[code] = taker
		delete(m.offers, id)
		if _, waits := m.claims[id]; waits {
			m.voided[id] = true
		}
		delete(m.claims, id)
		if again, err := m.Handover(m.now, code, taker); err != nil || again != p {
			t.Fatalf("retried Handover = %+v, %v, want the same place", again, err)
		}
		return
	}
	if !errors.Is(err, ErrNoOffer) && !errors.Is(err, ErrTries) {
		t.Fatalf("an invalid code returned %+v, %v", p, err)
	}
}

func (m *handoverModel) claim(t *rapid.T) {
	p := m.token(t)
	s, ok, waits, err := m.Claim(m.now, Claim{Tid: p.Tid, Rank: p.Rank, Until: m.now.Add(time.Second), Handed: p.Handed})
	if old := p.Handed != m.held[p.Tid]; old != errors.Is(err, ErrHandedOver) || old && (ok || waits || s != Session{}) {
		t.Fatalf("claim by bearer %d (current %d) = %+v, %v, %v, %v", p.Handed, m.held[p.Tid], s, ok, waits, err)
	}
	if waits {
		m.claims[p.Tid] = p.Handed
	}
}

func (m *handoverModel) tick(t *rapid.T) {
	m.now = m.now.Add(250 * time.Millisecond)
	for _, d := range m.Tick(m.now) {
		if d.Granted && m.voided[d.Tid] {
			t.Fatal("the previous bearer's pending claim received the pass")
		}
		if m.voided[d.Tid] {
			delete(m.voided, d.Tid)
			continue
		}
		if d.Granted {
			if by, waits := m.claims[d.Tid]; !waits || by != m.held[d.Tid] {
				t.Fatalf("pass granted to bearer %d (pending %v), want bearer %d", by, waits, m.held[d.Tid])
			}
			m.inside[d.Tid] = d.Session.Expires
		}
		delete(m.claims, d.Tid)
	}
}

func (m *handoverModel) leave(t *rapid.T) {
	id := tid(rapid.IntRange(0, 3).Draw(t, "who"))
	if err := m.Leave(m.now, id); (err == nil) != m.isAdmitted(id) {
		t.Fatal(err)
	}
	delete(m.inside, id)
}

func (m *handoverModel) wait(t *rapid.T) {
	m.now = m.now.Add(time.Duration(rapid.IntRange(1, 400).Draw(t, "s")) * time.Second)
}

// restart restores the owner through JSON, as after a crash.
func (m *handoverModel) restart(t *rapid.T) {
	m.Mark(m.now)
	m.store(m.now)
	base := throughJSON(t, m.base)
	again, err := Restore(m.set, base, throughJSON(t, m.log), m.now)
	if err != nil {
		t.Fatal(err)
	}
	if !maps.Equal(again.state.Handed, m.state.Handed) || !reflect.DeepEqual(again.state.Offers, m.state.Offers) &&
		len(m.state.Offers)+len(again.state.Offers) > 0 {
		t.Fatalf("before the restart %v %v, after it %v %v", m.state.Handed, m.state.Offers,
			again.state.Handed, again.state.Offers)
	}
	m.Room = again
	clear(m.claims)
	clear(m.voided)
	m.sync(m.now)
	if rapid.Bool().Draw(t, "compact") {
		m.compact(t)
	}
}

// TestAPlaceHasOneBearer interleaves random handovers by current and previous bearers with claims, restarts, and valid
// and invalid codes.
func TestAPlaceHasOneBearer(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		m := newHandoverModel(rt)
		rt.Repeat(map[string]func(*rapid.T){
			"offer": m.offer, "offer too": m.offer, "handover": m.handover, "handover too": m.handover, "claim": m.claim,
			"tick": m.tick, "tick too": m.tick,
			"leave": m.leave, "wait": m.wait, "restart": m.restart,
			"store": func(*rapid.T) { m.store(m.now) }, // a separate action, so that records can expire before they are stored
			"": func(rt *rapid.T) {
				if len(m.state.Offers) > len(m.ranks) || len(m.state.Handed) > len(m.ranks) {
					rt.Fatalf("%d offers for %d places", len(m.state.Offers), len(m.ranks))
				}
			},
		})
	})
}

func TestWrongCodesAreLimited(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{})
	now := start
	p := Place{Tid: tid(1), Rank: r.join(now, tid(1), ClassArrival)}
	if _, err := r.Offer(now, p, digest(1), false); err != nil {
		t.Fatal(err)
	}
	wrong := 0
	for i := range 10_000 {
		now = now.Add(10 * time.Millisecond)
		switch _, err := r.Handover(now, digest(100+i), digest(7)); {
		case errors.Is(err, ErrNoOffer):
			wrong++
		case !errors.Is(err, ErrTries):
			t.Fatal(err)
		}
	}
	if limit := triesMax + 100*triesPerS; wrong > limit || wrong < limit-1 {
		t.Errorf("%d wrong codes in 100 s, want %d", wrong, limit)
	}
	if _, err := r.Handover(now, digest(1), digest(7)); !errors.Is(err, ErrTries) {
		t.Errorf("valid code while rate-limited = %v, want ErrTries", err)
	}
	if got, err := r.Handover(now.Add(time.Second), digest(1), digest(7)); err != nil || got.Tid != p.Tid {
		t.Errorf("a second later: %+v, %v", got, err)
	}
	if _, err := r.Handover(now.Add(time.Second), digest(1), Digest{}); !errors.Is(err, ErrNoOffer) {
		t.Errorf("handover without a recipient: %v", err)
	}
}

func TestHandoversAreBounded(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{})
	if _, err := r.Offer(start, Place{Tid: tid(0)}, digest(0), false); err != nil {
		t.Fatal(err)
	}
	for i := range offersMax { // fill up to the limit
		r.state.Offers[tid(i)] = Offer{Place: Place{Tid: tid(i)}, Code: digest(i), Until: start.Add(OfferLife).UnixMilli()}
	}
	if _, err := r.Offer(start, Place{Tid: tid(offersMax)}, digest(offersMax), false); !errors.Is(err, ErrOffersFull) {
		t.Errorf("offer beyond offersMax = %v, want ErrOffersFull", err)
	}
	if _, err := r.Offer(start, Place{Tid: tid(1)}, digest(offersMax), false); err != nil {
		t.Errorf("replacing a place's offer: %v", err)
	}
	if _, err := r.Offer(start, Place{Tid: tid(2)}, digest(3), false); !errors.Is(err, ErrOffersFull) {
		t.Errorf("offer with another place's code = %v, want ErrOffersFull", err)
	}
	later := start.Add(OfferLife)
	if _, err := r.Offer(later, Place{Tid: tid(offersMax)}, digest(0), false); err != nil || len(r.state.Offers) != 1 {
		t.Errorf("offer after the others expired: error %v, %d offers, want 1", err, len(r.state.Offers))
	}
	r.state.Handed = map[Tid]uint16{}
	for i := range handedMax {
		r.state.Handed[tid(i)] = 1
	}
	if _, err := r.Offer(later, Place{Tid: tid(handedMax)}, digest(1), false); !errors.Is(err, ErrOffersFull) {
		t.Errorf("offer beyond handedMax = %v, want ErrOffersFull", err)
	}
	if _, err := r.Offer(later, Place{Tid: tid(5), Handed: 1}, digest(1), false); err != nil {
		t.Errorf("offer for a place that was handed over before: %v", err)
	}
}

// TestHandoverReflectsLaterChanges changes the place or the room between an offer and its use.
func TestHandoverReflectsLaterChanges(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		then func(*testRoom)
		want error
		rank uint64
	}{
		"nothing": {func(*testRoom) {}, nil, 9},
		"another": {func(r *testRoom) { _, _ = r.Offer(start, Place{Tid: tid(1), Rank: 9}, digest(2), false) }, ErrNoOffer,
			0},
		"ban":     {func(r *testRoom) { r.Ban(start, start.Add(time.Hour), tid(1)) }, ErrBanned, 0},
		"end":     {func(r *testRoom) { r.End(start, "test") }, ErrClosed, 0},
		"pause":   {func(r *testRoom) { r.Pause(start, "test") }, nil, 9},
		"edition": {func(r *testRoom) { r.NewEdition(start, "test") }, ErrNoOffer, 0},
		"access code": {func(r *testRoom) {
			_, _ = r.IssueCodes(start, 1, "test")
			_, _ = r.Redeem(start, tid(1), 1, 1)
		}, nil,
			1},
		"late": {func(r *testRoom) { r.lateRank(tid(1)) }, nil, uint64(ClassArrival) << classShift},
	} {
		r := newTestRoom(t, Settings{})
		if _, err := r.Offer(start, Place{Tid: tid(1), Rank: 9}, digest(1), false); err != nil {
			t.Fatal(err)
		}
		c.then(r)
		p, err := r.Handover(start.Add(time.Second), digest(1), digest(7))
		if !errors.Is(err, c.want) || (err == nil) != (c.want == nil) || p.Rank != c.rank {
			t.Errorf("%s: %+v, %v", name, p, err)
		}
	}
}

// TestHandoverSurvivesStateRollback checks that the new bearer keeps the place if the owner loses the record of the
// handover.
func TestHandoverSurvivesStateRollback(t *testing.T) {
	t.Parallel()
	r := newTestRoom(t, Settings{})
	rank := r.join(start, tid(1), ClassArrival)
	if _, _, _, err := r.Claim(start, Claim{Tid: tid(1), Rank: rank, Handed: 2}); err != nil {
		t.Fatal(err)
	}
	for handed, want := range []error{ErrHandedOver, ErrHandedOver, nil} {
		if _, _, _, err := r.Claim(start, Claim{Tid: tid(1), Rank: rank, Handed: uint16(handed)}); !errors.Is(err, want) {
			t.Errorf("bearer %d: %v", handed, err)
		}
	}
}
