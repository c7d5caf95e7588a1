//go:build browser

package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// layoutHelpers defines the JavaScript functions that checkLayout's expressions may use.
const layoutHelpers = `const all = (s) => [...document.querySelectorAll(s)], one = (s) => document.querySelector(s);
	const node = (e) => (e.nodeType ? e : one(e)), box = (e) => node(e).getBoundingClientRect();
	const style = (e) => getComputedStyle(node(e)), shown = (s) => all(s).filter((e) => box(e).width);
	const inside = (e, of) => { const [a, b] = [box(e), box(of)];
		return a.left >= b.left && a.right <= b.right && a.top >= b.top && a.bottom <= b.bottom; };
	const overlap = (e, f) => { const [a, b] = [box(e), box(f)];
		return a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom; };
	const inSight = (e) => { const b = box(e);
		return node(e).contains(document.elementFromPoint(b.x + b.width / 2, b.y + b.height / 2)); };
	const chroma = (e) => Math.hypot(...style(e).fill.slice(0, -1).split(' ').slice(1));
	const pixels = (e) => parseFloat(style(e).fontSize) * Math.hypot(e.getScreenCTM().a, e.getScreenCTM().b);`

// checkLayout evaluates an expression after the next paint. If it is false, the test fails but continues.
func (f *fan) checkLayout(what, expression string) {
	f.t.Helper()
	f.awaitPaint()
	if !eval[bool](f, fmt.Sprintf("{ %s Boolean(%s) }", layoutHelpers, expression)) {
		f.t.Errorf("%s does not find %s\n%s", f.name, what, f.describePage())
	}
}

func (f *fan) openMap(shop demoInfo) {
	f.t.Helper()
	f.do("open the map", chromedp.Navigate(shop.Site+"/buy/"))
	f.until("see the map", `document.querySelector('#map .name') !== null`)
}

// pressEnter focuses each element and presses Enter.
func pressEnter(f *fan, selectors ...string) {
	f.t.Helper()
	for _, selector := range selectors {
		f.do("press "+selector, chromedp.Focus(chromedp.CSS(selector)), chromedp.KeyEvent(kb.Enter))
	}
}

const (
	wholeMapVisible = `all('.section').every((s) => inside(s, '#map'))`
	readable        = `shown('#map text').length && shown('#map text').every((e) => pixels(e) > 8.9)`
	oneButton       = `shown('.primary').length === 1`
)

// TestMap uses the arena's map on a phone, with a mouse and by keyboard.
func TestMap(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	chromium := startChromium(t)
	t.Run("two taps to a pair", func(t *testing.T) {
		ann := newPhoneFan(t, chromium, "Ann in a hurry")
		ann.do("open the site", chromedp.Navigate(demo.Site+"/"))
		ann.expectText("#from", "€")
		ann.tap("#buy")
		ann.expectText("#bar-what", "2 tickets")
		ann.tap("#find")
		ann.expectText("#held-items", "2 × €140.93")
		ann.expectText("#email-for", "We’ll email your tickets")
	})
	t.Run("fingers", func(t *testing.T) { testMapGestures(newPhoneFan(t, chromium, "Ben on a phone"), demo) })
	t.Run("section", func(t *testing.T) { testSectionView(newPhoneFan(t, chromium, "Cleo on a phone"), demo) })
	t.Run("keyboard and mouse", func(t *testing.T) {
		testKeyboardAndMouse(newFan(t, chromium, "Dora at a desk", 0), demo)
	})
}

func testMapGestures(f *fan, demo demoInfo) {
	f.openMap(demo)
	f.checkLayout("the map loaded once, beside the script", `performance.getEntriesByType('resource')
		.filter((e) => e.name.endsWith('/map')).map((e) => e.initiatorType).join() === 'link'`)
	f.checkLayout("only letters that can be read", readable)
	f.checkLayout("both prices of a section",
		`new Set(all('[data-section="205"] .shape').map((s) => style(s).fill)).size === 2`)
	f.auditScreens("the arena")
	middle := f.middleOf("#map")
	f.pinch(6, f.middleOf(`[data-section="F3"]`), 10, 150)
	f.until("have a section open by itself", `document.querySelector('#jump').value === 'F3'`)
	for range 5 {
		f.swipe(3, [2]screenPoint{middle.plus(0, -170), middle.plus(0, 380)})
	}
	f.checkLayout("the map's edge near the frame's", `box('.sheet g').top < box('#map').top + 160 && scrollY === 0`)
	pressEnter(f, "#back")
	f.checkLayout("the whole map", wholeMapVisible+` && !one('.seat') && one('#back').hidden`)
	f.swipe(6, [2]screenPoint{middle, middle.plus(0, -200)})
	f.checkLayout("the page scrolled, and the map in its frame", `scrollY > 50 && `+wholeMapVisible)
}

func testSectionView(f *fan, demo demoInfo) {
	f.openMap(demo)
	f.tap(`[data-section="110"]`)
	f.expectText("#offer", "€98.32 · 381 left")
	f.checkLayout("the title",
		`one('#jump').selectedOptions[0].text === 'Section 110 · Lower bowl 10' && inSight('#back')`)
	f.checkLayout("the row's name", `all('.rowname text').some((e) => e.textContent === 'Row 10' && inside(e, '#map'))`)
	f.checkLayout("the seat's number", `shown('[data-seat="110-10-10"] text')[0]?.textContent === '10' && `+readable)
	f.checkLayout("an arrow up to the stage",
		`inSight('.compass') && Math.abs(parseFloat(style('.compass svg').rotate) + 90) < 15`)
	f.tap(`[data-seat="110-10-10"]`)
	f.expectText("#summary", "Section 110 · Row 10, seat 10 €98.32")
	f.checkLayout("no label over the seats", `one('.tag').hidden`)
	f.auditScreens("a section")
	f.tap("#back")
	f.expectText("#map .pin", "1")
}

