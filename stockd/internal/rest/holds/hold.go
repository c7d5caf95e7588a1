package holds

import (
	"errors"
	"net/http"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

type holdDoc struct {
	ID           string         `json:"id"`
	Token        string         `json:"token"`
	Event        string         `json:"event"`
	State        string         `json:"state"`
	Order        string         `json:"order,omitempty"`
	ExpiresAt    string         `json:"expires_at"`
	ExpiresIn    int64          `json:"expires_in_s"`
	MaxExpiresAt string         `json:"max_expires_at"`
	MaxExpiresIn int64          `json:"max_expires_in_s"`
	Together     *bool          `json:"together,omitempty"`
	Substituted  *bool          `json:"substituted,omitempty"`
	Rung         *int8          `json:"rung,omitempty"`
	Sequence     int64          `json:"sequence,omitempty"`
	Items        []rest.ItemDoc `json:"items"`
	Warnings     []string       `json:"warnings,omitempty"`
	order.Annotations
}

func (s *Server) holdDoc(ev *rest.Event, h *stock.HoldView) holdDoc {
	now := s.Now()
	ends, last := time.UnixMilli(h.Deadline), time.UnixMilli(h.MaxExpires)
	doc := holdDoc{
		ID: rest.PrefixHold + h.ID.String(), Token: s.Tokens.New(order.PurposeHold, h.ID),
		Event:     rest.PrefixEvent + ev.ID.String(),
		State:     rest.HoldStateNames[h.State],
		ExpiresAt: rest.FormatTime(ends), ExpiresIn: rest.SecondsUntil(ends, now), MaxExpiresAt: rest.FormatTime(last),
		MaxExpiresIn: rest.SecondsUntil(last, now),
		Items:        make([]rest.ItemDoc, 0, len(h.Seats)),
	}
	if h.Order != rest.NilID {
		doc.Order = rest.PrefixOrder + h.Order.String()
	}
	for _, seat := range h.Seats {
		tier, _ := ev.NodeEvent().Price(ev.NodeEvent().Category(seat.Seat), seat.Type)
		doc.Items = append(doc.Items,
			ev.Item(seat.Seat, seat.Type, rest.PriceDoc{Face: tier.Face, Fee: tier.Fee, Tax: tier.Tax, Currency: ev.Currency,
				RatesDoc: rest.NewRatesDoc(tier.Rates)}))
	}
	return doc
}

// holdCookieGrace is how long a hold's cookie stays valid after the hold's maximum deadline. The shop still reads the
// hold while the order is being paid.
const holdCookieGrace = time.Hour

// rungTogether is the highest fallback level ("rung") of the best-available search that still yields adjacent seats.
// Level 1 leaves no isolated empty seat, and level 2 leaves one.
const rungTogether = 2

// writeHold sends a new or replayed hold and sets its token cookie.
func (s *Server) writeHold(w http.ResponseWriter, r *http.Request, ev *rest.Event, done holdResult) error {
	ev, err := ev.WithTerms(done.answer.Hold.Terms)
	if err != nil {
		return err
	}
	doc := s.holdDoc(ev, done.answer.Hold)
	together := s.seatsAdjacent(ev, done.answer)
	doc.Together, doc.Substituted, doc.Rung, doc.Sequence = &together, &done.answer.Substituted,
		&done.answer.Rung, done.answer.Seq
	doc.Warnings, doc.Annotations = done.warnings, done.annotations
	s.SetTokenCookie(w, r, doc.ID, doc.Token, time.UnixMilli(done.answer.Hold.MaxExpires).Add(holdCookieGrace))
	w.Header().Set("Location", "/v1/holds/"+doc.ID)
	if done.replay {
		rest.MarkReplayed(w)
		return rest.WriteJSON(w, http.StatusOK, doc)
	}
	return rest.WriteJSON(w, http.StatusCreated, doc)
}

// seatsAdjacent reports whether a hold's seats are side by side. For best-available seats it uses the fallback level
// that the search reached. For seats that the buyer chose, it checks that their indexes are consecutive.
func (s *Server) seatsAdjacent(ev *rest.Event, a stock.Answer) bool {
	if a.Hold.Wide() {
		return false
	}
	if seg := ev.PrimarySegment(a.Hold.Segment); seg == nil || seg.Area || len(a.Hold.Seats) < 2 {
		return true
	}
	if a.Rung > 0 {
		return a.Rung <= rungTogether
	}
	low, high := a.Hold.Seats[0].Seat, a.Hold.Seats[0].Seat
	for _, seat := range a.Hold.Seats {
		low, high = min(low, seat.Seat), max(high, seat.Seat)
	}
	return int(high-low) == len(a.Hold.Seats)-1
}

// GetHold handles GET /v1/holds/{id}.
func (s *Server) GetHold(w http.ResponseWriter, r *http.Request) error {
	view, ev, key, err := s.FindHold(r)
	if err != nil {
		return err
	}
	if view.State == stock.Held && view.Deadline <= s.Now().UnixMilli() {
		return problem.New(problem.HoldExpired, "The hold's deadline has passed and its seats were released.")
	}
	doc := s.holdDoc(ev, &view)
	doc.Token, _ = s.IssueToken(s.HoldCredential(r, key), order.PurposeHold, view.ID, s.AccessExpiry(ev))
	return s.writeAnnotated(w, r, key, ev, view.ID, doc)
}

// writeAnnotated sends an existing hold, with its reference and metadata if the request may see them.
func (s *Server) writeAnnotated(w http.ResponseWriter, r *http.Request, key *rest.Key, ev *rest.Event, id uuid.UUID,
	doc holdDoc) error {
	may, err := s.MayAnnotate(r, key, ev)
	if may {
		doc.Annotations, err = s.OwnShop.HoldAnnotations(r.Context(), id)
	}
	if err != nil {
		return err
	}
	return rest.WriteJSON(w, http.StatusOK, doc)
}

// HoldChangeBody is the body of a request that changes a hold.
type HoldChangeBody struct {
	Extend *bool `json:"extend"`
}

// ChangeHold handles PATCH /v1/holds/{id}.
func (s *Server) ChangeHold(w http.ResponseWriter, r *http.Request) error {
	view, ev, key, err := s.FindHold(r)
	if err != nil {
		return err
	}
	var body HoldChangeBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	if body.Extend == nil || !*body.Extend {
		return problem.InvalidField("/extend", "Must be true: extending is the only supported change.")
	}
	req, err := rest.IdempotentRequest(r, rest.HoldScope(view.ID), "hold.change", view.ID.String(), body)
	if err != nil {
		return err
	}
	a, err := s.extend(r, ev, view, req)
	if err != nil {
		return err
	}
	if a.Code != stock.CodeOK && a.Code != stock.CodeReplay {
		return rest.StockProblem(ev, a, "extend")
	}
	if a.Hold == nil {
		return rest.HoldGone(key)
	}
	if a.Code == stock.CodeReplay {
		rest.MarkReplayed(w)
	}
	by := s.HoldCredential(r, key)
	s.AuditStaff(r, by, "hold.extend", rest.PrefixHold+view.ID.String(), "")
	doc := s.holdDoc(ev, a.Hold)
	doc.Token, _ = s.IssueToken(by, order.PurposeHold, view.ID, s.AccessExpiry(ev))
	doc.Sequence = a.Seq
	return s.writeAnnotated(w, r, key, ev, view.ID, doc)
}

func (s *Server) extend(r *http.Request, ev *rest.Event, view stock.HoldView, req stock.Request) (stock.Answer, error) {
	if view.Wide() {
		return s.Node.ExtendWide(r.Context(), view, req, ev.HoldTTL)
	}
	return s.Node.Do(r.Context(), stock.Command{
		Kind: stock.KindExtend, Event: view.Event, Segment: view.Segment, Hold: view.ID, Request: req,
		TTL: ev.HoldTTL.Milliseconds(),
	})
}

// ReleaseHold handles DELETE /v1/holds/{id}.
func (s *Server) ReleaseHold(w http.ResponseWriter, r *http.Request) error {
	view, ev, key, err := s.FindHold(r)
	if err != nil && view.ID == rest.NilID {
		return err
	}
	req, reqErr := rest.IdempotentRequest(r, rest.HoldScope(view.ID), "hold.release", view.ID.String(), nil)
	if reqErr != nil {
		return reqErr
	}
	if err != nil { // the hold is gone, so this may be a retry of its release
		return s.replayRelease(w, r, req, err)
	}
	a, err := s.Release(r, view, req)
	if err != nil {
		return err
	}
	switch a.Code {
	case stock.CodeOK:
	case stock.CodeReplay:
		rest.MarkReplayed(w)
	default:
		return rest.StockProblem(ev, a, "release")
	}
	s.AuditStaff(r, s.HoldCredential(r, key), "hold.release", rest.PrefixHold+view.ID.String(), "")
	s.ClearTokenCookie(w, r, r.PathValue("id"))
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func (s *Server) replayRelease(w http.ResponseWriter, r *http.Request, req stock.Request, otherwise error) error {
	before, err := s.Node.Replayed(r.Context(), req.Scope, req.Key)
	switch {
	case errors.Is(err, ledger.ErrNotFound):
		return otherwise
	case err != nil:
		return err
	case before.Fingerprint != req.Fingerprint:
		return rest.StockProblem(nil, stock.Answer{Code: stock.CodeKeyReused}, "release")
	case placementRecord(before).Rejection() != stock.CodeOK:
		return rest.StockProblem(nil, stock.Answer{Code: placementRecord(before).Rejection()}, "release")
	}
	rest.MarkReplayed(w)
	s.ClearTokenCookie(w, r, r.PathValue("id"))
	w.WriteHeader(http.StatusNoContent)
	return nil
}
