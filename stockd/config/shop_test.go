package config

import (
	"strings"
	"testing"
)

func TestShopURL(t *testing.T) {
	t.Parallel()
	c := Config{ShopURL: "https://example.org/ "}
	if got := c.WithDefaults("node"); got.ShopURL != "https://example.org" || got.MailShopURL != "" {
		t.Errorf("without mail: %q, %q", got.ShopURL, got.MailShopURL)
	}
	c.MailServer = "smtp.invalid:465"
	if got := c.WithDefaults("node").MailShopURL; got != "https://example.org" {
		t.Errorf("mail_shop_url defaults to %q", got)
	}
	for _, bad := range []string{"example.org", "https://example.org/shop", "javascript://x", "https://a@example.org"} {
		err := Config{ShopURL: bad}.WithDefaults("node").Validate(nil)
		if err == nil || !strings.Contains(err.Error(), "STOCKD_SHOP_URL") {
			t.Errorf("%s: %v", bad, err)
		}
	}
}
