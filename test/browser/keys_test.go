//go:build browser

package browser

import (
	"context"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// testKeysPage creates and revokes an API key on the keys page.
func testKeysPage(t *testing.T, chromium context.Context, admin, key string) {
	t.Helper()
	ops := newFan(t, chromium, "keys", 0)
	ops.do("open the page for keys", chromedp.Navigate(admin+"/keys"), typeText("#key", key+kb.Enter),
		visible("#keys tbody tr"))
	ops.checkPage("the page for keys")
	ops.do("make one", typeText("[name=name]", "counter"), typeText("[name=person]", "Grace"),
		click(`[value="box_office"]`),
		click("#make .primary"), visible("#copy-text"))
	ops.until("see the key", `document.querySelector('#copy-text').textContent.startsWith('trk_')`)
	ops.checkPage("a new key")
	ops.do("close it", click("#confirm-yes"), visible(`[aria-label="Revoke counter"]`))
	ops.do("take a phone", chromedp.EmulateViewport(320, 800))
	ops.checkPage("the page for keys at 320 pixels")
	ops.do("revoke it", click(`[aria-label="Revoke counter"]`), visible("#confirm"), click("#confirm-yes"))
	ops.expectText("#note", "counter is revoked")
	ops.checkConsole("the page for keys")
}
