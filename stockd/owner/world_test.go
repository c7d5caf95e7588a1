package owner

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// world simulates several cores and one ledger on a virtual clock. Runs with the same seed are identical.
type world struct {
	rng    *rand.Rand
	now    time.Duration
	events events
	order  int
	ledger *ledgerModel
	nodes  []*simNode
	cfg    Config

	ledgerDown  bool
	loseFlush   float64 // probability that a flush result is lost
	latency     time.Duration
	sent        map[uuid.UUID]string // content of each batch when first sent
	resent      int
	fencedSeen  int
	rejectBatch func(*Batch) bool // selects batches that violate a constraint

	requests map[uint64]*simRequest
	lastID   uint64
	replies  map[Problem]int
	codes    map[stock.Code]int
	problems []string
}

type simNode struct {
	id       string
	core     *Core
	dead     bool
	paused   bool
	deferred []func()
	serving  map[stock.PartitionID]int64
	done     bool
}

type simRequest struct {
	cmd     stock.Command
	node    *simNode
	replies int
}

type event struct {
	at    time.Duration
	order int
	do    func()
}

type events []event

func (e events) Len() int { return len(e) }
func (e events) Less(i, j int) bool {
	return e[i].at < e[j].at || e[i].at == e[j].at && e[i].order < e[j].order
}
func (e events) Swap(i, j int) { e[i], e[j] = e[j], e[i] }
func (e *events) Push(x any)   { *e = append(*e, x.(event)) }
func (e *events) Pop() any {
	old := *e
	x := old[len(old)-1]
	*e = old[:len(old)-1]
	return x
}

func newWorld(seed uint64, nodes int) *world {
	segments := make([]SegmentRef, 0, 6)
	for no := range stock.SegmentNo(6) {
		segments = append(segments, SegmentRef{Event: 1, Segment: no + 1, Part: stock.PartitionOf(1, no+1)})
	}
	w := &world{
		rng: rand.New(rand.NewPCG(seed, 1)), ledger: newLedgerModel(segments), sent: map[uuid.UUID]string{},
		latency:  5 * time.Millisecond,
		requests: map[uint64]*simRequest{}, replies: map[Problem]int{}, codes: map[stock.Code]int{},
		cfg: Config{BalanceAfter: 500 * time.Millisecond, MoveCooldown: 300 * time.Millisecond},
	}
	for i := range nodes {
		w.boot(fmt.Sprintf("n%d", i))
	}
	return w
}

func (w *world) boot(id string) *simNode {
	cfg := w.cfg
	cfg.Node = id
	core, err := New(cfg)
	if err != nil {
		panic(err)
	}
	n := &simNode{id: id, core: core, serving: map[stock.PartitionID]int64{}}
	w.nodes = append(w.nodes, n)
	w.tick(n)
	return n
}

func (w *world) after(d time.Duration, do func()) {
	w.order++
	heap.Push(&w.events, event{w.now + d, w.order, do})
}

// randomDelay returns a random delay of up to twice w.latency.
func (w *world) randomDelay() time.Duration {
	return time.Duration(w.rng.Int64N(int64(2*w.latency))) + 1
}

func (w *world) run(until time.Duration) {
	for len(w.events) > 0 && w.events[0].at <= until {
		e := heap.Pop(&w.events).(event)
		w.now = max(w.now, e.at)
		w.ledger.now = w.now
		e.do()
	}
	w.now = until
	w.ledger.now = until
}

// deliver sends an input to a node. A paused node receives it when it resumes.
func (w *world) deliver(n *simNode, in Input) {
	switch {
	case n.dead:
	case n.paused:
		n.deferred = append(n.deferred, func() { w.deliver(n, in) })
	default:
		effects := n.core.Step(Now{w.now, wallStart + w.now.Milliseconds()}, in)
		for _, e := range effects {
			w.handleEffect(n, e)
		}
	}
}

func (w *world) resume(n *simNode) {
	n.paused = false
	later := n.deferred
	n.deferred = nil
	for _, do := range later {
		do()
	}
}

func (w *world) tick(n *simNode) {
	if n.dead || n.done {
		return
	}
	w.deliver(n, Tick{})
	w.after(max(n.core.NextWake()-w.now, 100*time.Microsecond), func() { w.tick(n) })
}

func (w *world) broadcastView() {
	var members []string
	for _, n := range w.nodes {
		if !n.dead && !n.done {
			members = append(members, n.id)
		}
	}
	for _, n := range w.nodes {
		w.deliver(n, View{members})
	}
}

