package mail

import (
	"time"

	"ticketrush/stockd/locale"
	"ticketrush/stockd/ticket/paper"
)

// Kinds of letters.
const (
	Tickets   = "tickets"
	Postponed = "postponed"
	Cancelled = "cancelled"
)

// Kinds lists them.
var Kinds = []string{Tickets, Postponed, Cancelled}

// Letter is what a mail has to say. Its texts are in its Language. Organisers' templates use the names of its fields.
type Letter struct {
	Kind     string
	Language locale.Language
	To, Name string // of the buyer
	Number   string // of the order
	Secret   string // of the link to the order
	Total    string // empty for a free order
	Desk     bool   // the box office took the money

	Event, Organiser, Venue, When, Doors string
	RefundsUntil                         string // empty: the buyer cannot return tickets
	Reason                               string // of a cancellation

	Seats   []Seat // that the buyer has
	Unnamed int    // seats that have no code before they have a name
	Given   int    // tickets that friends have
	Files   []File
}

// Seat is the place of a ticket, and the name on it.
type Seat struct{ Place, Holder string }

// File is an attachment.
type File struct {
	Name, Type string
	Body       []byte
}

// Sample returns a letter about no real order, without files.
func Sample(kind string, l locale.Language) *Letter {
	starts := time.Date(2030, time.June, 21, 20, 0, 0, 0, time.UTC)
	seat := func(number string) string { return paper.Place{Section: "A", Row: "12", Number: number}.Line(l) }
	return &Letter{
		Kind: kind, Language: l, To: "buyer@example.org", Name: "Sample Buyer", Number: "1b6d5f0c2a11", Secret: "sample",
		Total: l.Money(17700, "EUR"), Event: "Sample concert", Venue: "Sample hall", When: l.DateTime(starts),
		Doors:        paper.Texts.Text(l, "doors", "time", l.Time(starts.Add(-time.Hour))),
		RefundsUntil: l.DateTime(starts.AddDate(0, 0, -7)), Reason: "Sample reason",
		Seats: []Seat{{seat("7"), "Sample Buyer"}, {seat("8"), ""}},
	}
}

// view is what a template gets: a letter, and the sentences that fit it.
type view struct {
	*Letter
	Sender, Shop, Link              string
	Subject, Heading, Intro, Button string
	Notes, Hints                    []string // what the buyer must know, and the small print
}

// translate returns the text of a key in a letter's language.
type translate func(key string, pairs ...any) string

func (v *view) note(applies bool, text string) {
	if applies {
		v.Notes = append(v.Notes, text)
	}
}

func (v *view) word(t translate) {
	v.Subject, v.Heading = t(v.Kind+".subject", "n", len(v.Seats)), t(v.Kind+".heading")
	v.Button, v.Hints = t("button.order"), []string{t("calendar.update"), t("private")}
	switch v.Kind {
	case Tickets:
		v.Intro, v.Hints[0] = t("tickets.confirmed"), t("calendar.add")
		if n := len(v.Seats) - v.Unnamed; n > 0 {
			v.Intro, v.Button = t("tickets.attached", "n", n), t("button.tickets")
			v.Hints = append(v.Hints, t("tickets.current"))
		}
		if v.Unnamed > 0 {
			v.Button = t("button.names")
		}
		v.note(v.Unnamed > 0, t("tickets.unnamed", "n", v.Unnamed))
		v.note(v.Given > 0, t("tickets.given"))
	case Postponed:
		v.Intro = t("postponed.intro")
		v.note(v.RefundsUntil != "", t("postponed.refund", "date", v.RefundsUntil))
		v.note(v.Given > 0, t("tell_friends"))
	case Cancelled:
		v.Intro, v.Seats, v.Doors = t("cancelled.intro"), nil, ""
		v.note(v.Reason != "", t("cancelled.reason", "reason", v.Reason))
		v.note(v.Total != "" && !v.Desk, t("cancelled.refund"))
		v.note(v.Total != "" && v.Desk, t("cancelled.refund_desk"))
		v.note(v.Given > 0, t("tell_friends"))
	}
}
