package command

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"ticketrush/stockd/command/failure"
)

func TestEventCommandsSellGoods(t *testing.T) {
	t.Parallel()
	n := newTestNode(t)
	n.start()
	defer n.shutdown()
	event := func(works bool, want string, args ...string) string {
		t.Helper()
		code, out, errs := stockd(t, slices.Concat([]string{"event"}, args,
			[]string{"--url", "http://" + n.addr[0], "--api-key-file", n.file("api")})...)
		got := strings.Join(strings.Fields(out+errs), " ")
		if (code == failure.Done) != works || !strings.Contains(got, want) {
			t.Errorf("%q: exit code %d, want output %q\n%s%s", args, code, want, out, errs)
		}
		return out
	}
	create := func(rows string, flags ...string) []string {
		file := filepath.Join(t.TempDir(), "stock.csv")
		if err := os.WriteFile(file, []byte("sku,name,quantity,price\nEU42,Runner,3,139\n\n"+rows), 0o600); err != nil {
			t.Fatal(err)
		}
		return append([]string{"create", file, "--goods", "--name", "Drop", "--currency", "eur"}, flags...)
	}
	event(false, `stock.csv, line 4, sku: The SKU "eu42" is listed twice`, create("eu42,,1,5\n")...)
	event(false, "stock.csv, line 4, quantity", create("EU43,,0,5\n")...)
	event(false, "line 4", create("EU43,,1,free\n")...)
	event(false, "has no date", create("", "--starts-at", "2037-01-01 10:00")...)
	event(true, `EU42 "Runner" 3 139.00`, create("", "--dry-run")...)
	event(true, "drop: Drop, 5 units, on_sale holds by API key only",
		create("EU43,,2,149.5\n", "--open", "--holds", "key", "--limit", "account=2")...)
	event(true, "drop on_sale - 5", "list")
	event(true, `EU43 "EU43" 2 99.00 1.00`, "change", "drop", "--price", "EU43=99+1")
	event(false, "the SKUs are EU42, EU43", "change", "drop", "--price", "EU44=99")
	event(true, `external_invoices: "false" → "true" holds: "key" → "public"`, "change", "drop", "--holds", "public",
		"--external-invoices")
	event(true, `external_invoices: "true" → "false"`, "change", "drop", "--no-external-invoices")
	event(true, "from 2 to 9", "capacity", "drop", "EU43", "9")
	event(false, "billing", "sell", "drop", "--area", "EU42", "--method", "cash", "--billing-vat-id", "DE1")
	order := strings.Fields(event(true, "139.00 EUR", "sell", "drop", "--area", "EU42", "--method", "cash",
		"--billing-name", "Example GmbH", "--billing-address", "Weg 1, Hof 2", "--billing-address", "Berlin") + " -")[0]
	event(true, "refunded; not restocked", "refund", order, "--no-restock")
	event(true, `goods; room "" 12 units`, "show", "drop")

	event(true, "116.81 0.00 22.19 139.00 EUR 19 % tax included",
		create("", "--dry-run", "--slug", "taxed", "--tax-rate", "19%", "--tax-included")...)
	event(false, `--tax-rate "190": a tax rate is a percentage`, "change", "drop", "--tax-rate", "190")
	event(true, "92.52 0.84 6.64 100.00 EUR 7 % tax included, fee 19 %", "change", "drop", "--tax-rate", "7",
		"--fee-tax-rate", "19", "--tax-included")
	event(true, "100.00 0.84 7.16 108.00 EUR 7 % tax included, fee 19 %", "change", "drop", "--price", "EU43=107")
	event(true, "100.00 0.84 7.66 108.50 EUR 7.5 % tax added, fee 19 %", "change", "drop", "--tax-rate", "7,5",
		"--no-tax-included")
	event(true, `→ "100.00 EUR + 0.84 fee + 7.66 tax"`, "change", "drop", "--tax-rate", "none")
}
