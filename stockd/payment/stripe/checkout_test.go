package stripe_test

import (
	"net/http/httptest"
	"testing"

	"ticketrush/stockd/order"
	providers "ticketrush/stockd/payment"
	"ticketrush/stockd/payment/stripe"
	"ticketrush/stockd/payment/stripe/fake"
)

// keySecrets implements payment.Secrets. Its value is the API key.
type keySecrets string

func (keySecrets) Has(string) bool      { return true }
func (keySecrets) Derive(string) []byte { return nil }

func (key keySecrets) Read(setting string) (string, error) {
	if setting == "stripe_key_file" {
		return string(key), nil
	}
	return fake.Secret, nil
}

func openProvider(t *testing.T, url, key string, immediate bool) order.Provider {
	t.Helper()
	settings := stripe.Settings{Use: true, ShopURL: "https://shop.example.org", URL: url, ImmediateMethods: immediate}
	p, err := settings.Open(providers.Node{}, keySecrets(key))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestOfferedMethodsAndLocale(t *testing.T) {
	t.Parallel()
	bank := &fake.Stripe{}
	server := httptest.NewServer(bank)
	defer server.Close()
	for _, c := range []struct {
		immediate, offered       bool
		method, language, locale string
	}{
		{false, false, "ideal", "nl", "nl"}, {true, true, "ideal", "ar", ""}, {true, true, "blik", "pl", "pl"},
		{true, false, "sepa_debit", "", ""}, {true, false, "customer_balance", "", ""},
	} {
		in := intent(5000, "EUR")
		in.Language = c.language
		created, err := openProvider(t, server.URL, fake.Key, c.immediate).Create(t.Context(), in)
		if err != nil {
			t.Fatal(err)
		}
		if params := bank.Params(created.Ref); (bank.Submit(created.Ref, c.method) != "") != c.offered ||
			params.Get("locale") != c.locale {
			t.Errorf("%+v: %v", c, params)
		}
	}
}

func TestRetryOnUpgradedNodeReturnsFirstSession(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(&fake.Stripe{})
	defer server.Close()
	for _, firstName := range []string{"", "Gala"} {
		in := intent(5000, "EUR")
		in.EventName = firstName
		first, err := openProvider(t, server.URL, fake.Key, false).Create(t.Context(), in)
		if err != nil {
			t.Fatal(err)
		}
		in.EventName = "Gala"
		if again, err := openProvider(t, server.URL, fake.Key, true).Create(t.Context(), in); err != nil || again != first {
			t.Errorf("got %+v, %v; want %+v", again, err, first)
		}
	}
}