// call simulates a ledger call with random latency in both directions. If the ledger is down, the node receives failed.
func (w *world) call(n *simNode, do func() Input, failed Input) {
	w.after(w.randomDelay(), func() {
		in := failed
		if !w.ledgerDown {
			in = do()
		}
		if in != nil {
			w.after(w.randomDelay(), func() { w.deliver(n, in) })
		}
	})
}

func (w *world) handleEffect(n *simNode, e Effect) {
	ttl := 3 * time.Second
	switch e := e.(type) {
	case OpenSession:
		w.call(n, func() Input { return SessionOpened{w.ledger.open(n.id, ttl), e.Sent} }, SessionFailed{})
	case Renew:
		w.call(n, func() Input { return Renewed{e.Session, e.Sent, w.ledger.renew(e.Session, ttl)} },
			RenewFailed{e.Session})
	case EndSession:
		w.call(n, func() Input { w.ledger.sessions[e.Session].dead = true; return nil }, nil)
	case ClaimParts:
		w.call(n, func() Input { return Claimed{e.Session, e.Parts, w.ledger.claim(e.Session, e.Parts)} },
			ClaimFailed{e.Parts})
	case Load:
		w.call(n, func() Input { return Loaded{Parts: w.ledger.load(e.Parts, nil)} }, LoadFailed{Parts: e.Parts})
	case LoadSegments:
		w.call(n, func() Input { return Loaded{Parts: w.ledger.load(e.Parts, e.Segments), Added: true, No: e.No} },
			LoadFailed{Parts: e.Parts, Added: true, No: e.No})
	case SendFlush:
		w.sendFlush(n, e)
	case Release:
		var parts []PartEpoch
		for _, p := range e.Parts {
			parts = append(parts, PartEpoch{p.Part, p.Epoch})
		}
		w.call(n, func() Input { w.ledger.release(e); return Released{Parts: parts} }, Released{Parts: parts, Failed: true})
	case Reply:
		w.reply(e)
	case Serving:
		for _, p := range e.Parts {
			if e.On {
				n.serving[p.Part] = p.Epoch
			} else {
				delete(n.serving, p.Part)
			}
		}
	case Nudge:
		for _, m := range w.nodes {
			if m.id == e.Node {
				w.after(w.randomDelay(), func() { w.deliver(m, Nudged{e.Parts}) })
			}
		}
	case Alarm:
		w.problems = append(w.problems, fmt.Sprintf("alarm %s on %d: %s", e.Kind, e.Part, e.Text))
	case Changed:
	case Stopped:
		n.done = true
	}
}

func dump(b *Batch) string {
	s := fmt.Sprint(b.ID, b.Session, b.Now)
	for _, work := range b.Works {
		s += fmt.Sprint(work.Part, work.Epoch, work.Seq)
		for _, op := range work.Ops {
			s += fmt.Sprintf("%+v", *op)
		}
	}
	return s
}

func (w *world) sendFlush(n *simNode, e SendFlush) {
	text := dump(e.Batch)
	if first, ok := w.sent[e.Batch.ID]; !ok {
		w.sent[e.Batch.ID] = text
	} else if first != text {
		w.problems = append(w.problems, "a batch was resent with different content")
	} else {
		w.resent++
	}
	if !slices.IsSortedFunc(e.Batch.Works, func(a, b Work) int { return int(a.Part) - int(b.Part) }) {
		w.problems = append(w.problems, "a batch is not sorted by partition")
	}
	unknown := FlushUnknown{e.Lane, e.Batch.ID}
	w.after(w.randomDelay(), func() {
		var in Input = unknown
		switch lose := w.rng.Float64(); {
		case w.rejectBatch != nil && w.rejectBatch(e.Batch):
			in = FlushRefused{e.Lane, e.Batch.ID, "refused"}
		case w.ledgerDown, lose < w.loseFlush/2: // not committed, result lost
		default:
			results := w.ledger.flush(e.Batch)
			for _, r := range results {
				if r.Fenced {
					w.fencedSeen++
				}
			}
			if lose >= w.loseFlush { // otherwise committed, result lost
				in = Flushed{e.Lane, e.Batch.ID, results}
			}
		}
		w.after(w.randomDelay(), func() { w.deliver(n, in) })
	})
}

