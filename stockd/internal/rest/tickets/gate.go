package tickets

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/google/uuid"

	"ticketrush/internal/admission"
	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
	"ticketrush/stockd/ticket/gate"
)

const (
	RevokedPage = 5000 // revocations per page
	// revokedOverlap is how far the cursor after the last page of revocations is set back from the current time. A
	// revocation gets its timestamp before it commits, so the next poll must read the most recent entries again.
	revokedOverlap = time.Minute
	lateScansMax   = 500
	gateNameMax    = 64
)

// bundle returns a gate bundle for offline ticket checks, with the event's data and keys but no tickets yet.
func (s *Server) bundle(r *http.Request, ev *rest.Event) (*gate.Bundle, error) {
	rules, err := s.Orders.TicketRules(r.Context(), ev.Number)
	if err != nil {
		return nil, err
	}
	b := &gate.Bundle{
		Format: gate.Format, Event: ev.ID, Slug: ev.Slug, Name: ev.Name, Venue: ev.Venue, TimeZone: ev.TimeZone,
		StartsAt:  ev.StartsAt.UTC(),
		ValidFrom: ev.StartsAt.Add(-order.DoorsBefore).UTC(), ValidUntil: ev.TicketsExpireAt().UTC(),
		AsOf: s.Now().UTC().Truncate(time.Millisecond), Names: rules.Names, Types: ev.Types,
		Seats: map[string]string{}, Holders: map[uuid.UUID][]byte{}, Revoked: map[uuid.UUID]string{},
		Codes: map[uuid.UUID][]byte{},
	}
	b.SetKeys(s.Orders.TicketKeys())
	b.SetDays(ev.Validity())
	return b, nil
}

// addToBundle adds a ticket's seat label and encrypted holder name to b, the data with which gates check tickets
// offline. If any signing key is compromised, it also adds the hash of the ticket's code, so that gates can detect
// codes forged with that key.
func addToBundle(ev *rest.Event, b *gate.Bundle, t *ledger.GateTicket) {
	b.Seats[strconv.FormatInt(int64(t.Seat), 10)] = ev.SeatLabel(t.Seat)
	if t.Holder != "" {
		b.Holders[t.ID] = gate.Seal(t.Code, t.Salt, t.Holder, t.Document)
	}
	if len(b.Withdrawn) > 0 {
		b.Codes[t.ID] = gate.CodeHash(t.Code)
	}
}

// GetGateBundle handles GET /v1/events/{ev}/gate-bundle.
func (s *Server) GetGateBundle(w http.ResponseWriter, r *http.Request) error {
	ev, _, err := s.EventForKey(r, rest.ScopeGate)
	if err == nil {
		err = ev.RequireTickets()
	}
	if err != nil {
		return err
	}
	b, err := s.bundle(r, ev)
	if err != nil {
		return err
	}
	cursor := revokedCursor{}
	for more := true; more; {
		var list []ledger.RevokedTicket
		if list, cursor, more, err = s.readRevoked(r, ev, cursor); err != nil {
			return err
		}
		for _, t := range list {
			b.Revoked[t.ID] = t.Reason
		}
	}
	b.Since = cursor.String()
	// A ticket that is replaced between the two queries is in neither list, so the gate shows an amber warning for it.
	tickets, err := s.Orders.TicketsForGate(r.Context(), ev.Number)
	if err != nil {
		return err
	}
	ids := make([]uuid.UUID, len(tickets))
	for i := range tickets {
		addToBundle(ev, b, &tickets[i])
		ids[i] = tickets[i].ID
	}
	var lastLoss time.Time
	if orders, ok := s.Orders.(lossReporter); ok {
		if lastLoss, err = orders.LastLoss(r.Context()); err != nil {
			return err
		}
	}
	b.SetTickets(ids, lastLoss)
	if s.Door != nil {
		seats, err := s.Door.LastScans(r.Context(), ev.Number)
		if err != nil {
			return err
		}
		b.SetLastScans(seats)
	}
	return rest.WriteJSON(w, http.StatusOK, b)
}

