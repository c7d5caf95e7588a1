package ledger_test

import (
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/lib/pq"

	"ticketrush/ledger/db"
)

// Lists and searches read few blocks, with or without statistics, wherever the page is.
func TestOrderListsReadOnlyTheirPage(t *testing.T) {
	b := newBench(t, database(t).DSN)
	// Order i is i seconds old. The older half has expired without a payment.
	b.exec(`WITH rows AS (SELECT i, gen_random_uuid() AS id, CASE WHEN i <= 10000 THEN 4 ELSE 5 END AS state
			FROM generate_series(1, 20000) i),
		history AS (INSERT INTO ledger.order_events(order_id, ver, from_state, to_state, event, at)
			SELECT id, 1, 0, 1, 'open', now() FROM rows)
		INSERT INTO ledger.orders(id, event, hold, state, ver, buyer_ref, total, currency, hold_until, created_at,
			reference, metadata)
		SELECT id, $1, id, 1, 1, '', state, 'EUR', now(), now() - i * interval '1 second', 'WEB-' || i,
			jsonb_build_object('cart', 'cart-' || i) FROM rows`, b.event)
	b.exec(`SET LOCAL session_replication_role = replica; UPDATE ledger.orders SET state = total`)
	b.exec(`INSERT INTO ledger.payments(id, order_id, attempt, provider, provider_ref, pay_url, key, amount, currency,
		state) SELECT id, id, 1, 'adyen', 'PSP-' || reference, '', id, 0, 'EUR', 'created' FROM ledger.orders
		WHERE state = 4`)
	page := func(state int, reference, provider, payment string, age time.Duration) []any {
		return []any{b.event, state, reference, provider, payment, time.Time{}, time.Now().Add(-age), uuid.Nil, 11, 2000}
	}
	events := pq.Array([]int32{int32(b.event)})
	for _, prepare := range []string{"VACUUM ledger.orders", "ANALYZE ledger.orders, ledger.payments"} {
		b.exec(prepare)
		for name, q := range map[string]struct {
			sql  string
			args []any
		}{
			"first page":       {db.OrdersPage, page(0, "", "", "", 0)},
			"deep page":        {db.OrdersPage, page(0, "", "", "", 5*time.Hour)},
			"old state":        {db.OrdersPage, page(5, "", "", "", 0)},
			"empty state":      {db.OrdersPage, page(10, "", "", "", 0)},
			"reference":        {db.OrdersPage, page(0, "WEB-19000", "", "", 0)},
			"provider":         {db.OrdersPage, page(0, "", "adyen", "", 0)},
			"rare provider":    {db.OrdersPage, append(page(0, "", "adyen", "", 4*time.Hour)[:9], 20)},
			"unknown provider": {db.OrdersPage, page(0, "", "mollie", "", 0)},
			"payment":          {db.OrdersPage, page(0, "", "", "PSP-WEB-9000", 0)},
			"SearchReference":  {db.SearchReference, []any{"WEB-19000", events, 51}},
			"SearchMetadata":   {db.SearchMetadata, []any{"cart-19000", events, 51}},
			"SearchPayment":    {db.SearchPayment, []any{"PSP-WEB-9000", events, 51}},
		} {
			b.blocks(q.sql, q.args...) // warms the system catalog cache
			blocks := b.blocks(q.sql, q.args...)
			if blocks > 150 {
				t.Errorf("%s reads %d blocks after %s; the orders have over 1,000", name, blocks, prepare)
			}
		}
	}
}
