// Package serve runs a stockd node: it wires the components together, serves HTTP, and shuts down in order.
package serve

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"ticketrush/client/transit"
	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/config"
	"ticketrush/stockd/node"
)

// nodeConfig maps the settings and secrets to a node.Config.
func nodeConfig(c config.Config, s config.Secrets) node.Config {
	return node.Config{
		NodeID: c.Node, APIAddr: c.APIAdvertise, InternalAddr: c.InternalAdvertise, GossipAddr: c.GossipAddr,
		GossipAdvertise: c.GossipAdvertise, Join: c.Join, ClusterLabel: c.Cluster,
		GossipKey: s.Gossip, InternalKey: s.Internal, Postgres: s.DSN, SessionTTL: time.Duration(c.SessionTTL),
		Lanes: c.Lanes, Linger: time.Duration(c.Linger), PostgresConnections: c.PostgresConnections,
		BatchMax: c.BatchMax, QueueMax: c.QueueMax, QueueWait: time.Duration(c.QueueWait),
		BalanceAfter: time.Duration(c.BalanceAfter), MoveCooldown: time.Duration(c.MoveCooldown),
		HotRate: c.HotRate, HotStay: time.Duration(c.HotStay), Accounts: s.Accounts != nil,
		AsynchronousLedger: c.LedgerReplication == "asynchronous", StateFile: c.StateFile, Warm: true,
	}
}

