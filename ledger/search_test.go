package ledger_test

import (
	"testing"

	"github.com/lib/pq"

	"ticketrush/ledger/db"
)

// Among 30,000 orders of one event, each search reads only a few blocks with the generic plans that nodes cache. So
// does retention when nothing is due.
func TestSearchReadsByKey(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.exec(`SET LOCAL session_replication_role = replica; -- no foreign keys
		CREATE TEMP TABLE n ON COMMIT DROP AS SELECT i, md5(i::text)::uuid AS id FROM generate_series(1, 30000) i;
		INSERT INTO ledger.orders(id, event, hold, state, ver, buyer_ref, total, currency, hold_until)
			SELECT id, 1, id, 4, 1, 'b_' || i, 1, 'EUR', now() FROM n;
		INSERT INTO ledger.order_lines SELECT id, i, 0, 1, 0, 0 FROM n;
		INSERT INTO ledger.contacts SELECT id, 1, sha512(''), true, ARRAY[-1, i], now() FROM n;
		INSERT INTO ledger.payments SELECT id, id, 1, 'p' || i % 3, 'pi_' || i, '', id, 1, 'EUR', 'captured' FROM n;
		INSERT INTO ledger.payment_names SELECT 'p' || i % 3, 'ch_' || i, id FROM n;
		INSERT INTO ledger.desk_payments SELECT id, 'Ada', 'card', 1, 0, 'slip ' || i, now() FROM n;
		INSERT INTO ledger.sales SELECT 1, i, 1, id, id, 1, 1, 1 FROM n;
		INSERT INTO ledger.tickets SELECT id, id, 1, i, 1, 0, '' FROM n;
		INSERT INTO ledger.invoices SELECT 'a', i, 'invoice', id, NULL, 'EUR', 1, 0, '', now() FROM n`)
	const id, bound = "8f14e45f-ceea-167a-5a36-dedd4bea2543", 60 // of order 7; each table has more than 200 blocks
	b.db.SQL().SetMaxOpenConns(1)
	for _, analysed := range []bool{false, true} {
		if analysed {
			b.exec("ANALYZE")
		}
		for _, q := range [][]string{
			{db.SearchBuyer, "{b_7,b_x}", "{1}", "51"}, {db.SearchNumber, `\x` + id[24:]}, {db.SearchID, id},
			{db.SearchName, "{-1,7}", "{1}", "51"}, {db.SearchName, "{-1}", "{1}", "51"}, {db.SearchInvoice, "a", "7"},
			{db.SearchPayment, "pi_7", "{1}", "51"}, {db.SearchSeats, "{1}", "{7}", "51"},
			{db.OrdersFound, "{" + id + "}", "{1}", "51"}, {db.ContactGet, id},
			{db.ContactsInsert, "{" + id + "}", "{x}", "{t}", `{"{}"}`, "{1}", "{0}"},
			{db.ContactsExpire, "2000-01-01", "500"}, {db.ContactsReview, "2000-01-01", "500"},
		} {
			args := ""
			for _, arg := range q[1:] {
				args += "," + pq.QuoteLiteral(arg)
			}
			b.exec("PREPARE search AS " + q[0])
			if n := b.blocks("EXECUTE search(" + args[1:] + ")"); n > bound {
				t.Errorf("%.24s reads %d blocks, at most %d are expected (analysed: %v)", q[0], n, bound, analysed)
			}
			b.exec("DEALLOCATE search")
		}
	}
}
