package config

import (
	"net/url"
	"strings"
)

// checkShopURL rejects a shop_url that is not an HTTP origin.
func (c Config) checkShopURL(reject func(setting, format string, args ...any)) {
	if c.ShopURL != "" && !isOrigin(c.ShopURL) {
		reject("shop_url", notShopURL, c.ShopURL)
	}
}

const notShopURL = `%q is not a valid shop URL; write the shop's address without a path, such ` +
	`as "https://tickets.example.org"`

func trimShopURL(text string) string { return strings.TrimRight(strings.TrimSpace(text), "/") }

// isOrigin reports whether text is an HTTP or HTTPS URL that has only a scheme and a host.
func isOrigin(text string) bool {
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "https" || u.Scheme == "http") && strings.EqualFold(text, u.Scheme+"://"+u.Host)
}
