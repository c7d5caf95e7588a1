package api

import (
	"net/http"
	"net/http/httputil"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/events"
)

// browserSession holds the two secrets of a staff session.
type browserSession struct {
	token  string
	cookie *http.Cookie
}

func (s browserSession) sendCookie(r *http.Request) { r.AddCookie(s.cookie) }

func (s browserSession) send(r *http.Request) {
	bearerKey(s.token)(r)
	s.sendCookie(r)
}

func (c *cluster) signIn(t *testing.T, apiKey option) browserSession {
	t.Helper()
	return sessionOf(t, c.do(0, "POST", "/v1/session", "", apiKey))
}

func sessionOf(t *testing.T, made result) browserSession {
	t.Helper()
	cookie, err := http.ParseSetCookie(made.want(t, 201, "").header.Get("Set-Cookie"))
	if err != nil {
		t.Fatal(err)
	}
	return browserSession{made.string("token"), cookie}
}

func TestStaffSupport(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2, "STOCKD_INTERNAL_KEY="+clusterKey)
	for name, test := range map[string]func(*testing.T, *cluster){
		"session secrets": sessionNeedsBothSecrets, "session end": sessionEnds, "session limit": sessionsAreBounded,
		"session sale": sessionActsAsItsKey, "buyers": buyersAreListed,
	} {
		t.Run(name, func(t *testing.T) { test(t, c) })
	}
}

func sessionNeedsBothSecrets(t *testing.T, c *cluster) {
	apiKey := c.key("secrets", "", time.Time{}, rest.ScopeSupport)
	s := c.signIn(t, apiKey)
	edge := httputil.NewSingleHostReverseProxy(c.nodes[0]) // unlike c.do, it passes X-Forwarded-Proto on
	tls := sessionOf(t, send(t, edge, "POST", "/v1/session", "", apiKey, header("X-Forwarded-Proto", "https")))
	if k := s.cookie; !k.HttpOnly || k.SameSite != http.SameSiteStrictMode || k.MaxAge != 12*3600 || k.Secure ||
		!tls.cookie.Secure || k.Name == tls.cookie.Name || strings.Contains(k.String()+s.token, "trk_") {
		t.Errorf("the cookies are %s and %s", s.cookie, tls.cookie)
	}
	c.do(1, "GET", "/v1/me", "", s.send, header("Sec-Fetch-Site", "same-origin")).shows(t, `"name":"secrets"`)
	c.do(1, "GET", "/v1/keys", "", s.send).want(t, 403, "forbidden")
	mixed := browserSession{s.token, &http.Cookie{Name: s.cookie.Name, Value: tls.cookie.Value}}
	for _, half := range []option{s.sendCookie, bearerKey(s.token), bearerKey(s.cookie.Value), mixed.send} {
		c.do(1, "GET", "/v1/me", "", half).want(t, 401, "unauthorized")
	}
	for _, foreign := range []option{header("Sec-Fetch-Site", "same-site"), header("Sec-Fetch-Site", "cross-site"),
		header("Origin", "http://example.com:8080")} {
		c.do(1, "GET", "/v1/me", "", s.send, foreign).want(t, 403, "forbidden")
		c.do(1, "POST", "/v1/session", "", apiKey, foreign).want(t, 403, "forbidden")
		c.do(1, "GET", "/v1/me", "", apiKey, foreign).want(t, 200, "")
	}
	c.do(1, "POST", "/v1/session", "", s.send).want(t, 403, "forbidden")
}

