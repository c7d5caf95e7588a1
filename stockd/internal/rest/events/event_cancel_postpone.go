package events

import (
	"cmp"
	"errors"
	"net/http"
	"strings"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
)

type cancellationBody struct {
	Reason rest.Text `json:"reason"`
}

// messageMax is the maximum number of characters in the message to the buyers about a postponement.
const messageMax = 1000

type postponementBody struct {
	StartsAt     *time.Time `json:"starts_at"`
	EndsAt       *time.Time `json:"ends_at,omitempty"`
	SalesUntil   *time.Time `json:"sales_until,omitempty"`
	RefundsUntil *time.Time `json:"refunds_until,omitempty"`
	Reason       rest.Text  `json:"reason,omitempty"`
	Message      rest.Text  `json:"message,omitempty"`
}

// CancellationDoc is the JSON form of an event's cancellation and the progress of its mass refund.
type CancellationDoc struct {
	Event      string `json:"event"`
	Reason     string `json:"reason"`
	Actor      string `json:"actor"`
	BegunAt    string `json:"begun_at"`
	FinishedAt string `json:"finished_at,omitempty"`
	Open       int64  `json:"open"`
	Refunds    int64  `json:"refunds"`
	Sent       int64  `json:"sent"`
	Failed     int64  `json:"failed"`
	Rejected   int64  `json:"rejected,omitempty"`
	Amount     int64  `json:"amount"`
	AmountSent int64  `json:"amount_sent"`
	Currency   string `json:"currency"`

	// These fields count the refunds that the shop and the box office must pay themselves.
	External        int64 `json:"external,omitempty"`
	AmountExternal  int64 `json:"amount_external,omitempty"`
	OpenExternal    int64 `json:"open_external,omitempty"`
	BoxOffice       int64 `json:"box_office,omitempty"`
	AmountBoxOffice int64 `json:"amount_box_office,omitempty"`
}

// endProblem returns an IllegalTransition problem if err means that the event is already cancelled, or that its revenue
// has already been recognised in the accounts. It returns other errors unchanged.
func endProblem(err error, action string) error {
	var from string
	switch {
	case errors.Is(err, ledger.ErrEventCancelled):
		from = "cancelled"
	case errors.Is(err, ledger.ErrEventHeld):
		from = "recognised"
	default:
		return err
	}
	return problem.New(problem.IllegalTransition, "The event is "+from+".").With("from", from).With("event",
		action).With("allowed", []string{}).WithCause(err)
}

// CancelEvent handles POST /v1/events/{ev}/cancellation.
func (s *Server) CancelEvent(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.EventForKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	var body cancellationBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	if n := body.Reason.Length(); n == 0 || n > rest.RefundReasonMax {
		return problem.InvalidField("/reason", "Give a reason of 1 to 200 characters. Buyers and finance will see it.")
	}
	dry, err := dryOrKeyed(r)
	if err != nil {
		return err
	}
	if dry {
		return s.dryRunCancellation(w, r, ev, key, body.Reason.String())
	}
	cancelled, again, err := s.Node.CancelEvent(r.Context(), ev.Number, body.Reason.String(), key.Name)
	if err != nil {
		return endProblem(err, "cancel")
	}
	doc, err := s.cancellation(r, (*rest.Event)(cancelled))
	if err != nil {
		return err
	}
	if again {
		rest.MarkReplayed(w)
		return rest.WriteJSON(w, http.StatusOK, doc)
	}
	s.Audit(r, key, "event.cancel", rest.PrefixEvent+ev.ID.String(), body.Reason.String())
	return rest.WriteJSON(w, http.StatusAccepted, doc)
}

// GetCancellation handles GET /v1/events/{ev}/cancellation.
func (s *Server) GetCancellation(w http.ResponseWriter, r *http.Request) error {
	ev, _, err := s.EventForKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	doc, err := s.cancellation(r, ev)
	if err != nil {
		return err
	}
	return rest.WriteJSON(w, http.StatusOK, doc)
}

func (s *Server) cancellation(r *http.Request, ev *rest.Event) (CancellationDoc, error) {
	m, err := s.Node.MassRefund(r.Context(), ev.Number)
	if errors.Is(err, ledger.ErrNotFound) {
		return CancellationDoc{}, problem.New(problem.NotFound, "The event is not cancelled.").WithCause(err)
	}
	doc := CancellationDoc{
		Event: rest.PrefixEvent + ev.ID.String(), Reason: m.Reason, Actor: m.Actor, BegunAt: rest.FormatTime(m.BegunAt),
		Open:    m.Open,
		Refunds: m.Refunds, Sent: m.Sent, Rejected: m.Rejected,
		Failed: m.Failed, Amount: m.Amount, AmountSent: m.AmountSent, Currency: m.Currency,
		External: m.External, AmountExternal: m.AmountExternal, OpenExternal: m.OpenExternal,
		BoxOffice: m.BoxOffice, AmountBoxOffice: m.AmountBoxOffice,
	}
	if m.FinishedAt.Valid {
		doc.FinishedAt = rest.FormatTime(m.FinishedAt.Time)
	}
	return doc, err
}

