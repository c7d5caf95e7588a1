package caddymodule

import (
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/certmagic"
	"github.com/golang-jwt/jwt/v5"
	"go.uber.org/zap"

	"ticketrush/caddymodule/line"
	"ticketrush/pass"
	"ticketrush/pass/account"
	"ticketrush/room"
)

// siteKey signs the account tokens in these tests.
var siteKey = ed25519.NewKeyFromSeed([]byte(strings.Repeat("s", ed25519.SeedSize)))

// siteKeysFile writes the public half of siteKey as a JWK set and returns the path.
func siteKeysFile(t *testing.T) string {
	t.Helper()
	x := base64.RawURLEncoding.EncodeToString(siteKey.Public().(ed25519.PublicKey))
	path := filepath.Join(t.TempDir(), "account.jwks")
	set := fmt.Appendf(nil, `{"keys":[{"kty":"OKP","crv":"Ed25519","x":%q}]}`, x)
	if err := os.WriteFile(path, set, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// accountToken returns a signed token for an account created on 1 October 2026.
func accountToken(t *testing.T, name string, ttl time.Duration) string {
	t.Helper()
	text, err := jwt.NewWithClaims(jwt.SigningMethodEdDSA, jwt.MapClaims{
		"sub": name, "aud": "ticketrush", "exp": time.Now().Add(ttl).Unix(), "created_at": "2026-10-01T12:00:00Z",
	}).SignedString(siteKey)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// handlerWithAccounts returns a handler whose keyring has the given keys, each written as `<state> <id>`.
func handlerWithAccounts(t *testing.T, a Accounts, keys ...string) *Handler {
	t.Helper()
	var text strings.Builder
	for _, key := range keys {
		fmt.Fprintln(&text, key, base64.StdEncoding.EncodeToString([]byte(strings.Repeat(key[len(key)-1:], 32))))
	}
	ring, err := pass.ParseKeyring([]byte(text.String()))
	if err != nil {
		t.Fatal(err)
	}
	known, err := a.provision(caddy.Context{})
	if err != nil {
		t.Fatal(err)
	}
	h := &Handler{Room: "demo", keeper: line.New("demo", "edge"), shared: &sharedRoom{accounts: known}}
	storage := &certmagic.FileStorage{Path: t.TempDir()}
	h.keeper.Start(line.RoomConfig{Settings: room.Settings{}.WithDefaults(), Storage: storage}, ring, zap.NewNop())
	t.Cleanup(func() { _ = h.keeper.Destruct() })
	return h
}

// requestWithTokens returns a request with account tokens, in the header if header is true and otherwise in cookies.
func requestWithTokens(header bool, tokens ...string) *http.Request {
	r := httptest.NewRequest(http.MethodPost, "/.wr/v1/demo/join", nil)
	for _, token := range tokens {
		if header {
			r.Header.Add("X-Account-Token", token)
		} else {
			r.AddCookie(&http.Cookie{Name: accountCookie, Value: token})
		}
	}
	return r
}

func TestAccountHasStableVisitorID(t *testing.T) {
	t.Parallel()
	a := Accounts{Keys: siteKeysFile(t)}
	grace, other := accountToken(t, "u_1", time.Hour), accountToken(t, "u_2", time.Hour)
	expired := accountToken(t, "u_1", -time.Hour)
	one := handlerWithAccounts(t, a, "current 1")
	want, ok, why := one.account(requestWithTokens(false, grace))
	if !ok || why != nil {
		t.Fatal(ok, why)
	}
	for name, c := range map[string]struct {
		edge *Handler
		r    *http.Request
	}{
		"an app":                   {one, requestWithTokens(true, grace)},
		"a renewed token":          {one, requestWithTokens(false, accountToken(t, "u_1", time.Minute))},
		"next to a planted cookie": {one, requestWithTokens(false, "planted", grace)},
		"another edge, with another key": {handlerWithAccounts(t, a, "previous 1", "current 2"),
			requestWithTokens(false, grace)},
	} {
		if got, ok, why := c.edge.account(c.r); !ok || got != want || why != nil {
			t.Errorf("%s: %v, %v, %v; want %v", name, got, ok, why, want)
		}
	}
	if got, ok, _ := one.account(requestWithTokens(false, other)); !ok || got == want {
		t.Errorf("another account: %v, %v", got, ok)
	}
	for name, c := range map[string]struct {
		r      *http.Request
		reason string
	}{
		"nobody":   {requestWithTokens(false), ""},
		"expired":  {requestWithTokens(false, expired), "expired"},
		"no token": {requestWithTokens(true, "x"), "malformed"},
		"the header takes precedence": {func() *http.Request {
			r := requestWithTokens(false, grace)
			r.Header.Set("X-Account-Token", expired)
			return r
		}(), "expired"},
	} {
		var fault *account.Fault
		if _, ok, why := one.account(c.r); ok || errors.As(why, &fault) != (c.reason != "") ||
			fault != nil && fault.Reason != c.reason {
			t.Errorf("%s: %v, %v; want %q", name, ok, why, c.reason)
		}
	}
}

func TestAccountAgeLimit(t *testing.T) {
	t.Parallel()
	token := accountToken(t, "u_1", time.Hour) // created on 1 October at noon
	for before, reason := range map[string]string{
		"2026-10-02": "", "2026-10-01": "too-new", "2026-10-01T12:00:00Z": "too-new", "2026-10-01T14:30:00+02:00": "",
	} {
		a := Accounts{Keys: siteKeysFile(t), Since: AccountsSince{"created_at", before}}
		_, ok, why := handlerWithAccounts(t, a, "current 1").account(requestWithTokens(false, token))
		var fault *account.Fault
		if ok != (reason == "") || errors.As(why, &fault) && fault.Reason != reason {
			t.Errorf("before %s: %v, %v; want %q", before, ok, why, reason)
		}
	}
	a := Accounts{Keys: siteKeysFile(t), Since: AccountsSince{"phone_verified", "2026-10-02"}}
	if _, ok, why := handlerWithAccounts(t, a, "current 1").account(requestWithTokens(false, token)); ok || why == nil ||
		!strings.Contains(why.Error(), "phone_verified") {
		t.Errorf("without the claim: %v, %v", ok, why)
	}
}

const accountShop = `
	waiting_room demo {
		protect /buy/* /login*
		rate 200
		accounts KEYS {
			required
			sign_in /login?from=sale
		}
	}
	respond /login* "sign in {http.request.cookie.wr_account}"
	respond /front "front {http.request.cookie.wr_account}"
`

// Invalid account settings are rejected with a reason, and a rejected reload leaves the running room unchanged.
func TestAccountsConfiguration(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	good := strings.Replace(accountShop, "KEYS", siteKeysFile(t), 1)
	changed := func(old, other string) string { return strings.Replace(good, old, other, 1) }
	bad := map[string]string{
		"no such file":                strings.Replace(accountShop, "KEYS", "/nowhere/account.jwks", 1),
		"want a JWK set":              strings.Replace(accountShop, "KEYS", e.write("no.jwks", "keys"), 1),
		"accounts takes one":          strings.Replace(accountShop, "KEYS", "", 1),
		"required needs sign_in":      changed("sign_in /login?from=sale", ""),
		"sign_in login: want the":     changed("sign_in /login?from=sale", "sign_in login"),
		"sign_in /: want the":         changed("sign_in /login?from=sale", "sign_in /"),
		"sign_in //evil: want the":    changed("sign_in /login?from=sale", "sign_in //evil"),
		"such as: since created":      changed("required", "since created_at 01.11.2026"),
		"since takes the name":        changed("required", "since 2026-11-01"),
		"required is specified twice": changed("required", "required\nrequired"),
		"unrecognized subdirect":      changed("required", "requires"),
		"wrong argument count":        changed("required", "required yes"),
	}
	refused := func() {
		t.Helper()
		for why, site := range bad {
			if err := e.load("", site); err == nil || !strings.Contains(err.Error(), why) {
				t.Errorf("want %q, got %v", why, err)
			}
		}
	}
	refused()
	e.mustLoad("", good)
	refused()
	f := e.fan()
	f.setCookie(accountCookie, "kept")
	for path, want := range map[string]string{
		"/login": "sign in kept", "/login/google": "sign in kept", "/front": "front kept",
	} {
		if a := f.get(path); a.StatusCode != 200 || a.text != want {
			t.Errorf("%s without a pass: %d %s", path, a.StatusCode, a.text)
		}
	}
	for _, path := range []string{"/buy/", "/login/../buy/", "/login/%2e%2e/buy/", "/loginx"} {
		if a := f.get(path); a.StatusCode != 429 {
			t.Errorf("%s without a pass: %d %s", path, a.StatusCode, a.text)
		}
	}
	if link := (&accounts{Accounts: Accounts{SignIn: "/login?from=sale"}}).signInLink("/buy/?a=1&b=2"); link !=
		"/login?from=sale&return=%2Fbuy%2F%3Fa%3D1%26b%3D2" {
		t.Error(link)
	}
}

// The edge forwards a valid account token to the nodes that can verify it.
func TestAccountTokenIsForwardedToStockd(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.write("internal.key", "a shared secret")
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, r.Header.Get("X-Account-Token"))
	}))
	defer api.Close()
	for _, keyed := range []bool{true, false} {
		internal := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Query().Get("since") != "" {
				<-r.Context().Done() // long poll without changes
				return
			}
			fmt.Fprintf(w, `{"version":"1","nodes":[{"node":"n1","api":%q,"internal":%q,"accounts":%v}],"routes":[]}`,
				strings.TrimPrefix(api.URL, "http://"), r.Host, keyed)
		}))
		defer func() { internal.CloseClientConnections(); internal.Close() }()
		e.mustLoad("", strings.Replace(accountShop, "KEYS", siteKeysFile(t), 1)+"stockd /v1/* "+internal.URL+` {
			key DIR/internal.key
		}`)
		good, own := accountToken(t, "u_1", time.Hour), accountToken(t, "u_2", time.Hour)
		for _, c := range []struct{ method, cookie, header, want string }{
			{"POST", good, "", good}, {"POST", accountToken(t, "u_1", -time.Hour), "", ""}, {"POST", "", "", ""},
			{"POST", good, own, own}, {"GET", good, "", ""},
		} {
			if !keyed && c.header == "" {
				c.want = ""
			}
			f := e.fan()
			f.setCookie(accountCookie, c.cookie)
			var header []string
			if c.header != "" {
				header = []string{"X-Account-Token", c.header}
			}
			if a := f.do(c.method, "/v1/transfers", "", header...); a.StatusCode != 200 || a.text != c.want {
				t.Errorf("nodes with keys %v, %+v: %d %q", keyed, c, a.StatusCode, a.text)
			}
		}
	}
}

