package caddymodule

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestCaptchaConfiguration(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	secret := e.write("captcha.secret", "the secret\n")
	site := func(proof string) string { return "waiting_room demo {\nproof " + proof + "\n}" }
	const turnstile = "https://challenges.cloudflare.com/turnstile/v0/siteverify"
	for proof, why := range map[string]string{
		turnstile: "proof takes", turnstile + " key " + secret + " more": "proof takes",
		"https://captcha.example/verify key " + secret:                           "want https:// and the siteverify",
		"http://challenges.cloudflare.com/turnstile/v0/siteverify key " + secret: "want https:// and the siteverify",
		turnstile + " key {file." + e.dir + "/none}":                             "the secret: ",
		turnstile + " key /nowhere":                                              "the secret: ",
		turnstile + ` "" ` + secret:                                              "the site key is empty",
	} {
		if err := e.load("", site(proof)); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%s: want %q, got %v", proof, why, err)
		}
	}
	for _, secret := range []string{secret, "{file." + secret + "}"} {
		e.mustLoad("", site(turnstile+" key "+secret))
	}
}

func TestVisitorGetsInWhileRecaptchaIsOverQuota(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"success":true,"score":0.9,"error-codes":["Over free quota."]}`)
	}))
	defer server.Close()
	e := newChildEdge(t)
	loadBusyRoom(e, "places 0 {\n private\n work 20\n}\nproof "+server.URL+"/recaptcha key secret")
	f := e.fan()
	f.join()
	place := f.do("POST", "/.wr/v1/demo/join", `{"captcha":"token"}`).json(t)
	if place["settled"] != false {
		t.Fatalf("an unverified token settled the place: %v", place)
	}
	if place = f.joinWithWork(solveChallenge(t, place["settle"].(map[string]any)["work"])); place["settled"] != true {
		t.Errorf("after the proof of work: %v", place)
	}
}
