package api

import (
	"context"
	"math"
	"slices"
	"strconv"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// codeTerms are what a sale code is good for, in requests and answers.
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
	Percent int32    `json:"percent,omitempty"`
	Amount  amount   `json:"amount,omitempty"`
	Types   []string `json:"types,omitempty"`
}

// codeTerms names what stored terms have as numbers.
func (ev *event) codeTerms(t *ledger.CodeTerms) codeTerms {
	doc := codeTerms{Uses: &t.Uses, PerBuyer: t.PerBuyer, From: t.From, Until: t.Until, Presale: t.Presale,
		Places: int32(t.Places), Types: ev.withoutTypes(^t.Types).typeNames()}
	for _, a := range ev.node().AllAllocations() {
		if t.Allocations&a.No.Mask() != 0 {
			doc.Allocations = append(doc.Allocations, a.Name)
		}
	}
	d := t.Discount
	if types := ev.withoutTypes(^d.Types).typeNames(); d != (stock.Discount{}) && (d.Types == 0 || len(types) > 0) {
		doc.Discount = &codeDiscount{Percent: int32(d.Percent), Types: types}
		if d.Amount > 0 {
			doc.Discount.Amount = amount(strconv.FormatInt(d.Amount, 10))
		}
	}
	return doc
}

// readCodeTerms checks the terms of a new batch against the event.
func (s *server) readCodeTerms(b *codeTerms, ev *event, f *faults) ledger.CodeTerms {
	t := ledger.CodeTerms{Uses: valueOr(b.Uses, 1), PerBuyer: b.PerBuyer, From: b.From.UTC(), Until: b.Until.UTC(),
		Presale: b.Presale, Places: uint8(b.Places), Allocations: b.allocations(ev, f),
		Types: ev.typeMask(b.Types, "/terms/types", f)}
	if wrong := ev.withoutTypes(^t.Types | ev.typesOf(node.AccessCode)).typeNames(); len(wrong) > 0 {
		f.add("/terms/types", "Codes open ticket types whose access is code. Change the access of %q first.", wrong)
	}
	if b.Discount != nil {
		t.Discount = b.Discount.read(ev, f)
		*f = append(*f, s.belowMinimum(ev, &t, "/terms/discount")...)
	}
	s.checkCodeLimits(b, ev, f)
	b.checkTimes(ev, s.Now(), f)
	if len(b.Allocations)+len(b.Types) == 0 && !b.Presale && b.Places == 0 && b.Discount == nil {
		f.add("/terms", "Say what the codes are good for: allocations, types, discount, presale or places.")
	}
	return t
}

// belowMinimum returns an error for each ticket that a code would make cheaper than the providers' minimum payment.
func (s *server) belowMinimum(ev *event, t *ledger.CodeTerms, pointer string) (f faults) {
	s.checkLeast(ev.withoutTypes(ev.hiddenTypes()&^t.Types).lowered(t.Discount), pointer, &f)
	return f
}

// checkDiscounts rejects a change of prices or access after which a valid code would make an order that cannot be paid.
func (s *server) checkDiscounts(ctx context.Context, ev, next *event) error {
	minimum, _ := s.Orders.LeastPayment(ev.Currency)
	if minimum == 0 || slices.Equal(ev.Tiers, next.Tiers) && slices.Equal(ev.TypeAccess, next.TypeAccess) {
		return nil
	}
	batches, err := s.Node.CodeBatches(ctx, ev.Number, "")
	if err != nil {
		return err
	}
	var f faults
	for _, b := range batches {
		if b.Revoked == b.Count || !b.Terms.Until.IsZero() && !s.Now().Before(b.Terms.Until) {
			continue
		}
		before := s.belowMinimum(ev, &b.Terms, "/prices")
		for _, wrong := range s.belowMinimum(next, &b.Terms, "/prices") {
			if !slices.Contains(before, wrong) {
				f.add(wrong.Pointer, "With the codes of the batch %q: %s Or revoke the batch.", b.Name, wrong.Detail)
			}
		}
	}
	if len(f) > 0 {
		return invalid(f...)
	}
	return nil
}

func (s *server) checkCodeLimits(b *codeTerms, ev *event, f *faults) {
	if uses := valueOr(b.Uses, 1); uses < 0 || uses > limitMax {
		f.add("/terms/uses", "0 to %d; 0 is no limit.", limitMax)
	}
	if b.PerBuyer < 0 || b.PerBuyer > limitMax {
		f.add("/terms/per_buyer", "0 to %d; 0 is no limit.", limitMax)
	}
	if b.PerBuyer > 0 && ev.Room == "" && s.Accounts == nil {
		f.add("/terms/per_buyer", "Without a room or accounts nothing tells buyers apart. Give each buyer a code.")
	}
	if b.Places < 0 || b.Places > math.MaxUint8 {
		f.add("/terms/places", "0 to %d.", math.MaxUint8)
	}
	if b.Places > 0 && ev.Room == "" {
		f.add("/terms/places", "The event has no waiting room, so there is no line. Leave it out.")
	}
}

func (b *codeTerms) checkTimes(ev *event, now time.Time, f *faults) {
	switch {
	case b.Until.IsZero():
	case !b.Until.After(now):
		f.add("/terms/valid_until", "%s is in the past. Check the year.", ev.clock(b.Until))
	case !b.Until.After(b.From):
		f.add("/terms/valid_until", "Choose a time after valid_from, %s.", ev.clock(b.From))
	case !b.Until.After(ev.OpensAt) && !b.Presale:
		f.add("/terms/valid_until", "The codes would end before the sale opens, %s. Choose a later time, or set presale.",
			ev.clock(ev.OpensAt))
	}
	if ev.node().SalesOver(b.From) {
		f.add("/terms/valid_from", "Choose a time before the sale ends, %s.", ev.clock(ev.node().SaleEnds()))
	}
}

func (b *codeTerms) allocations(ev *event, f *faults) (mask uint64) {
	for i, name := range b.Allocations {
		pointer := "/terms/allocations/" + strconv.Itoa(i)
		switch a, found := ev.allocation(name); {
		case !found:
			f.add(pointer, "%s", ev.noAllocation(name))
		case a.Access != node.AccessCode:
			f.add(pointer, "Codes open allocations whose access is code. Change the access of %q first.", name)
		default:
			mask |= a.No.Mask()
		}
	}
	return mask
}

func (ev *event) typeMask(names []string, pointer string, f *faults) (mask uint32) {
	for i, name := range names {
		if typ := indexText(ev.Types, name); typ >= 0 {
			mask |= 1 << typ
		} else {
			f.add(pointer+"/"+strconv.Itoa(i), "There is no ticket type %q; there are %q.", name, ev.Types)
		}
	}
	return mask
}

func (b *codeDiscount) read(ev *event, f *faults) stock.Discount {
	const at = "/terms/discount"
	off, wrong := b.Amount.minor(ev.Currency)
	switch {
	case wrong != "":
		f.add(at+"/amount", "%s", wrong)
	case (b.Percent == 0) == (off == 0):
		f.add(at, "Send either percent or amount, above 0.")
	case b.Percent < 0 || b.Percent > 100:
		f.add(at+"/percent", "1 to 100.")
	default:
		return stock.Discount{Percent: uint8(b.Percent), Amount: off, Types: ev.typeMask(b.Types, at+"/types", f)}
	}
	return stock.Discount{}
}
