package ledger_test

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/ledger/pgdev"
	"ticketrush/ledger/reconcile"
)

// loginAs opens the ledger as a database user that has only the given role.
func loginAs(t testing.TB, d *pgdev.Database, role string) *ledger.DB {
	t.Helper()
	name := "login_" + strings.ReplaceAll(uuid.NewString(), "-", "")
	for _, statement := range []string{"CREATE ROLE " + name + " LOGIN", "GRANT " + role + " TO " + name} {
		if err := d.Server.Exec(t.Context(), "postgres", statement); err != nil {
			t.Fatal(err)
		}
	}
	db, err := ledger.Open(t.Context(), strings.Replace(d.DSN, "user=postgres", "user="+name, 1),
		ledger.Options{AllowNoFsync: true, Handover: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = errors.Join(db.Close(), d.Server.Exec(context.Background(), "postgres", "DROP ROLE "+name))
	})
	return db
}

// wantDenied checks that each statement fails with "permission denied".
func wantDenied(t *testing.T, db *ledger.DB, role string, statements ...string) {
	t.Helper()
	for _, s := range statements {
		if _, err := db.SQL().ExecContext(t.Context(), s); err == nil || !strings.Contains(err.Error(), "permission denied") {
			t.Errorf("%s may %s: %v", role, s, err)
		}
	}
}

// deniedToAll lists statements that no role may run.
var deniedToAll = []string{
	"UPDATE ledger.transfers SET amount = 1", "DELETE FROM ledger.transfers", "TRUNCATE ledger.transfers",
	"UPDATE ledger.order_events SET reason = 'x'",
	"DELETE FROM ledger.seat_movements", "UPDATE ledger.flush_batches SET meta = NULL",
	"UPDATE ledger.day_closings SET breaks = 0", "DELETE FROM ledger.merkle_hashes",
	"UPDATE ledger.settlement_lines SET gross = 1", "UPDATE ledger.business_days SET closed_at = now()",
	"CREATE TABLE ledger.mine ()", "SELECT hash FROM ledger.api_keys",
}

// deniedToReaders lists statements with which a reading role could copy tickets or predict a draw.
var deniedToReaders = []string{
	"SELECT code FROM ledger.tickets", "SELECT * FROM ledger.tickets", "SELECT body FROM ledger.room_batches",
	"SELECT body FROM ledger.room_snapshots", "SELECT * FROM ledger.ticket_holders", "SELECT name FROM ledger.guests",
}

