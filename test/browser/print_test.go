//go:build browser

package browser

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// testOrderLink opens an order on another device by its link, and checks that truncated links fail.
func testOrderLink(t *testing.T, demo demoInfo, chromium context.Context, ada *fan) {
	ada.do("ask for a link", chromedp.Navigate(demo.Site+"/tickets"), visible(".ticket img"),
		click("#minor button:last-child"), visible("#order-link"))
	link := eval[string](ada, `document.querySelector('#order-link').value`)
	if address, secret, _ := strings.Cut(link, "#"); address != demo.Site+"/o/" || len(secret) < 40 {
		t.Fatalf("the link is %q", link)
	}
	ada.auditShopPage("a link for another device")
	tickets := eval[int](ada, `document.querySelectorAll('.ticket').length`)
	laptop := newFan(t, chromium, "Another device", 320)
	for what, wrong := range map[string]string{"half of the link": link[:len(link)-9],
		"no link at all": demo.Site + "/o/"} {
		laptop.do("follow "+what, chromedp.Navigate("about:blank"), chromedp.Navigate(wrong))
		laptop.expectText("#heading", "This link doesn’t work")
		laptop.auditShopPage(what)
	}
	laptop.do("follow the link", chromedp.Navigate("about:blank"), chromedp.Navigate(link))
	laptop.until("see the same order",
		fmt.Sprintf(`location.pathname === '/tickets' && location.hash === '' && `+
			`document.querySelectorAll('.ticket').length === %d`, tickets))
	laptop.auditShopPage("the order on another device")
	laptop.checkTokensPrivate("the order on another device")
	laptop.do("open the page again", chromedp.Navigate(demo.Site+"/tickets"))
	laptop.until("find it", fmt.Sprintf(`document.querySelectorAll('.ticket').length === %d`, tickets))
}

// testPrinting checks the HTML and PDF versions of an order's tickets, a single ticket, and the receipt with its
// invoice.
func testPrinting(t *testing.T, demo demoInfo, ada *fan) {
	issuer := filepath.Join(t.TempDir(), "issuer")
	if err := os.WriteFile(issuer, []byte("Harbour Arena Ltd\nQuay 1, 20457 Hamburg\nVAT DE123456789\n"),
		0o600); err != nil {
		t.Fatal(err)
	}
	demo.runStockd(t, "invoice", "issuer", "house", "--file", issuer)
	order := eval[string](ada, `new URLSearchParams(location.search).get('order')`)
	ticket := eval[string](ada, `document.querySelector('.ticket:not(.gone)').dataset.ticket`)
	printed := []struct{ name, at, says string }{
		{"tickets", "/v1/orders/" + order + "/tickets", "Northern Lights"},
		{"ticket", "/v1/tickets/" + ticket, "Row "},
		{"receipt", "/v1/orders/" + order + "/receipt", "Harbour Arena Ltd"},
	}
	for _, p := range printed {
		for _, lang := range []string{"ar", "de", "en"} {
			ada.do("look at the "+p.name, chromedp.Navigate(demo.Site+p.at+".html?tz=Europe/Berlin&lang="+lang),
				visible("html[lang="+lang+"]"))
			ada.auditScreens("the printed " + p.name + " " + lang)
		}
		ada.expectText("main", p.says)
	}
	ada.expectText("section h2", "Invoice HOUSE-")
	ada.expectText("tfoot", "Total")
	// The CSP of the print pages forbids fetch.
	ada.do("go back to the shop", chromedp.Navigate(demo.Site+"/tickets?order="+order), visible(".ticket img"))
	for _, p := range printed {
		pdf := ada.fetchBody(p.at + ".pdf?tz=Europe/Berlin")
		if !bytes.HasPrefix(pdf, []byte("%PDF-")) {
			t.Errorf("the %s as PDF begins with %q", p.name, pdf[:min(len(pdf), 20)])
		}
		if dir := os.Getenv("SHOTS"); dir != "" {
			if err := os.WriteFile(filepath.Join(dir, p.name+".pdf"), pdf, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// fetchBody fetches path from the fan's current page and returns the response body.
func (f *fan) fetchBody(path string) []byte {
	f.t.Helper()
	text := eval[string](f,
		fmt.Sprintf(`fetch(%q).then((r) => r.ok ? r.blob() : Promise.reject(new Error(r.status))).then((b) => new Promise((done) => {
		const reader = new FileReader();
		reader.onload = () => done(reader.result.split(',')[1]);
		reader.readAsDataURL(b);
	}))`, path))
	data, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		f.t.Fatal(err)
	}
	return data
}

// testReturn returns one of two tickets for a refund, which is possible only once the event allows it.
func testReturn(t *testing.T, demo demoInfo, chromium context.Context) {
	hal := newFan(t, chromium, "Hal gives back", 0)
	order := hal.buy(demo, 2)
	if eval[bool](hal, `document.querySelector('.return') !== null`) {
		t.Error("tickets can be returned before the event allows it")
	}
	demo.enableReturns(t)
	// The serving node may see the change slightly later.
	hal.until("see that tickets are taken back",
		`document.querySelector('.return summary') !== null || (performance.now() > 2000 && location.reload(), false)`)
	hal.do("think about it", click(".return summary"), visible(".return .button"))
	hal.auditShopPage("about to give a ticket back")
	price := eval[string](hal, `document.querySelector('.return .button').textContent.match(/[\d.]+/)[0]`)
	hal.do("give it back, by keyboard", chromedp.Focus(chromedp.CSS(".return .button")), chromedp.KeyEvent(kb.Enter))
	hal.until("see one void and one good",
		`document.querySelectorAll('.ticket.gone').length === 1 && document.querySelectorAll('.ticket img').length === 1`)
	hal.expectText(".gone .void", "This ticket was refunded")
	hal.expectText("#receipt", "Refunded")
	hal.expectText("#receipt", price)
	hal.expectText("#heading", "Enjoy the show")
	hal.auditShopPage("one of two tickets given back")
	hal.do("look at the receipt", chromedp.EmulateViewport(1280, 900),
		chromedp.Navigate(demo.Site+"/v1/orders/"+order+"/receipt.html"))
	hal.expectText("main", "Credit note HOUSE-")
	hal.expectText("tfoot", "Refunded")
	hal.auditScreens("a receipt with a credit note")
}
