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

// accountCookie is the cookie by which the site tells who is logged in. It stays the site's: the room only reads it.
const accountCookie = "wr_account"

// accounts is what a room knows about its site's accounts.
type accounts struct {
	Accounts
	tokens      *account.Verifier
	before      time.Time           // zero: any account will do
	signInPaths caddyhttp.MatchPath // the paths where people sign in
}

// provision reads the keys.
func (a Accounts) provision(ctx caddy.Context) (*accounts, error) {
	use := &accounts{Accounts: a}
	if err := use.check(); err != nil {
		return nil, err
	}
	if a.SignIn != "" {
		path, _, _ := strings.Cut(a.SignIn, "?")
		use.signInPaths = caddyhttp.MatchPath{path, path + "/*"}
		if err := use.signInPaths.Provision(ctx); err != nil {
			return nil, err
		}
	}
	keys, err := a.readKeys()
	if err != nil {
		return nil, err
	}
	audience := a.Audience
	audience = cmp.Or(audience, "ticketrush")
	use.tokens, err = account.NewVerifier(keys, a.Issuer, audience)
	return use, err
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

// provisionAccounts reads the keys once for all sites of the room, and watches them until ctx ends.
func (h *Handler) provisionAccounts(ctx caddy.Context) (err error) {
	if known := h.shared.accounts; known != nil {
		if known.Accounts != *h.Accounts {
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

// check finds what is wrong with the settings themselves.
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
		return errors.New("required needs sign_in, the path where people sign in, such as: sign_in /login")
	case a.SignIn != "" && (request.LocalPath(path) != path || strings.Trim(path, "/") == "" ||
		strings.Contains(path, "*")):
		return fmt.Errorf("sign_in %s: want the path of this site where people sign in, such as /login", a.SignIn)
	}
	return nil
}

// isSignInRequest reports whether a request is for the page where people sign in, or below it. That needs no pass.
func (a *accounts) isSignInRequest(r *http.Request) (bool, error) {
	if a == nil || len(a.signInPaths) == 0 {
		return false, nil
	}
	return a.signInPaths.MatchWithError(r)
}

// signInLink leads to the page where people sign in, and from there back to a path. It is empty where there is none.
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

// verifyToken returns the account token of a request that can be believed, and what it says. Both are empty without one, and
// why tells what is wrong with the one that came.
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

// checkAge returns why an account may not join; nil when it may.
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

// accountResult is what the account token of a request says to one room.
type accountResult struct {
	tid room.Tid
	ok  bool
	err error
}

// account returns the visitor id of the account that a request shows: the same on each device, at each edge, and after
// a change of keys. ok is false without an account that may join, and why is an *account.Fault then where one was
// shown. Only the first call for a request checks the token.
func (h *Handler) account(r *http.Request) (tid room.Tid, ok bool, err error) {
	if h.shared.accounts == nil || h.keeper.Keys() == nil {
		return tid, false, nil
	}
	name := upstream.AccountVar + "/" + h.Room
	known, ok := caddyhttp.GetVar(r.Context(), name).(accountResult)
	if !ok {
		known.tid, known.ok, known.err = h.checkAccount(r)
		caddyhttp.SetVar(r.Context(), name, known)
	}
	return known.tid, known.ok, known.err
}

func (h *Handler) checkAccount(r *http.Request) (tid room.Tid, ok bool, err error) {
	known := h.shared.accounts
	_, claims, err := known.verifyToken(r, h.keeper.Now())
	if claims == nil {
		return tid, false, err
	}
	if err = known.checkAge(claims); err != nil {
		return tid, false, err
	}
	mac := hmac.New(sha256.New, h.keeper.Keys().Lasting("tid/"+h.Room, 32))
	mac.Write([]byte("account\x00" + claims.Subject)) // no nonce begins so
	return room.Tid(mac.Sum(nil)[:len(tid)]), true, nil
}

// exposeAccountToken lets the way to stockd hand the visitor's account on, if it needs it: checking a token takes a while.
func (h *Handler) exposeAccountToken(r *http.Request, vars map[string]any) {
	if known := h.shared.accounts; known != nil && r.Method == http.MethodPost {
		vars[upstream.AccountVar] = func() string {
			token, _, _ := known.verifyToken(r, h.keeper.Now())
			return token
		}
	}
}
