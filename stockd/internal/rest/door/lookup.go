package door

import (
	"cmp"
	"context"
	"encoding/hex"
	"net/http"
	"slices"
	"strings"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/ticket/gate"
)

// Limits of lookups. The rate is per link or key, and the number of concurrent searches by name is per node.
const (
	lookupsPerSecond, lookupBurst = 1, 30
	searchesMax                   = 2
	foundMax                      = 50
	queryMax                      = 100 // characters
	queryBytesMin                 = 3   // of its letters and digits, so that one ideograph is enough
)

type foundDoc struct {
	Ticket string `json:"ticket"`
	ticketDoc
	Name        string     `json:"name"`
	Void        string     `json:"void"`
	Transferred bool       `json:"transferred"`
	Inside      bool       `json:"inside"`
	Last        *scanDoc   `json:"last,omitempty"`
	Entry       *uuid.UUID `json:"entry,omitempty"`
}

// Lookup handles POST /v1/door/lookups and POST /v1/events/{ev}/door/lookups.
func (s *Server) Lookup(w http.ResponseWriter, r *http.Request) error {
	by, err := s.scanner(r)
	if err != nil {
		return err
	}
	var body struct {
		Query rest.Text `json:"query"`
	}
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	query := body.Query.String()
	if body.Query.Length() > queryMax || len(strings.Join(contact.Words(query), "")) < queryBytesMin {
		return problem.InvalidField("/query", "Enter a short code, or 3 to 100 letters of a name.")
	}
	caller := by.key.ID
	if by.link != nil {
		caller = by.link.ID
	}
	if wait, ok := s.lookupRate.Allow(caller.String(), 1, s.Now()); !ok {
		return problem.New(problem.RateLimited, "Too many lookups. Wait, then search again.").WithRetryAfter(wait)
	}
	rows, err := s.search(r.Context(), by.event, query)
	if err != nil {
		return err
	}
	docs, err := s.describeFound(r.Context(), by, rows[:min(len(rows), foundMax)])
	if err != nil {
		return err
	}
	var orders []string // the query may be a name, which the audit log could never erase
	for _, doc := range docs {
		orders = append(orders, doc.Short)
	}
	s.audit(r, by, "door.lookup", rest.PrefixEvent+by.event.ID.String(),
		cmp.Or(strings.Join(slices.Compact(orders), ", "), "nothing found"))
	return rest.WriteJSON(w, http.StatusOK,
		map[string]any{"rehearsal": by.scope.Rehearsal, "more": len(rows) > foundMax, "tickets": docs})
}

// search returns up to foundMax + 1 tickets. A buyer's or guest's name does not find the tickets they have transferred.
func (s *Server) search(ctx context.Context, ev *rest.Event, query string) ([]db.DoorTicketsRow, error) {
	q, event := s.Door.Queries, int32(ev.Number)
	if short, ok := gate.ParseShortCode(query); ok {
		number, _ := hex.DecodeString(short) // a short code is hexadecimal
		orders, err := q.SearchNumber(ctx, number)
		if err != nil {
			return nil, err
		}
		return q.DoorTickets(ctx, nil, orders, nil, event, foundMax+1)
	}
	release, err := acquire(ctx, s.searching)
	if err != nil {
		return nil, err
	}
	defer release()
	buyers, err := s.Contacts.ByName(ctx, query, []int32{event}, 4*foundMax) // many orders were never paid
	if err != nil {
		return nil, err
	}
	names, err := q.DoorNames(ctx, event)
	if err != nil {
		return nil, err
	}
	var tickets []uuid.UUID
	words := contact.Words(query)
	for _, n := range names {
		switch {
		case n.Guest && len(buyers) < 20*foundMax && matches(n.Name, words):
			buyers = append(buyers, n.ID)
		case !n.Guest && len(tickets) <= foundMax && matches(n.Name, words):
			tickets = append(tickets, n.ID)
		}
	}
	return q.DoorTickets(ctx, tickets, nil, buyers, event, foundMax+1)
}

// matches reports whether each of the prefixes begins a word of the name.
func matches(name string, prefixes []string) bool {
	words := contact.Words(name)
	return !slices.ContainsFunc(prefixes, func(prefix string) bool {
		return !slices.ContainsFunc(words, func(word string) bool { return strings.HasPrefix(word, prefix) })
	})
}

func (s *Server) describeFound(ctx context.Context, by *scanner, rows []db.DoorTicketsRow) ([]foundDoc, error) {
	docs, seats := make([]foundDoc, len(rows)), make([]stock.SeatID, len(rows))
	for i, t := range rows {
		seats[i] = t.Seat
	}
	histories, err := s.Door.Histories(ctx, by.scope, seats)
	for i, t := range rows {
		h := histories[t.Seat]
		docs[i] = foundDoc{Ticket: rest.PrefixTicket + t.ID.String(), Name: t.Holder, Void: t.VoidReason,
			ticketDoc: describeTicket(by.event, t.OrderID, t.Seat, t.Type), Transferred: t.Transferred,
			Last: describeScan(h.Last())}
		if entry := h.Inside(by.scope.Validity, t.Type, s.Now()); entry != nil {
			docs[i].Inside = t.VoidReason == "" || entry.Ticket == t.ID // the seat may have been sold again
		}
		if entry := h.LastEntry(); entry != nil {
			docs[i].Entry = &entry.ID
		}
		if !t.Transferred {
			buyer, _ := s.Contacts.Open(t.OrderID, t.Contact) // without its key, the ticket has no name
			docs[i].Name = cmp.Or(t.Holder, t.Guest, buyer.Name)
		}
	}
	return docs, err
}
