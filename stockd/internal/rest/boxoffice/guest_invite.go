package boxoffice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/placement"
	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/holds"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/locale"
	"ticketrush/stockd/node"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

const (
	inviteTimeout = 50 * time.Second // shorter than order.GuestHold and the timeout of the stockd commands
	inviteRetry   = 2 * time.Second
	inviteRounds  = 8 // attempts to seat guests whose planned seats were taken by buyers
)

// invitation is a request that turns a guest list into tickets.
type invitation struct {
	*guestFile
	ev                *rest.Event
	key               rest.Key
	allocation        node.Allocation
	typ, site, reason string
	again, dry        bool
	list              ledger.GuestList
	tickets           int
	language          string // for the guests' mails
}

// InviteGuests handles POST /v1/events/{ev}/guests.
func (s *Server) InviteGuests(w http.ResponseWriter, r *http.Request) error {
	in, err := s.invitation(w, r)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), inviteTimeout)
	defer cancel()
	release, err := s.Node.GuestListClaim(ctx, in.list.ID)
	if errors.Is(err, ledger.ErrListBusy) {
		return problem.New(problem.KeyInFlight, "Guest tickets are being issued. Retry the request with the same key.").
			WithRetryAfter(inviteRetry)
	} else if err != nil {
		return err
	}
	defer release()
	return s.invite(w, r.WithContext(ctx), in)
}

// invite validates a guest list, holds its seats and commits it. For a retry, it replays the result.
func (s *Server) invite(w http.ResponseWriter, r *http.Request, in *invitation) error {
	ctx := r.Context()
	present, err := s.Node.Guests(ctx, in.ev.Number)
	if err != nil {
		return err
	}
	if before := in.ownGuests(present); len(before) > 0 && !in.dry {
		if before[0].Fingerprint != in.list.Fingerprint {
			return problem.New(problem.KeyReused, "Use a new key for a different list.")
		}
		rest.MarkReplayed(w)
		return s.writeInvited(ctx, w, in, http.StatusOK)
	}
	if err := in.ev.RequireTickets(); err != nil {
		return err
	}
	if !in.ev.CancelledAt.IsZero() || s.Now().After(in.ev.TicketsExpireAt()) {
		return problem.New(problem.NotOnSale, "The event is over, or was cancelled. If it lasts longer, change its ends_at.").
			With("state", in.ev.SaleState(s.Now()))
	}
	in.check()
	in.findRepeats(s.Contacts.OpenGuests(present))
	waiting, err := s.planGuests(ctx, in)
	if err != nil {
		return err
	}
	if in.dry {
		return rest.WriteJSON(w, http.StatusOK, in.preview())
	}
	if err = s.holdGuests(ctx, in, waiting); err == nil {
		err = s.orderGuests(ctx, in)
	}
	if err != nil {
		s.withdrawGuests(r, in)
		return err
	}
	s.Audit(r, in.key, "guests.add", rest.PrefixEvent+in.ev.ID.String(), rest.WithReason(
		fmt.Sprintf("%d guests, %d tickets from %s", len(in.guests), in.tickets, in.allocation.Name), rest.Text(in.reason)))
	return s.writeInvited(ctx, w, in, http.StatusCreated)
}

// invitation authorizes and parses a request to invite guests.
func (s *Server) invitation(w http.ResponseWriter, r *http.Request) (in *invitation, err error) {
	in = &invitation{language: string(locale.Match(r.Header.Get("Accept-Language")))}
	if in.ev, in.key, err = s.EventForKey(r, rest.ScopeBoxOffice); err != nil {
		return nil, err
	}
	if err := in.readQuery(r); err != nil {
		return nil, err
	}
	if in.guestFile, err = s.ReadGuests(w, r); err != nil {
		return nil, err
	}
	req, err := rest.IdempotentRequest(r, rest.HashID("scope/guests", in.key.ID[:], in.ev.ID[:]), "guests",
		in.allocation.Name+"/"+in.typ,
		in.guests)
	in.list = ledger.GuestList{ID: rest.RequestID(req), Event: in.ev.Number,
		Fingerprint: s.Pseudonym("guests", in.ev, req.Fingerprint.String())}
	return in, err
}

func (in *invitation) readQuery(r *http.Request) (err error) {
	query := r.URL.Query()
	name := cmp.Or(query.Get("allocation"), "public")
	if _, err := (rest.Entitlement{}).Restrict(in.ev, name, "allocation", &in.key); err != nil {
		return err
	}
	in.allocation, _ = in.ev.FindAllocation(name)
	onSale := in.ev.WithoutTypes(in.ev.TypesWithAccess(node.AccessNobody))
	in.typ, in.reason = cmp.Or(query.Get("type"), in.ev.Types[max(0, onSale.DefaultType())]), query.Get("reason")
	in.again = query.Get("again") == "true"
	switch {
	case indexFolded(in.ev.Types, in.typ) < 0:
		return problem.InvalidField("type", fmt.Sprintf("There is no ticket type %.80q; there are %q.", in.typ, in.ev.Types))
	case rest.Text(in.reason).Length() > rest.ReasonMax:
		return problem.InvalidField("reason", fmt.Sprintf("Must have at most %d characters.", rest.ReasonMax))
	}
	if in.site, err = siteOf(r); err != nil {
		return err
	}
	in.dry, err = rest.IsDryRun(r)
	return err
}

