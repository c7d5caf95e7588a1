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
// there is one. A page from [NewBundled] needs [Page.CSP] instead.
func (d *Data) CSP() string { return d.Captcha.extendPolicy(CSP) }

// extendPolicy adds the provider's origins to a Content-Security-Policy. c may be nil.
func (c *Captcha) extendPolicy(policy string) string {
	if c == nil {
		return policy
	}
	scheme, rest, _ := strings.Cut(c.Script, "://")
	host, _, _ := strings.Cut(rest, "/")
	if scheme != "https" && scheme != "http" || host == "" || strings.ContainsAny(host, " \t\r\n;,'\"?#") {
		return policy // prevents injection into the header
	}
	from := " " + scheme + "://" + host + captchaSources[c.Provider]
	return strings.NewReplacer("script-src 'self'", "script-src 'self'"+from, "style-src 'self'", "style-src 'self'"+from,
		"connect-src 'self'", "connect-src 'self'"+from+"; frame-src"+from).Replace(policy)
}
