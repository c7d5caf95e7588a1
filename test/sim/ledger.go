package sim

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/google/uuid"

	"ticketrush/internal/witness"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Ledger is a simple in-memory model of the Postgres ledger; a differential test checks that the two agree. Each method
// is one atomic transaction. Package ledger tests that the real transactions are equally atomic under concurrency.
type Ledger struct {
	// Clock returns the database time in Unix microseconds. It is required.
	Clock func() int64
	// Digest returns the hash chain digest of b.Works[work], one partition's part of a batch. If Digest is nil, a
	// simplified encoding is used.
	Digest func(b *owner.Batch, work int) []byte

	// OrphanGrace is the delay in milliseconds before an unknown payment is reversed, because its webhook may arrive
	// before its row is inserted. The real ledger uses 30 s.
	OrphanGrace int64
	// LateLooks is the time allowed to find seats for a late payment, and LateAccepts the time allowed to complete an
	// accepted offer, both in milliseconds. The real ledger uses 2 and 10 minutes.
	LateLooks, LateAccepts int64
	// Moved, if not nil, is called after each order state transition.
	Moved func(o *Order, from steps.State, event string)

	mutant Mutant

	sessions map[int64]*sessionRow
	lastSess int64
	parts    map[stock.PartitionID]*partRow
	segments map[segmentKey]*segmentRow
	holds    map[uuid.UUID]*holdRow
	quota    map[quotaKey]int32
	keys     map[requestKey]keyRow
	batches  map[batchKey]*batchRow
	orders   map[uuid.UUID]*Order
	payments map[uuid.UUID]*Payment
	byRef    map[string]uuid.UUID // payment IDs by provider reference
	facts    map[string]int16     // result of each provider event, by its ID
	outcomes map[string]uuid.UUID // the request that reported each outcome of an external payment
	outbox   map[string]*Job      // by deduplication key
	refunds  map[uuid.UUID]*Refund
	lates    map[uuid.UUID]*steps.LatePayment // by payment
	events   map[stock.EventID]*eventRow
	soldOf   map[uuid.UUID][]stock.SeatID // seats ever sold, by hold, including refunded ones
	returns  uint64                       // number of automatic refunds
	grants   map[uuid.UUID]*grantRow
	jobs     int
	moves    []*moveRow

	identity
	journal    map[movement]bool
	evidence   []evidenceKey
	reports    map[string]int64 // the generation of each node's last report
	quarantine []evidenceKey    // numbered seats only
	deferred   []Fact           // provider events stored during a halt

	branch int       // the branch that new commits belong to
	log    knowledge // the last commit of each branch

	over     map[stock.EventID]bool    // past events
	flushing map[stock.PartitionID]int // partition rows locked by a flush in flight
	locked   map[uuid.UUID]int         // order rows locked by an open transaction
}

type segmentKey struct {
	event stock.EventID
	no    stock.SegmentNo
}

type quotaKey struct {
	event     stock.EventID
	dimension stock.Dimension
	key       uuid.UUID
}

type requestKey struct{ scope, key uuid.UUID }

type batchKey struct {
	part stock.PartitionID
	seq  int64
}

type sessionRow struct {
	node     string
	expires  int64 // Unix µs
	dead     bool
	run      uuid.UUID
	renewals int64
}

type partRow struct {
	session, epoch, seq int64
	released            int64 // the last epoch that ended in a handover
	head                [32]byte
	owners              map[int64]int64 // the session of each epoch
}

type segmentRow struct {
	ref                          owner.SegmentRef
	area                         bool
	home                         stock.SegmentNo
	opened                       int32                      // initial capacity
	added                        int32                      // net capacity added by resizing
	places                       map[stock.Allocation]int32 // area units in each named allocation
	capacity, held, paying, sold int32
	seats                        map[int32]*seatRow
	live                         map[uuid.UUID]*holdRow
}

type seatRow struct {
	stock.SeatRow
	sold *saleRow // the current sale, or nil
}

type saleRow struct {
	ver   int32
	order uuid.UUID
	seq   int64
}

// Hold states of the ledger.
const (
	holdTrying  = stock.HoldTrying
	holdHeld    = stock.HoldHeld
	holdDropped = stock.HoldDropped
	holdEnded   = stock.HoldEnded
)

