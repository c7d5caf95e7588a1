package order

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
)

// offerCodeBytes is the number of MAC bytes from which a transfer code is encoded. The code keeps 20 characters, or 100
// bits: too many to guess, and few enough to read aloud.
const offerCodeBytes = 13

const offerCodeChars = 20

// offerEncoding is base32 without the easily confused characters I, O, 0 and 1.
var offerEncoding = base32.NewEncoding("ABCDEFGHJKLMNPQRSTUVWXYZ23456789").WithPadding(base32.NoPadding)

// Offer is an offer to transfer a ticket. Code is the one-time code that the holder gives to the recipient. It is
// derived on demand, and only its hash is stored.
type Offer struct {
	ledger.TicketOffer
	Code string
}

// offerCode derives the code of an offer from a ticket signing key, so that every node can compute it.
func offerCode(key ed25519.PrivateKey, offer uuid.UUID) string {
	secret := sha256.Sum256(append([]byte("ticketrush/offers/v1"), key.Seed()...))
	mac := hmac.New(sha256.New, secret[:])
	mac.Write(offer[:])
	return offerEncoding.EncodeToString(mac.Sum(nil)[:offerCodeBytes])[:offerCodeChars]
}

// OfferCode recomputes the code of a transfer offer and checks it against the offer's stored hash. It returns "" if no
// signing key produces a matching code. Show the code only to callers with access to the ticket.
func (s *Service) OfferCode(offer uuid.UUID, hash []byte) string {
	for _, key := range slices.Concat(s.config.TicketKeys, s.config.WithdrawnKeys) {
		code := offerCode(key, offer)
		if sum := sha256.Sum256([]byte(code)); bytes.Equal(sum[:], hash) {
			return code
		}
	}
	return ""
}

// normalizeCode converts a typed code to upper case and removes spaces and hyphens.
func normalizeCode(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '-' || r == ' ' {
			return -1
		}
		return r
	}, strings.ToUpper(strings.TrimSpace(text)))
}

// OfferTicket creates a transfer offer. The offer ends at the given expiry or at the event's transfer deadline,
// whichever is earlier. The "again" result is true if the request is a replay. Errors: TicketRefused, ErrNotFound.
func (s *Service) OfferTicket(ctx context.Context, ticket, request uuid.UUID,
	expires time.Time) (o Offer, again bool, err error) {
	id := deriveID("ticket.offer", ticket, request)
	code := offerCode(s.config.TicketKeys[0], id)
	sum := sha256.Sum256([]byte(code))
	out, err := s.ledger.TicketOfferInsert(ctx, ticket, id, sum[:], expires, s.config.Now())
	if again, err = s.ticketChangeResult(ctx, ticket, out, err); err != nil {
		return o, false, err
	}
	found, err := s.ledger.TicketOfferGet(ctx, id)
	return Offer{Code: s.OfferCode(id, found.CodeHash), TicketOffer: ledger.TicketOffer{ID: found.ID, Ticket: found.Ticket,
		State: found.State, ExpiresAt: found.ExpiresAt}}, again, err
}

// CancelOffer withdraws a transfer offer. The "again" result is true if the offer had already ended.
func (s *Service) CancelOffer(ctx context.Context, ticket, offer uuid.UUID) (again bool, err error) {
	return changeResult(s.ledger.TicketOfferCancel(ctx, ticket, offer, s.config.Now()))
}

// ShowOffer returns the offer for a code without accepting it. It returns the errors that AcceptOffer would return.
func (s *Service) ShowOffer(ctx context.Context, code string) (ledger.TicketOffer, error) {
	offer, err := s.offerByCode(ctx, code)
	switch {
	case err != nil:
		return offer, err
	case offer.State == "accepted":
		return offer, &TicketRefused{Why: ledger.ChangeOfferAccepted}
	case offer.State != "open", !s.config.Now().Before(offer.ExpiresAt):
		return offer, &TicketRefused{Why: ledger.ChangeOfferOver}
	case offer.Void:
		return offer, &TicketRefused{Why: ledger.ChangeVoid}
	case offer.CheckedIn:
		return offer, &TicketRefused{Why: ledger.ChangeCheckedIn}
	case !offer.Changeable:
		return offer, &TicketRefused{Why: ledger.ChangeOrder}
	}
	return offer, nil
}

func (s *Service) offerByCode(ctx context.Context, code string) (ledger.TicketOffer, error) {
	sum := sha256.Sum256([]byte(normalizeCode(code)))
	offer, err := s.ledger.TicketOfferByCode(ctx, sum[:])
	if errors.Is(err, ledger.ErrNotFound) {
		return offer, ErrNotFound
	}
	return offer, err
}

// AcceptOffer completes a transfer: it voids the old ticket and issues a new one to the recipient's account. The
// account is stored as a pseudonym, and is "" if the site has no accounts. The request parameter is an idempotency key
// that also identifies the recipient; a retry returns the same ticket. Errors: ErrNotFound for an unknown code,
// TicketRefused if the offer can no longer be accepted.
func (s *Service) AcceptOffer(ctx context.Context, code, account string,
	request uuid.UUID) (t ledger.Ticket, again bool, err error) {
	offer, err := s.offerByCode(ctx, code)
	if err != nil {
		return t, false, err
	}
	id := deriveID("ticket.accept", offer.ID, request)
	signed, err := s.signTicket(ctx, offer.Event, id, offer.Seat, offer.Type, [8]byte{})
	if err != nil {
		return t, false, err
	}
	owner := s.config.Pseudonyms.Owner(account)
	out, err := s.ledger.TicketAccept(ctx, ledger.TicketAccept{Offer: offer.ID, NewID: id, Code: signed, Owner: owner,
		Request: request, Now: s.config.Now()})
	if again, err = s.ticketChangeResult(ctx, offer.Ticket, out, err); err != nil {
		return t, false, err
	}
	t, err = s.Ticket(ctx, id)
	return t, again, err
}
