package admin

import (
	"fmt"
	"net/http"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// Bounds on the fields of a request that changes a waiting room. The node that owns the room enforces the same bounds.
const (
	roomRateMax   = 100_000
	roomInsideMax = 1_000_000
	roomReasonMax = 300 // bytes
)

type roomChangeBody struct {
	Action    string    `json:"action"`
	Reason    rest.Text `json:"reason"`
	Rate      *float64  `json:"rate,omitempty"`
	MaxActive *int      `json:"max_active,omitempty"`
}

func (b *roomChangeBody) changesMode() bool {
	return b.Action == "passthrough" || b.Action == "enforce"
}

func (b *roomChangeBody) check() error {
	var f problem.FieldErrors
	limits := b.Rate != nil || b.MaxActive != nil
	if limits && b.Action != "rate" || !limits && b.Action != "pause" && b.Action != "resume" && !b.changesMode() {
		f.Add("/action", "Must be pause, resume, passthrough, enforce, or rate with rate or max_active.")
	}
	if rate := rest.ValueOr(b.Rate, 1); rate <= 0 || rate > roomRateMax {
		f.Add("/rate", "Must be above 0 and at most %d visitors per second. Pause the room to stop admissions.", roomRateMax)
	}
	if limit := rest.ValueOr(b.MaxActive, 1); limit < 1 || limit > roomInsideMax {
		f.Add("/max_active", "Must be 1 to %d visitors.", roomInsideMax)
	}
	if n := len(b.Reason.String()); n == 0 || n > roomReasonMax {
		f.Add("/reason", "Give a reason of 1 to %d bytes. It is published in the room's log.", roomReasonMax)
	}
	if len(f) > 0 {
		return problem.Validation(f...)
	}
	return nil
}

// ChangeRoom handles POST /v1/rooms/{room}/changes. It pauses or resumes a waiting room, or sets its admission limits.
// It requires a key of the operator or of the room's owner. Only the operator can start or end passthrough, because
// that mode also disables the bot filter and the account checks of the operator's edges.
func (s *Server) ChangeRoom(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireKey(r, rest.ScopeOps)
	if err != nil {
		return err
	}
	if err := s.requireRoomOwner(r.Context(), r.PathValue("room"), key); err != nil {
		return err
	}
	var body roomChangeBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	if err := body.check(); err != nil {
		return err
	}
	if body.changesMode() && key.Organiser != "" {
		return problem.New(problem.Forbidden, "Only the operator can start or end passthrough.")
	}
	room, known := r.PathValue("room"), false
	if rest.RoomNamePattern.MatchString(room) {
		if known, err = s.Node.RoomKnown(r.Context(), room); err != nil {
			return err
		}
	}
	if !known {
		return problem.New(problem.NotFound, fmt.Sprintf("No edge has served the room %q.", room))
	}
	reason, rate, limit := body.Reason.String(), rest.ValueOr(body.Rate, 0), rest.ValueOr(body.MaxActive, 0)
	if err := s.SteerRoom(r.Context(), room, body.Action, reason, rate, limit); err != nil {
		return err
	}
	if rate > 0 {
		reason += fmt.Sprintf(", rate %v", rate)
	}
	if limit > 0 {
		reason += fmt.Sprintf(", max_active %d", limit)
	}
	s.Audit(r, key, "room."+body.Action, room, reason)
	w.WriteHeader(http.StatusNoContent)
	return nil
}
