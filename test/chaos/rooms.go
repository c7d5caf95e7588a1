package chaos

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mrand "math/rand/v2"
	"sync"
	"time"

	"ticketrush/client"
	"ticketrush/client/shop"
	"ticketrush/room"
	roomhost "ticketrush/room/host"
)

// The settings and load of the test's waiting rooms. There is one room per node, so that every node fault hits a room's
// owner. Passes stay valid for longer than a change of owner takes, and slots are few so that they are reused
// constantly.
var (
	roomSettings    = room.Settings{Rate: 20, MaxActive: 12, PassLife: 15 * time.Second, Grace: time.Second}
	waitingVisitors = 18 // concurrent visitors per room
)

// roomTries limits the number of room names tried to place one room on each node.
const roomTries = 24

// testRoom is a waiting room owned by a node, with two in-process edges and simulated visitors.
type testRoom struct {
	room  *client.Room
	name  string
	stays *stayLog
	tally *tally
	edges []*waitingEdge
}

// testRooms is the set of a deployment's test rooms.
type testRooms struct {
	all     []*testRoom
	clients []*client.Client
	stop    context.CancelFunc
	running sync.WaitGroup
}

// openRooms opens a room on each node, and runs its visitors until finish is called or ctx is done.
func openRooms(ctx context.Context, config client.Config, b *tally) (w *testRooms, err error) {
	w = &testRooms{}
	for range 2 { // one client per edge
		c, err := client.New(config)
		if err != nil {
			return w, err
		}
		c.Start()
		w.clients = append(w.clients, c)
	}
	ctx, w.stop = context.WithCancel(ctx)
	at := map[string]bool{}
	for n := 0; len(at) < nodes && n < roomTries; n++ {
		one := &testRoom{name: fmt.Sprintf("chaos-%d", n), tally: b,
			stays: newStayLog(roomSettings.MaxActive, roomSettings.Grace.Milliseconds())}
		one.room = w.clients[0].Room(one.name)
		state, err := one.enter(ctx)
		if err != nil {
			return w, err
		}
		if at[state.Owner] {
			continue
		}
		at[state.Owner] = true
		w.all = append(w.all, one)
		for i, c := range w.clients {
			now := time.Now()
			one.edges = append(one.edges, &waitingEdge{of: one, owner: c.Room(one.name),
				edge: room.NewEdge(fmt.Sprintf("chaos-%d", i), uint64(now.UnixNano()), now)})
		}
	}
	for _, one := range w.all {
		for _, e := range one.edges {
			w.running.Go(func() { e.run(ctx) })
		}
		for range waitingVisitors {
			w.running.Go(func() { one.visit(ctx) })
		}
		w.running.Go(func() { one.watch(ctx) })
	}
	return w, nil
}

// enter creates the room and waits until its owner is ready.
func (o *testRoom) enter(ctx context.Context) (state client.RoomState, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		if _, err = o.room.Enter(ctx, roomSettings); err == nil {
			if state, err = o.room.Describe(ctx); err == nil && state.NotReady == "" {
				return state, nil
			}
		}
		if err := errors.Join(shop.Sleep(ctx, 100*time.Millisecond), err); err != nil && ctx.Err() != nil {
			return state, fmt.Errorf("enter the room %s: %w", o.name, err)
		}
	}
}

// watchEvery is the interval between checks of the slot limit.
const watchEvery = 2 * time.Second

// watch checks the slot limit periodically, so that a violation is reported promptly.
func (o *testRoom) watch(ctx context.Context) {
	for shop.Sleep(ctx, watchEvery) == nil {
		if err := o.stays.check(); err != nil {
			o.reportError(err)
			return // report it only once
		}
	}
}

func (o *testRoom) reportError(err error) {
	if err != nil {
		o.tally.failed("room %s: %v", o.name, err)
	}
}

// finish stops the visitors, runs the final checks, and adds the rooms' counts to the report.
func (w *testRooms) finish(ctx context.Context, r *Report) {
	w.stop()
	w.running.Wait()
	for _, o := range w.all {
		o.reportError(o.stays.check())
		o.renewAll(ctx)
	}
	w.count(r)
}

// count adds the rooms' activity to the report.
func (w *testRooms) count(r *Report) {
	for _, o := range w.all {
		peak, _ := o.stays.peak()
		r.Rooms.add(o.stays, peak)
	}
}

// renewAll renews every valid pass, to check that the room's current owner still recognises each one.
func (o *testRoom) renewAll(ctx context.Context) {
	o.stays.mu.Lock()
	alive := map[room.Tid]uint16{}
	for tid, in := range o.stays.all {
		if now := o.edges[0].now(); !in.left && in.until > now+time.Second.Milliseconds() {
			alive[tid] = in.renewal
		}
	}
	o.stays.mu.Unlock()
	for tid, renewal := range alive {
		o.renew(ctx, o.edges[0], tid, renewal)
	}
}

