package api

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/text/collate"
	"golang.org/x/text/language"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/stockd/stock"
)

type guestsDoc struct {
	Event    string     `json:"event"`
	DryRun   bool       `json:"dry_run,omitempty"`
	Tickets  int        `json:"tickets"`
	Warnings []string   `json:"warnings,omitempty"`
	Guests   []guestDoc `json:"guests"`
}

type guestDoc struct {
	Name    string   `json:"name"`
	Email   string   `json:"email,omitempty"`
	Note    string   `json:"note,omitempty"`
	Tickets int      `json:"tickets"`
	Type    string   `json:"type"`
	Places  []string `json:"places"`
	Arrived int32    `json:"arrived"`
	Waiting []string `json:"waiting,omitempty"`
	Order   string   `json:"order,omitempty"`
	Link    string   `json:"link,omitempty"`
	PDF     string   `json:"pdf,omitempty"`
}

// siteOf reads ?site=, the beginning of links.
func siteOf(r *http.Request) (string, error) {
	site := strings.TrimSuffix(r.URL.Query().Get("site"), "/")
	if u, err := url.Parse(site); site != "" && (err != nil || u.Host == "" || len(site) > 300 ||
		site != "https://"+u.Host && site != "http://"+u.Host) {
		return "", invalid(fault{"site", "Write the shop's address as https://tickets.example.org."})
	}
	return site, nil
}

// guestsDoc lists the guests who have tickets. The list for the door has nothing that opens an order. The links are
// issued to the credential by.
func (s *server) guestsDoc(ev *event, guests []ledger.Guest, site string, door bool, by credential) guestsDoc {
	doc := guestsDoc{Event: prefixEvent + ev.ID.String(), Guests: []guestDoc{}}
	for _, g := range s.Contacts.OpenGuests(guests) {
		if len(g.Seats) == 0 {
			continue
		}
		one := guestDoc{Name: g.Name, Note: g.Note, Tickets: len(g.Seats), Type: nameAt(ev.Types, g.Type),
			Arrived: g.Arrived, Order: prefixOrder + g.OrderID.String()}
		for _, seat := range g.Seats {
			one.Places = append(one.Places, ev.label(stock.SeatID(seat)))
		}
		for _, ticket := range g.Waiting {
			one.Waiting = append(one.Waiting, prefixTicket+ticket.String())
		}
		if !door {
			one.Email, one.PDF = g.Email, "/v1/orders/"+one.Order+"/tickets.pdf"
			link, _ := s.issueLink(by, g.OrderID, s.accessEnds(ev))
			one.Link = site + "/o/#" + link
		}
		doc.Guests, doc.Tickets = append(doc.Guests, one), doc.Tickets+one.Tickets
	}
	return doc
}

func (s *server) getGuests(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.eventForKey(r, scopeSupport, scopeGate)
	if err != nil {
		return err
	}
	view := r.URL.Query().Get("view")
	if view != "" && view != "all" && view != "door" {
		return refuse(kindMalformed, "The view is all or door.")
	}
	site, err := siteOf(r)
	if err != nil {
		return err
	}
	guests, err := s.Node.Guests(r.Context(), ev.Number)
	if err != nil {
		return err
	}
	alphabet := collate.New(language.Und, collate.Numeric)
	slices.SortStableFunc(guests, func(a, b ledger.Guest) int { return alphabet.CompareString(a.Name, b.Name) })
	door := view == "door" || !key.may(scopeSupport)
	// A key that may invite guests also sends them their links, which must outlast it.
	by := credential{key: &key, buyer: key.may(scopeBoxOffice)}
	doc := s.guestsDoc(ev, guests, site, door, by)
	if !door && len(doc.Guests) > 0 {
		s.auditRead(r, by, "guests.read", doc.Event, fmt.Sprintf("%d guests with links", len(doc.Guests)))
	}
	return answerTable(w, r, doc, func() *finance.Spreadsheet {
		t := &finance.Spreadsheet{Name: "guests", Titles: []string{"name", "tickets", "arrived", "places", "type", "note"}}
		if !door {
			t.Titles = append(t.Titles, "email", "order", "link")
		}
		for _, g := range doc.Guests {
			t.Add([]any{g.Name, g.Tickets, g.Arrived, strings.Join(g.Places, ", "), g.Type, g.Note, g.Email, g.Order,
				g.Link}[:len(t.Titles)]...)
		}
		return t
	})
}
