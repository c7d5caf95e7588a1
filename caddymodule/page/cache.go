package page

import (
	"bytes"
	"html/template"
	"io"
	"strconv"
)

// Rendering a page costs far more than sending it, and most visitors see the same page, because positions and waits are
// rounded. Rendered pages are therefore cached. Only the first poll delay and the slow lane's reference differ, and are
// inserted for each request.

const (
	// cachedPagesMax limits the cached pages. It covers the rounded positions of a queue in ten languages and a few paths.
	cachedPagesMax = 512
	// cachedReturnMax limits the length of a cached page's return path, which the client controls. That bounds a cached
	// page to 16 KB.
	cachedReturnMax = 256
)

// cachedPage is a rendered waiting page that many visitors share. It is split where the two per-visitor values are
// inserted: the delay before the first poll, and the reference code for support. Its last field is nil if the page
// shows no reference code.
type cachedPage struct {
	before, after, last []byte
	deflated            deflated
}

const (
	// firstPollPlaceholder marks where the first poll delay is inserted into a cached page. No real delay is this long.
	firstPollPlaceholder = 8640000000000077
	// referencePlaceholder marks where the visitor's support reference is inserted into a cached page.
	referencePlaceholder = "8640000000000078"
)

// cacheKey is equal for visitors who see the same page.
type cacheKey struct {
	Data        // with numbers rounded as the built-in template shows them
	stock int64 // -1 if unknown
	short bool  // the tickets may sell out before the visitor is admitted
}

func cacheKeyOf(d *Data) cacheKey {
	k := cacheKey{Data: *d, stock: -1}
	k.StockHeld = roundCount(d.StockHeld)
	if d.Position > 0 {
		k.Position = roundCount(d.Position-1) + 1
	}
	if d.StockLeft != nil {
		k.stock, k.short = roundCount(max(*d.StockLeft, 0)), d.ticketsMayRunOut()
	}
	k.WaitSeconds, k.BeginsS, k.SettleWaitS = roundWait(d.WaitSeconds), roundWait(d.BeginsS), int64(d.settleSeconds())
	k.NextPollMs, k.Reference, k.StockLeft, k.Captcha, k.TicketsPerPlace = 0, "", nil, nil, 0
	return k
}

// renderCached renders a page and splits it at the placeholders. It returns nil if rendering fails, or if the visitor's
// data contains a placeholder.
func (p *Page) renderCached(d Data) *cachedPage {
	d.NextPollMs, d.Reference = firstPollPlaceholder, ""
	mark, references := []byte(strconv.Itoa(firstPollPlaceholder)), 0
	if d.Slow {
		d.Reference, references = referencePlaceholder, 1
	}
	var b bytes.Buffer
	if err := p.execute(&b, d); err != nil {
		return nil
	}
	if bytes.Count(b.Bytes(), mark) != 1 || bytes.Count(b.Bytes(), []byte(referencePlaceholder)) != references {
		return nil
	}
	before, rest, _ := bytes.Cut(b.Bytes(), mark)
	after, last, _ := bytes.Cut(rest, []byte(referencePlaceholder)) // last is nil without a reference
	return &cachedPage{before: bytes.Clone(before), after: bytes.Clone(after), last: bytes.Clone(last)}
}

// Render writes the page for one visitor. The output is a whole document in UTF-8.
func (p *Page) Render(w io.Writer, d Data) error {
	if p.rendered == nil || len(d.Return) > cachedReturnMax {
		return p.execute(w, d)
	}
	key := cacheKeyOf(&d)
	s, ok := p.rendered.Get(key)
	if !ok {
		if s = p.renderCached(d); s == nil {
			return p.execute(w, d)
		}
		p.rendered.Add(key, s)
	}
	_, err := w.Write(s.before)
	if err == nil {
		_, err = w.Write(strconv.AppendInt(make([]byte, 0, 20), d.NextPollMs, 10))
	}
	if err == nil {
		_, err = w.Write(s.after)
	}
	if err == nil && s.last != nil {
		_, err = io.WriteString(w, template.HTMLEscapeString(d.Reference)+string(s.last))
	}
	return err
}
