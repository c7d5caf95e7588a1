package page

import (
	"bytes"
	"html/template"
	"io"
	"strconv"
)

// A page costs far more to render than to send, and in a rush most visitors see the same: positions and waits are shown
// in bands. So rendered pages are cached. Only the time of the first poll, and in the slow lane the reference, differ,
// and are inserted.

const (
	// sheetsMax bounds the pages that are kept: with ten languages and a few paths this covers the bands that a line moves
	// through.
	sheetsMax = 512
	// sheetReturnMax bounds the path in a page that is kept, which is the visitor's to choose, so that they bound the
	// memory: 512 of at most 16 KB.
	sheetReturnMax = 256
)

// sheet is a page around its first poll and its reference; last is nil where it shows none.
type sheet struct {
	before, after, last []byte
	deflated            deflated
}

const (
	// firstPollMark stands where the first poll is put: no wait is that long.
	firstPollMark = 8640000000000077
	// referenceMark stands where the reference is put.
	referenceMark = "8640000000000078"
)

// sheetKey is equal for visitors who see the same page.
type sheetKey struct {
	Data        // with its numbers rounded as the shipped template shows them
	stock int64 // -1: not known
	short bool  // the tickets may not last
}

func sheetKeyOf(d *Data) sheetKey {
	k := sheetKey{Data: *d, stock: -1}
	k.StockHeld = roughly(d.StockHeld)
	if d.Position > 0 {
		k.Position = roughly(d.Position-1) + 1
	}
	if d.StockLeft != nil {
		k.stock, k.short = roughly(max(*d.StockLeft, 0)), d.ticketsMayRunOut()
	}
	k.WaitSeconds, k.BeginsS, k.SettleWaitS = roughWait(d.WaitSeconds), roughWait(d.BeginsS), int64(d.settleSeconds())
	k.NextPollMs, k.Reference, k.StockLeft, k.Captcha, k.TicketsPerPlace = 0, "", nil, nil, 0
	return k
}

// newSheet renders a page around its marks. It returns nil when that fails, or somebody has a mark in their path.
func (p *Page) newSheet(d Data) *sheet {
	d.NextPollMs, d.Reference = firstPollMark, ""
	mark, references := []byte(strconv.Itoa(firstPollMark)), 0
	if d.Slow {
		d.Reference, references = referenceMark, 1
	}
	var b bytes.Buffer
	if err := p.execute(&b, d); err != nil {
		return nil
	}
	if bytes.Count(b.Bytes(), mark) != 1 || bytes.Count(b.Bytes(), []byte(referenceMark)) != references {
		return nil
	}
	before, rest, _ := bytes.Cut(b.Bytes(), mark)
	after, last, _ := bytes.Cut(rest, []byte(referenceMark)) // nil where there is none
	return &sheet{before: bytes.Clone(before), after: bytes.Clone(after), last: bytes.Clone(last)}
}

// Render writes the page for one visitor. The output is a whole document in UTF-8.
func (p *Page) Render(w io.Writer, d Data) error {
	if p.rendered == nil || len(d.Return) > sheetReturnMax {
		return p.execute(w, d)
	}
	key := sheetKeyOf(&d)
	s, ok := p.rendered.Get(key)
	if !ok {
		if s = p.newSheet(d); s == nil {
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
