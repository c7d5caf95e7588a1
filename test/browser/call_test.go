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

// TestRoomPromisesNoCallThatCannotCome: a phone freezes what nobody looks at, and some browsers refuse notifications of
// pages.
func TestRoomPromisesNoCallThatCannotCome(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	inside := e.visitor()
	inside.enter()
	chromium := startChromium(t)
	ada, phone := newFan(t, chromium, "Ada", 0), newFan(t, chromium, "Phone", 320)
	const refuses = `window.Notification = class {
		static permission = 'default';
		constructor() { throw new TypeError('refused'); }
	};`
	ada.do("come", before(refuses), chromedp.Navigate(e.url+"/buy/"), seen("#reference"),
		click("#notify"), notSeen("#notify"))
	ada.comesBack()
	ada.do("not be offered it again", notSeen("#notify"))
	touch := emulation.SetTouchEmulationEnabledParams{Enabled: true}
	screen := emulation.SetDeviceMetricsOverrideParams{Width: 320, Height: 900, DeviceScaleFactor: 1, Mobile: true}
	phone.do("come", command(emulation.SetTouchEmulationEnabled, touch),
		command(emulation.SetDeviceMetricsOverride, screen),
		speaks("de"), chromedp.Navigate(e.url+"/buy/"), seen("#reference"))
	if ask[bool](phone, `document.querySelector('#notify').checkVisibility()`) {
		t.Error("a phone is offered notifications")
	}
	phone.do("want to hear it", click("#sound"))
	phone.says("#keep", "lassen Sie die Seite offen und den Bildschirm an")
	phone.audited("a phone that is to call")
	phone.do("not want to", click("#sound"))
	phone.until("read no more of it", `!document.querySelector('#keep').textContent.includes('Bildschirm')`)
	phone.quiet("a phone")
}

// before has a script run before those of each page that is opened.
func before(source string) step {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		script := page.AddScriptToEvaluateOnNewDocumentParams{Source: source}
		_, err := cdp.Call(ctx, t, page.AddScriptToEvaluateOnNewDocument, script)
		return err
	})
}
