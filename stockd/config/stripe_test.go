package config

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"ticketrush/stockd/payment/stripe"
)

// TestWebhookSecretsOfStripe checks that during a rotation both secrets, and no others, verify webhooks, with any
// separator and from either the file or the environment.
func TestWebhookSecretsOfStripe(t *testing.T) {
	t.Parallel()
	const first, second, third = "whsec_first_00000000", "whsec_second_0000000", "whsec_third_00000000"
	body, now := []byte(`{"id":"evt_1","object":"event","type":"customer.created","created":1,"data":{"object":{}}}`),
		time.Now()
	signed := func(secret string) http.Header {
		mac := hmac.New(sha256.New, []byte(secret))
		fmt.Fprintf(mac, "%d.%s", now.Unix(), body)
		return http.Header{"Stripe-Signature": {fmt.Sprintf("t=%d,v1=%s", now.Unix(), hex.EncodeToString(mac.Sum(nil)))}}
	}
	var c Config
	c.Stripe = stripe.Settings{Use: true, ShopURL: "https://shop.example.org",
		KeyFile: write(t, "stripe.key", "sk_test_0000000000\n")}
	c = c.WithDefaults("host")
	for name, text := range map[string]string{"lines": first + "\n" + second + "\n",
		"CRLF lines": first + "\r\n" + second + "\r\n", "commas": first + "," + second,
		"spaces": first + "  " + second} {
		filed, inEnv := c, c
		filed.Stripe.WebhookSecretsFile = write(t, "stripe.whsec", text)
		for where, err := range map[string]error{
			"file": verify(filed, nil, body, now, signed(first), signed(second)),
			"environment": verify(inEnv, []string{"STOCKD_STRIPE_WEBHOOK_SECRETS=" + text}, body, now,
				signed(first), signed(second)),
		} {
			if err != nil {
				t.Errorf("%s in the %s: %v", name, where, err)
			}
		}
		if verify(filed, nil, body, now, signed(third)) == nil {
			t.Errorf("%s: a webhook signed with another secret was accepted", name)
		}
	}
}

// TestPaymentDeadlineAtStripe checks that a payment_deadline above Stripe's limit is capped with a warning.
func TestPaymentDeadlineAtStripe(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		stripe    bool
		set, want time.Duration
	}{{true, 24 * time.Hour, 23 * time.Hour}, {true, 23 * time.Hour, 23 * time.Hour},
		{false, 24 * time.Hour, 24 * time.Hour}} {
		config := Config{PaymentDeadline: Duration(c.set)}
		config.Stripe.Use = c.stripe
		warned := strings.Contains(strings.Join(config.Warnings(), "\n"), "payment_deadline")
		if got := config.PayFor(); got != c.want || warned != (c.want < c.set) {
			t.Errorf("deadline %v with stripe = %v: PayFor = %v, warning = %v", c.set, c.stripe, got, warned)
		}
	}
}

// verify creates the Stripe provider and verifies body with each set of headers.
func verify(c Config, environ []string, body []byte, now time.Time, headers ...http.Header) error {
	providers, err := c.openProviders(c.secretsOf(environ, nil))
	if err != nil {
		return err
	}
	for i, h := range headers {
		if _, err := providers[stripe.Name].Verify(body, h, now); err != nil {
			return fmt.Errorf("message %d: %w", i+1, err)
		}
	}
	return nil
}
