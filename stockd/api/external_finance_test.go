package api

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"ticketrush/internal/testkit"
)

// command runs stockd on the cluster, and checks its exit code and that its output contains each of want.
func (c *ownShopTest) command(code int, args []string, want ...string) string {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, testkit.Stockd(c.t, buildFlags...), args...)
	cmd.Env = []string{"STOCKD_POSTGRES=" + c.dsn, "STOCKD_URL=" + c.nodes[0].String(), "STOCKD_API_KEY=" + opsKey}
	out, err := cmd.CombinedOutput()
	for _, text := range append(want, "") {
		if cmd.ProcessState.ExitCode() != code || !strings.Contains(string(out), text) {
			c.t.Fatalf("stockd %v: %v, want exit code %d and %q:\n%s", args, err, code, text, out)
		}
	}
	return string(out)
}

// settlement writes a file, and returns the arguments that import it. A line is "txn,category,ref,gross,fee".
func (c *ownShopTest) settlement(provider string, lines ...string) []string {
	text := "txn,category,ref,gross,fee,currency,at\n"
	for _, line := range lines {
		text += line + ",EUR,2026-06-01\n"
	}
	path := filepath.Join(c.t.TempDir(), "settlement.csv")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		c.t.Fatal(err)
	}
	return []string{"settlement", "import", path, "--provider=" + provider}
}

func TestExternalSettlementAndCancellation(t *testing.T) {
	t.Parallel()
	c := newOwnShopTest(t, newOwnShopCluster(t, 2), "gala")
	c.sellAtDesk("")
	c.command(0, c.settlement("", "t0,fee,,-1.00,0"), "of sandbox")
	for _, provider := range []string{"adyen", "desk"} {
		c.command(2, c.settlement(provider, "t0,fee,,-1.00,0"), "must be one of stripe, sandbox;")
	}
	t.Run("settlement", func(t *testing.T) { externalPaymentsAreSettled(t, newOwnShopTest(t, c.cluster, "settled")) })

	c.sell("owed", "")
	earlier := c.sell("owed earlier", "")
	c.do(0, "POST", "/v1/orders/"+earlier.string("id")+"/refunds", "", c.shop).want(t, 201, "")
	native, _ := c.order(`{"area":"floor"}`)
	c.pay(0, native)
	cancel := []string{"event", "cancel", "gala", "--reason=storm", "--every=20ms"}
	const boxOffice, done = "the box office must pay back 50.00 EUR in 1 refunds", "everything has gone back"
	if out := c.command(0, cancel, "3 refunds decided, 150.00 EUR; 1 sent, 50.00 EUR; 2 orders open",
		"the shop must pay back 100.00 EUR in 2 refunds", boxOffice); strings.Contains(out, done) {
		t.Error(out)
	}
	// The API counts a box office refund as sent, like the refund's own state.
	if r := c.do(0, "GET", c.path+"/cancellation", "", bearerKey(opsKey)); r.body["sent"] != 2.0 ||
		r.body["amount_sent"] != 10000.0 || r.body["box_office"] != 1.0 {
		t.Errorf("%s", r.text)
	}
	c.command(0, []string{"refund", "unpaid"}, `adyen "owed earlier"`, "2 external refunds are owed by the shop")
	if out := c.command(0, []string{"reconcile"}, "2 refunds of external payments are owed"); strings.Contains(out,
		"rejected") {
		t.Error(out)
	}
	overview := decoded[struct {
		Tables []struct {
			ID   string
			Rows [][]string
		}
	}](t, c.do(0, "GET", "/admin/finance/overview", "", bearerKey(opsKey)))
	rows := map[string]int{}
	for _, table := range overview.Tables {
		rows[table.ID] = len(table.Rows)
	}
	if rows["external"] != 2 || rows["unpaid"] != 0 {
		t.Errorf("the finance page's tables have these numbers of rows: %v", rows)
	}
	c.reportAs("owed", "refunded")
	c.reportAs("owed earlier", "refunded")
	if out := c.command(0, cancel, "2 sent, 100.00 EUR; 0 orders open", boxOffice); strings.Contains(out, "the shop") ||
		strings.Contains(out, done) {
		t.Error(out)
	}
	c.command(0, []string{"refund", "unpaid"}, "none")
	counted := map[string]int64{}
	for _, check := range c.reconcile().Checks {
		counted[check.Name] = check.Rows
	}
	if fmt.Sprint(counted["refunds"]) != c.query(`SELECT count(*) FROM ledger.refunds`) || counted["loose money"] == 0 ||
		counted["suspense"] == 0 || counted["allocations"] == 0 {
		t.Errorf("the checks report these numbers of rows: %v", counted)
	}
}

