package order

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// ErrTicketCode means that a ticket code is malformed or its signature is invalid. The wrapping error gives the cause.
var ErrTicketCode = errors.New("not a valid ticket code")

// ErrTicketSignature is wrapped together with ErrTicketCode if no key verifies the signature.
var ErrTicketSignature = errors.New("the signature is of none of the keys")

// A ticket code is the base64url encoding of these fields, with sizes in bytes: version (1), a constant 1 (1), event
// (16), ticket (16), seat (8), type (2), valid from (5), valid until (5), holder (8), and an Ed25519 signature of
// ticketDomain followed by the fields. Integers are big-endian, and times are Unix seconds.
const (
	ticketVersion = 1
	ticketBytes   = 1 + 1 + 16 + 16 + 8 + 2 + 5 + 5 + 8
	ticketDomain  = "ticketrush/ticket/v1"
)

// TicketCode is the content of a ticket's signed code. A gate can verify it offline with the public key.
type TicketCode struct {
	Event      uuid.UUID
	Ticket     uuid.UUID
	Seat       stock.SeatID
	Type       int16
	ValidFrom  time.Time
	ValidUntil time.Time
	Holder     [8]byte // the HolderHash; zero if the ticket has no name
	// Withdrawn is set if the signing key is compromised. The code must then be checked against the issued codes.
	Withdrawn bool
}

// Sign returns the encoded code, signed with key.
func (c TicketCode) Sign(key ed25519.PrivateKey) string {
	b := make([]byte, 0, ticketBytes+ed25519.SignatureSize)
	b = append(b, ticketVersion, 1)
	b = append(b, c.Event[:]...)
	b = append(b, c.Ticket[:]...)
	b = binary.BigEndian.AppendUint64(b, uint64(c.Seat))
	b = binary.BigEndian.AppendUint16(b, uint16(c.Type))
	b = appendSeconds(b, c.ValidFrom)
	b = appendSeconds(b, c.ValidUntil)
	b = append(b, c.Holder[:]...)
	b = append(b, ed25519.Sign(key, append([]byte(ticketDomain), b...))...)
	return base64.RawURLEncoding.EncodeToString(b)
}

// TicketKeys holds the public keys that verify tickets. A code has no key ID, so each key is tried in turn.
type TicketKeys struct {
	Good      []ed25519.PublicKey // the first belongs to the current signing key
	Withdrawn []ed25519.PublicKey // compromised keys
}

// Parse decodes a code and verifies its signature. It checks neither the validity period nor revocation.
func (k TicketKeys) Parse(text string) (TicketCode, error) {
	b, err := decodeBase64URL(text)
	if err != nil {
		return TicketCode{}, fmt.Errorf("%w: %w", ErrTicketCode, errBase64URL)
	}
	if len(b) != ticketBytes+ed25519.SignatureSize {
		return TicketCode{}, fmt.Errorf("%w: it has %d bytes, a ticket has %d", ErrTicketCode, len(b),
			ticketBytes+ed25519.SignatureSize)
	}
	body, signature := b[:ticketBytes], b[ticketBytes:]
	if body[0] != ticketVersion {
		return TicketCode{}, fmt.Errorf("%w: version %d is not known", ErrTicketCode, body[0])
	}
	signed := append([]byte(ticketDomain), body...)
	fits := func(key ed25519.PublicKey) bool { return ed25519.Verify(key, signed, signature) }
	good := slices.ContainsFunc(k.Good, fits)
	if !good && !slices.ContainsFunc(k.Withdrawn, fits) {
		return TicketCode{}, fmt.Errorf("%w: %w", ErrTicketCode, ErrTicketSignature)
	}
	c := TicketCode{
		Event: uuid.UUID(body[2:18]), Ticket: uuid.UUID(body[18:34]), Seat: stock.SeatID(binary.BigEndian.Uint64(body[34:])),
		Type: int16(binary.BigEndian.Uint16(body[42:])), ValidFrom: decodeSeconds(body[44:]),
		ValidUntil: decodeSeconds(body[49:]), Withdrawn: !good,
	}
	copy(c.Holder[:], body[54:])
	return c, nil
}

func appendSeconds(b []byte, t time.Time) []byte {
	s := uint64(t.Unix())
	return append(b, byte(s>>32), byte(s>>24), byte(s>>16), byte(s>>8), byte(s))
}

func decodeSeconds(b []byte) time.Time {
	return time.Unix(int64(b[0])<<32|int64(binary.BigEndian.Uint32(b[1:])), 0).UTC()
}
