package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"ticketrush/ledger"
	"ticketrush/stockd/node"
)

// roomOrganisersMax bounds the organisers that one request opens a room to, or withdraws it from.
const roomOrganisersMax = 100

type roomDoc struct {
	Name      string   `json:"name"`
	Organiser string   `json:"organiser,omitempty"`
	OpenTo    []string `json:"open_to"`
	Assigned  bool     `json:"assigned"`
	Served    bool     `json:"served"`
	Warnings  []string `json:"warnings,omitempty"`
}

// roomDoc describes a room to the operator.
func (s *server) roomDoc(a *ledger.RoomAccess) roomDoc {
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

// getRooms lists the rooms that the key may use. Only the operator sees which other organisers use them.
func (s *server) getRooms(w http.ResponseWriter, r *http.Request) error {
	key, err := s.scopedKey(r, scopeOrganiser)
	if err != nil {
		return err
	}
	if s.Access == nil {
		return s.notFound(w, r)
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
	return answer(w, http.StatusOK, map[string][]roomDoc{"rooms": docs})
}

type roomAccessBody struct {
	Organiser    *string  `json:"organiser,omitempty"`
	OpenTo       []string `json:"open_to,omitempty"`
	WithdrawFrom []string `json:"withdraw_from,omitempty"`
	Reason       text     `json:"reason,omitempty"`
}

func (b *roomAccessBody) check(room string) error {
	const spelling = "Write the organiser as events name it: lower case letters, digits and dashes, at most 63."
	var f faults
	if !roomText.MatchString(room) {
		f.add("room", "The name of a room has lower case letters, digits and dashes, at most 32.")
	}
	if b.Organiser == nil && len(b.OpenTo)+len(b.WithdrawFrom) == 0 {
		f.add("", "Send organiser, open_to or withdraw_from.")
	}
	if owner := value(b.Organiser); owner != "" && !IsSlug(owner) {
		f.add("/organiser", spelling)
	}
	if len(b.OpenTo)+len(b.WithdrawFrom) > roomOrganisersMax {
		return invalid(fault{"", fmt.Sprintf("Name at most %d organisers in one request.", roomOrganisersMax)})
	}
	for i, name := range b.OpenTo {
		if !IsSlug(name) {
			f.add("/open_to/"+strconv.Itoa(i), spelling)
		}
	}
	for i, name := range b.WithdrawFrom {
		if pointer := "/withdraw_from/" + strconv.Itoa(i); !IsSlug(name) {
			f.add(pointer, spelling)
		} else if slices.Contains(b.OpenTo, name) {
			f.add(pointer, "%s is also in open_to. Remove it from one of the lists.", name)
		}
	}
	if b.Reason.within("/reason", 0, reasonMax, &f); len(f) > 0 {
		return invalid(f...)
	}
	return nil
}

// patchRoom assigns a room, opens it to organisers, or withdraws their access.
func (s *server) patchRoom(w http.ResponseWriter, r *http.Request) error {
	key, err := s.houseKey(r, scopeOps)
	if err != nil {
		return err
	}
	if s.Access == nil {
		return s.notFound(w, r)
	}
	var body roomAccessBody
	if err := decodeBody(w, r, &body, false); err != nil {
		return err
	}
	room := r.PathValue("room")
	if err := body.check(room); err != nil {
		return err
	}
	before, err := s.roomAccess(r.Context(), room)
	if err != nil {
		return err
	}
	if before == nil && body.Organiser == nil && len(body.OpenTo) == 0 {
		return refuse(kindNotFound, fmt.Sprintf("There is no room %q. `stockd room list` shows the rooms.", room))
	}
	if err := s.Access.ChangeRoomAccess(r.Context(), room, body.Organiser, body.OpenTo, body.WithdrawFrom); err != nil {
		return err
	}
	access, err := s.Access.RoomAccess(r.Context(), room)
	if err != nil {
		return err
	}
	s.audit(r, key, "room.access", room,
		withReason(fmt.Sprintf("owner %s, open to %v", ownerName(&access), access.OpenTo), body.Reason))
	doc := s.roomDoc(&access)
	doc.Warnings = append(doc.Warnings, body.warnings(before, &access)...)
	return answer(w, http.StatusOK, doc)
}

// warnings describes the parts of a change that suggest a mistyped name.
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

func ownerName(a *ledger.RoomAccess) string { return cmp.Or(a.Organiser, "the operator") }

// roomAccess returns a room's owner, or nil if the name is unused.
func (s *server) roomAccess(ctx context.Context, room string) (*ledger.RoomAccess, error) {
	if s.Access == nil || room == "" {
		return nil, nil
	}
	access, err := s.Access.RoomAccess(ctx, room)
	if errors.Is(err, ledger.ErrNotFound) {
		return nil, nil
	}
	return &access, err
}

// errForeignRoom does not reveal the room's owner.
func errForeignRoom(room, organiser string) error {
	return refuse(kindForbidden, fmt.Sprintf("The waiting room %q does not belong to %s and is not open to it. The "+
		"operator can open it with `stockd room open %[1]s %[2]s`. GET /v1/rooms lists the rooms that this API key "+
		"may use.", room, organiser))
}

// requireRoom returns an error unless the organiser may use the room.
func (s *server) requireRoom(ctx context.Context, room, organiser string) error {
	access, err := s.roomAccess(ctx, room)
	if err == nil && access != nil && !access.Allows(organiser) {
		return errForeignRoom(room, organiser)
	}
	return err
}

// requireRoomOwner returns an error unless the key is the operator's, or that of the room's owner.
func (s *server) requireRoomOwner(ctx context.Context, room string, key Key) error {
	if key.Organiser == "" {
		return nil
	}
	if roomText.MatchString(room) {
		if access, err := s.roomAccess(ctx, room); err != nil || access != nil && access.Organiser == key.Organiser {
			return err
		}
	}
	return refuse(kindForbidden, fmt.Sprintf("The waiting room %.40q does not belong to %s. Only its owner and the "+
		"operator can change it.", room, key.Organiser))
}

// requirePlaces returns an error if a sale code's issuer has no access to the event's room.
func (s *server) requirePlaces(ctx context.Context, ev *event, code *ledger.Code) error {
	access, err := s.roomAccess(ctx, ev.Room)
	if err != nil {
		return err
	}
	if s.Access != nil && !code.Terms.ByOperator && ev.Organiser != "" &&
		(access == nil || !access.Allows(ev.Organiser)) {
		return codeRefused("no-place", "The waiting room does not accept this organiser's codes. Join the queue, and "+
			"use the code in the shop.")
	}
	return nil
}

// roomWarnings describes the effects of an event that the operator attaches to a room, given the room's previous state.
func (s *server) roomWarnings(want *newEvent, before *ledger.RoomAccess) (list []string) {
	if before == nil || want.byOrganiser {
		return nil
	}
	ev := &want.event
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

// auditRoomClaim records that a new event has given its room an owner, or another one.
func (s *server) auditRoomClaim(r *http.Request, key Key, before *ledger.RoomAccess, ev *event) {
	after, err := s.roomAccess(r.Context(), ev.Room)
	if err != nil {
		s.Log.Error("audit entry was not written", "key", key.Name, "action", "room.claim", "target", ev.Room, "error", err)
	} else if after != nil && (before == nil || before.Organiser != after.Organiser) {
		s.audit(r, key, "room.claim", ev.Room, fmt.Sprintf("owner %s, by the event %s", ownerName(after), ev.Slug))
	}
}
