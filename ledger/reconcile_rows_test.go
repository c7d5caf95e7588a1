package ledger_test

import (
	"testing"

	"ticketrush/ledger/reconcile"
)

func TestChecksReportTheirRows(t *testing.T) {
	t.Parallel()
	c := newCloser(t)
	order, _ := c.sale(2, 0)
	c.decideRefund(order, seatID(0))
	c.mustClose()
	rows := func(options reconcile.Options) map[string]int64 {
		counts := map[string]int64{}
		for _, check := range c.reconcile(options).Checks {
			counts[check.Name] = check.Rows
		}
		return counts
	}
	all, own, other := rows(reconcile.Options{}), rows(reconcile.Options{Event: c.event}),
		rows(reconcile.Options{Event: c.event + 1})
	for _, name := range []string{"suspense", "balances", "signed stock"} {
		if all[name] == 0 {
			t.Errorf("%s reports no rows", name)
		}
	}
	for _, name := range []string{"refunds", "loose money", "settlement"} {
		if all[name] != 1 || own[name] != 1 || other[name] != 0 {
			t.Errorf("%s reports %d rows, %d for the event and %d for another", name, all[name], own[name], other[name])
		}
	}
}
