package caddymodule

import "testing"

func TestHTMXRejectionRedirectsToThePage(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop)
	const page = "/.wr/v1/demo/page"
	current := []string{"HX-Current-URL", e.http + "/events?a=1#/top"}
	boosted := append([]string{"HX-Boosted", "true"}, current...)
	for name, c := range map[string]struct {
		method   string
		headers  []string
		status   int
		redirect string
	}{
		"boosted link":    {"GET", boosted, 429, "/buy/?row=7"},
		"boosted form":    {"POST", boosted, 403, page + "?return=%2Fevents%3Fa%3D1#/top"},
		"partial":         {"GET", current, 429, page + "?return=%2Fevents%3Fa%3D1#/top"},
		"accepts HTML":    {"GET", []string{"Accept", "text/html"}, 429, page},
		"protocol-less":   {"GET", []string{"HX-Current-URL", e.http + "//other.example/"}, 429, page + "?return=%2Fbuy%2F"},
		"another origin":  {"GET", append([]string{"Sec-Fetch-Site", "same-site"}, boosted...), 429, ""},
		"not htmx at all": {"GET", []string{"HX-Request", ""}, 429, ""},
	} {
		a := e.fan().do(c.method, "/buy/?row=7", "", append([]string{"HX-Request", "true"}, c.headers...)...)
		if got := a.Header.Get("HX-Redirect"); a.StatusCode != c.status || got != c.redirect {
			t.Errorf("%s: status %d and redirect %q, want %d and %q", name, a.StatusCode, got, c.status, c.redirect)
		}
	}
}
