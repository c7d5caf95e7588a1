package serve

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/client/transit"
	"ticketrush/internal/keywatch"
	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/stockd/api"
	"ticketrush/stockd/api/conns"
	"ticketrush/stockd/config"
	"ticketrush/stockd/internal/seller"
	"ticketrush/stockd/node"
	"ticketrush/stockd/web/admin"
)

// internalConnections is the internal listener's connection limit. Each peer node uses up to 256 connections. Each edge
// uses a few, plus one for each pass claim that is waiting for a room's owner; package client limits those.
const internalConnections = 8000

// apiNode combines a node and its ledger to implement api.Node.
type apiNode struct {
	*node.Node
	*ledger.DB
}

// run starts the node and serves until ctx is cancelled or a listener fails. It then shuts down in order: it stops the
// order workers, hands over the partitions while still serving requests, closes the listeners, and closes the ledger.
func run(ctx context.Context, c config.Config, s config.Secrets, log *slog.Logger, registry *prometheus.Registry,
	n *node.Node, rooms *waitingRooms, listeners [2]net.Listener, unlockName func()) error {
	ctx, failed := context.WithCancelCause(ctx)
	defer failed(nil)
	// All setup that needs the ledger must precede Start. After Start, the ledger is unavailable until the node has
	// received its peers' commit marks (their records of recent commits, which detect data loss). The peers may in turn be
	// waiting for this node's internal listener.
	orders, err := newOrders(ctx, c, s, log, registry, n)
	if err != nil {
		rooms.rooms.Close()
		return errors.Join(err, n.Close())
	}
	status := newStatus(n, rooms.rooms, registry)
	settings := api.Config{
		Node: apiNode{n, n.Ledger()}, Status: status.read, SteerRoom: rooms.rooms.Steer,
		Orders: orders.service, Tokens: orders.tokens, RoomKeys: s.Rooms, Admits: rooms.rooms.Admits,
		IssueCode: rooms.rooms.IssueCode, RoomState: rooms.rooms.State, Log: log, Registry: registry,
		Pages: orders.pages, ProviderTitles: c.Titles(), Admin: admin.Handler(), Finance: finance.New(n.Ledger()), Now: n.Now,
		Accounts: s.Accounts, AccountRequired: c.AccountRequired, Pseudonyms: orders.limits,
		Access:         n.Ledger(),
		Sellers:        seller.NewStore(n.Ledger().Queries, n.Now),
		Contacts:       orders.service.Contacts(),
		Door:           orders.service.Door(),
		RefundWindow:   orders.refundWindow,
		KeepAccess:     time.Duration(c.KeepAccess),
		ReadsPerSecond: c.ReadsPerSecond, WritesPerSecond: c.WritesPerSecond, StreamsMax: c.StreamsMax,
		TrustedProxies: c.Proxies(), InternalKey: s.Internal, Origins: c.Origins, ShopURL: c.ShopURL,
		Dial: n.Dialer(100 * time.Millisecond).DialContext,
		Gate: rooms.gate, GateBegan: rooms.began,
	}
	if settings.Feed, err = openFeed(ctx, c, s, log, registry, n); err != nil {
		rooms.rooms.Close()
		return errors.Join(err, n.Close())
	}
	if s.Mail != nil {
		settings.MailFrom = *s.Mail.From
		if settings.Mail, err = openOutbox(ctx, s.Mail, c.MailRate(), n.Ledger(), settings); err != nil {
			rooms.rooms.Close()
			return errors.Join(err, n.Close())
		}
		status.mail = settings.Mail
	}
	if err := n.Start(ctx); err != nil {
		rooms.rooms.Close()
		return explainStartError(err, c.GossipAddr)
	}
	log.Info("node started", "node", c.Node, "version", Version(), "api", c.APIAddr, "internal",
		c.InternalAddr, "gossip", c.GossipAddr)
	defer log.Info("node stopped", "node", c.Node)
	var serving sync.WaitGroup
	serving.Go(func() { awaitSession(ctx, n); unlockName() })
	serving.Go(func() { settings.Feed.Run(ctx) })
	if settings.Mail != nil {
		serving.Go(func() { settings.Mail.Run(ctx) })
	}
	if s.Accounts != nil {
		status.keys = keywatch.New(s.Accounts, func() ([]byte, error) { return c.AccountKeys(nil) }, log)
		go status.keys.Run(ctx)
	}
	public := NewServer(api.New(settings))
	internal := NewServer(withCheckup(n.InternalHandler(), c, s, status)) // long polls end when the client disconnects
	transit.Mark(public, c.TLSRequired)
	transit.Mark(internal, c.TLSRequired)
	limit, warning := conns.Within(c.ConnectionsMax, conns.FilesMax())
	if warning != "" {
		log.Warn(warning)
	}
	listeners[0] = conns.New(limit, public, "public", registry).Listen(listeners[0])
	listeners[1] = conns.New(internalConnections, internal, "internal", registry).Listen(listeners[1])
	for server, l := range map[*http.Server]net.Listener{public: listeners[0], internal: listeners[1]} {
		server.ErrorLog = slog.NewLogLogger(log.Handler(), slog.LevelDebug) // mostly client disconnects
		serving.Go(func() {
			if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
				failed(err)
			}
		})
	}
	serving.Go(func() { status.record(ctx) })
	orders.service.Start()
	<-ctx.Done()
	var errs []error
	if cause := context.Cause(ctx); !errors.Is(cause, context.Canceled) {
		errs = append(errs, cause)
	}
	log.Info("handing over partitions")
	orders.service.Stop()
	// The node stops last, so that in-flight requests can still read the ledger.
	errs = append(errs, handOff(n, time.Duration(c.DrainTimeout)), closeServers(public, internal))
	serving.Wait()
	return errors.Join(append(errs, stopNode(n, time.Duration(c.DrainTimeout)))...)
}

// handOff hands the node's partitions over to other nodes, with a timeout.
func handOff(n *node.Node, within time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	return n.HandOff(ctx)
}

// stopNode stops the node, with a timeout.
func stopNode(n *node.Node, within time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	return n.Stop(ctx)
}

// closeServers gives in-flight requests one second to finish, then closes all connections, including streams.
func closeServers(servers ...*http.Server) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	var errs []error
	for _, server := range servers {
		if server.Shutdown(ctx) != nil {
			errs = append(errs, server.Close())
		}
	}
	return errors.Join(errs...)
}
