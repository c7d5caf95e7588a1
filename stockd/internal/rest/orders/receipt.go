package api

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/ticket/paper"
)

type documentDoc struct {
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
}

type receiptLineDoc struct {
	Seat string `json:"seat"`
	placeDoc
	Type  string `json:"type"`
	Face  int64  `json:"face"`
	Fee   int64  `json:"fee"`
	Tax   int64  `json:"tax"`
	State string `json:"state"`
}

type receiptDoc struct {
	Order     string           `json:"order"`
	Event     string           `json:"event"`
	State     string           `json:"state"`
	Currency  string           `json:"currency"`
	Lines     []receiptLineDoc `json:"lines"`
	Net       int64            `json:"net"`
	Tax       int64            `json:"tax"`
	Total     int64            `json:"total"`
	GivenBack int64            `json:"given_back"`
	Documents []documentDoc    `json:"documents"`
	Page      string           `json:"page"`
	PDF       string           `json:"pdf"`
}

// invoiceNumber is a document's number as people write it.
func invoiceNumber(i *ledger.Invoice) string {
	return fmt.Sprintf("%s-%06d", strings.ToUpper(i.Series), i.Number)
}

// receipt is an order with its refunds and documents.
type receipt struct {
	*ledger.Order
	ev       *event
	refunds  []ledger.Refund
	invoices []ledger.Invoice
}

func (s *server) receipt(r *http.Request) (c receipt, err error) {
	if c.Order, c.ev, _, err = s.order(r, scopeSupport); err != nil {
		return c, err
	}
	if c.refunds, err = s.refundsOf(r.Context(), c.Order); err != nil {
		return c, err
	}
	c.invoices, err = s.Orders.Invoices(r.Context(), c.ID)
	return c, err
}

func (s *server) getReceipt(w http.ResponseWriter, r *http.Request) error {
	o, err := s.receipt(r)
	if err != nil {
		return err
	}
	ev := o.ev
	at := "/v1/orders/" + prefixOrder + o.ID.String() + "/receipt"
	doc := receiptDoc{Order: prefixOrder + o.ID.String(), Event: prefixEvent + ev.ID.String(),
		State: o.State.String(), Currency: o.Currency, Lines: []receiptLineDoc{}, Total: o.Total,
		Documents: []documentDoc{}, Page: at + ".html", PDF: at + ".pdf"}
	for _, l := range o.Lines {
		seat := l.Seat
		doc.Lines = append(doc.Lines, receiptLineDoc{ev.label(seat), ev.called(seat), nameAt(ev.Types, l.Type),
			l.Face, l.Fee, l.Tax, cmp.Or(ended(l, o.refunds), "live")})
		doc.Net, doc.Tax = doc.Net+l.Face+l.Fee, doc.Tax+l.Tax
	}
	for i := range o.invoices {
		n := &o.invoices[i]
		one := documentDoc{Kind: n.Kind, Number: invoiceNumber(n), Currency: n.Currency, Net: n.Net, Tax: n.Tax,
			Total: n.Net + n.Tax, Issuer: n.Issuer, At: stamp(n.At)}
		if n.Kind == kindCreditNote {
			if one.ChargedBack = ended(ledger.Line{Refund: n.Refund}, o.refunds) == "charged_back"; !one.ChargedBack {
				one.Refund = prefixRefund + n.Refund.String()
			}
			for _, seat := range n.Seats {
				one.Seats = append(one.Seats, ev.label(seat))
			}
			doc.GivenBack += one.Total
		}
		doc.Documents = append(doc.Documents, one)
	}
	return answer(w, http.StatusOK, doc)
}

const kindCreditNote = "credit_note"

func (s *server) getReceiptPage(w http.ResponseWriter, r *http.Request) error {
	return s.printReceipt(w, r, "html")
}

func (s *server) getReceiptPDF(w http.ResponseWriter, r *http.Request) error {
	return s.printReceipt(w, r, "pdf")
}

func (s *server) printReceipt(w http.ResponseWriter, r *http.Request, form string) error {
	o, err := s.receipt(r)
	if err != nil {
		return err
	}
	p, err := printingOf(r)
	if err != nil {
		return err
	}
	doc := o.paper(p, s.ProviderTitles)
	doc.PDFAt = "/v1/orders/" + prefixOrder + o.ID.String() + "/receipt.pdf" + p.as
	if form == "pdf" {
		body, err := doc.PDF(s.Now())
		return document(w, "application/pdf", "receipt.pdf", body, err)
	}
	body, err := doc.HTML()
	return document(w, "text/html; charset=utf-8", "", body, err)
}

// paidWith names the provider whose payment was taken; free orders have none.
func paidWith(o *ledger.Order, as printing, titles map[string]string) string {
	for _, p := range o.Payments {
		if p.State == "captured" || p.State == "refunded" {
			if p.Provider == order.Desk {
				return as.text("paid." + order.DeskMethod(&p))
			}
			if key := "paid.with." + p.Provider; paper.Texts[as.lang][key] != nil { // a title that is no brand name
				return as.text(key)
			}
			return as.text("paid.with", "provider", cmp.Or(titles[p.Provider], p.Provider))
		}
	}
	return ""
}

// paper is the receipt to print.
func (o receipt) paper(p printing, titles map[string]string) *paper.Receipt {
	ev := o.ev
	amount := func(minor int64) string { return p.lang.Money(minor, o.Currency) }
	doc := &paper.Receipt{Order: orderNumber(o.ID), Event: ev.Name, Venue: ev.Venue, When: ev.when(p), Language: p.lang,
		State: o.State.String(), Total: amount(o.Total), Paid: paidWith(o.Order, p, titles), Currency: o.Currency}
	var net, tax, back int64
	for _, l := range o.Lines {
		net, tax = net+l.Face+l.Fee, tax+l.Tax
		line := paper.ReceiptLine{Place: ev.place(l.Seat).Line(p.lang),
			Type: paper.TypeName(p.lang, nameAt(ev.Types, l.Type)),
			Face: amount(l.Face), Fee: amount(l.Fee), Tax: amount(l.Tax), Total: amount(l.Face + l.Fee + l.Tax)}
		if state := ended(l, o.refunds); state != "" {
			line.Note = p.text("line." + state)
		}
		doc.Lines = append(doc.Lines, line)
	}
	for i := range o.invoices {
		n := &o.invoices[i]
		doc.Seller = cmp.Or(doc.Seller, n.Issuer)
		one := paper.Document{Title: p.text("invoice"), Number: invoiceNumber(n),
			At: p.lang.Date(ev.printedTime(n.At, p)), Issuer: n.Issuer, Net: amount(n.Net),
			Tax: amount(n.Tax), Total: amount(n.Net + n.Tax)}
		if n.Kind == kindCreditNote {
			one.Title, back = p.text("credit_note"), back+n.Net+n.Tax
			places := make([]string, 0, len(n.Seats))
			for _, seat := range n.Seats {
				places = append(places, ev.place(seat).Line(p.lang))
			}
			one.For = strings.Join(places, "\n")
		}
		doc.Documents = append(doc.Documents, one)
	}
	doc.Net, doc.Tax = amount(net), amount(tax)
	if back > 0 {
		doc.Back = amount(back)
	}
	return doc
}
