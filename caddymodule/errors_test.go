package caddymodule

import (
	"strings"
	"testing"
)

// handle_errors can replace the room's rejections. Those that it does not handle remain problem documents.
func TestHandleErrorsReceivesRejections(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", strings.Replace(shop, "file_server",
		"respond /free \"{http.waiting_room.state} {http.vars.waiting_room.room}\"\nfile_server", 1)+`
	handle_errors 429 {
		header X-From site
		respond "{err.status_code} {http.waiting_room.room}: come later"
	}
	handle_errors 404 {
		rewrite * /none.html
		file_server
	}`)
	a := e.fan().get("/buy/")
	if a.StatusCode != 429 || a.text != "429 demo: come later" || a.Header.Get("X-From") != "site" ||
		a.Header.Get("Retry-After") == "" {
		t.Errorf("%d %q %v", a.StatusCode, a.text, a.Header)
	}
	if a := e.fan().do("DELETE", "/buy/x", ""); a.StatusCode != 403 ||
		a.json(t)["type"] != "/problems/admission-required" {
		t.Errorf("%d %s", a.StatusCode, a.text)
	}
	if a := e.fan().get("/free"); a.text != "none demo" {
		t.Errorf("placeholders: %q", a.text)
	}
}
