package door

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/admission"
	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/ticket/gate"
)

// scansBody is either one online scan or a batch of offline scans.
type scansBody struct {
	Event     string    `json:"event,omitempty"`
	Rehearsal *bool     `json:"rehearsal,omitempty"`
	Gate      rest.Text `json:"gate,omitempty"`

	ID        string  `json:"id,omitempty"`
	Code      *string `json:"code,omitempty"`
	Ticket    string  `json:"ticket,omitempty"`
	Direction string  `json:"direction,omitempty"`

	SentAt *time.Time    `json:"sent_at,omitempty"`
	Scans  []offlineScan `json:"scans,omitempty"`
}

// ticketDoc describes a ticket to door staff.
type ticketDoc struct {
	Short string        `json:"short,omitempty"`
	Seat  *stock.SeatID `json:"seat,omitempty"`
	Label string        `json:"label,omitempty"`
	Type  string        `json:"type,omitempty"`
}

func describeTicket(ev *rest.Event, orderID uuid.UUID, seat stock.SeatID, typ int16) ticketDoc {
	return ticketDoc{rest.OrderNumber(orderID), &seat, ev.SeatLabel(seat), rest.NameAt(ev.Types, typ)}
}

type scanDoc struct {
	ID        uuid.UUID `json:"id"`
	Ticket    string    `json:"ticket"`
	Gate      string    `json:"gate"`
	At        string    `json:"at"`
	Direction string    `json:"direction"`
}

func describeScan(s *admission.Scan) *scanDoc {
	if s == nil {
		return nil
	}
	return &scanDoc{s.ID, rest.PrefixTicket + s.Ticket.String(), s.Gate, rest.FormatTime(s.At), direction(s)}
}

func direction(s *admission.Scan) string {
	if s.Exit {
		return "out"
	}
	return "in"
}

type verdictDoc struct {
	ID        uuid.UUID   `json:"id"`
	Result    gate.Result `json:"result"`
	Colour    string      `json:"colour"`
	Direction string      `json:"direction"`
	Rehearsal bool        `json:"rehearsal"`
	At        string      `json:"at"`
	Ticket    string      `json:"ticket,omitempty"`
	ticketDoc
	Holder     string   `json:"holder,omitempty"`
	Reentry    bool     `json:"reentry,omitempty"`
	Previous   *scanDoc `json:"previous,omitempty"`
	Reason     string   `json:"reason,omitempty"`
	ValidFrom  string   `json:"valid_from,omitempty"`
	ValidUntil string   `json:"valid_until,omitempty"`
}

// Scan handles POST /v1/door/scans and POST /v1/events/{ev}/door/scans.
func (s *Server) Scan(w http.ResponseWriter, r *http.Request) error {
	by, err := s.scanner(r)
	if err != nil {
		return err
	}
	var body scansBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	if body.Event != "" && body.Event != rest.PrefixEvent+by.event.ID.String() ||
		body.Rehearsal != nil && *body.Rehearsal != by.scope.Rehearsal {
		return problem.New(problem.DoorMismatch, "Nothing was stored. Open the door link that made these scans.")
	}
	var f problem.FieldErrors
	scan := admission.Scan{APIKey: by.key.ID, At: s.Now()}
	if by.link != nil {
		scan.Gate = by.link.Name
	} else {
		scan.Gate = checkGateName(body.Gate, "/gate", &f)
	}
	if body.Scans != nil {
		scans := body.offlineScans(scan, &f)
		if len(f) > 0 {
			return problem.Validation(f...)
		}
		return s.upload(w, r, by, scans)
	}
	scan.ID, scan.Exit = parseScan(body.ID, body.Direction, "", &f)
	if (body.Code == nil) == (body.Ticket == "") {
		f.Add("", "Send one of code, ticket and scans.")
	} else if body.Code == nil {
		scan.Ticket = parseTicket(body.Ticket, "", &f)
	}
	if len(f) > 0 {
		return problem.Validation(f...)
	}
	doc := verdictDoc{ID: scan.ID, Direction: direction(&scan), Rehearsal: by.scope.Rehearsal,
		At: rest.FormatTime(scan.At)}
	if doc.Result, err = s.decide(r.Context(), by, scan, body.Code, &doc); err != nil {
		return err
	}
	doc.Colour = doc.Result.Colour()
	return rest.WriteJSON(w, http.StatusOK, doc)
}

func parseScan(idText, direction, pointer string, f *problem.FieldErrors) (id uuid.UUID, exit bool) {
	id, err := uuid.Parse(idText)
	if err != nil || id == uuid.Nil {
		f.Add(pointer+"/id", "Must be a new UUID for each scan, and the same for its retries.")
	}
	if direction != "" && direction != "in" && direction != "out" {
		f.Add(pointer+"/direction", "Must be in or out.")
	}
	return id, direction == "out"
}