func (w *world) reply(e Reply) {
	r := w.requests[e.ID]
	if r.replies++; r.replies > 1 {
		w.problems = append(w.problems, fmt.Sprintf("request %d got %d replies", e.ID, r.replies))
	}
	w.replies[e.Problem]++
	if e.Problem != ProblemNone {
		return
	}
	w.codes[e.Answer.Code]++
	if e.Answer.Code == stock.CodeOK && w.ledger.applied[fmt.Sprint(r.cmd.Kind, r.cmd.Hold, r.cmd.Request.Key)] != 1 {
		w.problems = append(w.problems,
			fmt.Sprintf("request %d was acknowledged but is not in the ledger: %+v", e.ID, r.cmd))
	}
	if final := e.Answer.Code == stock.CodeNoHold || e.Answer.Code == stock.CodeHoldExpired; final && e.Answer.Seq == 0 {
		w.problems = append(w.problems, fmt.Sprintf("request %d got a final rejection without a commit", e.ID))
	}
}

// submit sends a command to a node.
func (w *world) submit(n *simNode, cmd stock.Command) {
	w.lastID++
	id := w.lastID
	w.requests[id] = &simRequest{cmd: cmd, node: n}
	w.deliver(n, Request{ID: id, Part: stock.PartitionOf(cmd.Event, cmd.Segment), Command: cmd})
}

func testID(kind byte, n uint64) uuid.UUID {
	var id uuid.UUID
	id[0] = kind
	for i := range 8 {
		id[15-i] = byte(n >> (8 * i))
	}
	return id
}

// newHold returns a command that creates a hold with a new ID.
func (w *world) newHold(segment stock.SegmentNo, quantity int32) stock.Command {
	w.order++
	n := uint64(w.order)
	request := stock.Request{Scope: testID(1, 1), Key: testID(2, n), Fingerprint: testID(3, n)}
	return stock.Command{
		Kind: stock.KindHold, Event: 1, Segment: segment, Request: request,
		Ask: stock.Ask{Quantity: quantity}, TTL: 1500, MaxTTL: 4000,
		Hold: stock.NewCoordinatedID(stock.PartitionOf(1, segment), request.Scope, request.Key, "hold"),
	}
}

// change returns a command for an existing hold, with a new idempotency key.
func (w *world) change(kind stock.Kind, hold stock.Command) stock.Command {
	w.order++
	n := uint64(w.order)
	return stock.Command{
		Kind: kind, Event: hold.Event, Segment: hold.Segment, Hold: hold.Hold, TTL: 1500,
		Request: stock.Request{Scope: testID(1, 1), Key: testID(2, n), Fingerprint: testID(3, n)},
	}
}

// checkInvariants returns the violations of invariants that must always hold.
func (w *world) checkInvariants() []string {
	return append(slices.Clone(w.problems), w.ledger.violations...)
}

// checkQuiescent returns the violations of conditions that must hold in an idle, healthy cluster.
func (w *world) checkQuiescent() []string {
	out := w.checkInvariants()
	owners := map[stock.PartitionID]string{}
	for _, n := range w.nodes {
		if n.dead || n.done {
			continue
		}
		for p, epoch := range n.serving {
			if other, twice := owners[p]; twice {
				out = append(out, fmt.Sprintf("partition %d is served by %s and %s", p, other, n.id))
			}
			if row := w.ledger.parts[p]; row.epoch != epoch || w.ledger.sessions[row.session].node != n.id {
				out = append(out,
					fmt.Sprintf("partition %d is served by %s, but the ledger has another owner or epoch", p, n.id))
			}
			owners[p] = n.id
		}
		for _, ref := range w.ledger.segments {
			if state, ok := n.core.Segment(ref.Event, ref.Segment); ok && n.serving[ref.Part] > 0 {
				seats, _ := w.ledger.rows(ref)
				states := make([]stock.State, w.ledger.layout.Capacity())
				for _, s := range seats {
					states[s.Seat.Index()] = s.State
				}
				if !slices.Equal(state.Seats, stock.Pack(states)) {
					out = append(out, fmt.Sprintf("segment %d differs between memory and ledger", ref.Segment))
				}
			}
		}
	}
	if len(owners) != stock.Partitions {
		out = append(out, fmt.Sprintf("only %d partitions have an owner", len(owners)))
	}
	for id, r := range w.requests {
		if r.replies != 1 && !r.node.dead { // a dead node never replies
			out = append(out, fmt.Sprintf("request %d has %d replies", id, r.replies))
		}
	}
	return out
}
