package api

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	netmail "net/mail"
	"net/netip"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/client"
	"ticketrush/internal/admission"
	"ticketrush/ledger/finance"
	"ticketrush/pass"
	"ticketrush/pass/account"
	"ticketrush/stockd/api/shed"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/internal/feed"
	"ticketrush/stockd/internal/seller"
	"ticketrush/stockd/mail"
	"ticketrush/stockd/order"
)

// Config holds the dependencies and settings of the API.
type Config struct {
	Node   Node
	Orders Orders
	// Access stores which organiser owns each waiting room and which API key created each order. If it is nil, tokens are
	// not bound to API keys, and the API does not know the owners of rooms.
	Access AccessLedger
	// Contacts stores the buyers' contact details.
	Contacts *contact.Book
	// Sellers stores the organisers' seller profiles. If it is nil, no event has a seller.
	Sellers *seller.Store
	// Door stores entries and exits. If it is nil, the API supports neither scanners nor exits.
	Door *admission.Door
	// Tokens issues and verifies the bearer tokens of holds, orders and tickets.
	Tokens *order.Tokens
	// RoomKeys verifies passes. If it is nil, only API keys can create holds for events that have a room.
	RoomKeys *pass.Keyring
	// Admits asks the node that owns a waiting room whether a correctly signed pass is still valid. If Admits is nil,
	// every correctly signed pass is accepted.
	Admits func(ctx context.Context, room string, token *pass.Token) bool
	// IssueCode allocates the serial number of a room's access code. If it is nil, sale codes do not let visitors skip the
	// queue.
	IssueCode func(ctx context.Context, room, reason string) (serial uint32, err error)
	// Accounts verifies account tokens from the organiser's site. If it is nil, all such tokens are rejected.
	Accounts *account.Verifier
	// AccountRequired makes an account token mandatory for events that have a purchase limit per account, even if the
	// visitor has a pass. If it is false, the limit applies per visitor to requests without an account token.
	AccountRequired bool
	// Pseudonyms is the required 32-byte secret for hashing account names and identity document numbers, which purchase
	// limits are counted by. It must be the same on all nodes, and must not change while an event is on sale.
	Pseudonyms []byte
	Log        *slog.Logger // nil means slog.Default
	Registry   *prometheus.Registry
	// Status returns the body of /admin/status. A non-empty organiser restricts it to that organiser's events.
	Status func(ctx context.Context, organiser string) (any, error)
	// RoomState returns the live state of a waiting room. If it is nil, queues are reported as unavailable.
	RoomState func(ctx context.Context, room string) (client.RoomState, error)
	// SteerRoom pauses or resumes a waiting room, starts or ends passthrough, or sets its limits.
	SteerRoom func(ctx context.Context, room, action, reason string, rate float64, maxActive int) error
	// Pages maps paths such as /sandbox/ to the pages of payment providers.
	Pages map[string]http.Handler
	// ProviderTitles maps the names of payment providers to their display names.
	ProviderTitles map[string]string
	// RefundWindow is the period in which all offered payment methods accept a refund. Zero means no known limit.
	RefundWindow time.Duration
	// Admin serves the admin page. It may be nil.
	Admin http.Handler
	// Finance provides the data of the finance page. If it is nil, the finance endpoints return an error.
	Finance *finance.Service
	// Feed provides the feed of changes. If it is nil, the API reports that the feed is disabled.
	Feed *feed.Service
	// Mail is the mail outbox. If it is nil, this node sends no mail.
	Mail *mail.Outbox
	// MailFrom is the sender of mails, and the organizer in calendar entries. It is zero without mail.
	MailFrom netmail.Address
	// KeepAccess is the time after an event for which its order and ticket tokens stay valid. Zero means 400 days.
	KeepAccess time.Duration
	// ReadsPerSecond is the read rate limit per visitor, with bursts of twice the rate. Anonymous requests are limited per
	// IP address, at ten times the rate, because many visitors can share one. Zero means 20, and a negative value disables
	// the limit.
	ReadsPerSecond float64
	// WritesPerSecond is the write rate limit per visitor, and works like ReadsPerSecond. An IP address gets fifty times
	// the rate. API keys and payment providers are exempt.
	WritesPerSecond float64
	// StreamsMax limits this node's availability streams, which use about 40 kB each. Further clients must poll. Zero
	// means 10,000.
	StreamsMax int
	// Gate sheds load when the node is overloaded. If it is nil, the defaults of shed.Config apply.
	Gate *shed.Gate
	// GateBegan is the zero point of the load shedder's clock. Everything that shares Gate must use the same value. Zero
	// means now.
	GateBegan time.Time
	// TrustedProxies lists the addresses whose X-Forwarded-For and X-Forwarded-Proto headers are trusted; nil means
	// loopback. From other addresses, these headers must be signed with InternalKey, as edges do. X-Wr-Tid always needs
	// that signature.
	TrustedProxies []netip.Prefix
	InternalKey    string
	// Origins lists the origins whose scripts may call the buyers' operations (CORS), such as https://www.example.com.
	Origins []string
	// ShopURL is the public URL of the shop for all events, or empty. GET /v1/me returns it.
	ShopURL string
	// Dial connects to another node's API; nil means a plain connection.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
	// Now is the clock; nil means time.Now.
	Now func() time.Time
}

// New returns the API's HTTP handler.
func New(cfg Config) http.Handler {
	return newServer(cfg).handler()
}
