//go:build browser

package browser

import (
	"bytes"
	"context"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"ticketrush/client/shop"
	"ticketrush/stockd/web/site"
)

// acceptTerms ticks the checkout's checkbox, if the seller has terms and it is not ticked yet.
func acceptTerms() step {
	return chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
		_, err := chromedp.Run(ctx, chromedp.Evaluate[bool](
			`(document.querySelector('[name=consent]:enabled:not(:checked)')?.click(), true)`))
		return err
	})
}

// clickPay accepts the terms and submits the checkout.
func clickPay() step {
	return chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
		return chromedp.Do(ctx, acceptTerms(), click("#pay"))
	})
}

const markupName = `<img src=x onerror=alert(1)> & Sons`

func TestSellerAndConsent(t *testing.T) {
	demo, chromium := startDemo(t, "--nodes", "1"), startChromium(t)
	organiser := signIn(newFan(t, chromium, "organiser", 0), demo, demo.Admin+"/seller", demo.APIKey)
	organiser.editSeller()

	ada := newFan(t, chromium, "Ada", 390)
	ada.do("open the shop", chromedp.Navigate(demo.Site+"/"))
	ada.until("see the logo", `document.querySelector('.logo')?.naturalWidth === 720 || location.reload()`)
	ada.expectText(".seller", markupName)
	ada.auditScreens("the front page with a seller")
	ada.do("read the terms", click(`.seller [data-legal=terms]`), visible(".legal"))
	ada.expectText(".legal", "<script>alert(1)</script>")
	ada.until("find the link", `document.querySelector('.legal a').href === 'https://example.org/faq'`)
	ada.auditScreens("the terms")
	ada.do("read the earlier terms", chromedp.Navigate(demo.Site+"/legal/terms?version=1"), visible(".notice"))
	ada.expectText(".legal", "These are sample terms.")
	ada.checkWithAxe("earlier terms")

	order := ada.buyWhileTermsChange(demo)
	organiser = signIn(newFan(t, chromium, "support", 0), demo, demo.Admin+"/orders?order="+order, demo.APIKey)
	organiser.expectText("#consent", "accepted version 3")
	organiser.press("Terms")
	organiser.expectText("dialog", "Changed terms")
	organiser.checkPage("the accepted terms")
	organiser.checkWithAxe("the accepted terms")

	showsSellerWithoutAPI(newFan(t, chromium, "Ben", 390), demo)
}

func (s *staff) editSeller() {
	s.t.Helper()
	s.upload("Logo", "logo.svg", "<svg></svg>")
	s.expectText("#seller .faults", "An SVG file")
	s.do("choose a logo", chromedp.SetUploadFiles(chromedp.CSS("[name=logo]"), []string{writeLogo(s.t)}),
		visible(".sample img"))
	s.fill("Legal name", markupName, "Colour", "#ffd400", "Privacy notice", "Link to your site",
		"Privacy notice: link", "javascript:alert(1)",
		"Terms and conditions: text", "<script>alert(1)</script>\n\nQuestions? See https://example.org/faq.")
	s.until("see the colour",
		`getComputedStyle(document.querySelector('.sample-button')).backgroundColor === 'rgb(255, 212, 0)'`)
	s.expectText(".sample", markupName)
	s.press("Save")
	s.expectText("#seller .faults", "must begin with https://")
	s.checkWithAxe("the seller with an error")
	s.fill("Privacy notice: link", "https://example.org/privacy")
	s.press("Save")
	s.expectText("#note", "Saved as version 2")
	s.auditScreens("the seller")
}

func writeLogo(t testing.TB) string {
	t.Helper()
	logo := image.NewNRGBA(image.Rect(0, 0, 900, 300))
	for x := 0; x < 900; x += 190 {
		draw.Draw(logo, image.Rect(x, x/4, x+140, 300), image.NewUniform(color.Black), image.Point{}, draw.Src)
	}
	var file bytes.Buffer
	path := filepath.Join(t.TempDir(), "logo.png")
	if err := png.Encode(&file, logo); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, file.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// buyWhileTermsChange returns the ID of an order whose buyer had to accept the terms twice.
func (f *fan) buyWhileTermsChange(demo demoInfo) string {
	f.t.Helper()
	f.do("hold seats", chromedp.Navigate(demo.Site+"/buy/"), visible("#best"), click("#find"), visible("#held"),
		typeText(`[name="name"]`, "Ada"), typeText(`[name="email"]`, "ada@example.org"), click("#pay"))
	f.until("be sent to the checkbox", `document.activeElement.matches('[name=consent]:invalid')`)
	f.expectText("#consent", markupName)
	f.auditScreens("the checkout with terms")

	callAPI(f.t, demo, demo.APIKey, shop.Call{Method: http.MethodPut, Path: "/v1/sellers/house",
		Header: map[string]string{"If-Match": `"2"`},
		Body:   []byte(`{"name":"New Owner Ltd","colour":"#0b3d91","terms":{"text":"Changed terms"}}`)})
	f.do("pay", clickPay())
	f.expectText("#notice", "terms have just changed")
	f.expectText("#consent", "New Owner Ltd")
	f.until("be offered the new terms", `!document.querySelector('[name=consent]').checked
		&& document.querySelector('#consent [data-legal=terms]').search.endsWith('version=3')`)
	f.checkWithAxe("changed terms")
	f.do("pay again", clickPay(), click(`button[value="success"]`), visible(".ticket img"), visible(".seller"))
	f.auditScreens("tickets with a seller")
	return eval[string](f, `new URLSearchParams(location.search).get('order')`)
}

// showsSellerWithoutAPI opens a shop whose server cannot reach the API.
func showsSellerWithoutAPI(f *fan, demo demoInfo) {
	f.t.Helper()
	node, err := url.Parse(demo.API[0])
	if err != nil {
		f.t.Fatal(err)
	}
	var list struct{ Events []struct{ Slug string } }
	callAPI(f.t, demo, demo.APIKey, shop.Call{Method: http.MethodGet, Path: "/v1/events", Into: &list})
	mux := http.NewServeMux()
	mux.Handle("/v1/", httputil.NewSingleHostReverseProxy(node))
	mux.Handle("/", site.Handler(site.Config{Event: list.Events[0].Slug}))
	server := httptest.NewServer(mux)
	f.t.Cleanup(server.Close)
	f.do("open the shop", chromedp.Navigate(server.URL), visible(".seller"))
	f.expectText(".seller", "New Owner Ltd")
	f.until("see the colour", fmt.Sprintf(
		`getComputedStyle(document.body).getPropertyValue('--accent') === %q`, "#0b3d91"))
	f.checkWithAxe("a seller that the browser loaded")
	f.do("read the terms", click(`.seller [data-legal=terms]`), visible("pre"))
	f.expectText("pre", "Changed terms")
}
