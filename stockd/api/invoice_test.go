package api

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/orders"
	"ticketrush/stockd/ticket/paper/pdftest"
)

const companyJSON = `{"name":" <b>Quux</b>\t& Söhne","address":"=1+1 Weg\r\n\r\n10115 Berlin\u0007","country":"DE",
	"vat_id":"DE 123"}`

var company = contact.Billing{Name: "<b>Quux</b> & Söhne", Address: "=1+1 Weg\n10115 Berlin", Country: "DE",
	VATID: "DE 123"}

func TestInvoiceDetails(t *testing.T) {
	t.Parallel()
	c := newOwnShopCluster(t, 1)
	for slug, test := range map[string]func(*testing.T, *ownShopTest){
		"corrected": billingChangesUntilInvoiced, "invalid": invalidBillingChangesNothing,
		"external": externalOrderHasBilling, "discounted": discountsKeepTaxPercent, "rated": documentsShowRates,
	} {
		t.Run(slug, func(t *testing.T) { test(t, newOwnShopTest(t, c, slug)) })
	}
	c.reconcile()
}

// documents returns the invoice and credit notes of the order at a path.
func (c *ownShopTest) documents(path string) []orders.DocumentDoc {
	c.t.Helper()
	return decoded[orders.ReceiptDoc](c.t, c.do(0, "GET", path+"/receipt", "", c.clerk)).Documents
}

// payAtDesk pays the order at a path, and waits for its tickets.
func (c *ownShopTest) payAtDesk(path, payment string) {
	c.t.Helper()
	c.do(0, "POST", path+"/payments", payment, c.clerk).want(c.t, 201, "")
	c.until("it is issued", func() bool { return c.do(0, "GET", path, "", c.clerk).string("state") == "issued" })
}

// wantPrinted checks that both the page and the PDF of a receipt have each text.
func (c *ownShopTest) wantPrinted(path string, texts ...string) {
	c.t.Helper()
	page := c.do(0, "GET", path+"/receipt.html", "", c.clerk).want(c.t, 200, "")
	file := c.do(0, "GET", path+"/receipt.pdf", "", c.clerk).want(c.t, 200, "")
	pdf := strings.Join(pdftest.Pages(c.t, file.text), "\n")
	escape := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")
	for _, text := range texts {
		if page.shows(c.t, escape.Replace(text)); !strings.Contains(pdf, text) {
			c.t.Errorf("the PDF lacks %q: %s", text, pdf)
		}
	}
}

// exported returns some columns of the event's rows in an export. Commas separate columns, and semicolons rows.
func (c *ownShopTest) exported(kind string, columns ...string) string {
	c.t.Helper()
	day := func(offset int) string { return time.Now().AddDate(0, 0, offset).Format(time.DateOnly) }
	text := c.do(0, "GET", fmt.Sprintf("/admin/finance/exports/%s?from=%s&to=%s&event=%s", kind, day(-2), day(2), c.slug),
		"", bearerKey(opsKey)).want(c.t, 200, "").text
	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(string(text), "\ufeff"))).ReadAll()
	if err != nil {
		c.t.Fatal(err)
	}
	var out []string
	for _, row := range rows[1:] {
		var cells []string
		for _, column := range columns {
			cells = append(cells, row[slices.Index(rows[0], column)])
		}
		out = append(out, strings.Join(cells, ","))
	}
	return strings.Join(out, "; ")
}

func billingChangesUntilInvoiced(t *testing.T, c *ownShopTest) {
	hold, once := c.hold(`{"seat":"N-1-1"}`, ""), key(uuid.NewString())
	open := func(status int) result {
		return c.do(0, "POST", "/v1/holds/"+hold.string("id")+"/order", `{"buyer":{"billing":{"name":"Typo"}}}`,
			holdToken(hold), once).want(t, status, "")
	}
	o := open(201)
	path := "/v1/orders/" + o.string("id")
	c.pay(0, o)
	c.do(0, "GET", path+"/billing", "", orderToken(o)).want(t, 200, "").shows(t, `{"billing":{"name":"Typo"}}`)
	c.do(0, "PUT", path+"/billing", companyJSON, orderToken(o)).want(t, 200, "")
	open(200)
	if got := c.documents(path)[0].Billing; got == nil || *got != company {
		t.Errorf("after a correction and a retry, the recipient is %+v", got)
	}
	c.do(0, "PUT", path+"/billing", `{"name":"Other"}`, c.clerk).want(t, 409, "invoice-issued")
	c.do(0, "PUT", path+"/billing", companyJSON, c.clerk).want(t, 200, "")
	c.wantPrinted(path, "Billed to", company.Name, "10115 Berlin", "VAT ID: DE 123")
	if tables := c.tablesWith("Quux"); tables != "" {
		t.Errorf("the recipient is readable in %s", tables)
	}

	id, _ := rest.ParseID(o.string("id"), rest.PrefixOrder)
	c.onLedger(func(db *ledger.DB) error {
		_, err := db.Erase(t.Context(), id, "test", true, time.Now())
		return err
	})
	open(200)
	c.do(0, "PUT", path+"/billing", companyJSON, c.clerk).want(t, 409, "invoice-issued")
	if got := c.documents(path)[0]; got.Billing != nil || got.Unavailable != "erased" {
		t.Errorf("after an erasure: %+v", got)
	}
	c.wantPrinted(path, "no longer available")

	_, plain := c.order(`{"seat":"N-1-5"}`)
	c.payAtDesk(plain, deskPayment("cash"))
	for _, field := range []string{"billing", "discount", "taxes", "tax_rate", "list_price"} {
		if r := c.do(0, "GET", plain+"/receipt", "", c.clerk); strings.Contains(string(r.text), field) {
			t.Errorf("a plain receipt has %s: %s", field, r.text)
		}
	}
	c.do(0, "PUT", plain+"/billing", companyJSON, c.clerk).want(t, 409, "invoice-issued")
}

