package boxoffice

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"ticketrush/stockd/contact"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

const (
	FoundMax      = 50
	searchTextMax = 300
)

// SearchBody is the body of an order search.
type SearchBody struct {
	Text  rest.Text `json:"text"`
	Event string    `json:"event,omitempty"`
}

type foundOrderDoc struct {
	ID     string `json:"id"`
	Number string `json:"number"`
	rest.EventSummary
	State     string        `json:"state"`
	Total     int64         `json:"total"`
	Currency  string        `json:"currency"`
	CreatedAt string        `json:"created_at"`
	Places    []string      `json:"places"`
	Buyer     rest.BuyerDoc `json:"buyer"`
	FoundBy   string        `json:"found_by"`
	order.Annotations
	PaymentReferences []string `json:"payment_references,omitempty"`
}

// FoundDoc is the response to an order search.
type FoundDoc struct {
	Orders []foundOrderDoc `json:"orders"`
	More   bool            `json:"more"`
}

// search is one order search. Its text is tried as an e-mail address, order number, invoice, payment, reference,
// metadata value, seat and name.
type search struct {
	*Server
	text       string        // normalized
	verbatim   string        // only trimmed, because references are stored exactly as sent
	events     []int32       // events whose orders are searched
	seatEvents []*rest.Event // events whose seats are searched
}

// FindOrders handles POST /v1/order-searches. It uses POST to keep the search text out of URLs.
func (s *Server) FindOrders(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireKey(r, rest.ScopeSupport)
	if err != nil {
		return err
	}
	var body SearchBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	q, err := s.newSearch(key, body)
	if err != nil {
		return err
	}
	doc, err := q.run(r.Context())
	if err != nil {
		return err
	}
	// Record in each event's audit log which orders were shown. Omit the search text: it is personal data, and the audit
	// log cannot be erased.
	shown := map[string][]string{}
	for _, o := range doc.Orders {
		shown[o.Event] = append(shown[o.Event], o.Number+" by "+o.FoundBy)
	}
	if len(shown) == 0 {
		shown["orders"] = []string{"nothing found"}
	}
	for subject, orders := range shown {
		s.Audit(r, key, "order.search", subject, strings.Join(orders, ", "))
	}
	return rest.WriteJSON(w, http.StatusOK, doc)
}

func (s *Server) newSearch(key rest.Key, body SearchBody) (*search, error) {
	q := &search{Server: s, text: contact.Clean(string(body.Text)),
		verbatim: strings.TrimSpace(string(body.Text))}
	if q.text == "" || rest.Text(q.text).Length() > searchTextMax {
		return nil, problem.InvalidField("/text",
			"Write an e-mail address, a name, an order number, a seat, a payment or a reference, in "+
				strconv.Itoa(searchTextMax)+" characters at most.")
	}
	if body.Event != "" {
		ev, ok := s.EventByName(body.Event)
		if !ok || !key.CoversEvent(ev) {
			return nil, problem.InvalidField("/event", "The API key has no such event. Name its slug or id, or leave it out.")
		}
		q.events, q.seatEvents = []int32{int32(ev.Number)}, []*rest.Event{ev}
		return q, nil
	}
	for _, e := range s.Node.Catalog().Events() {
		if ev := (*rest.Event)(e); key.CoversEvent(ev) {
			q.events = append(q.events, int32(ev.Number))
			if !e.Over(s.Now()) { // charts of past events are not in memory
				q.seatEvents = append(q.seatEvents, ev)
			}
		}
	}
	return q, nil
}

