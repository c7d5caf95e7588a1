package caddymodule

import (
	"fmt"
	"strings"
	"testing"
)

func TestPreviewFetcherGetsOpenGraphTagsAndNoPlace(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shopAbout(`about "Rock & Roll" {; venue Dome; starts 2027-02-18T19:00:00Z; image /poster.jpg; }`))
	for agent, accept := range map[string]string{
		"facebookexternalhit/1.1 (+http://www.facebook.com/externalhit_uatext.php)": "*/*",
		"Slackbot-LinkExpanding 1.0 (+https://api.slack.com/robots)":                "*/*",
		"Mozilla/5.0 (compatible; Discordbot/2.0; +https://discordapp.com)":         "text/html",
		"TelegramBot (like TwitterBot)":                                             "text/html",
		"Twitterbot/1.0":                                                            "text/html",
		"WhatsApp/2.22.20.72 A":                                                     "text/html",
	} {
		a := e.fan().do("GET", "/buy/?a=1", "", "User-Agent", agent, "Accept", accept)
		if a.StatusCode != 200 || a.Header.Get("Set-Cookie") != "" || a.Header.Get("Cache-Control") != "no-store, private" {
			t.Errorf("%s: %d %v", agent, a.StatusCode, a.Header)
		}
		for _, want := range []string{
			`"og:title" content="Rock &amp; Roll"`, `2027`, ` · Dome"`, `"og:url" content="` + e.http + `/buy/?a=1"`,
			`"og:image" content="` + e.http + `/poster.jpg"`,
		} {
			if !strings.Contains(a.text, want) {
				t.Errorf("%s: the preview lacks %s: %.600s", agent, want, a.text)
			}
		}
	}
	if n := e.joined(); n != 0 {
		t.Errorf("previews took %d places", n)
	}
	for agent, want := range map[string]int{
		"Mozilla/5.0 (compatible; Googlebot/2.1; +http://www.google.com/bot.html)": 503,
		"Mozilla/5.0 (Linux; Android 14) Chrome/130.0 Mobile WhatsApp/2.24":        202,
	} {
		if a := e.fan().do("GET", "/buy/", "", "User-Agent", agent, "Accept", "text/html"); a.StatusCode != want {
			t.Errorf("%s: status %d, want %d", agent, a.StatusCode, want)
		}
	}
}

func TestPreviewWithoutAnEventUsesTheTitle(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shopAbout(`title "Spring sale"`))
	text := e.fan().do("GET", "/buy/", "", "User-Agent", "WhatsApp/2").text
	if !strings.Contains(text, `"og:title" content="Spring sale"`) || strings.Contains(text, "og:image") ||
		!strings.Contains(text, `"og:description" content="Join the line"`) {
		t.Error(text)
	}
	if err := e.load("", shopAbout(`about A {; image poster.jpg; }`)); !strings.Contains(fmt.Sprint(err), imageForm) {
		t.Errorf("a relative image: %v", err)
	}
}
