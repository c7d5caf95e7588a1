package rooms_test

import (
	"errors"
	"testing"
	"time"

	"ticketrush/client"
	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/internal/testkit/nodetest"
	"ticketrush/ledger/pgdev"
	"ticketrush/pass"
	"ticketrush/room"
	"ticketrush/stockd/stock"
	"ticketrush/test/freeport"
)

const internalKey = nodetest.InternalKey

// gang is an in-process test cluster whose nodes run rooms.
type gang struct {
	t     testing.TB
	dsn   string
	keys  *pass.Keyring
	seeds []string // gossip addresses
	nodes []*nodetest.Node

	sessionTTL time.Duration // 0 selects the default
}

func database(t testing.TB) string {
	t.Helper()
	return ledgertest.Database(t).DSN
}

func newGang(t testing.TB, dsn string, nodes int) *gang {
	t.Helper()
	return startGang(&gang{t: t, dsn: dsn}, nodes)
}

// newSteadyNode starts a single node whose session outlasts any stall of a busy machine.
func newSteadyNode(t testing.TB) *gang {
	t.Helper()
	return startGang(&gang{t: t, dsn: database(t), sessionTTL: testkit.Timeout}, 1)
}

func startGang(g *gang, nodes int) *gang {
	t := g.t
	t.Helper()
	text, err := pass.NewKeysFile()
	if err != nil {
		t.Fatal(err)
	}
	if g.keys, err = pass.ParseKeyring(text); err != nil {
		t.Fatal(err)
	}
	for range nodes {
		g.seeds = append(g.seeds, freeport.Addr())
	}
	for i := range nodes {
		g.start(i)
	}
	g.settle(nodes)
	return g
}

// start starts or restarts node i.
func (g *gang) start(i int) *nodetest.Node {
	g.t.Helper()
	cfg := nodetest.ClusterConfig(g.dsn, g.seeds, i)
	cfg.SessionTTL = g.sessionTTL
	m := nodetest.Start(g.t, cfg, nodetest.Options{RoomKeys: g.keys})
	g.nodes = append(g.nodes, m)
	return m
}

func (g *gang) alive() (alive []*nodetest.Node) {
	for _, m := range g.nodes {
		if m.Running() {
			alive = append(alive, m)
		}
	}
	return alive
}

// settle waits until all n live nodes see each other and own their share of partitions.
func (g *gang) settle(n int) {
	g.t.Helper()
	testkit.Until(g.t, "balance", func() bool {
		alive := g.alive()
		served := 0
		for _, m := range alive {
			s := m.Status()
			served += s.Serving
			if len(s.Members) != n || len(m.Ready()) > 0 || !s.Balanced() {
				return false
			}
		}
		return len(alive) == n && served == stock.Partitions
	})
}

// client returns a cluster client like the one that an edge uses.
func (g *gang) client() *client.Client {
	g.t.Helper()
	var seeds []string
	for _, m := range g.alive() {
		seeds = append(seeds, m.InternalAddr)
	}
	c, err := client.New(client.Config{Seeds: seeds, InternalKey: internalKey})
	if err != nil {
		g.t.Fatal(err)
	}
	c.Start()
	g.t.Cleanup(c.Close)
	return c
}

// ownerOf returns the node that runs a room.
func (g *gang) ownerOf(name string) *nodetest.Node {
	g.t.Helper()
	var found *nodetest.Node
	testkit.Until(g.t, "an owner of "+name, func() bool {
		for _, m := range g.alive() {
			if m.Promising() && m.Local(client.PartitionOfRoom(name)) {
				found = m
				return true
			}
		}
		return false
	})
	return found
}

// enter creates a room and waits until it is open.
func (g *gang) enter(c *client.Client, name string, set room.Settings) *client.Room {
	g.t.Helper()
	r := c.Room(name)
	testkit.Until(g.t, "the room "+name+" is created", func() bool {
		_, err := r.Enter(g.t.Context(), set)
		if err != nil && !errors.Is(err, errNotReady) {
			g.t.Fatal(err)
		}
		return err == nil
	})
	testkit.Until(g.t, "the room "+name, func() bool {
		state, err := r.Describe(g.t.Context())
		if err != nil && !errors.Is(err, errNotReady) {
			g.t.Fatal(err)
		}
		return err == nil && state.NotReady == ""
	})
	return r
}

// ownServer starts a private Postgres that the test may stop or restart.
func ownServer(t testing.TB) (*pgdev.Server, string) {
	t.Helper()
	server := ledgertest.StartServer(t)
	return server, server.DSN("postgres")
}
