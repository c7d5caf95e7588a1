package holds

import (
	"fmt"
	"net/http"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/pass"
	"ticketrush/pass/account"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/stock"
)

// caller is who sends a hold: the scope of their idempotency keys, and the limits that count for them.
type caller struct {
	scope    uuid.UUID
	key      *rest.Key // of an organiser's program
	admitted bool      // by a pass, which names tid
	tid      [16]byte  // of the visitor
	edition  uint16    // of the waiting room, and their place in it
	rank     uint64
	// account is what the organiser's site calls the buyer, accountKey and documents are pseudonyms: of it, and of each
	// ticket's document.
	account    string
	accountKey uuid.UUID
	documents  []uuid.UUID
	quotas     []stock.Quota
	discount   stock.Discount // of their sale code
}

// identifyCaller requires the pass of the event's room, or an API key. Events without a room need neither: there the
// Idempotency-Key, a random UUID, tells clients apart.
func (s *Server) identifyCaller(r *http.Request, ev *rest.Event) (caller, error) {
	if key, ok, err := s.LookupKey(r); err != nil {
		return caller{}, err
	} else if ok {
		return s.keyAsker(r, ev, &key)
	}
	if ev.Room == "" {
		if id, err := uuid.Parse(r.Header.Get("Idempotency-Key")); r.Header.Get("Idempotency-Key") != "" &&
			(err != nil || id == rest.NilID) {
			return caller{},
				problem.New(problem.KeyMissing, "Without a waiting room the Idempotency-Key has to be a random UUID.")
		}
		return caller{scope: rest.HashID("scope/event", ev.ID[:])}, nil
	}
	token, err := s.VerifyPass(r, ev.Room)
	if err != nil {
		return caller{}, err
	}
	return visitorOf(&token, rest.HashID("scope/tid", token.Tid[:])), nil
}

func visitorOf(token *pass.Token, scope uuid.UUID) caller {
	return caller{scope: scope, admitted: true, tid: token.Tid, edition: token.Edition, rank: token.Rank}
}

// keyAsker returns the caller of a request with an API key. With a pass, the key acts for that visitor, and each
// visitor has an idempotency scope of their own.
func (s *Server) keyAsker(r *http.Request, ev *rest.Event, key *rest.Key) (caller, error) {
	if err := key.RequireScope(rest.ScopeSell); err != nil {
		return caller{}, err
	}
	if !key.CoversEvent(ev) {
		return caller{}, key.WrongOrganiser()
	}
	if ev.Room == "" || rest.RawPass(r) == "" {
		return caller{scope: rest.HashID("scope/key", key.ID[:]), key: key}, nil
	}
	token, err := s.RequireLivePass(r, ev.Room)
	if err != nil {
		return caller{}, err
	}
	who := visitorOf(&token, rest.HashID("scope/key/tid", key.ID[:], token.Tid[:]))
	who.key = key
	return who, nil
}

// unrestricted reports whether the caller is an API key that acts for no visitor.
func (who *caller) unrestricted() bool { return who.key != nil && !who.admitted }

// limitWarnings names the limits that could not be applied to a request with an API key. code may be nil.
func (who *caller) limitWarnings(ev *rest.Event, code *ledger.Code) (list []string) {
	if who.key == nil {
		return nil
	}
	const sendPass, sendAccount = "the visitor's pass as X-Wr-Pass", "buyer.account or " + rest.AccountHeader
	if ev.Limits[stock.DimensionTid] > 0 && !who.admitted {
		list = append(list, "limits.tid was not applied: send "+sendPass+".")
	}
	if who.account != "" {
		return list
	}
	if ev.Limits[stock.DimensionAccount] > 0 {
		outcome := "was not applied"
		if who.admitted {
			outcome = "was applied to the visitor only, not to an account"
		}
		list = append(list, "limits.account "+outcome+": send "+sendAccount+".")
	}
	if code != nil && code.Terms.PerBuyer > 0 && !who.admitted {
		list = append(list, "The sale code's per_buyer was not applied: send "+sendAccount+", or "+sendPass+".")
	}
	return list
}

