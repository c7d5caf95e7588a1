package orders

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
)

// The number of orders on a page.
const (
	pageDefault = 10
	pageMax     = 100
)

// examinedMax is the number of orders that one request examines for the provider filter, which has no index.
const examinedMax = 2000

// orderPager is the optional method of the node's ledger that selects a page of orders.
type orderPager interface {
	OrdersPage(ctx context.Context, filter db.OrdersPageParams) (db.OrdersPageRow, error)
}

// ListedOrderDoc is the JSON form of an order in a list.
type ListedOrderDoc struct {
	OrderDoc
	Token     string `json:"token,omitempty"` // always empty; it hides the field of OrderDoc
	CreatedAt string `json:"created_at"`
}

// PageDoc is one page of an event's orders.
type PageDoc struct {
	Orders     []ListedOrderDoc `json:"orders"`
	HasMore    bool             `json:"has_more"`
	NextCursor string           `json:"next_cursor,omitempty"`
}

// ListEventOrders handles GET /v1/events/{ev}/orders. Orders are sorted by creation time and ID, which never change, so
// paging neither skips nor repeats one.
func (s *Server) ListEventOrders(w http.ResponseWriter, r *http.Request) error {
	ev, _, err := s.EventForKey(r, rest.ScopeSell, rest.ScopeSupport, rest.ScopeFinance)
	if err != nil {
		return err
	}
	query := r.URL.Query()
	filter, err := parseOrderFilter(query)
	if err != nil {
		return err
	}
	if query.Has("starting_after") {
		if err := s.applyCursor(r.Context(), ev, query.Get("starting_after"), &filter); err != nil {
			return err
		}
	}
	pager, ok := s.Node.(orderPager)
	if !ok {
		return problem.New(problem.NotFound, "This node does not list orders.")
	}
	limit := int(filter.Most)
	filter.Event, filter.Most, filter.Examine = int32(ev.Number), filter.Most+1, examinedMax
	found, err := pager.OrdersPage(r.Context(), filter)
	if err != nil {
		return err
	}
	ids, next := found.Ids, found.ExaminedTo
	if len(ids) > limit {
		ids, next = ids[:limit], ids[limit-1]
	}
	page := PageDoc{HasMore: next != uuid.Nil}
	if page.HasMore {
		page.NextCursor = rest.PrefixOrder + next.String()
	}
	if page.Orders, err = s.listedOrders(r.Context(), ev, ids); err != nil {
		return err
	}
	return rest.WriteJSON(w, http.StatusOK, page)
}

var providerName = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,31}$`)

// parseOrderFilter validates the filters and the limit. An empty value is an error, so that an unset variable in the
// caller cannot select all orders.
func parseOrderFilter(query url.Values) (db.OrdersPageParams, error) {
	var f problem.FieldErrors
	filter := db.OrdersPageParams{Most: pageDefault, CreatedBefore: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)}
	for _, name := range []string{"state", "reference", "provider", "payment_reference", "created_from",
		"created_before", "limit", "starting_after"} {
		if len(query[name]) > 1 {
			f.Add(name, "Send %s only once.", name)
		}
		if len(query[name]) != 1 {
			continue
		}
		switch value := query.Get(name); name {
		case "state":
			filter.State = parseState(&f, value)
		case "reference":
			rest.CheckReference(&f, name, value)
			filter.Reference = value
		case "payment_reference":
			rest.CheckReference(&f, name, value)
			filter.PaymentReference = value
		case "provider":
			if filter.Provider = value; !providerName.MatchString(value) {
				f.Add(name, "Must be a provider's name in lower case, such as stripe or desk.")
			}
		case "created_from":
			filter.CreatedFrom = parseTime(&f, name, value)
		case "created_before":
			filter.CreatedBefore = parseTime(&f, name, value)
		case "limit":
			n, err := strconv.ParseInt(value, 10, 32)
			if filter.Most = int32(n); err != nil || n < 1 || n > pageMax {
				f.Add(name, "Must be a whole number from 1 to %d.", pageMax)
			}
		}
	}
	if len(f) == 0 && filter.CreatedBefore.Before(filter.CreatedFrom) {
		f.Add("created_before", "Must not be earlier than created_from.")
	}
	if len(f) > 0 {
		return filter, problem.Validation(f...)
	}
	return filter, nil
}

func parseState(f *problem.FieldErrors, name string) int32 {
	var names []string
	for state := order.PendingPayment; state <= order.Stuck; state++ {
		names = append(names, state.String())
	}
	i := slices.Index(names, name)
	if i < 0 {
		f.Add("state", "Must be one of %s.", strings.Join(names, ", "))
	}
	return int32(order.PendingPayment) + int32(i)
}

func parseTime(f *problem.FieldErrors, name, value string) time.Time {
	at, err := time.Parse(time.RFC3339, value)
	if at = at.UTC(); err != nil || at.Year() < 1 || at.Year() > 9998 {
		f.Add(name, "Must be a time such as 2026-12-31T18:00:00Z. In a URL, write the + of an offset as %%2B.")
	}
	return at
}

// applyCursor restricts the filter to the orders that follow the given one. That order need not match the filter,
// because its state may have changed since the previous page.
func (s *Server) applyCursor(ctx context.Context, ev *rest.Event, cursor string, filter *db.OrdersPageParams) error {
	id, ok := rest.ParseID(cursor, rest.PrefixOrder)
	if !ok {
		return problem.InvalidField("starting_after", "Must be the next_cursor of the previous page: ord_….")
	}
	last, err := s.Checkout.Read(ctx, id, false)
	switch {
	case errors.Is(err, order.ErrNotFound), err == nil && last.Event != ev.Number:
		return problem.InvalidField("starting_after",
			"The event has no such order. Send the next_cursor of the previous page.")
	case err == nil && last.CreatedAt.Before(filter.CreatedBefore):
		filter.CreatedBefore, filter.BeforeID = last.CreatedAt, id
	}
	return err
}

// listedOrders returns the documents of orders. It omits payment URLs, which would let the reader act as the buyer.
func (s *Server) listedOrders(ctx context.Context, ev *rest.Event, ids []uuid.UUID) ([]ListedOrderDoc, error) {
	records, errs := make([]ledger.OrderRecord, len(ids)), make([]error, len(ids))
	var reads sync.WaitGroup
	for i, id := range ids { // concurrent reads share a statement
		reads.Go(func() { records[i], errs[i] = s.Checkout.Read(ctx, id, false) })
	}
	reads.Wait()
	docs := make([]ListedOrderDoc, len(ids))
	for i := range records {
		if errs[i] != nil {
			return nil, errs[i]
		}
		o, describe := &records[i].Order, s.orderDocWithoutOffer
		if records[i].Late {
			describe = s.orderDoc
		}
		doc, err := describe(ctx, ev, o)
		if err != nil {
			return nil, err
		}
		doc.Annotations = annotationsOf(o)
		for j := range doc.Payments {
			doc.Payments[j].PayURL = ""
		}
		docs[i] = ListedOrderDoc{OrderDoc: doc, CreatedAt: rest.FormatTime(o.CreatedAt)}
	}
	return docs, nil
}
