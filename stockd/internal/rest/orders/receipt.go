package orders

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/ticket/paper"
)

// DocumentDoc is the JSON form of an invoice or a credit note.
type DocumentDoc struct {
	Kind     string   `json:"kind"`
	Number   string   `json:"number"`
	Currency string   `json:"currency"`
	Net      int64    `json:"net"`
	Tax      int64    `json:"tax"`
	Total    int64    `json:"total"`
	Issuer   string   `json:"issuer"`
	At       string   `json:"at"`
	Refund   string   `json:"refund,omitempty"`
	Seats    []string `json:"seats,omitempty"`
	// ChargedBack marks the credit note of a lost dispute, which has no refund.
	ChargedBack bool `json:"charged_back,omitempty"`
	RecipientDoc
	Discount int64    `json:"discount,omitempty"` // net, and already deducted from Net
	Taxes    []TaxDoc `json:"taxes,omitempty"`
}

type receiptLineDoc struct {
	Seat string `json:"seat"`
	SKU  string `json:"sku,omitempty"`
	rest.SeatNamesDoc
	Type  string `json:"type"`
	Face  int64  `json:"face"`
	Fee   int64  `json:"fee"`
	Tax   int64  `json:"tax"`
	State string `json:"state"`
	rest.RatesDoc
	List *listPriceDoc `json:"list_price,omitempty"`
}

// ReceiptDoc is the response with an order's invoices and credit notes.
type ReceiptDoc struct {
	Order     string           `json:"order"`
	Event     string           `json:"event"`
	State     string           `json:"state"`
	Currency  string           `json:"currency"`
	Lines     []receiptLineDoc `json:"lines"`
	Net       int64            `json:"net"`
	Tax       int64            `json:"tax"`
	Total     int64            `json:"total"`
	GivenBack int64            `json:"given_back"`
	Documents []DocumentDoc    `json:"documents"`
	Page      string           `json:"page"`
	PDF       string           `json:"pdf"`
}

// invoiceNumber formats the number of an invoice or credit note, such as HOUSE-000042.
func invoiceNumber(i *ledger.Invoice) string {
	return fmt.Sprintf("%s-%06d", strings.ToUpper(i.Series), i.Number)
}

// receipt is an order with its refunds, invoices and credit notes.
type receipt struct {
	*ledger.Order
	ev        *rest.Event
	refunds   []ledger.Refund
	invoices  []ledger.Invoice
	recipient RecipientDoc
	taxes     []order.LineTax
	seller    string // the name in the seller's profile
}

func (s *Server) receipt(r *http.Request) (c receipt, err error) {
	if c.Order, c.ev, _, err = s.Order(r, rest.ScopeSupport); err != nil {
		return c, err
	}
	profile, err := s.Sellers.Lookup(r.Context(), c.ev.Organiser)
	if err != nil {
		return c, err
	}
	c.seller = profile.Name
	if c.refunds, err = s.refundsOf(r.Context(), c.Order); err != nil {
		return c, err
	}
	if c.invoices, err = s.Orders.Invoices(r.Context(), c.ID); err != nil || s.invoicing == nil {
		return c, err
	}
	// The recipient is read after the invoice is issued, when it can no longer change.
	if c.recipient, err = s.recipientOf(r.Context(), c.ID); err != nil {
		return c, err
	}
	c.taxes, err = s.invoicing.LineTaxes(r.Context(), c.ID)
	return c, err
}

