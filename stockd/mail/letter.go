package mail

import (
	"time"

	"ticketrush/stockd/locale"
	"ticketrush/stockd/ticket/paper"
)

// Kinds of email that are sent to buyers.
const (
	Tickets   = "tickets"
	Postponed = "postponed"
	Cancelled = "cancelled"
)

// Kinds lists all kinds of email.
var Kinds = []string{Tickets, Postponed, Cancelled}

// Letter is the template data from which an email is rendered. Its strings are already localised. Organisers' templates
// refer to its fields by name.
type Letter struct {
	Kind     string
	Language locale.Language
	To, Name string // the buyer's address and name
	Number   string // the order number
	Secret   string // the secret part of the order link
	Total    string // empty for a free order
	Desk     bool   // the order was paid at the box office

	Event, Organiser, Venue, When, Doors string
	RefundsUntil                         string // empty if the buyer cannot request a refund
	Reason                               string // why the event was cancelled

	EventURL string       // the event's page in the shop; may be empty
	Picture  *paper.Image // the event's; may be nil
	Seller   Seller

	Move    Move   // of a postponement
	Message string // the organiser's, about a postponement

	Seats   []Seat // the seats that the buyer still has
	Unnamed int    // number of seats that need a holder's name before they get a code
	Given   int    // number of tickets transferred to others
	Files   []File
}

// Seat holds the seat label and the holder's name of one ticket, and its days if they differ from Letter.When.
type Seat struct{ Place, Holder, Days string }

// Move holds an event's start before and after a postponement. It is zero if the former start is unknown.
type Move struct {
	From, To Moment
	SameDay  bool
}

// Moment is a formatted date, and a time of day with its zone.
type Moment struct{ Date, Time string }

// NewMove formats a postponement in the time zone of the new start. It returns the zero Move for equal times.
func NewMove(l locale.Language, from, to time.Time) Move {
	if from.Equal(to) {
		return Move{}
	}
	format := func(t time.Time) Moment { return Moment{l.Day(t), l.Time(t) + " " + locale.ZoneName(t)} }
	m := Move{From: format(from.In(to.Location())), To: format(to)}
	m.SameDay = m.From.Date == m.To.Date
	return m
}

// File is an attachment.
type File struct {
	Name, Type string
	Body       []byte
}

// Sample returns the email data for a fictitious order, without attachments.
func Sample(kind string, l locale.Language) *Letter {
	starts := time.Date(2030, time.June, 21, 20, 0, 0, 0, time.UTC)
	seat := func(number string) string { return paper.Place{Section: "A", Row: "12", Number: number}.Line(l) }
	letter := &Letter{
		Kind: kind, Language: l, To: "buyer@example.org", Name: "Sample Buyer", Number: "1b6d5f0c2a11", Secret: "sample",
		Total: l.Money(17700, "EUR"), Event: "Sample concert", Venue: "Sample hall", When: l.DateTime(starts),
		Doors:        paper.Texts.Text(l, "doors", "time", l.Time(starts.Add(-time.Hour))),
		RefundsUntil: l.DateTime(starts.AddDate(0, 0, -7)), Reason: "Sample reason",
		Seats: []Seat{{Place: seat("7"), Holder: "Sample Buyer"}, {Place: seat("8")}},
	}
	if kind == Postponed {
		letter.Move, letter.Message = NewMove(l, starts.AddDate(0, 0, -14), starts), "Sample message"
	}
	return letter
}

// view is the data passed to an email template: a Letter and the translated sentences that apply to it.
type view struct {
	*Letter
	Sender, Shop, Link              string
	Subject, Heading, Intro, Button string
	Notes, Hints                    []string // important notices, and the small print
	Contact                         string   // the seller's name and addresses on one line
	Legal                           []link   // the seller's legal pages
	LogoWidth, PictureWidth         int      // in CSS pixels; 0 without the image
}

// translate returns the text for a translation key in the email's language.
type translate func(key string, pairs ...any) string

func (v *view) addNote(applies bool, text string) {
	if applies {
		v.Notes = append(v.Notes, text)
	}
}

func (v *view) setTexts(t translate) {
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
		v.addNote(v.Unnamed > 0, t("tickets.unnamed", "n", v.Unnamed))
		v.addNote(v.Given > 0, t("tickets.given"))
	case Postponed:
		v.Intro = t("postponed.intro")
		if v.Move.SameDay {
			v.Subject, v.Heading, v.Intro = t("retimed.subject", "n", len(v.Seats)), t("retimed.heading"), t("retimed.intro")
		}
		v.addNote(v.Message != "", t("postponed.message", "message", v.Message))
		v.addNote(v.RefundsUntil != "", t("postponed.refund", "date", v.RefundsUntil))
		v.addNote(v.Given > 0, t("tell_friends"))
	case Cancelled:
		v.Intro, v.Seats, v.Doors = t("cancelled.intro"), nil, ""
		v.addNote(v.Reason != "", t("cancelled.reason", "reason", v.Reason))
		v.addNote(v.Total != "" && !v.Desk, t("cancelled.refund"))
		v.addNote(v.Total != "" && v.Desk, t("cancelled.refund_desk"))
		v.addNote(v.Given > 0, t("tell_friends"))
	}
}
