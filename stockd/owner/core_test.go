package owner

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"ticketrush/stockd/stock"
)

func check(t interface {
	Helper()
	Fatalf(string, ...any)
}, problems []string) {
	t.Helper()
	if len(problems) > 0 {
		t.Fatalf("%d problems, the first: %v", len(problems), problems[:min(len(problems), 5)])
	}
}

// newStartedWorld returns a world in which partition ownership has converged.
func newStartedWorld(t *testing.T, nodes int) *world {
	t.Helper()
	w := newWorld(1, nodes)
	w.broadcastView()
	for _, n := range w.nodes {
		w.deliver(n, Segments{w.ledger.segments})
	}
	w.run(3 * time.Second)
	check(t, w.checkQuiescent())
	return w
}

func (w *world) owner(segment stock.SegmentNo) *simNode {
	for _, n := range w.nodes {
		if n.serving[stock.PartitionOf(1, segment)] > 0 && !n.dead {
			return n
		}
	}
	return w.nodes[0]
}

func TestThreeNodesShareThePartitions(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 3)
	for _, n := range w.nodes {
		if s := n.core.Status(); !s.Balanced() || s.Serving < 1200 || s.Serving > 1503 {
			t.Errorf("%s: %+v", n.id, s)
		}
	}
}

func TestReplyWaitsForCommit(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 1)
	w.latency = 50 * time.Millisecond
	w.submit(w.nodes[0], w.newHold(1, 2))
	for w.codes[stock.CodeOK] == 0 {
		w.run(w.now + time.Millisecond) // world.reply verifies the commit
		if w.now > 6*time.Second {
			t.Fatal("no reply within 3 s")
		}
	}
	check(t, w.checkQuiescent())
}

func TestCommandsForOneHoldAreSerialized(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 1)
	hold := w.newHold(1, 2)
	w.submit(w.nodes[0], hold)
	w.submit(w.nodes[0], w.change(stock.KindExtend, hold))
	w.submit(w.nodes[0], hold) // retry of the first request
	w.submit(w.nodes[0], w.change(stock.KindRelease, hold))
	w.submit(w.nodes[0], w.change(stock.KindExtend, hold))
	w.run(w.now + time.Second)
	if w.codes[stock.CodeOK] != 3 || w.codes[stock.CodeReplay] != 1 || w.codes[stock.CodeNoHold] != 1 {
		t.Errorf("codes %v, problems %v, want 3 OK, 1 replay and 1 no-hold", w.codes, w.replies)
	}
	check(t, w.checkQuiescent())
}

func TestBatchWithUnknownOutcomeIsResent(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 1)
	w.loseFlush = 0.8
	for range 30 {
		w.submit(w.nodes[0], w.newHold(1+stock.SegmentNo(w.order%6), 1))
		w.run(w.now + 20*time.Millisecond)
	}
	w.loseFlush = 0
	w.run(w.now + 5*time.Second)
	if w.resent == 0 {
		t.Error("nothing was resent")
	}
	check(t, w.checkQuiescent())
}

func TestFencedBatchIsNotAcknowledged(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 2)
	n := w.owner(1)
	part := stock.PartitionOf(1, 1)
	// Another node takes the partition while a batch is in flight.
	w.submit(n, w.newHold(1, 2))
	row := &w.ledger.parts[part]
	row.session = w.ledger.open("thief", 700*time.Millisecond)
	row.epoch++
	w.run(w.now + 400*time.Millisecond)
	if w.fencedSeen == 0 || w.codes[stock.CodeOK] != 0 {
		t.Fatalf("%d fenced, codes %v, want a fenced batch and no CodeOK", w.fencedSeen, w.codes)
	}
	w.run(w.now + 4*time.Second) // the other node's session expires
	if w.codes[stock.CodeOK] != 1 {
		t.Errorf("codes %v, problems %v, want one CodeOK", w.codes, w.replies)
	}
	check(t, w.checkQuiescent())
}

func TestRecoveryAfterLedgerOutage(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 2)
	w.ledgerDown = true
	for range 20 {
		w.submit(w.owner(1), w.newHold(1, 1))
		w.run(w.now + 250*time.Millisecond)
	}
	if w.codes[stock.CodeOK] != 0 || w.replies[ProblemLedgerAway] == 0 {
		t.Fatalf("during the outage: codes %v, problems %v, want ProblemLedgerAway and no CodeOK", w.codes, w.replies)
	}
	w.ledgerDown = false
	w.run(w.now + 2*time.Second)
	w.submit(w.owner(1), w.newHold(1, 1))
	w.run(w.now + time.Second)
	if w.codes[stock.CodeOK] == 0 {
		t.Errorf("after the outage: codes %v, problems %v, want CodeOK", w.codes, w.replies)
	}
	check(t, w.checkQuiescent())
}

