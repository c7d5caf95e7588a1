//go:build browser

package browser

import (
	"context"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

// TestRoomHidesUnsupportedNotifications checks that the page offers no notification that cannot arrive: phones freeze
// background tabs, and some browsers reject notifications from pages.
func TestRoomHidesUnsupportedNotifications(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	inside := e.visitor()
	inside.enter()
	chromium := startChromium(t)
	ada, phone := newFan(t, chromium, "Ada", 0), newFan(t, chromium, "Phone", 320)
	const refuses = `window.Notification = class {
		static permission = 'default';
		constructor() { throw new TypeError('refused'); }
	};`
	ada.do("open the page", injectScript(refuses), chromedp.Navigate(e.url+"/buy/"), visible("#reference"),
		click("#notify"), hidden("#notify"))
	ada.refocusTab()
	ada.do("not be offered it again", hidden("#notify"))
	touch := emulation.SetTouchEmulationEnabledParams{Enabled: true}
	screen := emulation.SetDeviceMetricsOverrideParams{Width: 320, Height: 900, DeviceScaleFactor: 1, Mobile: true}
	phone.do("open the page", command(emulation.SetTouchEmulationEnabled, touch),
		command(emulation.SetDeviceMetricsOverride, screen),
		acceptLanguage("de"), chromedp.Navigate(e.url+"/buy/"), visible("#reference"))
	if eval[bool](phone, `document.querySelector('#notify').checkVisibility()`) {
		t.Error("a phone is offered notifications")
	}
	phone.do("want to hear it", click("#sound"))
	phone.expectText("#keep", "lassen Sie die Seite offen und den Bildschirm an")
	phone.auditScreens("a phone that is to call")
	phone.do("not want to", click("#sound"))
	phone.until("read no more of it", `!document.querySelector('#keep').textContent.includes('Bildschirm')`)
	phone.checkConsole("a phone")
}

// injectScript runs source before the scripts of every page that the tab loads.
func injectScript(source string) step {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		script := page.AddScriptToEvaluateOnNewDocumentParams{Source: source}
		_, err := cdp.Call(ctx, t, page.AddScriptToEvaluateOnNewDocument, script)
		return err
	})
}
