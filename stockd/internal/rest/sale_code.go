package rest

import (
	"errors"
	"net/http"

	"ticketrush/ledger"
	"ticketrush/pass"
	"ticketrush/stockd/internal/rest/problem"
)

// SaleCodeHeader carries a buyer's sale code.
const SaleCodeHeader = "X-Sale-Code"

// Length limits of a sale code, in letters and digits. The minimum resists guessing: ten random characters are harder
// to guess than a waiting room's access code (a code for skipping the queue).
const (
	SaleCodeMin = 10
	SaleCodeMax = 40
)

// CodeRejected returns the problem for a sale code that is not accepted.
func CodeRejected(reason, detail string) *problem.Problem {
	return problem.New(problem.CodeRefused, detail).With("reason", reason)
}

// NormalizeSaleCode returns the form in which the ledger looks up a sale code. ok is false if its length is invalid.
func NormalizeSaleCode(text string) (plain string, ok bool) {
	if len(text) > 4*SaleCodeMax {
		return "", false
	}
	plain = pass.PlainSaleCode(text)
	return plain, len(plain) >= SaleCodeMin && len(plain) <= SaleCodeMax
}

// RequireSaleCode returns the request's sale code if it is currently valid. It always queries the ledger, so that a
// revocation takes effect immediately.
func (s *Shared) RequireSaleCode(r *http.Request, ev *Event) (code *ledger.Code, err error) {
	text := r.Header.Get(SaleCodeHeader)
	if text == "" {
		return nil, CodeRejected("missing", "Send the code as "+SaleCodeHeader+".")
	}
	plain, ok := NormalizeSaleCode(text)
	if ok {
		code, err = s.Node.CodeFind(r.Context(), ev.Number, plain)
	}
	switch {
	case !ok || errors.Is(err, ledger.ErrNotFound):
		return nil, CodeRejected("unknown", "This is not a code of this event. Check it for typing mistakes.")
	case err != nil:
		return nil, err
	case code.Revoked:
		return nil, CodeRejected("revoked", "The organiser has withdrawn this code.")
	case s.Now().Before(code.Terms.From):
		return nil, CodeRejected("not-yet-valid", "This code works from "+ev.FormatLocal(code.Terms.From)+".").
			With("valid_from", code.Terms.From.UTC()).With("time_zone", ev.Location().String())
	case !code.Terms.Until.IsZero() && !s.Now().Before(code.Terms.Until):
		return nil, CodeRejected("expired", "This code worked until "+ev.FormatLocal(code.Terms.Until)+".")
	}
	return code, nil
}
