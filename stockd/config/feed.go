package config

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/internal/feed"
)

const (
	webhookSecrets = "STOCKD_WEBHOOK_SECRETS"
	webhooksMax    = 16
	// webhookSecretsMax limits the secrets of one webhook, and so the size of the signature header.
	webhookSecretsMax = 4
)

// checkWebhooks validates the webhook settings and returns the endpoints, without their secrets. Errors do not quote
// URLs, which may contain tokens.
func (c Config) checkWebhooks(environ []string, reject func(setting, format string, args ...any)) []feed.Endpoint {
	var types []string
	for _, pattern := range c.WebhookTypes {
		matches := feed.MatchTypes(pattern)
		if len(matches) == 0 {
			reject("webhook_types", "%q is neither a group such as order.* nor one of %s", pattern,
				strings.Join(feed.Types, ", "))
		}
		types = append(types, matches...)
	}
	if len(c.Webhooks) > webhooksMax {
		reject("webhooks", "%d webhooks are more than %d; let further receivers read the feed", len(c.Webhooks), webhooksMax)
		return nil
	}
	var endpoints []feed.Endpoint
	for i, text := range c.Webhooks {
		name, address, _ := strings.Cut(text, "=")
		u, err := url.Parse(address)
		switch {
		case !feed.IsName(name):
			reject("webhooks", `item %d does not start with a name; write "shop=https://shop.example.org/hook", with a name `+
				`of %s`, i+1, feed.NameRule)
		case err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "":
			reject("webhooks", `%s has no valid URL; write "%[1]s=https://shop.example.org/hook"`, name)
		case slices.ContainsFunc(endpoints, func(e feed.Endpoint) bool { return e.Name == name }):
			reject("webhooks", "two webhooks have the name %s; rename one", name)
		default:
			endpoints = append(endpoints, feed.Endpoint{Name: name, URL: address, Types: types})
		}
	}
	if len(c.Webhooks) > 0 && c.WebhookSecretsFile == "" && !inEnv(environ, webhookSecrets) {
		reject("webhook_secrets_file", "webhooks need secrets; create a file with `stockd keys webhook NAME --out FILE`, "+
			"or set %s", webhookSecrets)
	}
	return endpoints
}

// webhookEndpoints returns the webhooks with their secrets. It ignores the secrets of other names, so that a secret can
// be distributed before its webhook is configured.
func (c Config) webhookEndpoints(environ []string) ([]feed.Endpoint, error) {
	var wrong settingErrors
	endpoints := c.checkWebhooks(environ, wrong.add)
	if len(wrong) > 0 {
		return nil, failure.ByMisuse(errors.Join(wrong...))
	}
	text, err := readSecret("webhook_secrets_file", c.WebhookSecretsFile, webhookSecrets, environ)
	if err != nil {
		return nil, err
	}
	secrets := map[string][][]byte{}
	for i, item := range strings.Fields(string(text)) {
		name, encoded, _ := strings.Cut(item, "=")
		secret, err := feed.ParseSecret(encoded)
		if err != nil {
			return nil, failure.ByMisuse(fmt.Errorf("webhook_secrets_file (%s): item %d is not NAME=SECRET, where %w",
				webhookSecrets, i+1, err))
		}
		secrets[name] = append(secrets[name], secret)
	}
	for i := range endpoints {
		e := &endpoints[i]
		if e.Secrets = secrets[e.Name]; len(e.Secrets) == 0 || len(e.Secrets) > webhookSecretsMax {
			return nil, failure.ByMisuse(fmt.Errorf("webhook_secrets_file (%s): the webhook %s has %d secrets and needs 1 to "+
				"%d; `stockd keys webhook %[2]s --out FILE` creates one", webhookSecrets, e.Name, len(e.Secrets),
				webhookSecretsMax))
		}
	}
	return endpoints, nil
}

// FeedRetention returns KeepFeed, or its default if it is unset.
func (c Config) FeedRetention() time.Duration { return cmp.Or(time.Duration(c.KeepFeed), 30*day) }
