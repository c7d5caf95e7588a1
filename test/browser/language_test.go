//go:build browser

package browser

import (
	"regexp"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

var (
	latinWord   = regexp.MustCompile(`[A-Za-z][a-z]+`)
	englishWord = regexp.MustCompile(`(?i)\s(the|your?|to|for|of|and|is|we|this|seats?|row|order|pay|from|adult|\w+day)\s`)
	// untranslated matches text that no locale changes: the organiser's names, the Escape key, email addresses and IDs.
	untranslated = regexp.MustCompile(`Club night|The Club|Left-hand <b>box</b>|Dance floor|Front|Back|Floor|` +
		`Demo Arena Ltd|Example Street|ticketrush|Esc(ape)?|[\w•]+@[\w.]+|[a-z]+_[\w-]{12,}|[0-9a-f]{12}`)
)

// checkTranslated checks the page's language and direction, and that no title, text or label is English, even if
// hidden.
func (f *fan) checkTranslated(lang, what string) {
	f.t.Helper()
	f.auditScreens(what)
	page := eval[struct{ Lang, Dir, Text string }](f, `(() => {
		const all = [...document.querySelectorAll('title, body :not(noscript, script, [hreflang], .languages summary)')];
		const texts = all.flatMap((e) => [...[...e.childNodes].map((node) => node.data),
			...['aria-label', 'aria-roledescription', 'alt', 'title', 'placeholder'].map((name) => e.getAttribute(name))]);
		return {Lang: document.documentElement.lang, Dir: document.dir, Text: texts.join(' ')}; })()`)
	english := latinWord
	if lang == "de" {
		english = englishWord
	}
	found := english.FindAllString(untranslated.ReplaceAllString(page.Text, " "), -1)
	if len(found) > 0 || page.Lang != lang || (page.Dir == "rtl") != (lang == "ar") {
		f.t.Errorf("%s, %s: the page is %s, %s, and says %q", f.name, what, page.Lang, page.Dir, found)
	}
}

// TestShopTranslations selects a language in an English browser, then buys and transfers a ticket in that language.
func TestShopTranslations(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--no-edge")
	chromium := startChromium(t)
	shop := startClubShop(t, demo, "2035", map[string]any{"starts_at": "2035-07-02T18:00:00Z",
		"doors_at": "2035-07-02T17:00:00Z", "refunds_until": "2035-07-01T00:00:00Z"})
	for _, c := range []struct{ lang, date, price string }{
		{"de", "Montag, 2. Juli 2035", "15,00\u00a0€"},
		{"ja", "2035年7月2日", "€15.00"},
		{"ar", "2 يوليو 2035", "15.00\u00a0€"},
	} {
		t.Run(c.lang, func(t *testing.T) {
			f := newFan(t, chromium, c.lang, 320)
			f.do("open the switch", chromedp.Navigate(shop.Site+"/"), click(".languages summary"))
			f.auditScreens("the switch")
			f.do("choose", click(`[hreflang="`+c.lang+`"]`))
			f.expectText("#when", c.date)
			f.expectText("#from", c.price)
			f.buyInLanguage(c.lang, shop)
			f.useTicketsInLanguage(c.lang, shop)
		})
	}
}

func (f *fan) buyInLanguage(lang string, shop demoInfo) {
	f.t.Helper()
	f.do("mistype a code", click("#sale-code summary"), typeText("#sale-code-text", "123456789"+kb.Enter),
		visible("#sale-code-says:not(:empty)"))
	f.checkTranslated(lang, "the front page")
	for what, path := range map[string]string{"no order": "/tickets", "a broken link": "/o/#1", "a wrong code": "/t/#1",
		"an unknown address": "/nope", "an unknown payment": "/sandbox/pay/1"} {
		f.do("open "+path, chromedp.Navigate(shop.Site+path))
		f.until("see the result", `!document.querySelector('#busy:not([hidden])')`)
		f.checkTranslated(lang, what)
	}
	f.do("see the map", chromedp.Navigate(shop.Site+"/buy/"), visible("#map .section"))
	f.checkTranslated(lang, "the map")
	f.do("take seats", click("#find"), visible("#held"))
	f.checkTranslated(lang, "the hold")
	f.do("go to the bank", typeText(`[name="name"]`, "ADA"), typeText(`[name="email"]`, "ada@example.org"), clickPay(),
		visible("button.pay"))
	f.checkTranslated(lang, "the bank")
	f.do("be declined", click(`button[value="decline"]`), visible("#lead.bad"))
	f.awaitFullyVisible("#deadline", 0.8)
	f.checkTranslated(lang, "a declined payment")
	f.do("pay", click("#buttons .primary"), visible("button.pay"), click("button.pay"), visible(".ticket img"))
}

func (f *fan) useTicketsInLanguage(lang string, shop demoInfo) {
	f.t.Helper()
	f.do("send a ticket", click(".give summary"), click(".give .button"), visible(".give input"))
	f.checkTranslated(lang, "the tickets")
	f.download("#buttons .primary", "/tickets.pdf?lang="+lang)
	f.download("#buttons :nth-child(2)", "/calendar.ics?lang="+lang)
	f.download("#minor :nth-child(2)", "/receipt.pdf?lang="+lang)
	f.do("follow the link", chromedp.Navigate(eval[string](f, `document.querySelector('.give input').value`)),
		visible("#buttons .primary"))
	f.checkTranslated(lang, "an offer")
	f.do("accept", click("#buttons .primary"), visible(".ticket img"))
	f.checkTranslated(lang, "a ticket from a friend")
	f.download("#buttons :nth-child(2)", ".ics?lang="+lang)
	f.do("see all", chromedp.Navigate(shop.Site+"/tickets"), visible(".known"))
	f.checkTranslated(lang, "the list")
	f.do("open the order", click(".known:last-child a"), visible(".ticket img"))
	f.do("change the language", click(".languages summary"), click(`[hreflang="fr"]`))
	f.expectText("#receipt", "Total payé")
}

// download clicks a button and waits for a download whose URL ends with end. No file is written.
func (f *fan) download(button, end string) {
	f.t.Helper()
	eval[any](f, `void (window.saved = '', HTMLAnchorElement.prototype.click = function () { saved = this.download; })`)
	f.do("save "+end, click(button))
	f.until("get "+end, `saved !== '' && performance.getEntries().some((e) => e.name.endsWith('`+end+`'))`)
}
