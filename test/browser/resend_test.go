//go:build browser

package browser

import (
	"database/sql"
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	_ "github.com/lib/pq"
)

// TestShopResendsTickets checks that the order page shows the recipient and resends the tickets, and that a buyer can
// recover an order by email address, in the order's language.
func TestShopResendsTickets(t *testing.T) {
	demo, chromium := startDemo(t, "--nodes", "1"), startChromium(t)
	ada, laptop := newFan(t, chromium, "Ada gets mail", 390), newFan(t, chromium, "Ada's new laptop", 0)
	ada.do("choose German", chromedp.Navigate(demo.Site+"/?lang=de"))
	order := ada.buy(demo, 2)
	ada.expectText("#lead", "Wir haben Ihre Tickets an ada@example.org gesendet.")
	ada.expectText("#number", order[len(order)-12:])

	// The demo's mailbox accepts every message, so simulate a failed delivery in the outbox.
	db, err := sql.Open("postgres", demo.Postgres)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.ExecContext(t.Context(), `UPDATE ledger.mails SET state = 'failed'`); err != nil {
		t.Fatal(err)
	}
	ada.do("open the page again", chromedp.Reload())
	ada.expectText("#lead.bad", "kam nicht an")
	ada.auditShopPage("a failed mail")
	for mails := 2; mails <= 4; mails++ {
		ada.do("send it again", click("#buttons :last-child:not([aria-busy])"))
		ada.expectText("#note", "Wir senden Ihre Tickets")
		laptop.awaitMail(demo, mails)
		ada.expectText("#lead:not(.bad)", "gesendet")
	}
	ada.do("send it once too often", click("#buttons :last-child"))
	ada.expectText("#note.bad", "Versuchen Sie es später")

	laptop.do("look for the tickets", chromedp.Navigate(demo.Site+"/"), click("a#lost"), visible("#lost-email"),
		typeText("#lost-email", "Ada@Example.org"+kb.Enter))
	laptop.expectText("#lost-says", "If Ada@Example.org has tickets")
	laptop.auditShopPage("lost tickets")
	laptop.do("follow the mail's link", chromedp.Navigate(laptop.awaitMail(demo, 5)))
	laptop.expectText("#heading", "Viel Vergnügen")
	laptop.expectText("#number", order[len(order)-12:])
}

// awaitMail waits until Ada has received count messages, and returns the order link in the latest.
func (f *fan) awaitMail(demo demoInfo, count int) string {
	f.t.Helper()
	const mails = `JSON.parse(document.querySelector('pre').textContent)`
	f.do("open the mailbox", chromedp.Navigate(demo.Mailbox+"mails.json?to=ada@example.org"))
	f.until(fmt.Sprint("get mail ", count), fmt.Sprintf(`%s.length === %d || Boolean(location.reload())`, mails, count))
	return eval[string](f, mails+`[0].text.match(/http\S+\/o\/\S+/)[0]`)
}
