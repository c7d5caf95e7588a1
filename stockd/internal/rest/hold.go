package rest

import (
	"net/http"
	"strconv"

	"github.com/google/uuid"

	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// AuthorizeHold parses the hold ID in the request's path. The request must have the hold's token or an API key with the
// box_office scope. The returned key is nil if the token was used.
func (s *Shared) AuthorizeHold(r *http.Request) (uuid.UUID, *Key, error) {
	if _, ok := ParseID(r.PathValue("id"), PrefixHold); ok {
		if key, ok, err := s.LookupKey(r); err != nil {
			return NilID, nil, err
		} else if ok {
			return s.AuthorizeHoldWith(r, &key)
		}
	}
	return s.AuthorizeHoldWith(r, nil)
}

// AuthorizeHoldWith is like AuthorizeHold, for a caller that has looked up the request's API key. key may be nil.
func (s *Shared) AuthorizeHoldWith(r *http.Request, key *Key) (uuid.UUID, *Key, error) {
	text := r.PathValue("id")
	id, ok := ParseID(text, PrefixHold)
	switch {
	case !ok:
		return NilID, nil, problem.New(problem.NotFound, "Invalid hold ID.")
	case key != nil && key.HasScope(ScopeBoxOffice):
		return id, key, nil
	case key != nil && r.Header.Get("X-Hold-Token") == "":
		return id, key, problem.New(problem.Forbidden, "The API key "+key.Name+" lacks the scope "+ScopeBoxOffice+
			"; send the hold's token.")
	}
	token := tokenOf(r, "X-Hold-Token", text)
	if token == "" {
		return NilID, nil, problem.New(problem.NotYours, "Send the token that came with the hold: X-Hold-Token.")
	}
	if err := s.Tokens.Check(order.PurposeHold, token, id); err != nil && !s.IsBoundToken(order.PurposeHold, token, id) {
		return NilID, nil, problem.New(problem.NotYours, "The token does not belong to this hold.").WithCause(err)
	}
	return id, nil, nil
}

// RequirePublicHolds returns a problem if only API keys may create holds for the event.
func (ev *Event) RequirePublicHolds() error {
	if !ev.Settings.KeyHolds {
		return nil
	}
	return problem.New(problem.Forbidden, "Only the seller's own shop can create holds for this event. Buy there, or "+
		"send an API key with the role sell.")
}

// HoldGone returns the problem for a hold that does not exist. For a request without an API key the problem is
// HoldExpired, because the caller's token proves that the hold once existed.
func HoldGone(key *Key) *problem.Problem {
	if key != nil {
		return problem.New(problem.NotFound, "The hold does not exist or has expired.")
	}
	return problem.New(problem.HoldExpired, "The hold has expired or was released.")
}

// HoldScope returns the namespace for the idempotency keys of requests about a hold. It derives from the hold ID rather
// than from the visitor, because the visitor's pass may have expired.
func HoldScope(id uuid.UUID) uuid.UUID { return HashID("scope/hold", id[:]) }

// FindHold authorizes the request and returns the hold named in its path. It also returns the event, with the prices
// that apply to that hold, and the request's API key, if any.
func (s *Shared) FindHold(r *http.Request) (stock.HoldView, *Event, *Key, error) {
	id, key, err := s.AuthorizeHold(r)
	if err != nil {
		return stock.HoldView{}, nil, nil, err
	}
	view, found, err := s.LookUpHold(r, id, key)
	if err != nil {
		return stock.HoldView{}, nil, nil, err
	}
	if !found {
		return stock.HoldView{ID: id}, nil, key, HoldGone(key)
	}
	ev, err := s.EventOfHold(&view, key)
	if err != nil {
		return stock.HoldView{}, nil, nil, err
	}
	return view, ev, key, nil
}

// LookUpHold returns the hold for which AuthorizeHold has accepted a request, if it has seats.
func (s *Shared) LookUpHold(r *http.Request, id uuid.UUID, key *Key) (view stock.HoldView, found bool, err error) {
	if err := s.CheckCredential(r.Context(), s.HoldCredential(r, key)); err != nil {
		return view, false, err
	}
	if err := s.CheckOwner(r, stock.CoordinatorOf(id)); err != nil {
		return view, false, err
	}
	return s.Node.Find(r.Context(), id)
}

// EventOfHold returns a hold's event, with the prices that apply to the hold, if the caller may access it. key is nil
// for a buyer.
func (s *Shared) EventOfHold(view *stock.HoldView, key *Key) (*Event, error) {
	ev, ok := s.EventByNumber(view.Event)
	switch {
	case !ok:
		return nil, ErrCatalogStale
	case key == nil:
		if err := s.CheckAccessExpiry(ev, s.AccessExpiry(ev)); err != nil {
			return nil, err
		}
	case !key.CoversEvent(ev):
		return nil, HoldGone(key)
	}
	return ev.WithTerms(view.Terms)
}

// Release releases a hold, including all sub-holds of a multi-segment hold.
func (s *Shared) Release(r *http.Request, view stock.HoldView, req stock.Request) (stock.Answer, error) {
	if view.Wide() {
		return s.Node.EndWide(r.Context(), view, req)
	}
	return s.Node.Do(r.Context(), stock.Command{Kind: stock.KindRelease, Event: view.Event, Segment: view.Segment,
		Hold: view.ID, Request: req})
}

// CheckOwner returns a WrongNode problem if the client routes its own requests and should have called the node that
// owns the partition.
func (s *Shared) CheckOwner(r *http.Request, part stock.PartitionID) error {
	if r.Header.Get("X-Stockd-Direct") != "1" || r.Header.Get("X-Stockd-Hop") != "" {
		return nil
	}
	owner, known := s.Node.Owner(part)
	if !known {
		return &node.ErrMoving{}
	}
	if owner.NodeID == s.Node.ID() {
		return nil
	}
	return problem.New(problem.WrongNode,
		"Send the request to the node in X-Stockd-Owner.").WithHeader("X-Stockd-Owner", owner.APIAddr).
		WithHeader("X-Stockd-Epoch",
			strconv.FormatInt(owner.Epoch, 10))
}