// ownGuests returns the guests that this request, or an earlier attempt of it, has created.
func (in *invitation) ownGuests(all []ledger.Guest) []ledger.Guest {
	return slices.DeleteFunc(slices.Clone(all), func(g ledger.Guest) bool { return g.List != in.list.ID })
}

func guestKey(name, email string) string { return strings.ToLower(name + "\n" + email) }

// check validates each guest and the total number of tickets. It does not check availability.
func (in *invitation) check() {
	lines := map[string]int{}
	for _, g := range in.guests {
		g.checkPerson(&in.Errors)
		g.resolve(in.ev, in.typ, &in.Errors)
		in.tickets += int(g.quantity)
		key := guestKey(string(g.Name), g.Email)
		if lines[key]++; lines[key] == 2 && len(in.warnings) < problem.MaxFieldErrors {
			in.warnings = append(in.warnings, fmt.Sprintf("%s is in several lines, and gets the tickets of each.", g.Name))
		}
	}
	if in.tickets > guestTicketsMax {
		in.Errors.Add("", "A list can have at most %d tickets, and this one has %d. Split it.", guestTicketsMax, in.tickets)
	}
}

// findRepeats adds an error for each guest who already has tickets from an earlier list, unless the request has the
// query parameter again=true.
func (in *invitation) findRepeats(present []ledger.Guest) {
	listed := map[string]bool{}
	for _, g := range present {
		if len(g.Seats) > 0 && g.List != in.list.ID && !in.again {
			listed[guestKey(g.Name, g.Email)] = true
		}
	}
	for _, g := range in.guests {
		if listed[guestKey(string(g.Name), g.Email)] {
			g.fail(&in.Errors, "This guest is on the list already. Delete the line, or allow more tickets with the "+
				"option again.")
		}
	}
}

// err returns the validation errors so far, sorted by line, or nil if there are none.
func (in *invitation) err() error {
	if len(in.Errors) == 0 {
		return nil
	}
	slices.SortStableFunc(in.Errors, func(a, b problem.FieldError) int {
		return cmp.Or(len(a.Pointer)-len(b.Pointer), strings.Compare(a.Pointer, b.Pointer))
	})
	return problem.Validation(in.Errors...)
}

// planGuests plans seats for the guests who have no hold yet, and returns those guests. Guests who requested specific
// seats come first.
func (s *Server) planGuests(ctx context.Context, in *invitation) ([]*guest, error) {
	waiting := slices.DeleteFunc(slices.Clone(in.guests), func(g *guest) bool { return g.hold != nil })
	if len(waiting) == 0 {
		return nil, in.err()
	}
	free, err := s.Node.FreePlaces(ctx, int16(in.allocation.No), in.ev.Number)
	if err != nil {
		return nil, err
	}
	plan := newSeating(in.ev, in.allocation.Name, free)
	slices.SortStableFunc(waiting, byChoice)
	for _, g := range waiting {
		plan.place(g, &in.Errors)
	}
	return waiting, in.err()
}

// newRequest returns a random idempotency key for one stock operation. The key need not be reproducible, because a
// retry of the guest list starts from the beginning.
func (in *invitation) newRequest() stock.Request {
	return stock.Request{Scope: in.list.ID, Key: uuid.New(), Fingerprint: in.list.ID}
}

// holdGuests places holds on the planned seats. If a buyer took a guest's seats first, it plans new seats for that
// guest and retries, up to inviteRounds times.
func (s *Server) holdGuests(ctx context.Context, in *invitation, waiting []*guest) (err error) {
	for range inviteRounds {
		named := 0
		for named < len(waiting) && len(waiting[named].seats) > 0 {
			named++
		}
		for _, group := range [][]*guest{waiting[:named], waiting[named:]} {
			if err := order.EachGuest(ctx, len(group), func(i int) error { return s.holdGuest(ctx, in, group[i]) }); err != nil {
				return err
			}
		}
		if waiting, err = s.planGuests(ctx, in); err != nil || len(waiting) == 0 {
			return err
		}
	}
	for _, g := range waiting {
		g.fail(&in.Errors, "Buyers took this guest's seats first. Resend the list, or hold seats back for it.")
	}
	return in.err()
}