type holdRow struct {
	stock.HoldRow // Deadline is the stored value
	segment       segmentKey
	part          stock.PartitionID
	state         stock.HoldState
	remaining     int64 // TTL in ms saved at a handover; negative if none

	legs  []stock.SegmentNo // segments of a multi-segment hold, whose segment.no is 0
	try   int32
	until int64 // when the current try times out and may be dropped, Unix µs

	endedSeats []stock.SeatID // the freed seats, if it has ended without an order
	endedAt    int64          // when a multi-segment hold was released or expired, Unix ms
}

func (h *holdRow) wide() bool { return len(h.legs) > 0 }

// countsTowardLimits reports whether the hold's full quantity counts against purchase limits.
func (h *holdRow) countsTowardLimits() bool { return h.state == holdHeld || h.state == holdTrying }

type keyRow struct {
	fingerprint uuid.UUID
	part        stock.PartitionID
	seq         int64
	row         int
	kind        stock.Kind
	hold, order uuid.UUID
	refused     stock.Code
	outcome     stock.Outcome // the rejection, if seq is 0
}

type batchRow struct {
	id       uuid.UUID
	epoch    int64
	outcomes []stock.Outcome
	hash     [32]byte
	mark     witness.Flush
	at       commit
}

// NewLedger returns an empty ledger that reads the time from clock.
func NewLedger(clock func() int64) *Ledger {
	return &Ledger{
		Clock: clock, OrphanGrace: 30_000, LateLooks: lateSearchMs, LateAccepts: lateAcceptMs,
		sessions: map[int64]*sessionRow{},
		parts:    map[stock.PartitionID]*partRow{}, segments: map[segmentKey]*segmentRow{},
		holds: map[uuid.UUID]*holdRow{}, quota: map[quotaKey]int32{}, keys: map[requestKey]keyRow{},
		batches: map[batchKey]*batchRow{},
		orders:  map[uuid.UUID]*Order{}, payments: map[uuid.UUID]*Payment{},
		byRef: map[string]uuid.UUID{}, facts: map[string]int16{}, outcomes: map[string]uuid.UUID{},
		outbox: map[string]*Job{}, refunds: map[uuid.UUID]*Refund{}, lates: map[uuid.UUID]*steps.LatePayment{},
		events: map[stock.EventID]*eventRow{}, soldOf: map[uuid.UUID][]stock.SeatID{}, grants: map[uuid.UUID]*grantRow{},
		over: map[stock.EventID]bool{}, flushing: map[stock.PartitionID]int{}, locked: map[uuid.UUID]int{},
		identity: identity{generation: 1}, journal: map[movement]bool{},
		reports: map[string]int64{},
	}
}

// AddSegment puts a segment on sale. The places parameter is its number of seats or area units. For an area that is
// split into several segments, the home parameter is the first of them.
func (l *Ledger) AddSegment(ref owner.SegmentRef, home stock.SegmentNo, area bool, places int32) {
	s := &segmentRow{ref: ref, home: home, area: area, opened: places, capacity: places, seats: map[int32]*seatRow{},
		live: map[uuid.UUID]*holdRow{}, places: map[stock.Allocation]int32{}}
	if !area {
		for i := range places {
			s.seats[i] = &seatRow{SeatRow: stock.SeatRow{Seat: stock.NewSeatID(ref.Segment, i)}}
		}
	}
	l.segments[segmentKey{ref.Event, ref.Segment}] = s
	if l.events[ref.Event] == nil {
		l.events[ref.Event] = &eventRow{begins: math.MaxInt64}
	}
}

func (l *Ledger) part(p stock.PartitionID) *partRow {
	row := l.parts[p]
	if row == nil {
		row = &partRow{owners: map[int64]int64{}}
		l.parts[p] = row
	}
	return row
}

// SessionOpen opens a session that expires after ttl microseconds, and returns its ID.
func (l *Ledger) SessionOpen(node string, run uuid.UUID, ttl int64) int64 {
	l.lastSess++
	l.sessions[l.lastSess] = &sessionRow{node: node, run: run, expires: l.Clock() + ttl}
	return l.lastSess
}

