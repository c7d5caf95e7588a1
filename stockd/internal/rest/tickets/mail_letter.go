package tickets

import (
	"context"
	"slices"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/locale"
	"ticketrush/stockd/mail"
	"ticketrush/stockd/order"
	"ticketrush/stockd/ticket/paper"
)

// Letter composes the email for an entry of the mail outbox. It returns nil if there is nothing to send. It has the
// signature of a mail.Source.
func (s *Server) Letter(ctx context.Context, m *ledger.Mail) (*mail.Letter, error) {
	buyer, err := s.Contacts.Get(ctx, m.OrderID)
	if err != nil || buyer.Email == "" {
		return nil, err
	}
	o, err := s.Orders.Get(ctx, m.OrderID)
	if err != nil {
		return nil, err
	}
	current, err := s.Node.CurrentEvent(ctx, o.Event) // the catalog may not yet have the change that the mail announces
	if err != nil {
		return nil, err
	}
	ev := (*rest.Event)(current)
	tickets, err := s.Orders.Tickets(ctx, o.ID)
	own, given := ownTickets(tickets)
	gone := len(tickets) > 0 && len(own)+given == 0 || !ev.CancelledAt.IsZero()
	if err != nil || gone && m.Kind != mail.Cancelled {
		return nil, err
	}
	p := rest.PrintOptions{Lang: locale.Match(buyer.Language)}
	l := &mail.Letter{
		Kind: m.Kind, Language: p.Lang, To: buyer.Email, Name: buyer.Name, Number: rest.OrderNumber(o.ID),
		Secret: s.Tokens.Link(o.ID, s.AccessExpiry(ev)), Given: given, Reason: m.WhyCancelled,
		Event: ev.Name, Organiser: ev.Organiser, Venue: ev.Venue, Message: m.Message,
		Desk: slices.ContainsFunc(o.Payments, func(y ledger.Payment) bool { return y.Placed && y.Provider == order.Desk }),
	}
	if o.Total > 0 {
		l.Total = p.Lang.Money(o.Total, o.Currency)
	}
	if m.Kind == mail.Postponed && m.FormerStart != 0 {
		l.Move = mail.NewMove(p.Lang, time.Unix(m.FormerStart, 0), ev.PrintedTime(ev.StartsAt.Truncate(time.Second), p))
	}
	if s.ShopURL != "" {
		l.EventURL = s.ShopURL + "/events/" + ev.Slug
	}
	listSeats(l, ev, own, p)
	brand, err := s.brandingOf(ctx, ev)
	accepted := brand.seller
	if err == nil && o.Consent.Version > 0 {
		accepted, err = s.Sellers.Version(ctx, ev.Organiser, o.Consent.Version)
	}
	if err != nil {
		return nil, err
	}
	brand.applyToLetter(l, ev, &accepted)
	until, err := s.RefundsUntil(ctx, ev, &o)
	returnable := slices.ContainsFunc(own, func(t ledger.Ticket) bool { return !t.CheckedIn })
	if until.After(s.Now()) && o.Total > 0 && !l.Desk && returnable {
		l.RefundsUntil = p.Lang.DateTime(until.In(ev.Location()))
	}
	entry := s.calendarOf(ev, o.ID, own, p.Lang)
	if err == nil && m.Kind == mail.Tickets {
		err = s.attachTickets(ctx, l, ev, &o, own, &brand)
	}
	l.Files = append(l.Files, entry)
	return l, err
}

// listSeats sets a mail's seats, and its times to the days of those tickets.
func listSeats(l *mail.Letter, ev *rest.Event, tickets []ledger.Ticket, p rest.PrintOptions) {
	all := daysOf(ev, tickets...)
	l.When, l.Doors = printedTimes(ev, all, p)
	for _, t := range tickets {
		seat := mail.Seat{Place: ev.PrintedSeat(t.Seat).Line(p.Lang), Holder: t.Holder}
		if days := daysOf(ev, t); days != all {
			seat.Days, _ = printedTimes(ev, days, p)
		}
		l.Seats = append(l.Seats, seat)
	}
}

// ownTickets returns the tickets that the buyer still holds, and the number of transferred ones. Tickets that were
// voided by the event's cancellation count for their last holder.
func ownTickets(tickets []ledger.Ticket) (own []ledger.Ticket, given int) {
	for _, t := range tickets {
		switch {
		case rest.IsVoid(&t) && t.VoidReason != "cancelled":
		case t.Transferred:
			given++
		default:
			own = append(own, t)
		}
	}
	return own, given
}

// attachTickets attaches a PDF of the tickets, except those that still need a holder name.
func (s *Server) attachTickets(ctx context.Context, l *mail.Letter, ev *rest.Event, o *ledger.Order,
	own []ledger.Ticket, brand *branding) error {
	rules, err := s.Orders.TicketRules(ctx, ev.Number)
	own = slices.DeleteFunc(own, func(t ledger.Ticket) bool { return needsName(rules, &t) })
	if l.Unnamed = len(l.Seats) - len(own); err != nil || len(own) == 0 {
		return err
	}
	doc := Printout(ev, rules, own, rest.PrintOptions{Code: paper.QR, Lang: l.Language})
	addPrices(&doc, o, own)
	brand.applyToTickets(&doc)
	body, err := doc.PDF(s.Now())
	l.Files = append(l.Files, mail.File{Name: "tickets-" + l.Number + ".pdf", Type: "application/pdf", Body: body})
	return err
}
