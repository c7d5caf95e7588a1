package config

import (
	"slices"
	"strings"
	"testing"

	"ticketrush/stockd/internal/feed"
)

func TestWebhookSettings(t *testing.T) {
	t.Parallel()
	const hook = "shop=https://shop.example.org/hook?token=private"
	secret := "shop=" + feed.NewSecret() + "\n"
	c := Config{Webhooks: []string{hook}, WebhookTypes: []string{"order.paid", "refund.*"}}
	got, err := c.webhookEndpoints([]string{webhookSecrets + "=" + secret + secret + "next=" + feed.NewSecret()})
	if err != nil || len(got) != 1 || "shop="+got[0].URL != hook || len(got[0].Secrets) != 2 || len(got[0].Types) != 4 {
		t.Errorf("endpoints %+v, %v", got, err)
	}
	for _, test := range []struct {
		webhooks, types []string
		secrets, want   string
	}{
		{[]string{hook[5:]}, nil, secret, "does not start with a name"},
		{[]string{"shop=ftp://example.org/private"}, nil, secret, "no valid URL"},
		{[]string{"shop=https:///private"}, nil, secret, "no valid URL"},
		{[]string{hook, hook}, nil, secret, "two webhooks"},
		{slices.Repeat([]string{hook}, 17), nil, secret, "more than 16"},
		{[]string{hook}, []string{"order"}, secret, "webhook_types"},
		{[]string{hook}, nil, "", "webhooks need secrets"},
		{[]string{hook}, nil, "other" + secret, "has 0 secrets"},
		{[]string{hook}, nil, strings.Repeat(secret, 5), "has 5 secrets"},
		{[]string{hook}, nil, "shop=whsec_privateA", "24 to 64 bytes"},
		{[]string{hook}, nil, secret[5:], "not NAME=SECRET"},
	} {
		var environ []string
		if test.secrets != "" {
			environ = []string{webhookSecrets + "=" + test.secrets}
		}
		_, err := Config{Webhooks: test.webhooks, WebhookTypes: test.types}.webhookEndpoints(environ)
		if err == nil || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "private") {
			t.Errorf("%v: %v, want %q without the URL or the secret", test.webhooks, err, test.want)
		}
	}
}
