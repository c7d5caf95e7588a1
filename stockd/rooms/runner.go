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

// A host that has ended restarts after a pause that doubles each time.
const (
	restartFirst      = 50 * time.Millisecond
	restartMax        = 5 * time.Second
	restartResetAfter = time.Minute // a host that ran for so long resets the pause
)

// runner is one room for as long as this node owns its partition.
type runner struct {
	rooms     *Rooms
	name      string
	number    uint32
	part      stock.PartitionID
	ownership ownership
	settings  room.Settings // as entered
	since     time.Time

	ctx       context.Context
	cancel    context.CancelFunc
	done      chan struct{}
	host      atomic.Pointer[host.Host]   // nil: none runs now
	lastError atomic.Pointer[string]      // why the last host ended by itself
	supply    atomic.Pointer[room.Supply] // tickets left of the room's events; nil: unknown
	about     atomic.Pointer[room.About]  // nil until watch has run

	mu       sync.Mutex // guards what follows
	edges    map[string]edge
	passRate rateMeter
}

// edge is the last sync of an edge.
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
	t.ctx, t.cancel = context.WithCancel(r.ctx)
	return t, nil
}

// run restarts the host until the tenancy ends.
func (t *runner) run() {
	defer close(t.done)
	defer t.cancel()
	for pause := restartFirst; ; pause = min(2*pause, restartMax) {
		began := time.Now()
		err := t.runHost()
		if t.ctx.Err() != nil {
			if err != nil && !errors.Is(err, host.ErrLost) {
				t.rooms.log.Warn("a room ended with unstored changes; no client got an answer for them",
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
		t.rooms.log.Error("a room's owner has ended; it restarts from the state in the ledger", "room", t.name,
			"pause", pause, "error", text)
		if errors.Is(err, errNotOwner) {
			// Fenced ends this tenancy, and claims the partition again where that is right.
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

// runHost runs one host. It turns a panic into an error.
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

// watchEvery is how often a room counts its stock and measures its pace.
const watchEvery = time.Second

// watch counts in the background, so that the room's host need not wait.
func (t *runner) watch() {
	tick := time.NewTicker(watchEvery)
	defer tick.Stop()
	for {
		t.supply.Store(t.rooms.ticketSupply(t.name))
		t.about.Store(new(aboutRoom(t.name, t.rooms.node.Catalog().Events(), t.rooms.node.Now())))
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

// returnHorizon is the time within which held tickets count as about to come back.
const returnHorizon = time.Minute

// ticketSupply returns what is left of the room's events; nil when it has none, or when the counts are stale. Only
// the owners of holds know when they end. So it assumes that holds began at random times and last their full
// time.
func (r *Rooms) ticketSupply(name string) *room.Supply {
	var s room.Supply
	found, sold := false, int64(0)
	for _, e := range r.node.Catalog().Events() {
		if e.Room != name || e.State == "draft" || e.State == "closed" || e.SalesOver(r.node.Now()) {
			continue
		}
		counts, _, stale := r.node.CountsIn(e.Number, e.Open())
		if stale {
			return nil
		}
		found = true
		s.WithCode += int64(e.FreeWithCode(r.node.CountsIn))
		held := int64(0)
		for no, c := range counts {
			if segment := e.Segment(no); segment != nil {
				c = segment.Offered(c)
			}
			s.Left += int64(c.Free)
			held += int64(c.Held)
			sold += int64(c.Sold)
			s.Held += int64(c.Held + c.Paying)
		}
		s.Returning += int64(float64(held) * min(1, returnHorizon.Seconds()/e.HoldTTL.Seconds()))
	}
	if !found {
		return nil
	}
	s.SoldOut = s.Left+s.WithCode == 0 && s.Held == 0 && sold > 0 // else all is held back
	return &s
}

// edgesMax bounds the edges that are remembered; a room has at most 255.
const (
	edgesMax  = 512
	edgeFresh = 10 * time.Second // after so long without a sync an edge is not counted
)

// recordSync records the sync of an edge.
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

// hasActiveEdge reports whether an edge has synced within edgeFresh.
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

// state returns the room's description.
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

// rateMeter measures how many passes the room issues per second.
type rateMeter struct {
	at      time.Time
	edition uint16
	granted uint64
	rate    float64
}

// rateWeight is the weight of the last second.
const rateWeight = 0.3

func (p *rateMeter) measure(now time.Time, edition uint16, granted uint64) {
	if passed := now.Sub(p.at).Seconds(); !p.at.IsZero() && p.edition == edition && granted >= p.granted && passed > 0 {
		p.rate += rateWeight * (float64(granted-p.granted)/passed - p.rate)
	}
	p.at, p.edition, p.granted = now, edition, granted
}
