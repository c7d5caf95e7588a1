package stripe

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"ticketrush/stockd/order"
	"ticketrush/stockd/payment"
)

// Name is the provider's name in URLs and in the ledger.
const Name = "stripe"

// apiVersion is the Stripe API version sent with every request; it overrides the account's default. Events use their
// webhook endpoint's version, which must be 2024-06-20 or later.
const apiVersion = "2026-08-26.dahlia"

// payForMax is the longest supported payment timeout. A Checkout Session lasts at most 24 hours, and that must include
// sessionGrace.
const payForMax = 23 * time.Hour

// apiURL is the default base URL of Stripe's API.
const apiURL = "https://api.stripe.com"

// secretMin is the minimum length of a webhook secret. Stripe's have 38 characters, so a shorter one is truncated or
// not genuine.
const secretMin = 16

// Config configures the Stripe provider. Key, WebhookSecrets and ShopURL are required.
type Config struct {
	// Key is the account's secret key (sk_…) or a restricted key (rk_…) with write access to Checkout Sessions,
	// PaymentIntents and Refunds.
	Key string
	// WebhookSecrets are the webhook endpoint's signing secrets (whsec_…). There are several during a rotation.
	WebhookSecrets []string
	// ShopURL is the shop's public URL, such as https://shop.example.org. Stripe redirects buyers back to it.
	ShopURL string
	// Cluster is stored in the metadata of created objects, so that several systems can share an account. Default:
	// ticketrush.
	Cluster string
	// URL is the API's base URL. Default: https://api.stripe.com.
	URL string
	// Timeout applies to each attempt; a request is attempted up to three times. Default: 4 seconds.
	Timeout time.Duration
	// Pause is the backoff before the first retry. It doubles with each further retry. Default: 200 ms.
	Pause time.Duration
	// ImmediateMethods also offers the payment methods that do not support manual capture, such as iDEAL.
	ImmediateMethods bool
}

// Provider implements order.Provider for Stripe. It is safe for concurrent use.
type Provider struct {
	config  Config
	secrets [][]byte
	client  *http.Client
	limiter limiter
}

var (
	_ order.Provider = (*Provider)(nil)
	_ order.Bounded  = (*Provider)(nil)
)

// New returns a provider, and an error that lists every problem in c. It makes no network requests.
func New(c Config) (*Provider, error) {
	var errs []error
	if !strings.HasPrefix(c.Key, "sk_") && !strings.HasPrefix(c.Key, "rk_") {
		errs = append(errs, errors.New("the Stripe key must be a secret key (sk_…) or a restricted key (rk_…)"))
	}
	if len(c.WebhookSecrets) == 0 {
		errs = append(errs, errors.New("a Stripe webhook secret (whsec_…) is required"))
	}
	p := &Provider{config: c}
	for i, s := range c.WebhookSecrets {
		switch {
		case !strings.HasPrefix(s, "whsec_"):
			errs = append(errs, fmt.Errorf("webhook secret %d must start with whsec_", i+1))
		case len(s) < secretMin:
			errs = append(errs, fmt.Errorf("webhook secret %d has %d characters, but at least %d are required: "+
				"copy the whole secret", i+1, len(s), secretMin))
		}
		p.secrets = append(p.secrets, []byte(s))
	}
	if !payment.IsURL(c.ShopURL) {
		errs = append(errs, fmt.Errorf("%q is not a shop URL such as https://shop.example.org", c.ShopURL))
	}
	if c.Cluster == "" {
		p.config.Cluster = "ticketrush"
	}
	if c.URL == "" {
		p.config.URL = apiURL
	}
	if c.Timeout <= 0 {
		p.config.Timeout = 4 * time.Second
	}
	if c.Pause <= 0 {
		p.config.Pause = 200 * time.Millisecond
	}
	p.limiter.minBackoff, p.limiter.limit = p.config.Pause, initialConcurrency
	p.config.ShopURL = strings.TrimSuffix(c.ShopURL, "/")
	p.config.URL = strings.TrimSuffix(p.config.URL, "/")
	p.client = &http.Client{Timeout: p.config.Timeout, CheckRedirect: func(*http.Request,
		[]*http.Request) error {
		return http.ErrUseLastResponse
	}}
	return p, errors.Join(errs...)
}

// Live reports whether the API key is a live-mode key, which charges real money.
func (p *Provider) Live() bool { return strings.Contains(p.config.Key, "k_live_") }

// Name returns "stripe".
func (*Provider) Name() string { return Name }