func sessionEnds(t *testing.T, c *cluster) {
	const past = " = now() - interval '1 minute' WHERE "
	for name, end := range map[string]func(browserSession){
		"signed-out": func(s browserSession) {
			out := c.do(0, "DELETE", "/v1/session", "", s.send).want(t, 204, "")
			if cookie := out.header.Get("Set-Cookie"); !strings.Contains(cookie, s.cookie.Name+"=; Path=/; Max-Age=0") {
				t.Errorf("signing out sets %q", cookie)
			}
			if log := c.auditOf("signed-out"); !strings.Contains(log, "session.start") ||
				!strings.Contains(log, "session.end") {
				t.Errorf("the audit log has %q", log)
			}
		},
		"revoked": func(browserSession) { c.revoke(t, "revoked") },
		"key-expired": func(browserSession) {
			c.execute("UPDATE ledger.api_keys SET ends_at" + past + "name = 'key-expired'")
		},
		"expired": func(browserSession) {
			c.execute("UPDATE ledger.staff_sessions SET expires_at" + past +
				"api_key = (SELECT id FROM ledger.api_keys WHERE name = 'expired')")
		},
	} {
		s := c.signIn(t, c.key(name, "", time.Now().Add(time.Hour), rest.ScopeGate))
		c.do(1, "GET", "/v1/me", "", s.send).want(t, 200, "")
		end(s)
		if got := c.do(1, "GET", "/v1/me", "", s.send); got.status != http.StatusUnauthorized {
			t.Errorf("%s: status %d", name, got.status)
		}
	}
}

func sessionsAreBounded(t *testing.T, c *cluster) {
	bystander := c.signIn(t, bearerKey(opsKey))
	apiKey := c.key("shared", "", time.Time{}, rest.ScopeGate)
	oldest, second := c.signIn(t, apiKey), c.signIn(t, apiKey)
	c.execute(`INSERT INTO ledger.staff_sessions(hash, api_key, expires_at)
		SELECT sha256(int4send(i)), k.id, now() + interval '1 hour' FROM generate_series(3, 100) i, ledger.api_keys k
		 WHERE k.name = 'shared'
		UNION ALL SELECT sha256('expired'), gen_random_uuid(), now() - interval '1 hour'`)
	c.signIn(t, apiKey)
	c.do(0, "GET", "/v1/me", "", oldest.send).want(t, 401, "unauthorized")
	c.do(0, "GET", "/v1/me", "", second.send).want(t, 200, "")
	c.do(0, "GET", "/v1/me", "", bystander.send).want(t, 200, "")
	if n := c.query("SELECT count(*) FROM ledger.staff_sessions WHERE expires_at < now()"); n != "0" {
		t.Errorf("%s expired sessions remain", n)
	}
}

func sessionActsAsItsKey(t *testing.T, c *cluster) {
	c.attach("session", "e2e", "", bearerKey(opsKey)).want(t, 201, "")
	apiKey := c.key("session-clerk", "", time.Time{}, rest.ScopeBoxOffice)
	s, same := c.signIn(t, apiKey), key(uuid.NewString())
	const holds, seat = "/v1/events/session/holds", `{"items":[{"seat":"N-1-1"}]}`
	c.do(0, "POST", holds, seat, s.sendCookie).want(t, 403, "admission-required")
	hold := c.do(0, "POST", holds, seat, s.send, same).want(t, 201, "")
	if again := c.do(0, "POST", holds, seat, apiKey, same); again.string("id") != hold.string("id") {
		t.Errorf("a retry with the key gets %s", again.text)
	}
	if cookie := hold.header.Get("Set-Cookie"); cookie != "" {
		t.Errorf("the counter's browser gets the buyer's cookie %s", cookie)
	}
	if !slices.ContainsFunc(c.auditLog(t, "session"), func(e events.ChangeDoc) bool {
		return e.Action == "hold.create" && e.Key == "session-clerk" && e.Actor == "Ada"
	}) {
		t.Error("the audit log does not name the session's key")
	}

	// The same browser has bought a ticket. Its order cookie must not unbind the session's token.
	p := c.sell(t, "session", "N-1-3", c.visitor(110))
	bound := c.do(1, "GET", p.path, "", cookieOf(p.order), s.send).want(t, 200, "")
	c.do(1, "GET", p.path, "", orderToken(bound)).want(t, 200, "")
	c.revoke(t, "session-clerk")
	c.do(1, "GET", p.path, "", orderToken(bound)).want(t, 403, "hold-not-yours")
	c.do(1, "GET", p.path, "", cookieOf(p.order), s.sendCookie).want(t, 200, "")
}