// buyer adds to who the account, the documents, and the limits that a hold of some tickets counts against. In the body
// it replaces account and documents by pseudonyms, because the body's fingerprint goes to the ledger. So a repetition
// with a renewed token, or with a document that is written in another way, is still the same request.
func (s *Server) buyer(r *http.Request, who *caller, ev *rest.Event, body *HoldBody, tickets int) (err error) {
	if who.account, err = s.AccountName(r); err != nil {
		return err
	}
	b := body.Buyer
	if b == nil {
		b = &buyerBody{}
	}
	documents, f := rest.NormalizeDocuments(b.Documents)
	if b.Account != nil && (*b.Account == "" || len(*b.Account) > account.SubjectBytesMax) {
		f.Add("/buyer/account", "1 to %d bytes.", account.SubjectBytesMax)
	}
	if len(f) > 0 {
		return problem.Validation(f...)
	}
	if b.Account != nil {
		switch {
		case who.account == "" && who.key == nil:
			return problem.New(problem.Forbidden,
				"Only the account's own site may say who buys: by its API key, or by the token that "+
					"it gives the buyer, sent as "+rest.AccountHeader+".")
		case who.account != "" && who.account != *b.Account:
			return problem.New(problem.Forbidden, "buyer.account is another account than the one that "+rest.AccountHeader+
				" names.")
		}
		who.account = *b.Account
	}
	pseudonyms := &buyerBody{}
	if who.account != "" {
		who.accountKey = s.Pseudonym("account", ev, who.account)
		text := who.accountKey.String()
		pseudonyms.Account = &text
	}
	for _, d := range documents {
		key := s.Pseudonym("document", ev, d)
		who.documents = append(who.documents, key)
		pseudonyms.Documents = append(pseudonyms.Documents, key.String())
	}
	if body.Buyer != nil || who.account != "" {
		body.Buyer = pseudonyms
	}
	return s.count(who, ev, tickets)
}

// count sets the limits that the hold counts against: of the visitor, of the account, and one document for each ticket.
func (s *Server) count(who *caller, ev *rest.Event, tickets int) error {
	perVisitor, perAccount := ev.Limits[stock.DimensionTid], ev.Limits[stock.DimensionAccount]
	if perAccount > 0 && who.account == "" && !who.unrestricted() {
		if s.AccountRequired || !who.admitted {
			return rest.AccountProblem("missing",
				"Tickets of this event are counted per account: log in at the shop and send the token that it gives "+
					"as "+rest.AccountHeader+". An API key may send buyer.account instead.")
		}
		perVisitor = min(perVisitor, perAccount) // without an account its limit counts per visitor
	}
	countVisitor := func(limit int32) {
		if who.admitted && limit > 0 {
			who.quotas = append(who.quotas, stock.Quota{Dimension: stock.DimensionTid,
				Key: rest.HashID("quota/tid", who.tid[:]), Limit: limit})
		}
	}
	countVisitor(perVisitor)
	if who.account != "" && perAccount > 0 {
		who.quotas = append(who.quotas, stock.Quota{Dimension: stock.DimensionAccount, Key: who.accountKey,
			Limit: perAccount})
	}
	// Otherwise one pass could buy the limit once for each account. The ledger reports the first exceeded limit, so
	// this one follows the account's own.
	if perVisitor == 0 {
		countVisitor(perAccount)
	}
	if ev.Limits[stock.DimensionDocument] == 0 {
		return nil
	}
	if len(who.documents) != tickets {
		f := problem.FieldErrors{}
		f.Add("/buyer/documents", "Tickets of this event are sold by name: send the number of one document for each "+
			"ticket, in their order. Wanted: %d, sent: %d.", tickets, len(who.documents))
		return problem.Validation(f...)
	}
	for _, key := range who.documents {
		who.quotas = append(who.quotas, stock.Quota{Dimension: stock.DimensionDocument, Key: key,
			Limit: ev.Limits[stock.DimensionDocument]})
	}
	return nil
}

// maySell returns an error unless the caller may make a new hold now. A key that acts for a visitor sells online,
// whatever its roles. Errors for staff name the remedy.
func (who *caller) maySell(ev *rest.Event, now time.Time) error {
	if who.key == nil || who.admitted {
		return ev.OnSale(now)
	}
	desk := ev.ForBoxOffice()
	if who.key.HasScope(rest.ScopeBoxOffice) {
		ev = desk
	}
	err := ev.OnSale(now)
	if err == nil || !ev.CancelledAt.IsZero() {
		return err
	}
	p := problem.From(err)
	switch {
	case desk.NodeEvent().SalesOver(now):
		p.Detail += fmt.Sprintf(" The event is over. If it lasts longer: `stockd event change %s --ends-at TIME`.",
			ev.Slug)
	case ev.State != rest.StateOnSale:
		p.Detail += fmt.Sprintf(" An organiser opens it with `stockd event open %s`.", ev.Slug)
	case ev.NodeEvent().SalesOver(now):
		p.Detail += fmt.Sprintf(" An API key with the role box_office can sell until %s.",
			ev.FormatLocal(desk.NodeEvent().SaleEnds()))
	default:
		p.Detail += fmt.Sprintf(" To open it earlier: `stockd event change %s --opens-at TIME`.", ev.Slug)
	}
	return p
}
