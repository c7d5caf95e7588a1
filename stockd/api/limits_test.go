package api

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/google/uuid"

	"ticketrush/pass/account"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/stock"
)

// siteSecret is the key that signs account tokens in tests.
const siteSecret = "the secret of the organiser's site"

// siteKeys returns siteSecret as a JWK set.
func siteKeys() string {
	return fmt.Sprintf(`{"keys":[{"kty":"oct","kid":"1","k":%q}]}`,
		base64.RawURLEncoding.EncodeToString([]byte(siteSecret)))
}

// accountToken adds the JWT that the organiser's site issues to a logged-in user.
func accountToken(t testing.TB, name string, now time.Time, life time.Duration) option {
	t.Helper()
	token := jwt.NewWithClaims(jwt.SigningMethodHS256, jwt.MapClaims{"sub": name, "aud": "ticketrush", "iat": now.Unix(),
		"exp": now.Add(life).Unix()})
	token.Header["kid"] = "1"
	text, err := token.SignedString([]byte(siteSecret))
	if err != nil {
		t.Fatal(err)
	}
	return header(rest.AccountHeader, text)
}

// newLimitedWorld returns a world that accepts account tokens and whose event has the given purchase limits.
func newLimitedWorld(t *testing.T, tid, perAccount, document int32) *world {
	t.Helper()
	w := newWorld(t)
	var err error
	if w.server.Accounts, err = account.NewVerifier([]byte(siteKeys()), "", "ticketrush"); err != nil {
		t.Fatal(err)
	}
	ev := *w.node.events[1]
	ev.Limits = stock.Limits{0, tid, perAccount, document}
	w.node.events[1] = &ev
	return w
}

func (w *world) loggedIn(name string) option { return accountToken(w.t, name, w.now, time.Minute) }

const holdsOfDemo = "/v1/events/demo/holds"

func best(n int, buyer string) string {
	if buyer != "" {
		buyer = `"buyer":` + buyer + `,`
	}
	return fmt.Sprintf(`{%s"best_available":{"quantity":%d,"together":"any"}}`, buyer, n)
}

func (r result) wantLimit(t testing.TB, dimension string, limit, used float64) {
	t.Helper()
	r.want(t, 409, "limit-reached")
	if r.body["dimension"] != dimension || r.body["limit"] != limit || r.body["used"] != used {
		t.Fatalf("%s, want %s %v of %v", r.text, dimension, used, limit)
	}
}

// An account's tickets count together across visitors, whether the account comes from a token or from buyer.account.
func TestLimitPerAccount(t *testing.T) {
	t.Parallel()
	w := newLimitedWorld(t, 3, 4, 0)
	w.do("POST", holdsOfDemo, best(3, ""), w.admitted(1), w.loggedIn("u_812")).want(t, 201, "")
	w.do("POST", holdsOfDemo, best(2, ""), w.admitted(2), w.loggedIn("u_812")).wantLimit(t, "account", 4, 3)
	w.do("POST", holdsOfDemo, best(2, `{"account":"u_812"}`), bearerKey(sellKey)).wantLimit(t, "account", 4, 3)
	w.do("POST", holdsOfDemo, best(1, `{"account":"u_812"}`), w.admitted(2), w.loggedIn("u_812")).want(t, 201, "")
	k := key(uuid.NewString())
	r := w.do("POST", holdsOfDemo, best(1, ""), w.admitted(3), w.loggedIn("u_812"), k)
	r.wantLimit(t, "account", 4, 4)
	if r.string("detail") != "Your account has 4 of at most 4. Held and sold tickets, and those being paid for, count "+
		"together." {
		t.Errorf("%s", r.text)
	}
	w.do("POST", holdsOfDemo, best(1, ""), w.admitted(3), w.loggedIn("u_813")).want(t, 201, "")
	// The stored rejection is replayed, even with a renewed token.
	w.now = w.now.Add(30 * time.Second)
	w.do("POST", holdsOfDemo, best(1, ""), w.admitted(3), w.loggedIn("u_812"), k).wantLimit(t, "account", 4, 4)
	w.do("POST", holdsOfDemo, best(1, ""), w.admitted(3), w.loggedIn("u_814"), k).want(t, 422, "key-reused")
	w.do("POST", holdsOfDemo, best(3, ""), w.admitted(1), w.loggedIn("u_815")).wantLimit(t, "tid", 3, 3)
}

