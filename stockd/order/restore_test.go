//go:build fault

package order_test

import (
	"context"
	"database/sql"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/ledger/pgdev"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment/sandbox"
	"ticketrush/stockd/stock"
)

// After a restore to a time before a ticket was issued, reconcile reports the ticket, and the nodes' new epochs exceed
// those that the edges have cached.
func TestPointInTimeRestore(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	dir, archive := postgresDir(t), postgresDir(t)
	first, second := filepath.Join(dir, "a"), filepath.Join(dir, "b")
	server := startPostgres(t, pgdev.Options{Dir: first, Archive: archive})
	if err := server.Copy(ctx, second, true); err == nil || !strings.Contains(err.Error(), "stop it first") {
		t.Errorf("a running cluster was copied: %v", err)
	}
	if err := server.Stop(); err != nil {
		t.Fatal(err)
	}
	if err := server.Copy(ctx, second, true); err != nil {
		t.Fatal(err)
	}
	server = startPostgres(t, pgdev.Options{Dir: first, Archive: archive})
	if _, err := ledger.Migrate(ctx, server.DSN("postgres")); err != nil {
		t.Fatal(err)
	}

	w := newWorldAt(t, 1, server.DSN("postgres"))
	kept := w.outsideTickets(w.issueTickets(2))
	at, identity, err := w.ledger.Clock(ctx)
	if err != nil {
		t.Fatal(err)
	}
	lost := w.outsideTickets(w.issueTickets(1))
	if _, err := w.ledger.Restored(ctx, "ops", "too soon"); err == nil || !strings.Contains(err.Error(), "n1") {
		t.Errorf("with a node running: %v", err)
	}
	before := w.lastEpoch()
	if err := server.Exec(ctx, "postgres", "SELECT pg_switch_wal()"); err != nil {
		t.Fatal(err)
	}
	if err := server.Stop(); err != nil {
		t.Fatal(err)
	}

	server = startPostgres(t, pgdev.Options{Dir: second, RestoreFrom: archive, RestoreTo: at})
	var db *ledger.DB
	w.until("the restore is complete", func() bool {
		db, err = ledger.Open(ctx, server.DSN("postgres"), ledger.Options{AllowNoFsync: true})
		return err == nil
	})
	defer db.Close()
	if _, is, err := db.Clock(ctx); err != nil || is == identity {
		t.Errorf("the restored server has the same identity %s; error %v", is, err)
	}
	check, err := reconcile.Tickets(ctx, db, append(kept, lost...))
	if err != nil || len(check.Breaks) != 1 || check.Rows != 3 || !strings.Contains(check.Breaks[0].Text, "is free") ||
		!strings.Contains(check.Breaks[0].Row, lost[0].Ticket.String()) {
		t.Errorf("%+v, %v", check, err)
	}
	w.until("the old sessions have expired", func() bool {
		parts, err := db.Restored(ctx, "ops", "to "+at.String())
		return err == nil && parts == stock.Partitions
	})
	w.wantHigherEpoch(server.DSN("postgres"), before)
	if r, err := reconcile.Run(ctx, db, reconcile.Options{}); err != nil || !r.OK {
		t.Errorf("%+v, %v", r, err)
	}
}

