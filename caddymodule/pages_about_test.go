package caddymodule

import (
	"fmt"
	"strings"
	"testing"
)

func shopAbout(about string) string {
	return strings.Replace(shop, "rate 200", "rate 200\n"+strings.ReplaceAll(about, "; ", "\n"), 1)
}

// The page shows the date in the venue's time zone, in the language of the shop's lang cookie.
func TestPageShowsConfiguredEvent(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shopAbout(`about "<Rock> {{.Room}}" {; venue Dome; starts 2027-02-18T19:00:00Z; zone Asia/Tokyo; }`))
	for cookie, date := range map[string]string{
		"de": "Freitag, 19. Februar 2027 um 04:00 JST", "xx": "vendredi 19 février 2027 à 04:00 JST",
	} {
		f := e.fan()
		f.setCookie("lang", cookie)
		page := f.do("GET", "/buy/", "", "Accept", "text/html", "Accept-Language", "fr").text
		for _, want := range []string{date, "Dome", " · &lt;Rock&gt; {{.Room}}</title>"} {
			if !strings.Contains(page, want) {
				t.Errorf("lang=%s: the page lacks %q", cookie, want)
			}
		}
	}
	for about, want := range map[string]string{
		`about Northern Lights`:                   "in quotes",
		`about " "`:                               "the event name is required",
		`about A {; zone Berlin; }`:               "such as Europe/Berlin",
		`about A {; starts 18.2.2027; }`:          "a time with its zone",
		`about A {; ends 2027-02-18T19:00:00Z; }`: "ends requires starts",
	} {
		if err := e.load("", shopAbout(about)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", about, err)
		}
	}
}