// SessionRenew writes a session's row, and extends the session if it is still alive. If the row is missing or has fewer
// renewals than the last acknowledged session, SessionRenew writes nothing and returns the zero Session.
func (l *Ledger) SessionRenew(last witness.Session, ttl int64) (renewed witness.Session, alive bool) {
	s := l.sessions[last.ID]
	if s == nil || s.run != last.Run || s.renewals < last.Renewals {
		return witness.Session{}, false
	}
	s.renewals++
	if alive = l.live(last.ID); alive {
		s.expires = l.Clock() + ttl
	}
	return witness.Session{ID: last.ID, Run: s.run, Renewals: s.renewals}, alive
}

// SessionEnd ends a session if it belongs to the process with the given run ID.
func (l *Ledger) SessionEnd(id int64, run uuid.UUID) {
	if s := l.sessions[id]; s != nil && s.run == run {
		s.dead = true
	}
}

func (l *Ledger) live(id int64) bool {
	s := l.sessions[id]
	return s != nil && !s.dead && s.expires > l.Clock()
}

// Claim assigns partitions to the given session if they are unowned, have an expired session, or already belong to the
// given node. It skips partitions that a flush has locked.
func (l *Ledger) Claim(session int64, node string, parts []stock.PartitionID) []owner.Claim {
	if !l.live(session) {
		return nil
	}
	parts = slices.Clone(parts)
	slices.Sort(parts)
	var got []owner.Claim
	for _, p := range parts {
		row := l.part(p)
		if l.flushing[p] > 0 || l.live(row.session) && l.sessions[row.session].node != node {
			continue
		}
		row.session = session
		if row.epoch++; l.halted {
			row.epoch += haltJump
		}
		row.owners[row.epoch] = session
		got = append(got, owner.Claim{Part: p, Epoch: row.epoch, Seq: row.seq})
	}
	return got
}

// Release gives up partitions and stores the remaining TTL of their holds.
func (l *Ledger) Release(session int64, parts []owner.PartRelease) {
	released := map[stock.PartitionID]bool{}
	for _, r := range parts {
		if row := l.part(r.Part); row.epoch == r.Epoch && row.session == session {
			row.session, row.released = 0, row.epoch
			released[r.Part] = true
		}
	}
	for _, r := range parts {
		for _, life := range r.Lives {
			if h := l.holds[life.Hold]; h != nil && h.state == holdHeld && !h.wide() && released[h.part] {
				h.remaining = life.RemainingMs
			}
		}
	}
}

// Load returns the segments of the given partitions, omitting past events unless they have held or pinned seats. If a
// non-nil list of segments is given, Load returns just those segments of the partitions, even for past events.
func (l *Ledger) Load(parts []stock.PartitionID, only []owner.SegmentRef) []owner.StoredSegment {
	var loaded []owner.StoredSegment
	for _, s := range l.sortedSegments() {
		if slices.Contains(parts, s.ref.Part) && (only == nil && (!l.over[s.ref.Event] || s.held+s.paying > 0) ||
			slices.Contains(only, s.ref)) {
			loaded = append(loaded, l.loadSegment(s))
		}
	}
	return loaded
}

func (l *Ledger) sortedSegments() []*segmentRow {
	return slices.SortedFunc(maps.Values(l.segments), func(a, b *segmentRow) int {
		return cmp.Or(cmp.Compare(a.ref.Event, b.ref.Event), cmp.Compare(a.ref.Segment, b.ref.Segment))
	})
}

