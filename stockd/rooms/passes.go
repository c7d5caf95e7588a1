package rooms

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"ticketrush/client"
	"ticketrush/ledger/batch"
	"ticketrush/pass"
	"ticketrush/room"
)

const (
	// passTimeout is the timeout of a pass check. It is short because the owner responds from memory and buyers are
	// waiting.
	passTimeout = 250 * time.Millisecond
	// passBackoff is how long a room's pass checks are skipped after one fails.
	passBackoff = 500 * time.Millisecond
)

// passCheckers holds one passChecker per room, created on first use.
type passCheckers struct {
	mu  sync.Mutex
	all map[string]*passChecker // guarded by mu
}

// passChecker checks passes with the owner of one room. It batches concurrent checks.
type passChecker struct {
	rooms        *Rooms
	name         string
	batcher      *batch.Batcher[room.Admission, bool]
	backoffUntil atomic.Int64 // end of the backoff, in Unix ns of node.Now
}

// Admits reports whether a pass is still accepted. The caller must have verified its signature, room and expiry. Admits
// returns false if the room's owner reports that the visitor has left or was removed, or that the pass was renewed or
// is from an earlier edition.
//
// Like the edges, Admits fails open, so that a change of owner does not interrupt checkouts. It returns true while the
// owner is unreachable, and for a room that an edge runs alone.
func (r *Rooms) Admits(ctx context.Context, name string, token *pass.Token) bool {
	d := r.passChecker(name)
	if r.node.Now().UnixNano() < d.backoffUntil.Load() {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, 2*passTimeout) // allows for the batch in flight and then this one
	defer cancel()
	ended, err := d.batcher.Do(ctx, room.Admission{Tid: token.Tid, Edition: token.Edition, Renewal: token.Renewal})
	return err != nil || !ended
}

// wait blocks until all batches in flight have completed.
func (d *passCheckers) wait() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, one := range d.all {
		one.batcher.Rest()
	}
}

func (r *Rooms) passChecker(name string) *passChecker {
	r.checkers.mu.Lock()
	defer r.checkers.mu.Unlock()
	d := r.checkers.all[name]
	if d == nil {
		d = &passChecker{rooms: r, name: name}
		d.batcher = batch.New(client.RoomPassesMax, d.checkBatch)
		r.checkers.all[name] = d
	}
	return d
}

// checkBatch queries the room's owner and reports for each pass whether it is no longer accepted. If the owner is
// unreachable, it fails open: it reports false for all passes and suspends checks for passBackoff.
func (d *passChecker) checkBatch(ctx context.Context, passes []room.Admission) ([]bool, error) {
	ctx, cancel := context.WithTimeout(ctx, passTimeout)
	defer cancel()
	list, err := d.rooms.endedAtOwner(ctx, d.name, passes)
	if err != nil {
		d.rooms.log.Debug("cannot check passes with the room's owner", "room", d.name, "error", err)
		d.backoffUntil.Store(d.rooms.node.Now().Add(passBackoff).UnixNano())
	}
	ended := make([]bool, len(passes))
	for _, i := range list {
		if i >= 0 && i < len(ended) {
			ended[i] = true
		}
	}
	return ended, nil
}

func (r *Rooms) endedAtOwner(ctx context.Context, name string, passes []room.Admission) ([]int, error) {
	part := client.PartitionOfRoom(name)
	if t, served := r.runnerOf(name, part); served {
		return t.endedPasses(ctx, passes)
	}
	to, known := r.node.Owner(part)
	if !known || to.NodeID == r.node.ID() {
		return nil, errNotReady
	}
	var out client.RoomEnded
	path := client.RoomsPath + "/" + name + "/ended"
	err := r.node.AskAbout(ctx, to, path, client.RoomPasses{Passes: passes}, &out, passTimeout)
	return out.Ended, err
}

// endedPasses returns the indexes of the passes that the room no longer accepts. It returns errNotReady if no edge has
// contacted the room recently: the passes were then issued by an edge in standalone mode, and this node cannot judge
// them.
func (t *runner) endedPasses(ctx context.Context, passes []room.Admission) ([]int, error) {
	if t == nil || !t.hasActiveEdge() {
		return nil, errNotReady
	}
	h := t.host.Load()
	if h == nil {
		return nil, errNotReady
	}
	ended, err := h.Ended(ctx, passes)
	if now, served := t.rooms.runnerOf(t.name, t.part); !served || now != t {
		return nil, errNotReady // a new owner may have admitted visitors in the meantime
	}
	return ended, err
}

// serveEnded handles another node's pass check from memory.
func (r *Rooms) serveEnded(w http.ResponseWriter, a *roomRequest) {
	var in client.RoomPasses
	if err := a.decode(&in); err != nil {
		writeProblem(w, err)
		return
	}
	ended, err := a.room.endedPasses(a.Context(), in.Passes)
	writeResult(w, client.RoomEnded{Ended: ended}, err)
}
