//go:build browser

package browser

import (
	"context"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// managesKeys has ops make an API key on the page for keys, and revoke it.
func managesKeys(t *testing.T, chromium context.Context, admin, key string) {
	t.Helper()
	ops := newFan(t, chromium, "keys", 0)
	ops.do("open the page for keys", chromedp.Navigate(admin+"/keys"), write("#key", key+kb.Enter), seen("#keys tbody tr"))
	ops.sane("the page for keys")
	ops.do("make one", write("[name=name]", "counter"), write("[name=person]", "Grace"),
		click(`[value="box_office"]`),
		click("#make .primary"), seen("#copy-text"))
	ops.until("see the key", `document.querySelector('#copy-text').textContent.startsWith('trk_')`)
	ops.sane("a new key")
	ops.do("close it", click("#confirm-yes"), seen(`[aria-label="Revoke counter"]`))
	ops.do("take a phone", chromedp.EmulateViewport(320, 800))
	ops.sane("the page for keys at 320 pixels")
	ops.do("revoke it", click(`[aria-label="Revoke counter"]`), seen("#confirm"), click("#confirm-yes"))
	ops.says("#note", "counter is revoked")
	ops.quiet("the page for keys")
}