func TestAccountingRoles(t *testing.T) {
	t.Parallel()
	d := database(t)
	c := newCloserAt(t, d.DSN)
	c.sale(2, 130)
	c.orphan("KWD", 900, 3, true)
	if _, err := c.db.InvoicesDue(t.Context(), true, c.now); err != nil {
		t.Fatal(err)
	}

	db := loginAs(t, d, "ledger_finance")
	if err := finance.New(db).SetDayEnd(t.Context(), finance.DayEnd{At: "00:00", Zone: "UTC", By: "finance"}); err != nil {
		t.Errorf("finance sets when days end: %v", err)
	}
	if _, err := finance.New(db).ImportSettlement(t.Context(), fileOf("june.csv", plain.file(c.lines))); err != nil {
		t.Errorf("finance imports: %v", err)
	}
	if _, err := finance.New(db).WithdrawSettlement(t.Context(), "june.csv", "a test", "finance"); err != nil {
		t.Errorf("finance withdraws: %v", err)
	}
	if _, err := finance.New(db).ImportSettlement(t.Context(), fileOf("june.csv", plain.file(c.lines))); err != nil {
		t.Errorf("finance imports again: %v", err)
	}
	if list, err := finance.New(db).RefundsElsewhere(t.Context()); err != nil || len(list) != 0 {
		t.Errorf("finance lists refunds made at the provider: %v, %v", list, err)
	}
	if _, err := db.SQL().ExecContext(t.Context(),
		"SELECT ledger.refund_assign('x', 'x', gen_random_uuid(), '{}', 'x', 'x', now()), ledger.refund_settled('x', 'x', "+
			"'x', now()), ledger.refund_assign_unpaid('x', 'x', gen_random_uuid(), 'x', 'x', now())"); err != nil {
		t.Errorf("finance assigns refunds: %v", err)
	}
	if _, err := db.SQL().ExecContext(t.Context(), "SELECT ledger.refund_pay(gen_random_uuid(), 'x', 'x', '', NULL, "+
		"now()), (SELECT sum(ledger.refund_due(id)) FROM ledger.v_refunds_unpaid)"); err != nil {
		t.Errorf("finance records refunds as paid: %v", err)
	}
	// These calls get past the privilege check, and fail only because the event is on sale and nothing is owed.
	if _, err := db.EventRecognise(t.Context(), 1, c.clock); !errors.Is(err, ledger.ErrEventNotBegun) &&
		!errors.Is(err, ledger.ErrEventOnSale) {
		t.Errorf("finance recognises: %v", err)
	}
	if _, err := db.PayoutRecord(t.Context(), ledger.Payout{Organiser: "x", Currency: "EUR", Amount: 1, Reference: "x"},
		c.clock); !errors.Is(err, ledger.ErrPayoutTooMuch) {
		t.Errorf("finance pays out: %v", err)
	}
	if _, err := db.SQL().ExecContext(t.Context(), `SELECT ledger.desk_deposit(gen_random_uuid(), 'cash', 'EUR', 1, 'x',
		'{}', now()), ledger.desk_invoice_pay(gen_random_uuid(), gen_random_uuid(), 'EUR', 1, 'x', '{}', now()),
		ledger.desk_entry_reverse(gen_random_uuid(), gen_random_uuid(), '{}', now())`); err != nil {
		t.Errorf("finance records till entries: %v", err)
	}
	wantDenied(t, db, "finance", slices.Concat(deniedToAll, deniedToReaders)...)
	wantDenied(t, db, "finance", "INSERT INTO ledger.settlement_lines DEFAULT VALUES",
		"INSERT INTO ledger.transfers DEFAULT VALUES", "SELECT ledger.close_open_day('2026-01-01', '2026-01-01', now())",
		"INSERT INTO ledger.day_closings DEFAULT VALUES", "UPDATE ledger.orders SET state = 4",
		"UPDATE ledger.seats SET state = 0")

	db = loginAs(t, d, "ledger_closer")
	desk := finance.New(db)
	today := c.clock.UTC().Truncate(24 * time.Hour)
	done, report, err := desk.Close(t.Context(), finance.CloseOptions{Day: today, Key: c.key, By: "closer", Now: c.clock})
	if err != nil || len(done) != 1 {
		t.Fatalf("closer closes: %+v, %v", report, err)
	}
	if _, err := desk.Publish(t.Context(), c.file); err != nil {
		t.Errorf("closer publishes: %v", err)
	}
	wantDenied(t, db, "closer", slices.Concat(deniedToAll, deniedToReaders)...)
	wantDenied(t, db, "closer", "INSERT INTO ledger.transfers DEFAULT VALUES",
		"INSERT INTO ledger.business_days DEFAULT VALUES", "SELECT ledger.settlement_file('x', 'x', sha256(''), 1, 'x')",
		"UPDATE ledger.orders SET state = 4", "UPDATE ledger.seats SET state = 0")

	db = loginAs(t, d, "ledger_audit")
	desk = finance.New(db)
	if r, err := reconcile.Run(t.Context(), db, reconcile.Options{}); err != nil || !r.OK {
		t.Errorf("audit reconciles: %v, %v", r, err)
	}
	for _, kind := range finance.ExportKinds() {
		if n, err := desk.Export(t.Context(), finance.ExportOptions{Kind: kind, Format: "csv"}, io.Discard); err != nil ||
			n == 0 {
			t.Errorf("audit exports %s: %d rows, %v", kind, n, err)
		}
	}
	if p, err := desk.Prove(t.Context(), 1); err != nil || p.Checkpoint != done[0].Checkpoint {
		t.Errorf("audit proves: %v", err)
	}
	if n, err := desk.CheckPublished(t.Context(), c.published(), c.public); err != nil || n != 1 {
		t.Errorf("audit compares with what was published: %v", err)
	}
	for _, view := range []string{"v_stock", "v_trial_balance", "v_order_money", "v_seat_order_breaks",
		"v_settlement_breaks", "v_clearing", "v_clearing_accounts"} {
		if _, err := db.SQL().ExecContext(t.Context(), "SELECT * FROM ledger."+view); err != nil {
			t.Errorf("audit reads %s: %v", view, err)
		}
	}
	wantDenied(t, db, "audit", slices.Concat(deniedToAll, deniedToReaders)...)
	wantDenied(t, db, "audit", "SELECT ledger.settlement_withdraw(1, 'x', 'x')",
		"SELECT ledger.refund_pay(gen_random_uuid(), 'x', 'x', '', NULL, now())",
		"SELECT ledger.refund_assign_unpaid('x', 'x', gen_random_uuid(), 'x', 'x', now())",
		"SELECT ledger.refund_assign('x', 'x', gen_random_uuid(), '{}', 'x', 'x', now())",
		"INSERT INTO ledger.settlement_withdrawals DEFAULT VALUES")
	wantDenied(t, db, "audit", "SELECT ledger.desk_deposit(NULL, 'cash', 'EUR', 1, 'x', '{}', now())",
		"SELECT ledger.desk_invoice_pay(NULL, NULL, 'EUR', 1, 'x', '{}', now())",
		"SELECT ledger.desk_entry_reverse(NULL, NULL, '{}', now())")
	wantDenied(t, db, "audit", "INSERT INTO ledger.business_day_ends DEFAULT VALUES",
		"SELECT ledger.business_day_set('2026-01-01', 'UTC', '04:00', 'x')")
	wantDenied(t, db, "audit", "INSERT INTO ledger.day_closings DEFAULT VALUES",
		"SELECT ledger.close_open_day('2026-01-01', '2026-01-01', now())",
		"SELECT ledger.settlement_file('x', 'x', sha256(''), 1, 'x')",
		"INSERT INTO ledger.transfers DEFAULT VALUES", "SELECT body FROM ledger.payment_event_bodies")

	wantDenied(t, loginAs(t, d, "ledger_stockd"), "stockd", slices.Concat(deniedToAll[:len(deniedToAll)-1],
		[]string{"SELECT * FROM ledger.transfers", "SELECT * FROM ledger.payments",
			"INSERT INTO ledger.transfers DEFAULT VALUES",
			"UPDATE ledger.segments SET opened = 1", "UPDATE ledger.seats SET label = 'x'",
			"INSERT INTO ledger.tickets DEFAULT VALUES", "DELETE FROM ledger.seats",
			"UPDATE ledger.price_tiers SET face = 0"})...)
	wantDenied(t, loginAs(t, d, "ledger_checkout"), "checkout", slices.Concat(deniedToAll,
		[]string{"UPDATE ledger.seats SET state = 0", "UPDATE ledger.segments SET sold = 0",
			"UPDATE ledger.part SET epoch = 0", "INSERT INTO ledger.sales DEFAULT VALUES",
			"INSERT INTO ledger.seat_movements DEFAULT VALUES", "DELETE FROM ledger.orders",
			"UPDATE ledger.orders SET total = 0",
			"INSERT INTO ledger.business_days DEFAULT VALUES", "DELETE FROM ledger.payments",
			"SELECT ledger.close_open_day('2026-01-01', '2026-01-01', now())",
			"SELECT ledger.settlement_file('x', 'x', sha256(''), 1, 'x')",
			"SELECT ledger.event_recognise(1, now())",
			"SELECT ledger.payout_record(gen_random_uuid(), 'x', 'EUR', 1, 'x', 'x', now())",
			"INSERT INTO ledger.payouts DEFAULT VALUES"})...)

	node := loginAs(t, d, "ledger_stockd, ledger_checkout")
	if _, err := node.EventPostpone(t.Context(), 1, ledger.EventTimes{StartsAt: c.clock.Add(1000 * time.Hour),
		RefundsUntil: c.clock}); err != nil {
		t.Errorf("a node postpones: %v", err)
	}
	mass := uuid.New()
	if _, err := node.EventCancel(t.Context(), 1, mass, "rain", "ops", c.clock); err != nil {
		t.Errorf("a node cancels: %v", err)
	}
	if last, err := node.MassRefundStep(t.Context(), mass, uuid.Nil, 10, c.clock); err != nil || last == uuid.Nil {
		t.Errorf("a node refunds those of a cancelled event: %v, %v", last, err)
	}
}

