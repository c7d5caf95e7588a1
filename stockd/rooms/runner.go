package rooms

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"ticketrush/client"
	"ticketrush/ledger"
	"ticketrush/room"
	"ticketrush/room/host"
	"ticketrush/stockd/stock"
)

// Parameters of the exponential backoff for restarting a room's host (the loop that runs the room) after a failure.
const (
	restartFirst      = 50 * time.Millisecond
	restartMax        = 5 * time.Second
	restartResetAfter = time.Minute // a host that ran this long resets the backoff
)

// runner runs one room for as long as this node owns its partition.
type runner struct {
	rooms     *Rooms
	name      string
	number    uint32
	part      stock.PartitionID
	ownership ownership
	settings  room.Settings // as requested at creation, without defaults
	since     time.Time

	ctx       context.Context
	cancel    context.CancelFunc
	done      chan struct{}
	host      atomic.Pointer[host.Host]   // nil while no host is running
	lastError atomic.Pointer[string]      // error of the last host that failed
	supply    atomic.Pointer[room.Supply] // remaining tickets of the room's events; nil if unknown
	about     atomic.Pointer[room.About]  // nil until watch has run
	events    atomic.Pointer[eventList]   // nil until watch has run

	mu       sync.Mutex // guards the fields below
	edges    map[string]edge
	passRate rateMeter
}

// edge records when an edge last contacted the room's owner, to determine whether the edge is still active.
type edge struct {
	incarnation uint64
	at          time.Time
}

func newRunner(r *Rooms, row ledger.Room, held ownership) (*runner, error) {
	t := &runner{
		rooms: r, name: row.Name, number: row.Number, part: stock.PartitionID(row.Part), ownership: held, since: time.Now(),
		done: make(chan struct{}), edges: map[string]edge{},
	}
	if err := json.Unmarshal(row.Settings, &t.settings); err != nil {
		return nil, fmt.Errorf("the settings of room %s in the ledger: %w", row.Name, err)
	}
	r.metrics.initRoom(t.name)
	t.ctx, t.cancel = context.WithCancel(r.ctx)
	return t, nil
}

// run runs the room's host, restarting it after failures, until the runner is cancelled.
func (t *runner) run() {
	defer close(t.done)
	defer t.cancel()
	for pause := restartFirst; ; pause = min(2*pause, restartMax) {
		began := time.Now()
		err := t.runHost()
		if t.ctx.Err() != nil {
			if err != nil && !errors.Is(err, host.ErrLost) {
				t.rooms.log.Warn("a room stopped with unstored changes, none of which were acknowledged",
					"room", t.name, "error", err)
			}
			return
		}
		text := "it ended without an error"
		if err != nil {
			text = err.Error()
		}
		t.lastError.Store(&text)
		t.rooms.metrics.restarts.WithLabelValues(t.name).Inc()
		t.rooms.log.Error("a room has failed; restarting it from the ledger", "room", t.name,
			"pause", pause, "error", text)
		if errors.Is(err, errNotOwner) {
			// Fenced cancels this runner, and the node reclaims the partition if it should own it.
			t.rooms.node.Fenced(t.part, t.ownership.epoch)
		}
		if time.Since(began) >= restartResetAfter {
			pause = restartFirst
		}
		select {
		case <-time.After(pause):
		case <-t.ctx.Done():
			return
		}
	}
}

// runHost runs one host until it stops. It converts a panic to an error.
func (t *runner) runHost() (err error) {
	r := t.rooms
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v\n%s", cause, debug.Stack())
		}
	}()
	h := host.New(host.Options{
		Name: t.name, Settings: t.settings.WithDefaults(), Key: r.key, LogKey: r.logKey, Log: r.log, Now: r.node.Now,
		Strain: r.strain, Supply: t.supply.Load, Suspended: func() bool { return r.node.LedgerHalt() != nil },
		Observer: r.metrics.visitors.Observer(t.name),
		Store: &store{
			lanes: r.lanes, db: r.loader, now: r.node.Now,
			owner: ledger.RoomOwner{Room: t.name, Part: int32(t.part), Session: t.ownership.session, Epoch: t.ownership.epoch},
		},
		Seconds: func(took time.Duration, err error) {
			r.metrics.store.WithLabelValues(t.name).Observe(took.Seconds())
			if err != nil {
				r.metrics.storeErrors.WithLabelValues(t.name).Inc()
			}
		},
	})
	t.host.Store(h)
	defer t.host.Store(nil)
	return h.Run(t.ctx)
}

