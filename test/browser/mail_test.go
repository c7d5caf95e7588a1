//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// TestMailOpensTheOrderElsewhere: a buyer reads the demo's mailbox in another browser, and follows the mail's button.
func TestMailOpensTheOrderElsewhere(t *testing.T) {
	demo, chromium := startDemo(t), startChromium(t)
	laptop := newFan(t, chromium, "laptop", 0)
	laptop.do("open the mailbox", chromedp.Navigate(demo.Mailbox), seen(".empty"))
	laptop.audited("an empty mailbox")
	newFan(t, chromium, "Ada", 390).buys(demo, 2)
	laptop.until("get the mail", `document.querySelectorAll('.file').length === 2 ||
		document.readyState === 'complete' && Boolean(location.reload())`)
	laptop.says("h2", "Your tickets: Northern Lights")
	laptop.audited("the mailbox")
	pdf := ask[string](laptop, `document.querySelector('.file').href`)
	if got := header(t, pdf).Get("Content-Type"); got != "application/pdf" {
		t.Errorf("the attachment is %s", got)
	}
	laptop.do("read the mail", chromedp.Navigate(ask[string](laptop, `document.querySelector('iframe').src`)))
	laptop.audited("the mail")
	laptop.do("follow its button", chromedp.Navigate(ask[string](laptop, `document.querySelector('a').href`)))
	laptop.until("see the tickets", `document.querySelectorAll('.ticket img').length === 2`)
}
