package stock

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/google/uuid"
	"pgregory.net/rapid"
)

// Grant sends or receives a capacity transfer in the single-segment state machine.
func (mc *machine) Grant(t *rapid.T) {
	cmd := mc.command(KindGrantOut, testID('g', mc.ids))
	cmd.Other = testSegment + 1
	cmd.Ask.Quantity = int32(rapid.IntRange(0, 4).Draw(t, "n"))
	free := mc.m.counts().Free
	n := min(cmd.Ask.Quantity, free)
	if cmd.Ask.Quantity == 0 {
		n = free / 2
	}
	want := op(KindGrantOut)
	if n == 0 {
		want = rejection(CodeAllHeld)
	}
	if rapid.Bool().Draw(t, "in") {
		cmd.Kind, n, want = KindGrantIn, cmd.Ask.Quantity, op(KindGrantIn)
		if n == 0 {
			want = rejection(CodeInvalid)
		}
	}
	if mc.layout != nil {
		want = rejection(CodeInvalid)
	}
	effect := mc.s.Apply(cmd, mc.now)
	mc.checkEffect(t, effect, want)
	if effect.Op == nil {
		return
	}
	if o := effect.Op; o.Quantity != n || o.Other != cmd.Other || o.Hold != cmd.Hold || !o.Area || len(o.Moves) > 0 {
		t.Fatalf("op = %+v, want a transfer of %d units", o, n)
	}
	if again := mc.s.Apply(cmd, mc.now); again.Answer.Code != CodeBusy {
		t.Fatalf("retry of an in-flight transfer: %+v", again)
	}
	if cmd.Kind == KindGrantOut {
		mc.m.capacity -= int(n)
	}
}

func (mc *machine) settleGrant(t *rapid.T, o *Op, outcome Outcome, answer Answer) {
	mc.seen[fmt.Sprint("settled ", o.Kind, " ", outcome)]++
	if (outcome == OutcomeApplied) == (o.Kind == KindGrantIn) {
		mc.m.capacity += int(o.Quantity)
	}
	if (answer.Code == CodeOK) != (outcome == OutcomeApplied) || answer.Code == CodeOK && answer.Granted != o.Quantity {
		t.Fatalf("outcome %d of a transfer of %d units settled as %+v", outcome, o.Quantity, answer)
	}
}

// areaMachine is a state machine test for a sharded area, with a model of the ledger's capacities and pending
// transfers.
type areaMachine struct {
	total      int32
	parts      []*Segment
	capacity   []int32 // committed capacity per segment
	sent       map[uuid.UUID]Grant
	received   map[uuid.UUID]bool
	inFlight   [][]*Op // per segment, in the order applied
	holds      map[uuid.UUID]int
	ids        int
	seen       map[string]int
	violations []string // incorrect reports of in-flight transfers
}

func (a *areaMachine) id(kind byte) uuid.UUID { a.ids++; return testID(kind, a.ids) }

func (a *areaMachine) draw(t *rapid.T) int {
	return rapid.IntRange(0, len(a.parts)-1).Draw(t, "segment")
}

func isTransfer(o *Op) bool { return o.Kind == KindGrantOut || o.Kind == KindGrantIn }

func (a *areaMachine) apply(i int, cmd Command) Answer {
	cmd.Event, cmd.Segment = testEvent, SegmentNo(i+1)
	effect := a.parts[i].Apply(cmd, 0)
	if effect.Op != nil {
		a.inFlight[i] = append(a.inFlight[i], effect.Op)
	}
	if effect.Op == nil && effect.Answer.Code == CodeAllHeld {
		transferring := slices.ContainsFunc(a.inFlight[i], isTransfer)
		if effect.Answer.Moving != transferring {
			a.violations = append(a.violations, fmt.Sprintf("segment %d: Moving = %v, want %v", i+1,
				effect.Answer.Moving, transferring))
		}
		a.seen[fmt.Sprint("all held, moving ", transferring)]++
	}
	return effect.Answer
}

func (a *areaMachine) hold(t *rapid.T) {
	i, id := a.draw(t), a.id('h')
	a.holds[id] = i
	a.apply(i, Command{Kind: KindHold, Hold: id, Ask: Ask{Quantity: int32(rapid.IntRange(1, 6).Draw(t, "party"))},
		TTL: testTTL, MaxTTL: testTTL})
}

