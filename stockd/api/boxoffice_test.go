package api

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/xuri/excelize/v2"

	"ticketrush/ledger"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/boxoffice"
)

// boxOfficeTest is a cluster with one event and a box office clerk.
type boxOfficeTest struct {
	*cluster
	t     *testing.T
	slug  string
	path  string
	clerk option // API key of the clerk, Grace
}

func newBoxOfficeTest(t *testing.T, c *cluster, slug string) *boxOfficeTest {
	c.event(slug, strings.Replace(string(chartText()), "Little theatre", slug, 1), "application/json", `"adult","child"`,
		e2ePrices)
	made := c.do(0, "POST", "/v1/keys", `{"name":"`+slug+`","person":"Grace","roles":["box_office"]}`, bearerKey(opsKey))
	return &boxOfficeTest{c, t, slug, "/v1/events/" + slug, bearerKey(made.want(t, 201, "").string("key"))}
}

func decoded[T any](t testing.TB, r result) (doc T) {
	t.Helper()
	if err := json.Unmarshal(r.text, &doc); err != nil || r.status >= 300 {
		t.Fatalf("%v: %s", err, r.text)
	}
	return doc
}

func (c *boxOfficeTest) order(items string) (result, string) {
	c.t.Helper()
	h := c.do(0, "POST", c.path+"/holds", `{"items":[`+items+`]}`, c.clerk).want(c.t, 201, "")
	o := c.do(1, "POST", "/v1/holds/"+h.string("id")+"/order", "", c.clerk).want(c.t, 201, "")
	return o, "/v1/orders/" + o.string("id")
}

func deskPayment(method string) string { return `{"provider":"desk","method":"` + method + `"}` }

// csv checks the rows of a CSV report, excluding its header.
func (c *boxOfficeTest) csv(path string, as option, lines ...string) {
	c.t.Helper()
	_, got, _ := strings.Cut(string(c.do(0, "GET", path+"&format=csv", "", as).want(c.t, 200, "").text), "\r\n")
	if want := strings.Join(lines, "\r\n"); strings.TrimSpace(got) != want {
		c.t.Errorf("%s:\n%s\nwant\n%s", path, got, want)
	}
}

func (c *cluster) execute(statement string) {
	c.t.Helper()
	c.onLedger(func(db *ledger.DB) error {
		_, err := db.SQL().ExecContext(c.t.Context(), statement)
		return err
	})
}

func TestBoxOffice(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2, "STOCKD_INTERNAL_KEY="+clusterKey)
	// End the business day in 12 hours, so that it cannot roll over during the test.
	c.execute(`INSERT INTO ledger.business_day_ends(first_day, time_zone, ends_at, set_by)
		VALUES ('2000-01-01', 'UTC', (now() AT TIME ZONE 'UTC' + interval '12 hours')::time(0), 'test')`)
	for slug, test := range map[string]func(*testing.T, *boxOfficeTest){
		"till": tillAddsUp, "refusals": boxOfficeRejects, "twice": boxOfficeChargesOnce, "cancelled": tillOfCancelledEvent,
		"guests": guestsGetTickets, "faults": guestListErrors, "undone": guestListRollsBack, "race": guestListsRace,
		"full": guestsFillVenue, "names": guestsByName, "retried": guestListIsRetried, "press": guestsOfAnAllocation,
		"declined": guestsWhoDeclinedGetNoTickets, "prices": checkReportPrices,
	} {
		t.Run(slug, func(t *testing.T) { test(t, newBoxOfficeTest(t, c, slug)) })
	}
	c.reconcile()
	t.Run("forged", func(t *testing.T) { forgedTill(t, newBoxOfficeTest(t, c, "forged")) })
}

