package account

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/golang-jwt/jwt/v5"
)

// Limits of a token.
const (
	tokenBytesMax = 8192
	// SubjectBytesMax is the maximum length of an account name (the sub claim).
	SubjectBytesMax = 200
	// Leeway is the tolerated clock skew between the signing site and the verifier.
	Leeway = 30 * time.Second
)

// Fault is the error for an invalid token. Its text is safe to show to clients.
type Fault struct {
	Reason string // machine-readable: one of Reasons, or "claim" from Claims.Date
	Detail string // human-readable cause and remedy
}

func (f *Fault) Error() string { return f.Reason + ": " + f.Detail }

// Reasons lists the values of Fault.Reason that a Verifier returns.
var Reasons = []string{"malformed", "algorithm", "unknown-key", "signature", "expired", "not-yet-valid", "no-expiry",
	"issuer", "audience", "subject"}

// Verifier verifies the tokens of one site. It is safe for concurrent use.
type Verifier struct {
	set              atomic.Pointer[keySet]
	issuer, audience string
	unknownKeys      atomic.Uint64
}

// NewVerifier returns a Verifier for the keys in a JWK set. A token's "aud" claim must include the given audience. If
// the given issuer is not empty, the "iss" claim must equal it. Every error wraps ErrKeys.
func NewVerifier(set []byte, issuer, audience string) (*Verifier, error) {
	v := &Verifier{issuer: issuer, audience: audience}
	if err := v.SetKeys(set); err != nil {
		return nil, err
	}
	if audience == "" {
		return nil, fmt.Errorf("%w: an audience is required, or tokens that the site issued for other purposes would be "+
			"accepted", ErrKeys)
	}
	return v, nil
}

// SetKeys replaces the keys with those of a JWK set. On error, the previous keys stay in use.
func (v *Verifier) SetKeys(set []byte) error {
	parsed, err := parseKeys(set)
	if err == nil {
		v.set.Store(parsed)
	}
	return err
}

// SkippedKeys describes the keys of the current set that cannot verify tokens.
func (v *Verifier) SkippedKeys() string { return strings.Join(v.set.Load().skipped, "; ") }

// UnknownKeys returns how many tokens have been rejected with the reason unknown-key.
func (v *Verifier) UnknownKeys() uint64 { return v.unknownKeys.Load() }

// Account verifies a token and returns its subject. The current time should come from the ledger's clock. Errors have
// type *Fault.
func (v *Verifier) Account(text string, now time.Time) (string, error) {
	claims, err := v.Claims(text, now)
	if err != nil {
		return "", err
	}
	return claims.Subject, nil
}

// Claims verifies a token and returns its claims, whose Subject is the account. Errors have type *Fault.
func (v *Verifier) Claims(text string, now time.Time) (*Claims, error) {
	if len(text) > tokenBytesMax {
		return nil, &Fault{"malformed", fmt.Sprintf("The token is longer than %d bytes.", tokenBytesMax)}
	}
	if strings.ContainsAny(text, "\r\n") { // encoding/base64 ignores them, which would make tokens malleable
		return nil, &Fault{"malformed", "There is a line break in the token."}
	}
	set := v.set.Load()
	options := []jwt.ParserOption{
		jwt.WithValidMethods(set.algorithms), jwt.WithTimeFunc(func() time.Time { return now }), jwt.WithLeeway(Leeway),
		jwt.WithExpirationRequired(),
		jwt.WithIssuedAt(), jwt.WithAudience(v.audience), jwt.WithStrictDecoding(),
	}
	if v.issuer != "" {
		options = append(options, jwt.WithIssuer(v.issuer))
	}
	var claims Claims
	if _, err := jwt.NewParser(options...).ParseWithClaims(text, &claims, set.lookupKey); err != nil {
		tokenErr := v.classifyError(err, &claims.RegisteredClaims, set.algorithms)
		if tokenErr.Reason == "unknown-key" {
			v.unknownKeys.Add(1)
		}
		return nil, tokenErr
	}
	if detail := subjectProblem(claims.Subject); detail != "" {
		return nil, &Fault{"subject", detail}
	}
	return &claims, nil
}

