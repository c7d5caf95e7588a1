package rest

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
)

// Credential records how a request for a hold, order or ticket was authenticated: with an API key, or with a token
// bound to an API key. The zero value represents the buyer's own token.
type Credential struct {
	Key   *Key
	bound *order.BoundToken
	Buyer bool // the key acts for the buyer, for example because it came with the buyer's own token
}

func (s *Shared) newCredential(key *Key, purpose, token string, id uuid.UUID) Credential {
	if key != nil {
		return Credential{Key: key, Buyer: s.Tokens.Check(purpose, token, id) == nil}
	}
	if b, ok := s.Tokens.OpenBound(purpose, token); ok {
		return Credential{bound: &b}
	}
	return Credential{}
}

// HoldCredential returns the credential of a request that AuthorizeHold has accepted.
func (s *Shared) HoldCredential(r *http.Request, key *Key) Credential {
	id, _ := ParseID(r.PathValue("id"), PrefixHold)
	return s.newCredential(key, order.PurposeHold, tokenOf(r, "X-Hold-Token", r.PathValue("id")), id)
}

// OrderCredential returns the credential of a request that AuthorizeOrder has accepted.
func (s *Shared) OrderCredential(r *http.Request, key *Key, id uuid.UUID) Credential {
	return s.newCredential(key, order.PurposeOrder, OrderToken(r, id), id)
}

// TicketCredential returns the credential of a request that is authorized for the ticket t.
func (s *Shared) TicketCredential(r *http.Request, key *Key, t *ledger.Ticket) Credential {
	if t.Transferred {
		return s.newCredential(key, order.PurposeTicket, TicketToken(r, t.ID), t.ID)
	}
	return s.OrderCredential(r, key, t.OrderID)
}

// KeyID returns the ID of the API key that the credential uses or is bound to, or NilID for a buyer's credential.
func (c Credential) KeyID() uuid.UUID {
	switch {
	case c.Key != nil:
		return c.Key.ID
	case c.bound != nil:
		return c.bound.Key
	}
	return NilID
}

// BindsToKey reports whether the tokens, links and offers issued to c are bound to its API key, so that they become
// invalid when the key expires or is revoked.
func (s *Shared) BindsToKey(c Credential) bool {
	return c.KeyID() != NilID && !c.Buyer && s.Access != nil
}

// IssueToken returns a token for the hold, order or ticket id, and its expiry, which is at most until. If the caller's
// tokens are bound to an API key (see BindsToKey), the new token also expires no later than the key or token that
// authenticated the caller.
func (s *Shared) IssueToken(c Credential, purpose string, id uuid.UUID, until time.Time) (string, time.Time) {
	switch {
	case !s.BindsToKey(c):
		return s.Tokens.New(purpose, id), until
	case c.bound != nil && c.bound.Until.Before(until):
		until = c.bound.Until
	case c.Key != nil && !c.Key.EndsAt.IsZero() && c.Key.EndsAt.Before(until):
		until = c.Key.EndsAt
	}
	return s.Tokens.Bind(purpose, order.BoundToken{ID: id, Key: c.KeyID(), Until: until}), until
}

// IssueLink returns the secret of a link to an order, and its expiry.
func (s *Shared) IssueLink(c Credential, id uuid.UUID, until time.Time) (string, time.Time) {
	if !s.BindsToKey(c) {
		return s.Tokens.Link(id, until), until
	}
	return s.IssueToken(c, order.PurposeOrder, id, until)
}

// validKey returns an API key, or nil if it was revoked or has expired. It always reads the ledger, so a revocation
// takes effect on all nodes at once.
func (s *Shared) validKey(ctx context.Context, id uuid.UUID) (*Key, error) {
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

// CheckCredential returns an error if the credential is a token bound to an API key and is no longer valid.
func (s *Shared) CheckCredential(ctx context.Context, c Credential) error {
	if c.bound == nil {
		return nil
	}
	switch key, err := s.validKey(ctx, c.bound.Key); {
	case err != nil:
		return err
	case key == nil:
		return problem.New(problem.NotYours, "The token was issued to an API key that was revoked or has expired. "+
			NewLinkAdvice)
	case !s.Now().Before(c.bound.Until):
		return problem.New(problem.AccessEnded, "The token has expired. "+NewLinkAdvice)
	}
	return nil
}

// IsBoundToken reports whether text is a hold, order or ticket token that is bound to an API key. It checks only the
// signature.
func (s *Shared) IsBoundToken(purpose, text string, id uuid.UUID) bool {
	b, ok := s.Tokens.OpenBound(purpose, text)
	return ok && b.ID == id
}

// OriginKey returns the API key that created an order, a guest list or a ticket offer, or NilID if none did.
func (s *Shared) OriginKey(ctx context.Context, id uuid.UUID) (uuid.UUID, error) {
	if s.Access == nil {
		return NilID, nil
	}
	key, err := s.Access.KeyOrigin(ctx, id)
	if errors.Is(err, ledger.ErrNotFound) {
		return NilID, nil
	}
	return key, err
}

// RecordOrigin stores the API key that created an order, a guest list or a ticket offer.
func (s *Shared) RecordOrigin(ctx context.Context, id, key uuid.UUID) error {
	if s.Access == nil || key == NilID {
		return nil
	}
	return s.Access.KeyOriginInsert(ctx, id, key)
}

// EffectiveCredential returns the credential under which to issue tokens and links for order id. If c acts for the
// buyer, or if its API key created the order, the result is the buyer's credential, whose tokens stay valid after the
// key is revoked. Otherwise the result is c.
func (s *Shared) EffectiveCredential(ctx context.Context, c Credential, id uuid.UUID) (Credential, error) {
	if !s.BindsToKey(c) {
		return Credential{}, nil
	}
	origin, err := s.OriginKey(ctx, id)
	if origin == c.KeyID() {
		return Credential{}, err
	}
	return c, err
}

// AuditStaff writes an audit log entry if the credential is an API key or a token bound to one.
func (s *Shared) AuditStaff(r *http.Request, c Credential, action, subject, detail string) {
	switch {
	case c.Key != nil:
		s.Audit(r, *c.Key, action, subject, detail)
	case c.bound != nil:
		key, err := s.Access.APIKeyByID(r.Context(), c.bound.Key)
		if err != nil {
			s.Log.Error("failed to write audit entry", "key", c.bound.Key, "action", action, "target", subject, "error", err)
			return
		}
		if detail != "" {
			detail += ", "
		}
		s.Audit(r, Key(key), action, subject, detail+"with a token or link issued to this key")
	}
}

// newReadAuditLimit returns the rate limiter that suppresses repeated audit log entries for the same read. Without it,
// pages that poll would flood the append-only audit log.
func newReadAuditLimit() *RateLimiter {
	return NewBurstLimiter(1.0/600, 20)
}

// AuditRead is like AuditStaff, but for reads of tickets or links. Identical entries are rate limited.
func (s *Shared) AuditRead(r *http.Request, c Credential, action, subject, detail string) {
	if c.KeyID() == NilID {
		return
	}
	if _, ok := s.readAudits.Allow(c.KeyID().String()+action+subject+detail+s.ClientIP(r), 1, s.Now()); ok {
		s.AuditStaff(r, c, action, subject, detail)
	}
}