// GetReceipt handles GET /v1/orders/{id}/receipt.
func (s *Server) GetReceipt(w http.ResponseWriter, r *http.Request) error {
	o, err := s.receipt(r)
	if err != nil {
		return err
	}
	ev := o.ev
	at := "/v1/orders/" + rest.PrefixOrder + o.ID.String() + "/receipt"
	doc := ReceiptDoc{Order: rest.PrefixOrder + o.ID.String(), Event: rest.PrefixEvent + ev.ID.String(),
		State: o.State.String(), Currency: o.Currency, Lines: []receiptLineDoc{}, Total: o.Total,
		Documents: []DocumentDoc{}, Page: at + ".html", PDF: at + ".pdf"}
	for _, l := range o.Lines {
		seat := l.Seat
		doc.Lines = append(doc.Lines, receiptLineDoc{ev.SeatLabel(seat), ev.SKU(seat), ev.SeatNames(seat),
			rest.NameAt(ev.Types, l.Type), l.Face, l.Fee, l.Tax, cmp.Or(lineState(l, o.refunds), "live"),
			rest.NewRatesDoc(l.Rates), listPriceOf(l)})
		doc.Net, doc.Tax = doc.Net+l.Face+l.Fee, doc.Tax+l.Tax
	}
	for i := range o.invoices {
		n := &o.invoices[i]
		one := DocumentDoc{Kind: n.Kind, Number: invoiceNumber(n), Currency: n.Currency, Net: n.Net, Tax: n.Tax,
			Total: n.Net + n.Tax, Issuer: n.Issuer, At: rest.FormatTime(n.At), RecipientDoc: o.recipient,
			Discount: o.discountOf(n)}
		for _, t := range o.taxesOf(n) {
			one.Taxes = append(one.Taxes, TaxDoc{json.Number(t.Rate.String()), t.Net, t.Tax})
		}
		if n.Kind == kindCreditNote {
			if one.ChargedBack = lineState(ledger.Line{Refund: n.Refund}, o.refunds) == "charged_back"; !one.ChargedBack {
				one.Refund = rest.PrefixRefund + n.Refund.String()
			}
			for _, seat := range n.Seats {
				one.Seats = append(one.Seats, ev.SeatLabel(seat))
			}
			doc.GivenBack += one.Total
		}
		doc.Documents = append(doc.Documents, one)
	}
	return rest.WriteJSON(w, http.StatusOK, doc)
}

// kindCreditNote is the kind of a DocumentDoc that records a refund.
const kindCreditNote = "credit_note"

// PrintReceipt handles GET /v1/orders/{id}/receipt.html.
func (s *Server) PrintReceipt(w http.ResponseWriter, r *http.Request) error {
	return s.printReceipt(w, r, "html")
}

// GetReceiptPDF handles GET /v1/orders/{id}/receipt.pdf.
func (s *Server) GetReceiptPDF(w http.ResponseWriter, r *http.Request) error {
	return s.printReceipt(w, r, "pdf")
}

func (s *Server) printReceipt(w http.ResponseWriter, r *http.Request, form string) error {
	o, err := s.receipt(r)
	if err != nil {
		return err
	}
	p, err := rest.ParsePrintOptions(r)
	if err != nil {
		return err
	}
	var single *ledger.Invoice
	created := s.Now()
	if number := r.URL.Query().Get("document"); number != "" {
		i := slices.IndexFunc(o.invoices, func(n ledger.Invoice) bool { return strings.EqualFold(invoiceNumber(&n), number) })
		if i < 0 {
			return problem.New(problem.NotFound, "The order has no invoice or credit note with this number.")
		}
		single, created = &o.invoices[i], o.invoices[i].At
	}
	doc := o.paper(p, s.ProviderTitles, single)
	doc.PDFAt = "/v1/orders/" + rest.PrefixOrder + o.ID.String() + "/receipt.pdf" + p.Format
	if form == "pdf" {
		body, err := doc.PDF(created)
		return rest.WriteDocument(w, "application/pdf", "receipt.pdf", body, err)
	}
	body, err := doc.HTML()
	return rest.WriteDocument(w, "text/html; charset=utf-8", "", body, err)
}

