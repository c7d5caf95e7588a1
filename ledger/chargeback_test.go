package ledger_test

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/stock"
)

// disputeEvent applies an event of a named dispute, with the provider's clock at the given minute.
func (x *trade) disputeEvent(ref, dispute, kind string, amount int64, minute int) {
	x.t.Helper()
	f := ledger.PaymentFact{Provider: bank, ID: ref + dispute + ":dispute_" + kind, Ref: ref, Kind: "dispute_" + kind,
		Amount: amount, Currency: "EUR", At: x.now.Add(time.Duration(minute) * time.Minute)}
	if _, err := x.db.PaymentTake(x.t.Context(), []ledger.PaymentFact{f}, x.now); err != nil {
		x.t.Fatal(err)
	}
}

// decideRefund decides the refund of some seats, or of the whole order.
func (x *trade) decideRefund(order uuid.UUID, seats ...stock.SeatID) uuid.UUID {
	x.t.Helper()
	wish := ledger.RefundRequest{ID: uuid.New(), Order: order, Seats: seats, Void: "refunded"}
	if code, err := x.db.RefundDecide(x.t.Context(), &wish, x.now); err != nil || code != ledger.RefundDecided {
		x.t.Fatalf("refund: %d, %v", code, err)
	}
	return wish.ID
}

func (x *trade) recognise() {
	x.t.Helper()
	x.exec(`UPDATE ledger.events SET organiser = 'arts', state = 'closed', starts_at = $1`, x.now.Add(-time.Hour))
	if _, err := x.db.EventRecognise(x.t.Context(), x.event, x.now); err != nil {
		x.t.Fatal(err)
	}
}

func (x *trade) cancelEvent() {
	x.t.Helper()
	if _, err := x.db.EventCancel(x.t.Context(), x.event, uuid.New(), "ill", "test", x.now); err != nil {
		x.t.Fatal(err)
	}
}

// wantBalances compares the accounts whose balance is not 0. Debits are positive.
func (x *trade) wantBalances(want string) {
	x.t.Helper()
	var got string
	if err := x.db.SQL().QueryRowContext(x.t.Context(), `SELECT coalesce(string_agg(split_part(account, ':', 1) || '=' ||
		balance, ' ' ORDER BY account), '') FROM ledger.v_trial_balance WHERE balance <> 0`).Scan(&got); err != nil {
		x.t.Fatal(err)
	}
	if got != want {
		x.t.Errorf("the balances are %q, want %q", got, want)
	}
}

// exportSum adds up a column of an export.
func (x *trade) exportSum(kind, column string) (sum int64) {
	x.t.Helper()
	var file bytes.Buffer
	if _, err := finance.New(x.db).Export(x.t.Context(), finance.ExportOptions{Kind: kind, Format: "csv"},
		&file); err != nil {
		x.t.Fatal(err)
	}
	rows, err := csv.NewReader(&file).ReadAll()
	if err != nil || !slices.Contains(rows[0], column) {
		x.t.Fatalf("the export %s has no column %s: %v, %v", kind, column, rows, err)
	}
	for _, row := range rows[1:] {
		n, err := strconv.ParseInt(row[slices.Index(rows[0], column)], 10, 64)
		if err != nil {
			x.t.Fatal(err)
		}
		sum += n
	}
	return sum
}

// wantSales checks that invoices, the orders export and the finance page have the same sales, and reconciles.
func (x *trade) wantSales(want int64) {
	x.t.Helper()
	if _, err := x.db.InvoicesDue(x.t.Context(), true, x.now); err != nil {
		x.t.Fatal(err)
	}
	page, err := finance.New(x.db).Overview(x.t.Context(), x.now)
	if err != nil {
		x.t.Fatal(err)
	}
	got := map[string]int64{"page": 0, "invoices": x.exportSum("invoices", "total_minor"),
		"orders": x.exportSum("orders", "captured_minor") - x.exportSum("orders", "refunded_minor") -
			x.exportSum("orders", "charged_back_minor")}
	for _, s := range page.Sales {
		got["page"] += s.Sold - s.Refunded
	}
	for source, sales := range got {
		if sales != want {
			x.t.Errorf("%s: sales are %d, want %d", source, sales, want)
		}
	}
	x.wantBreaks()
}

// wantBreaks checks which of reconcile's checks fail.
func (x *trade) wantBreaks(want ...string) {
	x.t.Helper()
	var got []string
	var breaks []reconcile.Break
	for _, c := range x.reconcile(reconcile.Options{}).Checks {
		if len(c.Breaks) > 0 {
			got, breaks = append(got, c.Name), append(breaks, c.Breaks...)
		}
	}
	if !slices.Equal(got, want) {
		x.t.Errorf("the checks %v fail, want %v: %v", got, want, breaks)
	}
}

