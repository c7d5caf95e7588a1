package caddymodule

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"
)

var formHeaders = []string{"Content-Type", "application/x-www-form-urlencoded", "Accept", "text/html",
	"Sec-Fetch-Mode", "navigate", "Sec-Fetch-Dest", "document"}

func TestFirstRequestsReachAQuietSite(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "rate 1000;queue when_full")
	for want, send := range map[string]func(*fan) response{
		"GET /buy/?a=1 ":        func(f *fan) response { return f.navigate("/buy/?a=1") },
		"POST /buy/cart item=7": func(f *fan) response { return f.do("POST", "/buy/cart", "item=7", formHeaders...) },
		"GET /buy/api ":         func(f *fan) response { return f.get("/buy/api") },
		"PUT /buy/api {}":       func(f *fan) response { return f.do("PUT", "/buy/api", "{}", "Expect", "100-continue") },
	} {
		f := s.fan() // follows no redirect
		first := send(f)
		if first.text != "site: "+want || first.Header.Get("Site-Tid") == "" || first.Header.Get("Site-Pass") != "" {
			t.Fatalf("%s: %d %q %v", want, first.StatusCode, first.text, first.Header)
		}
		second, third := send(f), send(f)
		for _, a := range []response{first, second} {
			if a.Header.Get("Cache-Control") != "no-store, private" || a.Header.Get("Cdn-Cache-Control") != "" {
				t.Errorf("%s: a response with cookies may be cached: %v", want, a.Header)
			}
		}
		if h := third.Header; h.Get("Site-Tid") != first.Header.Get("Site-Tid") || h.Get("Set-Cookie") != "" ||
			h.Get("Site-Pass") != f.cookie("wr_demo_pass") || h.Get("Cache-Control") != "public, max-age=60" {
			t.Errorf("%s: with the confirmed pass: %v", want, h)
		}
	}
	s.advance(time.Minute)
	s.waitFor("inside", 4)
}

func TestSixClientsEnterARoomOfSix(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "rate 10;max_active 6;queue when_full")
	upload := strings.Repeat("x", 4<<20)
	concurrently(6, func(i int) {
		method, body := []string{"GET", "POST"}[i%2], []string{"", upload}[i%2]
		if a := s.browser().do(method, "/buy/?a=%26#b", body); a.text != "site: "+method+" /buy/?a=%26 "+body {
			t.Errorf("client %d: %d %.200s", i, a.StatusCode, a.text)
		}
	})
	wantStatus(t, s.browser().navigate("/buy/"), http.StatusAccepted)
	s.waitFor("inside", 6)
}

func TestCookielessClientsCannotFillTheRoom(t *testing.T) {
	t.Parallel()
	for _, filter := range []string{"on", "off"} {
		t.Run("filter "+filter, func(t *testing.T) {
			t.Parallel()
			s := newAnySite(t, "rate 1000;max_active 20;queue when_full;filter "+filter)
			reached := 0
			for i := range 200 {
				f := s.cookieless()
				a, status := f.get("/buy/?extend"), http.StatusTooManyRequests
				if i%2 == 0 && !a.fromSite() {
					a, status = f.navigate("/buy/"), http.StatusAccepted
				}
				if a.fromSite() {
					reached++
				} else {
					wantStatus(t, a, status)
				}
				if i%20 == 0 {
					f.join()
					wantSite(t, s.browser().do("POST", "/buy/cart", "item=7", formHeaders...))
					s.advance(time.Second)
				}
			}
			if reached == 0 || s.room("waiting") != 0.0 || s.room("joined") != 0.0 {
				t.Errorf("%d requests reached the site; the room: %v", reached, s.demoRoom())
			}
			s.advance(40 * time.Second)
			if inside := s.room("inside").(float64); inside > 10 {
				t.Errorf("%v slots are still taken, by 10 browsers at most", inside)
			}
		})
	}
}

func TestNewcomerDoesNotOvertakeTheQueue(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "max_active 1;grace 1s;queue when_full")
	first, waiting := s.inside(), s.browser()
	wantStatus(t, waiting.navigate("/buy/"), http.StatusAccepted)
	waiting.join()
	wantStatus(t, first.do("POST", "/.wr/v1/demo/leave", "{}"), http.StatusNoContent)
	s.until("the waiting visitor is called", func() bool {
		wantStatus(t, s.browser().get("/buy/"), http.StatusTooManyRequests)
		return s.room("inside") == 0.0 && s.room("waiting") == 0.0
	})
	wantSite(t, waiting.navigate("/buy/"))
}

func TestReturningVisitor(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "max_active 1;pass 1m;queue when_full")
	f := s.inside()
	tid := f.get("/buy/").Header.Get("Site-Tid")
	s.advance(time.Hour)
	if a := wantSite(t, f.do("POST", "/buy/cart", "item=7")); a.Header.Get("Site-Tid") != tid {
		t.Errorf("the visitor returns as %s, and was %s", a.Header.Get("Site-Tid"), tid)
	}

	s.advance(3 * time.Minute)
	s.inside()
	s.waiter()
	s.waitFor("waiting", 1)
	a := wantStatus(t, f.navigate("/buy/"), http.StatusAccepted)
	if strings.Contains(a.text, "turn_over") {
		t.Error("the page says that the visitor's turn is over")
	}
	s.until("the visitor is second in the queue", func() bool {
		return f.get("/.wr/v1/demo/place").json(t)["position"] == 2.0
	})
}

