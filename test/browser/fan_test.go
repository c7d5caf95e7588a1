//go:build browser

package browser

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/accessibility"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/fetch"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
)

// stepTimeout limits each step of a test, with a margin for busy machines.
const stepTimeout = 60 * time.Second

// startChromium starts one Chromium process for all fans of a test.
func startChromium(t testing.TB, more ...chromedp.ExecAllocatorOption) context.Context {
	t.Helper()
	options := append(slices.Clone(chromedp.DefaultExecAllocatorOptions[:]),
		chromedp.Flag("force-prefers-reduced-motion", true),
		// Block all host names except loopback.
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"))
	options = append(options, more...)
	if path := os.Getenv("CHROMIUM"); path != "" {
		options = append(options, chromedp.ExecPath(path))
	}
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // the sandbox does not run as root; the tests load only local pages
	}
	alloc, stop := chromedp.NewExecAllocator(context.Background(), options...)
	ctx, end := chromedp.NewContext(alloc)
	t.Cleanup(func() { end(); stop() })
	if err := chromedp.Do(ctx); err != nil {
		t.Fatalf("start Chromium: %v", err)
	}
	return ctx
}

// fan is a simulated user: one tab in a browser context with its own cookies.
type fan struct {
	t    testing.TB
	name string
	ctx  context.Context
	// scriptless records that JavaScript is disabled, so that helpers that enable it temporarily disable it again.
	scriptless bool

	mu            sync.Mutex                    // guards the fields that listen writes
	consoleErrors []string                      // exceptions and console errors since the last checkConsole
	bytes         map[network.RequestID]float64 // transfer size per request
	urls          map[network.RequestID]string

	paused chan *fetch.EventRequestPaused // intercepted requests that the test must complete
}

// newFan opens a tab in a new browser context. A width of 0 means 1280 pixels.
func newFan(t testing.TB, chromium context.Context, name string, width int64) *fan {
	t.Helper()
	return openTab(t, chromium, name, width, chromedp.WithNewBrowserContext())
}

// secondTab opens another tab that shares the fan's cookies and storage.
func (f *fan) secondTab(name string) *fan {
	f.t.Helper()
	return openTab(f.t, f.ctx, name, 0)
}

func openTab(t testing.TB, parent context.Context, name string, width int64, options ...chromedp.ContextOption) *fan {
	t.Helper()
	f := &fan{t: t, name: name, bytes: map[network.RequestID]float64{}, urls: map[network.RequestID]string{},
		paused: make(chan *fetch.EventRequestPaused, 10)}
	ctx, end := chromedp.NewContext(parent, append(options, chromedp.WithListener(f.listen))...)
	f.ctx = ctx
	t.Cleanup(end)
	if err := chromedp.Do(ctx); err != nil { // creates the tab, which closes with this context
		t.Fatalf("open a tab for %s: %v", name, err)
	}
	if width == 0 {
		width = 1280
	}
	// Emulate focus: a background tab renders no frames, and a click waits for one.
	f.do("open a tab", command(emulation.SetFocusEmulationEnabled,
		emulation.SetFocusEmulationEnabledParams{Enabled: true}), command(log.Enable, cdp.Empty{}),
		command(network.Enable, network.EnableParams{}), chromedp.EmulateViewport(width, 900))
	return f
}

// step is one browser action.
type step = chromedp.Action[chromedp.Void]

// command returns a step that sends a Chrome DevTools Protocol command.
func command[P, R any](c cdp.Command[P, R], params P) step {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		_, err := cdp.Call(ctx, t, c, params)
		return err
	})
}

func click(selector string) step          { return chromedp.Click(chromedp.CSS(selector)) }
func visible(selector string) step        { return chromedp.WaitVisible(chromedp.CSS(selector)) }
func hidden(selector string) step         { return chromedp.WaitNotVisible(chromedp.CSS(selector)) }
func typeText(selector, text string) step { return chromedp.SendKeys(chromedp.CSS(selector), text) }

// withoutJavaScript disables the page's scripts. The test can still evaluate expressions.
func withoutJavaScript() step {
	return command(emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
}

func (f *fan) listen(event any) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		text := e.ExceptionDetails.Text
		if e.ExceptionDetails.Exception != nil {
			text += " " + e.ExceptionDetails.Exception.Description
		}
		f.consoleErrors = append(f.consoleErrors, "exception: "+text)
	case *log.EventEntryAdded:
		// Ignore failed requests, which tests check on the page. CSP violations have their own log entries.
		if e.Entry.Level == log.EntryLevelError && e.Entry.Source != log.EntrySourceNetwork {
			f.consoleErrors = append(f.consoleErrors, fmt.Sprintf("%s: %s %s", e.Entry.Source, e.Entry.Text, e.Entry.URL))
		}
	case *network.EventResponseReceived:
		f.urls[e.RequestID] = e.Response.URL
	case *fetch.EventRequestPaused:
		f.paused <- e
	case *network.EventLoadingFinished:
		f.bytes[e.RequestID] = e.EncodedDataLength
	}
}

