//go:build browser

package browser

import (
	"bytes"
	"encoding/base64"
	"image"
	"image/png"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// TestSaleCodes checks a member whose link with a code gives queue priority and a discount, and a visitor who types the
// code.
func TestSaleCodes(t *testing.T) {
	demo := startDemo(t, "--nodes", "2")
	chromium := startChromium(t)
	var poster bytes.Buffer
	if err := png.Encode(&poster, image.NewGray(image.Rect(0, 0, 800, 450))); err != nil {
		t.Fatal(err)
	}
	demo.callAsOperator(t, "POST", "/v1/events/arena/postponement", `{"starts_at":"2035-07-02T18:00:00Z"}`)
	demo.callAsOperator(t, "PATCH", "/v1/events/arena", `{"description":"Loud <b>and</b> long","doors_at":"2035-07-02T17:00:00Z",
		"types":["member"],"access":[{"type":"member","access":"code"}],
		"prices":[{"category":"A","type":"member","face":"20.00"}],
		"picture":"data:image/png;base64,`+base64.StdEncoding.EncodeToString(poster.Bytes())+`"}`, "*")
	demo.callAsOperator(t, "POST", "/v1/events/arena/codes", `{"name":"club","codes":["FANCLUB-2035"],
		"terms":{"uses":3,"types":["member"],"places":1,"discount":{"percent":50}}}`)
	room := &edge{t: t, admin: strings.TrimPrefix(demo.CaddyAdmin, "unix/")}
	room.runAction("pause")

	ben := newFan(t, chromium, "Ben has no code", 0)
	ben.do("open the site", chromedp.Navigate(demo.Site+"/"))
	ben.expectText("#description", "Loud <b>and</b> long")
	ben.expectText("#doors", "Doors open 7:00")
	ben.until("see the picture, and no member's price", `document.querySelector('#picture').naturalWidth === 800
		&& !document.body.textContent.includes('member')`)
	ben.auditShopPage("a front page with a picture")

	ann := newFan(t, chromium, "Ann is a member", 390)
	ann.do("follow the link", chromedp.Navigate(demo.Site+"/#code=fanclub-2035"))
	ann.expectText("#sale-code-says", "50% off, member tickets, and priority in the line")
	ann.expectText("#from", "member from €10.00")
	ann.auditShopPage("a front page with a code")
	ann.do("get in line", click("#buy"), visible("#hand-in"), typeText("#hand-in", kb.Enter))
	ann.until("have used the access code", `!document.querySelector('dialog[open]')`)
	if rank := eval[string](ann, `fetch('/.wr/v1/demo/place').then((a) => a.json()).then((p) => p.rank)`); rank != "1" {
		t.Errorf("her rank is %s", rank)
	}
	room.runAction("resume")
	ann.do("open the shop", visible("#best"))
	ann.expectText("#party", "member")
	ann.buy(demo, 2)

	ben.openShop(demo)
	ben.do("type the code", click("#sale-code summary"), typeText("#sale-code-text", "fanclub 2035"),
		click("#sale-code-use"))
	ben.expectText("#sale-code-says", "valid for 1 ticket.")
	ben.expectText("#party", "member")
	ben.auditScreens("the shop with a code")
	ben.do("want a second ticket", increment("#best", "adult"))
	ben.expectText("#notice", "This code is for one ticket.")
	ben.do("remove the code", click("#sale-code-remove"))
	ben.until("see no member's price", `/^(?!.*member).+/.test(document.querySelector('#party')?.textContent ?? '')`)
	ben.do("mistype", click("#sale-code summary"), typeText("#sale-code-text", "fanclub 2053"), click("#sale-code-use"))
	ben.expectText("#sale-code-says", "We don’t know this code")

	ben.do("do without scripts", withoutJavaScript(), chromedp.Navigate(demo.Site+"/buy/"),
		typeText(`[name="code"]`, "fanclub 2035"+kb.Enter))
	ben.expectText("main", "Tickets used with this code: 2 of 3.")
}
