package caddymodule

import (
	"net/http"
	"testing"
	"time"
)

func TestActiveVisitorStaysInside(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "max_active 1;pass 10m;stay never;renew auto")
	f := s.browser()
	f.enter()
	s.browser().join()
	first := f.cookie("wr_demo_pass")
	s.advance(2 * time.Minute)
	if a := wantSite(t, f.get("/buy/")); a.Header.Get("Set-Cookie") != "" {
		t.Error("the pass was renewed before a quarter of its TTL")
	}
	s.advance(time.Minute)
	s.until("the pass is renewed", func() bool {
		return wantSite(t, s.fan().do("GET", "/buy/", "", "Cookie", "wr_demo_pass="+first)).Header.Get("Site-Pass") != first
	})
	s.advance(5 * time.Minute)
	if a := wantSite(t, s.fan().do("GET", "/buy/", "", bearer(first)...)); a.Header.Get("Set-Cookie") != "" {
		t.Error("a pass in the Authorization header was renewed")
	}
	// f never received the renewed pass, and its own expires now.
	s.advance(3 * time.Minute)
	wantStatus(t, s.fan().do("GET", "/buy/", "", bearer(first)...), http.StatusTooManyRequests)
	for range 5 {
		before := f.cookie("wr_demo_pass")
		s.until("the browser has a new pass", func() bool {
			wantSite(t, f.do("POST", "/buy/save", "text"))
			return f.cookie("wr_demo_pass") != before
		})
		s.advance(7 * time.Minute)
	}
	s.advance(3 * time.Minute)
	wantStatus(t, f.get("/buy/"), http.StatusTooManyRequests)
}

func TestExpiredPassOfAnOngoingSessionCanRenewAndLeave(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "pass 10m;grace 1s;renew auto")
	for endpoint, status := range map[string]int{"renew": http.StatusOK, "leave": http.StatusNoContent} {
		f := s.browser()
		f.enter()
		s.advance(9 * time.Minute)
		s.until("the session is extended, by a response that is lost", func() bool {
			a := s.fan().do("GET", "/buy/", "", "Cookie", "wr_demo_pass="+f.cookie("wr_demo_pass"))
			return a.Header.Get("Set-Cookie") != ""
		})
		s.advance(2 * time.Minute)
		wantStatus(t, f.do("POST", "/.wr/v1/demo/"+endpoint, "{}"), status)
		if endpoint == "leave" {
			s.advance(time.Second)
			s.advance(2 * time.Second)
			if inside := s.room("inside"); inside != 0.0 {
				t.Errorf("after leave, %v slots are taken", inside)
			}
		}
	}
}

func TestStayBoundsAutomaticRenewal(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "max_active 1;pass 10m;stay 15m;queue when_full;renew auto")
	f := s.inside()
	s.waiter()
	for range 2 {
		s.advance(7 * time.Minute)
		wantSite(t, f.get("/buy/"))
	}
	s.advance(time.Minute)
	wantStatus(t, f.get("/buy/"), http.StatusTooManyRequests)
}

func TestOnlyMatchingRequestsRenew(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "pass 10m;renew auto {\nnot path /buy/poll\n}")
	idle, active := s.browser(), s.browser()
	idle.enter()
	active.enter()
	s.advance(6 * time.Minute)
	wantSite(t, idle.get("/buy/poll"))
	wantSite(t, active.get("/unprotected"))
	s.advance(6 * time.Minute)
	wantStatus(t, idle.get("/buy/poll"), http.StatusTooManyRequests)
	wantSite(t, active.get("/buy/poll"))
}

func TestOpenStreamKeepsTheSlot(t *testing.T) {
	t.Parallel()
	for name, header := range map[string]http.Header{
		"event stream": {},
		"WebSocket":    {"Connection": {"Upgrade"}, "Upgrade": {"websocket"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newAnySite(t, "max_active 1;pass 8s;grace 1s;renew auto")
			f := s.browser()
			f.enter()
			req, _ := http.NewRequestWithContext(t.Context(), "GET", s.http+"/buy/?stream", nil)
			req.Header = header
			stream, err := (&http.Client{Jar: f.client.Jar, Transport: visitorTransport}).Do(req)
			if err != nil {
				t.Fatal(err)
			}
			defer stream.Body.Close()
			// The edge extends the session from a timer, so the clock must not jump here.
			expired := s.clock.now().Add(10 * time.Second)
			s.until("the pass and its grace period are over", func() bool { return s.clock.now().After(expired) })
			wantSite(t, f.get("/buy/"))
			stream.Body.Close()
			s.until("the slot is free", func() bool {
				s.advance(2 * time.Second)
				return s.room("inside") == 0.0
			})
		})
	}
}

func TestRenewedPassSurvivesARestart(t *testing.T) {
	t.Parallel()
	p := newProcess(t)
	s := anySiteBehind(p.edge)
	config := s.config("queue when_full;renew auto")
	p.start("", config)
	p.ready()
	f := s.inside()
	pass := f.cookie("wr_demo_pass")
	p.stop()
	p.start("", config)
	p.ready()
	wantSite(t, f.get("/buy/"))
	if a := s.fan().do("POST", "/.wr/v1/demo/verify", `{"pass":"`+pass+`"}`); a.StatusCode != http.StatusOK ||
		s.room("granted") != 1.0 {
		t.Errorf("the pass from before the restart: %d %s; the room: %v", a.StatusCode, a.text, s.demoRoom())
	}
}

func TestReleaseFreesTheSlot(t *testing.T) {
	t.Parallel()
	s := newAnySite(t, "max_active 1;pass 5m;queue when_full;renew auto;release /buy/thanks;release /receipt")
	buyer, next := s.inside(), s.waiter()
	buyer.get("/buy/thanks?fail")
	s.advance(time.Minute)
	wantSite(t, buyer.get("/buy/"))

	wantSite(t, buyer.navigate("/receipt"))
	wantSite(t, buyer.get("/buy/logo.png"))
	if place := buyer.cookie("wr_demo_place"); place != "" {
		t.Error("the buyer still has a place")
	}
	s.advance(10 * time.Second)
	wantStatus(t, buyer.get("/buy/logo.png"), http.StatusTooManyRequests)
	s.advance(6 * time.Second)
	next.enter()

	if a := wantSite(t, buyer.navigate("/buy/thanks")); a.Header.Get("Site-Cookie") != "" {
		t.Errorf("the site sees the cookies %q", a.Header.Get("Site-Cookie"))
	}
	wantStatus(t, buyer.do("POST", "/buy/thanks", "{}"), http.StatusForbidden)
	wantStatus(t, s.browser().get("/buy/thanks"), http.StatusTooManyRequests)
	s.advance(4 * time.Minute)
	wantSite(t, next.get("/buy/"))
	s.advance(time.Minute)
	wantStatus(t, buyer.get("/buy/thanks"), http.StatusTooManyRequests)
}
