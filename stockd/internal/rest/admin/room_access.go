package admin

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// roomOrganisersMax is the maximum number of organisers in one request to change a room's access.
const roomOrganisersMax = 100

type roomDoc struct {
	Name      string   `json:"name"`
	Organiser string   `json:"organiser,omitempty"`
	OpenTo    []string `json:"open_to"`
	Assigned  bool     `json:"assigned"`
	Served    bool     `json:"served"`
	Warnings  []string `json:"warnings,omitempty"`
}

// roomDoc returns the operator's view of a room, with a warning for each event whose organiser has no access to it.
func (s *Server) roomDoc(a *ledger.RoomAccess) roomDoc {
	doc := roomDoc{Name: a.Room, Organiser: a.Organiser, OpenTo: append([]string{}, a.OpenTo...), Assigned: a.Assigned,
		Served: a.Served}
	for _, e := range s.Node.Catalog().Events() {
		if e.Room == a.Room && !a.Allows(e.Organiser) && e.CancelledAt.IsZero() && !e.Over(s.Now()) {
			doc.Warnings = append(doc.Warnings, fmt.Sprintf("The event %s uses the room %s, which is not open to its "+
				"organiser %s. That organiser's sale codes give no places. Open the room to %[3]s, or close the event.",
				e.Slug, a.Room, e.Organiser))
		}
	}
	return doc
}

// ListRooms handles GET /v1/rooms.
// It lists the rooms that the key may use. Only the operator sees which other organisers use them.
func (s *Server) ListRooms(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	if s.Access == nil {
		return rest.UnknownPath(w, r)
	}
	rooms, err := s.Access.RoomsAccess(r.Context())
	if err != nil {
		return err
	}
	docs := []roomDoc{}
	for _, a := range rooms {
		if !a.Allows(key.Organiser) {
			continue
		}
		doc := s.roomDoc(&a)
		if key.Organiser != "" {
			doc.Warnings = nil
			doc.OpenTo = slices.DeleteFunc(doc.OpenTo, func(name string) bool { return name != key.Organiser })
		}
		docs = append(docs, doc)
	}
	return rest.WriteJSON(w, http.StatusOK, map[string][]roomDoc{"rooms": docs})
}

type roomAccessBody struct {
	Organiser    *string   `json:"organiser,omitempty"`
	OpenTo       []string  `json:"open_to,omitempty"`
	WithdrawFrom []string  `json:"withdraw_from,omitempty"`
	Reason       rest.Text `json:"reason,omitempty"`
}

func (b *roomAccessBody) check(room string) error {
	const spelling = "Write the organiser as events name it: lower case letters, digits and dashes, at most 63."
	var f problem.FieldErrors
	if !rest.RoomNamePattern.MatchString(room) {
		f.Add("room", "The name of a room has lower case letters, digits and dashes, at most 32.")
	}
	if b.Organiser == nil && len(b.OpenTo)+len(b.WithdrawFrom) == 0 {
		f.Add("", "Send organiser, open_to or withdraw_from.")
	}
	if owner := rest.StringValue(b.Organiser); owner != "" && !rest.IsSlug(owner) {
		f.Add("/organiser", spelling)
	}
	if len(b.OpenTo)+len(b.WithdrawFrom) > roomOrganisersMax {
		return problem.InvalidField("", fmt.Sprintf("Name at most %d organisers in one request.", roomOrganisersMax))
	}
	for i, name := range b.OpenTo {
		if !rest.IsSlug(name) {
			f.Add("/open_to/"+strconv.Itoa(i), spelling)
		}
	}
	for i, name := range b.WithdrawFrom {
		if pointer := "/withdraw_from/" + strconv.Itoa(i); !rest.IsSlug(name) {
			f.Add(pointer, spelling)
		} else if slices.Contains(b.OpenTo, name) {
			f.Add(pointer, "%s is also in open_to. Remove it from one of the lists.", name)
		}
	}
	if b.Reason.CheckLength("/reason", 0, rest.ReasonMax, &f); len(f) > 0 {
		return problem.Validation(f...)
	}
	return nil
}

// ChangeRoomAccess handles PATCH /v1/rooms/{room}. It sets the owner of a waiting room, or grants or revokes other
// organisers' access to the room.
func (s *Server) ChangeRoomAccess(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireOperatorKey(r, rest.ScopeOps)
	if err != nil {
		return err
	}
	if s.Access == nil {
		return rest.UnknownPath(w, r)
	}
	var body roomAccessBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	room := r.PathValue("room")
	if err := body.check(room); err != nil {
		return err
	}
	before, err := s.RoomAccess(r.Context(), room)
	if err != nil {
		return err
	}
	if before == nil && body.Organiser == nil && len(body.OpenTo) == 0 {
		return problem.New(problem.NotFound, fmt.Sprintf("There is no room %q. `stockd room list` shows the rooms.", room))
	}
	if err := s.Access.ChangeRoomAccess(r.Context(), room, body.Organiser, body.OpenTo, body.WithdrawFrom); err != nil {
		return err
	}
	access, err := s.Access.RoomAccess(r.Context(), room)
	if err != nil {
		return err
	}
	s.Audit(r, key, "room.access", room,
		rest.WithReason(fmt.Sprintf("owner %s, open to %v", rest.RoomOwnerName(&access), access.OpenTo), body.Reason))
	doc := s.roomDoc(&access)
	doc.Warnings = append(doc.Warnings, body.warnings(before, &access)...)
	return rest.WriteJSON(w, http.StatusOK, doc)
}

// warnings returns warnings for the parts of a change that suggest a mistyped name.
func (b *roomAccessBody) warnings(before, after *ledger.RoomAccess) (list []string) {
	if before == nil {
		return []string{fmt.Sprintf("The room %q is new: no event or edge has used this name.", after.Room)}
	}
	for _, name := range b.WithdrawFrom {
		if name == after.Organiser {
			list = append(list, name+" owns the room and keeps its access. Assign the room to another owner.")
		} else if !slices.Contains(before.OpenTo, name) {
			list = append(list, "The room was not open to "+name+". Check the name.")
		}
	}
	return list
}

// requireRoomOwner returns an error unless the API key belongs to the operator or to the organiser who owns the room.
func (s *Server) requireRoomOwner(ctx context.Context, room string, key rest.Key) error {
	if key.Organiser == "" {
		return nil
	}
	if rest.RoomNamePattern.MatchString(room) {
		if access, err := s.RoomAccess(ctx, room); err != nil || access != nil && access.Organiser == key.Organiser {
			return err
		}
	}
	return problem.New(problem.Forbidden,
		fmt.Sprintf("The waiting room %.40q does not belong to %s. Only its owner and the "+
			"operator can change it.", room, key.Organiser))
}
