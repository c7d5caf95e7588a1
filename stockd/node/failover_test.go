//go:build fault

package node

import (
	"database/sql"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/internal/pgtest"
	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/stockd/stock"
	"ticketrush/test/freeport"
)

// replicaPair is a migrated primary with an asynchronous standby.
type replicaPair struct {
	t                *testing.T
	primary, standby *pgtest.Server
}

func newPrimary(t *testing.T) *pgtest.Server {
	t.Helper()
	testkit.NeedPostgres(t)
	server, err := pgtest.Start(t.Context())
	noError(t, err)
	t.Cleanup(func() { server.Close() })
	_, err = ledger.Migrate(t.Context(), server.DSN("postgres"))
	noError(t, err)
	return server
}

func newReplicaPair(t *testing.T) *replicaPair {
	t.Helper()
	p := &replicaPair{t: t, primary: newPrimary(t)}
	var err error
	p.standby, err = p.primary.NewStandby(t.Context(), pgtest.Asynchronous)
	noError(t, err)
	t.Cleanup(func() { p.standby.Close() })
	return p
}

func (p *replicaPair) dsn() string { return pgtest.DSN("postgres", p.primary.Addr(), p.standby.Addr()) }

// lag makes the standby miss every later commit.
func (p *replicaPair) lag() {
	p.t.Helper()
	noError(p.t, p.standby.CatchUp(p.t.Context(), p.primary), p.standby.StopReplication(p.t.Context()))
}

// switchOver promotes the standby without losing a commit: a clean shutdown sends it the whole log.
func (p *replicaPair) switchOver() {
	p.t.Helper()
	noError(p.t, p.primary.Stop(), p.standby.Promote(p.t.Context()))
}

// startProxy returns an address that relays each new connection to the current target, as a DNS name or a proxy would.
func startProxy(t *testing.T, target *atomic.Pointer[pgtest.Server]) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	noError(t, err)
	t.Cleanup(func() { listener.Close() })
	relay := func(from, to net.Conn) {
		defer to.Close()
		io.Copy(to, from)
	}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", target.Load().Addr())
			if err != nil {
				client.Close()
				continue
			}
			go relay(client, server)
			go relay(server, client)
		}
	}()
	return listener.Addr().String()
}

// wantHalted fails the test unless a hold is rejected because sales are halted. It retries transient errors.
func (g *gang) wantHalted(m *member, hold stock.Command) {
	g.t.Helper()
	if a, err := g.doWithRetry(m, hold); !errors.Is(err, ledger.ErrHalted) {
		g.t.Fatalf("%s: a hold returned code %d and error %v, want the halt", m.ID(), a.Code, err)
	}
}

// wantEvidence waits for loss reports from the given number of nodes, and checks that the sold seats in the evidence
// are exactly those of holds.
func wantEvidence(t *testing.T, server *pgtest.Server, nodes int, holds ...*stock.HoldView) {
	t.Helper()
	noError(t, server.Await(t.Context(), "SELECT count(*) = $1 FROM ledger.loss_reports", nodes))
	db, err := sql.Open("postgres", server.DSN("postgres"))
	noError(t, err)
	defer db.Close()
	rows, err := db.Query("SELECT seat, hold FROM ledger.loss_evidence WHERE state = 3")
	noError(t, err)
	defer rows.Close()
	got, want := map[stock.SeatID]string{}, map[stock.SeatID]string{}
	for rows.Next() {
		var seat stock.SeatID
		var hold string
		noError(t, rows.Scan(&seat, &hold))
		got[seat] = hold
	}
	noError(t, rows.Err())
	for _, h := range holds {
		for _, s := range h.Seats {
			want[s.Seat] = h.ID.String()
		}
	}
	if !maps.Equal(got, want) {
		t.Errorf("the evidence is %v, want %v", got, want)
	}
}

// sellTwo holds and sells two seats or units of a segment.
func (g *gang) sellTwo(e *Event, segment stock.SegmentNo) *stock.HoldView {
	g.t.Helper()
	hold := g.mustDo(g.alive()[0], newHold(e, segment, 2)).Hold
	g.sell(hold)
	return hold
}

func areaOf(e *Event) stock.SegmentNo {
	return e.Segments[slices.IndexFunc(e.Segments, func(s Segment) bool { return s.Area })].No
}