func (q *search) run(ctx context.Context) (doc FoundDoc, err error) {
	by := map[uuid.UUID]string{}
	for _, way := range []struct {
		name string
		find func(context.Context) ([]uuid.UUID, error)
	}{{"address", q.byAddress}, {"number", q.byNumber}, {"invoice", q.byInvoice}, {"payment", q.byPayment},
		{"reference", q.byReference}, {"metadata", q.byMetadata}, {"seat", q.bySeat}, {"name", q.byName}} {
		ids, err := way.find(ctx)
		if err != nil {
			return doc, err
		}
		for _, id := range ids {
			by[id] = cmp.Or(by[id], way.name)
		}
	}
	rows, err := q.Node.OrdersFound(ctx, slices.Collect(maps.Keys(by)), q.events, FoundMax+1)
	if err != nil {
		return doc, err
	}
	doc = FoundDoc{Orders: []foundOrderDoc{}, More: len(rows) > FoundMax}
	for _, o := range rows[:min(len(rows), FoundMax)] {
		ev, about := q.SummarizeEvent(o.Event)
		one := foundOrderDoc{ID: rest.PrefixOrder + o.ID.String(), Number: rest.OrderNumber(o.ID), EventSummary: about,
			State: order.State(o.State).String(), Total: o.Total, Currency: o.Currency, CreatedAt: rest.FormatTime(o.CreatedAt),
			Places: []string{}, FoundBy: by[o.ID], PaymentReferences: o.PaymentReferences,
			Annotations: order.Annotations{Reference: o.Reference, Metadata: o.Metadata.RawMessage}}
		for _, seat := range o.Seats {
			one.Places = append(one.Places, ev.SeatLabel(stock.SeatID(seat)))
		}
		one.Buyer.Contact, err = q.Contacts.Get(ctx, o.ID)
		if one.Buyer.Unreadable = errors.Is(err, contact.ErrNoKey); err != nil && !one.Buyer.Unreadable {
			return doc, err
		}
		doc.Orders = append(doc.Orders, one)
	}
	return doc, nil
}

func (q *search) byAddress(ctx context.Context) ([]uuid.UUID, error) {
	email, ok := contact.Address(strings.ReplaceAll(q.text, " ", ""))
	if !ok {
		return nil, nil
	}
	return q.Contacts.ByAddress(ctx, email, q.events, FoundMax+1)
}

func (q *search) byName(ctx context.Context) ([]uuid.UUID, error) {
	return q.Contacts.ByName(ctx, q.text, q.events, FoundMax+1)
}

var (
	numberTitle = regexp.MustCompile(`(?i)^(?:(?:order|ticket|payment|refund|invoice|credit note|number|no)\b[ .:]*|# ?)*`)
	wholeID     = regexp.MustCompile(`(?i)[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
	invoiceText = regexp.MustCompile(`^([a-z0-9-]*[a-z0-9])[ -]+([0-9oil]{1,18})$`)
	// digitLookalikes replaces letters that are commonly mistaken for digits.
	digitLookalikes = strings.NewReplacer("o", "0", "i", "1", "l", "1")
)

// number returns the search text without a prefix such as "Order no.".
func (q *search) number() string { return numberTitle.ReplaceAllString(q.text, "") }

// byNumber searches by short number, or by an order, ticket, payment or refund ID anywhere in the text.
func (q *search) byNumber(ctx context.Context) ([]uuid.UUID, error) {
	typed := cmp.Or(wholeID.FindString(q.text), q.number())
	typed = typed[strings.LastIndex(typed, "_")+1:]
	number, err := hex.DecodeString(digitLookalikes.Replace(strings.Join(contact.Words(typed), "")))
	switch {
	case err == nil && len(number) == len(rest.NilID):
		return q.Node.SearchID(ctx, uuid.UUID(number))
	case err == nil && len(number) > 0:
		return q.Node.SearchNumber(ctx, number)
	}
	return nil, nil
}

func (q *search) byInvoice(ctx context.Context) ([]uuid.UUID, error) {
	parts := invoiceText.FindStringSubmatch(strings.ToLower(q.number()))
	if parts == nil {
		return nil, nil
	}
	number, _ := strconv.ParseInt(digitLookalikes.Replace(parts[2]), 10, 64) // at most 18 digits
	return q.Node.SearchInvoice(ctx, parts[1], number)
}

func (q *search) byPayment(ctx context.Context) ([]uuid.UUID, error) {
	return q.byExactText(ctx, q.Node.SearchPayment)
}

func (q *search) byReference(ctx context.Context) ([]uuid.UUID, error) {
	if l, ok := q.Node.(annotationSearcher); ok {
		return q.byExactText(ctx, l.SearchReference)
	}
	return nil, nil
}

func (q *search) byMetadata(ctx context.Context) ([]uuid.UUID, error) {
	if l, ok := q.Node.(annotationSearcher); ok {
		return q.byExactText(ctx, l.SearchMetadata)
	}
	return nil, nil
}

// byExactText returns the matches of the first spelling that has any: as typed, normalized, or without a prefix.
func (q *search) byExactText(ctx context.Context,
	find func(context.Context, string, []int32, int32) ([]uuid.UUID, error)) ([]uuid.UUID, error) {
	for _, text := range slices.Compact([]string{q.verbatim, q.text, cmp.Or(q.number(), q.text)}) {
		if found, err := find(ctx, text, q.events, FoundMax+1); err != nil || len(found) > 0 {
			return found, err
		}
	}
	return nil, nil
}