func TestPositionStaysWhenThePlaceSettles(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "max_active 1;queue when_full")
	s.inside()
	s.waiter()
	s.waitFor("waiting", 1)
	f := s.browser()
	if first := f.navigate("/buy/").Header.Get("Wr-Position"); first != "2" {
		t.Errorf("the first page shows position %s behind one visitor", first)
	}
	s.until("the settled place is second", func() bool { return f.navigate("/buy/").Header.Get("Wr-Position") == "2" })
}

func TestCopiedCookiesDoNotGetTheSession(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "rate 1000;queue when_full")
	copied := func(name, value string) response { return s.fan().do("GET", "/buy/", "", "Cookie", name+"="+value) }
	bound := s.browser().do("POST", "/.wr/v1/demo/join", `{"key":"`+newBrowser(t).text+`"}`).json(t)
	if a := wantSite(t, copied("wr_demo_place", bound["place"].(string))); a.Header.Get("Site-Tid") == bound["tid"] {
		t.Error("the copy of a bound place got a pass with its visitor ID")
	}
	f := s.inside()
	replaced := f.cookie("wr_demo_pass")
	wantStatus(t, f.do("POST", "/.wr/v1/demo/renew", "{}"), http.StatusOK)
	s.advance(time.Minute)
	wantStatus(t, copied("wr_demo_pass", replaced), http.StatusTooManyRequests)
}

func TestBotFilterLimitsDirectAdmission(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "rate 1000;max_active 6;queue when_full;places 2;suspect script {\nheader User-Agent script\n}")
	wantStatus(t, s.browser().do("GET", "/buy/", "", "User-Agent", "script"), http.StatusTooManyRequests)
	visit := func(address string) bool {
		f := s.browser()
		f.do("GET", "/buy/", "", "X-Forwarded-For", address)
		return f.do("GET", "/buy/", "", "X-Forwarded-For", address).fromSite()
	}
	for i := range 5 {
		if got, want := visit(fmt.Sprintf("203.0.113.%d", i+1)), i < 4; got != want {
			t.Errorf("visitor %d of one network is admitted: %v", i+1, got)
		}
	}
	if !visit("198.51.100.1") {
		t.Error("a visitor of another network is not admitted")
	}
}

func TestDirectAdmissionNeedsRequiredAccount(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "rate 1000;queue when_full;accounts "+siteKeysFile(t)+" {\nrequired\nsign_in /login\n}")
	s.advance(24*time.Hour - time.Second) // account tokens have the real time
	wantStatus(t, s.browser().get("/buy/"), http.StatusTooManyRequests)
	var tids [2]string
	for i := range tids {
		f := s.browser()
		f.setCookie(accountCookie, accountToken(t, "u_1", time.Hour))
		tids[i] = wantSite(t, f.get("/buy/")).Header.Get("Site-Tid")
	}
	if tids[0] != tids[1] || s.room("inside") != 1.0 {
		t.Errorf("one account is the visitors %v, in %v slots", tids, s.room("inside"))
	}
}

func TestDirectRequestDoesNotSatisfyTheGate(t *testing.T) {
	t.Parallel()
	s := prepareAnySite(t)
	c := newNodes(t, 1)
	c.start(0)
	s.mustLoad(c.global(s.edge, "edge"), "waiting_room demo {\nqueue when_full\n}\nstockd /v1/*")
	f := s.fan()
	s.until("a hold is admitted directly", func() bool {
		a := f.do("POST", "/v1/events/x/holds", "{}")
		if a.StatusCode != http.StatusTemporaryRedirect {
			wantStatus(t, a, http.StatusForbidden)
		} else {
			f = s.fan()
		}
		return f.cookie("wr_demo_pass") != ""
	})
	if a := f.do("POST", "/v1/events/x/holds", "{}"); a.StatusCode != apiStatus {
		t.Errorf("with the pass presented: %d %s", a.StatusCode, a.text)
	}
}

func TestSpeculativeRequestsTakeNoSlot(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "queue when_full")
	wantStatus(t, s.browser().do("GET", "/buy/", "", "Accept", "text/html", "Sec-Purpose", "prefetch"),
		http.StatusServiceUnavailable)
	wantStatus(t, s.browser().do("GET", "/buy/", "", "Accept", "text/html", "Early-Data", "1"), http.StatusTooEarly)
	if granted := s.room("granted"); granted != 0.0 {
		t.Errorf("%v passes were granted", granted)
	}
}

func TestRevokedVisitorIsNotAdmittedDirectly(t *testing.T) {
	t.Parallel()
	s := prepareAnySite(t)
	s.mustLoad("", "header /buy/revoke Wr-Command revoke\n"+s.config("queue when_full"))
	f := s.inside()
	f.get("/buy/revoke")
	wantStatus(t, f.get("/buy/"), http.StatusTooManyRequests)
}

func TestEnterRedirectsOnlyWithinTheSite(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "queue when_full")
	f := s.fan()
	f.join()
	for _, to := range []string{"//example.org/", "https://example.org/", "/%5Cexample.org", "/%0d%0aX:y", ""} {
		if got := f.get("/.wr/v1/demo/enter?return=" + to).Header.Get("Location"); got != "/buy/" {
			t.Errorf("return=%s leads to %q", to, got)
		}
	}
}

func TestShadowModeAdmitsDirectly(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "max_active 2;queue when_full;mode shadow")
	for range 3 {
		s.inside()
	}
	s.waitFor("inside", 2)
}
