package api

import (
	"strings"

	"ticketrush/stockd/internal/rest/tickets"
)

// dayTickets checks the days, prices and branding in the mails, PDFs and calendar entries of a festival.
func (p mailTest) dayTickets() {
	p.execute(`UPDATE ledger.events SET organiser = 'club' WHERE slug = '` + p.slug + `'`)
	setTerms := func(base, url string) {
		p.do(0, "PUT", "/v1/sellers/club", `{"name":"Club GmbH","sender_name":"The Club","address":"Quay 1",
			"email":"hello@club.example","colour":"#123456","terms":{"url":"`+url+`"},"privacy":{"text":"Privacy"},
			"imprint":{"text":"Imprint"}}`, p.staff, header("If-Match", base)).want(p.t, 200, "")
	}
	setTerms(`"0"`, "https://club.example/terms")
	p.organise("POST", "postponement", `{"starts_at":"2038-07-23T12:00:00Z","ends_at":"2038-07-25T22:00:00Z"}`, 200)
	p.change(p.slug, `{"days":{"adult":["2038-07-24"]},"picture":"`+pixelURL+`"}`).want(p.t, 200, "")
	hold := p.do(0, "POST", "/v1/events/"+p.slug+"/holds", adults("N-1-1", "N-1-2"), p.staff).want(p.t, 201, "")
	o := p.do(0, "POST", "/v1/holds/"+hold.string("id")+"/order",
		`{"buyer":{"email":"day@example.org"},"consent":{"version":1}}`, holdToken(hold)).want(p.t, 201, "")
	setTerms(`"1"`, "https://club.example/later-terms")
	p.do(1, "GET", "/v1/events/"+p.slug+"/seller?version=2", "").want(p.t, 200, "") // updates the other node's cache
	ticket := "/v1/tickets/" + decoded[tickets.TicketsDoc](p.t, p.pay(0, o)).Tickets[0].ID
	p.drain()
	p.wantMails("day", 1).shows(p.t, "Saturday, 24 July 2038", "!23 July", "DTSTART;VALUE=DATE:20380724",
		"DTEND;VALUE=DATE:20380725", "Ticket 2 of 2", "adult · €", "!tkt_", "Club GmbH · Quay 1", "Sold by",
		"Terms: https://club.example/terms", "https://shop.example/events/"+p.slug,
		"https://shop.example/legal/privacy?event="+p.slug+"&version=1",
		"https://shop.example/legal/imprint?event="+p.slug+"&version=2")
	m := p.box.Mails("day@example.org")[0]
	if from := m.Header.Get("From"); from != `"The Club" <tickets@shop.example>` ||
		!strings.Contains(m.HTML, "data:image/jpeg") || !strings.Contains(m.HTML, "background:#123456") {
		p.t.Errorf("the mail from %s lacks the seller's name or colour, or the picture: %s", from, m.HTML)
	}
	p.do(0, "GET", ticket+".html", "", orderToken(o)).want(p.t, 200, "").
		shows(p.t, "Saturday, 24 July 2038", "adult · €", "Club GmbH", "data:image/jpeg", "--accent: #123456")

	p.organise("POST", "postponement", `{"starts_at":"2038-07-23T13:00:00Z","message":"The band is late."}`, 200)
	p.wantMails("day", 2).shows(p.t, "New time: Night", "Before: Friday, 23 July 2038, 12:00 UTC",
		"Now: Friday, 23 July 2038, 13:00 UTC", "From the organiser: The band is late.")
	// If a notice replaces one that was not sent, the former start is the one that the buyer knows.
	p.execute(`SELECT ledger.event_reschedule(e.id, t, NULL, NULL, NULL, '') FROM ledger.events e,
		unnest('{2038-07-30 13:00Z,2038-08-06 13:00Z}'::timestamptz[]) t WHERE e.slug = '` + p.slug + `'`)
	p.wantMails("day", 3).shows(p.t, "New date: Night", "Before: Friday, 23 July 2038, 13:00 UTC",
		"Now: Friday, 6 August 2038", "Saturday, 7 August 2038", "!organiser")
}
