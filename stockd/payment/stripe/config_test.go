package stripe_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/payment/stripe"
	"ticketrush/stockd/payment/stripe/fake"
)

// New reports all configuration errors together, without revealing secrets.
func TestConfig(t *testing.T) {
	t.Parallel()
	_, err := stripe.New(stripe.Config{Key: "pk_live_public",
		WebhookSecrets: []string{fake.Secret, "hunter2"}, ShopURL: "shop"})
	for _, want := range []string{"sk_", "webhook secret 2", `"shop"`} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v does not contain %s", err, want)
		}
	}
	if strings.Contains(err.Error(), "hunter2") || strings.Contains(err.Error(), "public") {
		t.Errorf("%v reveals a secret", err)
	}
	if _, err := stripe.New(stripe.Config{Key: "rk_live_x", ShopURL: "https://x"}); err == nil ||
		!strings.Contains(err.Error(), "whsec_") {
		t.Errorf("without a webhook secret: %v", err)
	}
}

// Amounts survive the round trip through Stripe's currency units.
func TestCurrencies(t *testing.T) {
	t.Parallel()
	d := newFixture(t)
	for _, c := range []struct {
		currency string
		ours     int64
		stripes  int64 // -1 if rejected
	}{
		{"EUR", 1050, 1050}, {"JPY", 500, 500}, {"KRW", 1000, 1000},
		{"ISK", 500, 50000}, {"UGX", 1000, 100000}, // no decimals in ISO 4217, two at Stripe
		// The third decimal must be 0.
		{"KWD", 5120, 5120}, {"KWD", 5124, -1}, {"BHD", 1000, 1000}, {"TND", 999, -1},
		{"OMR", 10010, 10010}, {"JOD", 10011, -1},
		{"MGA", 20000, 200}, {"MGA", 20001, -1}, // without decimals at Stripe
	} {
		created, err := d.Create(t.Context(), intent(c.ours, c.currency))
		if c.stripes < 0 {
			checkError(t, c.currency, err, true, false)
			continue
		}
		if err != nil {
			t.Errorf("%d %s: %v", c.ours, c.currency, err)
			continue
		}
		o := d.bank.Get(created.Ref)
		if o["amount_total"] != c.stripes || o["currency"] != strings.ToLower(c.currency) {
			t.Errorf("%d %s is %v %v at Stripe, want %d", c.ours, c.currency, o["amount_total"], o["currency"], c.stripes)
		}
		if s, err := d.Status(t.Context(), created.Ref); err != nil || s.Amount != c.ours || s.Currency != c.currency {
			t.Errorf("%d %s comes back as %+v, %v", c.ours, c.currency, s, err)
		}
	}
}

// A truncated secret has the right prefix, so the error must report its length.
func TestShortSecret(t *testing.T) {
	_, err := stripe.New(stripe.Config{Key: fake.Key, WebhookSecrets: []string{"whsec_abc"},
		ShopURL: "https://shop.example.org"})
	if err == nil || !strings.Contains(err.Error(), "has 9 characters") || strings.Contains(err.Error(), "whsec_abc") {
		t.Errorf("%v", err)
	}
}

// Least returns Stripe's documented minimums in ISO minor units: JPY has no decimals and HUF has two.
func TestLeast(t *testing.T) {
	p := new(stripe.Provider)
	for currency, want := range map[string]int64{"EUR": 50, "GBP": 30, "JPY": 50, "HUF": 17500, "KWD": 0} {
		if got := p.Least(currency); got != want {
			t.Errorf("%s: %d, want %d", currency, got, want)
		}
	}
}

// Requests pin the API version that the manual documents.
func TestVersion(t *testing.T) {
	t.Parallel()
	d := newFixture(t)
	d.create(intent(500, "EUR"))
	manual, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "own-shop", "payments.md"))
	if err != nil || d.bank.AskedVersion() != fake.Version || !strings.Contains(string(manual), fake.Version) {
		t.Errorf("requests use version %q, which docs/own-shop/payments.md (%v) must mention", d.bank.AskedVersion(), err)
	}
}

// A session with the longest supported payment timeout stays within Stripe's 24-hour limit.
func TestLongestPayment(t *testing.T) {
	t.Parallel()
	d := newFixture(t)
	in := intent(500, "EUR")
	in.PayBy = time.Now().Add(new(stripe.Settings).PayForMax())
	d.create(in)
	in.ID, in.PayBy = uuid.New(), time.Now().Add(24*time.Hour)
	_, err := d.Create(t.Context(), in)
	checkError(t, "a session longer than 24 hours", err, true, false)
}
