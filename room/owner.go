package room

import (
	"errors"
	"fmt"
	"time"

	"ticketrush/room/merkle"
)

// TickEvery is the interval at which the caller should call Room.Tick. Requests for a pass (claims) are served on every
// tick while there are enough passes for all of them, and otherwise in rank order every serveEvery ms. The frontier
// moves every openEvery ms.
const (
	TickEvery  = 25 * time.Millisecond
	openEvery  = 250
	serveEvery = 125
)

// Errors returned for a rejected claim, pass or renewal.
var (
	ErrNotInside = errors.New("the visitor has no valid pass")
	ErrOldPass   = errors.New("the pass was replaced by a renewal, and the overlap is over")
	ErrBanned    = errors.New("this visitor's admission was revoked by the site")
	ErrStay      = errors.New("the maximum stay is reached")
)

// Room is the owner's state machine for one waiting room. It is not safe for concurrent use.
type Room struct {
	// Member reports whether a visitor is on the draw's list. The driver sets it after the draw. If it is nil, every lobby
	// rank is accepted.
	Member func(Tid) bool
	// Observer receives the visitor statistics. It may be nil.
	Observer Observer

	set       Settings
	state     State
	out       []Record // records for the next batch
	published [groups]uint64
	taken     [groups]uint64 // the frontier as of the last batch taken

	publishedDraw, takenDraw *DrawView // the draw as of the last stored and the last taken batch

	schedule schedule
	fence    uint64 // fencing token of this owner
	now      int64  // latest time passed in, Unix ms
	unmarked bool
	marked   int64
	opened   int64 // last move of the frontier
	served   int64 // when claims were last served by rank

	lobby   Tids // lobby joins for the next batch
	sealing bool // the driver is sealing the list
	voids   voids
	since   int64 // voids are complete for passes issued from this time on
	leaving []pendingRelease

	pacer      pacer
	pending    map[Tid]*Claim
	voided     []Tid // unanswered claims from an earlier edition, bearer or turn
	tokens     tokenBucket
	slowCredit float64 // passes owed to the slow lane
	auto       autoRate

	provisionalTokens tokenBucket // refilled at half the rate
	lastDirect        uint64      // the highest rank of a direct admission

	blockedAt, blockedSince int64 // when slots or stock last limited admissions, and when that period began
	turnsEnded              uint64

	supply    *Supply
	suspended bool

	wrongCodeTokens float64 // rate limit for wrong handover codes
	wrongCodeAt     int64   // time of its last refill
}

// New returns an empty room with the given settings.
func New(set Settings, now time.Time) (*Room, error) {
	return restore(set, newState(now.UnixMilli()), now)
}

// Restore rebuilds a room from a snapshot and the batches stored after it, in order. It skips batches that the snapshot
// already covers, and returns an error if one is missing. A driver must store a snapshot of a new room before its first
// batch.
func Restore(set Settings, snapshot State, batches []Batch, now time.Time) (*Room, error) {
	state := snapshot.clone()
	state.nextFree, state.provisional = 0, 0
	for _, s := range state.Inside {
		if s.Provisional {
			state.provisional++
		}
	}
	// A stored snapshot omits empty maps, but later batches may write to them.
	if state.Inside == nil {
		state.Inside = map[Tid]Session{}
	}
	if state.Banned == nil {
		state.Banned = map[Tid]int64{}
	}
	if state.Edges == nil {
		state.Edges = map[string]*EdgeState{}
	}
	for i := range batches {
		if batches[i].Seq <= state.Seq {
			continue
		}
		if err := state.replay(&batches[i]); err != nil {
			return nil, err
		}
	}
	return restore(set, state, now)
}

func restore(set Settings, state State, now time.Time) (*Room, error) {
	set = set.WithDefaults()
	if err := set.Validate(); err != nil {
		return nil, err
	}
	r := &Room{state: state, voids: newVoids(), pending: map[Tid]*Claim{}, wrongCodeTokens: triesMax}
	r.pacer.reset()
	r.published, r.taken = state.Frontier, state.Frontier
	r.takenDraw = state.Draw.view()
	r.publishedDraw = r.takenDraw
	// If the clock has gone back, new ranks and expiry times must still not precede those already issued.
	r.advanceClock(time.UnixMilli(max(now.UnixMilli(), state.At)))
	r.tokens.last, r.pacer.last, r.marked = r.now, r.now, r.now
	// Assume that every edge still holds its lease: the stored sync times may be stale.
	for _, e := range r.state.Edges {
		e.Heard = r.now
	}
	r.record(Record{Kind: KindOwner})
	r.fence = r.state.Fence
	r.restoreVoids()
	r.Configure(set)
	r.restoreDirect()
	return r, nil
}

