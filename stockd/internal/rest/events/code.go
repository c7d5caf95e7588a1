package api

import (
	"errors"
	"net/http"

	"ticketrush/ledger"
	"ticketrush/pass"
	"ticketrush/stockd/node"
)

// saleCodeHeader carries a buyer's sale code.
const saleCodeHeader = "X-Sale-Code"

// Lengths of a sale code, in letters and digits. Ten random ones are harder to guess than an access code.
const (
	saleCodeMin = 10
	saleCodeMax = 40
)

func codeRefused(reason, detail string) *problem {
	return refuse(kindCodeRefused, detail).with("reason", reason)
}

// plainCode is the form in which the ledger finds a code; ok is false for a text that cannot be one.
func plainCode(text string) (plain string, ok bool) {
	if len(text) > 4*saleCodeMax {
		return "", false
	}
	plain = pass.PlainSaleCode(text)
	return plain, len(plain) >= saleCodeMin && len(plain) <= saleCodeMax
}

// saleCode requires a sale code that is good now. It asks the ledger each time, so that a revocation counts at once.
func (s *server) saleCode(r *http.Request, ev *event) (code *ledger.Code, err error) {
	text := r.Header.Get(saleCodeHeader)
	if text == "" {
		return nil, codeRefused("missing", "Send the code as "+saleCodeHeader+".")
	}
	plain, ok := plainCode(text)
	if ok {
		code, err = s.Node.CodeFind(r.Context(), ev.Number, plain)
	}
	switch {
	case !ok || errors.Is(err, ledger.ErrNotFound):
		return nil, codeRefused("unknown", "This is not a code of this event. Check it for typing mistakes.")
	case err != nil:
		return nil, err
	case code.Revoked:
		return nil, codeRefused("revoked", "The organiser has withdrawn this code.")
	case s.Now().Before(code.Terms.From):
		return nil, codeRefused("not-yet-valid", "This code works from "+ev.clock(code.Terms.From)+".").
			with("valid_from", code.Terms.From.UTC()).with("time_zone", ev.Location().String())
	case !code.Terms.Until.IsZero() && !s.Now().Before(code.Terms.Until):
		return nil, codeRefused("expired", "This code worked until "+ev.clock(code.Terms.Until)+".")
	}
	return code, nil
}

// eventWithCode finds the event of a path, and requires a sale code of it.
func (s *server) eventWithCode(r *http.Request) (*event, *ledger.Code, error) {
	ev, err := s.event(r)
	if err != nil {
		return nil, nil, err
	}
	code, err := s.saleCode(r, ev)
	return ev, code, err
}

type openedDoc struct {
	Terms    codeTerms `json:"terms"`
	Currency string    `json:"currency"`
	Left     *int32    `json:"left,omitempty"`
}

func (s *server) getCode(w http.ResponseWriter, r *http.Request) error {
	ev, code, err := s.eventWithCode(r)
	if err != nil {
		return err
	}
	terms := code.Terms
	terms.Types &= ev.typesOf(node.AccessCode)
	terms.Allocations &= ev.node().OpenTo(node.AccessCode)
	doc := openedDoc{Terms: ev.withoutTypes(ev.hiddenTypes() &^ terms.Types).codeTerms(&terms), Currency: ev.Currency}
	if terms.Uses > 0 {
		doc.Left = new(max(0, terms.Uses-code.Used))
	}
	return answer(w, http.StatusOK, doc)
}

// postCodePlace exchanges a sale code for an access code of the room's present edition. The room counts its places.
func (s *server) postCodePlace(w http.ResponseWriter, r *http.Request) error {
	ev, code, err := s.eventWithCode(r)
	if err != nil {
		return err
	}
	if code.Terms.Places == 0 {
		return codeRefused("no-place", "This code opens no place before the line. Join the line, and use it in the shop.")
	}
	if err := s.requirePlaces(r.Context(), ev, code); err != nil {
		return err
	}
	room, err := s.Node.RoomByName(r.Context(), ev.Room)
	if errors.Is(err, ledger.ErrNotFound) || s.RoomKeys == nil || s.IssueCode == nil {
		return codeRefused("no-place", "The waiting room of this event is not open to codes yet. Try again later.")
	}
	if err != nil {
		return err
	}
	if code.Edition < room.Edition {
		serial, err := s.IssueCode(r.Context(), ev.Room, "sale code")
		if err != nil {
			return refuse(kindMoving, "The waiting room does not answer. Repeat the request.").
				after(jitter(overloadRetry)).because(err)
		}
		access := s.RoomKeys.AccessCodes(ev.Room, uint16(room.Edition)).Write(serial, code.Terms.Places)
		plain, _ := plainCode(r.Header.Get(saleCodeHeader))
		if code.AccessCode, err = s.Node.CodeAccessSet(r.Context(), room.Edition, access, ev.Number, plain); err != nil {
			return err
		}
	}
	return answer(w, http.StatusOK, map[string]string{"room": ev.Room, "access_code": code.AccessCode})
}