// Check validates the node's configuration and TLS files without connecting to the ledger.
func Check(c config.Config, s config.Secrets) error {
	_, _, err := newNode(c, s, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	return err
}

func newNode(c config.Config, s config.Secrets, log *slog.Logger,
	registry *prometheus.Registry) (*node.Node, *transit.Certificate, error) {
	settings := nodeConfig(c, s)
	certificate, trust, err := openTLS(c, log)
	if err != nil {
		return nil, nil, err
	}
	settings.TLS, settings.Trust, settings.TLSRequired = certificate != nil, trust, c.TLSRequired
	n, err := node.New(settings, log, registry)
	if err != nil {
		return nil, nil, failure.ByMisuse(fmt.Errorf("invalid configuration: %w", err))
	}
	return n, certificate, nil
}

// Run runs a node until ctx is cancelled. It opens the ledger, then listens on its ports, and then joins the cluster.
// With this order, clients do not wait on a node that cannot serve, and a port conflict is found before the node owns
// partitions.
func Run(ctx context.Context, c config.Config, s config.Secrets, log *slog.Logger) error {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	n, certificate, err := newNode(c, s, log, registry)
	if err != nil {
		return err
	}
	stopPprof, err := startPprof(ctx, c.PprofAddr, log)
	if err != nil {
		return err
	}
	defer stopPprof()
	var unlockName func()
	open := func(ctx context.Context) error {
		begin := time.Now()
		if err := n.Open(ctx); err != nil {
			return err
		}
		read := time.Since(begin)
		unlockName = lockName(ctx, s.DSN, c.Node)
		if err := admitNode(ctx, n.Ledger(), c.Node, s, log); err != nil {
			unlockName()
			return errors.Join(err, n.Close())
		}
		log.Info("ledger opened", "catalog", read.Round(time.Millisecond), "took", time.Since(begin).Round(time.Millisecond))
		return nil
	}
	if err := openLedger(ctx, open, time.Duration(c.PostgresWait), log); err != nil {
		if ctx.Err() != nil {
			log.Info("node stopped while waiting for Postgres", "node", c.Node)
			return nil
		}
		return explainStartError(err, c.GossipAddr)
	}
	defer unlockName()
	listeners, err := listenAll(ctx, c)
	if err != nil {
		return errors.Join(err, n.Close())
	}
	if certificate != nil {
		listeners[0], listeners[1] = certificate.Listen(listeners[0]), certificate.Listen(listeners[1])
		go warnBeforeExpiry(ctx, certificate, log)
	}
	defer listeners[0].Close()
	defer listeners[1].Close()
	if err := n.Ledger().RecordKeys(ctx, nodeKeys(s)); err != nil {
		return errors.Join(explainStartError(err, c.GossipAddr), n.Close())
	}
	rooms, err := newWaitingRooms(c, s, log, registry, n)
	if err != nil {
		return errors.Join(err, n.Close())
	}
	return run(ctx, c, s, log, registry, n, rooms, listeners, unlockName)
}

var errDatabaseUser = errors.New("postgres: the database user lacks the privileges that a node needs")

// CheckDatabaseUser returns an error if the database user lacks the privileges to run a node.
func CheckDatabaseUser(ctx context.Context, l *ledger.DB) error {
	user, err := l.CanOpenSessions(ctx)
	if err != nil || user.Allowed {
		return err
	}
	return failure.ByMisuse(fmt.Errorf(
		"%w: %s needs the roles ledger_stockd and ledger_checkout (docs/operate/install.md)",
		errDatabaseUser, user.Name))
}

// admitNode runs the startup checks: the database user has the required privileges, the secrets match the ledger, and
// no running node has the same name. It does not write to the ledger.
func admitNode(ctx context.Context, l *ledger.DB, name string, s config.Secrets, log *slog.Logger) error {
	if err := CheckDatabaseUser(ctx, l); err != nil {
		return err
	}
	if err := l.CheckKeys(ctx, nodeKeys(s)); err != nil {
		return err
	}
	if err := awaitFreeName(ctx, l, name); err != nil {
		return err
	}
	if s.TokensReplaced {
		log.Warn("--secrets-lost disables the check of the secrets file; omit it at the next start")
	}
	return nil
}

const (
	openRetryInterval = 500 * time.Millisecond // between connection attempts
	openLogInterval   = 10 * time.Second       // between warnings in the log
)

// openLedger calls the open function, and retries while Postgres is unavailable until the wait duration has elapsed.
// After a power failure, Postgres may start later than the node.
func openLedger(ctx context.Context, open func(context.Context) error, wait time.Duration, log *slog.Logger) error {
	begin, logged := time.Now(), time.Time{}
	for {
		err := open(ctx)
		if err == nil || !errors.Is(err, ledger.ErrUnavailable) || time.Since(begin) >= wait {
			return err
		}
		if time.Since(logged) >= openLogInterval {
			logged = time.Now()
			log.Warn("Postgres is unavailable; retrying. Start Postgres, or correct the setting postgres (STOCKD_POSTGRES)",
				"waits_until", begin.Add(wait).UTC().Format(time.RFC3339), "error", err)
		}
		select {
		case <-time.After(min(openRetryInterval, wait)):
		case <-ctx.Done():
			return err
		}
	}
}

// listenAll opens the public and the internal listener, in that order.
func listenAll(ctx context.Context, c config.Config) (listeners [2]net.Listener, err error) {
	if listeners[0], err = Listen(ctx, c.APIAddr, "api_addr (STOCKD_API_ADDR)"); err != nil {
		return listeners, err
	}
	if listeners[1], err = Listen(ctx, c.InternalAddr, "internal_addr (STOCKD_INTERNAL_ADDR)"); err != nil {
		return listeners, errors.Join(err, listeners[0].Close())
	}
	return listeners, nil
}

// explainStartError adds an exit code and, where possible, a remedy to a startup error.
func explainStartError(err error, gossip string) error {
	switch {
	case errors.Is(err, ledger.ErrKeysMismatch):
		return failure.ByMisuse(fmt.Errorf("secrets_file (STOCKD_SECRETS_FILE): %w: the file shares no key with that of "+
			"the nodes that ran before; copy the file from one of them. If every copy is lost, start once with "+
			"--secrets-lost, which invalidates all tickets and order links (docs/operate/keys.md)", err))
	case errors.Is(err, errNameInUse), errors.Is(err, errDatabaseUser):
		return failure.ByMisuse(err)
	case errors.Is(err, ledger.ErrUnavailable):
		return failure.ByAbsence(fmt.Errorf("postgres: %w; start Postgres, or correct the setting postgres (STOCKD_POSTGRES)",
			err))
	case errors.Is(err, syscall.EADDRINUSE):
		return failure.ByAbsence(fmt.Errorf("gossip_addr (STOCKD_GOSSIP_ADDR): %s is already in use; stop the other "+
			"process, or change gossip_addr (STOCKD_GOSSIP_ADDR)", gossip))
	}
	return failure.ByAbsence(err)
}