// lossReporter is optionally implemented by Orders. It reports the last time that the ledger may have lost issued
// tickets, for example in a restore from backup.
type lossReporter interface {
	LastLoss(ctx context.Context) (time.Time, error)
}

var _ lossReporter = (*order.Service)(nil)

// revokedCursor is a pagination cursor in the list of revoked tickets.
type revokedCursor struct {
	at time.Time
	id uuid.UUID
}

// String encodes the cursor for clients.
func (p revokedCursor) String() string {
	return base64.RawURLEncoding.EncodeToString(append(binary.BigEndian.AppendUint64(nil, uint64(p.at.UnixMicro())),
		p.id[:]...))
}

func parseRevokedCursor(text string) (p revokedCursor, err error) {
	if text == "" {
		return p, nil
	}
	b, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(b) != 8+len(p.id) {
		return p, problem.InvalidField("since", "Use the cursor from the previous response, or omit it to start over.")
	}
	p.at, p.id = time.UnixMicro(int64(binary.BigEndian.Uint64(b))), uuid.UUID(b[8:])
	return p, nil
}

// readRevoked returns one page of revoked tickets and the cursor of the next page.
func (s *Server) readRevoked(r *http.Request, ev *rest.Event,
	from revokedCursor) (list []ledger.RevokedTicket, next revokedCursor, more bool, err error) {
	now := s.Now()
	list, err = s.Orders.TicketsRevoked(r.Context(), ev.Number, from.at, from.id, RevokedPage)
	if err != nil {
		return nil, from, false, err
	}
	if len(list) == RevokedPage {
		last := list[len(list)-1]
		return list, revokedCursor{last.VoidedAt, last.ID}, true, nil
	}
	next = from
	if end := now.Add(-revokedOverlap); end.After(from.at) {
		next = revokedCursor{at: end}
	}
	return list, next, false, nil
}

type revocationDoc struct {
	Ticket   string `json:"ticket"`
	Reason   string `json:"reason"`
	VoidedAt string `json:"voided_at"`
}

// ListRevocations handles GET /v1/events/{ev}/revocations.
func (s *Server) ListRevocations(w http.ResponseWriter, r *http.Request) error {
	ev, _, err := s.EventForKey(r, rest.ScopeGate)
	if err == nil {
		err = ev.RequireTickets()
	}
	if err != nil {
		return err
	}
	from, err := parseRevokedCursor(r.URL.Query().Get("since"))
	if err != nil {
		return err
	}
	list, next, more, err := s.readRevoked(r, ev, from)
	if err != nil {
		return err
	}
	docs := make([]revocationDoc, 0, len(list))
	for _, t := range list {
		docs = append(docs, revocationDoc{rest.PrefixTicket + t.ID.String(), t.Reason, rest.FormatTime(t.VoidedAt)})
	}
	return rest.WriteJSON(w, http.StatusOK, map[string]any{"revocations": docs, "next": next.String(), "more": more})
}

type scanBody struct {
	Ticket string     `json:"ticket"`
	Gate   string     `json:"gate,omitempty"`
	At     *time.Time `json:"at"`
}

type checkinsBody struct {
	Gate  string     `json:"gate,omitempty"`
	Code  string     `json:"code,omitempty"`
	Scans []scanBody `json:"scans,omitempty"`
	// Direction is "in", the default, or "out". It applies to Code.
	Direction string `json:"direction,omitempty"`
}

type scanDoc struct {
	Gate string `json:"gate"`
	At   string `json:"at"`
}

