package page

import "strings"

// Captcha describes the CAPTCHA that a visitor can solve to skip the bot filter's delay.
type Captcha struct {
	Provider string `json:"provider"` // turnstile, hcaptcha or recaptcha
	Script   string `json:"script"`   // the URL of the provider's script
	SiteKey  string `json:"site_key"`
}

// captchaSources lists the origins that a provider's widget loads from, in addition to its script's host.
var captchaSources = map[string]string{
	"hcaptcha":  " https://hcaptcha.com https://*.hcaptcha.com",
	"recaptcha": " https://www.gstatic.com/recaptcha/ https://recaptcha.google.com/recaptcha/",
}

// CSP returns the page's Content-Security-Policy: the constant CSP, extended with the CAPTCHA provider's origins if
// there is one.
func (d *Data) CSP() string {
	if d.Captcha == nil {
		return CSP
	}
	scheme, rest, _ := strings.Cut(d.Captcha.Script, "://")
	host, _, _ := strings.Cut(rest, "/")
	if scheme != "https" && scheme != "http" || host == "" || strings.ContainsAny(host, " \t\r\n;,'\"?#") {
		return CSP // prevents injection into the header
	}
	from := " " + scheme + "://" + host + captchaSources[d.Captcha.Provider]
	return strings.NewReplacer("script-src 'self'", "script-src 'self'"+from, "style-src 'self'", "style-src 'self'"+from,
		"connect-src 'self'", "connect-src 'self'"+from+"; frame-src"+from).Replace(CSP)
}
