package buyers

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
)

// The number of orders on a page.
const (
	pageDefault = 50
	pageMax     = 500
)

// OrderDoc is one order in the list. Tickets and CheckedIn leave out refunded tickets.
type OrderDoc struct {
	ID        string        `json:"id"`
	Number    string        `json:"number"`
	CreatedAt string        `json:"created_at"`
	Buyer     rest.BuyerDoc `json:"buyer"`
	State     string        `json:"state"`
	Tickets   int32         `json:"tickets"`
	CheckedIn int32         `json:"checked_in"`
	Total     int64         `json:"total"`
	Refunded  int64         `json:"refunded"` // includes chargebacks
	Currency  string        `json:"currency"`
}

// PageDoc is one page of an event's buyers.
type PageDoc struct {
	Orders     []OrderDoc `json:"orders"`
	HasMore    bool       `json:"has_more"`
	NextCursor string     `json:"next_cursor,omitempty"`
}

// cursor is a position in the list, which is sorted by creation time and ID. Neither changes, so paging repeats no
// order.
type cursor struct {
	createdAt time.Time
	id        uuid.UUID
}

var firstPage = cursor{createdAt: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)}

// List handles GET /v1/events/{ev}/buyers.
func (s *Server) List(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.authorize(r)
	if err != nil {
		return err
	}
	limit, err := strconv.Atoi(cmp.Or(r.URL.Query().Get("limit"), strconv.Itoa(pageDefault)))
	if err != nil || limit < 1 || limit > pageMax {
		return problem.InvalidField("limit", "Must be a whole number from 1 to "+strconv.Itoa(pageMax)+".")
	}
	from, err := s.parseCursor(r.Context(), ev, r.URL.Query())
	if err != nil {
		return err
	}
	rows, more, err := s.readPage(r.Context(), ev, from, limit)
	if err != nil {
		return err
	}
	page := PageDoc{Orders: make([]OrderDoc, len(rows)), HasMore: more}
	for i := range rows {
		page.Orders[i] = s.orderDoc(ev, &rows[i])
	}
	if more {
		page.NextCursor = page.Orders[limit-1].ID
	}
	if len(rows) > 0 {
		s.AuditRead(r, rest.Credential{Key: &key}, "buyers.read", rest.PrefixEvent+ev.ID.String(), "")
	}
	w.Header().Set("Cache-Control", "no-store")
	return rest.WriteJSON(w, http.StatusOK, page)
}

func (s *Server) parseCursor(ctx context.Context, ev *rest.Event, query url.Values) (cursor, error) {
	if !query.Has("starting_after") {
		return firstPage, nil
	}
	invalid := problem.InvalidField("starting_after",
		"The event has no such order. Send the next_cursor of the previous page.")
	id, ok := rest.ParseID(query.Get("starting_after"), rest.PrefixOrder)
	if !ok {
		return cursor{}, invalid
	}
	last, err := s.Checkout.Read(ctx, id, false)
	if errors.Is(err, order.ErrNotFound) || err == nil && last.Event != ev.Number {
		return cursor{}, invalid
	}
	return cursor{last.CreatedAt, id}, err
}

func (s *Server) readPage(ctx context.Context, ev *rest.Event, from cursor,
	limit int) (rows []db.BuyersPageRow, more bool, err error) {
	rows, err = s.store.BuyersPage(ctx, int32(ev.Number), from.createdAt, from.id, int32(limit+1))
	return rows[:min(len(rows), limit)], len(rows) > limit, err
}

func (s *Server) orderDoc(ev *rest.Event, row *db.BuyersPageRow) OrderDoc {
	buyer, err := s.contacts.Open(row.ID, row.Contact) // fails only if its key is no longer configured
	buyer.Name = cmp.Or(buyer.Name, row.Guest)
	return OrderDoc{ID: rest.PrefixOrder + row.ID.String(), Number: rest.OrderNumber(row.ID),
		CreatedAt: rest.FormatTime(row.CreatedAt), Buyer: rest.BuyerDoc{Contact: buyer, Unreadable: err != nil},
		State: order.State(row.State).String(), Tickets: row.Tickets, CheckedIn: row.CheckedIn,
		Total: row.Total, Refunded: row.Total - row.Amount, Currency: ev.Currency}
}
