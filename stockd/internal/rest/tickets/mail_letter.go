package api

import (
	"cmp"
	"context"
	"slices"

	"ticketrush/ledger"
	"ticketrush/stockd/locale"
	"ticketrush/stockd/mail"
	"ticketrush/stockd/order"
	"ticketrush/stockd/ticket/paper"
)

// Letters returns the source of mails: they have the tickets, the calendar entry and the link that the API would give.
func Letters(cfg Config) mail.Source {
	cfg.KeepAccess = cmp.Or(cfg.KeepAccess, accessDefault)
	return (&server{Config: cfg}).letter
}

func (s *server) letter(ctx context.Context, m *ledger.Mail) (*mail.Letter, error) {
	buyer, err := s.Contacts.Get(ctx, m.OrderID)
	if err != nil || buyer.Email == "" {
		return nil, err
	}
	o, err := s.Orders.Get(ctx, m.OrderID)
	if err != nil {
		return nil, err
	}
	current, err := s.Node.CurrentEvent(ctx, o.Event) // the catalog may not have the change yet that the mail is about
	if err != nil {
		return nil, err
	}
	ev := (*event)(current)
	tickets, err := s.Orders.Tickets(ctx, o.ID)
	own, given := kept(tickets)
	gone := len(tickets) > 0 && len(own)+given == 0 || !ev.CancelledAt.IsZero()
	if err != nil || gone && m.Kind != mail.Cancelled {
		return nil, err
	}
	p := printing{code: paper.QR, lang: locale.Match(buyer.Language)}
	l := &mail.Letter{
		Kind: m.Kind, Language: p.lang, To: buyer.Email, Name: buyer.Name, Number: orderNumber(o.ID),
		Secret: s.Tokens.Link(o.ID, s.accessEnds(ev)), Given: given, Reason: m.WhyCancelled,
		Event: ev.Name, Organiser: ev.Organiser, Venue: ev.Venue, When: ev.when(p), Doors: ev.doors(p),
		Desk: slices.ContainsFunc(o.Payments, func(y ledger.Payment) bool { return y.Placed && y.Provider == order.Desk }),
	}
	if o.Total > 0 {
		l.Total = p.lang.Money(o.Total, o.Currency)
	}
	for _, t := range own {
		l.Seats = append(l.Seats, mail.Seat{Place: ev.place(t.Seat).Line(p.lang), Holder: t.Holder})
	}
	until, err := s.refundsUntil(ctx, ev, &o)
	returnable := slices.ContainsFunc(own, func(t ledger.Ticket) bool { return !t.CheckedIn })
	if until.After(s.Now()) && o.Total > 0 && !l.Desk && returnable {
		l.RefundsUntil = p.lang.DateTime(until.In(ev.Location()))
	}
	entry := s.calendarOf(ev, o.ID, own, p.lang)
	if err == nil && m.Kind == mail.Tickets {
		err = s.attachTickets(ctx, l, ev, own, p)
	}
	l.Files = append(l.Files, entry)
	return l, err
}

// kept returns the tickets that an order's buyer has, and counts those that others have. Tickets of a cancelled event
// stay with whoever had them last.
func kept(tickets []ledger.Ticket) (own []ledger.Ticket, given int) {
	for _, t := range tickets {
		switch {
		case void(&t) && t.VoidReason != "cancelled":
		case t.Transferred:
			given++
		default:
			own = append(own, t)
		}
	}
	return own, given
}

// attachTickets attaches those tickets that have a code.
func (s *server) attachTickets(ctx context.Context, l *mail.Letter, ev *event, own []ledger.Ticket, p printing) error {
	rules, err := s.Orders.TicketRules(ctx, ev.Number)
	own = slices.DeleteFunc(own, func(t ledger.Ticket) bool { return needsName(rules, &t) })
	if l.Unnamed = len(l.Seats) - len(own); err != nil || len(own) == 0 {
		return err
	}
	body, err := ev.ticketsPaper(rules, own, p).PDF(s.Now())
	l.Files = append(l.Files, mail.File{Name: "tickets-" + l.Number + ".pdf", Type: "application/pdf", Body: body})
	return err
}
