package rest

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/google/uuid"

	"ticketrush/pass"
	"ticketrush/stockd/internal/rest/problem"
)

// HashID derives a UUID by hashing the given parts. It is used for data that must not be stored in clear or is not a
// UUID. Each use passes its own domain string (domain separation), so that equal inputs yield different IDs.
func HashID(domain string, parts ...[]byte) uuid.UUID {
	h := sha256.New()
	h.Write([]byte("ticketrush/api/v1/" + domain))
	for _, part := range parts {
		h.Write([]byte{byte(len(part) >> 8), byte(len(part))})
		h.Write(part)
	}
	var id uuid.UUID
	copy(id[:], h.Sum(nil))
	return id
}

// RawPass returns the unverified pass of a request.
func RawPass(r *http.Request) string {
	if text := r.Header.Get("X-Wr-Pass"); text != "" {
		return text
	}
	for _, value := range r.Header.Values("Authorization") { // an API key may come first
		if scheme, text, _ := strings.Cut(value, " "); strings.EqualFold(scheme, "WaitingRoom") {
			return strings.TrimSpace(text)
		}
	}
	return ""
}

func passProblem(room, detail string) *problem.Problem {
	return problem.New(problem.AdmissionRequired, detail).With("join", "/.wr/v1/"+room+"/join")
}

// VerifyPass verifies the signature and expiry of the request's pass for a room. It does not check for revocation.
func (s *Shared) VerifyPass(r *http.Request, room string) (token pass.Token, err error) {
	text := RawPass(r)
	if text == "" {
		return token, passProblem(room, "Send the pass of the room "+room+": Authorization: WaitingRoom <pass>.")
	}
	if s.RoomKeys == nil {
		return token, passProblem(room, "This node has no keys for verifying passes.")
	}
	switch err := s.RoomKeys.Verify(text, pass.Pass, pass.RoomNumber(room), s.Now(), &token); {
	case err == nil:
		return token, nil
	case errors.Is(err, pass.ErrExpired):
		return token, passProblem(room, "The pass has expired.")
	case errors.Is(err, pass.ErrWrongRoom):
		return token, passProblem(room, "The pass is for another room.")
	case errors.Is(err, pass.ErrWrongType):
		return token, passProblem(room, "The token is a place in the queue, not a pass.")
	default:
		return token, passProblem(room, "The pass is not valid.")
	}
}

// RequireLivePass verifies the pass for a room, and rejects one that was released or revoked.
func (s *Shared) RequireLivePass(r *http.Request, room string) (pass.Token, error) {
	token, err := s.VerifyPass(r, room)
	if err == nil && !s.isPassLive(r, room, &token) {
		err = passProblem(room, "The pass is no longer valid: it was released or revoked, or the queue was reset.")
	}
	return token, err
}

// isPassLive reports whether a verified pass has been neither released nor revoked. It returns true without a query if
// the request carries an edge's signature for the pass's visitor, because the edge has just made the same check.
// Otherwise it queries the node that owns the room.
func (s *Shared) isPassLive(r *http.Request, room string, token *pass.Token) bool {
	if r.Header.Get("X-Wr-Tid") == hex.EncodeToString(token.Tid[:]) && pass.Vouched(s.InternalKey, r.Header, s.Now()) {
		return true
	}
	return s.Admits == nil || s.Admits(r.Context(), room, token)
}

// TrustedPeer returns the peer's address and reports whether its forwarding headers are trusted: either the peer is a
// trusted proxy, or an edge has signed the headers.
func (s *Shared) TrustedPeer(r *http.Request) (netip.Addr, bool) {
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil {
		return netip.Addr{}, false
	}
	addr, err := netip.ParseAddr(host)
	addr = addr.Unmap()
	ours := func(p netip.Prefix) bool { return p.Contains(addr) }
	return addr, err == nil && slices.ContainsFunc(s.TrustedProxies, ours) ||
		pass.Vouched(s.InternalKey, r.Header, s.Now())
}

// ClientIP returns the client's address: the last X-Forwarded-For entry if the peer is trusted, and otherwise the
// peer's address. It returns "" if neither is known.
func (s *Shared) ClientIP(r *http.Request) string {
	addr, trusted := s.TrustedPeer(r)
	if trusted {
		list := strings.Split(r.Header.Get("X-Forwarded-For"), ",")
		if last, err := netip.ParseAddr(strings.TrimSpace(list[len(list)-1])); err == nil {
			return last.Unmap().String()
		}
	}
	if !addr.IsValid() {
		return ""
	}
	return addr.String()
}

// IsSecure reports whether the client's connection uses TLS, which decides the Secure attribute of cookies. It prefers
// a trusted X-Forwarded-Proto, because an edge may use TLS to this node for a plain HTTP client.
func (s *Shared) IsSecure(r *http.Request) bool {
	if _, trusted := s.TrustedPeer(r); trusted && r.Header.Get("X-Forwarded-Proto") != "" {
		return r.Header.Get("X-Forwarded-Proto") == "https"
	}
	return r.TLS != nil
}
