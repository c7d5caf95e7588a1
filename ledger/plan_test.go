package ledger_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/lib/pq"

	"ticketrush/ledger/db"
)

// The queries that run for each order read only a few blocks, whatever the size of the venue and the sale, even without
// table statistics or with statistics only for seats.
func TestReadsByKey(t *testing.T) {
	b := newBench(t, database(t).DSN)
	b.exec(`INSERT INTO ledger.seats(event, seat, segment, label, category)
		SELECT $1, ($2::bigint << 24) + 1000 + i, $2, 'B-' || i, 0 FROM generate_series(1, 20000) i`, b.event, testSegment)
	var order uuid.UUID
	for i := range testSeats {
		_, order = b.sellSeats(uuid.New(), seatID(i))
	}
	b.exec(`INSERT INTO ledger.audit_log(actor, action, subject, event)
		SELECT 'Ada', 'hold.create', 'hold_' || gen_random_uuid(), 0 FROM generate_series(1, 20000)`)
	orders := pq.Array([]uuid.UUID{order})
	queries := map[string]struct {
		sql  string
		args []any
	}{
		"OrdersRead":    {db.OrdersRead, []any{orders, pq.Array([]bool{true})}},
		"OrdersPaid":    {db.OrdersPaid, []any{orders}},
		"OrdersSettled": {db.OrdersSettled, []any{orders}},
		"PinsToFree":    {db.PinsToFree, []any{100}},
		"AuditOfEvent":  {db.AuditOfEvent, []any{b.event, 0, 50}},
	}
	const bound = 100 // blocks of 8 KiB; the hall has several hundred
	for _, analysed := range []bool{false, true} {
		if analysed {
			b.exec("ANALYZE ledger.seats")
		}
		for name, q := range queries {
			b.blocks(q.sql, q.args...) // warms the system catalog cache, which functions read when they are planned
			if blocks := b.blocks(q.sql, q.args...); blocks > bound {
				t.Errorf("%s reads %d blocks, at most %d are expected (seats analysed: %v)", name, blocks, bound, analysed)
			}
		}
	}
}

// To distinguish a final limit rejection from a retryable one, the flush reads only the uncommitted holds, not all
// active ones.
func TestLimitRejectionReadsOnlyUncommittedHolds(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.exec(`INSERT INTO ledger.holds(id, event, segment, part, state, generation, quantity, quota_dims, quota_keys,
		quota_limits, quota_seats, deadline, max_expires_at)
		SELECT gen_random_uuid(), $1, 99, 0, CASE WHEN i % 1000 = 0 THEN 0 ELSE 1 END, 1, 2, '{1}', ARRAY[$2::uuid], '{4}',
			'{0}', now(), now() FROM generate_series(1, 20000) i`,
		b.event, uuidOf("buyer"))
	const bound = 200 // blocks, including some of the system catalog; the active holds fill over 400
	if n := b.blocks(`SELECT ledger.trying($1, 1, $2)`, b.event, uuidOf("buyer")); n > bound {
		t.Errorf("a rejection reads %d blocks, want at most %d", n, bound)
	}
	if n := b.queryInt(`SELECT ledger.trying($1, 1, $2)`, b.event, uuidOf("buyer")); n != 40 {
		t.Errorf("20 uncommitted holds of two seats count as %d", n)
	}
}

// The planner folds named constants, so queries that use them match partial indexes.
func TestNamesFindPartialIndexes(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	for _, q := range []struct {
		sql     string
		args    []any
		indexes []string
	}{
		{db.OrdersToFollow, []any{b.now, 10}, []string{"orders_paid"}},
		{db.OrdersOverdue, []any{b.now, true, 10}, []string{"orders_paying", "orders_stuck"}},
		{db.OrdersToSell, []any{10}, []string{"holds_paying"}},
		{db.PinsToFree, []any{10}, []string{"holds_paying"}},
		{db.WideLost, []any{10}, []string{"holds_trying"}},
		{db.HoldsOfSegments, []any{pq.Array([]int{1}), pq.Array([]int{1}), pq.Array([]int{1})}, []string{"holds_live"}},
	} {
		used := b.explain(q.sql, q.args...).indexes()
		for _, index := range q.indexes {
			if !slices.Contains(used, index) {
				t.Errorf("%s\nuses the indexes %v, and not %s", q.sql, used, index)
			}
		}
	}
}