func (l *Ledger) loadSegment(s *segmentRow) owner.StoredSegment {
	out := owner.StoredSegment{SegmentRef: s.ref, Area: s.area, Home: s.home, Capacity: s.capacity, Held: s.held,
		Paying: s.paying, Sold: s.sold, AreaRow: stock.AreaRow{NextUnit: 1, Added: s.added, Places: maps.Clone(s.places)}}
	if row := l.parts[s.ref.Part]; row != nil {
		out.Handed = row.released == row.epoch-1
	}
	for _, q := range l.quarantine {
		if q.event == s.ref.Event && q.seat.Segment() == s.ref.Segment {
			out.Quarantined = append(out.Quarantined, stock.Quarantined{Seat: q.seat, Order: q.order})
		}
	}
	sold, legs := map[uuid.UUID]bool{}, map[uuid.UUID]bool{}
	for _, i := range slices.Sorted(maps.Keys(s.seats)) {
		seat := s.seats[i]
		if seat.Ver == 0 {
			continue
		}
		if s.area {
			out.NextUnit = max(out.NextUnit, i+1)
			if seat.State == stock.Available {
				continue
			}
		}
		if h := l.holds[seat.Hold]; h != nil && h.wide() {
			legs[seat.Hold] = true
		} else if seat.State == stock.Sold {
			sold[seat.Hold] = true
		}
		out.Seats = append(out.Seats, seat.SeatRow)
	}
	for _, id := range slices.SortedFunc(maps.Keys(s.live), byID) {
		out.Holds = append(out.Holds, loadedHold(s.live[id]))
	}
	for _, id := range slices.SortedFunc(maps.Keys(sold), byID) {
		if h := l.holds[id]; h.state == holdEnded {
			out.Holds = append(out.Holds, loadedHold(h))
		}
	}
	for _, id := range slices.SortedFunc(maps.Keys(legs), byID) {
		out.Holds = append(out.Holds, loadedHold(l.holds[id]))
	}
	return out
}

func loadedHold(h *holdRow) owner.StoredHold {
	row := owner.StoredHold{HoldRow: h.HoldRow, State: h.state, RemainingMs: h.remaining}
	row.Leg = h.wide()
	return row
}

func byID(a, b uuid.UUID) int { return bytes.Compare(a[:], b[:]) }

// Hold returns a hold's row and its seats. The last result is false if the hold never existed.
func (l *Ledger) Hold(id uuid.UUID) (row owner.StoredHold, seats []stock.SeatRow, found bool) {
	h := l.holds[id]
	if h == nil {
		return owner.StoredHold{}, nil, false
	}
	for _, key := range h.segments() {
		s := l.segments[key]
		for _, i := range slices.Sorted(maps.Keys(s.seats)) {
			if s.seats[i].Hold == id {
				seats = append(seats, s.seats[i].SeatRow)
			}
		}
	}
	return loadedHold(h), seats, true
}

// Replayed returns the stored outcome of the request with the given idempotency key.
func (l *Ledger) Replayed(scope, key uuid.UUID) (row keyRow, outcome stock.Outcome, found bool) {
	row, found = l.keys[requestKey{scope, key}]
	if !found || row.seq == 0 { // written by a multi-segment hold, outside any flush
		return row, row.outcome, found
	}
	return row, l.batches[batchKey{row.part, row.seq}].outcomes[row.row], true
}

// ConstraintError is the violation of a database constraint. It fails the whole call and always indicates a bug.
type ConstraintError struct{ Text string }

func (c *ConstraintError) Error() string { return c.Text }

func constraintError(format string, args ...any) error {
	return &ConstraintError{fmt.Sprintf(format, args...)}
}

// allows reports whether the order's state permits op on its seats.
func (l *Ledger) allows(op *stock.Op, o *Order) bool {
	if o == nil || o.Hold != op.Hold {
		return false
	}
	ended := o.State == steps.Expired || o.State == steps.Cancelled ||
		o.State == steps.Refunding || o.State == steps.Refunded
	switch op.Kind {
	case stock.KindPin:
		return o.State == steps.Paying && (o.Attempt == op.Attempt || l.mutant == PinWithoutAttempt) ||
			l.mutant == PinWithoutAttempt && o.State == steps.PendingPayment
	case stock.KindUnpin:
		return l.mutant == UnpinWithoutOrderCheck ||
			(o.Attempt > op.Attempt || o.Attempt == op.Attempt && (o.State == steps.PendingPayment || ended)) &&
				(!op.Free || ended)
	case stock.KindSell:
		return l.mutant == SellWithoutOrderCheck || (o.State == steps.Paid || o.State == steps.Issued) &&
			o.Attempt == op.Attempt
	case stock.KindRefund: // a refunded line stays refunded
		for _, m := range op.Moves {
			if o.State != steps.Cancelled && !o.endedSeat(m.Seat) && l.mutant != UnsellWithoutLine {
				return false
			}
		}
		return ended && o.State != steps.Expired || o.State == steps.Issued
	}
	return false
}
