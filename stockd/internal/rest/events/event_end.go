package api

import (
	"cmp"
	"errors"
	"net/http"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/node"
)

type cancellationBody struct {
	Reason text `json:"reason"`
}

type postponementBody struct {
	StartsAt     *time.Time `json:"starts_at"`
	EndsAt       *time.Time `json:"ends_at,omitempty"`
	SalesUntil   *time.Time `json:"sales_until,omitempty"`
	RefundsUntil *time.Time `json:"refunds_until,omitempty"`
	Reason       text       `json:"reason,omitempty"`
}

// cancellationDoc is a cancelled event and how far its mass refund is.
type cancellationDoc struct {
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
}

// endProblem says why an event cannot end as it is asked to.
func endProblem(err error, asked string) error {
	var from string
	switch {
	case errors.Is(err, ledger.ErrEventCancelled):
		from = "cancelled"
	case errors.Is(err, ledger.ErrEventHeld):
		from = "recognised"
	default:
		return err
	}
	return refuse(kindIllegal, "The event is "+from+".").with("from", from).with("event",
		asked).with("allowed", []string{}).because(err)
}

func (s *server) postCancellation(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.eventForKey(r, scopeOrganiser)
	if err != nil {
		return err
	}
	var body cancellationBody
	if err := decodeBody(w, r, &body, false); err != nil {
		return err
	}
	if n := body.Reason.letters(); n == 0 || n > refundReasonMax {
		return invalid(fault{"/reason", "Say why, in 1 to 200 letters: buyers and finance read it."})
	}
	dry, err := dryOrKeyed(r)
	if err != nil {
		return err
	}
	if dry {
		return s.tryCancellation(w, r, ev, key, body.Reason.String())
	}
	cancelled, again, err := s.Node.CancelEvent(r.Context(), ev.Number, body.Reason.String(), key.Name)
	if err != nil {
		return endProblem(err, "cancel")
	}
	doc, err := s.cancellation(r, (*event)(cancelled))
	if err != nil {
		return err
	}
	if again {
		replayed(w)
		return answer(w, http.StatusOK, doc)
	}
	s.audit(r, key, "event.cancel", prefixEvent+ev.ID.String(), body.Reason.String())
	return answer(w, http.StatusAccepted, doc)
}

func (s *server) getCancellation(w http.ResponseWriter, r *http.Request) error {
	ev, _, err := s.eventForKey(r, scopeOrganiser)
	if err != nil {
		return err
	}
	doc, err := s.cancellation(r, ev)
	if err != nil {
		return err
	}
	return answer(w, http.StatusOK, doc)
}

func (s *server) cancellation(r *http.Request, ev *event) (cancellationDoc, error) {
	m, err := s.Node.MassRefund(r.Context(), ev.Number)
	if errors.Is(err, ledger.ErrNotFound) {
		return cancellationDoc{}, refuse(kindNotFound, "The event is not cancelled.").because(err)
	}
	doc := cancellationDoc{
		Event: prefixEvent + ev.ID.String(), Reason: m.Reason, Actor: m.Actor, BegunAt: stamp(m.BegunAt), Open: m.Open,
		Refunds: m.Refunds, Sent: m.Sent, Rejected: m.Rejected,
		Failed: m.Failed, Amount: m.Amount, AmountSent: m.AmountSent, Currency: m.Currency,
	}
	if m.FinishedAt.Valid {
		doc.FinishedAt = stamp(m.FinishedAt.Time)
	}
	return doc, err
}

// postponed is the event with new times. Its end and its end of sale move as far as the start, unless they are given.
func (ev *event) postponed(to node.EventTimes) event {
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

// planPostponement validates a postponement like any other change. next is the event after it.
func (s *server) planPostponement(ev *event, b *postponementBody) (to node.EventTimes, next event, err error) {
	switch {
	case !ev.CancelledAt.IsZero():
		return to, next, endProblem(ledger.ErrEventCancelled, "postpone")
	case !ev.RecognisedAt.IsZero():
		return to, next, endProblem(ledger.ErrEventHeld, "postpone")
	}
	to = node.EventTimes{StartsAt: *b.StartsAt, EndsAt: valueOr(b.EndsAt, time.Time{}),
		SalesUntil:   valueOr(b.SalesUntil, time.Time{}),
		RefundsUntil: valueOr(b.RefundsUntil, time.Time{})}
	next = ev.postponed(to)
	f := s.checkChange(ev, &next)
	for i := range f {
		switch {
		case f[i].Pointer == "/opens_at":
			f[i].Detail += " A postponement does not move opens_at: change it first."
		case f[i].Pointer == "/refunds_until" && b.RefundsUntil == nil:
			f[i].Detail += " A postponement does not move refunds_until: send it too."
		}
	}
	if b.Reason.within("/reason", 0, reasonMax, &f); len(f) > 0 {
		return to, next, invalid(f...)
	}
	return to, next, nil
}

func (s *server) postPostponement(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.eventForKey(r, scopeOrganiser)
	if err != nil {
		return err
	}
	var body postponementBody
	if err := decodeBody(w, r, venueBody{&body, ev.TimeZone}, false); err != nil {
		return err
	}
	if body.StartsAt == nil || !body.StartsAt.After(s.Now()) {
		return invalid(fault{"/starts_at", "Say when it takes place instead: a time to come."})
	}
	if ev, err = s.current(r.Context(), ev); err != nil {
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
	warnings := s.changeWarnings(ev, &next, &eventChangeBody{StartsAt: body.StartsAt})
	if dry {
		return s.answerChange(w, &next, nil, warnings)
	}
	made, again, err := s.Node.PostponeEvent(r.Context(), ev.Number, to)
	if err != nil {
		return endProblem(err, "postpone")
	}
	if again {
		replayed(w)
	} else {
		s.audit(r, key, "event.postpone", prefixEvent+ev.ID.String(), withReason(stamp(*body.StartsAt), body.Reason))
	}
	return s.answerChange(w, (*event)(made), nil, warnings)
}
