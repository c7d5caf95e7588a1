package captcha

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

// provider is a fake siteverify endpoint of Turnstile, hCaptcha and reCAPTCHA. The token selects the response.
func provider(w http.ResponseWriter, r *http.Request) {
	fail := func(code string) { fmt.Fprintf(w, `{"success":false,"error-codes":[%q]}`, code) }
	solved := `{"success":true,"challenge_ts":"2026-12-01T10:00:00Z","hostname":%q%s}`
	token := r.PostFormValue("response")
	switch {
	case r.Method != http.MethodPost || r.Header.Get("Content-Type") != "application/x-www-form-urlencoded":
		w.WriteHeader(http.StatusMethodNotAllowed)
	case r.PostFormValue("secret") != "the secret":
		fail("invalid-input-secret")
	case r.PostForm.Has("sitekey") && r.PostFormValue("sitekey") != "site-key":
		fail("sitekey-secret-mismatch")
	case token == "turnstile":
		fmt.Fprintf(w, solved, "tickets.example", `,"error-codes":[],"action":"","cdata":""`)
	case token == "hcaptcha":
		fmt.Fprintf(w, solved, "tickets.example", `,"credit":false`)
	case token == "hcaptcha in a rush":
		fmt.Fprintf(w, solved, "not-provided", "")
	case token == "recaptcha":
		fmt.Fprintf(w, solved, "Tickets.Example", "")
	case token == "recaptcha of an app":
		fmt.Fprint(w, `{"success":true,"challenge_ts":"2026-12-01T10:00:00Z","apk_package_name":"example.tickets"}`)
	case token == "another site":
		fmt.Fprintf(w, solved, "evil.example", "")
	case token == "used":
		fail("timeout-or-duplicate")
	case token == "provider error":
		w.WriteHeader(http.StatusInternalServerError)
		fail("internal-error")
	case token == "moved":
		http.Redirect(w, r, "/elsewhere/turnstile", http.StatusTemporaryRedirect)
	case token == "no JSON":
		fmt.Fprint(w, "<html>Bad Gateway")
	case token == "cut":
		panic(http.ErrAbortHandler)
	default:
		fail("invalid-input-response")
	}
}

func TestCaptcha(t *testing.T) {
	t.Parallel()
	var requests atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		provider(w, r)
	}))
	defer server.Close()
	r := httptest.NewRequest(http.MethodPost, "https://tickets.example:8443/.wr/v1/demo/join", nil)
	solved := func(name, secret, token string) (ok bool, warned string) {
		t.Helper()
		core, logs := observer.New(zap.WarnLevel)
		c, err := New(server.URL+"/"+name+"/siteverify", "site-key", secret, zap.New(core))
		if err != nil {
			t.Fatal(err)
		}
		ok = c.Solved(t.Context(), r, token)
		for _, entry := range logs.All() {
			warned += entry.Message
		}
		return ok, warned
	}
	for token, warning := range map[string]string{
		"turnstile": "", "hcaptcha": "", "hcaptcha in a rush": "", "recaptcha": "", "recaptcha of an app": "",
	} {
		name, _, _ := strings.Cut(token, " ")
		if ok, warned := solved(name, "the secret", token); !ok || warned != warning {
			t.Errorf("%s: %v, %q", token, ok, warned)
		}
	}
	for token, warning := range map[string]string{
		"made up": "", "used": "", "another site": "another host", "provider error": "rejected the request",
		"moved": "provider failed", "no JSON": "provider failed", "cut": "provider failed",
	} {
		if ok, warned := solved("turnstile", "the secret", token); ok || !strings.Contains(warned, warning) ||
			(warned == "") != (warning == "") {
			t.Errorf("%s: %v, %q", token, ok, warned)
		}
	}
	if ok, warned := solved("hcaptcha", "a typo", "hcaptcha"); ok || !strings.Contains(warned, "check the site key") {
		t.Errorf("with a wrong secret: %v, %q", ok, warned)
	}
	before := requests.Load()
	ok, _ := solved("turnstile", "the secret", "")
	if ok || (*Verifier)(nil).Solved(t.Context(), r, "x") || requests.Load() != before {
		t.Error("an empty token or a nil Verifier called the provider or counted as solved")
	}
}

// Verification fails when the request is canceled or the provider is down, and is limited by verifyTimeout.
func TestCaptchaProviderIsDown(t *testing.T) {
	t.Parallel()
	arrived := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_ = r.ParseForm()
		arrived <- struct{}{}
		<-r.Context().Done()
	}))
	c, err := New(server.URL+"/turnstile", "k", "s", zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	if c.client.Timeout != verifyTimeout {
		t.Errorf("the client's timeout is %v", c.client.Timeout)
	}
	ctx, cancel := context.WithCancel(t.Context())
	go func() { <-arrived; cancel() }()
	r := httptest.NewRequest(http.MethodPost, "/", nil)
	if c.Solved(ctx, r, "x") {
		t.Error("a canceled request counts as solved")
	}
	server.Close()
	if c.Solved(t.Context(), r, "x") {
		t.Error("a closed port counts as solved")
	}
}

func TestCaptchaSuccessWithoutSolutionIsRejected(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"success":true,"hostname":"tickets.example",%s}`, r.PostFormValue("response"))
	}))
	defer server.Close()
	r := httptest.NewRequest(http.MethodPost, "https://tickets.example/.wr/v1/demo/join", nil)
	for _, c := range []struct{ provider, fields, warning string }{
		{"recaptcha", `"score":0.9,"error-codes":["Over free quota."]`, "enable billing"},
		{"recaptcha", `"message":"Over Enterprise free quota."`, "enable billing"},
		{"recaptcha", `"error-codes":["browser-error"]`, "error codes"},
		{"recaptcha", `"error-codes":["invalid-input-secret"]`, "check the site key"},
		{"recaptcha", `"score":0.9,"action":"join"`, "v2 checkbox"},
		{"recaptcha", `"score":0`, "v2 checkbox"},
		{"recaptcha", `"error-codes":[]`, ""},
		{"hcaptcha", `"score":0.1,"score_reason":[]`, ""},
		{"turnstile", `"error-codes":[],"cdata":"over free quota"`, ""},
	} {
		core, logs := observer.New(zap.WarnLevel)
		verifier, err := New(server.URL+"/"+c.provider, "k", "s", zap.New(core))
		if err != nil {
			t.Fatal(err)
		}
		solved := verifier.Solved(t.Context(), r, c.fields)
		if solved != (c.warning == "") || solved != (logs.FilterMessageSnippet(c.warning).Len() == 0) {
			t.Errorf("%+v: solved %v, logged %v", c, solved, logs.All())
		}
	}
}
