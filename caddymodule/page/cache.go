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
	// page to 16 KB, plus an inlined logo.
	cachedReturnMax = 256
)

// cachedPage is a rendered waiting page that many visitors share. It is split where the two per-visitor values are
// inserted: the delay before the first poll, and the reference code for support. Its last field is nil if the page
// shows no reference code.
type cachedPage struct {
	head, elements      []byte // precede the other parts; all pages share the inline elements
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
	head, elements, rest := p.inline.split(bytes.Clone(b.Bytes()))
	before, rest, found := bytes.Cut(rest, mark)
	if !found {
		return nil
	}
	after, last, _ := bytes.Cut(rest, []byte(referencePlaceholder)) // last is nil without a reference
	return &cachedPage{head: head, elements: elements, before: before, after: after, last: last}
}

// Render writes the page for one visitor. The output is a whole document in UTF-8.
func (p *Page) Render(w io.Writer, d Data) error {
	parts, err := p.renderParts(d)
	for i := 0; err == nil && i < len(parts); i++ {
		_, err = w.Write(parts[i])
	}
	return err
}

// parts is a document in pieces, some of which may be empty. The caller must not modify them.
type parts [7][]byte

// elementsPart is the index of the inline elements in parts.
const elementsPart = 1

// renderParts returns the page for one visitor, from the cache if possible.
func (p *Page) renderParts(d Data) (parts, error) {
	s := p.lookUpOrRender(&d)
	if s == nil {
		var b bytes.Buffer
		err := p.execute(&b, d)
		head, elements, rest := p.inline.split(b.Bytes())
		return parts{head, elements, rest}, err
	}
	var reference []byte
	if s.last != nil {
		reference = []byte(template.HTMLEscapeString(d.Reference))
	}
	return parts{s.head, s.elements, s.before, strconv.AppendInt(nil, d.NextPollMs, 10), s.after, reference, s.last}, nil
}

// lookUpOrRender returns the cached page for d, or nil if it cannot be cached.
func (p *Page) lookUpOrRender(d *Data) *cachedPage {
	if p.rendered == nil || len(d.Return) > cachedReturnMax {
		return nil
	}
	key := cacheKeyOf(d)
	s, ok := p.rendered.Get(key)
	if !ok {
		if s = p.renderCached(*d); s != nil {
			p.rendered.Add(key, s)
		}
	}
	return s
}