// Each case sells two seats for 53.00 each: 50.00 face value and a fee of 3.00.
func TestLostDisputeReversesTheSale(t *testing.T) {
	t.Parallel()
	const kept = "1100=10600 2400=-10000 2410=-600"
	for name, c := range map[string]struct {
		before          func(x *trade, order uuid.UUID)
		amount          int64
		events          string // dispute, kind and minute of each, in order of arrival
		balances        string
		sales, disputed int64
	}{
		"lost":                {nil, 10600, "a opened 1, a lost 2", "", 0, 10600},
		"duplicated":          {nil, 10600, "a lost 2, a lost 2, b lost 3, a opened 1", "", 0, 10600},
		"partial":             {nil, 2000, "a lost 1", "1100=8600 5200=-8600", 0, 2000},
		"lost, then won":      {nil, 10600, "a lost 1, a won 2, a won 2, b lost 1", "1100=10600 5200=-10600", 0, 0},
		"won before lost":     {nil, 10600, "a won 2, a lost 1", kept, 10600, 0},
		"another dispute won": {nil, 5300, "a lost 1, b won 3, b opened 2", "1100=5300 5200=-5300", 0, 5300},
		"after a partial refund": {func(x *trade, order uuid.UUID) {
			x.exec(`SELECT ledger.refund_sent($1, $2)`, x.decideRefund(order, seatID(0)), x.now)
		}, 10600, "a lost 1", "1100=-5300 5200=5300", 0, 10600},
		"after cancellation": {func(x *trade, _ uuid.UUID) {
			x.cancelEvent()
			x.wantBreaks() // tickets that await their refund may be deferred
		}, 10600, "a lost 1", "", 0, 10600},
		"after recognition": {func(x *trade, _ uuid.UUID) { x.recognise() }, 10600, "a lost 1", "", 0, 10600},
		"after a payout": {func(x *trade, _ uuid.UUID) {
			x.recognise()
			x.exec(`SELECT ledger.payout_record($1, 'arts', 'EUR', 10000, 'T1', 'test', $2)`, uuid.New(), x.now)
		}, 10600, "a lost 1", "1000=-10000 2200=10000", 0, 10600},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			x := newTrade(t, database(t).DSN, 0)
			x.exec(`UPDATE ledger.events SET organiser = 'arts'`)
			order, ref := x.sale(2, 0)
			x.wantSales(10600)
			if c.before != nil {
				c.before(x, order)
			}
			for event := range strings.SplitSeq(c.events, ", ") {
				var dispute, kind string
				var minute int
				if _, err := fmt.Sscan(event, &dispute, &kind, &minute); err != nil {
					t.Fatal(err)
				}
				x.disputeEvent(ref, dispute, kind, c.amount, minute)
			}
			x.wantBalances(c.balances)
			x.wantSales(c.sales)
			if got := x.exportSum("orders", "disputed_minor"); got != c.disputed {
				t.Errorf("the export has %d disputed, want %d", got, c.disputed)
			}
			if x.queryInt(`SELECT count(*) FROM ledger.v_organisers WHERE recognised - refunded - paid_out <> owed`) > 0 {
				t.Error("the organiser's statement does not add up")
			}
		})
	}
}

func TestDisputeLostBeforeIssueRecordsTheCapture(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 0)
	_, _, _, ref, _ := x.order(1)
	x.take("authorized", ref, "EUR", 5300)
	x.disputeEvent(ref, "a", "lost", 5300, 1)
	x.wantBalances("")
	x.wantSales(0)
}

func TestRecognitionCorrectsAFailedCapture(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 0)
	_, order, payment, ref, _ := x.order(1)
	_, _, _, later, _ := x.order(2)
	x.take("authorized", ref, "EUR", 5300)
	x.recognise()
	x.exec(`SELECT ledger.capture_fail($1, $2, 'declined', $3)`, order, payment, x.now)
	x.wantBreaks("deferred")
	x.recognise()
	x.wantBalances("")
	x.take("authorized", later, "EUR", 10600)
	x.wantBreaks() // a later sale awaits the next recognition
	x.recognise()
	if got := x.queryInt(`SELECT recognised FROM ledger.v_organisers`); got != 10000 {
		t.Errorf("%d is recognised, want 10000", got)
	}
}
