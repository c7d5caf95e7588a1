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
	// passTimeout is the timeout of a request about passes: the owner answers from memory, and buyers wait for it.
	passTimeout = 250 * time.Millisecond
	// passBackoff is how long requests about a room pause after its owner did not answer.
	passBackoff = 500 * time.Millisecond
)

// passCheckers ask the owners of rooms about passes: one for each room whose passes buyers have shown.
type passCheckers struct {
	mu  sync.Mutex
	all map[string]*passChecker // guarded by mu
}

// passChecker asks the owner of one room. It batches concurrent questions.
type passChecker struct {
	rooms        *Rooms
	name         string
	batcher      *batch.Batcher[room.Admission, bool]
	backoffUntil atomic.Int64 // end of the pause, in nanoseconds of node.Now
}

// Admits reports whether a pass still lets its bearer in. The caller has checked signature, room and time.
// Admits returns false when the room's owner reports that the bearer has left or was put out, or that the pass
// was renewed or belongs to an earlier edition. While no owner answers, and for a room that an edge runs alone,
// it returns true, as edges do: a change of owner must not stop people who pay.
func (r *Rooms) Admits(ctx context.Context, name string, token *pass.Token) bool {
	d := r.passChecker(name)
	if r.node.Now().UnixNano() < d.backoffUntil.Load() {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, 2*passTimeout) // one batch under way, then its own
	defer cancel()
	ended, err := d.batcher.Do(ctx, room.Admission{Tid: token.Tid, Edition: token.Edition, Renewal: token.Renewal})
	return err != nil || !ended
}

// wait waits for the batches under way.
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

// checkBatch reports for each pass whether the room's owner says that it has ended.
func (d *passChecker) checkBatch(ctx context.Context, passes []room.Admission) ([]bool, error) {
	ctx, cancel := context.WithTimeout(ctx, passTimeout)
	defer cancel()
	list, err := d.rooms.endedAtOwner(ctx, d.name, passes)
	if err != nil {
		d.rooms.log.Debug("the room's owner does not say whether passes have ended", "room", d.name, "error", err)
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

// endedPasses returns the indexes of the passes that have ended. If no edge reports to this room, an edge runs
// it alone and issues the passes; then endedPasses returns errNotReady.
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
		return nil, errNotReady // another node may have let people in since
	}
	return ended, err
}

// serveEnded answers another node from memory.
func (r *Rooms) serveEnded(w http.ResponseWriter, a *roomRequest) {
	var in client.RoomPasses
	if err := a.decode(&in); err != nil {
		writeProblem(w, err)
		return
	}
	ended, err := a.room.endedPasses(a.Context(), in.Passes)
	writeResult(w, client.RoomEnded{Ended: ended}, err)
}
