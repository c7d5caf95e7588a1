package line

import (
	"context"
	"io"
	"time"

	"ticketrush/pass"
	"ticketrush/room"
	"ticketrush/room/host"
)

// Keys returns the keyring that signs places and passes, or nil before Start.
func (k *Room) Keys() *pass.Keyring { return k.keys.Load() }

// Passthrough reports whether an operator has switched the room to passthrough mode.
func (k *Room) Passthrough() bool { return k.passthrough.Load() }

// Edition returns the current edition. ready is false before the first successful sync.
func (k *Room) Edition() (edition uint16, ready bool) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.Edition(), k.edge.Ready()
}

// Phase returns the room's current phase.
func (k *Room) Phase() room.Phase {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.Phase(time.Now())
}

// View returns the state, position and estimated wait for a rank. ready is false before the first successful sync.
func (k *Room) View(rank uint64) (view room.View, ready bool) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	if !k.edge.Ready() {
		return view, false
	}
	return k.edge.Look(time.Now(), rank), true
}

// Alive returns nil if tok is a valid pass of the current edition; see room.Edge.Alive.
func (k *Room) Alive(tok *pass.Token) error {
	k.mu.RLock()
	defer k.mu.RUnlock()
	if tok.Edition != k.edge.Edition() {
		return room.ErrNotInside
	}
	return k.edge.Alive(time.Now(), tok.Tid, tok.Issued, tok.Expires)
}

// Place is a queue position that this edge has issued.
type Place struct {
	Rank    uint64 // 0 in the lobby
	Edition uint16
	Settled bool // the place counts in the queue
	Quiet   bool // the place was settled without the bot filter, because the queue is empty
	Drawn   bool // the owner has stored the place in the lobby's list
}

// Stamp issues a place whose rank is the current time; see room.Edge.Stamp. If the quiet parameter is true and the
// queue is empty, the place skips the bot filter and counts immediately.
func (k *Room) Stamp(tid room.Tid, quiet bool) (p Place, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	now := time.Now()
	if p.Rank, p.Settled, err = k.edge.Stamp(now, tid, room.ClassArrival); err != nil {
		return p, err
	}
	p.Edition = k.edge.Edition()
	if quiet && !p.Settled && k.edge.Quiet(now) {
		p.Rank, err = k.edge.Settle(now, tid, p.Rank, false)
		p.Settled, p.Quiet = err == nil, err == nil
		k.RequestSync() // the frontier may advance to this place immediately
	}
	return p, err
}

// Settled reports whether this edge has already counted the visitor's place.
func (k *Room) Settled(tid room.Tid) bool {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.Settled(tid)
}

// Settle adds a place that has passed the bot filter to the queue; see room.Edge.Settle. For a lobby place, it blocks
// until the owner confirms that the visitor is in the draw, or ctx is done.
func (k *Room) Settle(ctx context.Context, tid room.Tid, rank uint64, slow bool) (p Place, err error) {
	k.mu.Lock()
	p.Rank, err = k.edge.Settle(time.Now(), tid, rank, slow)
	p.Edition, p.Settled = k.edge.Edition(), err == nil
	mark, urgent := k.edge.LobbyMark(), k.edge.Urgent()
	k.mu.Unlock()
	switch {
	case err != nil:
	case p.Rank == 0:
		p.Drawn = k.whenSynced(ctx, func(e *room.Edge) bool { return e.InDraw(mark) })
	case urgent:
		k.RequestSync()
	}
	return p, err
}

// Filter returns the operator's overrides of the bot filter, or nil if there are none.
func (k *Room) Filter() *room.Filter {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.Filter()
}

// Forget drops the visitor's place at this edge, so that their next join gets a new rank.
func (k *Room) Forget(tid room.Tid) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.edge.Forget(tid)
}

// Drawn returns the rank that the draw assigned to a lobby visitor, or 0 before the draw.
func (k *Room) Drawn(tid room.Tid) uint64 {
	if lots := k.ranker.Load(); lots != nil {
		return lots.Rank(tid)
	}
	return 0
}

// Draw returns the public state of the current edition's draw, or nil before the lobby's list is sealed.
func (k *Room) Draw() (draw *room.DrawView, edition uint16) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.Draw(), k.edge.Edition()
}

// Sale returns the scheduled opening and end, by the owner's clock. An unscheduled time is zero.
func (k *Room) Sale() (opens, ends time.Time) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.Opens(), k.edge.Ends()
}

// LobbyCloses returns when the lobby closes, by the owner's clock; the zero time without a lobby.
func (k *Room) LobbyCloses() time.Time {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.LobbyCloses()
}

// Edges returns how many edges serve the room; 0 if the owner does not report it.
func (k *Room) Edges() int {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.Edges()
}

// Document returns the latest frontier document, or nil before the first sync.
func (k *Room) Document() *room.Document {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.Document()
}

// SetPressure records the load that the site reports, from 0 to 1.
func (k *Room) SetPressure(pressure float64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.edge.Feel(pressure)
}

// shadowClaimsMax limits the background claims in flight in shadow mode.
const shadowClaimsMax = 64

// ClaimInBackground claims a slot for a visitor in shadow mode, and discards the result. The claim is cancelled with
// ctx or after the timeout, and is dropped if too many are in flight.
func (k *Room) ClaimInBackground(ctx context.Context, claim room.Claim, timeout time.Duration) {
	if k.shadowClaims.Add(1) > shadowClaimsMax {
		k.shadowClaims.Add(-1)
		return
	}
	go func() {
		defer k.shadowClaims.Add(-1)
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		_, _ = k.Owner().Claim(ctx, claim)
	}()
}

// Checkpoint returns the signed checkpoint of the room's transparency log. It may be up to a second old.
func (k *Room) Checkpoint(ctx context.Context) ([]byte, error) {
	return k.publicLog.currentCheckpoint(ctx, k.Owner())
}

// Tile returns the file of the room's transparency log at path: a tile of Merkle tree hashes, or a bundle of entries.
func (k *Room) Tile(ctx context.Context, path string) ([]byte, error) {
	return k.publicLog.tile(ctx, k.Owner(), path)
}

// drawStreamsMax limits concurrent downloads of the published draw, which has 33 MB per million visitors.
const drawStreamsMax = 4

// WriteDraw streams the published draw from the owner to w.
func (k *Room) WriteDraw(ctx context.Context, w io.Writer) error {
	select {
	case k.draws <- struct{}{}:
		defer func() { <-k.draws }()
	case <-ctx.Done():
		return host.ErrNotReady
	}
	return k.Owner().Drawn(ctx, w)
}

// Status is the state of a room, for the admin API.
type Status struct {
	Here      bool           // this process owns the room
	Document  *room.Document // nil before the first successful sync
	DrawWaits string         // the reason why the draw is delayed; set only if Here is true
	Err       error          // the reason why the room is not working
}

// Status syncs with the owner and returns the room's state. If ctx is done first, it returns the previous state.
func (k *Room) Status(ctx context.Context) Status {
	k.Refresh(ctx)
	k.mu.RLock()
	owner, s := k.owner, Status{Here: true, Document: k.edge.Document(), Err: k.syncErr}
	k.mu.RUnlock()
	if owner == nil {
		return s
	}
	s.Here, s.DrawWaits = owner.isLocal(), drawWaits(owner)
	if why := owner.lastError(); why != nil {
		s.Err = why
	}
	return s
}

// Emit sets the function that receives the room's events.
func (k *Room) Emit(emit func(name string, data map[string]any)) {
	e := emitter(emit)
	k.events.emit.Store(&e)
}