func invalidBillingChangesNothing(t *testing.T, c *ownShopTest) {
	hold := c.hold(`{"seat":"N-1-1"}`, "")
	open := "/v1/holds/" + hold.string("id") + "/order"
	long := func(n int) string { return strings.Repeat("ä", n) }
	for _, tc := range [][2]string{
		{"name", `"address":"Weg 1"`}, {"name", `"name":" \n"`}, {"name", `"name":"` + long(201) + `"`},
		{"name", `"name":"a\u0000"`}, {"address", `"name":"a","address":"` + long(401) + `"`},
		{"address", `"name":"a","address":"` + strings.Repeat(`a\n`, 9) + `"`},
		{"country", `"name":"a","country":"` + long(61) + `"`}, {"vat_id", `"name":"a","vat_id":"` + long(41) + `"`},
	} {
		c.do(0, "POST", open, `{"buyer":{"billing":{`+tc[1]+`}}}`, holdToken(hold)).want(t, 422, "invalid").
			shows(t, "/buyer/billing/"+tc[0])
	}
	o := c.do(0, "POST", open, "", holdToken(hold)).want(t, 201, "")
	path := "/v1/orders/" + o.string("id") + "/billing"
	c.do(0, "PUT", path, `{}`, orderToken(o)).want(t, 422, "invalid").shows(t, `"/name"`)
	c.do(0, "GET", path, "", orderToken(o)).want(t, 200, "").shows(t, "{}")
	c.do(0, "PUT", path, fmt.Sprintf(`{"name":%q,"address":%q,"country":%q,"vat_id":%q}`, long(200),
		strings.Repeat(long(48)+"\n", 8)+"\n", long(60), long(40)), orderToken(o)).want(t, 200, "")
}

func externalOrderHasBilling(t *testing.T, c *ownShopTest) {
	c.change(c.slug, `{"external_invoices":true}`).want(t, 200, "")
	o := c.record(c.hold(`{"seat":"N-1-1"}`, ""), "1", isPaid+`,"order":{"buyer":{"billing":`+companyJSON+`}}`).
		want(t, 201, "")
	c.await(o, "issued")
	if got := c.documents("/v1/orders/" + o.string("id"))[0].Billing; got == nil || *got != company {
		t.Errorf("the recipient is %+v", got)
	}
}

// sellDiscounted sells items with a discount in percent, issues the invoice, and returns the order's path.
func (c *ownShopTest) sellDiscounted(items string, percent int, payment string) string {
	c.t.Helper()
	as := []option{c.clerk}
	if percent > 0 {
		terms := fmt.Sprintf(`"discount":{"percent":%d}`, percent)
		as = append(as, saleCode(c.codes(c.slug, "c"+uuid.NewString()[:8], 1, `"uses":9,`+terms)[0]))
	}
	hold := c.do(0, "POST", c.path+"/holds", `{"items":[`+items+`]}`, as...).want(c.t, 201, "")
	path := "/v1/orders/" + c.do(0, "POST", "/v1/holds/"+hold.string("id")+"/order",
		`{"buyer":{"billing":`+companyJSON+`}}`, c.clerk).want(c.t, 201, "").string("id")
	c.payAtDesk(path, payment)
	c.documents(path)
	return path
}

