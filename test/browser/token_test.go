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

// keepsTokensPrivate looks for what opens a hold, an order or a ticket wherever a script of the site could read it.
func (f *fan) keepsTokensPrivate(what string) {
	f.t.Helper()
	readable := ask[string](f,
		`JSON.stringify([{...sessionStorage}, {...localStorage}, document.cookie, location.href, history.state])`)
	var tokens int
	f.do("look at the cookies", chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		all, err := cdp.Call(ctx, t, network.GetCookies,
			network.GetCookiesParams{URLs: []string{ask[string](f, `location.origin`) + "/v1/"}})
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

// needsCookies refuses cookies: she is told so before she takes anything that she could not open again.
func needsCookies(t *testing.T, demo place, chromium context.Context, link string) {
	fan := newFan(t, chromium, "Hana without cookies", 360)
	fan.do("come to the shop", chromedp.Navigate(demo.Site+"/buy/"), seen("#best"))
	fan.do("block cookies", command(emulation.SetDocumentCookieDisabled,
		emulation.SetDocumentCookieDisabledParams{Disabled: true}))
	fan.do("take the best", click("#find"))
	fan.says("#notice", "Your browser blocks cookies")
	fan.audited("a shop without cookies")
	fan.do("follow a link to a ticket", chromedp.Navigate(link), seen(".ticket .seat"), click("#buttons .primary"))
	fan.says("#lead", "Your browser blocks cookies")
	fan.audited("a ticket without cookies")
}