func tillAddsUp(t *testing.T, c *boxOfficeTest) {
	ops := bearerKey(opsKey)
	_, cash := c.order(`{"seat":"N-1-1"},{"seat":"N-1-2","type":"child"},{"area":"floor"}`)
	_, card := c.order(`{"seat":"S-1-1"}`)
	_, free := c.order(`{"seat":"S-1-2"}`)
	c.do(0, "POST", cash+"/payments?dry_run=true", deskPayment("card"), c.clerk).want(t, 200, "")
	c.do(0, "POST", cash+"/payments", deskPayment("cash"), c.clerk).want(t, 201, "")
	c.do(1, "POST", card+"/payments", deskPayment("card"), ops).want(t, 201, "")
	c.do(1, "POST", free+"/payments", deskPayment("free"), c.clerk).want(t, 201, "")
	c.do(1, "POST", cash+"/refunds", `{"items":[{"seat":"N-1-2"}]}`, ops).want(t, 201, "")
	till := "/v1/till?event=" + c.slug
	c.until("the refund is posted",
		func() bool { return decoded[boxoffice.TillDoc](t, c.do(0, "GET", till, "", ops)).Reconciled })
	rows := []string{"Ada,card,EUR,1,0,50.00,0.00,50.00,50.00,0.00", "Ada,cash,EUR,0,1,0.00,48.50,-48.50,-48.50,0.00",
		"Grace,cash,EUR,3,0,187.00,0.00,187.00,187.00,0.00", "Grace,free,EUR,1,0,0.00,0.00,0.00,0.00,50.00"}
	c.csv(till, ops, rows...)
	c.csv(till, c.clerk, rows[2:]...)
	c.csv(till+"&day=2020-01-01", ops)
	c.csv("/v1/till?by=order", c.key("stranger", "other", time.Time{}, rest.ScopeOrganiser))
	c.do(0, "GET", till+"&person=Ada", "", c.clerk).want(t, 403, "forbidden")
	for _, query := range []string{"day=1.5.2027", "day=0000-01-01", "by=x", "format=pdf", "format=csv&locale=xx"} {
		c.do(0, "GET", till+"&"+query, "", ops).want(t, 400, "malformed")
	}
	if doc := decoded[boxoffice.TillDoc](t, c.do(0, "GET", till+"&by=order", "", ops)); len(doc.Rows) != 4 {
		t.Errorf("by order: %+v", doc)
	}
	if page := c.do(0, "GET", cash+"/receipt.html", "", ops); !bytes.Contains(page.text, []byte("Paid in cash")) {
		t.Errorf("receipt: %s", page.text)
	}

	c.until("the seat is back", func() bool { return c.available() == 76 })
	c.csv(c.path+"/report?by=allocation&locale=de", ops, "public;80;0;0;4;188,50;EUR;3;62,83;1;50,00;0;0,00")
	ev := c.do(0, "GET", c.path, "")
	c.do(0, "PATCH", c.path, `{"time_zone":"Asia/Kathmandu"}`, ops, header("If-Match",
		ev.header.Get("ETag"))).want(t, 200, "")
	var amount int64
	for _, row := range decoded[boxoffice.ReportDoc](t, c.do(0, "GET", c.path+"/report?by=hour", "", ops)).Rows {
		if amount += row.Amount; !strings.HasSuffix(row.Key, ":00:00+05:45") {
			t.Errorf("an hour begins at %s", row.Key)
		}
	}
	book, err := excelize.OpenReader(bytes.NewReader(c.do(0, "GET", c.path+"/report?by=category&format=xlsx", "",
		ops).text))
	if err != nil {
		t.Fatal(err)
	}
	cells, _ := book.GetRows("report-by-category")
	if got := fmt.Sprint(amount, cells[1:]); got != "18850 [[A 1 0 0 1 88.50 EUR 1 88.50 0 0.00 0 0.00] "+
		"[B 3 0 0 3 100.00 EUR 2 50.00 1 50.00 0 0.00]]" {
		t.Error(got)
	}
}

func (c *boxOfficeTest) available() int64 {
	row := decoded[boxoffice.ReportDoc](c.t, c.do(0, "GET", c.path+"/report", "", bearerKey(opsKey))).Rows[0]
	return row.Seats - row.Held - row.Paying - row.Sold
}