// withNewTimes returns a copy of the event with the times of a postponement. If the new times omit the event's end or
// the end of its sale, these move by the same amount as the start.
func withNewTimes(ev *rest.Event, to node.EventTimes) rest.Event {
	moved := func(sent, old time.Time) time.Time {
		if sent.IsZero() && !old.IsZero() {
			return old.Add(to.StartsAt.Sub(ev.StartsAt))
		}
		return sent
	}
	next := *ev
	next.StartsAt, next.RefundsUntil = to.StartsAt, cmp.Or(to.RefundsUntil, ev.RefundsUntil)
	next.EndsAt, next.SalesUntil = moved(to.EndsAt, ev.EndsAt), moved(to.SalesUntil, ev.SalesUntil)
	return next
}

// planPostponement applies the usual validation of event changes to a postponement request. It returns the new times
// and a copy of the event that has them, and stores nothing.
func (s *Server) planPostponement(ev *rest.Event,
	b *postponementBody) (to node.EventTimes, next rest.Event, err error) {
	switch {
	case !ev.CancelledAt.IsZero():
		return to, next, endProblem(ledger.ErrEventCancelled, "postpone")
	case !ev.RecognisedAt.IsZero():
		return to, next, endProblem(ledger.ErrEventHeld, "postpone")
	}
	to = node.EventTimes{StartsAt: *b.StartsAt, EndsAt: rest.ValueOr(b.EndsAt, time.Time{}),
		SalesUntil:   rest.ValueOr(b.SalesUntil, time.Time{}),
		RefundsUntil: rest.ValueOr(b.RefundsUntil, time.Time{})}
	next = withNewTimes(ev, to)
	f := s.checkChange(ev, &next)
	for i := range f {
		switch {
		case f[i].Pointer == "/opens_at":
			f[i].Detail += " A postponement does not move opens_at: change it first."
		case f[i].Pointer == "/refunds_until" && b.RefundsUntil == nil:
			f[i].Detail += " A postponement does not move refunds_until: send it too."
		}
	}
	to.Message = strings.TrimSpace(b.Message.CheckLength("/message", 0, messageMax, &f))
	if b.Reason.CheckLength("/reason", 0, rest.ReasonMax, &f); len(f) > 0 {
		return to, next, problem.Validation(f...)
	}
	return to, next, nil
}

// PostponeEvent handles POST /v1/events/{ev}/postponement.
func (s *Server) PostponeEvent(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.EventForKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	if ev.Settings.Goods {
		return problem.InvalidField("/starts_at", "A sale of goods has no start. Change its opens_at or sales_until.")
	}
	var body postponementBody
	if err := rest.DecodeBody(w, r, rest.VenueBody{To: &body, Zone: ev.TimeZone}, false); err != nil {
		return err
	}
	if body.StartsAt == nil || !body.StartsAt.After(s.Now()) {
		return problem.InvalidField("/starts_at", "Send the new start, which must be in the future.")
	}
	if ev, err = s.reloadEvent(r.Context(), ev); err != nil {
		return err
	}
	to, next, err := s.planPostponement(ev, &body)
	if err != nil {
		return err
	}
	dry, err := dryOrKeyed(r)
	if err != nil {
		return err
	}
	warnings := s.changeWarnings(ev, &next, &EventChangeBody{StartsAt: body.StartsAt})
	if dry {
		if to.Message != "" && (s.Mail == nil || to.StartsAt.Equal(ev.StartsAt)) {
			warnings = append(warnings, "The message will not be sent: buyers get it only if mail is enabled and the start "+
				"changes.")
		}
		return s.writeChange(w, &next, nil, warnings)
	}
	made, again, err := s.Node.PostponeEvent(r.Context(), ev.Number, to)
	if err != nil {
		return endProblem(err, "postpone")
	}
	if again {
		rest.MarkReplayed(w)
	} else {
		s.Audit(r, key, "event.postpone", rest.PrefixEvent+ev.ID.String(),
			rest.WithReason(rest.FormatTime(*body.StartsAt), body.Reason))
	}
	return s.writeChange(w, (*rest.Event)(made), nil, warnings)
}
