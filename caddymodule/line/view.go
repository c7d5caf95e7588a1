package line

import (
	"context"
	"io"
	"time"

	"ticketrush/pass"
	"ticketrush/room"
	"ticketrush/room/host"
)

// Keys are those that sign places and passes; nil until a configuration has started.
func (k *Keeper) Keys() *pass.Keyring { return k.keys.Load() }

// Through reports whether ops hold nobody back.
func (k *Keeper) Through() bool { return k.through.Load() }

// Edition returns the edition in force; ready is false until the owner was met.
func (k *Keeper) Edition() (edition uint16, ready bool) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.Edition(), k.edge.Ready()
}

// Phase returns what the room is doing.
func (k *Keeper) Phase() room.Phase {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.Phase(time.Now())
}

// Look returns how the place at rank stands; ready is false until the owner was met.
func (k *Keeper) Look(rank uint64) (view room.View, ready bool) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	if !k.edge.Ready() {
		return view, false
	}
	return k.edge.Look(time.Now(), rank), true
}

// Alive reports whether a pass of the present edition lets its bearer in; see room.Edge.Alive.
func (k *Keeper) Alive(tok *pass.Token) error {
	k.mu.RLock()
	defer k.mu.RUnlock()
	if tok.Edition != k.edge.Edition() {
		return room.ErrNotInside
	}
	return k.edge.Alive(time.Now(), tok.Tid, tok.Issued, tok.Expires)
}

// Place is what this edge gives a visitor.
type Place struct {
	Rank    uint64 // 0 in the lobby
	Edition uint16
	Settled bool // it counts
	Quiet   bool // it does so since now, because nobody waits
	Drawn   bool // the room's owner has stored that it will be drawn
}

// Stamp returns a place with the rank of this moment; see room.Edge.Stamp. With quiet the place counts at once while
// nobody waits.
func (k *Keeper) Stamp(tid room.Tid, quiet bool) (p Place, err error) {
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
		k.Nudge() // the frontier may open for this place at once
	}
	return p, err
}

// Settled reports whether this edge has counted the place of a visitor already.
func (k *Keeper) Settled(tid room.Tid) bool {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.Settled(tid)
}

// Settle counts the place at a rank; see room.Edge.Settle. For one of the lobby it waits until ctx ends for the owner's
// word that the visitor is in the draw.
func (k *Keeper) Settle(ctx context.Context, tid room.Tid, rank uint64, slow bool) (p Place, err error) {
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
		k.Nudge()
	}
	return p, err
}

// Filter returns what ops have set for the filter; nil: the configuration holds.
func (k *Keeper) Filter() *room.Filter {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.Filter()
}

// Forget makes this edge give a new rank to a visitor who joins again.
func (k *Keeper) Forget(tid room.Tid) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.edge.Forget(tid)
}

// Drawn returns the rank that the draw gave to a visitor of the lobby; 0 before the draw.
func (k *Keeper) Drawn(tid room.Tid) uint64 {
	if lots := k.lots.Load(); lots != nil {
		return lots.Rank(tid)
	}
	return 0
}

// Draw returns what is known of the draw of the present edition; nil before the lobby's list is sealed.
func (k *Keeper) Draw() (draw *room.DrawView, edition uint16) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.Draw(), k.edge.Edition()
}

// Sale returns when the sale opens and ends by itself, by the owner's clock; the zero time where it does not.
func (k *Keeper) Sale() (opens, ends time.Time) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.Opens(), k.edge.Ends()
}

// LobbyCloses returns when the lobby closes, by the owner's clock; the zero time without a lobby.
func (k *Keeper) LobbyCloses() time.Time {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.LobbyCloses()
}

// Edges returns how many edges serve the room; 0 if the owner does not report it.
func (k *Keeper) Edges() int {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.Edges()
}

// Document returns the room's last frontier document; nil before there is one.
func (k *Keeper) Document() *room.Document {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.Document()
}

// Feel takes the site's word on how busy it is, from 0 to 1.
func (k *Keeper) Feel(pressure float64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.edge.Feel(pressure)
}

// rehearsals bounds the claims of a room in shadow mode that are under way.
const rehearsals = 64

// Rehearse claims in the background for a visitor whom the room would have let in. It ends with ctx, or after patience.
func (k *Keeper) Rehearse(ctx context.Context, claim room.Claim, patience time.Duration) {
	if k.rehearsed.Add(1) > rehearsals {
		k.rehearsed.Add(-1)
		return
	}
	go func() {
		defer k.rehearsed.Add(-1)
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		_, _ = k.Owner().Claim(ctx, claim)
	}()
}

// Checkpoint returns that of the room's transparency log, a second old at most.
func (k *Keeper) Checkpoint(ctx context.Context) ([]byte, error) {
	return k.openLog.head(ctx, k.Owner())
}

// Tile returns a tile of the log, or a bundle of its entries.
func (k *Keeper) Tile(ctx context.Context, path string) ([]byte, error) {
	return k.openLog.tile(ctx, k.Owner(), path)
}

// drawsAtOnce bounds the published draws that are passed on at once: a million people are 33 MB.
const drawsAtOnce = 4

// WriteDraw passes the published draw on from the room's owner.
func (k *Keeper) WriteDraw(ctx context.Context, w io.Writer) error {
	select {
	case k.draws <- struct{}{}:
		defer func() { <-k.draws }()
	case <-ctx.Done():
		return host.ErrNotReady
	}
	return k.Owner().Drawn(ctx, w)
}

// Status is how a room is, for ops.
type Status struct {
	Here      bool           // the room is decided in this process
	Document  *room.Document // nil before the owner was met
	DrawWaits string         // for what the draw waits, of a room that is decided here
	Err       error          // why it does not work
}

// Status returns the owner's latest document, or the one before where ctx ends first.
func (k *Keeper) Status(ctx context.Context) Status {
	k.Refresh(ctx)
	k.mu.RLock()
	owner, s := k.owner, Status{Here: true, Document: k.edge.Document(), Err: k.failed}
	k.mu.RUnlock()
	if owner == nil {
		return s
	}
	s.Here, s.DrawWaits = owner.here(), drawWaits(owner)
	if why := owner.describe(); why != nil {
		s.Err = why
	}
	return s
}

// Emit has the room tell its changes as events.
func (k *Keeper) Emit(emit func(name string, data map[string]any)) {
	e := emitter(emit)
	k.crier.emit.Store(&e)
}