// Each accounting view returns the expected figures for a sample trade.
func TestAccountingViews(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	c.sale(2, 0)
	c.late(1, 0)
	for query, want := range map[string]int{
		"SELECT sold FROM ledger.v_stock WHERE event = 'concert' AND segment = 1":                        2,
		"SELECT count(*) FROM ledger.v_stock WHERE capacity <> available + held + paying + sold":         0,
		"SELECT balance FROM ledger.v_trial_balance WHERE account = '1100:sandbox' AND currency = 'EUR'": 10600,
		"SELECT sum(balance) FROM ledger.v_trial_balance":                                                0,
		"SELECT count(*) FROM ledger.v_order_money WHERE verdict = 'ok'":                                 2,
		"SELECT count(*) FROM ledger.v_order_money WHERE verdict <> 'ok'":                                0,
		"SELECT refunded FROM ledger.v_order_money WHERE state = 'refunded'":                             5300,
		"SELECT count(*) FROM ledger.v_seat_order_breaks":                                                0,
		"SELECT count(*) FROM ledger.v_settlement_breaks WHERE verdict = 'in_transit'":                   2,
		"SELECT count(*) FROM pg_class WHERE relkind = 'v' AND relnamespace = 'ledger'::regnamespace AND " +
			"obj_description(oid) IS NULL": 0,
	} {
		if got := c.queryInt(query); got != want {
			t.Errorf("%s: %d, want %d", query, got, want)
		}
	}
	c.exec("UPDATE ledger.sales SET ended_seq = sold_seq + 1 WHERE seat = $1", seatID(0))
	if got := c.queryInt("SELECT count(DISTINCT problem) FROM ledger.v_seat_order_breaks WHERE seat = $1",
		seatID(0)); got != 2 {
		t.Errorf("a sale that was ended by hand is %d problems, want 2", got)
	}
}

