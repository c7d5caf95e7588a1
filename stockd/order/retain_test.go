package order_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment/sandbox"
)

// The personal data in these tests: client IP address, pseudonym, holder's name and return URL.
var personal = []string{"192.0.2.1", pseudonyms.Buyer("ada@example.org", ""), "Ada Lovelace", "/tickets/of-ada"}

// namedOrder returns an issued order of two seats, one of which has a holder's name.
func (w *world) namedOrder() uuid.UUID {
	w.t.Helper()
	o := w.openOrder(2, time.Minute)
	p, _, err := w.service.StartPayment(w.t.Context(), o.ID, uuid.New(), sandbox.Name, "/tickets/of-ada")
	if err != nil {
		w.t.Fatal(err)
	}
	w.submitPayPage(p, "success")
	w.awaitState(o.ID, order.Issued)
	w.finishOutbox()
	tickets, err := w.ledger.TicketsOfOrder(w.t.Context(), o.ID)
	if err != nil {
		w.t.Fatal(err)
	}
	w.setRules(ledger.TicketRules{Names: "optional", NameChanges: 3, Transfers: 3})
	if _, _, err := w.service.NameTicket(w.t.Context(), order.NameRequest{Ticket: tickets[0].ID, Name: "Ada Lovelace",
		Request: uuid.New()}); err != nil {
		w.t.Fatal(err)
	}
	return o.ID
}

// finishOutbox runs all outbox jobs now, including those that are due later.
func (w *world) finishOutbox() {
	w.t.Helper()
	if _, err := w.ledger.SQL().ExecContext(w.t.Context(), "UPDATE ledger.outbox SET due_at = 'epoch'"); err != nil {
		w.t.Fatal(err)
	}
	w.tidy(w.service)
}

// dump returns the entire content of the ledger as text.
func (w *world) dump() string {
	w.t.Helper()
	return string(pgTool(w.t, nil, "pg_dump", "--data-only", "--schema=ledger", "--dbname="+w.dsn))
}

// appendOnlySums returns a checksum of each append-only table.
func (w *world) appendOnlySums() map[string]string {
	w.t.Helper()
	sums := map[string]string{}
	for _, table := range []string{"seat_movements", "flush_batches", "part_epochs", "order_events", "payment_events",
		"transfers", "ticket_transfers", "room_log"} {
		var sum string
		if err := w.ledger.SQL().QueryRowContext(w.t.Context(),
			"SELECT coalesce(md5(string_agg(x::text, '|' ORDER BY x::text)), '') FROM ledger."+table+" x").Scan(
			&sum); err != nil {
			w.t.Fatal(err)
		}
		sums[table] = sum
	}
	return sums
}

// Erasure removes all personal data of an order. It changes neither other buyers' data nor hashed or append-only rows,
// so the hash chain and the accounts still verify.
func TestErase(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id := w.namedOrder()
	for _, text := range personal {
		if !strings.Contains(w.dump(), text) {
			t.Fatalf("the fixture does not contain %q, so the test proves nothing", text)
		}
	}
	before := w.appendOnlySums()
	if _, err := w.ledger.Erase(t.Context(), id, "ops", false, w.now()); !errors.Is(err, ledger.ErrOrderLives) ||
		!strings.Contains(err.Error(), "issued") {
		t.Errorf("erasing before the event: got %v, want ErrOrderLives", err)
	}
	if _, err := w.ledger.Erase(t.Context(), uuid.New(), "ops", false, w.now()); !errors.Is(err, ledger.ErrNotFound) {
		t.Errorf("erasing an unknown order: got %v, want ErrNotFound", err)
	}
	if got, err := w.ledger.OrdersOfBuyer(t.Context(), personal[1]); err != nil || !slices.Equal(got, []uuid.UUID{id}) {
		t.Errorf("the buyer's orders: %v, %v", got, err)
	}
	erased, err := w.ledger.Erase(t.Context(), id, "ops", false, w.now().Add(48*time.Hour)) // the day after the event
	if err != nil || erased["ticket_holders"] != 1 || erased["payment_event_bodies"] != 1 || erased["orders"] != 1 {
		t.Errorf("erased %v, %v", erased, err)
	}
	text := w.dump()
	for _, personal := range personal {
		if strings.Contains(text, personal) {
			t.Errorf("the ledger still has %q", personal)
		}
	}
	if after := w.appendOnlySums(); fmt.Sprint(after) != fmt.Sprint(before) {
		t.Errorf("append-only tables changed from\n%v\nto\n%v", before, after)
	}
	var audit string
	if err := w.ledger.SQL().QueryRowContext(t.Context(),
		"SELECT actor || ' ' || subject || ' ' || detail::text FROM ledger.audit_log WHERE action = 'privacy.erase'").Scan(
		&audit); err != nil ||
		!strings.HasPrefix(audit, "ops order "+id.String()) || !strings.Contains(audit, `"ticket_holders": 1`) {
		t.Errorf("unexpected audit log entry %q, %v", audit, err)
	}
	w.mustReconcile()
	if again, err := w.ledger.Erase(t.Context(), id, "ops", true, w.now()); err != nil || again["orders"] != 0 ||
		again["ticket_holders"] != 0 {
		t.Errorf("second erasure: got %v, %v, want nothing erased", again, err)
	}
}

