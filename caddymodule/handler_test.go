package caddymodule

import (
	"strings"
	"testing"
)

// The directive's matcher selects the protected requests, and never hides the room's endpoints.
func TestMatcherSelectsProtectedRequests(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.write("site/Shop/index.html", "another shop")
	for name, c := range map[string]struct{ site, home string }{
		"path":            {"waiting_room /buy/* demo {\n\trate 1000\n}", "/buy/"},
		"named":           {"@buyers {\n\tpath /buy/*\n\tnot header X-Staff yes\n}\nwaiting_room @buyers demo", "/buy/"},
		"several":         {"@buyers path /Shop/* /buy/*\nwaiting_room @buyers demo", "/Shop/"},
		"with protect":    {"@buyers not header X-Staff yes\nwaiting_room @buyers demo {\n\tprotect /buy/*\n}", "/buy/"},
		"within handle":   {"handle {\n\twaiting_room /buy/* demo\n\troot * DIR/site\n\tfile_server\n}", "/buy/"},
		"two handles":     {"handle /buy/* {\n\twaiting_room demo\n}\nhandle /.wr/* {\n\twaiting_room demo\n}", "/"},
		"everybody":       {"waiting_room * demo {\n\tprotect /buy/*\n}", "/buy/"},
		"protect narrows": {"waiting_room /buy/* demo {\n\tprotect /buy/ /other\n}", "/buy/"},
	} {
		e.mustLoad("", c.site+"\nroot * DIR/site\nfile_server")
		if a := e.fan().navigate("/buy/"); a.StatusCode != 202 && a.StatusCode != 303 {
			t.Errorf("%s: status %d without a pass", name, a.StatusCode)
		}
		if a := e.fan().get("/"); a.StatusCode != 200 || !strings.Contains(a.text, "front page") {
			t.Errorf("%s: status %d for the front page", name, a.StatusCode)
		}
		v := e.fan()
		if passed := v.enter(); passed["return"] != c.home {
			t.Errorf("%s: a pass leads to %v, want %s", name, passed["return"], c.home)
		}
		if a := v.get("/buy/"); a.StatusCode != 200 || a.text != "the shop" {
			t.Errorf("%s: status %d with a pass", name, a.StatusCode)
		}
		if a := e.fan().do("GET", "/buy/", "", "X-Staff", "yes"); strings.Contains(c.site, "Staff") != (a.StatusCode == 200) {
			t.Errorf("%s: status %d for staff", name, a.StatusCode)
		}
	}
}

// A configuration that hides the room's endpoints is rejected with an error that shows the fix.
func TestUnreachableEndpointsAreRejected(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", shop)
	for _, site := range []string{
		"handle /buy/* {\n\twaiting_room demo\n}",
		"handle_path /buy/* {\n\twaiting_room demo\n}",
		"@shop path_regexp ^/buy\nroute @shop {\n\twaiting_room demo\n}",
		"route {\n\thandle /a/* {\n\t\twaiting_room demo\n\t}\n\thandle /buy/* {\n\t\twaiting_room demo\n\t}\n}",
	} {
		err := e.load("", site+"\nrespond x")
		if err == nil || !strings.Contains(err.Error(), "waiting_room /buy/* demo") {
			t.Errorf("%s: %v", site, err)
		}
	}
	if a := e.fan().join(); a.StatusCode != 200 {
		t.Errorf("after the rejected configurations, join returns %d", a.StatusCode)
	}
}
