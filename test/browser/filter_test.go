//go:build browser

package browser

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/fetch"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/golang-jwt/jwt/v5"
)

// noFreePlaces configures the filter to give a network no free places, and to put its sixth and later ones in the slow
// lane.
const noFreePlaces = "places 0 5 {\n private\n }\n"

// startBusyEdge starts an edge with one visitor admitted and one queued, so that further visitors must wait.
func startBusyEdge(t *testing.T, settings string) *edge {
	t.Helper()
	e := startEdge(t, settings, fewLeft)
	e.visitor().enter()
	e.visitor().join()
	v := e.visitor()
	e.until("a visitor is queued", func() bool {
		return v.send("GET", "/.wr/v1/demo/frontier", "") == http.StatusOK && strings.Contains(string(v.body), `"waiting":1`)
	})
	return e
}

// workerTimerScript measures the duration of the proof of work, and the page's longest frame during it.
const workerTimerScript = `{
	const Real = Worker;
	window.Worker = class extends Real {
		constructor(url) {
			super(url);
			const began = performance.now();
			this.addEventListener('message', ({data}) => {
				window.solved = {ms: performance.now() - began, attempts: JSON.parse(atob(data)).solution.counter + 1, pause: window.pause};
			});
		}
	};
	let last = performance.now();
	window.pause = 0;
	const frame = (at) => { window.pause = Math.max(window.pause, at - last); last = at; requestAnimationFrame(frame); };
	requestAnimationFrame(frame);
}`

// slowWorkerScript makes the worker repeat each attempt six times, to emulate a cheap phone.
const slowWorkerScript = `{
	const Real = Worker;
	window.Worker = class extends Real {
		constructor(url) {
			const slow = (url) => {
				for (const does of ['importKey', 'deriveBits']) {
					const real = SubtleCrypto.prototype[does];
					SubtleCrypto.prototype[does] = async function (...call) {
						for (let i = 1; i < 6; i++) await real.apply(this, call);
						return real.apply(this, call);
					};
				}
				importScripts(url);
			};
			super(URL.createObjectURL(new Blob(['(' + slow + ')(' + JSON.stringify(String(url)) + ')'])));
		}
	};
}`

// announcementsScript records the updates of the live region that a screen reader announces.
const announcementsScript = `document.addEventListener('DOMContentLoaded', () => {
	const status = document.querySelector('#status');
	window.heard = [];
	if (status) new MutationObserver(() => window.heard.push(status.textContent)).observe(status, {childList: true});
})`

// announcements returns how often the live region has announced words.
func (f *fan) announcements(words string) int {
	f.t.Helper()
	return strings.Count(strings.Join(eval[[]string](f, `window.heard`), "\n"), words)
}

// awaitConfirmedPlace waits until the page no longer shows a proof of work or a delay.
func (f *fan) awaitConfirmedPlace() {
	f.t.Helper()
	f.until("have a confirmed place", `!/short calculation|ready in/.test(document.querySelector('#lead').textContent)`)
}

// logProofOfWork logs the duration of the proof of work. On a busy machine the 45-second delay may end first.
func (f *fan) logProofOfWork() {
	f.t.Helper()
	solved := eval[struct{ Ms, Attempts, Pause float64 }](f, `window.solved ?? {}`)
	if solved.Attempts == 0 {
		f.t.Logf("%s did not finish the proof of work within the 45 s delay", f.name)
		return
	}
	f.t.Logf("%s: proof of work took %.1f s and %.0f attempts (5,000 expected); longest frame %.0f ms",
		f.name, solved.Ms/1000, solved.Attempts, solved.Pause)
}