func TestLostCommitsHaltSales(t *testing.T) {
	t.Parallel()
	// Each case returns the connection string, a function that marks the last commit to survive, and a function that loses
	// all later commits.
	for name, setUp := range map[string]func(*testing.T) (string, func(), func() *pgtest.Server){
		"lagging standby": func(t *testing.T) (string, func(), func() *pgtest.Server) {
			p := newReplicaPair(t)
			return p.dsn(), p.lag, func() *pgtest.Server {
				noError(t, p.primary.Crash(), p.standby.Promote(t.Context()))
				return p.standby
			}
		},
		"disk snapshot": func(t *testing.T) (string, func(), func() *pgtest.Server) {
			server := newPrimary(t)
			var snapshot pgtest.Snapshot
			take := func() {
				var err error
				snapshot, err = server.Snapshot(t.Context())
				noError(t, err)
			}
			return server.DSN("postgres"), take, func() *pgtest.Server {
				noError(t, server.Restore(t.Context(), snapshot))
				return server
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dsn, beginLoss, lose := setUp(t)
			g := newStableGang(t, dsn, 2)
			e := g.putOnSale("lost", 3, 2, 10)
			g.sellTwo(e, 1)
			survivingHold := g.mustDo(g.nodes[0], newHold(e, 2, 2)).Hold
			beginLoss()
			g.sell(survivingHold)
			lostSeats, lostUnits := g.sellTwo(e, 1), g.sellTwo(e, areaOf(e))
			server := lose()
			for _, m := range g.nodes {
				g.wantHalted(m, newHold(e, 1, 2))
				g.wantHalted(m, newHold(e, 3, 2)) // a segment that lost nothing
			}
			wantEvidence(t, server, 2, survivingHold, lostSeats, lostUnits)
			g.settle(2) // reads need owners
			if g.nodes[0].Status().Halt == nil {
				t.Error("the status does not show the halt")
			}
		})
	}
}

func TestSecondPrimaryHaltsSalesOnBoth(t *testing.T) {
	t.Parallel()
	p := newReplicaPair(t)
	var target atomic.Pointer[pgtest.Server]
	target.Store(p.primary)
	g := newStableGang(t, pgtest.DSN("postgres", startProxy(t, &target)), 1)
	e := g.putOnSale("split", 1, 2, 10)
	p.lag()
	lost := g.sellTwo(e, 1)
	noError(t, p.standby.Promote(t.Context()))
	g.configure = func(c *Config) { c.Postgres = p.standby.DSN("postgres") }
	newcomer := g.start("n1", freeport.Addr())
	testkit.Until(t, "the halt on both primaries", func() bool {
		return newcomer.LedgerHalt() != nil && g.nodes[0].LedgerHalt() != nil
	})

	// The first node reloads from the old primary during the halt, and still reports to the new one afterwards.
	noError(t, p.primary.Await(t.Context(), "SELECT count(*) = 1 FROM ledger.loss_reports"))
	target.Store(p.standby)
	noError(t, p.primary.Crash())
	wantEvidence(t, p.standby, 2, lost)
}

func TestFailoverWithoutLossKeepsSelling(t *testing.T) {
	t.Parallel()
	p := newReplicaPair(t)
	g := newStableGang(t, p.dsn(), 2)
	e := g.putOnSale("promoted", 1, 2, 10)
	n := g.nodes[0]
	g.sellTwo(e, 1)
	var vanished, done atomic.Bool
	defer done.Store(true)
	go func() {
		for !done.Load() {
			if _, ok := n.Catalog().ByNumber(e.Number); !ok {
				vanished.Store(true)
			}
			sleep(t.Context(), 100*time.Microsecond)
		}
	}()
	p.switchOver()
	testkit.Until(t, "a reload of the catalog", func() bool {
		again, ok := n.Catalog().ByNumber(e.Number)
		return ok && again != e
	})
	g.sellTwo(e, 1)
	if vanished.Load() {
		t.Error("the event was missing from the catalog during the failover")
	}
	g.settle(2)
}

func TestStateFileDetectsLossWhileAllNodesWereStopped(t *testing.T) {
	t.Parallel()
	server := newPrimary(t)
	path := filepath.Join(t.TempDir(), "state.json")
	g := startGang(&gang{t: t, dsn: server.DSN("postgres"), configure: func(c *Config) { c.StateFile = path }}, 1)
	e := g.putOnSale("stopped", 1, 2, 10)
	g.nodes[0].stop(t)
	snapshot, err := server.Snapshot(t.Context())
	noError(t, err, server.Restore(t.Context(), snapshot)) // no commits are lost
	m := g.start("n0", g.seeds[0])
	g.mustDo(m, newHold(e, 1, 2))
	m.stop(t)
	noError(t, server.Restore(t.Context(), snapshot))
	g.wantHalted(g.start("n0", g.seeds[0]), newHold(e, 1, 2))
}

func TestSilentWitnessHaltsOnlyWithAsynchronousReplication(t *testing.T) {
	t.Parallel()
	for name, asynchronous := range map[string]bool{"synchronous": false, "asynchronous": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newReplicaPair(t)
			g := startGang(&gang{t: t, dsn: p.dsn(), configure: func(c *Config) { c.AsynchronousLedger = asynchronous }}, 1)
			e := g.putOnSale("silent", 1, 2, 10)
			g.nodes[0].kill()
			p.switchOver()
			m := g.start("n0", g.seeds[0])
			if asynchronous {
				g.wantHalted(m, newHold(e, 1, 2))
				return
			}
			g.mustDo(m, newHold(e, 1, 2))
			if alarms := m.Status().Alarms; len(alarms) != 1 || alarms[0].Kind != "silent-witness" {
				t.Errorf("the alarms are %+v, want one about the silent witness", alarms)
			}
		})
	}
}

