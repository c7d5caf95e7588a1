package order_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/ledger/pgdev"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/order"
)

// Dumps a ledger with pg_dump during sales and restores it as docs/operate/backup.md describes. The copy must
// reconcile, contain the tickets and support new sales.
func TestBackupAndRestore(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	tickets := w.outsideTickets(w.populateLedger())
	dump := pgTool(t, nil, "pg_dump", "--format=plain", "--no-owner", "--no-privileges", "--dbname="+w.dsn)
	w.checkRestore(dump, tickets)
}

// A populated ledger of each released schema migrates to the newest schema, reconciles and supports new sales. `make
// freeze-schema` adds a dump of the current schema.
func TestReleasedSchemasMigrate(t *testing.T) {
	t.Parallel()
	const dir = "../../ledger/testdata/released"
	if to := os.Getenv("FREEZE_SCHEMA"); to != "" {
		w := newWorld(t)
		w.populateLedger()
		freeze(t, filepath.Join(dir, to+".sql.gz"), pgTool(t, nil, "pg_dump", "--format=plain", "--no-owner",
			"--no-privileges", "--dbname="+w.dsn))
	}
	dumps, _ := filepath.Glob(dir + "/*.sql.gz") // the only error is a bad pattern
	for _, path := range dumps {
		t.Run(filepath.Base(path), func(t *testing.T) {
			t.Parallel()
			file, err := os.Open(path)
			if err != nil {
				t.Fatal(err)
			}
			defer file.Close()
			plain, err := gzip.NewReader(file)
			if err != nil {
				t.Fatal(err)
			}
			dump, err := io.ReadAll(plain)
			if err != nil {
				t.Fatal(err)
			}
			(&world{t: t}).checkRestore(dump, nil)
		})
	}
}

// freeze saves a dump as test data, without the commands that only recent versions of psql support.
func freeze(t *testing.T, path string, dump []byte) {
	t.Helper()
	dump = regexp.MustCompile(`(?m)^\\(un)?restrict .*\n`).ReplaceAll(dump, nil)
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, err := z.Write(dump)
	//nolint:gosec // part of the sources
	if err = errors.Join(err, z.Close(), os.MkdirAll(filepath.Dir(path), 0o755)); err == nil {
		err = os.WriteFile(path, packed.Bytes(), 0o644) //nolint:gosec // likewise
	}
	if err != nil {
		t.Fatal(err)
	}
}

// populateLedger creates a mix of issued, declined, mispaid, held, paying and partly refunded orders, with invoices. It
// returns the issued tickets, except those of the partly refunded order.
func (w *world) populateLedger() []ledger.Ticket {
	w.t.Helper()
	tickets := append(w.issueTickets(2), w.issueTickets(1)...)
	declined, p := w.sandboxOrder(2, time.Minute)
	w.submitPayPage(p, "decline")
	w.awaitState(declined.ID, order.PendingPayment)
	o, late := w.sandboxOrder(1, time.Minute)
	w.applyEvent(paymentEvent("too much", order.PaymentCaptured, ledger.Payment{Provider: late.Provider,
		ProviderRef: late.ProviderRef,
		Amount:      late.Amount + 1, Currency: late.Currency}))
	w.newHold(1, 3, time.Minute)
	w.sandboxOrder(2, time.Minute)
	back, paid := w.sandboxOrder(3, time.Minute)
	w.submitPayPage(paid, "success")
	w.awaitState(back.ID, order.Issued)
	w.refund(refundRequest(back, back.Lines[0].Seat))
	w.awaitState(back.ID, order.Issued)
	if _, err := w.service.MakeInvoices(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
	if w.state(o.ID) != order.Paying {
		w.t.Fatalf("after a payment of the wrong amount the order is %s, want paying", w.state(o.ID))
	}
	return tickets
}

// checkRestore loads a dump into a new database, migrates and reconciles it, and sells from it.
func (w *world) checkRestore(dump []byte, tickets []reconcile.OutsideTicket) {
	t := w.t
	t.Helper()
	ctx := t.Context()
	dsn := testkit.EmptyDatabase(t).DSN
	pgTool(t, dump, "psql", "--quiet", "--no-psqlrc", "--set=ON_ERROR_STOP=1", "--single-transaction", "--dbname="+dsn)
	if _, err := ledger.Migrate(ctx, dsn); err != nil {
		t.Fatal(err)
	}
	db, err := ledger.Open(ctx, dsn, ledger.Options{AllowNoFsync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	check := &world{t: t, ledger: db}
	check.until("the old sessions have expired", func() bool {
		_, err := db.Restored(ctx, "ops", "a test of the backup")
		if err != nil && !errors.Is(err, ledger.ErrNodesRun) {
			t.Fatal(err)
		}
		return err == nil
	})
	check.mustReconcile()
	if outside, err := reconcile.Tickets(ctx, db, tickets); err != nil || len(outside.Breaks) > 0 {
		t.Errorf("issued tickets: %+v, %v", outside, err)
	}
	again := newWorldAt(t, 1, dsn)
	if n := len(again.issueTickets(2)); n != 2 {
		t.Errorf("the restored ledger sold %d tickets, want 2", n)
	}
	again.mustReconcile()
}

// pgTool runs a Postgres client program and returns its output.
func pgTool(t testing.TB, in []byte, name string, args ...string) []byte {
	t.Helper()
	path, err := pgdev.Tool(name)
	if err != nil {
		t.Fatal(err)
	}
	var out, errs bytes.Buffer
	c := exec.CommandContext(t.Context(), path, args...)
	c.Stdin, c.Stdout, c.Stderr = bytes.NewReader(in), &out, &errs
	if err := c.Run(); err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, &errs)
	}
	if text := strings.TrimSpace(errs.String()); text != "" {
		t.Log(fmt.Sprintf("stderr of %s: ", name) + text)
	}
	return out.Bytes()
}

// issueTickets pays a new order and returns its tickets.
func (w *world) issueTickets(quantity int32) []ledger.Ticket {
	w.t.Helper()
	o, p := w.sandboxOrder(quantity, time.Minute)
	w.submitPayPage(p, "success")
	w.awaitState(o.ID, order.Issued)
	tickets, err := w.ledger.TicketsOfOrder(w.t.Context(), o.ID)
	if err != nil || len(tickets) != int(quantity) {
		w.t.Fatalf("%d tickets, %v", len(tickets), err)
	}
	return tickets
}

// outsideTickets converts tickets to the data that their codes contain.
func (w *world) outsideTickets(tickets []ledger.Ticket) (list []reconcile.OutsideTicket) {
	w.t.Helper()
	for _, ticket := range tickets {
		code, err := w.service.TicketKeys().Parse(ticket.Code)
		if err != nil {
			w.t.Fatal(err)
		}
		list = append(list, reconcile.OutsideTicket{Where: "line 1", Ticket: code.Ticket, Event: code.Event, Seat: code.Seat})
	}
	return list
}
