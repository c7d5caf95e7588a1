package events

import (
	"context"
	"math"
	"slices"
	"strconv"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// codeTerms is the JSON form of a sale code's limits and benefits, in requests and responses.
type codeTerms struct {
	Uses        *int32        `json:"uses,omitempty"`
	PerBuyer    int32         `json:"per_buyer,omitempty"`
	From        time.Time     `json:"valid_from,omitzero"`
	Until       time.Time     `json:"valid_until,omitzero"`
	Allocations []string      `json:"allocations,omitempty"`
	Types       []string      `json:"types,omitempty"`
	Presale     bool          `json:"presale,omitempty"`
	Places      int32         `json:"places,omitempty"`
	Discount    *codeDiscount `json:"discount,omitempty"`
}

type codeDiscount struct {
	Percent int32       `json:"percent,omitempty"`
	Amount  rest.Amount `json:"amount,omitempty"`
	Types   []string    `json:"types,omitempty"`
}

// newCodeTerms converts stored terms to their JSON form, replacing bit masks with names.
func newCodeTerms(ev *rest.Event, t *ledger.CodeTerms) codeTerms {
	doc := codeTerms{Uses: &t.Uses, PerBuyer: t.PerBuyer, From: t.From, Until: t.Until, Presale: t.Presale,
		Places: int32(t.Places), Types: ev.WithoutTypes(^t.Types).TypeNames()}
	for _, a := range ev.NodeEvent().AllAllocations() {
		if t.Allocations&a.No.Mask() != 0 {
			doc.Allocations = append(doc.Allocations, a.Name)
		}
	}
	d := t.Discount
	if types := ev.WithoutTypes(^d.Types).TypeNames(); d != (stock.Discount{}) && (d.Types == 0 || len(types) > 0) {
		doc.Discount = &codeDiscount{Percent: int32(d.Percent), Types: types}
		if d.Amount > 0 {
			doc.Discount.Amount = rest.Amount(strconv.FormatInt(d.Amount, 10))
		}
	}
	return doc
}

// readCodeTerms validates the terms of a new batch against the event, and converts them to their stored form.
func (s *Server) readCodeTerms(b *codeTerms, ev *rest.Event, f *problem.FieldErrors) ledger.CodeTerms {
	t := ledger.CodeTerms{Uses: rest.ValueOr(b.Uses, 1), PerBuyer: b.PerBuyer, From: b.From.UTC(), Until: b.Until.UTC(),
		Presale: b.Presale, Places: uint8(b.Places), Allocations: b.allocations(ev, f),
		Types: typeMask(ev, b.Types, "/terms/types", f)}
	if wrong := ev.WithoutTypes(^t.Types | ev.TypesWithAccess(node.AccessCode)).TypeNames(); len(wrong) > 0 {
		f.Add("/terms/types", "Codes open ticket types whose access is code. Change the access of %q first.", wrong)
	}
	if b.Discount != nil {
		t.Discount = b.Discount.read(ev, f)
		*f = append(*f, s.belowMinimum(ev, &t, "/terms/discount")...)
	}
	s.checkCodeLimits(b, ev, f)
	b.checkTimes(ev, s.Now(), f)
	if len(b.Allocations)+len(b.Types) == 0 && !b.Presale && b.Places == 0 && b.Discount == nil {
		f.Add("/terms", "Set at least one of allocations, types, discount, presale or places.")
	}
	return t
}

// belowMinimum returns an error for each ticket that a code would make cheaper than the providers' minimum payment.
func (s *Server) belowMinimum(ev *rest.Event, t *ledger.CodeTerms, pointer string) (f problem.FieldErrors) {
	s.checkMinimum(ev.WithoutTypes(ev.HiddenTypes()&^t.Types).WithDiscount(t.Discount), pointer, &f)
	return f
}

// checkDiscounts rejects a change to an event's prices or ticket type access if a valid sale code would then discount a
// ticket below the payment providers' minimum amount.
func (s *Server) checkDiscounts(ctx context.Context, ev, next *rest.Event) error {
	minimum, _ := s.Orders.LeastPayment(ev.Currency)
	if minimum == 0 || slices.Equal(ev.Tiers, next.Tiers) && slices.Equal(ev.TypeAccess, next.TypeAccess) {
		return nil
	}
	batches, err := s.Node.CodeBatches(ctx, ev.Number, "")
	if err != nil {
		return err
	}
	var f problem.FieldErrors
	for _, b := range batches {
		if b.Revoked == b.Count || !b.Terms.Until.IsZero() && !s.Now().Before(b.Terms.Until) {
			continue
		}
		before := s.belowMinimum(ev, &b.Terms, "/prices")
		for _, wrong := range s.belowMinimum(next, &b.Terms, "/prices") {
			if !slices.Contains(before, wrong) {
				f.Add(wrong.Pointer, "With the codes of the batch %q: %s Or revoke the batch.", b.Name, wrong.Detail)
			}
		}
	}
	if len(f) > 0 {
		return problem.Validation(f...)
	}
	return nil
}

func (s *Server) checkCodeLimits(b *codeTerms, ev *rest.Event, f *problem.FieldErrors) {
	if uses := rest.ValueOr(b.Uses, 1); uses < 0 || uses > limitMax {
		f.Add("/terms/uses", "Must be 0 to %d; 0 is no limit.", limitMax)
	}
	if b.PerBuyer < 0 || b.PerBuyer > limitMax {
		f.Add("/terms/per_buyer", "Must be 0 to %d; 0 is no limit.", limitMax)
	}
	if b.PerBuyer > 0 && ev.Room == "" && s.Accounts == nil {
		f.Add("/terms/per_buyer", "Buyers cannot be identified without a room or accounts. Give each buyer a code.")
	}
	if b.Places < 0 || b.Places > math.MaxUint8 {
		f.Add("/terms/places", "Must be 0 to %d.", math.MaxUint8)
	}
	if b.Places > 0 && ev.Room == "" {
		f.Add("/terms/places", "The event has no waiting room, so there is no queue to skip. Omit places.")
	}
}

func (b *codeTerms) checkTimes(ev *rest.Event, now time.Time, f *problem.FieldErrors) {
	switch {
	case b.Until.IsZero():
	case !b.Until.After(now):
		f.Add("/terms/valid_until", "%s is in the past. Check the year.", ev.FormatLocal(b.Until))
	case !b.Until.After(b.From):
		f.Add("/terms/valid_until", "Choose a time after valid_from, %s.", ev.FormatLocal(b.From))
	case !b.Until.After(ev.OpensAt) && !b.Presale:
		f.Add("/terms/valid_until", "The codes would expire before the sale opens, %s. Choose a later time, or set presale.",
			ev.FormatLocal(ev.OpensAt))
	}
	if ev.NodeEvent().SalesOver(b.From) {
		f.Add("/terms/valid_from", "Choose a time before the sale ends, %s.", ev.FormatLocal(ev.NodeEvent().SaleEnds()))
	}
}

func (b *codeTerms) allocations(ev *rest.Event, f *problem.FieldErrors) (mask uint64) {
	for i, name := range b.Allocations {
		pointer := "/terms/allocations/" + strconv.Itoa(i)
		switch a, found := ev.FindAllocation(name); {
		case !found:
			f.Add(pointer, "%s", ev.UnknownAllocation(name))
		case a.Access != node.AccessCode:
			f.Add(pointer, "Codes open allocations whose access is code. Change the access of %q first.", name)
		default:
			mask |= a.No.Mask()
		}
	}
	return mask
}

func typeMask(ev *rest.Event, names []string, pointer string, f *problem.FieldErrors) (mask uint32) {
	for i, name := range names {
		if typ := rest.IndexText(ev.Types, name); typ >= 0 {
			mask |= 1 << typ
		} else {
			f.Add(pointer+"/"+strconv.Itoa(i), "There is no ticket type %q; there are %q.", name, ev.Types)
		}
	}
	return mask
}

func (b *codeDiscount) read(ev *rest.Event, f *problem.FieldErrors) stock.Discount {
	const at = "/terms/discount"
	off, wrong := b.Amount.MinorUnits(ev.Currency)
	switch {
	case wrong != "":
		f.Add(at+"/amount", "%s", wrong)
	case (b.Percent == 0) == (off == 0):
		f.Add(at, "Send either percent or amount, above 0.")
	case b.Percent < 0 || b.Percent > 100:
		f.Add(at+"/percent", "Must be 1 to 100.")
	default:
		return stock.Discount{Percent: uint8(b.Percent), Amount: off, Types: typeMask(ev, b.Types, at+"/types", f)}
	}
	return stock.Discount{}
}
