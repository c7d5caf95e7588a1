package orders

import (
	"encoding/json"
	"slices"
	"strings"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/ticket/paper"
)

// TaxDoc is the part of an invoice or credit note that has one tax rate.
type TaxDoc struct {
	Rate json.Number `json:"tax_rate,omitempty"` // a percentage; missing for lines that have only a tax amount
	Net  int64       `json:"net"`
	Tax  int64       `json:"tax"`
}

type listPriceDoc struct {
	Face int64 `json:"face"`
	Fee  int64 `json:"fee"`
	Tax  int64 `json:"tax"`
}

// listPriceOf returns a line's price before its discount, or nil if none is recorded.
func listPriceOf(l ledger.Line) *listPriceDoc {
	if l.ListPrice == (stock.ListPrice{}) {
		return nil
	}
	return &listPriceDoc{l.ListFace, l.ListFee, l.ListTax}
}

// hasLine reports whether an invoice or credit note covers the line of a seat.
func hasLine(n *ledger.Invoice, seat stock.SeatID) bool {
	return n.Kind != kindCreditNote || slices.Contains(n.Seats, seat)
}

// discountOf returns the net discount of a document.
func (o receipt) discountOf(n *ledger.Invoice) (discount int64) {
	for _, l := range o.Lines {
		if list := listPriceOf(l); list != nil && hasLine(n, l.Seat) {
			discount += list.Face + list.Fee - l.Face - l.Fee
		}
	}
	return discount
}

// taxesOf returns a document's sums by rate, in the order of o.taxes. There are none if no line has a rate.
func (o receipt) taxesOf(n *ledger.Invoice) (sums []order.LineTax) {
	for _, t := range o.taxes {
		if !hasLine(n, t.Seat) {
			continue
		}
		if len(sums) == 0 || sums[len(sums)-1].Rate != t.Rate {
			sums = append(sums, order.LineTax{Rate: t.Rate})
		}
		sum := &sums[len(sums)-1]
		sum.Net, sum.Tax = sum.Net+t.Net, sum.Tax+t.Tax
	}
	if len(sums) == 0 || !sums[0].Rate.Valid {
		return nil
	}
	return sums
}

// printedLineDetails returns a line's discount and rates as one text, or "" if it has neither.
func (o receipt) printedLineDetails(l ledger.Line, p rest.PrintOptions) string {
	var parts []string
	if list := l.ListFace + l.ListFee + l.ListTax; list > 0 {
		parts = append(parts, p.Text("line.discount", "discount", p.Lang.Money(list-l.Face-l.Fee-l.Tax, o.Currency),
			"list", p.Lang.Money(list, o.Currency)))
	}
	if l.Rated() {
		parts = append(parts, p.Text("line.rate", "rate", p.Lang.Percent(l.TaxRate.Thousandths)))
	}
	if l.Fee > 0 && l.FeeTaxRate != l.TaxRate {
		parts = append(parts, p.Text("line.fee_rate", "rate", p.Lang.Percent(l.FeeTaxRate.Thousandths)))
	}
	return strings.Join(parts, " · ")
}

// printedDetails returns the recipient, discount and rates of a document.
func (o receipt) printedDetails(n *ledger.Invoice, p rest.PrintOptions) *paper.DocumentDetails {
	amount := func(minor int64) string { return p.Lang.Money(minor, o.Currency) }
	var doc paper.DocumentDetails
	if b := o.recipient.Billing; b != nil {
		lines := []string{b.Name, b.Address, b.Country}
		if b.VATID != "" {
			lines = append(lines, p.Text("vat_id", "id", b.VATID))
		}
		doc.Recipient = strings.Join(slices.DeleteFunc(lines, func(s string) bool { return s == "" }), "\n")
	} else if o.recipient.Unavailable != "" {
		doc.Recipient = p.Text("recipient.unavailable")
	}
	if discount := o.discountOf(n); discount != 0 {
		doc.List, doc.Discount = amount(n.Net+discount), amount(-discount)
	}
	for _, t := range o.taxesOf(n) {
		label := p.Text("tax.unrated", "net", amount(t.Net))
		if t.Rate.Valid {
			label = p.Text("tax.rated", "rate", p.Lang.Percent(t.Rate.Thousandths), "net", amount(t.Net))
		}
		doc.Taxes = append(doc.Taxes, paper.Sum{Label: label, Amount: amount(t.Tax)})
	}
	return &doc
}
