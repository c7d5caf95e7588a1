package caddymodule

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// An access code puts its visitor ahead of the queue. Invalid, used-up and revoked codes are rejected.
func TestAccessCodes(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	e.mustLoad("", strings.Replace(shop, "max_active 3", "max_active 1", 1))
	const base = "/waiting_room/rooms/demo"
	e.fan().enter() // takes the only slot
	line := e.fan()
	line.join()
	issued := e.callAdmin("POST", base+"/codes", `{"count":2,"uses":2,"reason":"friends of the band"}`)
	if issued.StatusCode != 200 {
		t.Fatalf("%d %s", issued.StatusCode, issued.text)
	}
	var codes []string
	for _, c := range issued.json(t)["codes"].([]any) {
		codes = append(codes, c.(string))
	}
	if len(codes) != 2 || len(codes[0]) != 19 || codes[0] == codes[1] {
		t.Fatalf("codes %q", codes)
	}
	join := func(f *fan, code string) response {
		return f.do("POST", "/.wr/v1/demo/join", fmt.Sprintf(`{"code":%q}`, code), "Content-Type", "application/json")
	}
	guest := e.fan()
	// Codes are accepted the way a visitor would type them from a letter.
	a := join(guest, " "+strings.ToLower(strings.ReplaceAll(codes[0], "0", "o"))+" ")
	if a.StatusCode != 200 || a.json(t)["class"] != 0.0 {
		t.Fatalf("a code: %d %s", a.StatusCode, a.text)
	}
	if again := join(guest, codes[0]); again.json(t)["rank"] != a.json(t)["rank"] {
		t.Errorf("the same code again: %s", again.text)
	}
	e.until("the guest is called", func() bool { return guest.get("/.wr/v1/demo/place").json(t)["state"] == "eligible" })
	if p := line.get("/.wr/v1/demo/place").json(t); p["state"] != "queued" {
		t.Errorf("the queue: %v", p)
	}
	// A queued visitor can redeem a code too, and keeps the better of the two ranks.
	if a := join(line, codes[0]); a.StatusCode != 200 || a.json(t)["class"] != 0.0 {
		t.Errorf("a code for a queued visitor: %d %s", a.StatusCode, a.text)
	}
	// The page accepts access codes in its handover field, also as a form without JavaScript.
	typed := e.fan()
	if a := typed.do("POST", "/.wr/v1/demo/handover", fmt.Sprintf(`{"code":%q}`, codes[1])); a.StatusCode != 200 ||
		a.json(t)["class"] != 0.0 {
		t.Errorf("a code that is typed into the page: %d %s", a.StatusCode, a.text)
	}
	const form, html = "application/x-www-form-urlencoded", "text/html"
	typed = e.fan()
	if a := typed.do("POST", "/.wr/v1/demo/handover", "return=/buy/&code="+codes[1], "Content-Type", form, "Accept",
		html); a.StatusCode != 303 {
		t.Errorf("a code by the form: %d %s", a.StatusCode, a.text)
	} else if p := typed.get("/.wr/v1/demo/place").json(t); p["class"] != 0.0 {
		t.Errorf("a place by the form: %v", p)
	}
	late := e.fan().do("POST", "/.wr/v1/demo/handover", "return=/buy/&code="+codes[1],
		"Content-Type", form, "Accept", html)
	if !strings.Contains(late.text, "This code has already been used") {
		t.Errorf("a code that is used up, by the form: %d %s", late.StatusCode, late.text)
	}
	refused := func(what, code string) {
		t.Helper()
		f := e.fan()
		a := join(f, code)
		if a.StatusCode != http.StatusForbidden || a.json(t)["type"] != "/problems/access-code" {
			t.Errorf("%s: %d %s", what, a.StatusCode, a.text)
		}
		if code != codes[0] && f.cookie("wr_demo_place") != "" {
			t.Errorf("%s gave a place", what)
		}
	}
	refused("a code that is used up", codes[0])
	refused("nonsense", "open sesame")
	flipped := []byte(codes[1])
	flipped[0] ^= 1
	refused("a forged code", string(flipped))
	if a := e.callAdmin("POST", base+"/revoke_code",
		fmt.Sprintf(`{"code":%q,"reason":"leaked"}`, codes[1])); a.StatusCode != 200 {
		t.Fatalf("revoke: %d %s", a.StatusCode, a.text)
	}
	refused("a revoked code", codes[1])
	if a := e.callAdmin("POST", base+"/codes", `{"count":0}`); a.StatusCode != 400 {
		t.Errorf("no codes: %d %s", a.StatusCode, a.text)
	}
	if a := e.callAdmin("POST", base+"/revoke_code", `{"code":"x"}`); a.StatusCode != 400 {
		t.Errorf("revoke nonsense: %d %s", a.StatusCode, a.text)
	}
	e.callAdmin("POST", base+"/edition", `{"reason":"anew"}`)
	refused("a code of the edition before", codes[1])
}