func discountsKeepTaxPercent(t *testing.T, c *ownShopTest) {
	price := func(face, fee, tax int) {
		c.change(c.slug, fmt.Sprintf(`{"prices":[{"category":"B","type":"adult","face":%d,"fee":%d,"tax":%d}]}`, face, fee,
			tax)).want(t, 200, "")
	}
	const floor = `{"area":"floor"}`
	cash := deskPayment("cash")
	price(4990, 0, 948)
	c.sellDiscounted(floor, 0, cash)
	path := c.sellDiscounted(floor, 25, cash)
	price(1290, 0, 245)
	for _, percent := range []int{10, 30, 50} {
		c.sellDiscounted(floor, percent, cash)
	}
	price(1290, 150, 101)
	c.sellDiscounted(floor, 30, cash)
	c.sellDiscounted(floor, 0, `{"provider":"desk","method":"free","reason":"press"}`)
	if got := c.documents(path)[0]; got.Discount != 1248 || got.Net != 3742 || got.Taxes != nil {
		t.Errorf("the discounted invoice is %+v", got)
	}
	c.wantPrinted(path, "€49.90", "-€12.48", "off the list price of €59.38")

	const want = "4990,19; 3742,19; 1161,19; 903,19; 645,19; 1053,7; 0,0"
	if got := c.exported("invoices", "net_minor", "tax_percent"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	// Earlier releases stored no list price.
	c.execute(`BEGIN; SET LOCAL session_replication_role = replica;
		UPDATE ledger.order_lines SET list_face = NULL, list_fee = NULL, list_tax = NULL WHERE order_id IN (
			SELECT o.id FROM ledger.orders o JOIN ledger.events e ON e.id = o.event WHERE e.slug = 'discounted'); COMMIT`)
	if got := c.exported("invoices", "net_minor", "tax_percent"); got != want {
		t.Errorf("without list prices: got %s, want %s", got, want)
	}
}

func documentsShowRates(t *testing.T, c *ownShopTest) {
	c.change(c.slug, `{"prices":[{"category":"A","type":"adult","face":5000,"fee":200,"tax_rate":8.875,"fee_tax_rate":19},
		{"category":"B","type":"adult","face":2000,"fee":100,"tax_rate":19},
		{"category":"B","type":"child","face":1000,"fee":0,"tax":70}]}`).want(t, 200, "")
	path := c.sellDiscounted(`{"seat":"N-1-1"},{"area":"floor"},{"area":"floor","type":"child"}`, 10, deskPayment("cash"))
	single := func(form, number string) result {
		return c.do(0, "GET", path+"/receipt."+form+"?document="+number, "", c.clerk)
	}
	invoice := c.documents(path)[0].Number
	before := single("pdf", invoice).want(t, 200, "")
	c.do(0, "POST", path+"/refunds", `{"items":[{"seat":"N-1-1"}]}`, bearerKey(opsKey)).want(t, 201, "")
	docs := c.documents(path)
	if string(single("pdf", invoice).text) != string(before.text) {
		t.Error("a refund changed the invoice")
	}
	single("pdf", "HOUSE-999999").want(t, 404, "not-found")
	note := single("html", docs[1].Number).want(t, 200, "")
	note.shows(t, "<h1>Credit note "+docs[1].Number)
	note.shows(t, "Corrects invoice "+invoice)
	if text := string(note.text); strings.Contains(text, "child") || strings.Contains(text, "Invoice "+invoice) {
		t.Errorf("the credit note has other lines or documents: %s", text)
	}
	c.wantPrinted(path, "Corrects invoice "+invoice)
	for i, want := range []string{
		`800 [{"tax_rate":8.875,"net":4500,"tax":399},{"tax_rate":19,"net":2100,"tax":399},{"net":900,"tax":63}]`,
		`500 [{"tax_rate":8.875,"net":4500,"tax":399},{"tax_rate":19,"net":200,"tax":38}]`,
	} {
		taxes, err := json.Marshal(docs[i].Taxes)
		if got := fmt.Sprintf("%d %s", docs[i].Discount, taxes); got != want || err != nil || *docs[i].Billing != company {
			t.Errorf("%s: got %s, want %s: %v", docs[i].Kind, got, want, err)
		}
	}
	c.wantPrinted(path, "Tax at 8.875% on €45.00", "Tax at 19% on €21.00", "Tax on €9.00", "Tax at 19% on €2.00",
		"Total tax", "Tax on the fee: 19%")
	c.do(0, "GET", path+"/receipt.html?lang=de", "", c.clerk).shows(t, "8,875\u00a0% Steuer auf 45,00")

	c.sellDiscounted(`{"area":"floor"}`, 0, deskPayment("cash"))
	if got, want := c.exported("invoices", "tax_minor", "tax_percent"), "861,; -437,; 399,19"; got != want {
		t.Errorf("invoices: got %s, want %s", got, want)
	}
	const want = "8.875,2300:8.875,4500,399; 19,2300:19,2100,399; ,2300,900,63; " +
		"8.875,2300:8.875,-4500,-399; 19,2300:19,-200,-38; 19,2300:19,2100,399"
	if got := c.exported("invoice-taxes", "tax_percent", "account", "net_minor", "tax_minor"); got != want {
		t.Errorf("invoice-taxes: got %s, want %s", got, want)
	}
}
