package caddymodule

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestOriginsMayUseTheRoom(t *testing.T) {
	t.Parallel()
	const allowed, other = "https://www.example.com", "https://blog.example.com"
	e := newChildEdge(t)
	e.mustLoad("", shopAbout("origins http://localhost:3000 "+allowed))
	for _, c := range []struct {
		method, path         string
		status, otherOrigins int
	}{
		{"GET", "/buy/", 429, 429},
		{"POST", "/buy/", 403, 403},
		{"GET", "/.wr/v1/demo/frontier", 200, 200},
		{"GET", "/.wr/v1/demo/place", 401, 401},
		{"OPTIONS", "/.wr/v1/demo/join", 204, 405},
		{"POST", "/.wr/v1/demo/join", 200, 403},
	} {
		for origin, status := range map[string]int{allowed: c.status, other: c.otherOrigins} {
			a := e.fan().do(c.method, c.path, "", "Origin", origin, "Sec-Fetch-Site", "same-site",
				"Access-Control-Request-Method", "POST", "Access-Control-Request-Headers", "authorization,content-type")
			got := a.Header.Get("Access-Control-Allow-Origin") + " " + a.Header.Get("Access-Control-Allow-Credentials")
			want := map[string]string{allowed: allowed + " true", other: " "}[origin]
			if a.StatusCode != status || got != want || !slices.Contains(a.Header.Values("Vary"), "Origin") {
				t.Errorf("%s %s from %s: status %d, want %d: %v", c.method, c.path, origin, a.StatusCode, status, a.Header)
			}
			if status == 204 && a.Header.Get("Access-Control-Allow-Headers") != "authorization,content-type" {
				t.Errorf("preflight: %v", a.Header)
			}
		}
	}
	f := e.fan()
	f.enter()
	if a := f.do("GET", "/buy/", "", "Origin", allowed); a.text != "the shop" ||
		a.Header.Get("Access-Control-Allow-Origin") != "" {
		t.Errorf("the site's response was changed: %q %v", a.text, a.Header)
	}
}

func TestMistypedOriginNamesLineAndCorrectForm(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{
		"":                                "origins https://www.example.com",
		"shop.example":                    "send it: https://shop.example",
		"https://shop.example/":           "send it: https://shop.example",
		"https://Shop.example:443/app":    "send it: https://shop.example",
		"https://a.example, https://b.de": "send it: https://a.example",
		"https://bücher.example":          "send it: https://xn--bcher-kva.example",
		"http://[::1]:3000/":              "send it: http://[::1]:3000",
		"https://*.example.com":           "list each origin, such as https://www.example.com",
		"null":                            "such as https://www.example.com",
		"https://":                        "such as https://www.example.com",
	} {
		_, err := new(edge).adapt("localhost\nwaiting_room demo {\n\torigins " + typed + "\n}")
		if !strings.Contains(fmt.Sprint(err), want+", at Caddyfile:3") {
			t.Errorf("origins %s: %v, want %q", typed, err, want)
		}
	}
	if err := (&Handler{Origins: []string{"https://Shop.example"}}).provisionOrigins(); err == nil {
		t.Error("a JSON configuration is not checked")
	}
}