// lookupKey returns the key selected by a token's kid. The key must match the token's algorithm, so that a public key
// cannot be used as an HMAC secret.
func (s *keySet) lookupKey(t *jwt.Token) (any, error) {
	if _, ok := t.Header["crit"]; ok { // RFC 7515, 4.1.11: unknown critical extensions must be rejected
		return nil, &Fault{"malformed", "The token requires an unsupported extension (crit)."}
	}
	kid, _ := t.Header["kid"].(string)
	k, found := s.keys[kid]
	if _, named := t.Header["kid"]; !found && !named && len(s.keys) == 1 {
		for _, only := range s.keys {
			k, found = only, true
		}
	}
	switch {
	case !found && kid == "":
		return nil, &Fault{"unknown-key", "The token has no key ID (kid), and several keys are configured."}
	case !found:
		return nil, &Fault{"unknown-key",
			"The token names a key (kid) that is not known here; get a fresh one from the site."}
	case t.Method.Alg() != k.algorithm:
		return nil, &Fault{"algorithm", "The token's algorithm (alg) is not that of its key, " + k.algorithm + "."}
	}
	return k.verify, nil
}

// classifyError converts a jwt error to a Fault. Signature errors take precedence, so a forged token reveals nothing
// about the expected claims.
func (v *Verifier) classifyError(err error, claims *jwt.RegisteredClaims, algorithms []string) *Fault {
	var own *Fault
	if errors.As(err, &own) {
		return own
	}
	const again = "Get a fresh one from the site."
	for _, known := range []struct {
		err            error
		reason, detail string
	}{
		{jwt.ErrTokenMalformed, "malformed",
			"This is not a JWT: three parts in base64url with dots between, and claims of the types of RFC 7519."},
		{jwt.ErrTokenUnverifiable, "algorithm", "The token's algorithm (alg) is none of " + strings.Join(algorithms, ", ") +
			"."},
		{jwt.ErrTokenSignatureInvalid, "signature", "The token's signature is wrong."},
		{jwt.ErrTokenExpired, "expired", "The token has expired. " + again},
		{jwt.ErrTokenNotValidYet, "not-yet-valid", "The token is not valid yet (nbf)."},
		{jwt.ErrTokenUsedBeforeIssued, "not-yet-valid",
			"The token was issued in the future (iat): the site's clock is ahead."},
		{jwt.ErrTokenInvalidAudience, "audience", fmt.Sprintf("The token has the wrong audience: its aud has to be %q.",
			v.audience)},
		{jwt.ErrTokenInvalidIssuer, "issuer", fmt.Sprintf("The token has the wrong issuer: its iss has to be %q.",
			v.issuer)},
	} {
		if errors.Is(err, known.err) {
			return &Fault{known.reason, known.detail}
		}
	}
	switch { // a required claim is missing
	case claims.ExpiresAt == nil:
		return &Fault{"no-expiry", "The token has no expiry (exp)."}
	case len(claims.Audience) == 0 || claims.Audience[0] == "":
		return &Fault{"audience", fmt.Sprintf("The token has no audience: its aud has to be %q.", v.audience)}
	case v.issuer != "" && claims.Issuer == "":
		return &Fault{"issuer", fmt.Sprintf("The token has no issuer: its iss has to be %q.", v.issuer)}
	}
	return &Fault{"malformed", "The token's claims cannot be read."}
}

// subjectProblem describes why a sub claim is invalid, or returns "" if it is valid.
func subjectProblem(text string) string {
	switch {
	case text == "":
		return "The token has no subject (sub)."
	case len(text) > SubjectBytesMax:
		return fmt.Sprintf("The token's sub is longer than %d bytes.", SubjectBytesMax)
	case !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl):
		return "The token's sub contains control characters or invalid UTF-8."
	}
	return ""
}