// A handover has a constant cost per active hold, regardless of the number of holds and partitions.
func TestReleaseReadsEachHoldOnce(t *testing.T) {
	t.Parallel()
	const holds, bound = 2000, 10 // rows processed per hold
	b := newBench(t, database(t).DSN)
	var parts, epochs, remaining []int64
	for part := range int64(200) {
		parts, epochs = append(parts, 100+part), append(epochs, 1)
	}
	ids := make([]uuid.UUID, holds)
	for i := range ids {
		ids[i], remaining = uuidOf(itoa(i)), append(remaining, int64(i))
	}
	b.exec(`INSERT INTO ledger.holds(id, event, segment, part, state, generation, quantity, quota_dims, quota_keys,
		quota_limits, quota_seats,
			deadline, max_expires_at)
		SELECT id, $1, 99, 100 + i % 200, 1, 1, 2, '{}', '{}', '{}', '{}', now(), now()
		  FROM unnest($2::uuid[]) WITH ORDINALITY x(id, i)`, b.event, pq.Array(ids))
	for _, analysed := range []bool{false, true} {
		if analysed {
			b.exec("ANALYZE ledger.holds")
			b.exec("ANALYZE ledger.part")
		}
		b.exec(`UPDATE ledger.part SET session = $1, epoch = 1 WHERE part = ANY ($2::int[])`, b.session, pq.Array(parts))
		b.exec(`UPDATE ledger.holds SET remaining_ms = NULL`)
		p := b.explain(db.PartRelease, b.session, pq.Array(parts), pq.Array(epochs), pq.Array(ids), pq.Array(remaining))
		if n := p.rowsProcessed(); n > bound*holds {
			t.Errorf("the release of %d holds handles %.0f rows, at most %d for each are expected (analysed: %v)", holds, n,
				bound, analysed)
		}
		if n := b.queryInt(`SELECT count(*) FROM ledger.holds WHERE remaining_ms IS NOT NULL`); n != holds {
			t.Errorf("the remaining TTL of %d holds was stored, want %d", n, holds)
		}
	}
}

// Idempotency keys that created a hold are kept forever, so the periodic sweep must not reread them.
func TestSweepReadsNewKeys(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.exec(`INSERT INTO ledger.idempotency(scope, key, fingerprint, part, seq, row_no, kind, hold, refused, expires_at)
		SELECT gen_random_uuid(), gen_random_uuid(), $1, 0, 1, 0, 1, $1, 0, $2::timestamptz - (40000 - i) * interval
			'1 second'
		  FROM generate_series(1, 40000) i`, uuidOf("held"), b.now)
	b.exec(`INSERT INTO ledger.holds(id, event, segment, part, state, generation, quantity, quota_dims, quota_keys,
		quota_limits, quota_seats,
			deadline, max_expires_at) VALUES ($1, $2, 99, 0, 3, 1, 1, '{}', '{}', '{}', '{}', now(), now())`, uuidOf("held"),
		b.event)
	b.exec(`SELECT brin_summarize_new_values('ledger.idempotency_end')`) // as autovacuum does
	all := b.blocks(db.IdempotencyEnd, b.now.Add(-time.Hour*24), b.now, 500)
	last := b.blocks(db.IdempotencyEnd, b.now.Add(-time.Minute), b.now, 500)
	if last*4 > all {
		t.Errorf("the keys of the last minute cost %d blocks, those of half a day %d", last, all)
	}
}

// The cost of sending a mail does not depend on the length of the queue.
func TestMailsAreFoundByKey(t *testing.T) {
	t.Parallel()
	b, id := newBench(t, database(t).DSN), uuid.New()
	const supersede = "SELECT ledger.mail_supersede($1)"
	b.exec(supersede, id) // warms the system catalog cache
	b.exec(`INSERT INTO ledger.mails(order_id) SELECT gen_random_uuid() FROM generate_series(1, 30000)`)
	for query, args := range map[string][]any{db.MailLease: {60}, db.MailLeased: {1, id},
		db.MailsOfOrders: {pq.Array([]uuid.UUID{id})},
		db.MailSettle:    {"sent", "", 0, id, 1}, db.MailsErase: {id}, db.MailsEnd: {time.Unix(0, 0), 500}, supersede: {id}} {
		if blocks := b.blocks(query, args...); blocks > 100 {
			t.Errorf("%d blocks: %s", blocks, query)
		}
	}
}