func boxOfficeRejects(t *testing.T, c *boxOfficeTest) {
	o, path := c.order(`{"seat":"N-1-1"}`)
	c.do(0, "POST", path+"/payments", deskPayment("cash"), orderToken(o)).want(t, 403, "forbidden")
	c.do(0, "POST", path+"/payments", deskPayment("free"), orderToken(o),
		c.key("seller", "", time.Time{}, rest.ScopeSell)).want(t, 403, "forbidden")
	for _, body := range []string{deskPayment("gold"), `{"provider":"desk"}`, `{"provider":"sandbox","method":"free"}`} {
		c.do(0, "POST", path+"/payments", body, c.clerk).want(t, 422, "invalid")
	}
	same := key(uuid.NewString())
	c.do(0, "POST", path+"/payments", deskPayment("cash"), c.clerk, same).want(t, 201, "")
	c.do(1, "POST", path+"/payments", deskPayment("cash"), c.clerk, same).want(t, 200, "")
	c.do(1, "POST", path+"/payments", deskPayment("card"), c.clerk, same).want(t, 422, "key-reused")
	c.do(1, "POST", path+"/refunds", "", c.key("hotline", "", time.Time{}, rest.ScopeSupport)).want(t, 403, "forbidden")

	o, path = c.order(`{"seat":"N-1-2"}`)
	c.do(0, "POST", path+"/payments", `{"provider":"sandbox"}`, orderToken(o)).want(t, 201, "")
	c.do(0, "POST", path+"/payments", deskPayment("cash"), c.clerk).want(t, 409, "illegal-transition")
}

func boxOfficeChargesOnce(_ *testing.T, c *boxOfficeTest) {
	_, path := c.order(`{"seat":"S-1-1"}`)
	var clerks sync.WaitGroup
	for i := range 6 {
		clerks.Go(func() { c.do(i, "POST", path+"/payments", deskPayment("cash"), c.clerk) })
	}
	clerks.Wait()
	c.csv("/v1/till?event="+c.slug, c.clerk, "Grace,cash,EUR,1,0,50.00,0.00,50.00,50.00,0.00")
}

// tillOfCancelledEvent checks that the refunds of a cancelled event are not charged to any clerk's till.
func tillOfCancelledEvent(t *testing.T, c *boxOfficeTest) {
	ops := bearerKey(opsKey)
	_, path := c.order(`{"seat":"S-1-1"}`)
	c.do(0, "POST", path+"/payments", deskPayment("invoice"), c.clerk).want(t, 201, "")
	decoded[any](t, c.do(0, "POST", c.path+"/cancellation", `{"reason":"storm"}`, ops))
	c.until("it is refunded", func() bool { return c.do(0, "GET", path, "", ops).string("state") == "refunded" })
	c.csv("/v1/till?event="+c.slug, ops, ",invoice,EUR,0,1,0.00,50.00,-50.00,-50.00,0.00",
		"Grace,invoice,EUR,1,0,50.00,0.00,50.00,50.00,0.00")
	c.invite("", "name\nAda").want(t, 409, "not-on-sale")
}

func forgedTill(t *testing.T, c *boxOfficeTest) {
	_, path := c.order(`{"seat":"S-1-1"}`)
	c.do(0, "POST", path+"/payments", deskPayment("cash"), c.clerk).want(t, 201, "")
	c.execute(`ALTER TABLE ledger.desk_payments DISABLE TRIGGER append_only;
		UPDATE ledger.desk_payments SET amount = amount - 1 WHERE amount > 0`)
	if decoded[boxoffice.TillDoc](t, c.do(0, "GET", "/v1/till", "", c.clerk)).Reconciled {
		t.Error("the till reconciles")
	}
	c.onLedger(func(db *ledger.DB) error {
		report, err := reconcile.Run(t.Context(), db, reconcile.Options{})
		if err == nil && !strings.Contains(fmt.Sprint(report.Checks), "the tills have 49.99 EUR") {
			t.Errorf("%+v", report.Checks)
		}
		return err
	})
}
