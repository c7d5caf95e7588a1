package doctor

import (
	"context"
	"database/sql"
	"slices"
	"time"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
)

// readEvents reads the events and the names of the rooms.
func readEvents(ctx context.Context, l *ledger.DB, state *ledgerState) error {
	stamps, err := l.EventStamps(ctx)
	if err != nil {
		return err
	}
	ids := make([]int32, len(stamps))
	for i, s := range stamps {
		ids[i] = int32(s.ID)
	}
	if state.events, err = l.EventList(ctx, ids); err != nil {
		return err
	}
	rooms, err := l.Rooms(ctx)
	for _, r := range rooms {
		state.rooms = append(state.rooms, r.Name)
	}
	return err
}

// isOnSale reports whether an event sells now, or will at its opening time.
func isOnSale(event db.EventListRow) bool {
	if event.State != "on_sale" || event.CancelledAt.Valid {
		return false
	}
	for _, end := range []sql.NullTime{event.SalesUntil, event.EndsAt, event.StartsAt} {
		if end.Valid {
			return time.Now().Before(end.Time)
		}
	}
	return true
}

// checkEvents reports events that cannot be bought, and rooms that name an unknown event. The parameter complete
// reports whether all named edges have responded.
func (e *examination) checkEvents(state *ledgerState, edges []*edge, complete bool) {
	known, served := map[string]bool{}, map[string]bool{}
	for _, x := range edges {
		for _, r := range x.Rooms {
			served[r.Room] = true
		}
	}
	for _, event := range state.events {
		known[event.Slug], known[event.Uid.String()] = true, true
		if !isOnSale(event) {
			continue
		}
		if len(e.secrets.Providers)+len(e.config.ExternalProviders) == 0 {
			e.add(levelWarning, "settings", configSubject, "No payment provider is enabled, so buyers cannot pay online.",
				"Enable one (docs/own-shop/payments.md), unless only the box office sells or all tickets are free.")
		}
		subject, needs := "event "+event.Slug, "Buyers need a pass of room "+event.Room
		fix := "Name the same room in the event and in the Caddyfile's waiting_room, or pass the room's edge with --edge."
		switch {
		case event.Room == "" || served[event.Room] || !complete:
		case len(edges) > 0:
			e.add(levelError, "events", subject, needs+", which none of the checked edges has.", fix)
		case !slices.Contains(state.rooms, event.Room): // an edge that owns its rooms does not register them
			e.add(levelWarning, "events", subject, needs+", which no edge has registered with the nodes.", fix)
		}
	}
	for _, x := range edges {
		for room, event := range x.Events {
			if event != "" && !known[event] {
				e.add(levelError, "events", x.subject, "Room "+room+" names the event "+event+", which does not exist.",
					"Create the event, or set the room's option event to its slug and reload.")
			}
		}
	}
}
