package orders

import (
	"errors"
	"net/http"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/internal/seller"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// ConsentBody states that the buyer has accepted the terms in a version of the seller's profile.
type ConsentBody struct {
	Version int32 `json:"version"`
}

// ConsentDoc is the JSON form of an order's consent.
type ConsentDoc struct {
	Version int32  `json:"version"`
	At      string `json:"at"`
}

func consentOf(o *ledger.Order) *ConsentDoc {
	if o.Consent.Version == 0 {
		return nil
	}
	return &ConsentDoc{o.Consent.Version, rest.FormatTime(o.Consent.At)}
}

// checkConsent returns the consent to store with the order of a hold; it is zero if there are no terms. pointer
// locates the body in the request. A hold that has an order is exempt from rejections for changed terms, so that a
// retry gets that order.
func (s *Server) checkConsent(r *http.Request, ev *rest.Event, hold *stock.HoldView, body *ConsentBody,
	pointer string) (steps.Consent, error) {
	if body == nil {
		return steps.Consent{}, nil
	}
	p, err := s.Sellers.LookupAtLeast(r.Context(), ev.Organiser, body.Version)
	switch retry := hold.Order != uuid.Nil; {
	case errors.Is(err, seller.ErrNoVersion):
		return steps.Consent{}, problem.InvalidField(pointer+"/version",
			"The seller has no such version. Send the version of GET /v1/events/{ev}/seller.")
	case err != nil || !p.HasTerms():
		return steps.Consent{}, err
	case body.Version < p.TermsSince && !retry:
		return steps.Consent{}, consentProblem(&p, "outdated", "The terms have changed since that version.")
	}
	return steps.Consent{Version: body.Version, At: s.Now().Truncate(time.Millisecond)}, nil
}

// allowWithoutConsent returns a problem if the seller requires consent for a new order. Staff and programs with an API
// key are exempt, because they obtain it in their own way.
func (s *Server) allowWithoutConsent(r *http.Request, key *rest.Key, ev *rest.Event, hold *stock.HoldView) error {
	if key != nil || hold.Order != uuid.Nil {
		return nil
	}
	p, err := s.Sellers.Lookup(r.Context(), ev.Organiser)
	if err != nil || !p.ConsentRequired {
		return err
	}
	if hasKey, err := s.MayAnnotate(r, key, ev); hasKey || err != nil { // a key beside the hold's token
		return err
	}
	return consentProblem(&p, "missing", "The seller requires the buyer's consent.")
}

func consentProblem(p *seller.Profile, reason, cause string) error {
	return problem.New(problem.ConsentRequired, cause+" Show the current terms, and send their version as consent.").
		With("reason", reason).With("version", p.Version)
}
