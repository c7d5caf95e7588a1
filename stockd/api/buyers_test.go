package api

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/xuri/excelize/v2"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/buyers"
	"ticketrush/stockd/internal/rest/events"
)

const buyersPath = "/v1/events/buyers/buyers"

// sellToBuyers creates an unpaid order, an order with one refunded and one checked-in ticket of three, and an order
// whose contact is erased. It returns the paths of the last two.
func sellToBuyers(t *testing.T, c *cluster) (used, erased string) {
	ops := bearerKey(opsKey)
	c.eventAt("buyers", time.Now().Add(time.Hour))
	open := func(name string, seats ...string) result {
		hold := c.do(0, "POST", "/v1/events/buyers/holds", adults(seats...), c.visitor(120)).want(t, 201, "")
		return c.do(0, "POST", "/v1/holds/"+hold.string("id")+"/order",
			fmt.Sprintf(`{"buyer":{"name":%q,"email":"buyer@example.org"}}`, name), holdToken(hold)).want(t, 201, "")
	}
	first := open("=1+1", "N-1-1", "N-1-2", "N-1-3")
	used = "/v1/orders/" + first.string("id")
	code := c.pay(0, first).body["tickets"].([]any)[0].(map[string]any)["code"]
	c.do(0, "POST", "/v1/events/buyers/checkins", fmt.Sprintf(`{"gate":"a","code":%q}`, code), ops).shows(t, `"ok"`)
	c.do(0, "POST", used+"/refunds", `{"items":[{"seat":"N-1-3"}]}`, ops).want(t, 201, "")
	c.until("the refund is sent", func() bool { return c.do(0, "GET", used, "", ops).string("state") == "issued" })
	second := open("Erased", "N-1-4")
	c.pay(0, second)
	c.onLedger(func(db *ledger.DB) error {
		_, err := db.Erase(t.Context(), uuid.MustParse(second.string("id")[len(rest.PrefixOrder):]), "test", true, time.Now())
		return err
	})
	open("Unpaid", "N-1-5")
	return used, "/v1/orders/" + second.string("id")
}

func buyersAreListed(t *testing.T, c *cluster) {
	used, erased := sellToBuyers(t, c)
	support := c.key("buyers", "", time.Time{}, rest.ScopeSupport)
	var got []string
	for query := "?limit=1"; query != ""; {
		page := decoded[buyers.PageDoc](t, c.do(1, "GET", buyersPath+query, "", support))
		for _, o := range page.Orders {
			got = append(got, fmt.Sprintln("/v1/orders/"+o.ID, o.Buyer.Name, o.Buyer.Email, o.State, o.Tickets, o.CheckedIn,
				o.Total, o.Refunded))
		}
		if query = ""; page.HasMore {
			query = "?limit=1&starting_after=" + page.NextCursor
		}
	}
	want := []string{erased + "   issued 1 0 8950 0\n", used + " =1+1 buyer@example.org issued 2 1 26850 8950\n"}
	if !slices.Equal(got, want) {
		t.Errorf("the list is %q, want %q", got, want)
	}
	c.do(1, "GET", used+"/ticket-states", "", support).shows(t,
		`[{"checked_in":true,"transferred":false},{"checked_in":false,"transferred":false},{"checked_in":false`)
	for _, query := range []string{"?limit=0", "?limit=501", "?limit=x", "?starting_after=", "/export?format=json",
		"?starting_after=ord_" + uuid.NewString(), "/export?locale=x-y-z"} {
		c.do(1, "GET", buyersPath+query, "", support).want(t, 422, "invalid")
	}
	c.eventAt("no-buyers", time.Now().Add(time.Hour))
	c.do(1, "GET", "/v1/events/no-buyers/buyers", "", support).shows(t, `"orders":[]`)
	c.do(1, "GET", "/v1/events/no-buyers/buyers?starting_after="+used[len("/v1/orders/"):], "", support).
		want(t, 422, "invalid")
	buyersAreExported(t, c, support)

	totals := func() buyers.TotalsDoc {
		return decoded[buyers.TotalsDoc](t, c.do(1, "GET", buyersPath+"/totals", "", support))
	}
	if got := totals(); got != (buyers.TotalsDoc{Orders: 2, Tickets: 3, Amount: 26850, Currency: "EUR"}) {
		t.Errorf("the totals are %+v", got)
	}
	c.do(0, "POST", "/v1/events/buyers/cancellation", `{"reason":"rain"}`, bearerKey(opsKey)).want(t, 202, "")
	c.until("both orders are refunded", func() bool {
		got := totals()
		if got.Orders+got.CancelledOrders != 2 || got.Amount+got.CancelledAmount != 26850 {
			t.Fatalf("during the cancellation, the totals are %+v", got)
		}
		return got.Orders == 0
	})
}

func buyersAreExported(t *testing.T, c *cluster, support option) {
	csv := string(c.do(1, "GET", buyersPath+"/export", "", support).want(t, 200, "").text)
	if !strings.Contains(csv, ",'=1+1,buyer@example.org,") || !strings.Contains(csv, ",issued,2,1,268.50,89.50,EUR") ||
		strings.Count(csv, "\n") != 3 || strings.Contains(csv, "Erased") {
		t.Errorf("the CSV file is\n%s", csv)
	}
	book, err := excelize.OpenReader(bytes.NewReader(c.do(1, "GET", buyersPath+"/export?format=xlsx", "", support).text))
	if err != nil {
		t.Fatal(err)
	}
	defer book.Close()
	name, _ := book.GetCellValue(book.GetSheetName(0), "C3")
	if formula, _ := book.GetCellFormula(book.GetSheetName(0), "C3"); name != "=1+1" || formula != "" {
		t.Errorf("the workbook has the name %q, and the formula %q", name, formula)
	}
	for _, want := range []string{"buyers.read", "buyers.exportcsv", "buyers.exportxlsx"} {
		if !slices.ContainsFunc(c.auditLog(t, "buyers"), func(e events.ChangeDoc) bool { return e.Action+e.Detail == want }) {
			t.Errorf("the audit log lacks %s", want)
		}
	}
}
