package api

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
)

// A buyer's token cannot be revoked, so only the buyer and the API key that opened the order receive it. Every other
// key receives bound tokens, which are valid only while that key is. Whatever is obtained with a bound token is bound
// to the same key: links, cookies and open ticket offers. A completed transfer is final, because its recipient has no
// other way to the ticket.

// AccessLedger stores the owners of rooms, and the API keys behind orders, guest lists and ticket offers.
type AccessLedger interface {
	RoomsAccess(ctx context.Context) ([]ledger.RoomAccess, error)
	RoomAccess(ctx context.Context, room string) (ledger.RoomAccess, error)
	ChangeRoomAccess(ctx context.Context, room string, organiser *string, openTo, withdrawFrom []string) error

	APIKeyByID(ctx context.Context, id uuid.UUID) (ledger.APIKey, error)
	KeyOrigin(ctx context.Context, id uuid.UUID) (uuid.UUID, error)
	KeyOriginInsert(ctx context.Context, id, apiKey uuid.UUID) error
}

// credential is what opened a hold, an order or a ticket: an API key, a bound token, or neither for a buyer's token.
type credential struct {
	key   *Key
	bound *order.BoundToken
	buyer bool // the key acts for the buyer, for example because it came with the buyer's own token
}

func (s *server) credential(key *Key, purpose, token string, id uuid.UUID) credential {
	if key != nil {
		return credential{key: key, buyer: s.Tokens.Check(purpose, token, id) == nil}
	}
	if b, ok := s.Tokens.OpenBound(purpose, token); ok {
		return credential{bound: &b}
	}
	return credential{}
}

// holdCredential describes a request that the method holder has accepted.
func (s *server) holdCredential(r *http.Request, key *Key) credential {
	id, _ := parseID(r.PathValue("id"), prefixHold)
	return s.credential(key, order.PurposeHold, tokenOf(r, "X-Hold-Token", r.PathValue("id")), id)
}

// orderCredential describes a request that the method order has accepted.
func (s *server) orderCredential(r *http.Request, key *Key, id uuid.UUID) credential {
	return s.credential(key, order.PurposeOrder, orderTokenOf(r, id), id)
}

// ticketCredential describes a request that the method ticket has accepted.
func (s *server) ticketCredential(r *http.Request, key *Key, t *ledger.Ticket) credential {
	if t.Transferred {
		return s.credential(key, order.PurposeTicket, ticketTokenOf(r, t.ID), t.ID)
	}
	return s.orderCredential(r, key, t.OrderID)
}

// keyID returns the API key behind the credential, or nilID for a buyer.
func (c credential) keyID() uuid.UUID {
	switch {
	case c.key != nil:
		return c.key.ID
	case c.bound != nil:
		return c.bound.Key
	}
	return nilID
}

// binds reports whether the tokens, links and offers that a credential obtains end with its API key.
func (s *server) binds(c credential) bool { return c.keyID() != nilID && !c.buyer && s.Access != nil }

// issueToken returns a token for the holder of a credential, and its expiry. It outlasts neither a bound token nor a
// key.
func (s *server) issueToken(c credential, purpose string, id uuid.UUID, until time.Time) (string, time.Time) {
	switch {
	case !s.binds(c):
		return s.Tokens.New(purpose, id), until
	case c.bound != nil && c.bound.Until.Before(until):
		until = c.bound.Until
	case c.key != nil && !c.key.EndsAt.IsZero() && c.key.EndsAt.Before(until):
		until = c.key.EndsAt
	}
	return s.Tokens.Bind(purpose, order.BoundToken{ID: id, Key: c.keyID(), Until: until}), until
}

// issueLink returns the secret of a link to an order, and its expiry.
func (s *server) issueLink(c credential, id uuid.UUID, until time.Time) (string, time.Time) {
	if !s.binds(c) {
		return s.Tokens.Link(id, until), until
	}
	return s.issueToken(c, order.PurposeOrder, id, until)
}

// validKey returns an API key, or nil if it was revoked or has expired. It always reads the ledger, so a revocation
// takes effect on all nodes at once.
func (s *server) validKey(ctx context.Context, id uuid.UUID) (*Key, error) {
	if s.Access == nil {
		return nil, nil
	}
	key, err := s.Access.APIKeyByID(ctx, id)
	switch {
	case errors.Is(err, ledger.ErrNotFound):
		return nil, nil
	case err != nil:
		return nil, err
	case !key.RevokedAt.IsZero(), !key.EndsAt.IsZero() && !s.Now().Before(key.EndsAt):
		return nil, nil
	}
	return (*Key)(&key), nil
}

// requireValid returns an error if the credential is a bound token that is no longer valid.
func (s *server) requireValid(ctx context.Context, c credential) error {
	if c.bound == nil {
		return nil
	}
	switch key, err := s.validKey(ctx, c.bound.Key); {
	case err != nil:
		return err
	case key == nil:
		return refuse(kindNotYours, "The token was issued to an API key that was revoked or has expired. "+askForLink)
	case !s.Now().Before(c.bound.Until):
		return refuse(kindAccessEnded, "The token has expired. "+askForLink)
	}
	return nil
}

// isBound reports whether text is a bound token of a hold, order or ticket. It checks the signature only.
func (s *server) isBound(purpose, text string, id uuid.UUID) bool {
	b, ok := s.Tokens.OpenBound(purpose, text)
	return ok && b.ID == id
}

// origin returns the API key that created an order, a guest list or a ticket offer, or nilID if none did.
func (s *server) origin(ctx context.Context, id uuid.UUID) (uuid.UUID, error) {
	if s.Access == nil {
		return nilID, nil
	}
	key, err := s.Access.KeyOrigin(ctx, id)
	if errors.Is(err, ledger.ErrNotFound) {
		return nilID, nil
	}
	return key, err
}

func (s *server) recordOrigin(ctx context.Context, id, key uuid.UUID) error {
	if s.Access == nil || key == nilID {
		return nil
	}
	return s.Access.KeyOriginInsert(ctx, id, key)
}

// actingFor returns a buyer's credential if c acts for the buyer or its API key opened the order, and c otherwise.
func (s *server) actingFor(ctx context.Context, c credential, id uuid.UUID) (credential, error) {
	if !s.binds(c) {
		return credential{}, nil
	}
	origin, err := s.origin(ctx, id)
	if origin == c.keyID() {
		return credential{}, err
	}
	return c, err
}

// auditStaff writes an audit entry if an API key is behind the credential.
func (s *server) auditStaff(r *http.Request, c credential, action, subject, detail string) {
	switch {
	case c.key != nil:
		s.audit(r, *c.key, action, subject, detail)
	case c.bound != nil:
		key, err := s.Access.APIKeyByID(r.Context(), c.bound.Key)
		if err != nil {
			s.Log.Error("audit entry was not written", "key", c.bound.Key, "action", action, "target", subject, "error", err)
			return
		}
		if detail != "" {
			detail += ", "
		}
		s.audit(r, Key(key), action, subject, detail+"with a token or link issued to this key")
	}
}

// newReadAuditLimit bounds identical audit entries of reads, because pages poll and the log is append-only.
func newReadAuditLimit() *clientLimit {
	l := newClientLimit(1.0 / 600)
	l.burst = 20
	return l
}

// auditRead is auditStaff for a read of tickets or links.
func (s *server) auditRead(r *http.Request, c credential, action, subject, detail string) {
	if c.keyID() == nilID {
		return
	}
	if _, ok := s.readAudits.take(c.keyID().String()+action+subject+detail+s.clientIP(r), 1, s.Now()); ok {
		s.auditStaff(r, c, action, subject, detail)
	}
}
