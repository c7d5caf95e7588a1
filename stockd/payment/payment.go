// Package payment defines what a payment provider implements in addition to order.Provider: its settings and their
// validation, access to secrets, and its settlement file formats. It also signs and verifies webhooks. Package config
// lists the available providers.
package payment

import (
	"net/http"
	"net/url"
	"time"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/stockd/order"
)

// Settings is a provider's section of the configuration, implemented by a pointer to a struct. Each field's toml tag is
// a setting name that starts with the provider's name. A setting ending in _file names a file with a secret; an
// environment variable can supply the secret instead (STOCKD_ACME_KEY for acme_key_file).
type Settings interface {
	// Names returns the provider's identifier in URLs and in the ledger, and its display name.
	Names() (name, title string)
	// On reports whether the provider is enabled.
	On() bool
	// Defaults fills in unset settings.
	Defaults(n Node)
	// Check validates the settings. It calls the bad callback for each invalid setting and each missing required secret.
	Check(s Secrets, bad func(setting, format string, args ...any))
	// Open creates the provider from settings that have passed Check. It makes no network requests.
	Open(n Node, s Secrets) (order.Provider, error)
	// PayForMax returns the longest payment timeout that the provider supports, or 0 if there is no limit.
	PayForMax() time.Duration
	// Settlement returns the provider's own settlement file formats. The generic format in docs/finance/settlements.md
	// works for every provider.
	Settlement() []finance.SettlementFormat
}

// Node holds the node's settings that a provider may depend on.
type Node struct {
	APIAddr, APIAdvertise string
	Cluster               string // the cluster's name
	TLSRequired           bool
	TLSCAFile             string // CA bundle that verifies the nodes' certificates; empty for the system roots
}

// Secrets gives a provider access to the node's secrets.
type Secrets interface {
	// Has reports whether the secret for a setting is configured.
	Has(setting string) bool
	// Read returns the secret for a setting, or "" if it is not configured.
	Read(setting string) (string, error)
	// Derive derives a 32-byte key for the given purpose from the secrets file. All nodes derive the same key.
	Derive(use string) []byte
}

// Booked is a provider that stores its state in the ledger. SetLedger is called before the first payment.
type Booked interface{ SetLedger(l *ledger.DB) }

// Paged is a provider that has its own web pages. The API serves them under /NAME/.
type Paged interface{ Handler() http.Handler }

// Live is a provider that distinguishes live mode from test mode.
type Live interface {
	// Live reports whether the provider charges real money.
	Live() bool
}

// RefundLimited is a provider with payment methods that accept refunds only for a limited time.
type RefundLimited interface {
	// RefundWindow returns how long after a payment a refund is accepted, or 0 if that is not known.
	RefundWindow() time.Duration
}

// IsURL reports whether text is an absolute HTTP or HTTPS URL.
func IsURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}