// paidWith returns the translated description of how an order was paid, or "" if no payment was captured.
func paidWith(o *ledger.Order, as rest.PrintOptions, titles map[string]string) string {
	for _, p := range o.Payments {
		if p.State == "captured" || p.State == "refunded" {
			if p.Provider == order.Desk {
				return as.Text("paid." + order.DeskMethod(&p))
			}
			if p.Provider == steps.Free {
				return as.Text("paid.free")
			}
			if key := "paid.with." + p.Provider; paper.Texts[as.Lang][key] != nil { // a generic name, which is translated
				return as.Text(key)
			}
			return as.Text("paid.with", "provider", cmp.Or(titles[p.Provider], p.Provider))
		}
	}
	return ""
}

// printedCorrection returns a credit note's reference to the order's invoice.
func (o receipt) printedCorrection(p rest.PrintOptions) string {
	for i := range o.invoices {
		if n := &o.invoices[i]; n.Kind != kindCreditNote {
			return p.Text("corrects", "number", invoiceNumber(n), "date", p.Lang.Date(o.ev.PrintedTime(n.At, p)))
		}
	}
	return ""
}

// paper returns the printable form of the receipt. If single is not nil, it has only that document and its lines, and
// nothing that a later refund changes.
func (o receipt) paper(p rest.PrintOptions, titles map[string]string, single *ledger.Invoice) *paper.Receipt {
	ev := o.ev
	amount := func(minor int64) string { return p.Lang.Money(minor, o.Currency) }
	doc := &paper.Receipt{Order: rest.OrderNumber(o.ID), Event: ev.Name, Venue: ev.Venue, When: ev.PrintedDate(p),
		Language: p.Lang, Goods: ev.Settings.Goods,
		State: o.State.String(), Total: amount(o.Total), Paid: paidWith(o.Order, p, titles), Currency: o.Currency}
	var net, tax, credited int64
	for _, l := range o.Lines {
		if single != nil && !hasLine(single, l.Seat) {
			continue
		}
		net, tax = net+l.Face+l.Fee, tax+l.Tax
		line := paper.ReceiptLine{Place: ev.PrintedSeat(l.Seat).Line(p.Lang),
			Type: paper.TypeName(p.Lang, rest.NameAt(ev.Types, l.Type)),
			Face: amount(l.Face), Fee: amount(l.Fee), Tax: amount(l.Tax), Total: amount(l.Face + l.Fee + l.Tax),
			Details: o.printedLineDetails(l, p)}
		if doc.Goods {
			line.Type = ""
		}
		if state := lineState(l, o.refunds); state != "" && single == nil {
			line.Note = p.Text("line." + state)
		}
		doc.Lines = append(doc.Lines, line)
	}
	for i := range o.invoices {
		n := &o.invoices[i]
		if single != nil && n != single {
			continue
		}
		doc.Seller = cmp.Or(doc.Seller, n.Issuer)
		one := paper.Document{Title: p.Text("invoice"), Number: invoiceNumber(n),
			At: p.Lang.Date(ev.PrintedTime(n.At, p)), Issuer: n.Issuer, Net: amount(n.Net),
			Tax: amount(n.Tax), Total: amount(n.Net + n.Tax), Details: o.printedDetails(n, p)}
		if n.Kind == kindCreditNote {
			one.Title, credited = p.Text("credit_note"), credited+n.Net+n.Tax
			one.Corrects = o.printedCorrection(p)
			places := make([]string, 0, len(n.Seats))
			for _, seat := range n.Seats {
				places = append(places, ev.PrintedSeat(seat).Line(p.Lang))
			}
			one.For = strings.Join(places, "\n")
		}
		doc.Documents = append(doc.Documents, one)
	}
	doc.Net, doc.Tax = amount(net), amount(tax)
	if single == nil { // a profile can change, but an issued document must not
		doc.Seller = cmp.Or(doc.Seller, o.seller)
	}
	if single != nil {
		doc.Single, doc.Total, doc.Paid = true, amount(net+tax), ""
	} else if credited > 0 {
		doc.Back = amount(credited)
	}
	return doc
}
