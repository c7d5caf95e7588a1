// Package captcha verifies CAPTCHA tokens with the siteverify API of Turnstile, hCaptcha or reCAPTCHA.
package captcha

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
	"go.uber.org/zap"

	"ticketrush/caddymodule/internal/request"
	"ticketrush/caddymodule/page"
	"ticketrush/caddymodule/upstream"
)

// widgetScripts maps a provider's name, as it appears in the siteverify URL, to the script of its widget.
var widgetScripts = map[string]string{
	"turnstile": "https://challenges.cloudflare.com/turnstile/v0/api.js",
	"hcaptcha":  "https://js.hcaptcha.com/1/api.js",
	"recaptcha": "https://www.google.com/recaptcha/api.js",
}

const (
	verifyTimeout    = 3 * time.Second // the visitor's request blocks meanwhile
	maxConns         = 64              // further calls wait for a free connection
	maxResponseBytes = 64 << 10
	warnInterval     = time.Minute
)

// Verifier checks widget tokens with a provider. It is safe for concurrent use. A nil Verifier rejects all tokens.
type Verifier struct {
	widget      page.Captcha
	url         string
	secret      string
	client      *http.Client
	log         *zap.Logger
	lastWarning atomic.Int64           // Unix milliseconds
	warning     atomic.Pointer[string] // the latest, even if it was not logged
}

// New returns a Verifier for the provider at verifyURL. It expands placeholders in the arguments, and secret may also
// be the path of a file. It does not contact the provider.
func New(verifyURL, siteKey, secret string, log *zap.Logger) (*Verifier, error) {
	c := &Verifier{log: log}
	for _, setting := range []struct {
		name, text string
		into       *string
	}{{"URL", verifyURL, &c.url}, {"site key", siteKey, &c.widget.SiteKey}} {
		text, err := caddy.NewReplacer().ReplaceOrErr(setting.text, true, true)
		if err != nil {
			return nil, fmt.Errorf("the %s: %w", setting.name, err)
		}
		*setting.into = strings.TrimSpace(text)
	}
	for name, script := range widgetScripts {
		if strings.Contains(strings.ToLower(c.url), name) {
			c.widget.Provider, c.widget.Script = name, script
		}
	}
	at, err := url.Parse(c.url)
	if err != nil || c.widget.Provider == "" || at.Scheme != "https" && !request.IsLoopback(at.Host) {
		return nil, fmt.Errorf("%q: want https:// and the siteverify address of Turnstile, hCaptcha or reCAPTCHA, such as "+
			"https://challenges.cloudflare.com/turnstile/v0/siteverify", c.url)
	}
	secret, err = upstream.Secret(secret)
	if err != nil {
		return nil, fmt.Errorf("the secret: %w", err)
	}
	if c.secret = strings.TrimSpace(secret); c.widget.SiteKey == "" {
		return nil, errors.New("the site key is empty")
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxConnsPerHost = maxConns
	c.client = &http.Client{Transport: transport, Timeout: verifyTimeout}
	c.client.CheckRedirect = func(*http.Request, []*http.Request) error {
		return http.ErrUseLastResponse // never send the secret to another URL
	}
	return c, nil
}

// Widget returns the data that the page needs to show the CAPTCHA, or nil if c is nil.
func (c *Verifier) Widget() *page.Captcha {
	if c == nil {
		return nil
	}
	return &c.widget
}

// siteverifyResponse holds the fields that are used from a provider's response.
type siteverifyResponse struct {
	Success  bool     `json:"success"`
	Hostname string   `json:"hostname"`
	Errors   []string `json:"error-codes"`
	Score    any      `json:"score"` // set by reCAPTCHA v3, and by hCaptcha Enterprise for a solved challenge

	overQuota bool
}

// overQuotaMessage matches the message with which reCAPTCHA reports success for every token once its quota is used up.
var overQuotaMessage = regexp.MustCompile(`(?i)over (\w+ )?free quota`)

// isOperatorError reports whether an error code points to the configuration or the provider. Other codes are caused by
// visitors (forged, reused or expired tokens) and are not logged.
func isOperatorError(code string) bool {
	switch code {
	case "bad-request", "internal-error", "sitekey-secret-mismatch", "not-using-dummy-passcode":
		return true
	}
	return strings.HasSuffix(code, "-secret")
}

// Solved reports whether the provider confirms token for the host of r. Any failure counts as unsolved.
func (c *Verifier) Solved(ctx context.Context, r *http.Request, token string) bool {
	if c == nil || token == "" {
		return false
	}
	ip, _ := caddyhttp.GetVar(r.Context(), caddyhttp.ClientIPVarKey).(string)
	v, err := c.siteverify(ctx, token, ip)
	host := request.HostName(r.Host)
	switch {
	case err != nil && ctx.Err() == nil:
		c.warn("the request to the CAPTCHA provider failed, so visitors wait instead", zap.Error(err))
	case v.overQuota:
		c.warn("reCAPTCHA is over its quota and verifies no tokens, so visitors wait instead; enable billing for " +
			"its Google Cloud project, or use another provider")
	case slices.ContainsFunc(v.Errors, isOperatorError):
		c.warn("the CAPTCHA provider rejected the request; check the site key and the secret",
			zap.Strings("codes", v.Errors))
	case !v.Success:
	case len(v.Errors) > 0:
		c.warn("the CAPTCHA provider reports success with error codes, so visitors wait instead; check your account there",
			zap.Strings("codes", v.Errors))
	case v.Score != nil && c.widget.Provider == "recaptcha":
		c.warn("reCAPTCHA returned a score, as v3 keys do, which also report success for bots, so visitors wait " +
			"instead; configure proof with the keys of a v2 checkbox, or use another provider")
	case v.Hostname != "" && v.Hostname != "not-provided" && !strings.EqualFold(v.Hostname, host):
		c.warn("a CAPTCHA was solved at another host", zap.String("host", host), zap.String("solved_at", v.Hostname))
	default:
		return true
	}
	return false
}

// siteverify sends token to the provider and decodes the response.
func (c *Verifier) siteverify(ctx context.Context, token, ip string) (v siteverifyResponse, err error) {
	form := url.Values{"secret": {c.secret}, "response": {token}}
	if ip != "" {
		form.Set("remoteip", ip)
	}
	if c.widget.Provider == "hcaptcha" {
		form.Set("sitekey", c.widget.SiteKey)
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url, strings.NewReader(form.Encode()))
	if err != nil {
		return v, err
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := c.client.Do(r)
	if err != nil {
		return v, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes))
	if err != nil {
		return v, err
	}
	if c.widget.Provider == "recaptcha" &&
		(resp.StatusCode == http.StatusTooManyRequests || overQuotaMessage.Match(text)) {
		return siteverifyResponse{overQuota: true}, nil
	}
	if err := json.Unmarshal(text, &v); err != nil {
		return siteverifyResponse{}, fmt.Errorf("status %d with invalid JSON: %w", resp.StatusCode, err)
	}
	return v, nil
}

// Warning returns the latest problem with the provider or its keys, or "" if there was none.
func (c *Verifier) Warning() string {
	if text := c.warning.Load(); text != nil {
		return *text
	}
	return ""
}

// warn logs at most once per warnInterval, because a failure can affect thousands of requests a second.
func (c *Verifier) warn(text string, fields ...zap.Field) {
	c.warning.Store(&text)
	now, last := time.Now().UnixMilli(), c.lastWarning.Load()
	if now-last >= warnInterval.Milliseconds() && c.lastWarning.CompareAndSwap(last, now) {
		c.log.Warn(text, fields...)
	}
}
