package page

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// renderUncached renders a page without the cache.
func renderUncached(t *testing.T, p *Page, d Data) string {
	t.Helper()
	uncached := *p
	uncached.rendered = nil
	return render(t, &uncached, d)
}

// The pages are rendered in an order in which a field missing from the cache key would show another visitor's data.
func TestCachedPagesMatchUncached(t *testing.T) {
	t.Parallel()
	p := newPage(t)
	one, many, edge := int64(1), int64(5000), int64(5010)
	base := queued()
	for _, lang := range []string{"en", "ar"} {
		for _, state := range []string{"", "lobby", "lobby-new", "announced", "drawing", "queued", "next", "eligible",
			"admitted", "paused", "ended"} {
			for i, change := range []func(*Data){
				func(*Data) {}, func(d *Data) { d.NextPollMs = 4321 }, func(d *Data) { d.Position = 99_000 },
				func(d *Data) { d.Position = 1 }, func(d *Data) { d.Position = 0 },
				func(d *Data) { d.WaitSeconds = 9_000 }, func(d *Data) { d.WaitSeconds = 0 },
				func(d *Data) { d.BeginsS, d.Position = 600, 0 },
				func(d *Data) { d.BeginsS, d.Position = 5000, 0 }, func(d *Data) { d.StockLeft = &one },
				func(d *Data) { d.StockLeft = &many }, func(d *Data) { d.StockLeft = nil },
				func(d *Data) { d.Bound = true }, func(d *Data) { d.InDraw, d.Position, d.BeginsS = true, 0, 60 },
				func(d *Data) { d.Drawn = true }, func(d *Data) { d.StockLeft, d.Position = &edge, 5011 },
				func(d *Data) { d.StockLeft, d.Position = &edge, 5012 },
				func(d *Data) { d.Return = "/else" }, func(d *Data) { d.Return = "/buy?refresh=0" },
				func(d *Data) { d.NoJSRefreshSeconds = 0 },
				func(d *Data) { d.NoJSRefreshSeconds = 7 }, func(d *Data) { d.RoomTitle = "Another" },
				func(d *Data) { d.Base = "/elsewhere" },
				func(d *Data) { d.Settle, d.SettleWaitS = "wait", 45 }, func(d *Data) { d.Settle, d.SettleWaitS = "wait", 7 },
				func(d *Data) { d.Settle, d.SignIn = "sign-in", "/login?return=%2Fbuy" }, func(d *Data) { d.SignIn = "/login" },
				func(d *Data) { d.Slow, d.Reference = true, "ABCD-0001" },
				func(d *Data) { d.Slow, d.Reference = true, "ABCD-<b>2" },
				func(d *Data) { d.Slow, d.SignIn = true, "/login" }, func(d *Data) { d.Reference = "ABCD-0003" },
				func(d *Data) { d.Captcha = &Captcha{Provider: "turnstile"} },
			} {
				d := base
				d.Lang, d.State = lang, state
				change(&d)
				want := renderUncached(t, p, d)
				for range 2 {
					if got := render(t, p, d); got != want {
						t.Fatalf("%s %q, change %d: the cached page differs from the uncached one:\n%s\n%s", lang, state, i, got, want)
					}
				}
			}
		}
	}
	if n := p.rendered.Len(); n < 50 || n > cachedPagesMax {
		t.Errorf("the cache has %d pages, want 50 to cachedPagesMax", n)
	}
}

func TestCacheCannotBePoisoned(t *testing.T) {
	t.Parallel()
	p := newPage(t)
	d := queued()
	d.Reference = "ABCD-0001"
	for _, mark := range []string{strconv.Itoa(firstPollPlaceholder), referencePlaceholder, referencePlaceholder} {
		d.Return = "/buy?seat=" + mark
		for range 2 {
			if got := render(t, p, d); got != renderUncached(t, p, d) {
				t.Errorf("the placeholder %s in a path corrupts the cached page", mark)
			}
		}
		d.Slow = true
	}
	d.Return = "/" + strings.Repeat("a", 2*cachedReturnMax)
	before := p.rendered.Len()
	if got := render(t, p, d); got != renderUncached(t, p, d) || p.rendered.Len() != before {
		t.Error("a page with a long return path was cached or rendered incorrectly")
	}
}

func TestOwnTemplateIsRenderedForEachVisitor(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "page.html"), []byte("{{.Position}} {{.NextPollMs}}"), 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := New(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	for position := range int64(3) {
		var b bytes.Buffer
		if err := p.Render(&b, Data{Position: 1000 + position, Lang: "en"}); err != nil ||
			b.String() != strconv.FormatInt(1000+position, 10)+" 0" {
			t.Errorf("%q, %v", b.String(), err)
		}
	}
}

func TestWaitsShareCacheEntryOnlyIfDisplayedAlike(t *testing.T) {
	l := locale{"wait_unknown": "?", "wait_short": "soon", "wait_hours": "{n} h", "wait_band": "{a} to {b} min"}
	for s := range int64(4 * 3600) {
		if shared, alike := roundWait(s) == roundWait(s-1), l.wait(s) == l.wait(s-1); shared != alike {
			t.Fatalf("%d s is shown as %q, a second less as %q; shared cache entry: %v", s, l.wait(s), l.wait(s-1), shared)
		}
	}
}