// Without an account token, the account limit applies per visitor, unless AccountRequired is set.
func TestAccountLimitFallsBackToVisitor(t *testing.T) {
	t.Parallel()
	w := newLimitedWorld(t, 6, 2, 0)
	r := w.do("POST", holdsOfDemo, best(3, ""), w.admitted(1))
	r.wantLimit(t, "tid", 2, 0)
	if !strings.HasPrefix(r.string("detail"), "At most 2 tickets per visitor are allowed.") {
		t.Errorf("%s", r.text)
	}
	w.do("POST", holdsOfDemo, best(1, ""), w.admitted(1)).want(t, 201, "")
	w.do("POST", holdsOfDemo, best(2, ""), w.admitted(1)).wantLimit(t, "tid", 2, 1)
	w.do("POST", holdsOfDemo, best(2, ""), w.admitted(2)).want(t, 201, "")
	w.do("POST", holdsOfDemo, best(5, ""), bearerKey(sellKey)).want(t, 201, "") // an API key needs no account
	w.server.holds.AccountRequired = true
	r = w.do("POST", holdsOfDemo, best(1, ""), w.admitted(3)).want(t, 401, "account-token")
	if r.body["reason"] != "missing" || !strings.Contains(r.string("detail"), rest.AccountHeader) ||
		r.header.Get("WWW-Authenticate") == "" {
		t.Errorf("%s", r.text)
	}
	w.do("POST", holdsOfDemo, best(1, ""), w.admitted(3), w.loggedIn("u_1")).want(t, 201, "")
	w = newLimitedWorld(t, 0, 2, 0)
	ev := *w.node.events[1]
	ev.Room = ""
	w.node.events[1] = &ev
	if r := w.do("POST", holdsOfDemo, best(1, "")).want(t, 401, "account-token"); r.body["reason"] != "missing" {
		t.Errorf("without a room, an account token must be required: %s", r.text)
	}
	w.do("POST", holdsOfDemo, best(2, ""), w.loggedIn("u_1")).want(t, 201, "")
	w.do("POST", holdsOfDemo, best(1, ""), w.loggedIn("u_1")).wantLimit(t, "account", 2, 2)
}

func TestAccountLimitAlsoCountsPerPass(t *testing.T) {
	t.Parallel()
	w := newLimitedWorld(t, 0, 4, 0)
	first := w.do("POST", holdsOfDemo, best(4, ""), w.admitted(1), w.loggedIn("u_1")).want(t, 201, "")
	w.do("POST", holdsOfDemo, best(1, ""), w.admitted(1), w.loggedIn("u_1")).wantLimit(t, "account", 4, 4)
	w.do("POST", holdsOfDemo, best(1, ""), w.admitted(1)).wantLimit(t, "tid", 4, 4)
	r := w.do("POST", holdsOfDemo, best(1, ""), w.admitted(1), w.loggedIn("u_2"))
	if r.wantLimit(t, "tid", 4, 4); !strings.Contains(r.string("detail"), "per account also counts per visitor") {
		t.Errorf("the detail does not name the cause: %s", r.text)
	}
	w.release(first)
	w.do("POST", holdsOfDemo, best(3, ""), w.admitted(1)).want(t, 201, "")
	w.server.holds.AccountRequired = true
	w.do("POST", holdsOfDemo, best(2, ""), w.admitted(1), w.loggedIn("u_2")).wantLimit(t, "tid", 4, 3)
	w.do("POST", holdsOfDemo, best(4, ""), w.admitted(2), w.loggedIn("u_2")).want(t, 201, "")

	w = newLimitedWorld(t, 6, 4, 0) // a limit per visitor takes precedence
	w.do("POST", holdsOfDemo, best(4, ""), w.admitted(1), w.loggedIn("u_1")).want(t, 201, "")
	w.do("POST", holdsOfDemo, best(2, ""), w.admitted(1), w.loggedIn("u_2")).want(t, 201, "")
	w.do("POST", holdsOfDemo, best(1, ""), w.admitted(1), w.loggedIn("u_3")).wantLimit(t, "tid", 6, 6)
}

func TestInvalidAccountTokenIsRejected(t *testing.T) {
	t.Parallel()
	w := newLimitedWorld(t, 6, 4, 0)
	twice := func(o option) option {
		return func(r *http.Request) { o(r); r.Header.Add(rest.AccountHeader, "x") }
	}
	for name, c := range map[string]struct {
		token  option
		body   string
		status int
		kind   string
		reason string
	}{
		"expired": {accountToken(t, "u_1", w.now.Add(-time.Hour), time.Minute), best(1, ""), 401,
			"account-token", "expired"},
		"no JWT":         {header(rest.AccountHeader, "hello"), best(1, ""), 401, "account-token", "malformed"},
		"empty":          {header(rest.AccountHeader, ""), best(1, ""), 401, "account-token", "malformed"},
		"twice":          {twice(w.loggedIn("u_1")), best(1, ""), 401, "account-token", "malformed"},
		"another buyer":  {w.loggedIn("u_1"), best(1, `{"account":"u_2"}`), 403, "forbidden", ""},
		"no token":       {without(rest.AccountHeader), best(1, `{"account":"u_2"}`), 403, "forbidden", ""},
		"an empty buyer": {w.loggedIn("u_1"), best(1, `{"account":""}`), 422, "invalid", ""},
	} {
		r := w.do("POST", holdsOfDemo, c.body, w.admitted(1), c.token)
		if r.status != c.status || r.body["type"] != "/problems/"+c.kind || c.reason != "" && r.body["reason"] != c.reason {
			t.Errorf("%s: %d %s", name, r.status, r.text)
		}
	}
	w.server.Accounts = nil
	if r := w.do("POST", holdsOfDemo, best(1, ""), w.admitted(1), w.loggedIn("u_1")).want(t, 401,
		"account-token"); r.body["reason"] != "not-configured" {
		t.Errorf("%s", r.text)
	}
}

