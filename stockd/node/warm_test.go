package node

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lib/pq"

	"ticketrush/internal/testkit"
	"ticketrush/test/freeport"
)

// stockedGang returns a cluster with an event on sale and no running node. Its next nodes warm their connections.
func stockedGang(t *testing.T) (*gang, *Event) {
	t.Helper()
	g := startGang(&gang{t: t, dsn: database(t), configure: func(c *Config) { c.Warm = true }}, 1)
	first := g.nodes[0]
	if n := len(flushBackends(t, first)); n > 0 {
		t.Errorf("a node without stock has opened %d lanes", n)
	}
	e := g.putOnSale("warm", 1, 1, 4)
	testkit.Until(t, "warm lanes", func() bool { return len(flushBackends(t, first)) == first.cfg.Lanes })
	first.stop(t)
	g.seeds = nil
	return g, e
}

// flushBackends returns the backends whose last statement was a flush, or nil while the barrier is closed.
func flushBackends(t *testing.T, m *member) (pids []int64) {
	t.Helper()
	if err := m.Ledger().SQL().QueryRowContext(t.Context(), `SELECT array_agg(pid) FROM pg_stat_activity
		WHERE datname = current_database() AND query LIKE '%ledger.flush(%' AND query NOT LIKE '%pg_stat_activity%'`).
		Scan(pq.Array(&pids)); err != nil {
		t.Log(err)
	}
	return pids
}

func TestNodeWarmsConnectionsAgainAfterReset(t *testing.T) {
	t.Parallel()
	g, _ := stockedGang(t)
	n := g.start("n0", freeport.Addr())
	g.settle(1)
	before := flushBackends(t, n)
	if open := n.Ledger().SQL().Stats().OpenConnections; len(before) < n.cfg.Lanes || open < 3 {
		t.Fatalf("the ready node has %d warm lanes and %d pooled connections, want 2 and at least 3", len(before), open)
	}
	n.Ledger().Connections().Reset(errors.New("a test"))
	testkit.Until(t, "new warm lanes", func() bool {
		old := func(pid int64) bool { return slices.Contains(before, pid) }
		return len(slices.DeleteFunc(flushBackends(t, n), old)) == n.cfg.Lanes
	})
}

// slowPool delays the warming of the pool until proceed is closed.
type slowPool struct {
	serverStore
	proceed <-chan struct{}
}

func (p slowPool) WarmPool(ctx context.Context) error {
	<-p.proceed
	return p.serverStore.WarmPool(ctx)
}

func TestReadinessWaitsForWarmingEvenIfItFails(t *testing.T) {
	t.Parallel()
	g, e := stockedGang(t)
	n, err := New(g.config("n0", freeport.Addr(), "127.0.0.1:9"), testLog(), nil)
	if err == nil {
		err = n.Open(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	// A warm-up of each kind of connection calls one of these functions, and a hold calls neither.
	if _, err := n.Ledger().SQL().Exec("DROP FUNCTION ledger.flush_grants, ledger.orders_paid CASCADE"); err != nil {
		t.Fatal(err)
	}
	proceed, allow := context.WithCancel(t.Context())
	defer allow()
	n.store.server = slowPool{n.store.server, proceed.Done()}
	if err := n.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.Kill)
	m := &member{Node: n}
	g.nodes = append(g.nodes, m)
	testkit.Until(t, "balance", func() bool { return n.Status().Balanced() })
	if reasons := n.Ready(); len(reasons) != 1 || !strings.Contains(reasons[0], "warmed") {
		t.Errorf("the node is not ready because of %q, want the warming", reasons)
	}
	allow()
	g.settle(1)
	g.mustDo(m, newHold(e, 1, 1))
}

func TestNodeReplacesExpiredSessionWhenItReconnects(t *testing.T) {
	t.Parallel()
	// With this TTL, no periodic renewal falls within the test.
	n := startGang(&gang{t: t, dsn: database(t), configure: func(c *Config) { c.SessionTTL = time.Hour }}, 1).nodes[0]
	old := n.Status().Session
	if _, err := n.Ledger().SQL().Exec("UPDATE ledger.sess SET expires_at = now() - interval '1 s'"); err != nil {
		t.Fatal(err)
	}
	n.Ledger().Connections().Reset(errors.New("a test"))
	testkit.Until(t, "a new session", func() bool { s := n.Status(); return s.Session != old && s.Balanced() })
}