func (a *areaMachine) release(t *rapid.T) {
	ids := slices.SortedFunc(maps.Keys(a.holds), func(x, y uuid.UUID) int { return slices.Compare(x[:], y[:]) })
	if len(ids) == 0 {
		t.Skip("no holds")
	}
	id := rapid.SampledFrom(ids).Draw(t, "hold")
	a.apply(a.holds[id], Command{Kind: KindRelease, Hold: id})
}

// balance starts the transfer that Balance proposes, based on possibly stale counts.
func (a *areaMachine) balance(t *rapid.T) {
	i := a.draw(t)
	var shares []Share
	for _, s := range a.parts {
		shares = append(shares, Share{s.no, max(0, s.Counts().Free+int32(rapid.IntRange(-2, 2).Draw(t, "stale")))})
	}
	if g, ok := Balance(a.parts[i].no, shares, a.total); ok {
		a.apply(int(g.From)-1, Command{Kind: KindGrantOut, Hold: a.id('g'), Other: g.To, Ask: Ask{Quantity: g.Quantity}})
	}
}

// receive applies a random sent transfer to its target, possibly as a duplicate.
func (a *areaMachine) receive(t *rapid.T) {
	ids := slices.SortedFunc(maps.Keys(a.sent), func(x, y uuid.UUID) int { return slices.Compare(x[:], y[:]) })
	if len(ids) == 0 {
		t.Skip("no grants")
	}
	id := rapid.SampledFrom(ids).Draw(t, "grant")
	g := a.sent[id]
	a.apply(int(g.To)-1, Command{Kind: KindGrantIn, Hold: id, Other: g.From, Ask: Ask{Quantity: g.Quantity}})
}

// settle commits or rejects a segment's oldest operation.
func (a *areaMachine) settle(t *rapid.T) {
	i := a.draw(t)
	if len(a.inFlight[i]) == 0 {
		t.Skip("nothing in flight")
	}
	o := a.inFlight[i][0]
	a.inFlight[i] = a.inFlight[i][1:]
	outcome := OutcomeApplied
	switch {
	case rapid.IntRange(0, 5).Draw(t, "lost") == 0:
		outcome = OutcomeFenced
	case o.Kind == KindGrantOut:
		a.capacity[i] -= o.Quantity
		a.sent[o.Hold] = Grant{SegmentNo(i + 1), o.Other, o.Quantity}
	case o.Kind == KindGrantIn && a.received[o.Hold]:
		outcome = OutcomeGrantGone
	case o.Kind == KindGrantIn:
		a.capacity[i] += o.Quantity
		a.received[o.Hold] = true
	}
	a.seen[fmt.Sprint(o.Kind, " ", outcome)]++
	a.parts[i].Settle(o, outcome, 0)
}

// crashOwner discards a segment's in-flight operations and reloads it without holds.
func (a *areaMachine) crashOwner(t *rapid.T) {
	if rapid.IntRange(0, 7).Draw(t, "really") > 0 {
		t.Skip("crash skipped")
	}
	i := a.draw(t)
	a.inFlight[i] = nil
	a.parts[i] = NewShare(testEvent, SegmentNo(i+1), 1, a.capacity[i])
	maps.DeleteFunc(a.holds, func(_ uuid.UUID, at int) bool { return at == i })
}

func (a *areaMachine) check(t *rapid.T) {
	if len(a.violations) > 0 {
		t.Fatal(a.violations)
	}
	var sum, inTransit int32
	for i, s := range a.parts {
		if err := s.Check(); err != nil {
			t.Fatal(err)
		}
		sum += a.capacity[i]
		sending := int32(0)
		for _, o := range a.inFlight[i] {
			if o.Kind == KindGrantOut {
				sending += o.Quantity
			}
		}
		if got := s.Counts().Capacity; got+sending != a.capacity[i] {
			t.Fatalf("segment %d: capacity %d + outgoing %d, want %d as in the ledger", i+1, got, sending, a.capacity[i])
		}
	}
	for id, g := range a.sent {
		if !a.received[id] {
			inTransit += g.Quantity
		}
	}
	if sum+inTransit != a.total {
		t.Fatalf("capacities %v + %d in transit = %d, want %d", a.capacity, inTransit, sum+inTransit, a.total)
	}
}

