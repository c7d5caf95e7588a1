package boxoffice

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/collate"
	"golang.org/x/text/language"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/stock"
)

// GuestsDoc is the response with a guest list.
type GuestsDoc struct {
	Event    string     `json:"event"`
	DryRun   bool       `json:"dry_run,omitempty"`
	Tickets  int        `json:"tickets"`
	Warnings []string   `json:"warnings,omitempty"`
	Guests   []GuestDoc `json:"guests"`
}

// GuestDoc is one guest of a guest list.
type GuestDoc struct {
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

// siteOf validates and returns the "site" query parameter, which is the URL origin to use in order links.
func siteOf(r *http.Request) (string, error) {
	site := strings.TrimSuffix(r.URL.Query().Get("site"), "/")
	if u, err := url.Parse(site); site != "" && (err != nil || u.Host == "" || len(site) > 300 ||
		site != "https://"+u.Host && site != "http://"+u.Host) {
		return "", problem.InvalidField("site", "Write the shop's address as https://tickets.example.org.")
	}
	return site, nil
}

// guestsDoc builds the response that lists the guests who have tickets, with order links issued under the credential
// by. If door is true (the view for gate staff), it omits the links and e-mail addresses.
func (s *Server) guestsDoc(ev *rest.Event, guests []ledger.Guest, site string, door bool,
	by rest.Credential) GuestsDoc {
	doc := GuestsDoc{Event: rest.PrefixEvent + ev.ID.String(), Guests: []GuestDoc{}}
	validity, now := ev.Validity(), s.Now()
	for _, g := range s.Contacts.OpenGuests(guests) {
		if len(g.Seats) == 0 {
			continue
		}
		for _, day := range validity.DaysOf(g.Type) {
			if day.Contains(now) {
				ignoreEntriesBefore(&g, day.From)
			}
		}
		one := GuestDoc{Name: g.Name, Note: g.Note, Tickets: len(g.Seats), Type: rest.NameAt(ev.Types, g.Type),
			Arrived: g.Arrived, Order: rest.PrefixOrder + g.OrderID.String()}
		for _, seat := range g.Seats {
			one.Places = append(one.Places, ev.SeatLabel(stock.SeatID(seat)))
		}
		for _, ticket := range g.Waiting {
			one.Waiting = append(one.Waiting, rest.PrefixTicket+ticket.String())
		}
		if !door {
			one.Email, one.PDF = g.Email, "/v1/orders/"+one.Order+"/tickets.pdf"
			link, _ := s.IssueLink(by, g.OrderID, s.AccessExpiry(ev))
			one.Link = site + "/o/#" + link
		}
		doc.Guests, doc.Tickets = append(doc.Guests, one), doc.Tickets+one.Tickets
	}
	return doc
}

// ignoreEntriesBefore counts the tickets whose latest entry was before dayStart as not checked in.
func ignoreEntriesBefore(g *ledger.Guest, dayStart time.Time) {
	for i, ticket := range g.Entered {
		if g.EnteredAt[i] < dayStart.Unix() {
			g.Arrived, g.Waiting = g.Arrived-1, append(g.Waiting, ticket)
		}
	}
}

// ListGuests handles GET /v1/events/{ev}/guests.
func (s *Server) ListGuests(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.EventForKey(r, rest.ScopeSupport, rest.ScopeGate)
	if err != nil {
		return err
	}
	view := r.URL.Query().Get("view")
	if view != "" && view != "all" && view != "door" {
		return problem.New(problem.Malformed, "The view must be all or door.")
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
	door := view == "door" || !key.HasScope(rest.ScopeSupport)
	// An API key that may invite guests also sends them their links, so those links must stay valid after the key expires.
	by := rest.Credential{Key: &key, Buyer: key.HasScope(rest.ScopeBoxOffice)}
	doc := s.guestsDoc(ev, guests, site, door, by)
	if !door && len(doc.Guests) > 0 {
		s.AuditRead(r, by, "guests.read", doc.Event, fmt.Sprintf("%d guests with links", len(doc.Guests)))
	}
	return rest.WriteTable(w, r, doc, func() *finance.Spreadsheet {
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