// rights lists each role's privileges on each table and view: R read, I insert, U update, D delete, in lower case if
// limited to some columns. TestAccountingRoles covers SECURITY DEFINER functions.
const rights = `
table                  stockd   checkout finance  closer   audit
account_day_balances   ----     R---     R---     RI--     R---
accounts               ----     RI--     R---     R---     R---
allocations            RIu-     R---     R---     R---     R---
api_keys               RIu-     ----     ----     ----     ----
area_allocations       RIu-     R---     R---     R---     R---
audit_log              RI--     RI--     R---     R---     R---
billing                ----     RIu-     ----     ----     ----
business_day_ends      R---     R---     R---     R---     R---
business_days          ----     R-u-     R---     R---     R---
catalog_version        R-U-     R---     R---     R---     R---
charts                 RIu-     R---     R---     R---     R---
checkins               ----     RI--     R---     R---     R---
code_batches           RI--     R---     R---     R---     R---
codes                  RIu-     ----     ----     ----     ----
contacts               ----     RIu-     ----     ----     ----
day_closing_parts      ----     R---     R---     RI--     R---
day_closings           ----     R---     R---     RI--     R---
deferred_payment_events ----     RI-D     R---     R---     R---
desk_deposits          ----     R---     R---     R---     R---
desk_invoice_payments  ----     R---     R---     R---     R---
desk_payments          ----     RI--     R---     R---     R---
disputes               ----     RIU-     R---     R---     R---
door_links             RIu-     ----     ----     ----     ----
door_scans             ----     RI--     R---     R---     R---
door_undos             ----     RI--     R---     R---     R---
event_changes          RI--     R---     R---     R---     R---
event_pictures         RIu-     R---     R---     R---     R---
events                 RIu-     R-u-     R---     R---     R---
feed                   ----     RI-D     R---     R---     R---
feed_retries           ----     RIUD     R---     R---     R---
feed_sold_out          ----     RI-D     R---     R---     R---
feed_staged            -I--     RI-D     R---     R---     R---
feed_state             R---     R-U-     R---     R---     R---
feed_webhooks          ----     RIUD     R---     R---     R---
flush_batches          RI--     R---     R---     R---     R---
flush_conflicts        RI--     R---     R---     R---     R---
former_terms           R---     R---     R---     R---     R---
function_sets          ----     ----     ----     ----     R---
grants                 RIu-     R---     R---     R---     R---
guests                 ----     RIu-     ----     ----     ----
holds                  RIU-     R-u-     R---     R---     R---
idempotency            RIUD     ----     R---     R---     R---
identity               R-u-     R---     R---     R---     R---
invoice_series         ----     RIu-     R---     R---     R---
invoices               ----     RI--     R---     R---     R---
key_origins            R---     RI--     R---     R---     R---
late_payments          ----     RIU-     R---     R---     R---
limits_key             RIU-     ----     ----     ----     R---
loss_evidence          RIu-     R---     R---     R---     R---
loss_reports           RI--     R---     R---     R---     R---
mail_notices           ----     RIu-     ----     ----     ----
mail_switch            ----     R-u-     ----     ----     ----
mails                  ----     RIUD     ----     ----     ----
mass_refunds           ----     RIU-     R---     R---     R---
merkle_hashes          ----     R---     R---     RI--     R---
move_steps             RI--     R---     R---     R---     R---
moves                  RIu-     R---     R---     R---     R---
order_events           RI--     RI--     R---     R---     R---
order_lines            RI--     R-u-     R---     R---     R---
order_states           R---     R---     R---     R---     R---
order_transitions      R---     R---     R---     R---     R---
orders                 RIu-     R-u-     r---     r---     r---
outbox                 ----     RIUD     R---     R---     R---
part                   R-u-     R---     R---     R---     R---
part_epochs            RI--     R---     R---     R---     R---
payment_event_bodies   ----     RIuD     ----     ----     ----
payment_event_results  ----     RI--     R---     R---     R---
payment_events         ----     RI--     R---     R---     R---
payment_names          ----     RI--     R---     R---     R---
payments               ----     RIU-     R---     R---     R---
payouts                ----     R---     R---     R---     R---
price_tiers            RI--     R---     R---     R---     R---
quarantine             R-u-     R---     R---     R---     R---
quota                  RIu-     R---     R---     R---     R---
refund_assignments     ----     R---     R---     R---     R---
refunds                ----     RIU-     R---     R---     R---
room_access            RIU-     R---     R---     R---     R---
room_batches           RI-D     ----     r---     r---     r---
room_lobby             RI--     R---     R---     R---     R---
room_log               RI--     R---     R---     R---     R---
room_snapshots         RIU-     ----     r---     r---     r---
rooms                  RIU-     R---     R---     R---     R---
sales                  RIu-     R---     R---     R---     R---
sandbox_payments       ----     RIU-     R---     R---     R---
sandbox_refunds        ----     RIU-     R---     R---     R---
seller_logos           RI--     R---     R---     R---     R---
sellers                RI--     R---     R---     R---     R---
seat_movements         RI--     R---     R---     R---     R---
seats                  RIu-     R---     R---     R---     R---
sections               RI--     R---     R---     R---     R---
segments               RIu-     R---     R---     R---     R---
sess                   RIU-     R---     R---     R---     R---
settlement_ended       ----     R---     R---     R---     R---
settlement_entries     ----     R---     R---     R---     R---
settlement_files       ----     R---     R---     R---     R---
settlement_lines       ----     R---     R---     R---     R---
settlement_repeats     ----     R---     R---     R---     R---
settlement_withdrawals ----     R---     R---     R---     R---
staff_sessions         RI-D     ----     ----     ----     ----
ticket_holders         ----     RIU-     ----     ----     ----
ticket_offers          ----     RIU-     R---     R---     R---
ticket_rules           ----     RIU-     R---     R---     R---
ticket_transfers       ----     RI--     R---     R---     R---
tickets                ----     RIu-     r---     r---     r---
transfers              ----     RI--     R---     R---     R---
v_accounts             ----     R---     R---     R---     R---
v_clearing             ----     R---     R---     R---     R---
v_clearing_accounts    ----     R---     R---     R---     R---
v_door_scans           ----     R---     R---     R---     R---
v_invoice_breaks       ----     R---     R---     R---     R---
v_invoice_sales        ----     R---     R---     R---     R---
v_line_taxes           R---     R---     R---     R---     R---
v_listed_units         R---     R---     R---     R---     R---
v_order_money          ----     R---     R---     R---     R---
v_orders               ----     R---     R---     R---     R---
v_organisers           ----     R---     R---     R---     R---
v_postings             ----     R---     R---     R---     R---
v_refunds_elsewhere    ----     R---     R---     R---     R---
v_refunds_unpaid       ----     R---     R---     R---     R---
v_sales_postings       ----     R---     R---     R---     R---
v_seat_by_id           R---     R---     R---     R---     R---
v_seat_order_breaks    ----     R---     R---     R---     R---
v_seats                R---     R---     R---     R---     R---
v_settlement_awaited   ----     R---     R---     R---     R---
v_settlement_breaks    ----     R---     R---     R---     R---
v_stock                ----     R---     R---     R---     R---
v_ticket_lines         ----     R---     R---     R---     R---
v_till_entries         ----     R---     R---     R---     R---
v_trial_balance        ----     R---     R---     R---     R---
waitlist               RIUD     R---     R---     R---     R---
write_offs             R---     RI--     R---     R---     R---
`

