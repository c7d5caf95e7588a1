package order_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/ledger"
	"ticketrush/ledger/pgdev"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/order"
)

// createUser creates a database user with only the given roles and returns its connection string.
func createUser(t *testing.T, d *pgdev.Database, roles ...string) string {
	t.Helper()
	name := "login_" + strings.ReplaceAll(uuid.NewString(), "-", "")
	for _, statement := range []string{"CREATE ROLE " + name + " LOGIN",
		"GRANT " + strings.Join(roles, ", ") + " TO " + name} {
		if err := d.Server.Exec(t.Context(), "postgres", statement); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() { _ = d.Server.Exec(context.WithoutCancel(t.Context()), "postgres", "DROP ROLE "+name) })
	return strings.Replace(d.DSN, "user=postgres", "user="+name, 1)
}

// The stock and checkout roles are sufficient for holds, payments, issuing, refunds, background work and erasure.
func TestNodeSellsWithItsRolesOnly(t *testing.T) {
	t.Parallel()
	d := ledgertest.Database(t)
	w := newWorldAt(t, 2, createUser(t, d, "ledger_stockd", "ledger_checkout"))
	o, p := w.sandboxOrder(2, time.Minute)
	w.submitPayPage(p, "success")
	w.notifyIssued(o.ID)
	checkTicketOperations(t, w)
	checkBoxOffice(t, w)
	declined, p := w.sandboxOrder(1, time.Minute)
	w.submitPayPage(p, "decline")
	w.awaitState(declined.ID, order.PendingPayment)
	back, _ := w.issuedOrder(2)
	w.refund(refundRequest(back))
	w.tidy(w.service)
	w.runUntilState(back, order.Refunded)
	w.setClockAndDrop(400*24*time.Hour, false)
	if err := w.service.Retain(t.Context()); err != nil {
		t.Errorf("retention: %v", err)
	}
	if _, err := w.ledger.Erase(t.Context(), o.ID, "ops", true, w.now()); err != nil {
		t.Errorf("erase: %v", err)
	}
	tickets, err := w.ledger.TicketsOfOrder(t.Context(), o.ID)
	if err != nil || len(tickets) == 0 {
		t.Fatalf("%v, %v", tickets, err)
	}
	if _, err := w.ledger.EraseTicket(t.Context(), tickets[0].ID, "ops", true, w.now()); err != nil {
		t.Errorf("erase a ticket: %v", err)
	}
	if made, err := w.service.MakeInvoices(t.Context()); err != nil || made == 0 {
		t.Errorf("make invoices: %d, %v", made, err)
	}
	w.setClockAndDrop(0, false)
	auditor, err := ledger.Open(t.Context(), createUser(t, d, "ledger_audit"), ledger.Options{AllowNoFsync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer auditor.Close()
	if r, err := reconcile.Run(t.Context(), auditor, reconcile.Options{}); err != nil || !r.OK {
		t.Errorf("reconcile: %+v, %v", r, err)
	}
	for _, statement := range []string{
		"UPDATE ledger.segments SET opened = opened + 1", "UPDATE ledger.seats SET label = 'x'",
		"UPDATE ledger.transfers SET amount = 1", "DELETE FROM ledger.transfers", "TRUNCATE ledger.sales",
		"UPDATE ledger.business_days SET closed_at = now()",
		"SELECT ledger.close_open_day('2026-01-01', '2026-01-01', now())", "INSERT INTO ledger.day_closings DEFAULT VALUES",
		"SELECT ledger.settlement_file('x', 'x', sha256(''), 1, 'x')", "CREATE TABLE ledger.mine ()",
		"ALTER TABLE ledger.transfers DISABLE TRIGGER ALL",
	} {
		if _, err := w.ledger.SQL().ExecContext(t.Context(), statement); err == nil ||
			!strings.Contains(err.Error(), "permission denied") && !strings.Contains(err.Error(), "must be owner") {
			t.Errorf("%s as a node's user: got %v, want a permission error", statement, err)
		}
	}
}

// checkTicketOperations checks that naming, transfers, check-ins and invoices need no further privileges.
func checkTicketOperations(t *testing.T, w *world) {
	t.Helper()
	w.setRules(ledger.TicketRules{Names: "optional", NameChanges: 1, Transfers: 1})
	id, tickets := w.orderWithTickets(1)
	named, _, err := w.service.NameTicket(t.Context(), nameRequest(tickets[0].ID, "Ada"))
	if err != nil {
		t.Fatalf("name a ticket: %v", err)
	}
	offer, _, err := w.service.OfferTicket(t.Context(), named.ID, uuid.New(), time.Now().Add(time.Hour))
	if err != nil {
		t.Fatalf("offer a ticket: %v", err)
	}
	theirs, _, err := w.service.AcceptOffer(t.Context(), offer.Code, "a_2", uuid.New())
	if err != nil {
		t.Fatalf("accept a ticket: %v", err)
	}
	if v, err := w.service.CheckIn(t.Context(), w.event.Number, theirs.ID, "north", uuid.New(),
		uuid.New()); err != nil || !v.Known || v.Again {
		t.Errorf("check in: %+v %v", v, err)
	}
	if err := w.ledger.InvoiceIssuerSet(t.Context(), "house", "The House"); err != nil {
		t.Errorf("set the invoice issuer: %v", err)
	}
	if list, err := w.service.Invoices(t.Context(), id); err != nil || len(list) != 1 {
		t.Errorf("make an invoice: %v %v", list, err)
	}
}
