package api

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/stockd/api/shed"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/admin"
	"ticketrush/stockd/internal/rest/boxoffice"
	"ticketrush/stockd/internal/rest/buyers"
	"ticketrush/stockd/internal/rest/door"
	"ticketrush/stockd/internal/rest/events"
	"ticketrush/stockd/internal/rest/feed"
	restfinance "ticketrush/stockd/internal/rest/finance"
	"ticketrush/stockd/internal/rest/holds"
	"ticketrush/stockd/internal/rest/orders"
	"ticketrush/stockd/internal/rest/sellers"
	"ticketrush/stockd/internal/rest/tickets"
	"ticketrush/stockd/mail"
)

// server holds the handlers of all resources and the state of the middleware. After newServer returns, only fields with
// their own synchronization change.
type server struct {
	*rest.Shared

	admin     *admin.Server
	boxoffice *boxoffice.Server
	buyers    *buyers.Server
	door      *door.Server
	events    *events.Server
	feed      *feed.Server
	finance   *restfinance.Server
	holds     *holds.Server
	orders    *orders.Server
	sellers   *sellers.Server
	tickets   *tickets.Server

	// These fields are copied from Config.
	Node     healthSource
	Orders   webhookVerifier
	Gate     *shed.Gate
	Registry *prometheus.Registry
	Status   func(ctx context.Context, organiser string) (any, error)
	Pages    map[string]http.Handler
	Admin    http.Handler
	Origins  []string

	gateEpoch     time.Time         // origin of the load shedder's clock
	reads, writes *rest.RateLimiter // nil means no limit
	lookups       chan struct{}     // semaphore for API key lookups that precede load shedding
	metrics       *metrics
	mux           *http.ServeMux
}

// healthSource is the part of Node that the health checks call.
type healthSource interface {
	ID() string
	Ready() []string
}

// webhookVerifier is the part of Orders that authenticates webhooks.
type webhookVerifier interface {
	CheckWebhook(provider string, body []byte, header map[string][]string) error
}

func newServer(cfg Config) *server {
	if cfg.Registry == nil {
		cfg.Registry = prometheus.NewRegistry()
	}
	s := &server{
		Shared: newShared(cfg),
		Node:   cfg.Node, Orders: cfg.Orders, Gate: cfg.Gate, Registry: cfg.Registry,
		Status: cfg.Status, Pages: cfg.Pages, Admin: cfg.Admin, Origins: cfg.Origins,
		gateEpoch: cfg.GateBegan,
		lookups:   make(chan struct{}, keyLookups),
		reads:     rest.NewRateLimiter(cmp.Or(cfg.ReadsPerSecond, 20)),
		writes:    rest.NewRateLimiter(cmp.Or(cfg.WritesPerSecond, 20)),
		metrics:   newMetrics(cfg.Registry),
	}
	s.addResources(cfg)
	if s.gateEpoch.IsZero() {
		s.gateEpoch = time.Now()
	}
	if s.Gate == nil {
		s.Gate, _ = shed.New(shed.Config{}) // the default configuration is valid
	}
	cfg.Registry.MustRegister(gateMetrics{s})
	return s
}

// addResources creates the handlers of each resource.
func (s *server) addResources(cfg Config) {
	s.admin = admin.New(s.Shared, admin.Config{Node: cfg.Node, Access: cfg.Access, SteerRoom: cfg.SteerRoom,
		ShopURL: cfg.ShopURL})
	s.events = events.New(s.Shared, events.Config{Node: cfg.Node, Orders: cfg.Orders, Mail: cfg.Mail,
		IssueCode: cfg.IssueCode, RoomState: cfg.RoomState, RefundWindow: cfg.RefundWindow})
	s.holds = holds.New(s.Shared, holds.Config{Node: cfg.Node, AccountRequired: cfg.AccountRequired,
		StreamsMax: cfg.StreamsMax, Dial: cfg.Dial, Registry: cfg.Registry})
	s.orders = orders.New(s.Shared, orders.Config{Orders: cfg.Orders, Contacts: cfg.Contacts, Mail: cfg.Mail,
		ProviderTitles: cfg.ProviderTitles})
	s.tickets = newTickets(s.Shared, cfg)
	s.boxoffice = boxoffice.New(s.Shared, boxoffice.Config{Node: cfg.Node, Orders: cfg.Orders, Contacts: cfg.Contacts,
		Placer: s.holds.Placer()})
	s.buyers = buyers.New(s.Shared, cfg.Contacts)
	s.door = door.New(s.Shared, door.Config{Door: cfg.Door, Orders: cfg.Orders, Contacts: cfg.Contacts})
	s.sellers = sellers.New(s.Shared)
	s.feed = feed.New(s.Shared, cfg.Feed)
	s.finance = restfinance.New(s.Shared, cfg.Finance)
}

func newShared(cfg Config) *rest.Shared {
	return rest.NewShared(rest.Config{
		Node: cfg.Node, Orders: cfg.Orders, Checkout: checkoutOf(cfg.Orders), OwnShop: ownShopOf(cfg.Orders),
		Access: cfg.Access, Tokens: cfg.Tokens, KeepAccess: cfg.KeepAccess, RoomKeys: cfg.RoomKeys,
		Admits: cfg.Admits, Accounts: cfg.Accounts, Pseudonyms: cfg.Pseudonyms,
		TrustedProxies: cfg.TrustedProxies, InternalKey: cfg.InternalKey, Log: cfg.Log, Now: cfg.Now,
		Sellers: cfg.Sellers,
	})
}

func newTickets(shared *rest.Shared, cfg Config) *tickets.Server {
	return tickets.New(shared, tickets.Config{Node: cfg.Node, Orders: cfg.Orders, Contacts: cfg.Contacts, Door: cfg.Door,
		MailFrom: cfg.MailFrom, ShopURL: cfg.ShopURL})
}

// Letters returns the function that composes queued emails. The emails contain the same tickets, calendar entry and
// order link that the API returns.
func Letters(cfg Config) mail.Source { return newTickets(newShared(cfg), cfg).Letter }
