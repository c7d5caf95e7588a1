package api

import (
	"cmp"
	"context"
	"crypto/sha256"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	netmail "net/mail"
	"net/netip"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/internal/placement"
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

// knownKeysMax is more API keys than an organiser has. A key that is pushed out counts by its address once.
const knownKeysMax = 4096

// server holds what the handlers share. After New it only changes in fields that have a lock of their own.
type server struct {
	Config
	began         time.Time     // the gate's clock counts from here
	bodies        chan struct{} // a place in it is a large body that may be read
	reads, writes *clientLimit  // nil: no limit
	lost          *clientLimit  // of requests for lost tickets
	readAudits    *clientLimit  // of identical audit entries
	// knownKeys are the hashes of API keys that were found lately.
	knownKeys *lru.Cache[[sha256.Size]byte, struct{}]
	lookups   chan struct{} // a place in it is an API key that the ledger is asked for before the gate
	streams   chan struct{} // a place in it is a stream that may run
	uploads   *uploads
	maps      mapCache
	pictures  pictureCache
	snaps     snapshots
	placer    *placement.Placer
	books     *books // nil: there are none
	metrics   *metrics
	proxy     *proxy
	mux       *http.ServeMux
}

// New makes the handler of the API's listener.
func New(cfg Config) http.Handler {
	return newServer(cfg).handler()
}

func newServer(cfg Config) *server {
	if cfg.Log == nil {
		cfg.Log = slog.Default()
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	cfg.KeepAccess = cmp.Or(cfg.KeepAccess, accessDefault)
	if cfg.Registry == nil {
		cfg.Registry = prometheus.NewRegistry()
	}
	if cfg.TrustedProxies == nil {
		cfg.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("::1/128")}
	}
	s := &server{
		Config:  cfg,
		began:   cfg.GateBegan,
		bodies:  make(chan struct{}, largeBodies),
		lookups: make(chan struct{}, keyLookups),
		streams: make(chan struct{}, cmp.Or(cfg.StreamsMax, 10_000)),
		reads:   newClientLimit(cmp.Or(cfg.ReadsPerSecond, 20)),
		writes:  newClientLimit(cmp.Or(cfg.WritesPerSecond, 20)),
		lost:    newLostLimit(),
		uploads: newUploads(),
		metrics: newMetrics(cfg.Registry),
		proxy:   newProxy(cfg.Dial),
	}
	s.placer = placement.New(placementBackend{s}, cfg.Now, rand.IntN)
	s.readAudits = newReadAuditLimit()
	s.knownKeys, _ = lru.New[[sha256.Size]byte, struct{}](knownKeysMax) // fails for a size below 1 only
	if cfg.Finance != nil {
		s.books = newBooks(cfg.Finance)
	}
	if s.began.IsZero() {
		s.began = time.Now()
	}
	if s.Gate == nil {
		s.Gate, _ = shed.New(shed.Config{}) // the defaults are right
	}
	cfg.Registry.MustRegister(gateMetrics{s})
	return s
}

// route is one operation of the contract.
type route struct {
	method, path string
	serve        func(*server, http.ResponseWriter, *http.Request) error
	proof        proof // nil: anybody may ask
	gating
}

// routes are the operations that are answered here; those of Pages and Admin are mounted beside them.
var routes = []route{
	{http.MethodPost, "/v1/charts", (*server).postChart, withKey, operate.orDry()},
	{http.MethodPost, "/v1/events", (*server).postEvent, withKey, operate.orDry()},
	{http.MethodGet, "/v1/events/{ev}", (*server).getEvent, nil, browse},
	{http.MethodPatch, "/v1/events/{ev}", (*server).patchEvent, withKey, operate.orDry()},
	{http.MethodGet, "/v1/events", (*server).getEvents, nil, browse},
	{http.MethodGet, "/v1/events/{ev}/picture", (*server).getPicture, nil, browse},
	{http.MethodPost, "/v1/events/{ev}/codes", (*server).postCodes, withKey, operate.orDry()},
	{http.MethodGet, "/v1/events/{ev}/codes", (*server).getCodeBatches, withKey, operate},
	{http.MethodGet, "/v1/events/{ev}/codes/{batch}", (*server).getCodes, withKey, operate},
	{http.MethodDelete, "/v1/events/{ev}/codes/{batch}", (*server).deleteCodes, withKey, operate.orDry()},
	{http.MethodGet, "/v1/events/{ev}/code", (*server).getCode, nil, browse},
	{http.MethodPost, "/v1/events/{ev}/code/place", (*server).postCodePlace, nil, hold},
	{http.MethodPost, "/v1/events/{ev}/cancellation", (*server).postCancellation, withKey, operate.orDry()},
	{http.MethodGet, "/v1/events/{ev}/cancellation", (*server).getCancellation, withKey, operate},
	{http.MethodPost, "/v1/events/{ev}/postponement", (*server).postPostponement, withKey, operate.orDry()},
	{http.MethodGet, "/v1/events/{ev}/report", (*server).getReport, withKey, operate},
	{http.MethodGet, "/v1/till", (*server).getTill, withKey, operate},
	{http.MethodGet, "/v1/events/{ev}/guests", (*server).getGuests, withKey, operate},
	{http.MethodPost, "/v1/events/{ev}/guests", (*server).postGuests, withKey, export.orDry()},
	{http.MethodGet, "/v1/events/{ev}/changes", (*server).getChanges, withKey, operate},
	{http.MethodGet, "/v1/events/{ev}/allocations", (*server).getAllocations, withKey, operate},
	{http.MethodPut, "/v1/events/{ev}/allocations/{name}", (*server).putAllocation, withKey, operate.orDry()},
	{http.MethodGet, "/v1/events/{ev}/moves", (*server).getMoves, withKey, operate},
	{http.MethodPost, "/v1/events/{ev}/moves", (*server).postMove, withKey, operate.orDry()},
	{http.MethodDelete, "/v1/events/{ev}/moves/{id}", (*server).deleteMove, withKey, operate.orDry()},
	{http.MethodPut, "/v1/events/{ev}/areas/{area}", (*server).putArea, withKey, operate.orDry()},
	{http.MethodGet, "/v1/events/{ev}/map", (*server).getMap, nil, browse},
	{http.MethodGet, "/v1/events/{ev}/availability", (*server).getAvailability, nil, browse},
	{http.MethodGet, "/v1/events/{ev}/availability/stream", (*server).getStream, nil, browse},
	{http.MethodPost, "/v1/events/{ev}/holds", (*server).postHold, withPass, hold},
	{http.MethodGet, "/v1/holds/{id}", (*server).getHold, withHold, look},
	{http.MethodPatch, "/v1/holds/{id}", (*server).patchHold, withHold, buy},
	{http.MethodDelete, "/v1/holds/{id}", (*server).deleteHold, withHold, buy},
	{http.MethodPost, "/v1/holds/{id}/order", (*server).postOrder, withHold, buy},
	{http.MethodGet, "/v1/orders", (*server).getKnown, nil, look},
	{http.MethodPost, "/v1/order-searches", (*server).postSearch, withKey, operate},
	{http.MethodPatch, "/v1/orders/{id}/buyer", (*server).patchBuyer, withKey, buy},
	{http.MethodGet, "/v1/orders/{id}", (*server).getOrder, withOrder, look},
	{http.MethodPost, "/v1/orders/{id}/cancel", (*server).postCancel, withOrder, buy},
	{http.MethodPost, "/v1/orders/{id}/offer", (*server).postSeatOffer, withOrder, buy},
	{http.MethodPost, "/v1/orders/{id}/refunds", (*server).postRefund, withOrder, buy},
	{http.MethodPost, "/v1/orders/{id}/refunds/{refund}/payment", (*server).postRefundPayment, withKey, buy},
	{http.MethodPost, "/v1/orders/{id}/payments", (*server).postPayment, withOrder, buy.orDry()},
	{http.MethodGet, "/v1/orders/{id}/tickets", (*server).getTickets, withOrder, look},
	{http.MethodGet, "/v1/orders/{id}/tickets.html", (*server).getTicketsPage, withOrder, look},
	{http.MethodGet, "/v1/orders/{id}/tickets.pdf", (*server).getTicketsPDF, withOrder, look},
	{http.MethodGet, "/v1/orders/{id}/receipt", (*server).getReceipt, withOrder, look},
	{http.MethodGet, "/v1/orders/{id}/receipt.html", (*server).getReceiptPage, withOrder, look},
	{http.MethodGet, "/v1/orders/{id}/receipt.pdf", (*server).getReceiptPDF, withOrder, look},
	{http.MethodPost, "/v1/orders/{id}/links", (*server).postLink, withOrder, buy},
	{http.MethodGet, "/v1/orders/{id}/calendar.ics", (*server).getCalendar, withOrder, look},
	{http.MethodPost, "/v1/orders/{id}/mails", (*server).postMail, withOrder, buy},
	{http.MethodPost, "/v1/events/{ev}/lost-tickets", (*server).postLostTickets, nil, hold},
	{http.MethodPost, "/v1/order-links", (*server).postOpenLink, withLink, buy},
	{http.MethodGet, "/v1/tickets/{file}", (*server).getTicketFile, withTicket, look},
	{http.MethodGet, "/v1/events/{ev}/ticket-rules", (*server).getTicketRules, nil, browse},
	{http.MethodPut, "/v1/events/{ev}/ticket-rules", (*server).putTicketRules, withKey, operate},
	{http.MethodPut, "/v1/orders/{id}/tickets/{ticket}/holder", (*server).putHolder, withTicket, buy},
	{http.MethodPut, "/v1/tickets/{ticket}/holder", (*server).putHolder, withTicket, buy},
	{http.MethodPost, "/v1/tickets/{ticket}/offers", (*server).postOffer, withTicket, buy},
	{http.MethodDelete, "/v1/tickets/{ticket}/offers/{offer}", (*server).deleteOffer, withTicket, buy},
	{http.MethodPost, "/v1/ticket-offers", (*server).postOfferCode, nil, hold},
	{http.MethodPost, "/v1/ticket-transfers", (*server).postTransfer, nil, hold},
	{http.MethodGet, "/v1/rooms", (*server).getRooms, withKey, operate},
	{http.MethodPatch, "/v1/rooms/{room}", (*server).patchRoom, withKey, operate},
	{http.MethodPost, "/v1/rooms/{room}/changes", (*server).postRoomChange, withKey, operate},
	{http.MethodGet, "/v1/me", (*server).getMe, withKey, operate},
	{http.MethodGet, "/v1/keys", (*server).getKeys, withKey, operate},
	{http.MethodPost, "/v1/keys", (*server).postKey, withKey, operate},
	{http.MethodDelete, "/v1/keys/{name}", (*server).deleteKey, withKey, operate},
	{http.MethodGet, "/v1/events/{ev}/gate-bundle", (*server).getGateBundle, withKey, operate},
	{http.MethodGet, "/v1/events/{ev}/revocations", (*server).getRevocations, withKey, operate},
	{http.MethodPost, "/v1/events/{ev}/checkins", (*server).postCheckins, withKey, buy},
	{http.MethodPost, "/v1/webhooks/{provider}", (*server).postWebhook, withSignature, buy},
	{http.MethodGet, "/v1/openapi.yaml", (*server).getContract, nil, browse},
	{http.MethodGet, "/healthz", (*server).getHealth, nil, openly},
	{http.MethodGet, "/readyz", (*server).getReady, nil, openly},
	{http.MethodGet, "/metrics", (*server).getMetrics, nil, openly},
	{http.MethodGet, "/admin/status", (*server).getAdminStatus, withKey, operate},
	{http.MethodGet, "/admin/finance/overview", (*server).getFinance, withKey, operate},
	{http.MethodGet, "/admin/finance/detail", (*server).getFinanceDetail, withKey, operate},
	{http.MethodGet, "/admin/finance/exports/{kind}", (*server).getFinanceExport, withKey, export},
	{http.MethodPost, "/admin/outbox/retry", (*server).postOutboxRetry, withKey, operate},
}

// handler wires the routes. What no route takes is answered by us too, so that 404 and 405 are problem documents like
// everything else.
func (s *server) handler() http.Handler {
	s.mux = http.NewServeMux()
	allowed := map[string][]string{}
	for _, rt := range routes {
		s.mux.Handle(rt.method+" "+rt.path, s.wrap(rt))
		allowed[rt.path] = append(allowed[rt.path], rt.method)
	}
	for path, methods := range allowed {
		s.mux.Handle(path, s.wrap(route{path: path, serve: methodNotAllowed(methods), gating: openly}))
	}
	for path, page := range s.Pages {
		s.mux.Handle(path, detach(page))
	}
	if s.Admin != nil {
		s.mux.Handle("/admin", s.Admin)
		s.mux.Handle("/admin/", s.Admin)
	}
	s.mux.Handle("/", s.wrap(route{path: "/", serve: (*server).notFound, gating: openly}))
	return s.guard(s.mux)
}