func parseTicket(text, pointer string, f *problem.FieldErrors) uuid.UUID {
	id, err := uuid.Parse(strings.TrimPrefix(text, rest.PrefixTicket))
	if err != nil {
		f.Add(pointer+"/ticket", "Must be a ticket's ID, as tkt_… or as 32 hexadecimal digits.")
	}
	return id
}

// decide checks and records an online scan, and adds the details of its result to doc. If code is nil, the scan names
// its ticket.
func (s *Server) decide(ctx context.Context, by *scanner, scan admission.Scan, code *string,
	doc *verdictDoc) (gate.Result, error) {
	t, result, err := s.findTicket(ctx, by.event, scan.Ticket, code)
	if err != nil || result != gate.OK {
		return result, err
	}
	scan.Ticket, doc.Ticket, doc.Holder = t.ID, rest.PrefixTicket+t.ID.String(), t.Holder
	doc.ticketDoc = describeTicket(by.event, t.OrderID, t.Seat, t.Type)
	if !scan.Exit && !rest.IsVoid(&t) {
		if timing, window := by.scope.Validity.Check(t.Type, scan.At); timing != admission.OnTime {
			doc.ValidFrom, doc.ValidUntil = rest.FormatTime(window.From), rest.FormatTime(window.Until)
			return gate.Result(timing), nil
		}
		rules, err := s.Orders.TicketRules(ctx, by.event.Number)
		if err != nil || rules.Names == rest.NamesRequired && !t.Named {
			return gate.NoName, err
		}
	}
	v, err := s.Door.Scan(ctx, by.scope, scan)
	doc.Reentry, doc.Previous = v.Reentry, describeScan(v.Other)
	if v.Result == admission.Revoked {
		doc.Reason = v.Ticket.VoidReason
	}
	return gate.Result(v.Result), err
}

// findTicket returns the event's ticket with the code or, if that is nil, with the ID. The result is gate.OK if there
// is one.
func (s *Server) findTicket(ctx context.Context, ev *rest.Event, id uuid.UUID, code *string) (t ledger.Ticket,
	_ gate.Result, _ error) {
	var parsed order.TicketCode
	if code != nil {
		var err error
		parsed, err = s.Orders.TicketKeys().Parse(strings.TrimSpace(*code))
		switch _, short := gate.ParseShortCode(*code); {
		case short:
			return t, gate.ShortCode, nil
		case errors.Is(err, order.ErrTicketSignature):
			return t, gate.Forged, nil
		case err != nil:
			return t, gate.Unreadable, nil //nolint:nilerr // an unreadable code is a verdict
		case parsed.Event != ev.ID:
			return t, gate.WrongEvent, nil
		}
		id = parsed.Ticket
	}
	t, err := s.Orders.Ticket(ctx, id)
	switch {
	case err != nil && !errors.Is(err, order.ErrNotFound):
		return t, "", err
	case parsed.Withdrawn && t.Code != strings.TrimSpace(*code):
		return t, gate.Forged, nil
	case t.Event != ev.Number:
		return t, gate.Unlisted, nil
	}
	return t, gate.OK, nil
}

// Undo handles POST /v1/door/scans/{scan}/undo and POST /v1/events/{ev}/door/scans/{scan}/undo.
func (s *Server) Undo(w http.ResponseWriter, r *http.Request) error {
	by, err := s.scanner(r)
	if err != nil {
		return err
	}
	id, err := uuid.Parse(r.PathValue("scan"))
	if err != nil {
		return problem.InvalidField("scan", "Use the id of a scan.")
	}
	u, err := s.Door.Undo(r.Context(), by.scope, id)
	if errors.Is(err, ledger.ErrNotFound) || err == nil && u.Scan == nil {
		return problem.New(problem.NotFound, "The event has no such scan. Upload an offline scan before you undo it.")
	}
	if err != nil {
		return err
	}
	scan := describeScan(u.Scan)
	if u.Changed {
		s.audit(r, by, "door.undo", scan.Ticket, by.event.SeatLabel(u.Scan.Seat)+" "+scan.Direction+" at gate "+
			scan.Gate+", "+by.event.FormatLocal(u.Scan.At))
	}
	return rest.WriteJSON(w, http.StatusOK, map[string]any{"id": id, "ticket": scan.Ticket, "seat": u.Scan.Seat,
		"inside": u.History.Inside(by.scope.Validity, u.Scan.Type, s.Now()) != nil, "rehearsal": by.scope.Rehearsal})
}
