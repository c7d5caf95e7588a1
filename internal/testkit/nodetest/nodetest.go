// Package nodetest runs stockd nodes in the test process, without the HTTP API.
//
// The tests of package node cannot use it: they access unexported fields, so the import would be a cycle.
package nodetest

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/client/transit"
	"ticketrush/internal/testkit"
	"ticketrush/pass"
	"ticketrush/stockd/node"
	"ticketrush/stockd/rooms"
)

// InternalKey is the shared secret that authenticates calls between the nodes that [ClusterConfig] configures.
const InternalKey = "0123456789abcdef"

// Connections is the size of a test node's pool. Each new Postgres backend first fills its caches, so small pools are
// much cheaper for short tests.
const Connections = 4

// unusedAddr is advertised as the API address. The nodes serve no API.
const unusedAddr = "127.0.0.1:9"

// ClusterConfig returns the configuration of node i of a cluster that rebalances quickly. gossip lists the gossip
// addresses of all nodes.
func ClusterConfig(dsn string, gossip []string, i int) node.Config {
	return node.Config{
		NodeID: fmt.Sprintf("n%d", i), APIAddr: unusedAddr, GossipAddr: gossip[i], Join: gossip,
		GossipKey: bytes.Repeat([]byte{1}, 32), InternalKey: InternalKey, Postgres: dsn, AllowNoFsync: true,
		BalanceAfter: 500 * time.Millisecond, MoveCooldown: time.Second, Lanes: 1, PostgresConnections: Connections,
	}
}

// Options selects the optional parts of a node.
type Options struct {
	RoomKeys    *pass.Keyring        // if set, the node runs waiting rooms
	Certificate *transit.Certificate // if set, the internal address serves TLS
}

// Node is a running node with its internal HTTP server.
type Node struct {
	*node.Node
	Rooms        *rooms.Rooms // nil without Options.RoomKeys
	Registry     *prometheus.Registry
	InternalAddr string

	server  *http.Server
	stopped bool
}

// Start starts a node, and crashes it when the test ends. An empty cfg.InternalAddr selects a free port. The node logs
// to standard error if the environment variable NODE_TEST_LOG is set.
func Start(t testing.TB, cfg node.Config, options Options) *Node {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("start node %s: %v", cfg.NodeID, err)
		}
	}
	ctx := context.Background() // the node must still run during cleanup
	if cfg.InternalAddr == "" {
		cfg.InternalAddr = "127.0.0.1:0"
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", cfg.InternalAddr)
	check(err)
	cfg.InternalAddr = listener.Addr().String()
	if options.Certificate != nil {
		listener = options.Certificate.Listen(listener)
	}
	log := slog.New(slog.DiscardHandler)
	if os.Getenv("NODE_TEST_LOG") != "" {
		log = slog.New(slog.NewTextHandler(os.Stderr, nil)).With("test", t.Name(), "node", cfg.NodeID)
	}
	n := &Node{Registry: prometheus.NewRegistry(), InternalAddr: cfg.InternalAddr}
	n.Node, err = node.New(cfg, log, n.Registry)
	check(err)
	if options.RoomKeys != nil {
		check(n.Open(ctx))
		n.Rooms, err = rooms.New(rooms.Config{Node: n.Node, Keys: options.RoomKeys, Log: log, Registry: n.Registry})
		check(err)
		n.Attach(n.Rooms)
	}
	check(n.Start(ctx))
	n.server = &http.Server{Handler: n.InternalHandler(), ReadHeaderTimeout: testkit.Timeout}
	transit.Mark(n.server, options.Certificate != nil)
	go func() { _ = n.server.Serve(listener) }()
	t.Cleanup(n.Crash)
	return n
}

// Crash stops the node abruptly, without releasing its partitions. It does nothing if the node has stopped.
func (n *Node) Crash() {
	if !n.stopped {
		n.stopped = true
		_ = n.server.Close()
		n.Kill()
	}
}

// Shutdown stops the node gracefully, and reports a failure to t.
func (n *Node) Shutdown(t testing.TB) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), testkit.Timeout)
	defer cancel()
	if err := n.Stop(ctx); err != nil {
		t.Error(err)
	}
	n.stopped = true
	_ = n.server.Close()
}

// Running reports whether neither Crash nor Shutdown has been called.
func (n *Node) Running() bool { return !n.stopped }
