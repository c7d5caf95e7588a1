//go:build browser

package browser

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// TestRoomPlaceMovesToAnotherDevice hands a place over between a phone and a laptop, by link and by typed code. The old
// device must show that the place has moved, also after a reload.
func TestRoomPlaceMovesToAnotherDevice(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	inside := e.visitor()
	inside.enter()
	chromium := startChromium(t)
	phone, laptop := newFan(t, chromium, "Phone", 320), newFan(t, chromium, "Laptop", 0)
	const noBox = `!document.querySelector('#hand-box')`
	const reference = `document.querySelector('#code').textContent`
	for _, f := range []*fan{phone, laptop} {
		f.do("open the page", chromedp.Navigate(e.url+"/buy/?from=mail"))
		f.until("have a reference", reference+`.length === 9`)
	}
	place := eval[string](phone, reference)
	if n := phone.bytesLoaded("/assets/") + phone.bytesLoaded("/buy/"); n == 0 || n > roomBytesMax {
		t.Errorf("the waiting page took %.0f bytes, want 1 to %d", n, roomBytesMax)
	} else {
		t.Logf("the waiting page took %.0f bytes before a handover", n)
	}
	phone.do("ask for a code", clickOption("#other"), visible(".hand-code"))
	phone.expectText("#hand-h", "Your code")
	code := eval[string](phone, `document.querySelector('.hand-code').textContent`)
	link := eval[string](phone, `document.querySelector('#hand-box a').href`)
	if len(code) != 11 || link != e.url+"/buy/?from=mail#place="+code {
		t.Errorf("the code %q, the link %q", code, link)
	}
	phone.auditRoomPage("a code")

	// Type a wrong code, then close the dialog by keyboard, which must restore the focus.
	laptop.do("type a code", chromedp.Focus(chromedp.CSS("#have")), chromedp.KeyEvent(kb.Enter), visible("#hand-in"),
		typeText("#hand-in", "00000 00000"), chromedp.KeyEvent(kb.Enter))
	laptop.expectText("#hand-box [role=alert]", "That code doesn’t work")
	laptop.auditRoomPage("a wrong code")
	laptop.do("think again", chromedp.KeyEvent(kb.Escape))
	laptop.until("see it closed", noBox)
	laptop.until("have the focus back", `document.activeElement?.id === 'have'`)
	// Follow the link. The handover must wait for confirmation.
	laptop.do("follow the link", chromedp.Navigate(link), visible("#hand-in"))
	laptop.until("see the code, and not in the address",
		`document.querySelector('#hand-in').value === '`+code+`' && location.hash === ''`)
	if eval[string](laptop, reference) == place {
		t.Error("the place was handed over without confirmation")
	}
	laptop.auditRoomPage("a code from a link")
	laptop.do("take over", click("#hand-box .primary"))
	laptop.until("see it closed", noBox)
	laptop.until("have the phone's place", reference+` === '`+place+`'`)
	laptop.auditRoomPage("the place on the laptop")

	phone.expectText("#heading", "This place is on another device now")
	phone.until("see the code gone", noBox)
	phone.auditRoomPage("a place that was moved")
	phone.do("look again", chromedp.Reload())
	phone.expectText("#heading", "This place is on another device now")
	if got := eval[string](phone, `fetch('/.wr/v1/demo/offer', {method: 'POST', headers: {'Content-Type': `+
		`'application/json'}, body: '{"code":"`+code+`"}'})
		.then((r) => r.json()).then((p) => p.status + ' ' + p.type)`); got != "403 /problems/place-moved" {
		t.Errorf("the phone asks for its code: %s", got)
	}
	phone.checkConsole("a place that was moved")

	// Hand the place back; the phone is then admitted.
	laptop.do("ask for a code", clickOption("#other"), visible(".hand-code"))
	code = eval[string](laptop, `document.querySelector('.hand-code').textContent`)
	phone.do("type it", click("#have"), visible("#hand-in"),
		typeText("#hand-in", strings.ToLower(strings.ReplaceAll(code, "-", " "))), click("#hand-box .primary"))
	phone.until("have the place back", reference+` === '`+place+`'`)
	laptop.expectText("#heading", "This place is on another device now")
	inside.leave()
	phone.until("be let in", `document.title === 'Shop' && location.search === '?from=mail'`)
	phone.checkConsole("the shop")
	laptop.checkConsole("a place that was moved")
}

// TestRoomPlaceMovesWithoutJavaScript performs a handover using only HTML forms.
func TestRoomPlaceMovesWithoutJavaScript(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	inside := e.visitor()
	inside.enter()
	chromium := startChromium(t)
	phone, laptop := newFan(t, chromium, "Phone without scripts", 320), newFan(t, chromium, "Laptop without scripts", 0)
	for _, f := range []*fan{phone, laptop} {
		f.scriptless = true
		f.do("open the page", withoutJavaScript(), acceptLanguage("en"), chromedp.Navigate(e.url+"/buy/"))
		f.expectText("h1", "You’re")
	}
	phone.auditRoomPage("the line")
	phone.do("ask for a code", click(`form[action$="/offer"] button`), visible("#ahead"))
	phone.expectText("h1", "Your code")
	phone.auditRoomPage("a code")
	code := eval[string](phone, `document.querySelector('#ahead').textContent`)
	place := phone.cookie("wr_demo_place")
	for _, typed := range []string{"WRONG", code} {
		laptop.do("type "+typed, click(`noscript details summary`), visible(`input[name=code]`),
			typeText(`input[name=code]`, typed), click(`form[action$="/handover"] button`))
		if typed != code {
			laptop.expectText("#trouble", "That code doesn’t work")
			laptop.auditRoomPage("a wrong code")
		}
	}
	inside.leave()
	laptop.until("be let in", `document.title === 'Shop'`)
	if laptop.cookie("wr_demo_place") == place {
		t.Error("the laptop has the phone's own token")
	}
	laptop.releaseSlot(e)
	phone.do("look again", chromedp.Navigate(e.url+"/buy/"))
	phone.until("be told",
		`document.querySelector('h1').textContent.includes('on another device') || (location.reload(), false)`)
	phone.auditRoomPage("a place that was moved")
}
