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

	"ticketrush/ledger/finance"
	"ticketrush/pass"
	"ticketrush/pass/account"
	"ticketrush/stockd/api/shed"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/mail"
	"ticketrush/stockd/order"
)

// Config is everything that the API stands on.
type Config struct {
	Node   Node
	Orders Orders
	// Access stores the owners of rooms and the origins of orders. If it is nil, tokens are not bound to API keys, and
	// the API does not know the owners of rooms.
	Access AccessLedger
	// Contacts are the buyers of the orders.
	Contacts *contact.Book
	// Tokens makes and checks the bearer tokens of holds, orders and tickets.
	Tokens *order.Tokens
	// RoomKeys verify passes. Nil means that no pass can be verified: then holds of events with a room are for API keys
	// only.
	RoomKeys *pass.Keyring
	// Admits reports whether a pass that verifies still lets its bearer in, as the owner of the room knows. Nil: always.
	Admits func(ctx context.Context, room string, token *pass.Token) bool
	// IssueCode takes the serial number of an access code of a room. Nil: sale codes open no places before the line.
	IssueCode func(ctx context.Context, room, reason string) (serial uint32, err error)
	// Accounts believes the account tokens of the organiser's site. Nil means that no such token can be believed.
	Accounts *account.Verifier
	// AccountRequired says that events with a limit per account want a token, also of visitors with a pass. Without it
	// their limit counts per visitor.
	AccountRequired bool
	// Pseudonyms is the secret that accounts and documents are hashed with before they are counted: 32 bytes, the same on
	// all nodes, and the same for as long as an event is on sale. Needed.
	Pseudonyms []byte
	Log        *slog.Logger // nil: slog.Default
	Registry   *prometheus.Registry
	// Status is the answer of /admin/status: with an organiser, of their events only.
	Status func(ctx context.Context, organiser string) (any, error)
	// SteerRoom pauses or resumes a waiting room, or sets its limits.
	SteerRoom func(ctx context.Context, room, action, reason string, rate float64, maxActive int) error
	// Pages are those of payment providers, by path, such as /sandbox/.
	Pages map[string]http.Handler
	// ProviderTitles are what people call the payment providers, by name.
	ProviderTitles map[string]string
	// RefundWindow is how long all offered payment methods accept a refund; 0: no limit is known.
	RefundWindow time.Duration
	// Admin serves the admin page; nil: there is none.
	Admin http.Handler
	// Finance is what the finance page reads; nil: there is none, and its calls say so.
	Finance *finance.Desk
	// Mail is the outbox of mails; nil: this node sends none.
	Mail *mail.Outbox
	// MailFrom is the sender of mails, and the organizer in calendar entries. It is zero without mail.
	MailFrom netmail.Address
	// KeepAccess is how long after an event the tokens of its orders and tickets open them; 0 means 400 days.
	KeepAccess time.Duration
	// ReadsPerSecond bounds the reads of one visitor, 0 means 20; bursts may be twice that. An address that says no more
	// than itself may stand for many people and gets ten times as much. Negative: no limit.
	ReadsPerSecond float64
	// WritesPerSecond bounds the writes of one visitor in the same way; an address gets fifty times as much. API keys
	// and payment providers have no limit.
	WritesPerSecond float64
	// StreamsMax bounds the availability streams of this node, 0 means 10,000; each costs some 40 kB. Past it, clients are
	// told to poll.
	StreamsMax int
	// Gate decides who is served when more come than can be; nil means one with the defaults of shed.Config.
	Gate *shed.Gate
	// GateBegan is where the gate's clock begins, for who shares the gate; zero means now.
	GateBegan time.Time
	// TrustedProxies are the addresses whose X-Forwarded-For and X-Forwarded-Proto are believed; nil means loopback.
	// From all other addresses these are believed when somebody with the InternalKey has signed them, as edges do.
	// X-Wr-Tid is believed only then.
	TrustedProxies []netip.Prefix
	InternalKey    string
	// Dial connects to another node's API; nil means a plain connection.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
	// Now is the clock; nil means time.Now.
	Now func() time.Time
}

// New makes the handler of the API's listener.
func New(cfg Config) http.Handler {
	return newServer(cfg).handler()
}