// TestRightsOnTables compares rights with the actual privileges. Every new table must be listed there.
func TestRightsOnTables(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	want := map[string]string{}
	lines := strings.Split(strings.TrimSpace(rights), "\n")
	for _, line := range lines[1:] {
		table, _, _ := strings.Cut(line, " ")
		want[table] = strings.Join(strings.Fields(line), " ")
	}
	rows, err := b.db.SQL().QueryContext(t.Context(), `
		SELECT c.relname, c.relname || ' ' || string_agg(p.rights, ' ' ORDER BY array_position($1::text[], r.role))
		  FROM pg_class c CROSS JOIN unnest($1::text[]) r(role) CROSS JOIN LATERAL (
		       SELECT string_agg(CASE WHEN has_table_privilege('ledger_' || r.role, c.oid, x.name) THEN x.letter
		                              WHEN x.name = 'DELETE' THEN '-'
		                              WHEN has_any_column_privilege('ledger_' || r.role, c.oid, x.name) THEN lower(x.letter)
		                              ELSE '-' END, '' ORDER BY x.n) AS rights
		         FROM (VALUES (1, 'R', 'SELECT'), (2, 'I', 'INSERT'), (3, 'U', 'UPDATE'), (4, 'D', 'DELETE')) x(n, letter,
		         	name)) p
		 WHERE c.relnamespace = 'ledger'::regnamespace AND c.relkind NOT IN ('i', 'I', 'S') AND NOT c.relispartition
		 GROUP BY 1 ORDER BY 1`,
		"{"+strings.Join(strings.Fields(lines[0])[1:], ",")+"}")
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	for rows.Next() {
		var table, has string
		if err := rows.Scan(&table, &has); err != nil {
			t.Fatal(err)
		}
		if want[table] == "" {
			t.Errorf("rights lacks %s: who may do what with it? Now it is %q", table, has)
		} else if want[table] != has {
			t.Errorf("the ledger grants %q, want %q", has, want[table])
		}
		delete(want, table)
	}
	if err := rows.Err(); err != nil {
		t.Fatal(err)
	}
	for table := range want {
		t.Errorf("rights has %s, which is no table", table)
	}
}
