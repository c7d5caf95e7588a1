//go:build browser

package browser

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

// checkWithAxe runs checkPage and an axe-core accessibility audit. If SHOTS names a directory, it saves a screenshot
// there.
func (f *fan) checkWithAxe(what string) {
	f.t.Helper()
	f.checkPage(what)
	f.saveScreenshot(what)
	path := os.Getenv("AXE")
	script, err := os.ReadFile(path)
	if err != nil {
		f.t.Fatalf("%v: set AXE to axe-core's script, or run `make browser`", err)
	}
	rules := ""
	if f.scriptless && eval[bool](f, `document.querySelector('meta[http-equiv=refresh]') !== null`) {
		// axe reports every meta refresh as a time limit. The visitor can turn this one off, as WCAG 2.2.1 requires.
		rules = "rules: {'meta-refresh': {enabled: false}},"
		f.do("keep the page", command(page.StopLoading, cdp.Empty{}))
	}
	// axe needs JavaScript. Enabling it now does not run the scripts that the page skipped while loading.
	f.do("let axe run", command(emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{}))
	found := eval[[]string](f, fmt.Sprintf(`(async () => { %s
		let {violations} = await axe.run(document, {%s resultTypes: ['violations'],
			runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice']});
		// A control that is scrolled halfway under the shop's bar is not too small. TestSummaryBar checks the overlap.
		const bar = document.querySelector('.shop #bar');
		if (bar && violations.some((v) => v.id === 'target-size')) {
			bar.style.setProperty('position', 'static');
			const sizes = await axe.run(document, {runOnly: ['target-size']});
			violations = [...violations.filter((v) => v.id !== 'target-size'), ...sizes.violations];
			bar.style.removeProperty('position');
		}
		delete window.axe;
		return violations.flatMap((v) => v.nodes.map((n) => v.id + ': ' + n.html + ' ' + n.failureSummary));
	})()`, script, rules))
	if f.scriptless {
		f.do("go on without scripts", withoutJavaScript())
	}
	for _, violation := range found {
		f.t.Errorf("%s, %s: axe finds %s", f.name, what, violation)
	}
}

// screenProfile describes an emulated screen. Sizes are in CSS pixels.
type screenProfile struct {
	Name           string
	Width, Height  int64
	Scale          float64
	Scheme, Forced string
	Touch          bool
}

var screenProfiles = []screenProfile{
	{Name: "light", Width: 1280, Height: 900, Scale: 1, Scheme: "light"},
	{Name: "dark", Width: 390, Height: 844, Scale: 1, Scheme: "dark"},
	{Name: "320 px", Width: 320, Height: 568, Scale: 1, Scheme: "light"},
	{Name: "200 percent", Width: 640, Height: 400, Scale: 2, Scheme: "dark"},
	{Name: "forced colours", Width: 1280, Height: 900, Scale: 1, Scheme: "light", Forced: "active"},
}

// setScreen makes the fan's tab emulate a screen.
func (f *fan) setScreen(l screenProfile) {
	f.t.Helper()
	f.do("change the screen",
		command(emulation.SetDeviceMetricsOverride,
			emulation.SetDeviceMetricsOverrideParams{Width: l.Width, Height: l.Height, DeviceScaleFactor: l.Scale}),
		command(emulation.SetTouchEmulationEnabled, emulation.SetTouchEmulationEnabledParams{Enabled: l.Touch}),
		command(emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{
			{Name: "prefers-color-scheme", Value: l.Scheme}, {Name: "forced-colors", Value: l.Forced},
			{Name: "prefers-reduced-motion", Value: "reduce"},
		}}))
	if !f.scriptless {
		f.awaitPaint()
	}
}

// awaitPaint waits until the page has rendered its latest change.
func (f *fan) awaitPaint() {
	f.t.Helper()
	eval[any](f, `new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))`)
}

// auditScreens runs checkWithAxe in both themes, at 320 px, at 200% zoom and in forced colours. It then restores the
// fan's screen.
func (f *fan) auditScreens(what string) {
	f.t.Helper()
	own := eval[screenProfile](f, `({Width: innerWidth, Height: innerHeight, Scale: devicePixelRatio,
		Touch: navigator.maxTouchPoints > 0,
		Scheme: matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light'})`)
	for _, l := range screenProfiles {
		f.setScreen(l)
		f.checkWithAxe(what + " " + l.Name)
	}
	f.setScreen(own)
}

func (f *fan) saveScreenshot(what string) {
	f.t.Helper()
	dir := os.Getenv("SHOTS")
	if dir == "" {
		return
	}
	png, err := chromedp.Run(f.ctx, chromedp.FullScreenshot(100))
	if err != nil {
		f.t.Fatal(err)
	}
	name := strings.ReplaceAll(f.name+"-"+what, " ", "-") + ".png"
	if err := os.WriteFile(filepath.Join(dir, name), png, 0o600); err != nil {
		f.t.Fatal(err)
	}
}

// readCookies calls each for every cookie of the page, including HttpOnly ones.
func readCookies(each func(*network.Cookie)) step {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		found, err := cdp.Call(ctx, t, network.GetCookies, network.GetCookiesParams{})
		for _, c := range found.Cookies {
			each(c)
		}
		return err
	})
}

// acceptLanguage sets the Accept-Language header of the tab's requests.
func acceptLanguage(lang string) step {
	return command(network.SetExtraHTTPHeaders,
		network.SetExtraHTTPHeadersParams{Headers: network.Headers{"Accept-Language": lang}})
}

// darkMode emulates prefers-color-scheme: dark.
func darkMode() step {
	return command(emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{
		{Name: "prefers-color-scheme", Value: "dark"}, {Name: "prefers-reduced-motion", Value: "reduce"},
	}})
}
