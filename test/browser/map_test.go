//go:build browser

package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// eyes are the helpers of the expressions for finds.
const eyes = `const all = (s) => [...document.querySelectorAll(s)], one = (s) => document.querySelector(s);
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

// finds checks an expression once the page has drawn itself. The test goes on if it is false.
func (f *fan) finds(what, expression string) {
	f.t.Helper()
	f.settles()
	if !ask[bool](f, fmt.Sprintf("{ %s Boolean(%s) }", eyes, expression)) {
		f.t.Errorf("%s does not find %s\n%s", f.name, what, f.picture())
	}
}

func (f *fan) opensMap(shop place) {
	f.t.Helper()
	f.do("open the map", chromedp.Navigate(shop.Site+"/buy/"))
	f.until("see the map", `document.querySelector('#map .name') !== null`)
}

// presses uses an element by keyboard.
func presses(f *fan, selectors ...string) {
	f.t.Helper()
	for _, selector := range selectors {
		f.do("press "+selector, chromedp.Focus(chromedp.CSS(selector)), chromedp.KeyEvent(kb.Enter))
	}
}

const (
	wholeHouse = `all('.section').every((s) => inside(s, '#map'))`
	readable   = `shown('#map text').length && shown('#map text').every((e) => pixels(e) > 8.9)`
	oneButton  = `shown('.primary').length === 1`
)

// TestMap uses the arena's map on a phone, with a mouse and by keyboard.
func TestMap(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	chromium := startChromium(t)
	t.Run("two taps to a pair", func(t *testing.T) {
		ann := newPhoneFan(t, chromium, "Ann in a hurry")
		ann.do("open the site", chromedp.Navigate(demo.Site+"/"))
		ann.says("#from", "€")
		ann.taps("#buy")
		ann.says("#bar-what", "2 tickets")
		ann.taps("#find")
		ann.says("#held-items", "2 × €140.93")
		ann.says("#email-for", "We’ll email your tickets")
	})
	t.Run("fingers", func(t *testing.T) { movesTheMap(newPhoneFan(t, chromium, "Ben on a phone"), demo) })
	t.Run("section", func(t *testing.T) { readsASection(newPhoneFan(t, chromium, "Cleo on a phone"), demo) })
	t.Run("keyboard and mouse", func(t *testing.T) { pointsAtSeats(newFan(t, chromium, "Dora at a desk", 0), demo) })
}

func movesTheMap(f *fan, demo place) {
	f.opensMap(demo)
	f.finds("the map loaded once, beside the script", `performance.getEntriesByType('resource')
		.filter((e) => e.name.endsWith('/map')).map((e) => e.initiatorType).join() === 'link'`)
	f.finds("only letters that can be read", readable)
	f.finds("both prices of a section", `new Set(all('[data-section="205"] .shape').map((s) => style(s).fill)).size === 2`)
	f.audited("the arena")
	middle := f.middleOf("#map")
	f.pinches(6, f.middleOf(`[data-section="F3"]`), 10, 150)
	f.until("have a section open by itself", `document.querySelector('#jump').value === 'F3'`)
	for range 5 {
		f.strokes(3, [2]spot{middle.plus(0, -170), middle.plus(0, 380)})
	}
	f.finds("the house's edge near the frame's", `box('.sheet g').top < box('#map').top + 160 && scrollY === 0`)
	presses(f, "#back")
	f.finds("the whole house", wholeHouse+` && !one('.seat') && one('#back').hidden`)
	f.strokes(6, [2]spot{middle, middle.plus(0, -200)})
	f.finds("the page scrolled, and the house in its frame", `scrollY > 50 && `+wholeHouse)
}

func readsASection(f *fan, demo place) {
	f.opensMap(demo)
	f.taps(`[data-section="110"]`)
	f.says("#offer", "€98.32 · 381 left")
	f.finds("the title", `one('#jump').selectedOptions[0].text === 'Section 110 · Lower bowl 10' && inSight('#back')`)
	f.finds("the row's name", `all('.rowname text').some((e) => e.textContent === 'Row 10' && inside(e, '#map'))`)
	f.finds("the seat's number", `shown('[data-seat="110-10-10"] text')[0]?.textContent === '10' && `+readable)
	f.finds("an arrow up to the stage",
		`inSight('.compass') && Math.abs(parseFloat(style('.compass svg').rotate) + 90) < 15`)
	f.taps(`[data-seat="110-10-10"]`)
	f.says("#summary", "Section 110 · Row 10, seat 10 €98.32")
	f.finds("no label over the seats", `one('.tag').hidden`)
	f.audited("a section")
	f.taps("#back")
	f.says("#map .pin", "1")
}

func pointsAtSeats(f *fan, demo place) {
	f.opensMap(demo)
	f.do("tab into the map", chromedp.Focus(chromedp.CSS("#zoom-in")), chromedp.KeyEvent(kb.Tab))
	f.finds("no empty tab stop", `document.activeElement.matches('.section')`)
	presses(f, `[data-section="105"]`)
	f.finds("a thin ring around the seat", `inside('.seat:focus text', '.focus') &&
		style('.focus').vectorEffect === 'non-scaling-stroke' && style('.focus').fill === 'none' &&
		style('.seat:focus .chair').stroke === style('.seat:not(:focus) .chair').stroke`)
	f.finds("the seat's name and price",
		`inside('.tag', '#map') && /Row 1, seat 1.*€140.93/.test(one('.tag').textContent)`)
	f.finds("no seat under a row's name", `!one('.rowname rect')`)
	f.do("click a seat", click(`[data-seat="105-4-5"]`), seen("#picked"))
	f.finds("no label over its neighbours", `one('.tag').hidden`)
	f.uses(looks[3])
	ask[any](f, `void scrollTo(0, 0)`)
	f.do("walk on at 200 %", chromedp.KeyEvent(kb.ArrowDown))
	f.finds("the map clear of the bar", `!overlap('#map', '#bar') && inSight('.seat:focus')`)
	f.uses(looks[len(looks)-1])
	f.finds("the seat's colour on its chip in forced colours",
		`style('.chip .swatch').backgroundColor === style('.seat.free .chair').fill`)
}

// TestPrices follows chips and colours while a club sells, and looks at other kinds of venue.
func TestPrices(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--no-edge", "--no-mail")
	chromium := startChromium(t)
	t.Run("club", func(t *testing.T) {
		watchesPrices(newFan(t, chromium, "Ann in the club", 0), clubNight(t, demo, "club", nil))
	})
	t.Run("standing only", func(t *testing.T) {
		ben := newPhoneFan(t, chromium, "Ben stands")
		ben.opensMap(nightIn(t, demo, "meadow", meadow()))
		ben.finds("no word of seats", `!shown('#find, #best, #kinds').length && `+oneButton+" && "+wholeHouse)
		ben.taps(`[data-area="M"]`)
		ben.says("#summary", "2 tickets · Meadow €190.00")
		ben.says("#standing-left", "20,000 left")
		ben.audited("standing only")
		ben.taps("#standing-hold")
		ben.says("#held-items", "2 × €95.00")
		ben.says("#email-for", "Tickets aren’t emailed")
	})
	t.Run("twelve prices, huge sections", func(t *testing.T) {
		cleo := newPhoneFan(t, chromium, "Cleo in the stadium")
		cleo.opensMap(nightIn(t, demo, "bowl", stadium(4, 3, 100)))
		cleo.finds("all prices", `all('.chip').length === 12 && `+wholeHouse+" && "+readable)
		cleo.audited("twelve prices")
		presses(cleo, `[data-section="100"]`)
		cleo.finds("elements only near the frame", `all('.seat').length < 1000 && inside('.seat:focus', '#map')`)
		for range 25 {
			cleo.do("walk on", chromedp.KeyEvent(kb.ArrowDown))
		}
		cleo.finds("the map following", `inside('.seat:focus', '#map') && one('.seat:focus').textContent > 20`)
		cleo.audited("a huge section")
	})
}

func watchesPrices(f *fan, shop place) {
	const front, back = `'[data-section="L-1"] .shape'`, `'[data-section="R"] .shape'`
	f.opensMap(shop)
	f.shot("the club")
	f.finds("the chip's colour on the map", `style('.chip .swatch').backgroundColor === style(`+front+`).fill`)
	f.do("choose a price", click(`.chip[value="Back"]`))
	f.finds("the other prices in grey", `chroma(`+front+`) < 0.01 && chroma(`+back+`) > 0.05`)
	f.do("take the best at that price", click("#find"))
	f.says("#held-items", "2 × €30.00")
	f.do("start again", click("#release"), seen("#best"), click("#back"), click(`.chip[value="Back"]`))
	for n := 1; n <= 9; n++ {
		shop.ops(f.t, "POST", "/v1/events/club/holds", fmt.Sprintf(`{"items":[{"seat":"L-1-A-%d"}]}`, n))
	}
	f.says("#cats", "Front · Few left")
	f.finds("a faded colour", `chroma(`+front+`) > 0.03 && chroma(`+front+`) < 0.08`)
	presses(f, `[data-section="L-1"]`, `[data-seat="L-1-A-10"]`)
	shop.ops(f.t, "POST", "/v1/events/club/holds", `{"items":[{"seat":"L-1-A-10"}]}`)
	f.says("#notice", "row A, seat 10")
	f.says("#cats", "Front · All on hold")
	f.do("choose the price of the floor", click(`.chip[value="Floor"]`), seen("#standing"))
	f.finds("one main button", oneButton)
	f.audited("a price without seats")

	tiny := meadow()
	tiny.Areas[0].Capacity = 2
	shop = nightIn(f.t, shop, "tiny", tiny)
	f.opensMap(shop)
	f.do("buy all of one price", click("#standing-hold"), seen("#held"), write(`[name="name"]`, "Ann"),
		write(`[name="email"]`, "ann@example.org"), click("#pay"), click(`button[value="success"]`), seen(".ticket img"))
	f.opensMap(shop)
	f.says("#cats", "Gold · Sold out")
	f.finds("it in grey", `chroma('[data-area="G"] .shape') < 0.01`)
}
