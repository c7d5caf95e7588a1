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

// HashID derives a UUID from data that must not be stored or is not a UUID. domain separates the uses.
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

func needPass(room, detail string) *problem.Problem {
	return problem.New(problem.AdmissionRequired, detail).With("join", "/.wr/v1/"+room+"/join")
}

// VerifyPass verifies the signature and expiry of the request's pass for a room. It does not check for revocation.
func (s *Shared) VerifyPass(r *http.Request, room string) (token pass.Token, err error) {
	text := RawPass(r)
	if text == "" {
		return token, needPass(room, "Send the pass of the room "+room+": Authorization: WaitingRoom <pass>.")
	}
	if s.RoomKeys == nil {
		return token, needPass(room, "This node has no keys to check passes with.")
	}
	switch err := s.RoomKeys.Verify(text, pass.Pass, pass.RoomNumber(room), s.Now(), &token); {
	case err == nil:
		return token, nil
	case errors.Is(err, pass.ErrExpired):
		return token, needPass(room, "The pass has expired.")
	case errors.Is(err, pass.ErrWrongRoom):
		return token, needPass(room, "The pass is for another room.")
	case errors.Is(err, pass.ErrWrongType):
		return token, needPass(room, "This is a place in the line, and not yet a pass.")
	default:
		return token, needPass(room, "The pass is not valid.")
	}
}

// RequireLivePass verifies the pass for a room, and rejects one that was released or revoked.
func (s *Shared) RequireLivePass(r *http.Request, room string) (pass.Token, error) {
	token, err := s.VerifyPass(r, room)
	if err == nil && !s.admits(r, room, &token) {
		err = needPass(room, "The pass has ended: it was given back or revoked, or the line began anew.")
	}
	return token, err
}

// admits is whether a pass that verifies still lets its bearer in. An edge that signed the pass's visitor has looked
// just now; else the owner of the room is asked.
func (s *Shared) admits(r *http.Request, room string, token *pass.Token) bool {
	if r.Header.Get("X-Wr-Tid") == hex.EncodeToString(token.Tid[:]) && pass.Vouched(s.InternalKey, r.Header, s.Now()) {
		return true
	}
	return s.Admits == nil || s.Admits(r.Context(), room, token)
}

// TrustedPeer reports whether the request's headers about the visitor are believed: it comes from one of our proxies,
// or an edge has signed them.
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

// ClientIP is the address of the visitor: the last one that a trusted proxy added, else the peer's; empty when there is
// none.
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

// IsSecure is whether the visitor's connection is encrypted, so that cookies can say so. An edge's own connection to
// this node may be encrypted when the visitor's to the edge is not.
func (s *Shared) IsSecure(r *http.Request) bool {
	if _, trusted := s.TrustedPeer(r); trusted && r.Header.Get("X-Forwarded-Proto") != "" {
		return r.Header.Get("X-Forwarded-Proto") == "https"
	}
	return r.TLS != nil
}
