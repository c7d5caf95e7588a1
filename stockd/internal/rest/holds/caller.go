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

// caller identifies the sender of a hold request, with its idempotency scope and purchase limits.
type caller struct {
	scope    uuid.UUID
	key      *rest.Key // nil without an API key
	admitted bool      // the request has a pass, which sets the next three fields
	tid      [16]byte  // visitor ID
	edition  uint16    // edition of the room that rank refers to
	rank     uint64
	// The account field is the buyer's account name on the organiser's site, and accountKey is its pseudonym. The
	// documents field holds the pseudonym of each ticket's identity document.
	account    string
	accountKey uuid.UUID
	documents  []uuid.UUID
	quotas     []stock.Quota
	discount   stock.Discount // from the sale code
}

// identifyCaller authenticates a hold request by its API key or by its pass for the event's waiting room. An event
// without a room requires neither. The Idempotency-Key must then be a random UUID, because all anonymous clients share
// one key namespace.
func (s *Server) identifyCaller(r *http.Request, ev *rest.Event) (caller, error) {
	if key, ok, err := s.LookupKey(r); err != nil {
		return caller{}, err
	} else if ok {
		return s.keyCaller(r, ev, &key)
	}
	if err := ev.RequirePublicHolds(); err != nil {
		return caller{}, err
	}
	if ev.Room == "" {
		if id, err := uuid.Parse(r.Header.Get("Idempotency-Key")); r.Header.Get("Idempotency-Key") != "" &&
			(err != nil || id == rest.NilID) {
			return caller{},
				problem.New(problem.KeyMissing, "Without a waiting room, the Idempotency-Key must be a random UUID.")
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

// keyCaller returns the caller of a request with an API key. If the request also has a pass, the key acts for that
// visitor, who gets a separate idempotency scope.
func (s *Server) keyCaller(r *http.Request, ev *rest.Event, key *rest.Key) (caller, error) {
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
	c := visitorOf(&token, rest.HashID("scope/key/tid", key.ID[:], token.Tid[:]))
	c.key = key
	return c, nil
}

// unrestricted reports whether the caller uses an API key without a visitor's pass.
func (c *caller) unrestricted() bool { return c.key != nil && !c.admitted }

// limitWarnings returns a warning for each purchase limit that could not be applied to a request with an API key. code
// may be nil.
func (c *caller) limitWarnings(ev *rest.Event, code *ledger.Code) (list []string) {
	if c.key == nil {
		return nil
	}
	const sendPass, sendAccount = "the visitor's pass as X-Wr-Pass", "buyer.account or " + rest.AccountHeader
	if ev.Limits[stock.DimensionTid] > 0 && !c.admitted {
		list = append(list, "limits.tid was not applied: send "+sendPass+".")
	}
	if c.account != "" {
		return list
	}
	if ev.Limits[stock.DimensionAccount] > 0 {
		outcome := "was not applied"
		if c.admitted {
			outcome = "was applied to the visitor only, not to an account"
		}
		list = append(list, "limits.account "+outcome+": send "+sendAccount+".")
	}
	if code != nil && code.Terms.PerBuyer > 0 && !c.admitted {
		list = append(list, "The sale code's per_buyer was not applied: send "+sendAccount+", or "+sendPass+".")
	}
	return list
}

// addBuyer adds the buyer's account, documents and purchase limits to c.
//
// It replaces the account and documents in body with pseudonyms, because the ledger stores the body's fingerprint. A
// retry with a renewed token or a differently spelled document number therefore has the same fingerprint.
func (s *Server) addBuyer(r *http.Request, c *caller, ev *rest.Event, body *HoldBody, tickets int) (err error) {
	if c.account, err = s.AccountName(r); err != nil {
		return err
	}
	b := body.Buyer
	if b == nil {
		b = &buyerBody{}
	}
	documents, f := rest.NormalizeDocuments(b.Documents)
	if b.Account != nil && (*b.Account == "" || len(*b.Account) > account.SubjectBytesMax) {
		f.Add("/buyer/account", "Must have 1 to %d bytes.", account.SubjectBytesMax)
	}
	if len(f) > 0 {
		return problem.Validation(f...)
	}
	if b.Account != nil {
		switch {
		case c.account == "" && c.key == nil:
			return problem.New(problem.Forbidden,
				"buyer.account requires an API key, or the buyer's account token in "+rest.AccountHeader+".")
		case c.account != "" && c.account != *b.Account:
			return problem.New(problem.Forbidden, "buyer.account differs from the account that "+rest.AccountHeader+
				" names.")
		}
		c.account = *b.Account
	}
	pseudonyms := &buyerBody{}
	if c.account != "" {
		c.accountKey = s.Pseudonym("account", ev, c.account)
		text := c.accountKey.String()
		pseudonyms.Account = &text
	}
	for _, d := range documents {
		key := s.Pseudonym("document", ev, d)
		c.documents = append(c.documents, key)
		pseudonyms.Documents = append(pseudonyms.Documents, key.String())
	}
	if body.Buyer != nil || c.account != "" {
		body.Buyer = pseudonyms
	}
	return s.addQuotas(c, ev, tickets)
}

// addQuotas adds the purchase limits that the hold counts against: per visitor, per account, and per document.
func (s *Server) addQuotas(c *caller, ev *rest.Event, tickets int) error {
	perVisitor, perAccount := ev.Limits[stock.DimensionTid], ev.Limits[stock.DimensionAccount]
	if perAccount > 0 && c.account == "" && !c.unrestricted() {
		if s.AccountRequired || !c.admitted {
			return rest.AccountProblem("missing",
				"Tickets of this event are limited per account: log in at the shop and send its token as "+rest.AccountHeader+
					". An API key may send buyer.account instead.")
		}
		perVisitor = min(perVisitor, perAccount) // without an account, its limit applies per visitor
	}
	countVisitor := func(limit int32) {
		if c.admitted && limit > 0 {
			c.quotas = append(c.quotas, stock.Quota{Dimension: stock.DimensionTid,
				Key: rest.HashID("quota/tid", c.tid[:]), Limit: limit})
		}
	}
	countVisitor(perVisitor)
	if c.account != "" && perAccount > 0 {
		c.quotas = append(c.quotas, stock.Quota{Dimension: stock.DimensionAccount, Key: c.accountKey,
			Limit: perAccount})
	}
	// Apply the account limit per visitor too. Otherwise a visitor with one pass could buy up to the limit with each of
	// several accounts. The ledger reports the first exceeded limit, so this quota is listed after the account quota.
	if perVisitor == 0 {
		countVisitor(perAccount)
	}
	if ev.Limits[stock.DimensionDocument] == 0 {
		return nil
	}
	if len(c.documents) != tickets {
		f := problem.FieldErrors{}
		f.Add("/buyer/documents", "Tickets of this event are sold by name: send one document number for each ticket, in "+
			"the same order. Expected %d, got %d.", tickets, len(c.documents))
		return problem.Validation(f...)
	}
	for _, key := range c.documents {
		c.quotas = append(c.quotas, stock.Quota{Dimension: stock.DimensionDocument, Key: key,
			Limit: ev.Limits[stock.DimensionDocument]})
	}
	return nil
}

// maySell returns an error unless the event is on sale for the caller at the given time. A box office API key may sell
// after the online sale has ended, unless the request also carries a visitor's pass. Errors for staff explain how to
// open or extend the sale.
func (c *caller) maySell(ev *rest.Event, now time.Time) error {
	if c.key == nil || c.admitted {
		return ev.OnSale(now)
	}
	staff := ev.ForBoxOffice()
	if c.key.HasScope(rest.ScopeBoxOffice) {
		ev = staff
	}
	err := ev.OnSale(now)
	if err == nil || !ev.CancelledAt.IsZero() {
		return err
	}
	p := problem.From(err)
	switch {
	case ev.Settings.Goods && ev.NodeEvent().SalesOver(now):
		p.Detail += fmt.Sprintf(" To extend it: `stockd event change %s --sales-until TIME`.", ev.Slug)
	case staff.NodeEvent().SalesOver(now):
		p.Detail += fmt.Sprintf(" The event is over. If it lasts longer: `stockd event change %s --ends-at TIME`.",
			ev.Slug)
	case ev.State != rest.StateOnSale:
		p.Detail += fmt.Sprintf(" An organiser opens it with `stockd event open %s`.", ev.Slug)
	case ev.NodeEvent().SalesOver(now):
		p.Detail += fmt.Sprintf(" An API key with the role box_office can sell until %s.",
			ev.FormatLocal(staff.NodeEvent().SaleEnds()))
	default:
		p.Detail += fmt.Sprintf(" To open it earlier: `stockd event change %s --opens-at TIME`.", ev.Slug)
	}
	return p
}
