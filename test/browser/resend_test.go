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

// TestShopMailsAgain: the order's page says where the tickets went and sends them again, and a buyer who has lost
// everything gets back to the order by her address, in her language.
func TestShopMailsAgain(t *testing.T) {
	demo, chromium := startDemo(t, "--nodes", "1"), startChromium(t)
	ada, laptop := newFan(t, chromium, "Ada gets mail", 390), newFan(t, chromium, "Ada's new laptop", 0)
	ada.do("choose German", chromedp.Navigate(demo.Site+"/?lang=de"))
	order := ada.buys(demo, 2)
	ada.says("#lead", "Wir haben Ihre Tickets an a•••@example.org gesendet.")
	ada.says("#number", order[len(order)-12:])

	// The demo's mailbox refuses nobody, so the test writes what a refusal leaves in the outbox.
	db, err := sql.Open("postgres", demo.Postgres)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.ExecContext(t.Context(), `UPDATE ledger.mails SET state = 'failed'`); err != nil {
		t.Fatal(err)
	}
	ada.do("come again", chromedp.Reload())
	ada.says("#lead.bad", "kam nicht an")
	ada.reviewed("a failed mail")
	for mails := 2; mails <= 4; mails++ {
		ada.do("send it again", click("#buttons :last-child:not([aria-busy])"))
		ada.says("#note", "Wir senden Ihre Tickets")
		laptop.getsMail(demo, mails)
		ada.says("#lead:not(.bad)", "gesendet")
	}
	ada.do("send it once too often", click("#buttons :last-child"))
	ada.says("#note.bad", "Versuchen Sie es später")

	laptop.do("look for the tickets", chromedp.Navigate(demo.Site+"/"), click("a#lost"), seen("#lost-email"),
		write("#lost-email", "Ada@Example.org"+kb.Enter))
	laptop.says("#lost-says", "If Ada@Example.org has tickets")
	laptop.reviewed("lost tickets")
	laptop.do("follow the mail's link", chromedp.Navigate(laptop.getsMail(demo, 5)))
	laptop.says("#heading", "Viel Vergnügen")
	laptop.says("#number", order[len(order)-12:])
}

// getsMail waits until Ada has so many mails, and returns the link of the latest.
func (f *fan) getsMail(demo place, count int) string {
	f.t.Helper()
	const mails = `JSON.parse(document.querySelector('pre').textContent)`
	f.do("open the mailbox", chromedp.Navigate(demo.Mailbox+"mails.json?to=ada@example.org"))
	f.until(fmt.Sprint("get mail ", count), fmt.Sprintf(`%s.length === %d || Boolean(location.reload())`, mails, count))
	return ask[string](f, mails+`[0].text.match(/http\S+\/o\/\S+/)[0]`)
}