// Retention removes only expired data, in bounded batches. It keeps the idempotency key of a hold, because a replay
// would otherwise create the hold again.
func TestRetention(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.namedOrder()
	for range 3 {
		w.issueTickets(1)
	}
	w.finishOutbox()
	keep := ledger.Retention{ClientIP: time.Hour, Names: time.Hour, Messages: time.Hour, Webhooks: time.Hour}
	if ended, err := w.ledger.Retain(t.Context(), keep, 100, w.now()); err != nil || ended.More(1) {
		t.Errorf("within the retention period: removed %v, %v", ended, err)
	}
	keys := w.countRows("idempotency")
	before := w.appendOnlySums()
	later := w.now().Add(400 * 24 * time.Hour)
	sum := ledger.Ended{}
	for {
		ended, err := w.ledger.Retain(t.Context(), keep, 2, later)
		if err != nil {
			t.Fatal(err)
		}
		for kind, n := range ended {
			if n > 2 {
				t.Errorf("removed %d of %s in one batch, want at most 2", n, kind)
			}
			sum[kind] += n
		}
		if !ended.More(2) {
			break
		}
	}
	for kind, want := range map[string]int64{"payment_event_bodies": 4, "client_ip": 4, "ticket_holders": 1, "outbox": 4} {
		if sum[kind] != want {
			t.Errorf("removed %d of %s, want %d", sum[kind], kind, want)
		}
	}
	if left := w.countRows("idempotency"); left != keys {
		t.Errorf("got %d idempotency keys, want all %d kept", left, keys)
	}
	if after := w.appendOnlySums(); fmt.Sprint(after) != fmt.Sprint(before) {
		t.Errorf("append-only tables changed from\n%v\nto\n%v", before, after)
	}
	w.mustReconcile()
}

// Each kind of data expires according to its own retention period only.
func TestRetentionTimes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.namedOrder()
	const day = 24 * time.Hour
	long := ledger.Retention{ClientIP: 100 * day, Names: 100 * day, Messages: 100 * day, Webhooks: 100 * day}
	for kind, shorten := range map[string]func(*ledger.Retention){
		"client_ip":            func(k *ledger.Retention) { k.ClientIP = 9 * day },
		"ticket_holders":       func(k *ledger.Retention) { k.Names = 9 * day },
		"outbox":               func(k *ledger.Retention) { k.Messages = 9 * day },
		"payment_event_bodies": func(k *ledger.Retention) { k.Webhooks = 9 * day },
	} {
		keep := long
		shorten(&keep)
		ended, err := w.ledger.Retain(t.Context(), keep, 100, w.now().Add(9*day-time.Minute))
		if err != nil || ended[kind] != 0 {
			t.Errorf("%s, a minute before expiry: removed %v, %v", kind, ended, err)
		}
		ended, err = w.ledger.Retain(t.Context(), keep, 100, w.now().Add(11*day)) // the event begins tomorrow
		for k, n := range ended {
			if k != "idempotency" && (n > 0) != (k == kind || k == "contacts" && kind == "ticket_holders") {
				t.Errorf("after the retention period of %s: removed %d of %s", kind, n, k)
			}
		}
		if err != nil {
			t.Error(err)
		}
	}
}

// The default retention periods match docs/operate/privacy.md.
func TestRetentionDefaults(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.namedOrder()
	left := func(after time.Duration) string {
		w.setClockAndDrop(after, false)
		if err := w.service.Retain(t.Context()); err != nil {
			t.Fatal(err)
		}
		var addresses, names int
		if err := w.ledger.SQL().QueryRowContext(t.Context(),
			`SELECT (SELECT count(*) FROM ledger.orders WHERE client_ip IS NOT NULL), (SELECT count(*)
				FROM ledger.ticket_holders WHERE erased_at IS NULL)`).
			Scan(&addresses, &names); err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf("%d addresses, %d names, %d messages, %d webhooks", addresses, names, w.countRows("outbox"),
			w.countRows("payment_event_bodies"))
	}
	const day = 24 * time.Hour
	for _, c := range []struct {
		after time.Duration
		want  string
	}{
		{30*day - time.Hour, "1 addresses, 1 names, 1 messages, 1 webhooks"},
		{30*day + time.Hour, "0 addresses, 1 names, 0 messages, 1 webhooks"},
		{90*day - time.Hour, "0 addresses, 1 names, 0 messages, 1 webhooks"},
		{90*day + time.Hour, "0 addresses, 1 names, 0 messages, 0 webhooks"},
		{91*day + time.Hour, "0 addresses, 0 names, 0 messages, 0 webhooks"},
	} {
		if got := left(c.after); got != c.want {
			t.Errorf("after %v there are %s, want %s", c.after, got, c.want)
		}
	}
}

func (w *world) countRows(table string) (n int) {
	w.t.Helper()
	if err := w.ledger.SQL().QueryRowContext(w.t.Context(), "SELECT count(*) FROM ledger."+table).Scan(&n); err != nil {
		w.t.Fatal(err)
	}
	return n
}

// Only retention.sql deletes rows, and only from the listed tables, none of which is hashed.
func TestOnlyRetentionDeletes(t *testing.T) {
	t.Parallel()
	allowed := []string{"feed_webhooks", "idempotency", "mails", "outbox", "payment_event_bodies", "staff_sessions"}
	deletes := regexp.MustCompile(`(?i)DELETE\s+FROM\s+ledger\.(\w+)`)
	files, _ := filepath.Glob("../../queries/*.sql") // the only error is a bad pattern
	for _, path := range files {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range deletes.FindAllStringSubmatch(string(text), -1) {
			if filepath.Base(path) != "retention.sql" {
				t.Errorf("%s deletes from %s: rows are deleted in retention.sql only", path, found[1])
			} else if !slices.Contains(allowed, found[1]) {
				t.Errorf("retention.sql deletes from %s, want one of %v", found[1], allowed)
			}
		}
	}
}