func TestQueueIsBounded(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 1)
	w.ledgerDown = true
	w.run(w.now + 4*time.Second)
	for range 300 {
		w.submit(w.nodes[0], w.newHold(1, 1))
	}
	if n := w.replies[ProblemLedgerAway]; n != 300-256 {
		t.Errorf("%d requests were rejected immediately, want %d", n, 300-256)
	}
	w.ledgerDown = false
	w.run(w.now + 5*time.Second)
	check(t, w.checkQuiescent())
}

// A handover records the remaining TTL only for holds whose deadline differs from the ledger's.
func TestHandoverPreservesHoldTTLs(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 2)
	n := w.owner(1)
	hold := w.newHold(1, 2)
	hold.TTL, hold.MaxTTL = 60_000, 60_000
	w.submit(n, hold)
	w.run(w.now + time.Second)
	w.deliver(n, Drain{})
	w.run(w.now + 500*time.Millisecond)
	if !n.done {
		t.Fatalf("not stopped: %+v", n.core.Status())
	}
	w.broadcastView()
	w.run(w.now + time.Second)
	h := w.ledger.holds[hold.Hold]
	if h.remaining != -1 {
		t.Errorf("remaining TTL of %d ms recorded for a hold with an unchanged deadline", h.remaining)
	}
	other := w.owner(1)
	if _, stale, ok := other.core.Hold(hold.Hold); other == n || !ok || stale {
		t.Errorf("Hold on the new owner: found = %v, stale = %v, want true, false", ok, stale)
	}
	check(t, w.checkQuiescent())
	w.deliver(other, Drain{}) // this owner has rearmed the hold
	w.run(w.now + 100*time.Millisecond)
	if h.remaining < 0 || h.remaining > 2000 {
		t.Errorf("remaining TTL after the second handover = %d ms, want 0 to 2000", h.remaining)
	}
}

// Clients wait for partitions with stock, so these must not queue behind thousands of empty ones.
func TestHandoverReleasesStockFirst(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 2)
	n := w.owner(1)
	stocked := 0
	for _, ref := range w.ledger.segments {
		if n.serving[ref.Part] > 0 {
			stocked++
		}
	}
	now := Now{w.now, wallStart + w.now.Milliseconds()}
	var releases []Release
	step := func(in Input) {
		for _, e := range n.core.Step(now, in) {
			if r, ok := e.(Release); ok {
				releases = append(releases, r)
			}
		}
	}
	step(Drain{})
	step(Tick{})
	if len(releases) != 1 {
		t.Fatalf("got %d releases before the first completed, want 1", len(releases))
	}
	var done Released
	for _, p := range releases[0].Parts {
		done.Parts = append(done.Parts, PartEpoch{p.Part, p.Epoch})
	}
	step(done)
	if len(releases) < 2 {
		t.Fatal("the empty partitions were not released")
	}
	for _, p := range releases[0].Parts {
		if !slices.ContainsFunc(w.ledger.segments, func(ref SegmentRef) bool { return ref.Part == p.Part }) {
			t.Errorf("partition %d has no stock and is in the first of %d releases", p.Part, len(releases))
		}
	}
	if len(releases[0].Parts) != stocked || stocked == 0 {
		t.Errorf("the first release has %d partitions, %d have stock", len(releases[0].Parts), stocked)
	}
}

func TestFailoverWithinSessionTTL(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 3)
	n := w.owner(1)
	hold := w.newHold(1, 3)
	hold.TTL, hold.MaxTTL = 60_000, 60_000
	w.submit(n, hold)
	w.run(w.now + time.Second)
	n.dead = true
	w.broadcastView()
	w.run(w.now + 3500*time.Millisecond)
	if _, _, ok := w.owner(1).core.Hold(hold.Hold); !ok {
		t.Error("the hold was lost in the failover")
	}
	check(t, w.checkQuiescent())
}

func TestRestartReclaimsPartitionsImmediately(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 1)
	w.nodes[0].dead = true
	again := w.boot("n0")
	w.broadcastView()
	w.run(w.now + 200*time.Millisecond)
	if s := again.core.Status(); s.Serving != stock.Partitions {
		t.Errorf("serving %d partitions after 200 ms, want all", s.Serving)
	}
	check(t, w.checkQuiescent())
}

func TestRolledBackOperationsAreRetriedSeparately(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 1)
	n := w.nodes[0]
	poison := w.newHold(1, 1)
	w.rejectBatch = func(b *Batch) bool {
		return slices.ContainsFunc(b.Works, func(work Work) bool {
			return slices.ContainsFunc(work.Ops, func(op *stock.Op) bool { return op.Hold == poison.Hold })
		})
	}
	w.submit(n, w.newHold(1, 1))
	w.submit(n, poison)
	w.submit(n, w.newHold(1, 2))
	w.run(w.now + 1400*time.Millisecond)
	if w.codes[stock.CodeOK] != 2 || w.replies[ProblemFailed] != 1 {
		t.Errorf("codes %v, problems %v, alarms %v, want 2 CodeOK and 1 ProblemFailed", w.codes, w.replies, w.problems)
	}
	if len(w.problems) != 2 {
		t.Errorf("alarms: %v", w.problems)
	}
	w.problems = nil
	check(t, w.checkQuiescent())
}

