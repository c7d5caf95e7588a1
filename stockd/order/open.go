package order

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// OpenRequest is a request to create an order from a hold. ID is the new order's ID, which must encode the hold's
// partition. Lines gives the price of each seat.
type OpenRequest struct {
	ID          uuid.UUID
	Request     stock.Request
	Hold        stock.HoldView
	Lines       []stock.OrderLine
	Currency    string
	Email, Name string // the buyer's; stored only as a pseudonym and an encrypted contact
	Language    string
	ClientIP    string
	Billing     *contact.Billing // the invoice's recipient, or nil
	Consent     steps.Consent    // zero if the buyer gave none
	// Brief lets Open return a new order without reading it from the ledger. Its lines then have no label or category, and
	// its creation time is not set.
	Brief bool
}

// newOrder returns the order that the request has opened on a hold.
func (r *OpenRequest) newOrder(hold *stock.HoldView, buyer string) ledger.Order {
	o := ledger.Order{ID: r.ID, Event: hold.Event, Segment: hold.Segment, Part: int32(stock.CoordinatorOf(hold.ID)),
		Hold: hold.ID, State: PendingPayment, Ver: 1, Buyer: buyer, Currency: r.Currency,
		HoldUntil: time.UnixMilli(hold.Deadline), HoldMaxUntil: time.UnixMilli(hold.MaxExpires)}
	for _, l := range r.Lines {
		o.Lines = append(o.Lines, ledger.Line{OrderLine: l})
		o.Total += l.Face + l.Fee + l.Tax
	}
	slices.SortFunc(o.Lines, func(a, b ledger.Line) int { return cmp.Compare(a.Seat, b.Seat) })
	return o
}

func (r *OpenRequest) contact() contact.Contact {
	return contact.Contact{Email: r.Email, Name: r.Name, Language: r.Language}
}

// Number returns the short order number for buyers and support: the last 12 hex digits of the ID.
func Number(id uuid.UUID) string { return id.String()[24:] }

// command returns the stock command that opens an order on a single-segment hold.
func (r *OpenRequest) command(buyer string) stock.Command {
	return stock.Command{
		Kind: stock.KindOrder, Event: r.Hold.Event, Segment: r.Hold.Segment, Hold: r.Hold.ID, Request: r.Request, Order: r.ID,
		NewOrder: &stock.NewOrder{ID: r.ID, Buyer: buyer, Currency: r.Currency, ClientIP: r.ClientIP, Lines: r.Lines},
	}
}

// Open creates an order through the node that owns the hold, which commits it in its next batch. The result code is
// CodeOK, CodeReplay if the order already existed, or the reason for a rejection. The buyer's contact details are
// committed separately; if that fails, a retry stores them.
func (s *Service) Open(ctx context.Context, r OpenRequest) (ledger.Order, stock.Answer, error) {
	o, answer, err := s.open(ctx, r)
	if err == nil && o.ID != uuid.Nil {
		err = s.storeBuyer(ctx, o.ID, &r)
	}
	if answer.Code == stock.CodeOK { // the order was read before its consent was stored
		o.Consent = r.Consent
	}
	return o, answer, err
}

func (s *Service) open(ctx context.Context, r OpenRequest) (ledger.Order, stock.Answer, error) {
	buyer := s.config.Pseudonyms.Buyer(r.Email, r.Name)
	if r.Hold.Wide() {
		return s.openWide(ctx, r, buyer)
	}
	answer, err := s.stock.Do(ctx, r.command(buyer))
	if err != nil {
		return ledger.Order{}, answer, err
	}
	if answer.Code != stock.CodeOK && answer.Code != stock.CodeReplay {
		return ledger.Order{}, answer, nil
	}
	if r.Brief && answer.Code == stock.CodeOK && answer.Hold != nil {
		return r.newOrder(answer.Hold, buyer), answer, nil
	}
	o, err := s.Get(ctx, r.ID)
	if errors.Is(err, ErrNotFound) && answer.Hold != nil && answer.Hold.Order != uuid.Nil {
		o, err = s.Get(ctx, answer.Hold.Order)
	}
	return o, answer, err
}

