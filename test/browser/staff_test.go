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

// staff is somebody on the pages under /admin. They find buttons and fields by their words.
type staff struct {
	*fan
	demo place
	key  string
}

// staffScript keeps what the page downloads, and marks the control that a person means.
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

const meant = "[data-meant]"

func signsIn(f *fan, demo place, address, key string) *staff {
	f.t.Helper()
	s := &staff{f, demo, key}
	s.do("open the page", before(staffScript), chromedp.Navigate(address))
	s.fills("API key", key)
	s.press("Sign in")
	s.until("be signed in", `document.querySelector('#board h1') !== null`)
	return s
}

func callAPI(t testing.TB, demo place, key string, call shop.Call) {
	t.Helper()
	if _, _, err := shop.New(shop.Options{URL: demo.API[0], Key: key}).Do(t.Context(), call); err != nil {
		t.Fatal(err)
	}
}

func (s *staff) finds(selector, words string) {
	s.t.Helper()
	s.until("find "+words, fmt.Sprintf(`mark(%q, %q)`, selector, words))
}

type point struct{ X, Y float64 }

// press clicks buttons, links and checkboxes that nothing covers. It aims and clicks in one step, because the page may
// move between two steps.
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
			return true; })()`, w, meant))
	}
}

// fills takes pairs of a label and a value.
func (s *staff) fills(pairs ...string) {
	s.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		s.finds("input, select, textarea", pairs[i])
		ask[bool](s.fan, fmt.Sprintf(`((e, text) => {
			e.value = e.options ? [...e.options].find((o) => o.text === text).value : text;
			return ['input', 'change'].every((type) => e.dispatchEvent(new Event(type, {bubbles: true})));
		})(document.querySelector(%q), %q)`, meant, pairs[i+1]))
	}
}

func (s *staff) uploads(label, name, content string) {
	s.t.Helper()
	path := filepath.Join(s.t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		s.t.Fatal(err)
	}
	s.finds("input", label)
	s.do("choose "+name, chromedp.SetUploadFiles(chromedp.CSS(meant), []string{path}))
}

// saved waits for a download, and returns its text.
func (s *staff) saved(name string) string {
	s.t.Helper()
	s.until("download "+name, fmt.Sprintf(`%q in saved`, name))
	return ask[string](s.fan, fmt.Sprintf(`saved[%q].text()`, name))
}

func (s *staff) savedWith(name, words string) {
	s.t.Helper()
	if text := s.saved(name); !strings.Contains(text, words) {
		s.t.Errorf("%s lacks %q: %.300q", name, words, text)
	}
}

// has waits until the elements of a selector have exactly these texts.
func (s *staff) has(selector string, want ...string) {
	s.t.Helper()
	s.until(fmt.Sprintf("see %q in %s", want, selector), fmt.Sprintf(
		`[...document.querySelectorAll(%q)].map((e) => e.textContent).join() === %q`, selector, strings.Join(want, ",")))
}

// row waits for a row of a table that has these cells, divided by |.
func (s *staff) row(table, cells string) {
	s.t.Helper()
	s.until("read "+cells+" in "+table, fmt.Sprintf(`[...document.querySelectorAll('[aria-label="%s, table"] tr')]
		.some((r) => [...r.cells].map((c) => c.innerText.replace(/\s+/g, ' ').trim()).join('|').includes(%q))`, table, cells))
}

// drags drags the mouse from one seat to another. It finds them by what the map says under the pointer.
func (s *staff) drags(from, to string) {
	s.t.Helper()
	s.finds("canvas", "Seat map")
	at := ask[[2]point](s.fan, fmt.Sprintf(`(async () => {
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
