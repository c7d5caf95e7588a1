package sandbox

import (
	"strings"
	"time"

	"ticketrush/client/transit"
	"ticketrush/ledger/finance"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment"
)

// Settings are the sandbox's part of a node's configuration.
type Settings struct {
	// Use enables the sandbox payment provider, where any buyer can pay with a click and no money moves. Never enable it
	// for a real sale. Default: false.
	Use bool `toml:"sandbox"`
	// URL is the base URL of the API to which the sandbox sends its webhooks. Default: http:// plus api_addr, or https://
	// plus api_advertise if tls_required is set.
	URL string `toml:"sandbox_url"`
}

// Names returns the provider's identifier and display name.
func (*Settings) Names() (name, title string) { return Name, "the sandbox bank" }

// On reports whether the sandbox is enabled.
func (s *Settings) On() bool { return s.Use }

// PayForMax returns 0: the sandbox supports any payment timeout.
func (*Settings) PayForMax() time.Duration { return 0 }

// Settlement returns nil, because the sandbox uses the generic format in docs/finance/settlements.md.
func (*Settings) Settlement() []finance.SettlementFormat { return nil }

// Defaults sets s.URL to the address of this node's API if it is empty, and removes a trailing slash.
func (s *Settings) Defaults(n payment.Node) {
	switch {
	case s.URL != "":
	case n.TLSRequired:
		s.URL = "https://" + n.APIAdvertise
	default:
		s.URL = "http://" + n.APIAddr
	}
	s.URL = strings.TrimSuffix(s.URL, "/")
}

// Check validates the webhook URL.
func (s *Settings) Check(_ payment.Secrets, bad func(setting, format string, args ...any)) {
	if !payment.IsURL(s.URL) {
		bad("sandbox_url", "%q is not a URL such as http://127.0.0.1:7101", s.URL)
	}
}

// Open creates the provider. The caller must call SetLedger before using it.
func (s *Settings) Open(n payment.Node, secrets payment.Secrets) (order.Provider, error) {
	p, err := New(nil, secrets.Derive("stockd/payment/sandbox"), s.URL+"/v1/webhooks/sandbox")
	if err != nil || n.TLSCAFile == "" {
		return p, err
	}
	transport, err := transit.HTTP(n.TLSCAFile)
	if err == nil {
		p.SetTransport(reuseConnections(transport))
	}
	return p, err
}
