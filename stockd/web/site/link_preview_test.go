package site

import (
	"encoding/json"
	"html"
	"maps"
	"regexp"
	"strings"
	"testing"
)

var previewTag = regexp.MustCompile(`<meta (?:property|name)="((?:og|twitter):\w+)" content="([^"<>]*)">`)

func TestEachEventHasItsLinkPreview(t *testing.T) {
	t.Parallel()
	const markup = `"><script>alert(1)</script><meta property="og:url" content='x'> &amp;`
	h, c := newAllEventsShop("jazz")
	c.docs["/v1/events/markup"] = string(must(json.Marshal(map[string]string{"slug": "markup", "name": markup,
		"venue": markup, "description": markup + "\n\n" + strings.Repeat("é", summaryMax), "picture": "/v1/p?v=" + markup})))
	const date = "Thursday, 18 February 2027 at 19:00 UTC"
	for path, want := range map[string]map[string]string{
		"/": {"og:title": "<jazz>", "og:description": date, "og:url": "https://shop.example/", "twitter:card": "summary"},
		"/events/rock": {"og:title": "<rock>", "og:description": date, "og:url": "https://shop.example/events/rock",
			"og:image": "https://shop.example/v1/p?v=1", "twitter:card": "summary_large_image"},
		"/events/markup": {"og:title": markup, "og:url": "https://shop.example/events/markup",
			"og:description": markup + " · " + markup + " " + strings.Repeat("é", summaryMax-len(markup)-2) + "…",
			"og:image":       "https://shop.example/v1/p?v=" + markup, "twitter:card": "summary_large_image"},
	} {
		page := text(t, get(t, h, "http://shop.example"+path, "X-Forwarded-Proto", "https").Body)
		got := map[string]string{}
		for _, tag := range previewTag.FindAllStringSubmatch(page, -1) {
			got[tag[1]] += html.UnescapeString(tag[2])
		}
		if want["og:type"] = "website"; !maps.Equal(got, want) {
			t.Errorf("%s has the tags\n%q, want\n%q", path, got, want)
		}
		if strings.Contains(page, "<script>alert") {
			t.Errorf("%s contains the organiser's markup", path)
		}
	}
}
