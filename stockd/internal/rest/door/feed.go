package door

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/hex"
	"net/http"

	"github.com/google/uuid"

	"ticketrush/internal/admission"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/ticket/gate"
)

// feedPage is the number of tickets, and of seats, on a page of the feed.
const feedPage = 5000

// feedDoc is a page of the feed. Its rows are arrays, which halves its size.
type feedDoc struct {
	Reset     bool     `json:"reset"`
	More      bool     `json:"more"`
	Next      string   `json:"next"`
	Now       string   `json:"now"`
	Rehearsal bool     `json:"rehearsal"`
	Rules     rulesDoc `json:"rules"`
	Tickets   [][]any  `json:"tickets"`
	Seats     [][]any  `json:"seats"`
}

type rulesDoc struct {
	Event     uuid.UUID           `json:"event"`
	Keys      []ed25519.PublicKey `json:"keys"`
	Withdrawn []ed25519.PublicKey `json:"withdrawn_keys"`
	Names     string              `json:"names"`
	Period    [2]int64            `json:"period"`
	Types     []typeDoc           `json:"types"`
}

type typeDoc struct {
	Name    string     `json:"name"`
	Days    bool       `json:"days"`
	Windows [][2]int64 `json:"windows"`
}

// ListTickets handles GET /v1/door/tickets and GET /v1/events/{ev}/door/tickets.
func (s *Server) ListTickets(w http.ResponseWriter, r *http.Request) error {
	by, err := s.scanner(r)
	if err != nil {
		return err
	}
	cursor, err := admission.ParseCursor(r.URL.Query().Get("since"))
	if err != nil {
		return problem.InvalidField("since", "Use the cursor from the previous response, or omit it to start over.")
	}
	rules, err := s.Orders.TicketRules(r.Context(), by.event.Number)
	if err != nil {
		return err
	}
	page, err := s.Door.Changes(r.Context(), by.scope, cursor, feedPage)
	if err != nil {
		return err
	}
	keys := s.Orders.TicketKeys()
	doc := feedDoc{Reset: page.Reset, More: page.More, Next: page.Next.String(), Now: rest.FormatTime(s.Now()),
		Rehearsal: by.scope.Rehearsal, Tickets: make([][]any, len(page.Tickets)), Seats: make([][]any, len(page.Seats)),
		Rules: rulesDoc{Event: by.event.ID, Keys: keys.Good, Withdrawn: append([]ed25519.PublicKey{}, keys.Withdrawn...),
			Names: rules.Names, Period: periodOf(by.event.Validity()), Types: describeTypes(by.event)}}
	for i := range page.Tickets {
		doc.Tickets[i] = ticketRow(by.event, &page.Tickets[i])
	}
	for i, seat := range page.Seats {
		inside := 0
		if seat.Scanned && !seat.Exit {
			inside = 1
		}
		doc.Seats[i] = []any{seat.Seat, inside, seat.At.UnixMilli(), seat.Gate}
	}
	return rest.WriteJSON(w, http.StatusOK, doc)
}

func periodOf(v admission.Validity) [2]int64 {
	return [2]int64{v.From.UnixMilli(), v.Until.UnixMilli()}
}

func describeTypes(ev *rest.Event) []typeDoc {
	v, types := ev.Validity(), make([]typeDoc, len(ev.Types))
	for i, name := range ev.Types {
		var windows [][2]int64
		for _, day := range v.DaysOf(int16(i)) {
			windows = append(windows, [2]int64{day.From.UnixMilli(), day.Until.UnixMilli()})
		}
		if types[i] = (typeDoc{name, windows != nil, windows}); windows == nil {
			types[i].Windows = [][2]int64{periodOf(v)}
		}
	}
	return types
}

// ticketRow describes a ticket without its code. The holder's name is encrypted with that code.
func ticketRow(ev *rest.Event, t *admission.ChangedTicket) []any {
	var holder []byte
	if t.Holder != "" && t.VoidReason == "" {
		holder = gate.Seal(t.Code, t.Salt, t.Holder, t.Document)
	}
	encode := base64.RawURLEncoding.EncodeToString
	return []any{hex.EncodeToString(t.ID[:]), rest.OrderNumber(t.OrderID), t.Seat, ev.SeatLabel(t.Seat), t.Type,
		t.VoidReason, encode(gate.CodeHash(t.Code)), encode(holder)}
}
