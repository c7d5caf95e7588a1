package tickets

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/locale"
	"ticketrush/stockd/mail"
	"ticketrush/stockd/ticket/calendar"
)

const calendarFile = "event.ics"

// GetCalendar handles GET /v1/orders/{id}/calendar.ics.
func (s *Server) GetCalendar(w http.ResponseWriter, r *http.Request) error {
	p, err := rest.ParsePrintOptions(r)
	if err != nil {
		return err
	}
	o, ev, _, err := s.Order(r, rest.ScopeSupport)
	if err == nil {
		err = ev.RequireTickets()
	}
	if err != nil {
		return err
	}
	tickets, err := s.Orders.Tickets(r.Context(), o.ID)
	own, _ := ownTickets(tickets)
	entry := s.calendarOf(ev, o.ID, own, p.Lang)
	return rest.WriteDocument(w, entry.Type, entry.Name, entry.Body, err)
}

// calendarOf returns the iCalendar file for tickets of an order. The UID derives from the order, so that a calendar
// shows the event once and later notices update it.
func (s *Server) calendarOf(ev *rest.Event, order uuid.UUID, tickets []ledger.Ticket, l locale.Language) mail.File {
	places := make([]string, 0, len(tickets))
	for _, t := range tickets {
		place := ev.PrintedSeat(t.Seat).Line(l)
		if days := daysOf(ev, t); days != 0 {
			when, _ := printedTimes(ev, days, rest.PrintOptions{Lang: l})
			place += " · " + when
		}
		places = append(places, place)
	}
	entry := calendar.Entry{
		UID: rest.HashID("calendar", order[:]).String(), Sequence: int(ev.Version), Title: ev.Name, Venue: ev.Venue,
		Description: strings.Join(places, "\n"), Starts: ev.StartsAt, Ends: ev.EndsAt, Cancelled: !ev.CancelledAt.IsZero(),
	}
	if dates := datesOf(ev, daysOf(ev, tickets...)); len(dates) > 0 {
		entry.AllDay, entry.Starts, entry.Ends = true, dates[0], dates[len(dates)-1].AddDate(0, 0, 1)
	}
	entry.Organizer, entry.OrganizerName = s.MailFrom.Address, cmp.Or(s.MailFrom.Name, ev.Organiser)
	return mail.File{Name: calendarFile, Type: entry.MediaType(), Body: entry.File(s.Now())}
}