// Takes a backup with pg_basebackup during sales and then kills the server. A restore to the end of the WAL archive
// loses nothing. After a restore to an earlier time, reconcile reports each lost ticket with the state of its seat.
// Both copies support new sales.
func TestBaseBackup(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	dir, archive := postgresDir(t), postgresDir(t)
	server := startPostgres(t, pgdev.Options{Dir: filepath.Join(dir, "a"), Archive: archive})
	if _, err := ledger.Migrate(ctx, server.DSN("postgres")); err != nil {
		t.Fatal(err)
	}
	w := newWorldAt(t, 1, server.DSN("postgres"))
	kept := w.outsideTickets(w.populateLedger())
	for _, to := range []string{"whole", "earlier"} {
		kept = append(kept, w.soldDuring(func() error { return server.Backup(ctx, filepath.Join(dir, to)) })...)
	}
	kept = append(kept, w.outsideTickets(w.issueTickets(1))...) // after the backups, so it is only in the WAL archive

	held := w.openOrder(1, time.Hour)
	paying, paid := w.sandboxOrder(1, time.Hour)
	at, _, err := w.ledger.Clock(ctx)
	if err != nil {
		t.Fatal(err)
	}
	lost := w.outsideTickets(w.issueTickets(1))
	later, _, err := w.service.StartPayment(ctx, held.ID, uuid.New(), sandbox.Name, "/tickets")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range []ledger.Payment{later, paid} {
		w.submitPayPage(p, "success")
		w.awaitState(p.OrderID, order.Issued)
		tickets, err := w.ledger.TicketsOfOrder(ctx, p.OrderID)
		if err != nil {
			t.Fatal(err)
		}
		lost = append(lost, w.outsideTickets(tickets)...)
	}
	before := w.lastEpoch()
	if err := server.Exec(ctx, "postgres", "SELECT pg_switch_wal()"); err != nil {
		t.Fatal(err)
	}
	w.until("all WAL segments are archived", func() bool { return w.archived(server) })
	if err := server.Kill(); err != nil { // its data directory is not used again
		t.Fatal(err)
	}

	whole := w.checkRestoredCopy(pgdev.Options{Dir: filepath.Join(dir, "whole"), RestoreFrom: archive},
		append(kept, lost...), before)
	if len(whole) != 0 {
		t.Errorf("restored to the end of the archive: %v", whole)
	}
	earlier := w.checkRestoredCopy(pgdev.Options{Dir: filepath.Join(dir, "earlier"), RestoreFrom: archive, RestoreTo: at},
		append(kept, lost...), before)
	for i, want := range []string{"is free: take it off sale for the holder of the ticket",
		"is held by hold " + held.Hold.String(), "is being paid for by order " + paying.ID.String()} {
		if len(earlier) != len(lost) || !strings.Contains(earlier[i].Row, lost[i].Ticket.String()) ||
			!strings.Contains(earlier[i].Text, want) {
			t.Fatalf("restored to an earlier time: %v, want %q of ticket %s", earlier, want, lost[i].Ticket)
		}
	}
}

// soldDuring sells up to 100 tickets, one at a time, while do runs.
func (w *world) soldDuring(do func() error) (list []reconcile.OutsideTicket) {
	w.t.Helper()
	done := make(chan error, 1)
	go func() { done <- do() }()
	for len(list) < 100 {
		list = append(list, w.outsideTickets(w.issueTickets(1))...)
		select {
		case err := <-done:
			if err != nil {
				w.t.Fatal(err)
			}
			return list
		default:
		}
	}
	if err := <-done; err != nil {
		w.t.Fatal(err)
	}
	return list
}

// archived reports whether all WAL segments before the current one have been archived.
func (w *world) archived(server *pgdev.Server) bool {
	db, err := sql.Open("postgres", server.DSN("postgres"))
	if err != nil {
		w.t.Fatal(err)
	}
	defer db.Close()
	var all bool
	if err := db.QueryRowContext(w.t.Context(),
		"SELECT coalesce(last_archived_wal >= pg_walfile_name(pg_switch_wal()), false) FROM pg_stat_archiver").Scan(
		&all); err != nil {
		w.t.Fatal(err)
	}
	return all
}

// checkRestoredCopy starts a restored copy, checks the given tickets against it, marks it as restored, reconciles it
// and sells from it. It returns the discrepancies for the tickets.
func (w *world) checkRestoredCopy(options pgdev.Options, tickets []reconcile.OutsideTicket,
	epoch int64) []reconcile.Break {
	t, ctx := w.t.(*testing.T), w.t.Context()
	t.Helper()
	server := startPostgres(t, options)
	dsn := server.DSN("postgres")
	var db *ledger.DB
	w.until("the restore is complete", func() (ok bool) {
		var err error
		db, err = ledger.Open(ctx, dsn, ledger.Options{AllowNoFsync: true})
		return err == nil
	})
	defer db.Close()
	check, err := reconcile.Tickets(ctx, db, tickets)
	if err != nil || check.Rows != int64(len(tickets)) {
		t.Fatalf("%+v, %v", check, err)
	}
	w.until("the old sessions have expired", func() bool {
		parts, err := db.Restored(ctx, "ops", "a base backup")
		return err == nil && parts == stock.Partitions
	})
	back := &world{t: t, ledger: db, event: w.event}
	back.mustReconcile()
	back.wantHigherEpoch(dsn, epoch)
	again := newWorldAt(t, 1, dsn)
	if n := len(again.issueTickets(2)); n != 2 {
		t.Errorf("the restored ledger sold %d tickets, want 2", n)
	}
	again.mustReconcile()
	return check.Breaks
}