func TestNewSegmentsAreLoadedIntoOwnedPartitions(t *testing.T) {
	t.Parallel()
	w := newStartedWorld(t, 1)
	ref := SegmentRef{Event: 2, Segment: 9, Part: stock.PartitionOf(2, 9)}
	w.ledger.segments = append(w.ledger.segments, ref)
	w.deliver(w.nodes[0], Segments{w.ledger.segments})
	w.run(w.now + time.Second)
	if _, ok := w.nodes[0].core.Segment(2, 9); !ok {
		t.Error("the new segment is not served")
	}
}

// TestRandomFaultInjection runs three nodes under random faults and checks after recovery that all invariants hold.
func TestRandomFaultInjection(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(rapid.Uint64().Draw(t, "seed"), 3)
		w.broadcastView()
		for _, n := range w.nodes {
			w.deliver(n, Segments{w.ledger.segments})
		}
		w.run(500 * time.Millisecond)
		var holds []stock.Command
		for range rapid.IntRange(20, 200).Draw(t, "steps") {
			w.injectFault()
			holds = w.submitRandom(holds)
			w.run(w.now + time.Duration(w.rng.IntN(60))*time.Millisecond)
			check(t, w.checkInvariants())
		}
		w.heal()
		w.run(w.now + 12*time.Second)
		check(t, w.checkQuiescent())
	})
}

// injectFault occasionally starts or ends a random fault.
func (w *world) injectFault() {
	n := w.nodes[w.rng.IntN(len(w.nodes))]
	switch w.rng.IntN(40) {
	case 0:
		w.ledgerDown = !w.ledgerDown
	case 1, 2:
		w.loseFlush = w.rng.Float64()
	case 3:
		w.loseFlush = 0
	case 4:
		n.paused = true
	case 5, 6:
		if n.paused {
			w.resume(n)
		}
	case 7: // incorrect membership view
		w.deliver(n, View{[]string{n.id}})
	case 8:
		w.broadcastView()
	case 9:
		w.reboot(n)
	case 10:
		w.deliver(n, Drain{})
	case 11:
		if n.done {
			w.reboot(n)
		}
	case 12:
		w.latency = time.Duration(1+w.rng.IntN(200)) * time.Millisecond
	case 13:
		w.latency = 2 * time.Millisecond
	case 14: // sessions expire early in the ledger
		for id := int64(1); id <= w.ledger.last; id++ {
			if w.rng.IntN(2) == 0 {
				w.ledger.sessions[id].expires = min(w.ledger.sessions[id].expires, w.now)
			}
		}
	}
}

// reboot kills a node if it is running and restarts it with the same ID.
func (w *world) reboot(n *simNode) {
	if !n.dead {
		n.dead = true
		w.boot(n.id)
		w.broadcastView()
	}
}

// submitRandom sends random commands to owners and to random nodes, which must reject them unless they own the
// partition. It returns holds with the new hold commands appended.
func (w *world) submitRandom(holds []stock.Command) []stock.Command {
	for range w.rng.IntN(6) {
		n := w.nodes[w.rng.IntN(len(w.nodes))]
		if len(holds) > 0 && w.rng.IntN(2) == 0 {
			old := holds[w.rng.IntN(len(holds))]
			n = w.owner(old.Segment)
			switch w.rng.IntN(4) {
			case 0:
				w.submitIfAlive(n, old)
			case 1:
				w.submitIfAlive(n, w.change(stock.KindExtend, old))
			default:
				w.submitIfAlive(n, w.change(stock.KindRelease, old))
			}
			continue
		}
		cmd := w.newHold(1+stock.SegmentNo(w.rng.IntN(6)), 1+w.rng.Int32N(4))
		holds = append(holds, cmd)
		w.submitIfAlive(n, cmd)
		w.submitIfAlive(w.owner(cmd.Segment), cmd)
	}
	return holds
}

// submitIfAlive sends cmd only if the node is able to reply.
func (w *world) submitIfAlive(n *simNode, cmd stock.Command) {
	if !n.dead && !n.done {
		w.submit(n, cmd)
	}
}

func (w *world) heal() {
	w.ledgerDown, w.loseFlush, w.latency = false, 0, 2*time.Millisecond
	alive := 0
	for _, n := range w.nodes {
		if n.paused {
			w.resume(n)
		}
		if !n.dead && !n.done && !n.core.closing {
			alive++
		}
	}
	if alive == 0 {
		w.boot("fresh")
	}
	w.run(w.now + time.Second)
	w.broadcastView()
	for _, n := range w.nodes {
		w.deliver(n, Segments{w.ledger.segments})
	}
}
