package events

import (
	"errors"
	"net/http"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
)

// eventWithCode returns the event in the request's path, and the request's sale code, which must be valid for it.
func (s *Server) eventWithCode(r *http.Request) (*rest.Event, *ledger.Code, error) {
	ev, err := s.Event(r)
	if err != nil {
		return nil, nil, err
	}
	code, err := s.RequireSaleCode(r, ev)
	return ev, code, err
}

type codeInfoDoc struct {
	Terms    codeTerms `json:"terms"`
	Currency string    `json:"currency"`
	Left     *int32    `json:"left,omitempty"`
}

// GetCode handles GET /v1/events/{ev}/code.
func (s *Server) GetCode(w http.ResponseWriter, r *http.Request) error {
	ev, code, err := s.eventWithCode(r)
	if err != nil {
		return err
	}
	terms := code.Terms
	terms.Types &= ev.TypesWithAccess(node.AccessCode)
	terms.Allocations &= ev.NodeEvent().OpenTo(node.AccessCode)
	doc := codeInfoDoc{Terms: newCodeTerms(ev.WithoutTypes(ev.HiddenTypes()&^terms.Types), &terms), Currency: ev.Currency}
	if terms.Uses > 0 {
		doc.Left = new(max(0, terms.Uses-code.Used))
	}
	return rest.WriteJSON(w, http.StatusOK, doc)
}

// GetCodePlace handles POST /v1/events/{ev}/code/place. It exchanges a sale code, which the shop accepts, for an access
// code, which the waiting room accepts and which lets the buyer skip the current queue. The room limits how many queue
// places the access code grants.
func (s *Server) GetCodePlace(w http.ResponseWriter, r *http.Request) error {
	ev, code, err := s.eventWithCode(r)
	if err != nil {
		return err
	}
	if code.Terms.Places == 0 {
		return rest.CodeRejected("no-place",
			"This code does not skip the queue. Join the queue, and use the code in the shop.")
	}
	if err := s.requirePlaces(r.Context(), ev, code); err != nil {
		return err
	}
	room, err := s.Node.RoomByName(r.Context(), ev.Room)
	if errors.Is(err, ledger.ErrNotFound) || s.RoomKeys == nil || s.IssueCode == nil {
		return rest.CodeRejected("no-place", "The waiting room of this event is not open to codes yet. Try again later.")
	}
	if err != nil {
		return err
	}
	if code.Edition < room.Edition {
		serial, err := s.IssueCode(r.Context(), ev.Room, "sale code")
		if err != nil {
			return problem.New(problem.SegmentMoving, "The waiting room is unavailable. Retry the request.").
				WithRetryAfter(problem.Jitter(problem.OverloadRetry)).WithCause(err)
		}
		access := s.RoomKeys.AccessCodes(ev.Room, uint16(room.Edition)).Write(serial, code.Terms.Places)
		plain, _ := rest.NormalizeSaleCode(r.Header.Get(rest.SaleCodeHeader))
		if code.AccessCode, err = s.Node.CodeAccessSet(r.Context(), room.Edition, access, ev.Number, plain); err != nil {
			return err
		}
	}
	return rest.WriteJSON(w, http.StatusOK, map[string]string{"room": ev.Room, "access_code": code.AccessCode})
}
