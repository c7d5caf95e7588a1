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
		places = append(places, ev.PrintedSeat(t.Seat).Line(l))
	}
	entry := calendar.Entry{
		UID: rest.HashID("calendar", order[:]).String(), Sequence: int(ev.Version), Title: ev.Name, Venue: ev.Venue,
		Description: strings.Join(places, "\n"), Starts: ev.StartsAt, Ends: ev.EndsAt, Cancelled: !ev.CancelledAt.IsZero(),
	}
	entry.Organizer, entry.OrganizerName = s.MailFrom.Address, cmp.Or(s.MailFrom.Name, ev.Organiser)
	return mail.File{Name: calendarFile, Type: entry.MediaType(), Body: entry.File(s.Now())}
}
