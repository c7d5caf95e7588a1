package line

import (
	"context"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"ticketrush/room"
)

// Names of the Caddy events that report changes of a room. Each edge emits and logs them after the sync in which it
// sees the change; its initial state emits none. The event data are room, edition, state, inside, waiting and rate.
const (
	eventAnnounced   = "waiting_room_announced" // the lobby is not open yet
	eventLobby       = "waiting_room_lobby"     // the lobby is open
	eventDrawing     = "waiting_room_drawing"   // the lobby has closed, and the draw is in progress
	eventOpened      = "waiting_room_opened"
	eventPaused      = "waiting_room_paused"
	eventResumed     = "waiting_room_resumed"
	eventEnded       = "waiting_room_ended"
	eventEdition     = "waiting_room_edition" // a new edition has invalidated all places and passes
	eventSoldOut     = "waiting_room_sold_out"
	eventRestocked   = "waiting_room_restocked"
	eventPassthrough = "waiting_room_passthrough" // an operator has disabled the queue
	eventEnforced    = "waiting_room_enforced"
	eventOwnerAway   = "waiting_room_owner_away" // the owner is unreachable, so admission has stopped
	eventOwnerBack   = "waiting_room_owner_back"
)

// eventState is the part of a room's state whose changes emit events.
type eventState struct {
	connected   bool // at least one sync has succeeded
	ownerDown   bool // the last sync failed
	phase       room.Phase
	edition     uint16
	passthrough bool
	soldOut     bool
}

// changes returns the events for the transition from a to b.
func (a eventState) changes(b eventState) (names []string) {
	add := func(changed bool, name string) {
		if changed {
			names = append(names, name)
		}
	}
	if !a.connected {
		return nil
	}
	add(!a.ownerDown && b.ownerDown, eventOwnerAway)
	add(a.ownerDown && !b.ownerDown, eventOwnerBack)
	add(a.edition != b.edition, eventEdition)
	if a.phase != b.phase {
		add(true, phaseEvent(a.phase, b.phase))
	}
	add(!a.soldOut && b.soldOut, eventSoldOut)
	add(a.soldOut && !b.soldOut, eventRestocked)
	add(!a.passthrough && b.passthrough, eventPassthrough)
	add(a.passthrough && !b.passthrough, eventEnforced)
	return names
}

func phaseEvent(from, to room.Phase) string {
	switch {
	case to == room.PhasePaused:
		return eventPaused
	case to == room.PhaseEnded:
		return eventEnded
	case from == room.PhasePaused:
		return eventResumed // the event's state field has the new phase
	case to == room.PhaseAnnounced:
		return eventAnnounced
	case to == room.PhaseLobby:
		return eventLobby
	case to == room.PhaseDrawing:
		return eventDrawing
	}
	return eventOpened
}

// queuedEvent is an event that has not been sent to Caddy yet.
type queuedEvent struct {
	name string
	data map[string]any
}

// emitter sends an event to Caddy. It runs the handlers sequentially, and may block.
type emitter func(name string, data map[string]any)

// eventQueueMax limits the events that wait for slow handlers. Further events are only logged.
const eventQueueMax = 64

// eventQueue sends a room's events from its own goroutine, so that slow handlers do not delay syncs.
type eventQueue struct {
	emit  atomic.Pointer[emitter] // nil until a configuration has started
	queue chan queuedEvent
	last  eventState // guarded by Room.mu
}

// run sends events until ctx is done.
func (c *eventQueue) run(ctx context.Context) {
	for {
		select {
		case n := <-c.queue:
			if emit := c.emit.Load(); emit != nil {
				(*emit)(n.name, n.data)
			}
		case <-ctx.Done():
			return
		}
	}
}

// emitChanges queues events for the changes since its last call. The caller holds the lock.
func (k *Room) emitChanges(now time.Time, away bool) {
	d := k.edge.Document()
	if d == nil {
		return
	}
	next := eventState{
		connected: true, ownerDown: away, phase: k.edge.Phase(now), edition: k.edge.Edition(), passthrough: k.edge.Through(),
		soldOut: d.Stock != nil && d.Stock.SoldOut,
	}
	names := k.events.last.changes(next)
	k.events.last = next
	for _, name := range names {
		k.log.Info("the waiting room has changed", zap.String("event", name), zap.String("state", string(next.phase)),
			zap.Uint16("edition", next.edition),
			zap.Int("inside", d.Inside), zap.Uint64("waiting", d.Waiting), zap.Float64("rate", d.Rate))
		select {
		case k.events.queue <- queuedEvent{name, map[string]any{
			"room": k.Name, "edition": next.edition, "state": string(next.phase), "inside": d.Inside,
			"waiting": d.Waiting, "rate": d.Rate,
		}}:
		default:
			k.log.Warn("dropped an event: its handlers are too slow", zap.String("event", name))
		}
	}
}
