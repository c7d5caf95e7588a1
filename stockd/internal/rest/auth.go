package api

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
)

// hashed makes a UUID of data that must not be stored, or that is no UUID. The domain keeps kinds apart.
func hashed(domain string, parts ...[]byte) uuid.UUID {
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

// passText is the pass of a request, as the edge or the client sent it.
func passText(r *http.Request) string {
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

func needPass(room, detail string) *problem {
	return refuse(kindAdmission, detail).with("join", "/.wr/v1/"+room+"/join")
}

// passOf reads the pass for a room. Whether the pass still lets its bearer in is for admits to say.
func (s *server) passOf(r *http.Request, room string) (token pass.Token, err error) {
	text := passText(r)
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

// livePass verifies the pass for a room, and rejects one that was released or revoked.
func (s *server) livePass(r *http.Request, room string) (pass.Token, error) {
	token, err := s.passOf(r, room)
	if err == nil && !s.admits(r, room, &token) {
		err = needPass(room, "The pass has ended: it was given back or revoked, or the line began anew.")
	}
	return token, err
}

// admits is whether a pass that verifies still lets its bearer in. An edge that signed the pass's visitor has looked
// just now; else the owner of the room is asked.
func (s *server) admits(r *http.Request, room string, token *pass.Token) bool {
	if r.Header.Get("X-Wr-Tid") == hex.EncodeToString(token.Tid[:]) && pass.Vouched(s.InternalKey, r.Header, s.Now()) {
		return true
	}
	return s.Admits == nil || s.Admits(r.Context(), room, token)
}

// trusted reports whether the request's headers about the visitor are believed: it comes from one of our proxies, or an
// edge has signed them.
func (s *server) trusted(r *http.Request) (netip.Addr, bool) {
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

// clientIP is the address of the visitor: the last one that a trusted proxy added, else the peer's; empty when there is
// none.
func (s *server) clientIP(r *http.Request) string {
	addr, trusted := s.trusted(r)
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

// secure is whether the visitor's connection is encrypted, so that cookies can say so. An edge's own connection to this
// node may be encrypted when the visitor's to the edge is not.
func (s *server) secure(r *http.Request) bool {
	if _, trusted := s.trusted(r); trusted && r.Header.Get("X-Forwarded-Proto") != "" {
		return r.Header.Get("X-Forwarded-Proto") == "https"
	}
	return r.TLS != nil
}