// TestCapacityIsConservedOverSegments runs random transfers with duplicates, rejections and crashes. It checks that
// segment capacities plus pending transfers equal the area's capacity, that no segment sells capacity it has sent, and
// that an empty segment reports its in-flight transfers.
func TestCapacityIsConservedOverSegments(t *testing.T) {
	t.Parallel()
	seen := map[string]int{}
	rapid.Check(t, func(t *rapid.T) {
		opened := int32(rapid.IntRange(2, 200).Draw(t, "opened"))
		a := &areaMachine{total: opened, sent: map[uuid.UUID]Grant{}, received: map[uuid.UUID]bool{},
			holds: map[uuid.UUID]int{}, seen: seen}
		a.capacity = SplitArea(opened, max(1, opened/int32(rapid.IntRange(2, 5).Draw(t, "segments"))))
		for i, n := range a.capacity {
			a.parts = append(a.parts, NewShare(testEvent, SegmentNo(i+1), 1, n))
		}
		a.inFlight = make([][]*Op, len(a.parts))
		t.Repeat(map[string]func(*rapid.T){
			"": a.check, "hold": a.hold, "hold more": a.hold, "release": a.release, "balance": a.balance,
			"balance more": a.balance, "take": a.receive,
			"settle": a.settle, "settle more": a.settle, "settle yet more": a.settle, "lose": a.crashOwner,
		})
	})
	for _, must := range []string{"1 0", "9 0", "9 99", "10 0", "10 50", "10 99"} {
		if seen[must] == 0 {
			t.Errorf("case %q not covered; covered: %v", must, seen)
		}
	}
}

func TestSplitArea(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		capacity, limit int32
		want            []int32
	}{
		{1500, 0, []int32{1500}}, {512, 512, []int32{512}}, {1500, 512, []int32{500, 500, 500}},
		{7, 3, []int32{3, 2, 2}}, {1, 1, []int32{1}},
		{100_000, 512, slices.Repeat([]int32{6250}, SharesMax)},
	} {
		if got := SplitArea(c.capacity, c.limit); !slices.Equal(got, c.want) {
			t.Errorf("SplitArea(%d, %d) = %v, want %v", c.capacity, c.limit, got, c.want)
		}
	}
}

func TestBalance(t *testing.T) {
	t.Parallel()
	shares := func(free ...int32) (all []Share) {
		for i, n := range free {
			all = append(all, Share{SegmentNo(i + 1), n})
		}
		return all
	}
	for _, c := range []struct {
		name   string
		self   SegmentNo
		shares []Share
		want   Grant
		ok     bool
	}{
		{"even", 2, shares(500, 500, 500), Grant{}, false},
		{"low segment draws from the fullest", 2, shares(500, 40, 700), Grant{3, 2, 0}, true},
		{"low primary draws from the fullest", 1, shares(10, 400, 700), Grant{3, 1, 0}, true},
		{"only the low segment acts", 3, shares(10, 400, 700), Grant{}, false},
		{"no transfer between thresholds", 3, shares(150, 150, 0), Grant{}, false},
		{"last units go to the primary", 3, shares(10, 20, 30), Grant{3, 1, All}, true},
		{"primary keeps the last units", 1, shares(10, 20, 30), Grant{}, false},
		{"nothing to forward", 2, shares(10, 0, 30), Grant{}, false},
		{"no free units", 2, shares(0, 0, 0), Grant{}, false},
	} {
		if got, ok := Balance(c.self, c.shares, 1500); ok != c.ok || ok && got != c.want {
			t.Errorf("%s: %+v, %v, want %+v, %v", c.name, got, ok, c.want, c.ok)
		}
	}
}

// A secondary segment cannot report "sold out", because other segments may still have units.
func TestOnlyPrimarySegmentReportsSoldOut(t *testing.T) {
	t.Parallel()
	wants := map[SegmentNo]expectation{testSegment: note(CodeSoldOut), testSegment - 1: rejection(CodeAllHeld)}
	for home, want := range wants {
		s := NewShare(testEvent, testSegment, home, 0) // all its capacity was transferred
		effect := s.Apply(Command{Kind: KindHold, Event: testEvent, Segment: testSegment, Hold: testID('h', 1),
			Ask: Ask{Quantity: 1}, TTL: 1}, 0)
		if got := effect.Answer.Code; (effect.Op == nil) != (want.kind == 0) || effect.Op == nil && got != want.code {
			t.Errorf("primary segment %d: %+v", home, effect)
		}
		if effect.Op != nil {
			if answer := s.Settle(effect.Op, OutcomeNotSold, 0); answer.Code != CodeAllHeld {
				t.Errorf("the ledger reported unsold units, but the result is %+v", answer)
			}
		}
	}
}
