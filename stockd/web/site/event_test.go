package site

import (
	"net/http"
	"strings"
	"testing"
	"time"
)

func TestHTMLIncludesEventDetails(t *testing.T) {
	t.Parallel()
	h := Handler(Config{Event: "aurora", API: stubAPI(t, map[string]string{"/v1/events/aurora": `{"state":"closed",
		"name":"Polar </script><b>","starts_at":"2027-02-18T19:00:00Z","time_zone":"Europe/Berlin"}`}, nil)})
	for _, path := range append([]string{"/nope"}, pagePaths...) {
		page := text(t, get(t, h, path).Body)
		if strings.Count(page, "Polar &lt;/script&gt;&lt;b&gt;") < 2 || strings.Contains(page, "</script><b>") {
			t.Errorf("%s: the title or header lacks the name, or it is not escaped", path)
		}
	}
	page := text(t, get(t, h, "/?lang=de").Body)
	for _, want := range []string{"18. Februar 2027 um 20:00", `href="/buy/" hidden`, ">Der Verkauf ist beendet."} {
		if !strings.Contains(page, want) {
			t.Errorf("the front page lacks %q", want)
		}
	}
}

func TestEventCacheRefreshesAfterTTL(t *testing.T) {
	t.Parallel()
	s := newShop(Config{Event: "aurora"})
	for _, c := range []struct {
		doc  string
		age  time.Duration // time since the last refresh
		want string
	}{
		{`{"type":"/problems/not-found"}`, eventTTL, "aurora"},
		{`{"name":"First"}`, 0, "First"},
		{`{"name":"Second"}`, -time.Hour, "First"},
		{`{"type":"/problems/overloaded"}`, eventTTL, "First"},
		{`{"name":"Second"}`, eventTTL, "Second"},
	} {
		s.cfg.API = stubAPI(t, map[string]string{"/v1/events/aurora": c.doc}, nil)
		s.home.loadedAt = time.Now().Add(-c.age)
		s.api = newAPIClient(s.cfg)
		if got := s.newView(s.homeEvent(t.Context()), "en").Title; got != c.want {
			t.Errorf("%+v: the title is %q", c, got)
		}
	}
}

func TestNotFoundPageLinksToTickets(t *testing.T) {
	t.Parallel()
	res := get(t, Handler(Config{}), "/nope")
	if page := text(t, res.Body); res.StatusCode != http.StatusNotFound || !strings.Contains(page, `href="/tickets"`) {
		t.Errorf("%d: %s", res.StatusCode, page)
	}
}

func TestStorefrontRejectsGoods(t *testing.T) {
	t.Parallel()
	h := Handler(Config{Event: "drop", API: stubAPI(t, map[string]string{"/v1/events/drop": `{"goods":true}`}, nil)})
	for _, path := range pagePaths {
		res := get(t, h, path)
		if page := text(t, res.Body); res.StatusCode != http.StatusNotFound || !strings.Contains(page, "sale of goods") {
			t.Errorf("%s: %d %.200s", path, res.StatusCode, page)
		}
	}
}
