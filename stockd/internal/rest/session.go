package rest

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest/problem"
)

// A staff session replaces an API key in a browser. It has two secrets, and a request needs both:
//
//   - The cookie is hidden from scripts, so a script cannot copy the session to another machine.
//   - The token is sent as the bearer token. Browsers send the cookie to every port of the host, including the shop's,
//     but only the origin that signed in has the token. Edges and caches treat it like an API key.
const (
	sessionPrefix = "trs_"
	// SessionTTL is the time from sign-in until a session expires.
	SessionTTL = 12 * time.Hour
	// SessionsPerKey limits the sessions of one API key. A further sign-in ends the oldest.
	SessionsPerKey = 100
)

// SessionLedger stores staff sessions under the hash of their secrets.
type SessionLedger interface {
	StaffSessionInsert(ctx context.Context, hash []byte, apiKey uuid.UUID, expiresAt time.Time) error
	StaffSessionKey(ctx context.Context, hash []byte, now time.Time) (uuid.UUID, error)
	StaffSessionDelete(ctx context.Context, hash []byte) error
	StaffSessionsPrune(ctx context.Context, now time.Time, apiKey uuid.UUID, keep int32) error
}

// SessionToken returns the request's bearer token, and reports whether it is that of a staff session.
func SessionToken(r *http.Request) (string, bool) {
	token, ok := BearerToken(r)
	return token, ok && strings.HasPrefix(token, sessionPrefix)
}

// sessionCookieName differs for each session, so that sign-ins on several ports of one host do not replace each other.
func sessionCookieName(token string) string {
	sum := sha256.Sum256([]byte(token))
	return "staff_" + hex.EncodeToString(sum[:6])
}

func sessionHash(token, cookie string) []byte {
	sum := sha256.Sum256([]byte(token + "\x00" + cookie))
	return sum[:]
}

// WithoutBuyerCookies returns a session's request with only the session's cookie, and any other request unchanged.
// Staff may have bought tickets in the same browser, and those cookies must not add to the rights of their key.
func WithoutBuyerCookies(r *http.Request) *http.Request {
	token, ok := SessionToken(r)
	if !ok {
		return r
	}
	stripped := r.Clone(r.Context())
	stripped.Header.Del("Cookie")
	if cookie, err := r.Cookie(sessionCookieName(token)); err == nil {
		stripped.AddCookie(cookie)
	}
	return stripped
}

var crossOrigin = http.NewCrossOriginProtection()

// requireSameOrigin rejects a request that a browser has sent for a page of another origin.
func requireSameOrigin(r *http.Request) error {
	asWrite := *r
	asWrite.Method = http.MethodPost // Check lets all reads pass
	if err := crossOrigin.Check(&asWrite); err != nil {
		return problem.New(problem.Forbidden, "A session works only for pages of the API's own origin. "+
			"Send an API key instead.").WithCause(err)
	}
	return nil
}

// sessionKey returns the API key of the request's session. It reads both from the ledger, so signing out and revoking
// the key take effect on all nodes at once.
func (s *Shared) sessionKey(r *http.Request, token string) (Key, error) {
	const ended = "Your session has ended. Sign in again."
	if err := requireSameOrigin(r); err != nil {
		return Key{}, err
	}
	sessions, ok := s.Access.(SessionLedger)
	cookie, err := r.Cookie(sessionCookieName(token))
	if !ok || err != nil {
		return Key{}, unauthorized(ended)
	}
	id, err := sessions.StaffSessionKey(r.Context(), sessionHash(token, cookie.Value), s.Now())
	if errors.Is(err, ledger.ErrNotFound) {
		return Key{}, unauthorized(ended)
	}
	if err != nil {
		return Key{}, err
	}
	key, err := s.validKey(r.Context(), id)
	if err != nil {
		return Key{}, err
	}
	if key == nil {
		return Key{}, unauthorized("Your API key was revoked or has expired. Sign in with a new one.")
	}
	return *key, nil
}

// StartSession creates a session for key, which authenticated r, and sets its cookie.
func (s *Shared) StartSession(w http.ResponseWriter, r *http.Request, key Key) (token string, expires time.Time,
	err error) {
	sessions, ok := s.Access.(SessionLedger)
	if !ok {
		return "", expires, problem.New(problem.NotFound, "This node has no sessions. Send the API key with each request.")
	}
	if _, ok := SessionToken(r); ok {
		return "", expires, problem.New(problem.Forbidden, "A session cannot be extended. Sign in with the API key.")
	}
	if err := requireSameOrigin(r); err != nil {
		return "", expires, err
	}
	now, secret := s.Now(), rand.Text()
	token, expires = sessionPrefix+rand.Text(), now.Add(SessionTTL)
	if err := sessions.StaffSessionsPrune(r.Context(), now, key.ID, SessionsPerKey-1); err != nil {
		return "", expires, err
	}
	if err := sessions.StaffSessionInsert(r.Context(), sessionHash(token, secret), key.ID, expires); err != nil {
		return "", expires, err
	}
	s.setSessionCookie(w, r, token, secret, int(SessionTTL/time.Second))
	if !key.EndsAt.IsZero() && key.EndsAt.Before(expires) {
		expires = key.EndsAt
	}
	return token, expires, nil
}

// EndSession deletes the session that authenticated r, and its cookie. It reports whether r has a session.
func (s *Shared) EndSession(w http.ResponseWriter, r *http.Request) (bool, error) {
	token, _ := SessionToken(r)
	sessions, ok := s.Access.(SessionLedger)
	cookies := r.CookiesNamed(sessionCookieName(token))
	if !ok || len(cookies) == 0 {
		return false, nil
	}
	if err := sessions.StaffSessionDelete(r.Context(), sessionHash(token, cookies[0].Value)); err != nil {
		return false, err
	}
	s.setSessionCookie(w, r, token, "", -1)
	return true, nil
}

func (s *Shared) setSessionCookie(w http.ResponseWriter, r *http.Request, token, secret string, maxAge int) {
	http.SetCookie(w, &http.Cookie{Name: sessionCookieName(token), Value: secret, Path: "/", MaxAge: maxAge,
		HttpOnly: true, Secure: s.IsSecure(r), SameSite: http.SameSiteStrictMode})
}
