package caddymodule

import (
	"strings"
	"testing"
)

func TestSiteReceivesTheFirstReferrer(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", "waiting_room demo {\n protect /buy/*\n rate 200\n}\nrespond \"from={header.X-Wr-Referrer}\"")
	const news = "https://news.example/a;b,c?q=%22x%22&r=1+2"
	for name, c := range map[string]struct {
		cookie    string // referrer cookie before the first request
		referrers []string
		want      string
	}{
		"another site":    {"", []string{news, e.http + "/buy/", "https://later.example/"}, news},
		"this site":       {"", []string{e.http + "/events"}, e.http + "/events"},
		"an app":          {"", []string{"android-app://com.example.mail/"}, "android-app://com.example.mail/"},
		"none":            {"", []string{"", news}, ""},
		"the page itself": {"", []string{e.http + "/buy/?refresh=0"}, ""},
		"too long":        {"", []string{news + strings.Repeat("x", referrerMax)}, "https://news.example/"},
		"earlier place":   {"https:%2F%2Fold.example%2F", []string{""}, ""},
		"line break":      {"https:%2F%2Fa.example%2F%23%0D%0AX:1", nil, ""},
	} {
		f := e.fan()
		if c.cookie != "" {
			f.setCookie("wr_demo_referrer", c.cookie)
		}
		for _, referrer := range c.referrers {
			f.do("GET", "/buy/", "", "Sec-Fetch-Dest", "document", "Referer", referrer)
		}
		f.enter()
		if a := f.do("GET", "/buy/", "", "X-Wr-Referrer", "https://forged.example/"); a.text != "from="+c.want {
			t.Errorf("%s: the site saw %q, want %q", name, a.text, c.want)
		}
	}
}