// close stops the visitors, if they are still running, and closes the clients.
func (w *testRooms) close() {
	w.stop()
	w.running.Wait()
	for _, c := range w.clients {
		c.Close()
	}
}

// waitingEdge is an in-process substitute for a Caddy edge. Simulated visitors use it to join a test room's queue and
// to call the room's owner.
type waitingEdge struct {
	of    *testRoom
	owner *client.Room

	mu   sync.Mutex // guards the fields below
	edge *room.Edge
}

// now returns the edge's estimate of the owner's time, in Unix milliseconds.
func (e *waitingEdge) now() int64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.edge.Time(time.Now())
}

func (e *waitingEdge) run(ctx context.Context) {
	for {
		sent := time.Now()
		e.mu.Lock()
		report := e.edge.Report(sent)
		e.mu.Unlock()
		edition, frontier, fence := e.of.stays.current()
		answer, err := e.owner.Sync(ctx, &report)
		switch {
		case err == nil && answer.Fence >= fence: // edges ignore responses from a replaced owner
			e.of.reportError(e.of.stays.checkSync(edition, frontier, answer))
			e.mu.Lock()
			e.edge.Took(sent, time.Now(), &report, answer)
			e.mu.Unlock()
		case err != nil && ctx.Err() == nil && !errors.Is(err, roomhost.ErrNotReady):
			e.of.reportError(fmt.Errorf("sync: %w", err))
		}
		e.mu.Lock()
		next := e.edge.NextSync(time.Now())
		e.mu.Unlock()
		if shop.Sleep(ctx, next) != nil {
			return
		}
	}
}

// join queues the visitor with ID tid and returns the visitor's rank, or 0 if the edge has not synced with the owner
// yet.
func (e *waitingEdge) join(tid room.Tid) (rank uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	rank, _ = e.edge.Join(time.Now(), tid, room.ClassArrival)
	return rank
}

// Timing of the simulated visitors.
const (
	claimEvery = 300 * time.Millisecond
	claimFor   = time.Second
	stayMax    = 12 * time.Second // longest pause before an admitted visitor's next action
)

// visit simulates successive visitors who join, claim a pass, stay for a while and leave.
func (o *testRoom) visit(ctx context.Context) {
	for ctx.Err() == nil {
		var tid room.Tid
		_, _ = rand.Read(tid[:])
		rank := o.edges[mrand.IntN(len(o.edges))].join(tid)
		if rank == 0 {
			_ = shop.Sleep(ctx, claimEvery)
			continue
		}
		s, ok := o.claim(ctx, tid, rank)
		for ok && shop.Sleep(ctx, mrand.N(stayMax)) == nil {
			e := o.edges[mrand.IntN(len(o.edges))]
			switch mrand.IntN(6) {
			case 0, 1, 2:
				o.stays.recordLeave(tid, e.now())
				_ = e.owner.Leave(ctx, tid) // the stay has ended whether or not this succeeds
				ok = false
			case 3:
				ok = false // vanish; the slot stays taken until the pass expires
			case 4: // another tab
				s, ok = o.claim(ctx, tid, rank)
			default:
				s, ok = o.renew(ctx, e, tid, s.Renewal)
			}
		}
	}
}

// claim retries until the visitor is admitted. It sometimes claims at both edges concurrently, which must yield a
// single pass.
func (o *testRoom) claim(ctx context.Context, tid room.Tid, rank uint64) (s room.Session, ok bool) {
	for {
		var got [2]roomhost.Claimed
		var tasks sync.WaitGroup
		for i := range 1 + mrand.IntN(2) {
			tasks.Go(func() {
				c, err := o.edges[i].owner.Claim(ctx, room.Claim{Tid: tid, Rank: rank, Until: time.Now().Add(claimFor)})
				if err != nil && ctx.Err() == nil && !errors.Is(err, roomhost.ErrNotReady) {
					o.reportError(fmt.Errorf("claim: %w", err))
				}
				if err == nil && c.Granted {
					o.reportError(o.stays.recordAdmission(tid, c.Session))
					got[i] = c
				}
			})
		}
		tasks.Wait()
		for _, c := range got {
			if c.Granted {
				return c.Session, true
			}
		}
		if shop.Sleep(ctx, claimEvery) != nil {
			return s, false
		}
	}
}

// renew renews a pass. A rejection of a valid, acknowledged pass means that the owner has lost it.
func (o *testRoom) renew(ctx context.Context, e *waitingEdge, tid room.Tid, renewal uint16) (s room.Session, ok bool) {
	s, err := e.owner.Renew(ctx, tid, renewal, 0)
	switch {
	case err == nil:
		o.reportError(o.stays.renewed(tid, s))
		return s, true
	case errors.Is(err, room.ErrNotInside), errors.Is(err, room.ErrOldPass):
		o.reportError(o.stays.checkUnknown(tid, e.now()+time.Second.Milliseconds())) // allow a second of clock error
	case ctx.Err() == nil && !errors.Is(err, roomhost.ErrNotReady):
		o.reportError(fmt.Errorf("renew: %w", err))
	}
	return s, false
}
