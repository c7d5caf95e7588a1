package tickets

import (
	"net/http"
	"slices"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// Limits of an event's ticket rules.
const (
	changesMax    = 100
	changesEndMax = 365 * 24 * 3600 // seconds
)

type rulesDoc struct {
	Names        string `json:"names"`
	NameChanges  int32  `json:"name_changes"`
	Transfers    int32  `json:"transfers"`
	ChangesEnd   int64  `json:"changes_end_s"`
	ChangesUntil string `json:"changes_until"`
}

type rulesBody struct {
	Names       *string `json:"names"`
	NameChanges *int32  `json:"name_changes,omitempty"`
	Transfers   *int32  `json:"transfers,omitempty"`
	ChangesEnd  *int64  `json:"changes_end_s,omitempty"`
}

// changesEnd returns the deadline for renaming and transferring an event's tickets.
func changesEnd(ev *rest.Event, rules ledger.TicketRules) time.Time {
	return ev.StartsAt.Add(-rules.ChangesEnd)
}

func rulesOf(ev *rest.Event, r ledger.TicketRules) rulesDoc {
	return rulesDoc{Names: r.Names, NameChanges: r.NameChanges, Transfers: r.Transfers,
		ChangesEnd: int64(r.ChangesEnd / time.Second), ChangesUntil: rest.FormatTime(changesEnd(ev, r))}
}

// apply validates the body and returns the current rules with its changes.
func (b *rulesBody) apply(now ledger.TicketRules) (ledger.TicketRules, error) {
	var f problem.FieldErrors
	now.Names = rest.StringValue(b.Names)
	if !slices.Contains([]string{rest.NamesNone, rest.NamesOptional, rest.NamesRequired}, now.Names) {
		f.Add("/names", "Must be none, optional or required.")
	}
	count := func(pointer string, from *int32, to *int32) {
		if from == nil {
			return
		}
		if *to = *from; *to < 0 || *to > changesMax {
			f.Add(pointer, "Must be 0 to %d.", changesMax)
		}
	}
	count("/name_changes", b.NameChanges, &now.NameChanges)
	count("/transfers", b.Transfers, &now.Transfers)
	if b.ChangesEnd != nil {
		if *b.ChangesEnd < 0 || *b.ChangesEnd > changesEndMax {
			f.Add("/changes_end_s", "Must be 0 to %d seconds before the event starts.", changesEndMax)
		}
		now.ChangesEnd = time.Duration(*b.ChangesEnd) * time.Second
	}
	if len(f) > 0 {
		return now, problem.Validation(f...)
	}
	return now, nil
}

// GetTicketRules handles GET /v1/events/{ev}/ticket-rules.
func (s *Server) GetTicketRules(w http.ResponseWriter, r *http.Request) error {
	ev, err := s.EventForHolder(r)
	if err == nil {
		err = ev.RequireTickets()
	}
	if err != nil {
		return err
	}
	rules, err := s.Orders.TicketRules(r.Context(), ev.Number)
	if err != nil {
		return err
	}
	w.Header().Set("Cache-Control", ev.CacheControl())
	return rest.WriteJSON(w, http.StatusOK, rulesOf(ev, rules))
}

// SetTicketRules handles PUT /v1/events/{ev}/ticket-rules. The operation is idempotent, so its Idempotency-Key is not
// stored.
func (s *Server) SetTicketRules(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.EventForKey(r, rest.ScopeOrganiser)
	if err == nil {
		err = ev.RequireTickets()
	}
	if err != nil {
		return err
	}
	var body rulesBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	if _, err := rest.IdempotencyKey(r); err != nil {
		return err
	}
	before, err := s.Orders.TicketRules(r.Context(), ev.Number)
	if err != nil {
		return err
	}
	rules, err := body.apply(before)
	if err != nil {
		return err
	}
	if err := s.Orders.SetTicketRules(r.Context(), ev.Number, rules); err != nil {
		return err
	}
	s.Audit(r, key, "event.ticket_rules", rest.PrefixEvent+ev.ID.String(), rules.Names)
	return rest.WriteJSON(w, http.StatusOK, rulesOf(ev, rules))
}
