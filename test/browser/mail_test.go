//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// TestMailLinkOpensOrderInAnotherBrowser opens the ticket email in a second browser and follows its link.
func TestMailLinkOpensOrderInAnotherBrowser(t *testing.T) {
	demo, chromium := startDemo(t), startChromium(t)
	laptop := newFan(t, chromium, "laptop", 0)
	laptop.do("open the mailbox", chromedp.Navigate(demo.Mailbox), visible(".empty"))
	laptop.auditScreens("an empty mailbox")
	newFan(t, chromium, "Ada", 390).buy(demo, 2)
	laptop.until("get the mail", `document.querySelectorAll('.file').length === 2 ||
		document.readyState === 'complete' && Boolean(location.reload())`)
	laptop.expectText("h2", "Your tickets: Northern Lights")
	laptop.auditScreens("the mailbox")
	pdf := eval[string](laptop, `document.querySelector('.file').href`)
	if got := fetchHeader(t, pdf).Get("Content-Type"); got != "application/pdf" {
		t.Errorf("the attachment is %s", got)
	}
	laptop.do("read the mail", chromedp.Navigate(eval[string](laptop, `document.querySelector('iframe').src`)))
	laptop.auditScreens("the mail")
	laptop.do("follow its button",
		chromedp.Navigate(eval[string](laptop, `document.querySelector('a[href*="/o/"]').href`)))
	laptop.until("see the tickets", `document.querySelectorAll('.ticket img').length === 2`)
}