// advanceClock moves the room's clock forward to now, frees expired slots, and returns the clock in Unix milliseconds.
// The clock never goes back.
func (r *Room) advanceClock(now time.Time) int64 {
	r.now = max(r.now, now.UnixMilli())
	r.state.purge(r.now, r.observeStay)
	return r.now
}

// record applies rec to the state and adds it to the next batch.
func (r *Room) record(rec Record) {
	if err := r.state.apply(&rec); err != nil {
		panic("room: " + err.Error()) // a bug: records built by this package are valid
	}
	r.out = append(r.out, rec)
}

// Configure applies validated settings, at startup and on each reload. An operator's override of Rate or MaxActive is
// replaced only if the configured value has changed.
func (r *Room) Configure(set Settings) {
	r.set = set.WithDefaults()
	limits, config := r.state.Limits, Limits{r.set.Rate, r.set.MaxActive}
	if config.Rate != r.state.Config.Rate {
		limits.Rate = config.Rate
	}
	if config.MaxActive != r.state.Config.MaxActive {
		limits.MaxActive = config.MaxActive
	}
	if limits != r.state.Limits || config != r.state.Config {
		r.record(Record{Kind: KindLimits, Limits: &limits, Config: &config, Reason: "configuration"})
	}
	r.auto.configure(r.set)
	r.applySchedule()
}

// Restate records the current schedule, limits and filter again, so that a transparency log that was started after the
// room's creation also contains them.
func (r *Room) Restate(reason string) {
	if times := r.state.Times; times != (Times{}) {
		r.record(Record{Kind: KindTimes, Times: &times, Reason: reason})
	}
	limits, config := r.state.Limits, r.state.Config
	r.record(Record{Kind: KindLimits, Limits: &limits, Config: &config, Reason: reason})
	if r.state.Filter != nil {
		r.recordFilter(*r.state.Filter, reason)
	}
}

// SetLimits overrides the configured rate and max_active. A zero field leaves that limit unchanged.
func (r *Room) SetLimits(now time.Time, l Limits, reason string) error {
	r.advanceClock(now)
	next := r.state.Limits
	if l.Rate != 0 {
		next.Rate = l.Rate
	}
	if l.MaxActive != 0 {
		next.MaxActive = l.MaxActive
	}
	check := r.set
	check.Rate, check.MaxActive = next.Rate, next.MaxActive
	if err := check.Validate(); err != nil {
		return err
	}
	config := r.state.Config
	r.record(Record{Kind: KindLimits, Limits: &next, Config: &config, Reason: reason})
	return nil
}

// Pause stops granting claims and moving the frontier. Existing passes stay valid.
func (r *Room) Pause(now time.Time, reason string) { r.change(now, KindPause, reason) }

// Suspend sets whether an open room behaves as paused. Unlike Pause, it is not stored and does not affect the lobby or
// the draw. The driver sets it while nothing can be sold.
func (r *Room) Suspend(on bool) { r.suspended = on }

// Resume ends a pause.
func (r *Room) Resume(now time.Time, reason string) { r.change(now, KindResume, reason) }

// Passthrough makes the edges bypass the queue until Enforce is called.
func (r *Room) Passthrough(now time.Time, reason string) { r.change(now, KindPassthrough, reason) }

// Enforce ends passthrough mode.
func (r *Room) Enforce(now time.Time, reason string) { r.change(now, KindEnforce, reason) }

// End ends the sale. The room admits no visitors until the next edition.
func (r *Room) End(now time.Time, reason string) { r.change(now, KindEnd, reason) }

func (r *Room) change(now time.Time, k Kind, reason string) {
	r.advanceClock(now)
	r.record(Record{Kind: k, Reason: reason})
}

// NewEdition invalidates all places and passes and starts an empty queue.
func (r *Room) NewEdition(now time.Time, reason string) {
	at := r.advanceClock(now)
	r.beginEdition(at, Record{Kind: KindEdition, Base: at, Reason: reason})
}

// beginEdition applies rec, which starts an edition, and resets the in-memory state.
func (r *Room) beginEdition(at int64, rec Record) {
	r.record(rec)
	r.voids, r.leaving, r.lobby, r.sealing = newVoids(), nil, nil, false
	for _, e := range r.state.Edges {
		e.acked = 0
	}
	for tid := range r.pending {
		r.voided = append(r.voided, tid)
	}
	clear(r.pending)
	r.lastDirect = 0
	r.pacer.reset()
	r.pacer.last = at
	r.published, r.taken = r.state.Frontier, r.state.Frontier
	r.publishedDraw, r.takenDraw = nil, nil
}