// Identity documents count once per ticket, regardless of case, separators and character width.
func TestLimitPerDocument(t *testing.T) {
	t.Parallel()
	w := newLimitedWorld(t, 0, 0, 2)
	h := w.do("POST", holdsOfDemo, best(3, `{"documents":["X-123 4567","p987","x1234567"]}`),
		w.admitted(1)).want(t, 201, "")
	k := key(uuid.NewString())
	r := w.do("POST", holdsOfDemo, best(2, `{"documents":["q1111","Ｘ１２３４５６７"]}`), w.admitted(2), k)
	r.wantLimit(t, "document", 2, 2)
	if !strings.HasPrefix(r.string("detail"), "One of the documents has 2 of at most 2.") {
		t.Errorf("%s", r.text)
	}
	// A different spelling is the same request.
	w.do("POST", holdsOfDemo, best(2, `{"documents":["Q 1111","x1234567"]}`), w.admitted(2),
		k).wantLimit(t, "document", 2, 2)
	w.do("POST", holdsOfDemo, best(2, `{"documents":["q1111","P 987"]}`), w.admitted(2)).want(t, 201, "")
	w.do("POST", holdsOfDemo, `{"buyer":{"documents":["p987"]},"items":[{"area":"floor"}]}`,
		w.admitted(2)).wantLimit(t, "document", 2, 2)
	w.do("DELETE", "/v1/holds/"+h.string("id"), "", holdToken(h)).want(t, 204, "")
	w.do("POST", holdsOfDemo, `{"buyer":{"documents":["x1234567","X1234567"]},"items":[{"area":"floor","quantity":2}]}`,
		w.admitted(3)).want(t, 201, "")
	for name, body := range map[string]string{
		"none":     best(1, ""),
		"too few":  best(2, `{"documents":["x1234567"]}`),
		"too many": best(1, `{"documents":["x1234567","p987"]}`),
		"no text":  best(1, `{"documents":[" - "]}`),
		"short":    best(1, `{"documents":["a-1-2"]}`),
		"long":     best(1, `{"documents":["`+strings.Repeat("9", rest.DocumentMax+1)+`"]}`),
		"many":     best(1, `{"documents":[`+strings.Repeat(`"x1234567",`, stock.QuantityMax)+`"x1234567"]}`),
	} {
		r := w.do("POST", holdsOfDemo, body, w.admitted(4))
		if r.status != 422 || !strings.Contains(string(r.text), "/buyer/documents") {
			t.Errorf("%s: %d %s", name, r.status, r.text)
		}
	}
	w = newLimitedWorld(t, 0, 0, 0) // without a limit, documents are accepted but not counted
	w.do("POST", holdsOfDemo, best(1, `{"documents":["x1234567"]}`), w.admitted(1)).want(t, 201, "")
	if len(w.node.used) != 0 {
		t.Errorf("counted: %v", w.node.used)
	}
}

// Pseudonyms are deterministic, but differ by deployment, event, kind and value.
func TestPseudonyms(t *testing.T) {
	t.Parallel()
	a, b := newServer(Config{Pseudonyms: []byte("one")}), newServer(Config{Pseudonyms: []byte("two")})
	x, y := &rest.Event{ID: uuid.New()}, &rest.Event{ID: uuid.New()}
	seen := map[uuid.UUID]bool{}
	for _, id := range []uuid.UUID{
		a.Pseudonym("document", x, "X1234567"), b.Pseudonym("document", x, "X1234567"),
		a.Pseudonym("document", y, "X1234567"),
		a.Pseudonym("account", x, "X1234567"), a.Pseudonym("document", x, "X1234568"),
		rest.HashID("document", []byte("X1234567")),
	} {
		if seen[id] {
			t.Errorf("%v is a duplicate", id)
		}
		seen[id] = true
	}
	if !seen[a.Pseudonym("document", x, "X1234567")] {
		t.Error("the pseudonym is not deterministic")
	}
}

// limit-busy is not stored under the idempotency key, so a retry can succeed.
func TestLimitBusy(t *testing.T) {
	t.Parallel()
	w := newLimitedWorld(t, 4, 0, 0)
	h := w.do("POST", holdsOfDemo, best(4, ""), w.admitted(1)).want(t, 201, "")
	w.node.limitBusy = true
	k := key(uuid.NewString())
	r := w.do("POST", holdsOfDemo, best(1, ""), w.admitted(1), k).want(t, 503, "limit-busy")
	if r.header.Get("X-Stockd-Retry-After-Ms") == "" || r.header.Get("Retry-After") == "" {
		t.Errorf("%v", r.header)
	}
	w.do("DELETE", "/v1/holds/"+h.string("id"), "", holdToken(h)).want(t, 204, "")
	w.do("POST", holdsOfDemo, best(1, ""), w.admitted(1), k).want(t, 201, "")
}