// do runs the steps. On an error it fails the test with a description of the page.
func (f *fan) do(what string, steps ...step) {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.ctx, stepTimeout)
	defer cancel()
	steps = append([]step{command(page.BringToFront, cdp.Empty{})}, steps...)
	if err := chromedp.Do(ctx, steps...); err != nil {
		f.t.Fatalf("%s cannot %s: %v\n%s", f.name, what, err, f.describePage())
	}
}

// describePage returns the page's URL and text for a failure message, with the path of a screenshot that outlives the
// test.
func (f *fan) describePage() string {
	ctx, cancel := context.WithTimeout(f.ctx, 10*time.Second)
	defer cancel()
	text, _ := chromedp.Run(ctx, chromedp.Evaluate[string](
		`location.href + ' | ' + (document.querySelector('#notice:not([hidden])')?.innerText ?? '') + ' | ' + `+
			`document.body.innerText.slice(0, 600)`))
	png, err := chromedp.Run(ctx, chromedp.FullScreenshot(100))
	if err != nil {
		return text
	}
	path := filepath.Join(os.TempDir(), "walk-"+strings.ReplaceAll(f.name, " ", "-")+".png")
	if err := os.WriteFile(path, png, 0o600); err != nil {
		return text
	}
	return text + "\nscreenshot: " + path
}

// expectText waits until the selected element's text contains words.
func (f *fan) expectText(selector, words string) {
	f.t.Helper()
	f.until(fmt.Sprintf("read %q in %s", words, selector),
		fmt.Sprintf(`(document.querySelector(%q)?.textContent ?? '').includes(%q)`, selector, words))
}

// until polls a JavaScript expression until it is true. It polls from the test, because the page may be navigating or
// have scripts disabled.
func (f *fan) until(what, expression string) {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.ctx, stepTimeout)
	defer cancel()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		if ok, err := chromedp.Run(ctx, chromedp.Evaluate[bool](expression)); err == nil && ok {
			return
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			f.t.Fatalf("%s cannot %s\n%s", f.name, what, f.describePage())
		}
	}
}

// eval evaluates a JavaScript expression once and returns its value, awaiting a promise.
func eval[T any](f *fan, expression string) T {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.ctx, stepTimeout)
	defer cancel()
	v, err := chromedp.Run(ctx, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	if err != nil {
		f.t.Fatalf("%s cannot evaluate %s: %v\n%s", f.name, expression, err, f.describePage())
	}
	return v
}

// rolesNeedingName lists the ARIA roles that must have an accessible name.
var rolesNeedingName = []string{"button", "link", "textbox", "combobox", "checkbox", "heading", "image",
	"dialog", "progressbar", "region"}

// checkPage checks that the page has a language, a title, one h1, one main element, accessible names, unique IDs, no
// horizontal overflow and no console errors.
func (f *fan) checkPage(what string) {
	f.t.Helper()
	f.until("see the whole page", `document.readyState === 'complete'`)
	facts := eval[struct {
		Lang, Title     string
		H1, Main, Twice int
		Width, View     int
	}](f, `(() => { const seen = (s) => [...document.querySelectorAll(s)].filter((e) => e.checkVisibility()).length;
		const ids = [...document.querySelectorAll('[id]')].map((e) => e.id);
		return {Lang: document.documentElement.lang, Title: document.title, H1: seen('h1'), Main: seen('main'), Twice: ids.length - new Set(ids).size,
			Width: document.documentElement.scrollWidth, View: document.documentElement.clientWidth}; })()`)
	if facts.Lang == "" || facts.Title == "" || facts.H1 != 1 || facts.Main != 1 ||
		facts.Twice != 0 || facts.Width > facts.View {
		f.t.Errorf("%s, %s: %+v", f.name, what, facts)
	}
	f.do("read "+what+" aloud", chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		tree, err := cdp.Call(ctx, t, accessibility.GetFullAXTree, accessibility.GetFullAXTreeParams{})
		for _, n := range tree.Nodes {
			if !n.Ignored && slices.Contains(rolesNeedingName, axText(n.Role)) && axText(n.Name) == "" {
				f.t.Errorf("%s, %s: a %s has no name", f.name, what, axText(n.Role))
			}
		}
		return err
	}))
	f.checkConsole(what)
}

// axText returns a value of the accessibility tree as a string.
func axText(v *accessibility.Value) string {
	if v == nil {
		return ""
	}
	return strings.Trim(string(v.Value), `"`)
}

// checkConsole fails the test for each exception or console error since its last call, including CSP violations.
func (f *fan) checkConsole(what string) {
	f.t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, trouble := range f.consoleErrors {
		f.t.Errorf("%s, %s: %s", f.name, what, trouble)
	}
	f.consoleErrors = nil
}

// bytesLoaded returns the bytes transferred for all URLs that contain part.
func (f *fan) bytesLoaded(part string) (bytes float64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for id, url := range f.urls {
		if strings.Contains(url, part) {
			bytes += f.bytes[id]
		}
	}
	return bytes
}
