//go:build browser

package browser

import (
	"context"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
)

// checkTokensPrivate checks that the hold, order and ticket tokens are HttpOnly, and absent from storage and the URL.
func (f *fan) checkTokensPrivate(what string) {
	f.t.Helper()
	readable := eval[string](f,
		`JSON.stringify([{...sessionStorage}, {...localStorage}, document.cookie, location.href, history.state])`)
	var tokens int
	f.do("look at the cookies", chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		all, err := cdp.Call(ctx, t, network.GetCookies,
			network.GetCookiesParams{URLs: []string{eval[string](f, `location.origin`) + "/v1/"}})
		for _, c := range all.Cookies {
			kind, _, _ := strings.Cut(c.Name, "_")
			if kind != "hold" && kind != "order" && kind != "tkt" && kind != "offer" {
				continue
			}
			tokens++
			if !c.HTTPOnly || strings.Contains(readable, c.Value) {
				f.t.Errorf("%s, %s: scripts can read %s in %s", f.name, what, c.Name, readable)
			}
		}
		return err
	}))
	if tokens == 0 {
		f.t.Errorf("%s, %s: the browser has no token", f.name, what)
	}
}

// testBlockedCookies checks that a fan who blocks cookies is warned before holding seats or accepting a ticket, which
// could not be opened again.
func testBlockedCookies(t *testing.T, demo demoInfo, chromium context.Context, link string) {
	fan := newFan(t, chromium, "Hana without cookies", 360)
	fan.do("open the shop", chromedp.Navigate(demo.Site+"/buy/"), visible("#best"))
	fan.do("block cookies", command(emulation.SetDocumentCookieDisabled,
		emulation.SetDocumentCookieDisabledParams{Disabled: true}))
	fan.do("take the best", click("#find"))
	fan.expectText("#notice", "Your browser blocks cookies")
	fan.auditScreens("a shop without cookies")
	fan.do("follow a link to a ticket", chromedp.Navigate(link), visible(".ticket .seat"), click("#buttons .primary"))
	fan.expectText("#lead", "Your browser blocks cookies")
	fan.auditScreens("a ticket without cookies")
}
