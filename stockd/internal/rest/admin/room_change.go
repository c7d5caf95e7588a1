package api

import (
	"fmt"
	"net/http"
)

// Limits of a change of a waiting room, as its owner has them.
const (
	roomRateMax   = 100_000
	roomInsideMax = 1_000_000
	roomReasonMax = 300 // bytes
)

type roomChangeBody struct {
	Action    string   `json:"action"`
	Reason    text     `json:"reason"`
	Rate      *float64 `json:"rate,omitempty"`
	MaxActive *int     `json:"max_active,omitempty"`
}

func (b *roomChangeBody) check() error {
	var f faults
	limits := b.Rate != nil || b.MaxActive != nil
	if limits && b.Action != "rate" || !limits && b.Action != "pause" && b.Action != "resume" {
		f.add("/action", "pause, resume, or rate with rate or max_active.")
	}
	if rate := valueOr(b.Rate, 1); rate <= 0 || rate > roomRateMax {
		f.add("/rate", "Over 0 and at most %d people a second. Pause the line to let nobody in.", roomRateMax)
	}
	if most := valueOr(b.MaxActive, 1); most < 1 || most > roomInsideMax {
		f.add("/max_active", "1 to %d people.", roomInsideMax)
	}
	if n := len(b.Reason.String()); n == 0 || n > roomReasonMax {
		f.add("/reason", "Say why, in 1 to %d bytes: the room's log publishes it.", roomReasonMax)
	}
	if len(f) > 0 {
		return invalid(f...)
	}
	return nil
}

// postRoomChange steers a waiting room. It needs a key of the operator or of the room's owner.
func (s *server) postRoomChange(w http.ResponseWriter, r *http.Request) error {
	key, err := s.scopedKey(r, scopeOps)
	if err != nil {
		return err
	}
	if err := s.requireRoomOwner(r.Context(), r.PathValue("room"), key); err != nil {
		return err
	}
	var body roomChangeBody
	if err := decodeBody(w, r, &body, false); err != nil {
		return err
	}
	if err := body.check(); err != nil {
		return err
	}
	room, known := r.PathValue("room"), false
	if roomText.MatchString(room) {
		if known, err = s.Node.RoomKnown(r.Context(), room); err != nil {
			return err
		}
	}
	if !known {
		return refuse(kindNotFound, fmt.Sprintf("No edge has served the room %q.", room))
	}
	reason, rate, most := body.Reason.String(), valueOr(body.Rate, 0), valueOr(body.MaxActive, 0)
	if err := s.SteerRoom(r.Context(), room, body.Action, reason, rate, most); err != nil {
		return err
	}
	if rate > 0 {
		reason += fmt.Sprintf(", rate %v", rate)
	}
	if most > 0 {
		reason += fmt.Sprintf(", max_active %d", most)
	}
	s.audit(r, key, "room."+body.Action, room, reason)
	w.WriteHeader(http.StatusNoContent)
	return nil
}
