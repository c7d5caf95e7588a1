package room

import "time"

// A place is created in two steps. Stamp assigns its rank, in the order of first requests. Settle then counts it: only
// settled places affect other visitors' positions or take part in the draw. Between the two, the edge applies its bot
// filter. A flood of first requests without follow-ups therefore leaves the queue unchanged.

// recentJoin is an edge's record of a place that it issued.
type recentJoin struct {
	rank    uint64
	settled bool
	gone    bool // the visitor left, and gets a new rank on rejoining
}

// Stamp assigns a joining visitor a rank from the current time; in the lobby the rank is 0. The place does not count in
// the queue until Settle is called, and the settled result reports whether that has happened. A visitor in this edge's
// buffer of recent joins keeps the same rank.
func (e *Edge) Stamp(now time.Time, tid Tid, class Class) (rank uint64, settled bool, err error) {
	if !e.synced {
		return 0, false, ErrAway
	}
	e.NoteVisit(now)
	phase := e.Phase(now)
	if known, ok := e.joins.get(tid); ok && !known.gone && (known.rank != 0 || phase == PhaseLobby) {
		return known.rank, known.settled, nil
	}
	switch {
	case phase == PhaseEnded, phase == PhaseAnnounced:
		return 0, false, ErrClosed
	case phase != PhaseLobby || class != ClassArrival:
		rank = e.arrivals.next(class, max(0, e.Time(now)-e.owner.Base), e.owner.ID)
	}
	e.joins.add(tid, recentJoin{rank: rank})
	return rank, false, nil
}

// Settled reports whether this edge has recently counted a ranked place for the visitor, according to its buffer of
// recent joins.
func (e *Edge) Settled(tid Tid) bool {
	known, ok := e.joins.get(tid)
	return ok && known.settled && !known.gone && known.rank != 0
}

// Settle counts a place in the queue and returns its rank. The place may come from Stamp at any edge. Repeated calls
// count it once. If the slow parameter is true, the place moves to the slow lane. A lobby place (rank 0) takes part in
// the draw once InDraw reports true.
func (e *Edge) Settle(now time.Time, tid Tid, rank uint64, slow bool) (uint64, error) {
	if !e.synced {
		return 0, ErrAway
	}
	known, ok := e.joins.get(tid)
	switch {
	case ok && known.settled && known.rank != 0:
		return known.rank, nil
	case slow:
		rank = e.arrivals.next(ClassSlow, max(0, e.Time(now)-e.owner.Base), e.owner.ID)
	case rank == 0 && e.Phase(now) != PhaseLobby:
		return 0, ErrClosed
	case rank == 0:
		if !known.settled && !e.lobby.add(tid) {
			return 0, ErrFlooded
		}
	}
	if rank != 0 {
		e.countRank(rank)
	}
	e.joins.add(tid, recentJoin{rank: rank, settled: true})
	return rank, nil
}

// countRank adds a rank to the histogram (Line) of its priority class, unless the frontier has already passed it.
// Incremental reports to the owner can only append to a histogram. If the rank is lower than one already counted, the
// owner therefore counts it at the end of the queue until the edge resends the whole histogram.
func (e *Edge) countRank(rank uint64) {
	class := RankClass(rank)
	if class == ClassPriority || rank <= e.owner.Frontier[groupOf(rank)] {
		return // the owner itself counts places from access codes
	}
	e.issued[class].insert(rank)
	o, total := &e.order[class], e.issued[class].Total()
	if rankMs(o.tail)-rankMs(rank) > reorderTolerance {
		o.reordered = total
	}
	o.tail = max(rank, o.tail+1)
	e.unacked[class].extend(o.tail, total)
}

const (
	reorderTolerance = 1000 // ms by which a place may be counted out of order without a correction
	resendEvery      = 5000 // ms between corrections, each of which carries up to bucketsMax buckets
)

// lineOrder tracks when an edge must resend its whole rank histogram (Line). Incremental reports can only append, so a
// rank that is counted out of order is misplaced in the owner's copy until then.
type lineOrder struct {
	tail      uint64 // the highest rank in an incremental report
	reordered uint64 // the line's total after the last place that settled late
	resent    uint64 // the line's total in the last complete report
	resentAt  int64  // local time of that report
}

func (o *lineOrder) resendDue(at int64) bool {
	return o.reordered > o.resent && at >= o.resentAt+resendEvery
}

// Join assigns a rank and counts the place in the queue, combining Stamp and Settle. It returns the rank.
func (e *Edge) Join(now time.Time, tid Tid, class Class) (rank uint64, err error) {
	rank, settled, err := e.Stamp(now, tid, class)
	if settled || err != nil {
		return rank, err
	}
	return e.Settle(now, tid, rank, false)
}

// Forget marks a visitor's place as given up, so that rejoining yields a new rank.
func (e *Edge) Forget(tid Tid) {
	if known, ok := e.joins.get(tid); ok {
		known.gone = true
		e.joins.add(tid, known)
	}
}

// quietCounter counts the calls of Quiet in the current second.
type quietCounter struct{ second, places int64 }

// Quiet reports whether a new place may skip the bot filter and count on its first request. That is allowed while the
// queue is empty and this second's arrivals are within the admission rate. Each call counts as an arrival.
func (e *Edge) Quiet(now time.Time) bool {
	if e.doc == nil || e.doc.Waiting > 0 || e.Phase(now) != PhaseOpen {
		return false
	}
	if second := e.localMillis(now) / 1000; second != e.quiet.second {
		e.quiet = quietCounter{second: second}
	}
	e.quiet.places++
	return float64(e.quiet.places) <= max(1, e.doc.Rate)
}
