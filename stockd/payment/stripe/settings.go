package stripe

import (
	"fmt"
	"strings"
	"time"

	"ticketrush/stockd/order"
	"ticketrush/stockd/payment"
)

// Settings are Stripe's part of a node's configuration.
type Settings struct {
	// Use enables the Stripe payment provider; see docs/own-shop/payments.md. Default: false.
	Use bool `toml:"stripe"`
	// KeyFile is a file with the Stripe account's secret key (sk_…) or restricted key (rk_…). Alternatively, put the key
	// in STOCKD_STRIPE_KEY. Required with stripe.
	KeyFile string `toml:"stripe_key_file"`
	// WebhookSecretsFile is a file with the webhook endpoint's signing secrets (whsec_…), one per line. List two during a
	// rotation. Alternatively, put the content in STOCKD_STRIPE_WEBHOOK_SECRETS. Required with stripe.
	WebhookSecretsFile string `toml:"stripe_webhook_secrets_file"`
	// ShopURL is the shop's public URL, such as `https://shop.example.org`. Stripe redirects buyers to it after payment.
	// Required with stripe.
	ShopURL string `toml:"stripe_shop_url"`
	// ImmediateMethods also offers payment methods that capture immediately, such as iDEAL, Bancontact and BLIK.
	// Otherwise, only methods that authorise before capture are offered. Default: false.
	ImmediateMethods bool `toml:"stripe_immediate_methods"`
	// URL is the base URL of Stripe's API. Change it only to use a mock or a proxy. Default: https://api.stripe.com.
	URL string `toml:"stripe_url"`
}

// Names returns the provider's identifier and display name.
func (*Settings) Names() (name, title string) { return Name, "Stripe" }

// On reports whether Stripe is enabled.
func (s *Settings) On() bool { return s.Use }

// PayForMax returns the longest payment timeout that a Checkout Session supports.
func (*Settings) PayForMax() time.Duration { return payForMax }

// Defaults sets s.URL to the address of Stripe's public API if it is empty.
func (s *Settings) Defaults(payment.Node) {
	if s.URL == "" {
		s.URL = apiURL
	}
}

// Check validates the API URL and, if Stripe is enabled, requires both secrets and the shop URL.
func (s *Settings) Check(secrets payment.Secrets, bad func(setting, format string, args ...any)) {
	if !payment.IsURL(s.URL) {
		bad("stripe_url", "%q is not a URL such as https://api.stripe.com", s.URL)
	}
	if !s.Use {
		return
	}
	if !secrets.Has("stripe_key_file") {
		bad("stripe_key_file", "required with stripe; set it to a file that contains the account's secret key")
	}
	if !secrets.Has("stripe_webhook_secrets_file") {
		bad("stripe_webhook_secrets_file",
			"required with stripe; set it to a file that contains the webhook endpoint's signing secret (whsec_…)")
	}
	if !payment.IsURL(s.ShopURL) {
		bad("stripe_shop_url", "%q is not a URL to which Stripe can redirect buyers, such as https://shop.example.org",
			s.ShopURL)
	}
}

// Open reads the secrets and creates the provider.
func (s *Settings) Open(n payment.Node, secrets payment.Secrets) (order.Provider, error) {
	key, err := secrets.Read("stripe_key_file")
	if err != nil {
		return nil, err
	}
	hooks, err := secrets.Read("stripe_webhook_secrets_file")
	if err != nil {
		return nil, err
	}
	p, err := New(Config{Key: strings.TrimSpace(key), ShopURL: s.ShopURL, Cluster: n.Cluster, URL: s.URL,
		ImmediateMethods: s.ImmediateMethods,
		WebhookSecrets:   strings.FieldsFunc(hooks, func(r rune) bool { return strings.ContainsRune(" ,\t\r\n", r) })})
	if err != nil {
		return nil, fmt.Errorf("stripe (stripe_key_file, stripe_webhook_secrets_file, stripe_shop_url): %w", err)
	}
	return p, nil
}