func testKeyboardAndMouse(f *fan, demo demoInfo) {
	f.openMap(demo)
	f.do("tab into the map", chromedp.Focus(chromedp.CSS("#zoom-in")), chromedp.KeyEvent(kb.Tab))
	f.checkLayout("no empty tab stop", `document.activeElement.matches('.section')`)
	pressEnter(f, `[data-section="105"]`)
	f.checkLayout("a thin ring around the seat", `inside('.seat:focus text', '.focus') &&
		style('.focus').vectorEffect === 'non-scaling-stroke' && style('.focus').fill === 'none' &&
		style('.seat:focus .chair').stroke === style('.seat:not(:focus) .chair').stroke`)
	f.checkLayout("the seat's name and price",
		`inside('.tag', '#map') && /Row 1, seat 1.*€140.93/.test(one('.tag').textContent)`)
	f.checkLayout("no seat under a row's name", `!one('.rowname rect')`)
	f.do("click a seat", click(`[data-seat="105-4-5"]`), visible("#picked"))
	f.checkLayout("no label over its neighbours", `one('.tag').hidden`)
	f.setScreen(screenProfiles[3])
	eval[any](f, `void scrollTo(0, 0)`)
	f.do("walk on at 200 %", chromedp.KeyEvent(kb.ArrowDown))
	f.checkLayout("the map clear of the bar", `!overlap('#map', '#bar') && inSight('.seat:focus')`)
	f.setScreen(screenProfiles[len(screenProfiles)-1])
	f.checkLayout("the seat's colour on its chip in forced colours",
		`style('.chip .swatch').backgroundColor === style('.seat.free .chair').fill`)
}

// TestPrices checks the price chips and map colours as seats sell, and the maps of other venue types.
func TestPrices(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--no-edge", "--no-mail")
	chromium := startChromium(t)
	t.Run("club", func(t *testing.T) {
		testPriceChips(newFan(t, chromium, "Ann in the club", 0), startClubShop(t, demo, "club", nil))
	})
	t.Run("standing only", func(t *testing.T) {
		ben := newPhoneFan(t, chromium, "Ben stands")
		ben.openList(startShopIn(t, demo, "meadow", meadowChart()))
		ben.tap(`[aria-label="Meadow: one more"]`)
		ben.tap(`[aria-label="Meadow: one more"]`)
		ben.expectText("#summary", "2 tickets · Meadow €190.00")
		ben.tap("#picked-hold")
		ben.expectText("#held-items", "2 × €95.00")
		ben.expectText("#email-for", "Tickets aren’t emailed")
	})
	t.Run("twelve prices, huge sections", func(t *testing.T) {
		cleo := newPhoneFan(t, chromium, "Cleo in the stadium")
		cleo.openMap(startShopIn(t, demo, "bowl", stadiumChart(4, 3, 100)))
		cleo.checkLayout("all prices", `all('.chip').length === 12 && `+wholeMapVisible+" && "+readable)
		cleo.auditScreens("twelve prices")
		pressEnter(cleo, `[data-section="100"]`)
		cleo.checkLayout("elements only near the frame", `all('.seat').length < 1000 && inside('.seat:focus', '#map')`)
		for range 25 {
			cleo.do("walk on", chromedp.KeyEvent(kb.ArrowDown))
		}
		cleo.checkLayout("the map following", `inside('.seat:focus', '#map') && one('.seat:focus').textContent > 20`)
		cleo.auditScreens("a huge section")
	})
}

func testPriceChips(f *fan, shop demoInfo) {
	const front, back = `'[data-seat="L-1-A-1"] .chair'`, `'[data-seat="R-B-2-9"] .chair'`
	f.openMap(shop)
	f.saveScreenshot("the club")
	f.checkLayout("the chip's colour on the map", `style('.chip .swatch').backgroundColor === style(`+front+`).fill`)
	f.do("choose a price", click(`.chip[value="Back"]`))
	f.checkLayout("the other prices in grey", `chroma(`+front+`) < 0.03 && chroma(`+back+`) > 0.05`)
	f.do("take the best at that price", click("#find"))
	f.expectText("#held-items", "2 × €30.00")
	f.do("start again", click("#release"), visible("#best"), click("#back"), click(`.chip[value="Back"]`))
	for n := 1; n <= 9; n++ {
		shop.callAsOperator(f.t, "POST", "/v1/events/club/holds", fmt.Sprintf(`{"items":[{"seat":"L-1-A-%d"}]}`, n))
	}
	f.expectText("#cats", "Front · Few left")
	const floor = `chroma('[data-area="PIT"] .shape')`
	full := eval[float64](f, "{ "+layoutHelpers+floor+" }")
	shop.callAsOperator(f.t, "POST", "/v1/events/club/holds", `{"items":[{"area":"PIT","quantity":40}]}`)
	f.expectText("#map .labels", "10 left")
	f.checkLayout("a faded colour", fmt.Sprintf(`%s > 0.03 && %[1]s < %f`, floor, 0.6*full))
	pressEnter(f, `[data-section="L-1"]`, `[data-seat="L-1-A-10"]`)
	shop.callAsOperator(f.t, "POST", "/v1/events/club/holds", `{"items":[{"seat":"L-1-A-10"}]}`)
	f.expectText("#notice", "row A, seat 10")
	f.expectText("#cats", "Front · All on hold")
	f.do("choose the price of the floor", click(`.chip[value="Floor"]`), visible("#standing"))
	f.checkLayout("one main button", oneButton)
	f.auditScreens("a price without seats")
}