func TestOldCrashIsNoWitnessAfterACleanStop(t *testing.T) {
	t.Parallel()
	p := newReplicaPair(t)
	noError(t, p.primary.Exec(t.Context(), "postgres", `INSERT INTO ledger.sess(node, api_addr, internal_addr, run,
		allots, format_level, expires_at) VALUES ('n0', '', '', gen_random_uuid(), true, 2, now() - interval '1 day')`))
	g := startGang(&gang{t: t, dsn: p.dsn(), configure: func(c *Config) { c.AsynchronousLedger = true }}, 1)
	e := g.putOnSale("switched", 1, 2, 10)
	g.nodes[0].stop(t)
	p.switchOver()
	g.mustDo(g.start("n0", g.seeds[0]), newHold(e, 1, 2))
}

// A node that was unreachable during the recovery is the only witness of its own sales.
func TestEvidenceAfterRecoveryHaltsSalesAgain(t *testing.T) {
	t.Parallel()
	p := newReplicaPair(t)
	g := newStableGang(t, p.dsn(), 1)
	e := g.putOnSale("late", 1, 2, 10)
	p.lag()
	lost := g.sellTwo(e, 1)
	noError(t, p.standby.Promote(t.Context()),
		p.standby.Exec(t.Context(), "postgres", "UPDATE ledger.identity SET generation = generation + 1"),
		p.primary.Crash())
	wantEvidence(t, p.standby, 1, lost)
	testkit.Until(t, "the halt", func() bool { return g.nodes[0].LedgerHalt() != nil })
}

func TestEvidenceSurvivesATakeoverBeforeTheFailoverIsNoticed(t *testing.T) {
	t.Parallel()
	for name, sessionEnds := range map[string]bool{"fenced": false, "session ended": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newReplicaPair(t)
			g := newStableGang(t, p.dsn(), 1)
			e := g.putOnSale("overtaken", 1, 2, 10)
			p.lag()
			lost, n, part := g.sellTwo(e, 1), g.nodes[0], stock.PartitionOf(e.Number, 1)
			// The session of another node keeps the partition from being claimed and loaded again.
			noError(t, p.primary.Exec(t.Context(), "postgres", fmt.Sprintf(`WITH
				ended AS (UPDATE ledger.sess SET dead = true WHERE %t),
				other AS (INSERT INTO ledger.sess(node, api_addr, internal_addr, allots, format_level, expires_at)
					VALUES ('other', '', '', true, 2, 'infinity') RETURNING id)
				UPDATE ledger.part SET session = (SELECT id FROM other), epoch = epoch + 1 WHERE part = %d`,
				sessionEnds, part)))
			if !sessionEnds {
				n.Fenced(part, n.local[part].Load())
			}
			testkit.Until(t, "the loss of the partition", func() bool { return !n.Local(part) })
			noError(t, p.primary.Crash(), p.standby.Promote(t.Context()))
			wantEvidence(t, p.standby, 1, lost)
		})
	}
}

// The node that received some of the partitions is gone, so only their previous owner knows of their sales.
func TestEvidenceSurvivesAHandover(t *testing.T) {
	t.Parallel()
	const sections = 12
	p := newReplicaPair(t)
	g := newStableGang(t, p.dsn(), 1)
	e := g.putOnSale("handed-over", sections, 2, 10)
	p.lag()
	var lost []*stock.HoldView
	for segment := range stock.SegmentNo(sections) {
		lost = append(lost, g.sellTwo(e, segment+1))
	}
	newcomer := g.start("n1", freeport.Addr())
	g.settle(2)
	newcomer.kill()
	noError(t, p.primary.Crash(), p.standby.Promote(t.Context()))
	wantEvidence(t, p.standby, 1, lost...)
}

func TestHaltGauge(t *testing.T) {
	t.Parallel()
	registry := prometheus.NewRegistry()
	n, err := New((&gang{dsn: "unused"}).config("n0", "127.0.0.1:1", "127.0.0.1:2"), nil, registry)
	noError(t, err)
	for want, halt := range []*ledger.Halt{nil, {Reason: "test"}} {
		n.loss.halt.Store(halt)
		families, err := registry.Gather()
		noError(t, err)
		got := -1.0
		for _, f := range families {
			if f.GetName() == "stockd_ledger_halted" {
				got = f.GetMetric()[0].GetGauge().GetValue()
			}
		}
		if got != float64(want) {
			t.Errorf("stockd_ledger_halted is %v, want %d", got, want)
		}
	}
}