func (c *ownShopTest) reportAs(reference, outcome string) {
	c.t.Helper()
	c.do(0, "POST", "/v1/payment-outcomes",
		fmt.Sprintf(`{"provider":"adyen","reference":%q,"outcome":%q}`, reference, outcome), c.shop).want(c.t, 201, "")
}

func externalPaymentsAreSettled(t *testing.T, c *ownShopTest) {
	long, decomposed := strings.Repeat("é", 200), "e\u0301"
	for _, reference := range []string{`a:b/c "d",e`, "=1+1", "@escaped", long, decomposed, "x:y"} {
		c.sell(reference, "")
	}
	c.reportAs(`a:b/c "d",e`, "refunded")
	c.reportAs("=1+1", "charged_back")
	lines := []string{`t1,charge,"a:b/c ""d"",e",50.00,1.00`, `t2,refund,"a:b/c ""d"",e",-50.00,0`,
		"t3,charge,=1+1,50.00,1.00", "t4,dispute,=1+1,-50.00,15.00", "t5,charge,'@escaped,50.00,1.00",
		"t6,charge," + long + ",50.00,1.00", "t7,charge," + decomposed + ",50.00,1.00", "t8,payout,po 1,-100.00,0"}
	clearing := func(want string) {
		t.Helper()
		if got := c.query(`SELECT concat_ws(' ', balance, in_transit, at_provider, broken, unexplained)
			FROM ledger.v_clearing_accounts WHERE provider = 'adyen'`); got != want {
			t.Errorf("balance, in transit, at the provider, in discrepancies and unexplained are %s, want %s", got, want)
		}
	}
	clearing("20000 20000 0 0 0")
	c.command(2, c.settlement("", lines...), "or --provider adyen")
	c.command(0, c.settlement("adyen", lines...), "of adyen: 8 lines, 8 of them new")
	c.reconcile()
	clearing("8000 5000 3000 0 0")

	// The shop has refunded part of a payment at its provider, without a refund in the ledger.
	c.command(0, c.settlement("adyen", "v1,charge,x:y,50.00,0", "v2,refund,x:y,-10.00,0"))
	c.command(1, []string{"reconcile"}, "adyen x:y: refund mismatch")
	c.command(0, []string{"refund", "assign", "x:y", "--reason=goodwill"})
	c.reconcile()
	clearing("7000 0 7000 0 0")

	// The shop has refunded a charge that the API had rejected.
	c.command(0, c.settlement("adyen", "w1,charge,rejected,50.00,0", "w2,refund,rejected,-50.00,0"))
	c.reconcile()
	clearing("7000 0 7000 0 0")

	c.sell("short", "")
	c.command(0, c.settlement("adyen", "u1,charge,short,49.00,0", "u2,refund,@escaped,-50.00,0",
		"u3,dispute,"+decomposed+",-50.00,0", "u4,charge,unknown,1.00,0"))
	c.command(1, []string{"reconcile"}, "adyen short: amount mismatch", "adyen @escaped: refund mismatch",
		"adyen "+decomposed+": disputed", "adyen unknown: missing in ledger", "4 breaks")
	c.command(0, []string{"settlement", "withdraw", "5", "--reason=wrong"})
	clearing("12000 5000 7000 0 0")
	c.command(0, c.settlement("adyen", "s1,refund,short,5.00,0"), "line 2: the refund is positive")
	c.command(0, []string{"settlement", "withdraw", "6", "--reason=wrong sign"})
}