// The visitor is already signed in, so a plain sign-in prompt would cause a loop.
func TestTooNewAccountGetsExplanation(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	site := strings.Replace(accountShop, "KEYS", siteKeysFile(t), 1)
	for _, since := range []string{"created_at 2026-10-01", "phone_verified 2026-10-02"} {
		e.mustLoad("", strings.Replace(site, "required", "required\nsince "+since, 1))
		f := e.fan()
		f.setCookie(accountCookie, accountToken(t, "u_1", time.Hour))
		if needs, _ := f.join().json(t)["settle"].(map[string]any); needs["too_new"] != true || needs["sign_in"] == "" {
			t.Errorf("since %s: %v", since, needs)
		}
		if a := f.navigate("/buy/"); !strings.Contains(a.text, "too new for this sale") {
			t.Errorf("since %s: the page lacks the explanation: %s", since, a.text)
		}
	}
}

func TestEdgeReloadsChangedAccountKeys(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	path := e.write("rotated.jwks", `{"keys":[{"kty":"oct","k":"`+strings.Repeat("A", 43)+`"}]}`)
	e.mustLoad("", strings.Replace(accountShop, "KEYS", path, 1))
	joins := func() bool {
		f := e.fan()
		f.setCookie(accountCookie, accountToken(t, "u_1", time.Hour))
		return f.join().json(t)["settled"] == true
	}
	if joins() {
		t.Fatal("a token of an unknown key was accepted")
	}
	set, err := os.ReadFile(siteKeysFile(t))
	if err != nil {
		t.Fatal(err)
	}
	e.write("rotated.jwks", "\ufeff"+string(set))
	e.until("the new key is accepted", joins)
}
