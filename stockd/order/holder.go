package order

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

const (
	holderDomain = "ticketrush/holder/v1"
	saltBytes    = 16
)

// HolderHash returns the value that binds a ticket code to its holder: a truncated hash of a salt, the holder's name
// and the keyed hash of an optional identity document. The salt is stored and erased with the name, so an erased name
// cannot be guessed from the code.
func HolderHash(salt []byte, name string, document []byte) (short [8]byte) {
	h := sha256.New()
	h.Write([]byte(holderDomain))
	for _, part := range [][]byte{salt, []byte(name), document} {
		h.Write(binary.BigEndian.AppendUint16(nil, uint16(len(part))))
		h.Write(part)
	}
	copy(short[:], h.Sum(nil))
	if short == ([8]byte{}) { // zero is reserved for tickets without a name
		short[0] = 1
	}
	return short
}

// TicketRefused is the error for a ticket change that the ledger rejected.
type TicketRefused struct{ Why ledger.TicketChange }

func (e *TicketRefused) Error() string {
	return fmt.Sprintf("the ticket change was rejected (%d)", e.Why)
}

// changeResult converts the ledger's result code for a ticket change to an error. The "again" result is true if the
// change had already been made.
func changeResult(answer int32, err error) (again bool, _ error) {
	switch out := ledger.TicketChange(answer); {
	case err != nil:
		return false, err
	case out == ledger.ChangeDone:
		return false, nil
	case out == ledger.ChangeAgain, out == ledger.ChangeSame:
		return true, nil
	case out == ledger.ChangeNone:
		return false, ErrNotFound
	}
	return false, &TicketRefused{Why: ledger.TicketChange(answer)}
}

// ticketChangeResult is like changeResult, for changes that are not allowed after check-in. The ledger reports a
// checked-in ticket as ChangeTooLate, and this method replaces that with the more specific ChangeCheckedIn.
func (s *Service) ticketChangeResult(ctx context.Context, ticket uuid.UUID, outcome int32,
	err error) (again bool, _ error) {
	if err == nil && outcome == int32(ledger.ChangeTooLate) {
		var t ledger.Ticket
		if t, err = s.Ticket(ctx, ticket); t.CheckedIn {
			outcome = int32(ledger.ChangeCheckedIn)
		}
	}
	return changeResult(outcome, err)
}

// signTicket returns the signed code of a ticket.
func (s *Service) signTicket(ctx context.Context, event stock.EventID, id uuid.UUID, seat stock.SeatID, typ int16,
	holder [8]byte) (string, error) {
	e, err := s.ledger.EventForTickets(ctx, event)
	if err != nil {
		return "", err
	}
	return TicketCode{Event: e.Uid, Ticket: id, Seat: seat, Type: typ, ValidFrom: s.config.Now(),
		ValidUntil: e.ValidUntil, Holder: holder}.Sign(s.config.TicketKeys[0]), nil
}

// NameRequest is a request to bind a ticket to a named holder.
type NameRequest struct {
	Ticket      uuid.UUID
	Request     uuid.UUID // the idempotency key; a retry returns the same ticket
	Fingerprint uuid.UUID
	Name        string
	Document    []byte // 16-byte keyed hash of an identity document, or nil
	DocumentMax int32  // maximum tickets per document for the event; 0 is unlimited
	Force       bool   // ignore the deadline and the limit
}

// NameTicket voids a ticket and issues a replacement whose code is bound to the holder's name. The "again" result is
// true if the request is a replay or the ticket already has this name. Errors: TicketRefused, ErrNotFound.
func (s *Service) NameTicket(ctx context.Context, w NameRequest) (t ledger.Ticket, again bool, err error) {
	old, err := s.Ticket(ctx, w.Ticket)
	if err != nil {
		return t, false, err
	}
	salt := make([]byte, saltBytes)
	_, _ = rand.Read(salt) // never fails
	id := deriveID("ticket.name", w.Ticket, w.Request)
	code, err := s.signTicket(ctx, old.Event, id, old.Seat, old.Type, HolderHash(salt, w.Name, w.Document))
	if err != nil {
		return t, false, err
	}
	out, err := s.ledger.TicketName(ctx, ledger.TicketName{Ticket: w.Ticket, NewID: id, Code: code, Name: w.Name,
		Document: w.Document, Salt: salt,
		DocumentMax: w.DocumentMax, Force: w.Force, Fingerprint: w.Fingerprint, Now: s.config.Now()})
	if again, err = s.ticketChangeResult(ctx, w.Ticket, out, err); err != nil {
		return t, false, err
	}
	if out == int32(ledger.ChangeSame) {
		id = w.Ticket
	}
	t, err = s.Ticket(ctx, id)
	return t, again, err
}

// deriveID returns a deterministic ID for the object that a request creates, which makes the request idempotent.
func deriveID(what string, of, request uuid.UUID) uuid.UUID {
	h := sha256.New()
	h.Write([]byte("ticketrush/order/v1/" + what + "\x00"))
	h.Write(of[:])
	h.Write(request[:])
	id := uuid.UUID(h.Sum(nil)[:16])
	id[6], id[8] = 0x80|id[6]&0x0f, 0x80|id[8]&0x3f
	return id
}

// TicketRules returns an event's rules for naming and transferring tickets, or ErrNotFound.
func (s *Service) TicketRules(ctx context.Context, event stock.EventID) (ledger.TicketRules, error) {
	r, err := s.ledger.TicketRules(ctx, event)
	if errors.Is(err, ledger.ErrNotFound) {
		return r, ErrNotFound
	}
	return r, err
}

// SetTicketRules replaces an event's rules for naming and transferring tickets.
func (s *Service) SetTicketRules(ctx context.Context, event stock.EventID, r ledger.TicketRules) error {
	return s.ledger.TicketRulesSet(ctx, event, r, s.config.Now())
}

// TicketChanges returns, for each seat of an order, how often its ticket was renamed and transferred.
func (s *Service) TicketChanges(ctx context.Context, order uuid.UUID) (map[stock.SeatID]ledger.LineChanges, error) {
	return s.ledger.TicketChanges(ctx, order)
}
