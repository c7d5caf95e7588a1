package events

import (
	"context"
	"net/http"
	"slices"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
)

// queueDoc is the live state of an event's waiting room.
type queueDoc struct {
	Room      string  `json:"room"`
	State     string  `json:"state"`
	Shared    bool    `json:"shared"` // the counts include the visitors of other events
	Waiting   uint64  `json:"waiting"`
	Inside    int     `json:"inside"`
	MaxActive int     `json:"max_active"`
	Rate      float64 `json:"rate"`
	WaitS     *int64  `json:"wait_s,omitempty"`
}

// GetQueue handles GET /v1/events/{ev}/queue.
func (s *Server) GetQueue(w http.ResponseWriter, r *http.Request) error {
	ev, _, err := s.EventForKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	if ev.Room == "" {
		return problem.New(problem.NotFound, "The event has no waiting room, so it has no queue.")
	}
	doc, err := s.readQueue(r.Context(), ev.Room)
	if err != nil {
		return err
	}
	doc.Shared = slices.ContainsFunc(s.Node.Catalog().Events(), func(e *node.Event) bool {
		return e.Room == ev.Room && e.ID != ev.ID && e.State != rest.StateDraft && e.State != rest.StateClosed &&
			!e.SalesOver(s.Now())
	})
	return rest.WriteJSON(w, http.StatusOK, doc)
}

// readQueue returns the state of a room. The state is "unavailable" if no edge serves the room.
func (s *Server) readQueue(ctx context.Context, room string) (queueDoc, error) {
	doc := queueDoc{Room: room, State: "unavailable"}
	if known, err := s.Node.RoomKnown(ctx, room); err != nil || !known || s.RoomState == nil {
		return doc, err
	}
	state, err := s.RoomState(ctx, room)
	if err != nil || state.NotReady != "" || len(state.Edges) == 0 {
		return doc, err
	}
	if doc.State = string(state.Phase); state.Passthrough {
		doc.State = "passthrough"
	}
	doc.Waiting, doc.Inside, doc.MaxActive = state.Waiting+state.Called, state.Inside, state.MaxActive
	doc.Rate, doc.WaitS = state.Rate, state.WaitS
	return doc, nil
}
