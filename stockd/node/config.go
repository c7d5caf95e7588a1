package node

import (
	"errors"
	"fmt"
	"net"
	"time"

	"ticketrush/client"
	"ticketrush/client/transit"
	"ticketrush/ledger"
	"ticketrush/pass"
	"ticketrush/stockd/cluster"
	"ticketrush/stockd/owner"
)

// Config configures a Node. In optional fields, the zero value selects the default.
type Config struct {
	// NodeID is the node's name, which must be stable across restarts. Required.
	NodeID string
	// APIAddr and InternalAddr are the advertised host:port of the public API and the internal listener. Required.
	APIAddr, InternalAddr string
	// GossipAddr is the host:port to listen on for gossip. Required.
	GossipAddr string
	// GossipAdvertise is the gossip address advertised to peers. It defaults to GossipAddr, or to a private address of
	// this machine if GossipAddr is a wildcard.
	GossipAdvertise string
	// Join lists the gossip addresses of seed nodes. If it is empty, the node runs alone until others join it.
	Join []string
	// ClusterLabel separates clusters that share a network. Default "ticketrush".
	ClusterLabel string
	// GossipKey is the 32-byte key that encrypts gossip. Required unless GossipAddr is on loopback.
	GossipKey []byte
	// SuspectFor is how long an unresponsive node is suspected before it is declared dead. Default 900 ms.
	SuspectFor time.Duration
	// InternalKey authenticates calls to the internal listener. Required, at least 16 characters, unless InternalAddr is
	// on loopback.
	InternalKey string
	// TLS advertises that the listeners at APIAddr and InternalAddr use TLS.
	TLS bool
	// Accounts advertises that the API has the keys to verify the site's account tokens.
	Accounts bool
	// Trust holds the trusted certificates for connections to peers that use TLS. By default none are trusted.
	Trust *transit.Trust
	// TLSRequired forces TLS for all connections to peers, even those that do not advertise it.
	TLSRequired bool
	// Postgres is the ledger's connection string. Required.
	Postgres string
	// PostgresConnections is the size of the connection pool for requests. Default 24.
	PostgresConnections int
	// Warm makes the node open and warm its flush connections and a few pooled ones before it reports ready, and keep them
	// warm, once there is stock to sell. Otherwise connections open on demand, and their first statements are slow.
	Warm bool
	// AllowNoFsync accepts a Postgres that may lose commits in a crash. For tests only.
	AllowNoFsync bool
	// AsynchronousLedger halts sales if a node's last commits cannot be checked after a failover.
	AsynchronousLedger bool
	// StateFile is the path of the file that keeps the node's commit marks (its last acknowledged commits) across
	// restarts. Optional.
	StateFile string

	// SessionTTL is how long a session lasts without renewal. Other nodes then take over its partitions. Default 3 s.
	SessionTTL time.Duration
	// Lanes, Linger, BatchMax, QueueMax and QueueWait are passed to owner.Config. Defaults: 2, 0, 128, 256 and 2 s.
	Lanes     int
	Linger    time.Duration
	BatchMax  int
	QueueMax  int
	QueueWait time.Duration
	// BalanceAfter and MoveCooldown delay the rebalancing of partitions that have stock; see owner.Config. Defaults: 10 s
	// and 60 s.
	BalanceAfter time.Duration
	MoveCooldown time.Duration
	// A partition that reaches HotRate operations per second is exempt from rebalancing for HotStay. Defaults: 50 and 5
	// min.
	HotRate int
	HotStay time.Duration
	// FlushGiveUp is the timeout of a flush. The node then closes the connection and resends the batch. Default 5 s.
	FlushGiveUp time.Duration
}

const internalKeyMin = 16

func (cfg *Config) owner() owner.Config {
	return owner.Config{
		Node: cfg.NodeID, SessionTTL: cfg.SessionTTL, Lanes: cfg.Lanes, Linger: cfg.Linger,
		BatchMax: cfg.BatchMax, QueueMax: cfg.QueueMax,
		QueueWait: cfg.QueueWait, BalanceAfter: cfg.BalanceAfter, MoveCooldown: cfg.MoveCooldown,
		HotRate: cfg.HotRate, HotStay: cfg.HotStay,
	}
}

func (cfg *Config) self() client.Node {
	return client.Node{
		ID: cfg.NodeID, API: cfg.APIAddr, Internal: cfg.InternalAddr, TLS: cfg.TLS, Accounts: cfg.Accounts,
	}
}

func (cfg *Config) cluster() cluster.Config {
	return cluster.Config{
		Self: cfg.self(), FormatLevel: ledger.FormatLevel, Bind: cfg.GossipAddr,
		Advertise: cfg.GossipAdvertise, Join: cfg.Join,
		Label: cfg.ClusterLabel, Key: cfg.GossipKey, SuspectFor: cfg.SuspectFor,
	}
}

// validate returns all configuration errors, and applies the defaults that the node itself needs.
func (cfg *Config) validate() error {
	var problems []error
	for _, a := range []struct{ name, addr string }{{"API", cfg.APIAddr}, {"internal", cfg.InternalAddr}} {
		if host, _, err := net.SplitHostPort(a.addr); err != nil {
			problems = append(problems, fmt.Errorf("the %s address %q is not host:port: %w", a.name, a.addr, err))
		} else if host == "" || net.ParseIP(host).IsUnspecified() {
			problems = append(problems, fmt.Errorf("the %s address %q is a wildcard that peers cannot connect to: name a host",
				a.name,
				a.addr))
		}
	}
	if host, _, err := net.SplitHostPort(cfg.InternalAddr); err == nil {
		ip := net.ParseIP(host)
		loopback := host == "localhost" || ip != nil && ip.IsLoopback()
		switch n := len(cfg.InternalKey); {
		case n == 0 && !loopback:
			problems = append(problems, fmt.Errorf("the internal listener on %s needs an internal key of at least %d characters",
				cfg.InternalAddr, internalKeyMin))
		case n != 0 && n < internalKeyMin:
			problems = append(problems, fmt.Errorf("the internal key has %d characters, it needs at least %d", n,
				internalKeyMin))
		case pass.IsEdgeKey(cfg.InternalKey):
			problems = append(problems, errors.New("the internal key is an edge key; nodes need the key that it was derived "+
				"from "))
		}
	}
	if cfg.Postgres == "" {
		problems = append(problems, errors.New("the Postgres connection string is empty"))
	}
	if err := cfg.cluster().Validate(); err != nil {
		problems = append(problems, err)
	}
	if cfg.ClusterLabel == "" {
		cfg.ClusterLabel = "ticketrush"
	}
	if cfg.SessionTTL == 0 {
		cfg.SessionTTL = 3 * time.Second
	}
	if cfg.QueueWait == 0 {
		cfg.QueueWait = 2 * time.Second
	}
	if cfg.FlushGiveUp == 0 {
		cfg.FlushGiveUp = 5 * time.Second
	}
	if cfg.PostgresConnections == 0 {
		cfg.PostgresConnections = ledger.DefaultConnections
	}
	if cfg.Lanes == 0 {
		cfg.Lanes = 2
	}
	return errors.Join(problems...)
}
