package paper

import (
	"time"

	"ticketrush/stockd/ticket/paper/pdf"
)

// Ticket dimensions in millimetres.
const (
	padding  = 6.0  // between the border and the content
	codeSide = 62.0 // including the quiet zone
)

// PDF renders the tickets as an A4 document with one ticket per page. The argument is the document's creation date. It
// returns ErrSymbol if a code cannot be encoded.
func (t Tickets) PDF(made time.Time) ([]byte, error) {
	doc := newSheet(t.Language, joinNonEmpty(Texts.Text(t.Language, "tickets"), t.Title), made)
	for i := range t.Tickets {
		doc.AddPage()
		if err := drawTicket(doc, &t.Tickets[i], t.Kind); err != nil {
			return nil, err
		}
	}
	if len(t.Tickets) == 0 {
		doc.addText("P", doc.translate("none"), pdf.Style{Size: 12}, 0)
	}
	return doc.Bytes(), nil
}

func drawTicket(doc *sheet, t *Ticket, kind Symbology) error {
	const top, start = margin + padding, margin + padding
	large, medium, small := pdf.Style{Size: 18, Bold: true}, pdf.Style{Size: 13, Bold: true}, pdf.Style{Size: 11}
	text := []paragraph{
		{"H1", t.Event, pdf.Style{Size: 20, Bold: true}, 0}, {"P", t.When, small, 1.5}, {"P", t.Doors, small, 0.5},
		{"P", t.Venue, small, 0.5},
		{"H2", t.Section, large, 6}, {"H2", t.Seat, large, 0.5}, {"P", t.Space, medium, 1}, {"P", t.Type, small, 1},
		{"P", t.Holder, medium, 5}, {"P", t.Note, pdf.Style{Size: 11, Bold: true}, 3},
	}
	foot := doc.layout(paragraph{"P", t.Numbers(doc.lang), pdf.Style{Size: 9}, 4}, fullWidth-2*padding, 1)
	column, height := layoutColumn(doc, text, bottom-padding-foot.Height-foot.above-top)
	y := top
	for _, l := range column {
		y += l.above
		doc.draw(l, start, y)
		y += l.Height
	}
	if t.Code != "" {
		if err := drawCode(doc, kind, t.Code, doc.left(pdf.PageWidth-start-codeSide, codeSide), top); err != nil {
			return err
		}
		height = max(height, codeSide)
	}
	y = top + height + foot.above
	doc.draw(foot, start, y)
	doc.Frame(margin, margin, fullWidth, y+foot.Height+padding-margin)
	return nil
}

// layoutColumn lays out the text column next to the code. It scales the text down until it fits in maxHeight.
func layoutColumn(doc *sheet, text []paragraph, maxHeight float64) (column []textBlock, height float64) {
	const width = fullWidth - 2*padding - codeSide - 6
	for scale := 1.0; ; scale *= 0.85 {
		column, height = nil, 0
		for _, p := range text {
			if p.text != "" {
				l := doc.layout(p, width, scale)
				column, height = append(column, l), height+l.above+l.Height
			}
		}
		if height <= maxHeight || scale < 0.2 {
			return column, height
		}
	}
}

// drawCode draws a barcode as vector rectangles, which stay sharp at any size and on any printer.
func drawCode(doc *sheet, kind Symbology, code string, left, top float64) error {
	s, err := encode(kind, code)
	if err != nil {
		return err
	}
	module := codeSide / float64(s.side+2*quietModules)
	doc.Mark("Figure", doc.translate("code"), func() {
		s.runs(func(x, y, length int) {
			// Overlap the rows slightly, so that no hairline gap shows between them.
			doc.Fill(left+module*float64(x+quietModules), top+module*float64(y+quietModules),
				module*float64(length), module*1.01)
		})
	})
	return nil
}
