package page

import (
	"strings"
	"testing"
)

// A page without a CAPTCHA must not allow any other origin.
func TestOnlyCaptchaExtendsCSP(t *testing.T) {
	t.Parallel()
	if got := (&Data{Settle: "wait"}).CSP(); got != CSP {
		t.Errorf("the policy without a CAPTCHA is %q", got)
	}
	for provider, want := range map[string]string{
		"turnstile": "https://challenges.example",
		"hcaptcha":  "https://challenges.example https://hcaptcha.com https://*.hcaptcha.com",
	} {
		got := (&Data{Captcha: &Captcha{Provider: provider, Script: "https://challenges.example/v0/api.js?a=1"}}).CSP()
		for _, directive := range []string{"script-src 'self' ", "style-src 'self' ", "connect-src 'self' ", "frame-src "} {
			if !strings.Contains(got, "; "+directive+want+";") {
				t.Errorf("%s: no %s%s in %q", provider, directive, want, got)
			}
		}
		if !strings.HasPrefix(got, "default-src 'none'; ") || strings.Contains(got, "unsafe") {
			t.Errorf("%s: the policy is %q", provider, got)
		}
	}
	for _, script := range []string{"", "/api.js", "https://", "javascript:alert(1)",
		"https://a.example;script-src *", "https://a b/"} {
		if got := (&Data{Captcha: &Captcha{Provider: "turnstile", Script: script}}).CSP(); got != CSP {
			t.Errorf("script %q: policy = %q, want the default", script, got)
		}
	}
}
