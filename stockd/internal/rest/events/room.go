package events

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
)

// errForeignRoom returns the problem for a room that the organiser may not use. It does not reveal the room's owner.
func errForeignRoom(room, organiser string) error {
	return problem.New(problem.Forbidden,
		fmt.Sprintf("The waiting room %q does not belong to %s and is not open to it. The "+
			"operator can open it with `stockd room open %[1]s %[2]s`. GET /v1/rooms lists the rooms that this API key "+
			"may use.", room, organiser))
}

// requireRoom returns an error unless the organiser may use the room.
func (s *Server) requireRoom(ctx context.Context, room, organiser string) error {
	access, err := s.RoomAccess(ctx, room)
	if err == nil && access != nil && !access.Allows(organiser) {
		return errForeignRoom(room, organiser)
	}
	return err
}

// requirePlaces checks that a sale code may grant places in the queue of the event's waiting room. It returns an error
// if the code was issued by an organiser who has no access to that room.
func (s *Server) requirePlaces(ctx context.Context, ev *rest.Event, code *ledger.Code) error {
	access, err := s.RoomAccess(ctx, ev.Room)
	if err != nil {
		return err
	}
	if s.Access != nil && !code.Terms.ByOperator && ev.Organiser != "" &&
		(access == nil || !access.Allows(ev.Organiser)) {
		return rest.CodeRejected("no-place", "The waiting room does not accept this organiser's codes. Join the queue, and "+
			"use the code in the shop.")
	}
	return nil
}

// roomWarnings returns warnings for an operator who creates an event with an existing waiting room: that the room
// changes owner, belongs to another organiser, or is not open to the event's organiser. The before parameter holds the
// room's owner and permissions before the event was created.
func (s *Server) roomWarnings(want *newEvent, before *ledger.RoomAccess) (list []string) {
	if before == nil || want.byOrganiser {
		return nil
	}
	ev := &want.Event
	used := slices.ContainsFunc(s.Node.Catalog().Events(), func(e *node.Event) bool {
		return e.Room == ev.Room && e.ID != ev.ID
	})
	claimable := !before.Assigned && !used // the event gives the room to its organiser
	switch owner := before.Organiser; {
	case owner == "" || owner == ev.Organiser:
	case !before.Assigned:
		list = append(list, fmt.Sprintf("The room %q passes from %s to the operator, so the sale codes of %[2]s give "+
			"no places in it. To share it, run `stockd room open %[1]s %[2]s`.", ev.Room, owner))
	case !slices.Contains(before.OpenTo, ev.Organiser):
		list = append(list, fmt.Sprintf("The room %q belongs to %s, who can pause it and let visitors skip its queue.",
			ev.Room, owner))
	}
	if !before.Allows(ev.Organiser) && !claimable {
		list = append(list, fmt.Sprintf("The room %q is not open to %s, whose API keys cannot issue codes with places. "+
			"To allow that, run `stockd room open %[1]s %[2]s`.", ev.Room, ev.Organiser))
	}
	return list
}

// auditRoomClaim writes an audit entry if creating an event has set or changed the owner of its room.
func (s *Server) auditRoomClaim(r *http.Request, key rest.Key, before *ledger.RoomAccess, ev *rest.Event) {
	after, err := s.RoomAccess(r.Context(), ev.Room)
	if err != nil {
		s.Log.Error("failed to write audit entry", "key", key.Name, "action", "room.claim", "target", ev.Room, "error", err)
	} else if after != nil && (before == nil || before.Organiser != after.Organiser) {
		s.Audit(r, key, "room.claim", ev.Room, fmt.Sprintf("owner %s, by the event %s", rest.RoomOwnerName(after), ev.Slug))
	}
}