// Cancel cancels a pending order and releases its seats in one commit. An order that has ended, or is refunding or
// disputed, is returned unchanged. Use Leave for a paying order and Refund for a paid one.
func (s *Service) Cancel(ctx context.Context, id uuid.UUID, request stock.Request) (ledger.Order, error) {
	o, err := s.Get(ctx, id)
	if err != nil {
		return o, err
	}
	switch o.State {
	case Cancelled, Expired, Refunding, Refunded, Disputed:
		return o, nil
	case PendingPayment:
	default:
		return o, steps.Illegal(o.State, steps.EventCancel)
	}
	if o.Attempt > 0 {
		// A failed attempt may have left its seats pinned after a crash. Unpin them first, or the release would be rejected
		// and that rejection stored under the idempotency key.
		if err := s.steps.UnpinOrder(ctx, id); err != nil {
			return o, err
		}
	}
	if o.Wide() {
		return s.cancelWide(ctx, &o, request)
	}
	answer, err := s.stock.Do(ctx, stock.Command{Kind: stock.KindRelease, Event: o.Event,
		Segment: o.Segment, Hold: o.Hold, Request: request, Order: id})
	if err != nil {
		return o, err
	}
	after, err := s.Get(ctx, id)
	if err != nil || after.State == Cancelled {
		return after, err
	}
	if answer.Code == stock.CodeBusy || answer.Code == stock.CodeKeyInFlight { // an earlier try may be in flight
		return after, ErrBusy
	}
	return after, steps.Illegal(after.State, steps.EventCancel)
}

// openWide opens an order on a multi-segment hold, in a transaction that locks the hold's row.
func (s *Service) openWide(ctx context.Context, r OpenRequest, buyer string) (ledger.Order, stock.Answer, error) {
	open := &stock.NewOrder{ID: r.ID, Buyer: buyer, Currency: r.Currency, ClientIP: r.ClientIP, Lines: r.Lines}
	outcome, err := s.ledger.WideOrder(ctx, r.Hold.ID, open, r.Request, s.config.Now())
	answer := stock.Answer{Code: outcome.WideCode()}
	if err != nil || answer.Code != stock.CodeOK && answer.Code != stock.CodeReplay {
		return ledger.Order{}, answer, err
	}
	o, err := s.Get(ctx, r.ID)
	return o, answer, err
}

// cancelWide cancels a pending order and its multi-segment hold, and notifies the owners to release the seats.
func (s *Service) cancelWide(ctx context.Context, o *ledger.Order, request stock.Request) (ledger.Order, error) {
	outcome, err := s.ledger.WideEnd(ctx, o.Hold, o.ID, false, request, s.config.Now())
	if err != nil {
		return *o, err
	}
	if outcome == stock.OutcomeApplied {
		s.steps.FreeLegs(ctx, o)
	}
	after, err := s.Get(ctx, o.ID)
	switch {
	case err != nil || after.State == Cancelled:
		return after, err
	case outcome.WideCode() == stock.CodeBusy:
		return after, ErrBusy
	}
	return after, steps.Illegal(after.State, steps.EventCancel)
}

// Leave cancels an order whose buyer has abandoned the payment, and releases its seats. It voids the payment at the
// provider first, so that the buyer cannot pay for released seats. The state of the returned order is:
//
//   - cancelled, or expired if its hold had expired;
//   - paid or issued if the payment succeeded first, in which case nothing is cancelled;
//   - stuck if the provider did not confirm the void. The workers keep polling it until the order ends.
//
// For an order without an open payment attempt, Leave behaves like Cancel.
func (s *Service) Leave(ctx context.Context, id uuid.UUID, request stock.Request) (ledger.Order, error) {
	o, err := s.Get(ctx, id)
	if err != nil {
		return o, err
	}
	if state := o.State; state == Paying || state == Stuck {
		if err := s.checkHalt(ctx); err != nil {
			return o, err
		}
		if err := s.steps.StopPayments(ctx, &o); err != nil {
			return o, err
		}
		if o, err = s.Get(ctx, id); err != nil {
			return o, err
		}
	}
	switch o.State {
	case Paid, Issued, Stuck:
		return o, nil
	case Paying:
		return o, ErrBusy // another attempt has begun
	}
	return s.Cancel(ctx, id, request)
}