// TestRoomRequiresProofOfWorkOrDelay checks a network without free places. Browsers solve a proof of work; those
// without WebCrypto or JavaScript wait instead.
func TestRoomRequiresProofOfWorkOrDelay(t *testing.T) {
	e := startBusyEdge(t, noFreePlaces)
	chromium := startChromium(t)
	const calculates, waits = "doing a short calculation", "Your place will be ready in "

	cleo, ben, eve := newFan(t, chromium, "Cleo", 0), newFan(t, chromium, "Ben", 0), newFan(t, chromium, "Eve", 320)
	cleo.scriptless = true
	cleo.do("open the page without scripts", withoutJavaScript(), chromedp.Navigate(e.url+"/buy/"))
	cleo.expectText("#lead", waits+"45 seconds. This page continues by itself.")
	came := time.Now()
	ben.do("come without WebCrypto", injectScript(`Object.defineProperty(crypto, 'subtle', {value: undefined})`),
		injectScript(announcementsScript),
		chromedp.Navigate(e.url+"/buy/"))
	eve.do("come with a browser that never finishes",
		injectScript(`window.Worker = class { postMessage() {} terminate() {} }`),
		injectScript(announcementsScript), darkMode(), chromedp.Navigate(e.url+"/buy/"))
	ben.expectText("#lead", waits)
	ben.auditRoomPage("waiting for a place")
	eve.expectText("#lead", calculates)
	eve.auditRoomPage("calculating for a place")

	for _, c := range []struct {
		name string
		slow []step
	}{
		{"a laptop", nil},
		{"a phone", []step{command(emulation.SetCPUThrottlingRate, emulation.SetCPUThrottlingRateParams{Rate: 6}),
			command(page.SetBypassCSP, page.SetBypassCSPParams{Enabled: true}), injectScript(slowWorkerScript)}},
	} {
		f := newFan(t, chromium, c.name, 320)
		f.do("open the page",
			append(c.slow, injectScript(workerTimerScript), injectScript(announcementsScript),
				chromedp.Navigate(e.url+"/buy/"))...)
		f.expectText("#lead", calculates)
		f.awaitConfirmedPlace()
		f.logProofOfWork()
		if n := f.announcements(calculates); n != 1 {
			t.Errorf("%s: the reason was announced %d times, want 1", c.name, n)
		}
		f.checkConsole("a confirmed place")
	}

	for _, f := range []*fan{ben, eve, cleo} {
		f.awaitConfirmedPlace()
	}
	if n := ben.announcements(waits); n != 1 {
		t.Errorf("the reason was announced %d times, want 1", n)
	}
	if took := time.Since(came); took < 40*time.Second {
		t.Errorf("Cleo's place was confirmed after only %v", took)
	}
	cleo.auditScreens("a confirmed place")
	ben.auditScreens("a confirmed place")
	finn := newFan(t, chromium, "Finn", 320)
	finn.do("come as the sixth", chromedp.Navigate(e.url+"/buy/"))
	finn.expectText("#lead", "you’re in a slower line")
	finn.auditRoomPage("the slow lane")
	reference := eval[string](finn, `document.querySelector('#code').textContent`)
	finn.scriptless = true
	finn.do("look without scripts", withoutJavaScript(), chromedp.Reload())
	finn.expectText("#lead", "you’re in a slower line")
	finn.expectText("footer noscript code", reference)
	finn.auditRoomPage("the slow lane")
}

func TestRoomWarnsOfAPlaceThatMissesTheDraw(t *testing.T) {
	opens := time.Now().Add(20 * time.Minute).UTC().Format(time.RFC3339)
	e := startEdge(t, "opens "+opens+"\nplaces 0 {\n private\n work 20\n }", fewLeft)
	chromium := startChromium(t)
	fill := func(places int) {
		for range places {
			e.visitor().send("POST", "/.wr/v1/demo/join", "{}")
		}
	}
	ada, ben, cleo := newFan(t, chromium, "Ada", 320), newFan(t, chromium, "Ben", 320), newFan(t, chromium, "Cleo", 320)
	fill(100)
	ada.do("join with a delay", chromedp.Navigate(e.url+"/buy/"))
	ada.expectText("#lead", "your place will be ready in about")
	fill(100)
	ben.do("join too late", chromedp.Navigate(e.url+"/buy/"))
	cleo.scriptless = true
	cleo.do("join too late", withoutJavaScript(), chromedp.Navigate(e.url+"/buy/"), click(`form[action$="/join"] button`))
	for _, f := range []*fan{ben, cleo} {
		f.expectText("#lead", "won’t be ready before the lobby closes")
		f.expectText("#wait", "You join after the draw")
	}
	ben.auditRoomPage("a place that misses the draw")
}

// TestRoomExplainsExpiredTurn checks that a visitor whose turn has ended sees the reason, and no alert to enter.
func TestRoomExplainsExpiredTurn(t *testing.T) {
	e := startEdge(t, "pass 2s\nstay 2s", fewLeft)
	chromium := startChromium(t)
	ada, ben, cleo := newFan(t, chromium, "Ada", 320), newFan(t, chromium, "Ben", 0), newFan(t, chromium, "Cleo", 320)
	cleo.scriptless = true
	cleo.do("open the page", withoutJavaScript())
	for _, f := range []*fan{ada, ben, cleo} {
		if f == ada { // queue first, so that the place is bound to the browser
			e.visitor().enter()
		}
		f.do("open the page", chromedp.Navigate(e.url+"/buy/"))
		f.until("be in the shop", `document.title === 'Shop'`)
		next := e.visitor()
		next.join()
		e.until("the next one is in", func() bool {
			return next.send("POST", "/.wr/v1/demo/claim",
				"{}") == http.StatusCreated
		})
		f.do("go on in the shop", chromedp.Navigate(e.url+"/buy/"))
		if !f.scriptless {
			f.until("have a reference", `document.querySelector('#code').textContent !== ''`)
		}
		f.expectText("#lead", "Your time in the shop ran out")
		if output := eval[string](f, `document.querySelector('#alert').textContent`); output != "" {
			t.Errorf("%s got the alert %q", f.name, output)
		}
		f.auditRoomPage("the line after a turn")
		next.leave()
	}
}

