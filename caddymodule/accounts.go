package caddymodule

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"

	"ticketrush/caddymodule/internal/request"
	"ticketrush/caddymodule/upstream"
	"ticketrush/internal/keywatch"
	"ticketrush/pass/account"
	"ticketrush/room"
)

// accountCookie holds the account token of the signed-in customer. The site sets it, and the room only reads it.
const accountCookie = "wr_account"

// accounts verifies the account tokens of a room's visitors.
type accounts struct {
	Accounts
	tokens      *account.Verifier
	before      time.Time           // cutoff from Since; zero if there is none
	signInPaths caddyhttp.MatchPath // the sign-in page and the paths below it
}

// provision validates the settings and loads the keys.
func (a Accounts) provision(ctx caddy.Context) (*accounts, error) {
	shared := &accounts{Accounts: a}
	if err := shared.check(); err != nil {
		return nil, err
	}
	if a.SignIn != "" {
		path, _, _ := strings.Cut(a.SignIn, "?")
		shared.signInPaths = caddyhttp.MatchPath{path, path + "/*"}
		if err := shared.signInPaths.Provision(ctx); err != nil {
			return nil, err
		}
	}
	keys, err := a.readKeys()
	if err != nil {
		return nil, err
	}
	audience := a.Audience
	audience = cmp.Or(audience, "ticketrush")
	shared.tokens, err = account.NewVerifier(keys, a.Issuer, audience)
	return shared, err
}

// readKeys returns the current JWK set.
func (a Accounts) readKeys() ([]byte, error) {
	file := a.Keys
	if !strings.HasPrefix(file, "{") && !filepath.IsAbs(file) && !strings.HasPrefix(file, "./") {
		file = "./" + file
	}
	keys, err := upstream.Secret(file)
	return []byte(keys), err
}

// provisionAccounts loads the keys once for all sites of the room, and reloads them on change until ctx is done.
func (h *Handler) provisionAccounts(ctx caddy.Context) (err error) {
	if existing := h.shared.accounts; existing != nil {
		if existing.Accounts != *h.Accounts {
			return errors.New("accounts is configured twice with different settings: keep one")
		}
		return nil
	}
	if h.shared.accounts, err = h.Accounts.provision(ctx); err != nil {
		return fmt.Errorf("accounts %s: %w", h.Accounts.Keys, err)
	}
	go keywatch.New(h.shared.accounts.tokens, h.Accounts.readKeys, ctx.Slogger().With("room", h.Room)).Run(ctx)
	return nil
}

// check validates the settings and parses the cutoff date.
func (a *accounts) check() error {
	if a.Since != (AccountsSince{}) {
		var ok bool
		if a.before, ok = account.ParseDate(a.Since.Before); !ok || a.Since.Claim == "" {
			return fmt.Errorf("since %s %s: want the name of a claim and a date, such as: since created_at 2026-11-01",
				a.Since.Claim, a.Since.Before)
		}
	}
	path, _, _ := strings.Cut(a.SignIn, "?")
	switch {
	case a.SignIn == "" && a.Required:
		return errors.New("required needs sign_in, the path of the sign-in page, such as: sign_in /login")
	case a.SignIn != "" && (request.LocalPath(path) != path || strings.Trim(path, "/") == "" ||
		strings.Contains(path, "*")):
		return fmt.Errorf("sign_in %s: want the path of this site's sign-in page, such as /login", a.SignIn)
	}
	return nil
}

// isSignInRequest reports whether r is for the sign-in page or a path below it. These need no pass.
func (a *accounts) isSignInRequest(r *http.Request) (bool, error) {
	if a == nil || len(a.signInPaths) == 0 {
		return false, nil
	}
	return a.signInPaths.MatchWithError(r)
}

// signInLink returns the URL of the sign-in page, or "" if none is configured. The back parameter is the path to which
// the visitor returns after signing in.
func (a *accounts) signInLink(back string) string {
	if a == nil || a.SignIn == "" {
		return ""
	}
	path, query, _ := strings.Cut(a.SignIn, "?")
	if query != "" {
		query += "&"
	}
	return path + "?" + query + "return=" + url.QueryEscape(back)
}

// verifyToken returns the request's first valid account token and its claims. If no token is valid, it returns the
// error of the first, or nil if the request has none.
func (a *accounts) verifyToken(r *http.Request, now time.Time) (token string, claims *account.Claims, firstErr error) {
	var found [request.MaxCookies]string
	texts := r.Header.Values(upstream.AccountHeader)
	if len(texts) == 0 {
		texts = request.AppendCookies(found[:0], r, accountCookie)
	}
	for _, text := range texts {
		claims, err := a.tokens.Claims(text, now)
		if err == nil {
			return text, claims, nil
		}
		if firstErr == nil {
			firstErr = err
		}
	}
	return "", nil, firstErr
}

// checkAge returns an error unless the account was created before the cutoff date.
func (a *accounts) checkAge(claims *account.Claims) error {
	if a.before.IsZero() {
		return nil
	}
	date, err := claims.Date(a.Since.Claim)
	if err == nil && !date.Before(a.before) {
		err = &account.Fault{Reason: "too-new", Detail: fmt.Sprintf(
			"This account is too new: its %s is %s, and must be before %s.",
			a.Since.Claim, date.Format(time.DateOnly), a.Since.Before)}
	}
	return err
}

// accountResult caches the result of Handler.account for one request and room.
type accountResult struct {
	tid room.Tid
	ok  bool
	err error
}

// account returns the visitor ID of the request's account. The ID is the same across devices, edges and key rotations.
// If the request has no acceptable account, ok is false; if a token was rejected, err is an *account.Fault. The token
// is verified once per request.
func (h *Handler) account(r *http.Request) (tid room.Tid, ok bool, err error) {
	if h.shared.accounts == nil || h.keeper.Keys() == nil {
		return tid, false, nil
	}
	name := upstream.AccountVar + "/" + h.Room
	result, ok := caddyhttp.GetVar(r.Context(), name).(accountResult)
	if !ok {
		result.tid, result.ok, result.err = h.checkAccount(r)
		caddyhttp.SetVar(r.Context(), name, result)
	}
	return result.tid, result.ok, result.err
}

func (h *Handler) checkAccount(r *http.Request) (tid room.Tid, ok bool, err error) {
	verifier := h.shared.accounts
	_, claims, err := verifier.verifyToken(r, h.keeper.Now())
	if claims == nil {
		return tid, false, err
	}
	if err = verifier.checkAge(claims); err != nil {
		return tid, false, err
	}
	mac := hmac.New(sha256.New, h.keeper.Keys().Lasting("tid/"+h.Room, 32))
	mac.Write([]byte("account\x00" + claims.Subject)) // the prefix cannot occur in a nonce
	return room.Tid(mac.Sum(nil)[:len(tid)]), true, nil
}

// exposeAccountToken lets the stockd transport forward the account token. The token is verified only on demand, because
// verification is slow.
func (h *Handler) exposeAccountToken(r *http.Request, vars map[string]any) {
	if verifier := h.shared.accounts; verifier != nil && r.Method == http.MethodPost {
		vars[upstream.AccountVar] = func() string {
			token, _, _ := verifier.verifyToken(r, h.keeper.Now())
			return token
		}
	}
}