// watchEvery is the interval for updating a room's ticket supply, events and admission rate.
const watchEvery = time.Second

// watch updates the supply, events and admission rate in the background, so that the host never blocks on them.
func (t *runner) watch() {
	tick := time.NewTicker(watchEvery)
	defer tick.Stop()
	for {
		events, now := t.rooms.node.Catalog().Events(), t.rooms.node.Now()
		t.supply.Store(totalSupply(t.name, events, now, t.rooms.eventSupply))
		t.about.Store(new(aboutRoom(t.name, events, now)))
		t.events.Store(listEvents(t.name, events, now, t.rooms.eventSupply))
		if h := t.host.Load(); h != nil {
			d, _ := h.Document()
			t.mu.Lock()
			t.passRate.measure(time.Now(), d.Edition, d.Granted)
			t.mu.Unlock()
		}
		select {
		case <-tick.C:
		case <-t.ctx.Done():
			return
		}
	}
}

// Limits for tracking the edges that contact a room. Inactive edges are pruned when the list reaches edgesMax entries,
// which is well above the 255 edges that a room can have.
const (
	edgesMax  = 512
	edgeFresh = 10 * time.Second // an edge is inactive after this long without a sync
)

// recordSync records the time of an edge's sync.
func (t *runner) recordSync(report *room.Report) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	if _, known := t.edges[report.Edge]; !known && len(t.edges) >= edgesMax {
		for name, e := range t.edges {
			if now.Sub(e.at) > edgeFresh {
				delete(t.edges, name)
			}
		}
	}
	if len(t.edges) < 2*edgesMax {
		t.edges[report.Edge] = edge{report.Incarnation, now}
	}
}

// hasActiveEdge reports whether any edge has synced within edgeFresh.
func (t *runner) hasActiveEdge() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	for _, e := range t.edges {
		if now.Sub(e.at) <= edgeFresh {
			return true
		}
	}
	return false
}

// state returns the room's current status.
func (t *runner) state() client.RoomState {
	s := client.RoomState{
		Room: t.name, Number: t.number, Partition: int32(t.part), Owner: t.rooms.node.ID(), Epoch: t.ownership.epoch,
		Since: t.since.UTC(), Settings: t.settings,
		Strain: t.rooms.strain(),
	}
	if supply := t.supply.Load(); supply != nil {
		s.Stock = &supply.Left
	}
	if h := t.host.Load(); h != nil {
		d, err := h.Document()
		s.Phase, s.Edition, s.Waiting, s.Inside, s.MaxActive, s.Rate, s.ShowRate = d.Phase, d.Edition, d.Waiting, d.Inside,
			d.MaxActive, d.Rate, d.ShowRate
		s.Joined, s.Granted, s.TurnsEnded, s.DrawWaits = d.Joined, d.Granted, d.TurnsEnded, h.Waits()
		s.Passthrough, s.Called = d.Through, d.Called()
		if wait, known := d.WaitAtEnd(); known && d.Phase == room.PhaseOpen {
			s.WaitS = new(int64((wait + time.Second - 1) / time.Second))
		}
		if err != nil {
			s.NotReady = err.Error()
		}
	} else if why := t.lastError.Load(); why != nil {
		s.NotReady = *why
	} else {
		s.NotReady = host.ErrNotReady.Error()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	s.Admitted = t.passRate.rate
	now := time.Now()
	for name, e := range t.edges {
		if ago := now.Sub(e.at); ago <= edgeFresh {
			s.Edges = append(s.Edges, client.RoomEdge{Edge: name, Incarnation: e.incarnation, AgoMs: ago.Milliseconds()})
		}
	}
	return s
}

// rateMeter keeps an exponential moving average of the passes issued per second.
type rateMeter struct {
	at      time.Time
	edition uint16
	granted uint64
	rate    float64
}

// rateWeight is the weight of the latest sample.
const rateWeight = 0.3

func (p *rateMeter) measure(now time.Time, edition uint16, granted uint64) {
	if passed := now.Sub(p.at).Seconds(); !p.at.IsZero() && p.edition == edition && granted >= p.granted && passed > 0 {
		p.rate += rateWeight * (float64(granted-p.granted)/passed - p.rate)
	}
	p.at, p.edition, p.granted = now, edition, granted
}