// lastEpoch restarts the node several times to raise the partition's epoch beyond that in the backup. It stops the
// service and the node, and returns the last epoch.
func (w *world) lastEpoch() int64 {
	w.t.Helper()
	w.service.Stop()
	for range 3 {
		if err := w.node.Stop(w.t.Context()); err != nil {
			w.t.Fatal(err)
		}
		w.runNode(w.dsn)
		w.until("the node is ready", func() bool { return len(w.node.Ready()) == 0 })
	}
	last, _ := w.node.Owner(stock.PartitionOf(w.event.Number, 1))
	if err := w.node.Stop(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
	return last.Epoch
}

// postgresDir returns a directory that the Postgres process can write to, with a path short enough for sockets.
func postgresDir(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "restore") //nolint:usetesting // the path of t.TempDir is too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	if err := os.Chmod(dir, 0o777); err != nil { //nolint:gosec // another user's server writes there
		t.Fatal(err)
	}
	return dir
}

func startPostgres(t *testing.T, options pgdev.Options) *pgdev.Server {
	t.Helper()
	return testkit.StartPostgres(t, options)
}

// wantHigherEpoch starts a node on a restored ledger and checks that its epoch exceeds before, so that its routes win.
func (w *world) wantHigherEpoch(dsn string, before int64) {
	w.t.Helper()
	n := startLoneNode(w.t, dsn)
	defer func() { _ = n.Stop(context.WithoutCancel(w.t.Context())) }()
	w.until("the node is ready", func() bool { return len(n.Ready()) == 0 })
	if now, _ := n.Owner(stock.PartitionOf(w.event.Number, 1)); now.Epoch <= before {
		w.t.Errorf("partition epoch = %d, want more than %d", now.Epoch, before)
	}
}

func TestNodeRestoresLostCheckIns(t *testing.T) {
	t.Parallel()
	server := testkit.StartPostgres(t, pgdev.Options{})
	if _, err := ledger.Migrate(t.Context(), server.DSN("postgres")); err != nil {
		t.Fatal(err)
	}
	w := newWorldAt(t, 1, server.DSN("postgres"))
	_, tickets := w.orderWithTickets(3)
	node, otherNode := w.service, w.newService()
	for _, ticket := range tickets {
		w.checkIn(node, ticket.ID, "north")
	}
	worker := node.AdmissionsWorker()
	work := func() {
		w.until("the ledger is reachable", func() bool { return worker(t.Context()) == nil })
	}
	work()

	// The ledger loses all check-ins, and the last ticket too.
	w.tamper(loseScans + "CREATE TABLE lost AS SELECT * FROM ledger.tickets WHERE id = '" +
		tickets[2].ID.String() + "'; DELETE FROM ledger.tickets WHERE id IN (SELECT id FROM lost)")
	wantRepeat := func(when string, s *order.Service, ticket uuid.UUID) {
		t.Helper()
		var v ledger.CheckinVerdict
		w.until("the ledger is reachable", func() bool {
			var err error
			v, err = s.CheckIn(t.Context(), w.event.Number, ticket, "south", uuid.New(), uuid.New())
			return err == nil
		})
		if !v.Again || v.First.Gate != "north" {
			t.Errorf("%s: %+v", when, v)
		}
	}
	wantRepeat("at the same node", node, tickets[0].ID)
	if err := server.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	work()
	wantRepeat("at another node", otherNode, tickets[1].ID)
	w.tamper("INSERT INTO ledger.tickets SELECT * FROM lost")
	work()
	wantRepeat("after the ticket was issued again", otherNode, tickets[2].ID)
}
