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
	// untranslated are the organiser's names, the name of a key, addresses and ids.
	untranslated = regexp.MustCompile(`Club night|The Club|Left-hand <b>box</b>|Dance floor|Front|Back|Floor|` +
		`ticketrush|Esc(ape)?|[\w•]+@[\w.]+|[a-z]+_[\w-]{12,}|[0-9a-f]{12}`)
)

// findsNoEnglish reads the page's title, texts and labels, also the hidden ones.
func (f *fan) findsNoEnglish(lang, what string) {
	f.t.Helper()
	f.audited(what)
	page := ask[struct{ Lang, Dir, Text string }](f, `(() => {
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

// TestShopSpeaks chooses a language by the switch of an English browser, and buys and sends a ticket in it.
func TestShopSpeaks(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--no-edge")
	chromium := startChromium(t)
	shop := clubNight(t, demo, "2035", map[string]any{"starts_at": "2035-07-02T18:00:00Z",
		"doors_at": "2035-07-02T17:00:00Z", "refunds_until": "2035-07-01T00:00:00Z"})
	for _, c := range []struct{ lang, date, price string }{
		{"de", "Montag, 2. Juli 2035", "15,00\u00a0€"},
		{"ja", "2035年7月2日", "€15.00"},
		{"ar", "2 يوليو 2035", "15.00\u00a0€"},
	} {
		t.Run(c.lang, func(t *testing.T) {
			f := newFan(t, chromium, c.lang, 320)
			f.do("open the switch", chromedp.Navigate(shop.Site+"/"), click(".languages summary"))
			f.audited("the switch")
			f.do("choose", click(`[hreflang="`+c.lang+`"]`))
			f.says("#when", c.date)
			f.says("#from", c.price)
			f.buysIn(c.lang, shop)
			f.usesTicketsIn(c.lang, shop)
		})
	}
}

func (f *fan) buysIn(lang string, shop place) {
	f.t.Helper()
	f.do("mistype a code", click("#sale-code summary"), write("#sale-code-text", "123456789"+kb.Enter),
		seen("#sale-code-says:not(:empty)"))
	f.findsNoEnglish(lang, "the front page")
	for what, path := range map[string]string{"no order": "/tickets", "a broken link": "/o/#1", "a wrong code": "/t/#1",
		"an unknown address": "/nope", "an unknown payment": "/sandbox/pay/1"} {
		f.do("open "+path, chromedp.Navigate(shop.Site+path))
		f.until("see the answer", `!document.querySelector('#busy:not([hidden])')`)
		f.findsNoEnglish(lang, what)
	}
	f.do("see the map", chromedp.Navigate(shop.Site+"/buy/"), seen("#map .section"))
	f.findsNoEnglish(lang, "the map")
	f.do("take seats", click("#find"), seen("#held"))
	f.findsNoEnglish(lang, "the hold")
	f.do("go to the bank", write(`[name="name"]`, "ADA"), write(`[name="email"]`, "ada@example.org"), click("#pay"),
		seen("button.pay"))
	f.findsNoEnglish(lang, "the bank")
	f.do("be declined", click(`button[value="decline"]`), seen("#lead.bad"))
	f.seesWhole("#deadline", 0.8)
	f.findsNoEnglish(lang, "a declined payment")
	f.do("pay", click("#buttons .primary"), seen("button.pay"), click("button.pay"), seen(".ticket img"))
}

func (f *fan) usesTicketsIn(lang string, shop place) {
	f.t.Helper()
	f.do("send a ticket", click(".give summary"), click(".give .button"), seen(".give input"))
	f.findsNoEnglish(lang, "the tickets")
	f.saves("#buttons .primary", "/tickets.pdf?lang="+lang)
	f.saves("#buttons :nth-child(2)", "/calendar.ics?lang="+lang)
	f.saves("#minor :nth-child(2)", "/receipt.pdf?lang="+lang)
	f.do("follow the link", chromedp.Navigate(ask[string](f, `document.querySelector('.give input').value`)),
		seen("#buttons .primary"))
	f.findsNoEnglish(lang, "an offer")
	f.do("accept", click("#buttons .primary"), seen(".ticket img"))
	f.findsNoEnglish(lang, "a ticket from a friend")
	f.saves("#buttons :nth-child(2)", ".ics?lang="+lang)
	f.do("see all", chromedp.Navigate(shop.Site+"/tickets"), seen(".known"))
	f.findsNoEnglish(lang, "the list")
	f.do("open the order", click(".known:last-child a"), seen(".ticket img"))
	f.do("change the language", click(".languages summary"), click(`[hreflang="fr"]`))
	f.says("#receipt", "Total payé")
}

// saves presses a button, and waits for a file from an address with this end. The file stays in the browser.
func (f *fan) saves(button, end string) {
	f.t.Helper()
	ask[any](f, `void (window.saved = '', HTMLAnchorElement.prototype.click = function () { saved = this.download; })`)
	f.do("save "+end, click(button))
	f.until("get "+end, `saved !== '' && performance.getEntries().some((e) => e.name.endsWith('`+end+`'))`)
}
