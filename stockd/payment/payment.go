// Package payment says what a payment provider brings along beside its order.Provider: settings, secrets and checks,
// and the files in which it settles.
// Package config lists the providers that a node can have.
package payment

import (
	"net/http"
	"net/url"
	"time"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/stockd/order"
)

// Settings are a provider's part of the configuration: a pointer to a struct. The toml tag of each field is the name of
// a setting, and begins with the provider's name. A setting that ends in _file names a file with a secret, which may
// stand in an environment variable instead: acme_key_file, or STOCKD_ACME_KEY.
type Settings interface {
	// Names are the provider's name in addresses and in the ledger, and the one that people read.
	Names() (name, title string)
	// On says whether buyers can pay with it.
	On() bool
	// Defaults fills in what was left out.
	Defaults(n Node)
	// Check calls bad for each setting that is wrong, and for each secret that is needed and missing.
	Check(s Secrets, bad func(setting, format string, args ...any))
	// Open makes the provider of settings that Check has seen. It reaches nothing.
	Open(n Node, s Secrets) (order.Provider, error)
	// PayForMax is the longest time for one payment; 0: any.
	PayForMax() time.Duration
	// Settlement are the files in which the provider settles, beside the one of docs/finance/daily-close.md, which is for all.
	Settlement() []finance.SettlementFormat
}

// Node is what a provider may want to know of the node.
type Node struct {
	APIAddr, APIAdvertise string
	Cluster               string // the label of all nodes together
	TLSRequired           bool
	TLSCAFile             string // of the authorities that the nodes' certificates are signed by; "": the system's
}

// Secrets are those of one node.
type Secrets interface {
	// Has says whether a secret is named, by its setting.
	Has(setting string) bool
	// Read reads it; empty when it is not named.
	Read(setting string) (string, error)
	// Derive makes a key of 32 bytes from the secrets file, the same on all nodes.
	Derive(use string) []byte
}

// Booked is a provider that keeps its books in the ledger. It gets the ledger before the first payment.
type Booked interface{ SetLedger(l *ledger.DB) }

// Paged is a provider with pages of its own. The API serves them below /NAME/.
type Paged interface{ Handler() http.Handler }

// Live is a provider that may have a key for tests.
type Live interface {
	// Live says whether it takes real money.
	Live() bool
}

// RefundLimited is a provider with payment methods that accept refunds only for a limited time.
type RefundLimited interface {
	// RefundWindow returns that time, counted from the payment, or 0 if it is not known.
	RefundWindow() time.Duration
}

// IsURL says whether a setting is an address of the web.
func IsURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
}