func (s *Server) holdGuest(ctx context.Context, in *invitation, g *guest) (err error) {
	want := placement.Request{TTL: min(order.GuestHold, in.ev.MaxTTL)}
	want.SetParts(g.parts)
	want.SetAllocations(in.allocation.No.Mask())
	a, err := s.Placer.PlaceExact(ctx, holds.PlacementEvent(in.ev), want, placement.Caller{Idempotency: in.newRequest()})
	if err == nil && (a.Code == stock.CodeOK || a.Code == stock.CodeReplay) {
		g.hold = a.Hold
	}
	if err == nil && a.Code == stock.CodeLimitBusy { // guests have no limits, so the ledger is halted or recovering
		return rest.StockProblem(in.ev, a, "hold")
	}
	return err
}

func (g *guest) orderID() uuid.UUID {
	return stock.NewCoordinatedID(stock.CoordinatorOf(g.hold.ID), g.hold.ID, g.hold.ID, "order")
}

// orderGuests commits the guest list to the ledger, creating one order for each guest's held seats.
func (s *Server) orderGuests(ctx context.Context, in *invitation) error {
	list := &in.list
	list.Check = func(present []ledger.Guest) error {
		in.findRepeats(s.Contacts.OpenGuests(present))
		return in.err()
	}
	open := make([]order.OpenRequest, len(in.guests))
	for i, g := range in.guests {
		list.Names, list.Notes = append(list.Names, string(g.Name)), append(list.Notes, string(g.Note))
		open[i] = order.OpenRequest{ID: g.orderID(), Request: in.newRequest(), Hold: *g.hold,
			Lines:    in.ev.OrderLines(g.hold.Seats),
			Currency: in.ev.Currency, Name: string(g.Name), Email: g.Email, Language: in.language}
	}
	return s.Orders.Invite(ctx, list, open, in.key.Person)
}

// withdrawGuests releases the holds and orders of a guest list that failed. It ignores errors, because the holds and
// orders expire anyway.
func (s *Server) withdrawGuests(r *http.Request, in *invitation) {
	ctx, cancel := rest.DetachContext(r.Context())
	defer cancel()
	_ = order.EachGuest(ctx, len(in.guests), func(i int) error {
		if g := in.guests[i]; g.hold != nil &&
			errors.Is(s.Orders.Withdraw(ctx, g.orderID(), in.newRequest()), order.ErrNotFound) {
			_, _ = s.Release(r.WithContext(ctx), *g.hold, in.newRequest())
		}
		return nil
	})
}

// writeInvited issues the tickets of a committed guest list and writes the guests as the response. If it fails, a retry
// of the request issues the remaining tickets.
func (s *Server) writeInvited(ctx context.Context, w http.ResponseWriter, in *invitation, status int) error {
	rules, err := s.Orders.TicketRules(ctx, in.ev.Number)
	if err != nil {
		return err
	}
	all, err := s.Node.Guests(ctx, in.ev.Number)
	if err != nil {
		return err
	}
	own := in.ownGuests(all)
	named := rules.Names != "none" && in.ev.Limits[stock.DimensionDocument] == 0
	err = order.EachGuest(ctx, len(own), func(i int) error { return s.Orders.IssueGuest(ctx, &own[i], named) })
	if err != nil {
		return problem.New(problem.SegmentMoving,
			"The guests are on the list, and their tickets are being issued. Retry the request with the same key.").
			WithRetryAfter(problem.UnavailableRetry).WithCause(err)
	}
	if all, err = s.Node.Guests(ctx, in.ev.Number); err != nil {
		return err
	}
	if err := s.RecordOrigin(ctx, in.list.ID, in.key.ID); err != nil {
		return err
	}
	doc := s.guestsDoc(in.ev, in.ownGuests(all), in.site, false, rest.Credential{})
	doc.Warnings = in.warnings
	if rules.Names == rest.NamesRequired && (!named || doc.Tickets > len(doc.Guests)) {
		doc.Warnings = append(doc.Warnings, "Some tickets still need a name. Guests enter it on the page of their link.")
	}
	return rest.WriteJSON(w, status, doc)
}

// preview returns the response to a dry run.
func (in *invitation) preview() GuestsDoc {
	doc := GuestsDoc{Event: rest.PrefixEvent + in.ev.ID.String(), DryRun: true, Tickets: in.tickets, Warnings: in.warnings}
	for _, g := range in.guests {
		places := in.ev.SeatLabels(g.seats)
		for _, p := range g.parts {
			if p.Ask.Quantity > 0 {
				places = append(places, in.ev.PrimarySegment(p.Segment).Section)
			}
		}
		doc.Guests = append(doc.Guests, GuestDoc{Name: string(g.Name), Email: g.Email, Note: string(g.Note),
			Tickets: int(g.quantity), Type: in.ev.Types[g.typ], Places: places})
	}
	return doc
}