// TestRoomRequiresSignIn checks the redirect to sign-in and the return to the lobby, with and without JavaScript.
func TestRoomRequiresSignIn(t *testing.T) {
	key := ed25519.NewKeyFromSeed([]byte(strings.Repeat("s", ed25519.SeedSize)))
	file := filepath.Join(t.TempDir(), "account.jwks")
	public := base64.RawURLEncoding.EncodeToString(key.Public().(ed25519.PublicKey))
	if err := os.WriteFile(file, fmt.Appendf(nil, `{"keys":[{"kty":"OKP","crv":"Ed25519","x":%q}]}`, public),
		0o600); err != nil {
		t.Fatal(err)
	}
	e := startEdge(t, fmt.Sprintf("opens %s\naccounts %s {\n required\n sign_in /login\n }",
		time.Now().Add(time.Hour).UTC().Format(time.RFC3339), file), fewLeft)
	chromium := startChromium(t)
	ada, cleo := newFan(t, chromium, "Ada", 320), newFan(t, chromium, "Cleo", 320)
	cleo.scriptless = true
	ada.do("open the page", darkMode(), chromedp.Navigate(e.url+"/buy/"), visible("#sign-in"))
	cleo.do("open the page", withoutJavaScript(), chromedp.Navigate(e.url+"/buy/"))
	for f, link := range map[*fan]string{ada: "#sign-in", cleo: "noscript a.primary"} {
		f.expectText("h1", "Sign in to join")
		f.expectText("#lead", "One place per account.")
		f.auditRoomPage("signing in")
		f.do("go to sign in", click(link))
		f.until("be there", `location.pathname + location.search === '/login?return=%2Fbuy%2F'`)
		token, err := jwt.NewWithClaims(jwt.SigningMethodEdDSA,
			jwt.MapClaims{"sub": f.name, "aud": "ticketrush", "exp": time.Now().Add(time.Hour).Unix()}).SignedString(key)
		if err != nil {
			t.Fatal(err)
		}
		f.do("sign in", command(network.SetCookie, network.SetCookieParams{Name: "wr_account", Value: token, URL: e.url}),
			chromedp.Navigate(e.url+"/buy/"))
	}
	cleo.do("join", click(`form[action$="/join"] button`))
	ada.expectText("#wait", "You’re in")
	cleo.expectText("#wait", "You’re in")
	ada.checkConsole("the lobby")
}

// TestRoomOffersACaptcha checks that a CAPTCHA is offered instead of the delay, and that the provider's script loads
// only on request.
func TestRoomOffersACaptcha(t *testing.T) {
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ok := r.PostFormValue("secret") == "secret" && r.PostFormValue("response") == "token of site"
		_ = json.NewEncoder(w).Encode(map[string]any{"success": ok, "error-codes": []string{}})
	}))
	defer provider.Close()
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	e := startBusyEdge(t, noFreePlaces+"proof "+provider.URL+"/turnstile/siteverify site "+secret)
	ada := newFan(t, startChromium(t), "Ada", 320)
	wanted := fetch.RequestPattern{URLPattern: "https://*"} // intercepted; the test responds
	ada.do("open the page", command(fetch.Enable, fetch.EnableParams{Patterns: []*fetch.RequestPattern{&wanted}}),
		injectScript(`Object.defineProperty(crypto, 'subtle', {value: undefined})`), chromedp.Navigate(e.url+"/buy/"))
	ada.expectText("#actions", "Solve a CAPTCHA instead")
	ada.auditRoomPage("a CAPTCHA as a choice")
	if n := len(ada.paused); n != 0 {
		t.Errorf("%d third-party requests before the visitor chose the CAPTCHA", n)
	}
	ada.do("choose it", click("#actions > button:not([id])"))
	request := <-ada.paused
	if !strings.HasPrefix(request.Request.URL, "https://challenges.cloudflare.com/") {
		t.Errorf("the script is %s", request.Request.URL)
	}
	const widget = `window.turnstile = {render: (box, {sitekey, callback}) => {
		const button = document.createElement('button');
		button.id = 'human';
		button.textContent = 'I am human';
		button.addEventListener('click', () => callback('token of ' + sitekey));
		box.append(button);
	}};
	captchaLoaded();`
	ada.do("get it", command(fetch.FulfillRequest, fetch.FulfillRequestParams{RequestID: request.RequestID,
		ResponseCode:    http.StatusOK,
		ResponseHeaders: []*fetch.HeaderEntry{{Name: "Content-Type", Value: "text/javascript"}}, Body: []byte(widget)}),
		visible("#human"))
	ada.auditRoomPage("a CAPTCHA")
	ada.do("solve it", click("#human"))
	ada.awaitConfirmedPlace()
	ada.until("see no CAPTCHA any more", `!document.querySelector('#human')`)
	ada.checkConsole("a confirmed place")
}
