package caddymodule

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"ticketrush/client"
	"ticketrush/client/transit"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/internal/testkit/nodetest"
	"ticketrush/ledger/reconcile"
	"ticketrush/pass"
)

const nodesKey = nodetest.InternalKey

// nodes runs real stockd nodes in the test process on a real Postgres, and holds the files that edges need for them.
type nodes struct {
	t        *testing.T
	dsn      string
	keys     []byte
	gossip   []string
	internal []string
	all      []*nodetest.Node

	ca   string // path of the CA certificate; empty for plain HTTP
	cert string // path of the nodes' certificate
}

// newNodes prepares n nodes. Call start to run each.
func newNodes(t *testing.T, n int) *nodes {
	t.Helper()
	c := &nodes{t: t, all: make([]*nodetest.Node, n)}
	c.dsn = ledgertest.Database(t).DSN
	var err error
	if c.keys, err = pass.NewKeysFile(); err != nil {
		t.Fatal(err)
	}
	for range n {
		c.gossip = append(c.gossip, fmt.Sprintf("127.0.0.1:%d", freePort(t)))
		c.internal = append(c.internal, fmt.Sprintf("127.0.0.1:%d", freePort(t)))
	}
	return c
}

// global returns the global options that connect an edge to the nodes. The edge gets only the edge key.
func (c *nodes) global(e *edge, name string) string {
	keys, key := e.write("room.keys", string(c.keys)), e.write("edge.key", pass.EdgeKey(nodesKey))
	text := "waiting_room {\n keys " + keys + "\n edge " + name + "\n stockd"
	if c.ca != "" {
		return text + " https://" + strings.Join(c.internal, " https://") + " {\n key " + key + "\n ca " + c.ca + "\n }\n }"
	}
	return text + " http://" + strings.Join(c.internal, " http://") + " {\n key " + key + "\n }\n }"
}

func (c *nodes) start(i int) {
	c.t.Helper()
	keys, err := pass.ParseKeyring(c.keys)
	if err != nil {
		c.t.Fatal(err)
	}
	cfg, options := nodetest.ClusterConfig(c.dsn, c.gossip, i), nodetest.Options{RoomKeys: keys}
	cfg.InternalAddr = c.internal[i]
	if c.ca != "" {
		log := slog.New(slog.DiscardHandler)
		cfg.TLS, cfg.TLSRequired = true, true
		if options.Certificate, err = transit.OpenCertificate(c.cert, "", log); err != nil {
			c.t.Fatal(err)
		}
		if cfg.Trust, err = transit.OpenTrust(c.ca, log); err != nil {
			c.t.Fatal(err)
		}
	}
	c.all[i] = nodetest.Start(c.t, cfg, options)
}

// ownerOf waits until a running node owns the room, and returns it.
func (c *nodes) ownerOf(e *edge, name string) (owner *nodetest.Node) {
	c.t.Helper()
	e.until("a node owns "+name, func() bool {
		for _, n := range c.all {
			if n != nil && n.Running() && n.Promising() && n.Local(client.PartitionOfRoom(name)) {
				owner = n
				return true
			}
		}
		return false
	})
	return owner
}

// reconcile returns the number of discrepancies in the ledger.
func (c *nodes) reconcile() (discrepancies int, err error) {
	for _, n := range c.all {
		if n == nil || !n.Running() {
			continue
		}
		report, err := reconcile.Run(context.Background(), n.Ledger(), reconcile.Options{})
		if err != nil {
			return 0, err
		}
		for _, check := range report.Checks {
			discrepancies += len(check.Breaks)
		}
		return discrepancies, nil
	}
	return 0, errors.New("no node is running")
}