// Reading an order's invoices and creating a missing one do not scan other orders' invoices.
func TestInvoicesAreFoundByKey(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.exec(fmt.Sprintf(`DO $$ BEGIN
		PERFORM set_config('session_replication_role', 'replica', true); -- these rows have no sale behind them
		INSERT INTO ledger.orders(id, event, hold, state, ver, buyer_ref, total, currency, hold_until)
			SELECT ('00000000-0000-8000-8000-' || lpad(i::text, 12, '0'))::uuid, %[1]d, gen_random_uuid(), 4, 4, '', 5320,
				'EUR', now() FROM generate_series(1, 20000) i;
		INSERT INTO ledger.order_lines(order_id, seat, type, face, fee, tax) SELECT id, row_number() OVER (), 0, 5000, 300,
			20 FROM ledger.orders;
		INSERT INTO ledger.tickets(id, order_id, event, seat, sold_ver, type, code) SELECT gen_random_uuid(), order_id,
			%[1]d, seat, 1, 0, 'code' FROM ledger.order_lines;
		INSERT INTO ledger.invoice_series(series, last) VALUES ('house', 19999);
		INSERT INTO ledger.invoices(series, number, kind, order_id, currency, net, tax, issuer, at) SELECT 'house', seat,
			'invoice', order_id, 'EUR', 5300, 20, '', now() FROM ledger.order_lines WHERE seat < 20000;
	END $$`, b.event))
	const bound = 100 // blocks; the documents have several hundred
	had, after := "00000000-0000-8000-8000-000000000007", "00000000-0000-8000-8000-000000019990"
	for name, q := range map[string]struct {
		sql  string
		args []any
	}{
		"the documents of an order":   {db.InvoicesOfOrder, []any{had}},
		"making those that are there": {db.InvoicesMake, []any{had, b.now}},
		"making what lacks":           {db.InvoicesDue, []any{after, 100, true, b.now}},
		"the orders of a buyer":       {db.OrdersOfBuyer, []any{"b_of_ada"}},
		"the tickets of an account":   {db.TicketsOfOwner, []any{"b_of_ada"}},
	} {
		b.blocks(q.sql, q.args...) // warms the system catalog cache
		if blocks := b.blocks(q.sql, q.args...); blocks > bound {
			t.Errorf("%s reads %d blocks, at most %d are expected", name, blocks, bound)
		}
	}
	if n := b.queryInt("SELECT count(*) FROM ledger.invoices"); n != 20000 {
		t.Errorf("there are %d documents, want 20000", n)
	}
}

// plan is a node in the output of EXPLAIN ANALYZE.
type plan struct {
	Hit     int     `json:"Shared Hit Blocks"`
	Read    int     `json:"Shared Read Blocks"`
	Loops   float64 `json:"Actual Loops"`
	Rows    float64 `json:"Actual Rows"` // per loop, like the next two
	Dropped float64 `json:"Rows Removed by Filter"`
	Unequal float64 `json:"Rows Removed by Join Filter"`
	Index   string  `json:"Index Name"`
	Plans   []plan
}

// indexes returns the indexes that the plan reads.
func (p plan) indexes() []string {
	used := []string{p.Index}
	for _, below := range p.Plans {
		used = append(used, below.indexes()...)
	}
	return used
}

// rowsProcessed returns the number of rows that the plan's nodes returned or filtered out.
func (p plan) rowsProcessed() float64 {
	n := p.Loops * (p.Rows + p.Dropped + p.Unequal)
	for _, below := range p.Plans {
		n += below.rowsProcessed()
	}
	return n
}

// blocks runs a query on the request pool and returns the number of blocks read.
func (b *bench) blocks(query string, args ...any) int {
	b.t.Helper()
	p := b.explain(query, args...)
	return p.Hit + p.Read
}

// explain runs a query on the request pool and returns its plan.
func (b *bench) explain(query string, args ...any) plan {
	b.t.Helper()
	var text []byte
	if err := b.db.SQL().QueryRowContext(b.t.Context(), "EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON)\n"+query,
		args...).Scan(&text); err != nil {
		b.t.Fatal(err)
	}
	var plans []struct{ Plan plan }
	if err := json.Unmarshal(text, &plans); err != nil || len(plans) != 1 {
		b.t.Fatalf("%s: %v", text, err)
	}
	return plans[0].Plan
}