type verdictDoc struct {
	Result gate.Result `json:"result"`
	Colour string      `json:"colour"`
	Text   string      `json:"text"`
	Ticket string      `json:"ticket,omitempty"`
	Seat   string      `json:"seat,omitempty"`
	Type   string      `json:"type,omitempty"`
	Holder string      `json:"holder,omitempty"`
	First  *scanDoc    `json:"first,omitempty"`
}

func verdictOf(v gate.Verdict) verdictDoc {
	doc := verdictDoc{Result: v.Result, Colour: v.Colour, Text: v.Text, Seat: v.Seat, Type: v.Type, Holder: v.Holder}
	if v.Ticket != rest.NilID {
		doc.Ticket = rest.PrefixTicket + v.Ticket.String()
	}
	if v.First != nil {
		doc.First = &scanDoc{v.First.Gate, v.First.At.UTC().Format(time.RFC3339Nano)}
	}
	return doc
}

// CheckIn handles POST /v1/events/{ev}/checkins. It accepts either one live scan or a batch of offline scans.
func (s *Server) CheckIn(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.EventForKey(r, rest.ScopeGate)
	if err == nil {
		err = ev.RequireTickets()
	}
	if err != nil {
		return err
	}
	var body checkinsBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	scans, err := body.check()
	if err != nil {
		return err
	}
	req, err := rest.IdempotentRequest(r, rest.HashID("scope/key", key.ID[:]), "checkin", ev.ID.String(), body)
	if err != nil {
		return err
	}
	if body.Code == "" {
		verdicts, err := s.Orders.CheckInLate(r.Context(), ev.Number, scans, key.ID)
		if err != nil {
			return err
		}
		docs := make([]verdictDoc, 0, len(verdicts))
		for i, v := range verdicts {
			docs = append(docs, verdictOf(applyCheckin(gate.Verdict{Result: gate.OK, Colour: gate.OK.Colour(),
				Text: "Written down.", Ticket: scans[i].Ticket}, v, ev)))
		}
		return rest.WriteJSON(w, http.StatusOK, map[string]any{"results": docs})
	}
	exit := body.Direction == "out"
	v, err := s.verifyTicketCode(r, ev, body.Code, exit)
	if err != nil {
		return err
	}
	switch {
	case exit && (v.Result == gate.OK || v.Result == gate.Revoked):
		scan := admission.Scan{ID: rest.RequestID(req), Ticket: v.Ticket, Gate: body.Gate, At: s.Now(), APIKey: key.ID,
			Exit: true}
		if v, err = s.checkOut(r, ev, scan, v); err != nil {
			return err
		}
	case v.Result == gate.OK:
		found, err := s.Orders.CheckIn(r.Context(), ev.Number, v.Ticket, body.Gate, key.ID, rest.RequestID(req))
		if err != nil {
			return err
		}
		v = applyCheckin(v, found, ev)
	}
	return rest.WriteJSON(w, http.StatusOK, map[string]any{"results": []verdictDoc{verdictOf(v)}})
}

// checkOut records an exit, and returns v with its result.
func (s *Server) checkOut(r *http.Request, ev *rest.Event, scan admission.Scan, v gate.Verdict) (gate.Verdict, error) {
	if s.Door == nil {
		return v, problem.InvalidField("/direction", "This server does not record exits.")
	}
	found, err := s.Door.Scan(r.Context(), admission.Scope{Event: ev.Number, Validity: ev.Validity()}, scan)
	switch found.Result {
	case admission.OK:
		v.Result, v.Text = gate.OK, "Checked out. The ticket can enter again."
	case admission.NotInside:
		v.Result, v.Text = gate.NotInside, "Checked out, but this ticket was not checked in."
	default:
		v = applyCheckin(v, ledger.CheckinVerdict{Known: found.Result != admission.Unlisted,
			VoidReason: found.Ticket.VoidReason}, ev)
	}
	v.Colour = v.Result.Colour()
	return v, err
}