// Edition returns the current edition.
func (r *Room) Edition() uint16 { return r.state.Edition }

// Phase is a stage in a room's lifecycle.
type Phase string

// The phases of a room.
const (
	PhaseAnnounced Phase = "announced" // the lobby is not open yet; no places are issued
	PhaseLobby     Phase = "lobby"
	PhaseDrawing   Phase = "drawing" // from the close of the lobby until admissions start
	PhaseOpen      Phase = "open"
	PhasePaused    Phase = "paused"
	PhaseEnded     Phase = "ended"
)

func (p Phase) known() bool {
	switch p {
	case PhaseAnnounced, PhaseLobby, PhaseDrawing, PhaseOpen, PhasePaused, PhaseEnded:
		return true
	}
	return false
}

// Phase returns the room's phase at now.
func (r *Room) Phase(now time.Time) Phase { return r.phase(r.advanceClock(now)) }

func (r *Room) phase(at int64) Phase {
	p := r.storedPhase(at)
	if p == PhaseOpen && r.suspended {
		return PhasePaused
	}
	return p
}

// storedPhase returns the phase according to the stored state and the schedule, ignoring Suspend.
func (r *Room) storedPhase(at int64) Phase {
	switch {
	case r.state.Ended, r.ends() != 0 && at >= r.ends():
		return PhaseEnded
	case r.state.Paused:
		return PhasePaused
	case r.opens() == 0:
		return PhaseOpen
	}
	opens := r.opens()
	switch {
	case r.schedule.lobby > 0 && at < opens-r.schedule.lobby:
		return PhaseAnnounced
	case at < opens-lobbyClose:
		return PhaseLobby
	case at < opens, r.drawPending(at):
		return PhaseDrawing
	}
	return PhaseOpen
}

// markEvery is the interval at which changed queue counts are written to the journal. A crash can lose that much of the
// counts, but never a place.
const markEvery = 5 * time.Second

// Take returns the changes since the last call as one batch, or ok == false if there are none. The driver must store
// the batch durably before sending any response that depends on it, retrying with identical bytes until it succeeds.
// Only one batch may be in flight at a time.
func (r *Room) Take(now time.Time) (b Batch, ok bool) {
	at := r.advanceClock(now)
	if r.unmarked && at-r.marked >= markEvery.Milliseconds() {
		r.mark(at)
	}
	if len(r.out) == 0 {
		return b, false
	}
	r.state.Seq++
	r.state.At = at
	b = Batch{Seq: r.state.Seq, At: at, Records: r.out, Lobby: r.lobby}
	r.out, r.lobby = nil, nil
	r.taken, r.takenDraw = r.state.Frontier, r.state.Draw.view()
	return b, true
}

// Mark checkpoints the changed queue counts in the journal immediately. Call it before shutting down.
func (r *Room) Mark(now time.Time) {
	if at := r.advanceClock(now); r.unmarked {
		r.mark(at)
	}
}

func (r *Room) mark(at int64) {
	marks := make(map[string]lines, len(r.state.Edges))
	for name, e := range r.state.Edges {
		marks[name] = e.Lines.clone()
	}
	r.record(Record{Kind: KindMark, Marks: marks})
	r.unmarked, r.marked = false, at
}

// Stored notifies the room that the last taken batch is durable, which publishes its frontier and draw.
func (r *Room) Stored() { r.published, r.publishedDraw = r.taken, r.takenDraw }

// Log returns the transparency log state last passed to Logged, or the snapshot's if Logged has not been called.
func (r *Room) Log() merkle.Edge { return r.state.Log.Clone() }

// Logged sets the transparency log state as of the last taken batch, for inclusion in snapshots.
func (r *Room) Logged(log merkle.Edge) { r.state.Log = log }

// Dirty reports whether there are records for the next batch.
func (r *Room) Dirty() bool { return len(r.out) > 0 }

// Snapshot returns a copy of the state, or an error if the room is Dirty. The copy is valid input for Restore only if
// every taken batch has been stored.
func (r *Room) Snapshot() (State, error) {
	if r.Dirty() {
		return State{}, fmt.Errorf("room: %d records are not in a batch yet", len(r.out))
	}
	return r.state.clone(), nil
}

// Seq returns the sequence number of the batch that contains, or will contain, the latest change.
func (r *Room) Seq() uint64 {
	if r.Dirty() {
		return r.state.Seq + 1
	}
	return r.state.Seq
}
