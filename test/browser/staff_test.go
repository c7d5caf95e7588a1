//go:build browser

package browser

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"ticketrush/client/shop"
)

// staff is a user of the pages under /admin. Its methods find buttons and fields by their labels.
type staff struct {
	*fan
	demo demoInfo
	key  string
}

// staffScript captures the page's downloads, and defines mark, which tags the control with a given label.
const staffScript = `window.saved = {};
	{ let last; const make = URL.createObjectURL;
	URL.createObjectURL = (blob) => make(last = blob);
	HTMLAnchorElement.prototype.click = function () { saved[this.download] = last; }; }
	window.mark = (selector, words) => {
		const root = document.querySelector('dialog[open]') ?? document;
		if (root.querySelector('[aria-busy]')) return false;
		document.querySelector('[data-meant]')?.removeAttribute('data-meant');
		return [...root.querySelectorAll(selector)].find((e) => e.checkVisibility() && !e.disabled
			&& [e.ariaLabel, (e.labels?.[0] ?? e).textContent].includes(words))?.toggleAttribute('data-meant') ?? false;
	};`

const markedControl = "[data-meant]"

func signIn(f *fan, demo demoInfo, address, key string) *staff {
	f.t.Helper()
	s := &staff{f, demo, key}
	s.do("open the page", injectScript(staffScript), chromedp.Navigate(address))
	s.fill("API key", key)
	s.press("Sign in")
	s.until("be signed in", `document.querySelector('#board h1') !== null`)
	return s
}

func callAPI(t testing.TB, demo demoInfo, key string, call shop.Call) {
	t.Helper()
	if _, _, err := shop.New(shop.Options{URL: demo.API[0], Key: key}).Do(t.Context(), call); err != nil {
		t.Fatal(err)
	}
}

func (s *staff) markControl(selector, words string) {
	s.t.Helper()
	s.until("find "+words, fmt.Sprintf(`mark(%q, %q)`, selector, words))
}

type point struct{ X, Y float64 }

// press clicks the buttons, links or checkboxes with the given labels once they are uncovered. It locates and clicks
// each in one step, because the layout may shift between steps.
func (s *staff) press(words ...string) {
	s.t.Helper()
	for _, w := range words {
		s.until("press "+w, fmt.Sprintf(`mark('button, a, summary, .check input', %q) && (() => {
			const e = document.querySelector(%q);
			e.scrollIntoView({block: 'center', inline: 'center'});
			const r = e.getBoundingClientRect();
			if (!e.contains(document.elementFromPoint(r.x + r.width / 2, r.y + r.height / 2))) return false;
			e.focus();
			e.dispatchEvent(new MouseEvent('click', {bubbles: true, cancelable: true}));
			return true; })()`, w, markedControl))
	}
}

// fill sets form fields from pairs of a label and a value.
func (s *staff) fill(pairs ...string) {
	s.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		s.markControl("input, select, textarea", pairs[i])
		eval[bool](s.fan, fmt.Sprintf(`((e, text) => {
			e.value = e.options ? [...e.options].find((o) => o.text === text).value : text;
			return ['input', 'change'].every((type) => e.dispatchEvent(new Event(type, {bubbles: true})));
		})(document.querySelector(%q), %q)`, markedControl, pairs[i+1]))
	}
}

func (s *staff) upload(label, name, content string) {
	s.t.Helper()
	path := filepath.Join(s.t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		s.t.Fatal(err)
	}
	s.markControl("input", label)
	s.do("choose "+name, chromedp.SetUploadFiles(chromedp.CSS(markedControl), []string{path}))
}

// awaitDownload waits for a download and returns its text.
func (s *staff) awaitDownload(name string) string {
	s.t.Helper()
	s.until("download "+name, fmt.Sprintf(`%q in saved`, name))
	return eval[string](s.fan, fmt.Sprintf(`saved[%q].text()`, name))
}

func (s *staff) expectDownload(name, words string) {
	s.t.Helper()
	if text := s.awaitDownload(name); !strings.Contains(text, words) {
		s.t.Errorf("%s lacks %q: %.300q", name, words, text)
	}
}

// expectTexts waits until the selected elements have exactly the given texts.
func (s *staff) expectTexts(selector string, want ...string) {
	s.t.Helper()
	s.until(fmt.Sprintf("see %q in %s", want, selector), fmt.Sprintf(
		`[...document.querySelectorAll(%q)].map((e) => e.textContent).join() === %q`, selector, strings.Join(want, ",")))
}

// expectRow waits until a table has a row that contains the given cells, separated by |.
func (s *staff) expectRow(table, cells string) {
	s.t.Helper()
	s.until("read "+cells+" in "+table, fmt.Sprintf(`[...document.querySelectorAll('[aria-label="%s, table"] tr')]
		.some((r) => [...r.cells].map((c) => c.innerText.replace(/\s+/g, ' ').trim()).join('|').includes(%q))`, table, cells))
}

// dragSeats drags the mouse from one seat to another. It locates them by the map's hover text.
func (s *staff) dragSeats(from, to string) {
	s.t.Helper()
	s.markControl("canvas", "Seat map")
	at := eval[[2]point](s.fan, fmt.Sprintf(`(async () => {
		const map = document.querySelector('canvas'), says = document.querySelector('.says');
		map.scrollIntoView({block: 'center'});
		await new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)));
		const box = map.getBoundingClientRect(), points = [];
		for (let y = 0; y < box.height; y += 4) for (let x = 0; x < box.width; x += 4) {
			map.onpointermove({offsetX: x, offsetY: y});
			points.push({x, y, text: says.textContent});
		}
		return [%q, %q].map((seat) => points.filter((p) => p.text.startsWith(seat)))
			.map((l) => ({X: box.x + (l[0].x + l.at(-1).x) / 2, Y: box.y + (l[0].y + l.at(-1).y) / 2})); })()`, from, to))
	s.do("drag over seats", chromedp.MouseEvent("mousePressed", at[0].X, at[0].Y, chromedp.ButtonLeft),
		chromedp.MouseEvent("mouseMoved", at[1].X, at[1].Y, chromedp.ButtonLeft),
		chromedp.MouseEvent("mouseReleased", at[1].X, at[1].Y, chromedp.ButtonLeft))
}