// applyCheckin combines v, the verdict from verifying a scanned ticket code, with found, the result of recording the
// check-in in the ledger. The ledger overrides v if the ticket is unknown, void or already checked in.
func applyCheckin(v gate.Verdict, found ledger.CheckinVerdict, ev *rest.Event) gate.Verdict {
	switch {
	case !found.Known:
		v.Result, v.Text = gate.Revoked, "The ledger does not know this ticket for this event. "+
			"Send the holder to the box office."
	case found.VoidReason != "":
		v.Result, v.Text = gate.Revoked, gate.RevokedText(found.VoidReason)
	case found.Again:
		first := gate.Scan(found.First)
		v.Result, v.Text, v.First = gate.Again, gate.RepeatText(v.Ticket, first, ev.Location()), &first
	}
	v.Colour = v.Result.Colour()
	return v
}

// verifyTicketCode checks a ticket code as a gate with an up-to-date bundle would. An exit is valid at any time.
func (s *Server) verifyTicketCode(r *http.Request, ev *rest.Event, code string, exit bool) (gate.Verdict, error) {
	b, err := s.bundle(r, ev)
	if err != nil {
		return gate.Verdict{}, err
	}
	parsed, err := s.Orders.TicketKeys().Parse(strings.TrimSpace(code))
	if err == nil && parsed.Event == ev.ID {
		t, err := s.Orders.Ticket(r.Context(), parsed.Ticket)
		switch {
		case errors.Is(err, order.ErrNotFound): // the check-in reports an unknown ticket
		case err != nil:
			return gate.Verdict{}, err
		case rest.IsVoid(&t):
			b.Revoked[t.ID] = t.VoidReason
		default:
			addToBundle(ev, b, &ledger.GateTicket{ID: t.ID, Seat: t.Seat, Code: t.Code, Holder: t.Holder, Document: t.Document,
				Salt: t.Salt})
		}
	}
	return b.Judge(code, s.Now(), exit), nil
}

func (b *checkinsBody) check() (scans []ledger.Scan, err error) {
	var f problem.FieldErrors
	name := func(pointer, text string) {
		if text == "" || utf8.RuneCountInString(text) > gateNameMax || strings.TrimSpace(text) != text ||
			strings.ContainsFunc(text, func(c rune) bool { return !unicode.IsPrint(c) }) {
			f.Add(pointer, "The gate's name must have 1 to %d printable characters.", gateNameMax)
		}
	}
	switch {
	case (b.Code == "") == (len(b.Scans) == 0):
		f.Add("", "Send either code, for a live scan, or scans that were made offline.")
	case b.Code != "":
		name("/gate", b.Gate)
		if utf8.RuneCountInString(b.Code) > 1000 {
			f.Add("/code", "Must have at most 1000 characters.")
		}
	case len(b.Scans) > lateScansMax:
		f.Add("/scans", "At most %d scans are allowed per request.", lateScansMax)
	}
	if b.Direction != "" && b.Direction != "in" && (b.Direction != "out" || b.Code == "") {
		f.Add("/direction", "Must be in or, for a live scan, out. Send offline exits to door/scans.")
	}
	for i, one := range b.Scans[:min(len(b.Scans), lateScansMax)] {
		at := fmt.Sprintf("/scans/%d", i)
		id, ok := rest.ParseID(one.Ticket, rest.PrefixTicket)
		if !ok {
			f.Add(at+"/ticket", "Invalid ticket ID.")
		}
		if one.Gate == "" {
			one.Gate = b.Gate
		}
		name(at+"/gate", one.Gate)
		if one.At == nil || one.At.Year() < 2000 || one.At.Year() > 2100 {
			f.Add(at+"/at", "Must be the time of the scan, in this century.")
			continue
		}
		scans = append(scans, ledger.Scan{Ticket: id, Gate: one.Gate, At: one.At.UTC().Truncate(time.Microsecond)})
	}
	if len(f) > 0 {
		return nil, problem.Validation(f...)
	}
	return scans, nil
}
