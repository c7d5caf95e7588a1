package sim

import (
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// checker records the guarantees given to clients and verifies them against the ledger after each commit and response.
// It reads the ledger's rows instead of trusting what processes report.
type checker struct {
	w      *World
	parts  [stock.Partitions]bool // partitions that have stock
	epochs map[stock.PartitionID]int64
	seqs   map[stock.PartitionID]int64
	early  map[*process]map[segmentKey]owner.StoredSegment // stale loads of the LoadBeforeBump mutant

	requestedMasks map[uuid.UUID]uint64 // the allocations that each hold requested
	steps          map[stepKey]bool     // move steps already applied

	promises      map[uuid.UUID]*promise         // by hold
	onSeat        map[seatKey]*promise           // the latest promise for each seat
	outcomes      map[requestKey]*requestOutcome // final outcome of each request
	counted       map[quotaKey][]uuid.UUID       // every hold ever counted against a limit
	sales         map[uuid.UUID]bool             // orders reported to a client as paid
	ended         map[uuid.UUID]bool             // paid orders that were fully or partly refunded
	refundedSeats map[orderSeat]bool             // seats with a refund
	batches       map[uuid.UUID]uint64           // checksum of each batch sent
	granted       map[*process]map[segmentKey][]grant
	lastBusy      map[processHold]uint64     // the request counter when a hold last got a retryable rejection
	served        map[stock.PartitionID]bool // partitions that had an owner since the faults ended
	strict        bool                       // hold deadlines are enforced: the database clock does not jump
	lease         bool                       // sessions expire on time, so leases are checked

	wasSoldOut    map[segmentKey]uint64 // by primary segment: the union of soldOutMasks over all commits
	cachesCurrent bool                  // no cache or published count predates the last return
}

type orderSeat struct {
	order uuid.UUID
	seat  stock.SeatID
}

type seatKey struct {
	event stock.EventID
	seat  stock.SeatID
}

// promise is the guarantee that a hold stays valid until a deadline, measured by the simulator's true clock. The client
// waives the guarantee by releasing the hold or starting to pay.
type promise struct {
	hold   uuid.UUID
	until  time.Duration
	waived bool
}

// requestOutcome is the final result of an idempotent request.
type requestOutcome struct {
	granted  bool
	rejected stock.Code
	limit    stock.Outcome // the limit that a multi-segment hold exceeded
	effects  int
}

// processHold is the key under which the checker records when a process last rejected a hold request with a retryable
// error. The first-come-first-served check needs that time, because a duplicate request waits behind its original and
// is processed only after such a rejection.
type processHold struct {
	p    *process
	hold uuid.UUID
}

// grant records when a successful hold request entered the owner's queue, to check that holds are granted first come,
// first served. A request enters on arrival, but a duplicate that waits behind its original enters when the original is
// rejected. The checker cannot distinguish the two cases, so it keeps both times as bounds.
type grant struct {
	arrived, latest uint64 // bounds, as values of the process's request counter
	seq             int64
}

func newChecker(w *World) *checker {
	c := &checker{
		w: w, epochs: map[stock.PartitionID]int64{}, seqs: map[stock.PartitionID]int64{},
		promises: map[uuid.UUID]*promise{}, onSeat: map[seatKey]*promise{}, outcomes: map[requestKey]*requestOutcome{},
		counted: map[quotaKey][]uuid.UUID{},
		sales:   map[uuid.UUID]bool{}, ended: map[uuid.UUID]bool{}, refundedSeats: map[orderSeat]bool{},
		lastBusy: map[processHold]uint64{},
		batches:  map[uuid.UUID]uint64{}, granted: map[*process]map[segmentKey][]grant{},
		strict: !w.plan.clockJumps, lease: true, requestedMasks: map[uuid.UUID]uint64{}, steps: map[stepKey]bool{},
		wasSoldOut: map[segmentKey]uint64{},
	}
	for _, f := range w.plan.faults {
		if f.name == "database clock" || f.name == "sessions run out" {
			c.lease = false
		}
	}
	return c
}

// failUnlessLost reports the violation of an invariant that compares the ledger with earlier responses or commits. It
// does nothing once a copy has replaced the ledger, because such invariants no longer apply.
func (c *checker) failUnlessLost(format string, args ...any) {
	if !c.w.loss.diverged {
		c.w.fail(format, args...)
	}
}

func (c *checker) addStock(ref owner.SegmentRef) { c.parts[ref.Part] = true }

func (c *checker) hasStock(p stock.PartitionID) bool { return c.parts[p] }

// claimed checks that a partition's epochs strictly increase, so that each epoch belongs to one session (I4).
func (c *checker) claimed(session int64, got []owner.Claim) {
	for _, g := range got {
		if g.Epoch <= c.epochs[g.Part] {
			c.failUnlessLost("I4: partition %d got epoch %d after %d", g.Part, g.Epoch, c.epochs[g.Part])
		}
		c.epochs[g.Part] = g.Epoch
		if c.w.tracing() && c.parts[g.Part] {
			c.w.tracef("ledger", "session %d claims partition %d: epoch %d, seq %d", session, g.Part, g.Epoch, g.Seq)
		}
	}
}

// checkServing checks that a process serves a partition only under an epoch that the ledger has issued (I4).
func (c *checker) checkServing(p *process, pe owner.PartEpoch) {
	if pe.Epoch > c.w.ledger.part(pe.Part).epoch {
		c.failUnlessLost("I4: %s serves partition %d under epoch %d, which was never issued", p.name, pe.Part, pe.Epoch)
	}
}

// checkLease checks that a process's owner.Core treats its memory as current only while its session is live in the
// ledger.
func (c *checker) checkLease(p *process) {
	if !c.lease {
		return
	}
	for part := range p.served {
		if !c.parts[part] {
			continue
		}
		var id uuid.UUID
		id[0], id[1] = byte(part>>4), byte(part<<4)
		if _, stale, _ := p.core.Hold(id); !stale && !c.w.ledger.live(p.session) {
			c.failUnlessLost("%s serves holds under session %d, which has expired in the ledger", p.name, p.session)
		}
		return
	}
}

// checkBatchUnchanged checks that a resent batch has the same content as the original.
func (c *checker) checkBatchUnchanged(p *process, e owner.SendFlush) {
	sum := uint64(e.Batch.Now)
	for i := range e.Batch.Works {
		work := &e.Batch.Works[i]
		sum = sum*31 + uint64(work.Part)<<40 + uint64(work.Epoch)<<20 + uint64(work.Seq)
		for _, op := range work.Ops {
			sum = sum*31 + uint64(op.Kind) + uint64(len(op.Moves))<<8 + uint64(op.Hold[3])<<16 + uint64(op.Attempt)<<24
		}
	}
	if first, again := c.batches[e.Batch.ID]; again && first != sum {
		c.failUnlessLost("%s resends batch %v with different content", p.name, e.Batch.ID)
	}
	c.batches[e.Batch.ID] = sum
}

// requestArrived records a request that reaches a process's owner.Core.
func (c *checker) requestArrived(p *process, id uint64, part stock.PartitionID, cmd *stock.Command) {
	if cmd.Kind == stock.KindHold || cmd.Kind == stock.KindLeg {
		c.requestedMasks[cmd.Hold] |= max(cmd.Ask.Allocations, stock.Public.Mask())
	}
	if c.w.tracing() {
		c.w.tracef(p.name, "receives request %d: %s of hold %.8v on partition %d", id, kindName(cmd.Kind), cmd.Hold, part)
	}
}

func (c *checker) checkReply(p *process, id uint64, cmd *stock.Command, r owner.Reply) {
	if c.w.tracing() {
		c.w.tracef(p.name, "responds to request %d: code %d problem %d seq %d", id, r.Answer.Code, r.Problem, r.Answer.Seq)
	}
	if r.Problem != owner.ProblemNone {
		return
	}
	a := &r.Answer
	part := partOf(cmd)
	switch a.Code {
	case stock.CodeOK, stock.CodeReplay, stock.CodeSoldOut, stock.CodeLimitReached, stock.CodeHoldExpired,
		stock.CodeHoldNotYours, stock.CodeIllegal:
		if a.Seq == 0 {
			c.w.fail("%s returns a final result (code %d) without a commit", p.name, a.Code)
			return
		}
		if c.w.ledger.batches[batchKey{part, a.Seq}] == nil {
			c.failUnlessLost("I2: %s returns code %d from flush %d of partition %d, which is not in the ledger",
				p.name, a.Code, a.Seq, part)
			return
		}
	default:
	}
	if a.Code == stock.CodeOK && cmd.Request.Key != noID {
		if _, outcome, found := c.w.ledger.Replayed(cmd.Request.Scope, cmd.Request.Key); !found ||
			outcome != stock.OutcomeApplied {
			c.failUnlessLost("I2: %s reports success for a request that the ledger has not applied (outcome %d)",
				p.name, outcome)
		}
	}
	if cmd.Kind != stock.KindHold {
		return
	}
	if a.Code == stock.CodeOK {
		c.checkArrivalOrder(p, cmd, grant{id, max(id, c.lastBusy[processHold{p, cmd.Hold}]), a.Seq})
	}
}

// recordBusyHolds records when the hold requests of a flushed batch got a retryable rejection, even if their caller has
// timed out. A duplicate request that waited behind one of them is processed only now, which the
// first-come-first-served check must allow for.
func (c *checker) recordBusyHolds(p *process, batch *owner.Batch, results []owner.WorkResult) {
	for i, r := range results {
		for j, outcome := range r.Outcomes {
			if outcome == stock.OutcomeLimitBusy {
				c.lastBusy[processHold{p, batch.Works[i].Ops[j].Hold}] = p.requests
			}
		}
	}
}

// checkArrivalOrder checks that a segment's holds are granted in the order in which they reached its owner (F1).
func (c *checker) checkArrivalOrder(p *process, cmd *stock.Command, g grant) {
	all := c.granted[p]
	if all == nil {
		all = map[segmentKey][]grant{}
		c.granted[p] = all
	}
	key := segmentKey{cmd.Event, cmd.Segment}
	for _, other := range all[key] {
		if other.arrived > g.latest && other.seq < g.seq {
			c.failUnlessLost("F1: %s granted request %d before request %d, which arrived earlier",
				p.name, other.arrived, g.arrived)
		}
	}
	all[key] = append(all[key], g)
}

// clientSent records a client's command. Sending a release waives the hold's promise.
func (c *checker) clientSent(cmd *stock.Command) {
	if pr := c.promises[cmd.Hold]; pr != nil && cmd.Kind == stock.KindRelease {
		pr.waived = true
	} else if cmd.Kind == stock.KindRelease {
		c.promises[cmd.Hold] = &promise{hold: cmd.Hold, waived: true}
	}
}

// paymentBegan waives the promise of an order's hold: from now on the order's state determines the hold's lifetime.
func (c *checker) paymentBegan(id uuid.UUID) {
	if pr := c.promises[c.w.ledger.orders[id].Hold]; pr != nil {
		pr.waived = true
	}
}

// clientReceived checks a response delivered to a client, and records the promise that it makes (I3).
func (c *checker) clientReceived(cl *client, cmd *stock.Command, t response, sent time.Duration) {
	if t.problem != owner.ProblemNone || c.w.loss.diverged {
		return
	}
	c.noteCode(t.Code)
	c.checkIdempotent(cmd, t)
	yes := t.Code == stock.CodeOK || t.Code == stock.CodeReplay
	if !yes || t.Hold == nil || t.Hold.State != stock.Held {
		return
	}
	if t.Code == stock.CodeReplay {
		c.w.seen[SawReplay]++
	}
	pr := c.promises[t.Hold.ID]
	if pr == nil {
		pr = &promise{hold: t.Hold.ID}
		c.promises[t.Hold.ID] = pr
	}
	pr.until = max(pr.until, sent+time.Duration(t.remainingMs)*time.Millisecond*98/100)
	row := c.w.ledger.holds[t.Hold.ID]
	if row == nil {
		c.failUnlessLost("I3: hold %.8v was granted and is not in the ledger", t.Hold.ID)
		return
	}
	if row.Order != noID && c.w.ledger.orders[row.Order].State != steps.PendingPayment {
		pr.waived = true
	}
	if !pr.valid(c.w.now) || !c.strict {
		return
	}
	if row.state != holdHeld {
		c.failUnlessLost("I3: hold %.8v is promised to client %d for %v, and has ended in the ledger",
			t.Hold.ID, cl.no, pr.until-c.w.now)
		return
	}
	for _, s := range t.Hold.Seats {
		if seat := c.w.ledger.segments[segmentKey{row.segment.event, s.Seat.Segment()}].seats[s.Seat.Index()]; seat == nil ||
			seat.Hold != pr.hold {
			c.failUnlessLost("I3: seat %d is promised under hold %.8v, but the ledger does not assign it to that hold",
				s.Seat, pr.hold)
		}
		c.onSeat[seatKey{t.Hold.Event, s.Seat}] = pr
	}
}

func (p *promise) valid(now time.Duration) bool { return p != nil && !p.waived && p.until > now }

// checkIdempotent checks that a request is never both granted and rejected (I9). A retry may still find that a granted
// hold has expired.
func (c *checker) checkIdempotent(cmd *stock.Command, t response) {
	if cmd.Request.Key == noID {
		return
	}
	f := c.outcomeOf(cmd.Request)
	switch t.Code {
	case stock.CodeOK:
		if f.rejected != 0 {
			c.failUnlessLost("I9: a rejected request (code %d) was granted later", f.rejected)
		}
		f.granted = true
	case stock.CodeLimitReached:
		if f.granted {
			c.failUnlessLost("I9: a granted request was rejected (code %d) later", t.Code)
		}
		f.rejected = t.Code
	default:
	}
}

func (c *checker) outcomeOf(r stock.Request) *requestOutcome {
	key := requestKey{r.Scope, r.Key}
	f := c.outcomes[key]
	if f == nil {
		f = &requestOutcome{}
		c.outcomes[key] = f
	}
	return f
}

func (c *checker) noteCode(code stock.Code) {
	switch code {
	case stock.CodeSoldOut:
		c.w.seen[SawSoldOut]++
	case stock.CodeAllHeld:
		c.w.seen[SawAllHeld]++
	case stock.CodeSeatTaken:
		c.w.seen[SawSeatTaken]++
	case stock.CodeLimitReached:
		c.w.seen[SawLimit]++
	case stock.CodeHoldExpired, stock.CodeNoHold, stock.CodeIllegal:
		c.w.seen[SawFinalNo]++
	default:
	}
}

// checkCounts checks that each segment's in-memory counters add up to its capacity (I8).
func (c *checker) checkCounts(e owner.Changed) {
	for _, s := range e.Segments {
		if n := s.Counts; n.Free < 0 || n.Free+n.Held+n.Paying+n.Sold != n.Capacity {
			c.w.fail("I8: segment %d of event %d has %+v in memory", s.Segment, s.Event, n)
		}
	}
}

var kindNames = map[stock.Kind]string{
	stock.KindHold: "hold", stock.KindExtend: "extend", stock.KindPin: "pin", stock.KindUnpin: "unpin",
	stock.KindRelease: "release", stock.KindExpire: "expire",
	stock.KindSell: "sell", stock.KindRefund: "refund", stock.KindOrder: "order", stock.KindNote: "note",
	stock.KindGrantOut: "grant", stock.KindGrantIn: "taking", stock.KindLeg: "leg", stock.KindUnleg: "leg release",
	stock.KindAllot: "move step",
}

func kindName(k stock.Kind) string { return kindNames[k] }
