package paper

import (
	"time"

	"ticketrush/stockd/ticket/paper/pdf"
)

// Ticket dimensions in millimetres. The card has the event in its upper part, and the seat and the code below a
// perforation.
const (
	headerHeight  = 12.0 // the row with the logo, above the card
	logoWidth     = 44.0
	cardTop       = margin + headerHeight + 5
	cardRadius    = 4.0
	bandHeight    = 3.0
	notchRadius   = 3.0
	padding       = 8.0
	gutter        = 6.0
	innerStart    = margin + padding
	innerWidth    = fullWidth - 2*padding
	pictureWidth  = 62.0
	pictureHeight = 52.0
	codeSide      = 70.0 // including the quiet zone
	codeOverhang  = 4.0  // the part of the quiet zone that lies in the padding
	captionHeight = 6.0
	stubWidth     = innerWidth - codeSide + codeOverhang - 2
)

// PDF renders the tickets as an A4 document with one ticket per page. The argument is the document's creation date. It
// returns ErrSymbol if a code cannot be encoded.
func (t Tickets) PDF(made time.Time) ([]byte, error) {
	doc := newSheet(t.Language, joinNonEmpty(Texts.Text(t.Language, "tickets"), t.Title), made)
	for i := range t.Tickets {
		doc.AddPage()
		page := ticketPage{sheet: doc, all: &t, ticket: &t.Tickets[i], accent: t.Seller.accent()}
		page.drawHeader(t.Position(i))
		page.layoutBody()
		if err := page.drawBody(); err != nil {
			return nil, err
		}
	}
	if len(t.Tickets) == 0 {
		doc.addText("P", doc.translate("none"), pdf.Style{Size: 12}, 0)
	}
	return doc.Bytes(), nil
}

// ticketPage draws one ticket on the current page.
type ticketPage struct {
	*sheet
	all    *Tickets
	ticket *Ticket
	accent pdf.Colour

	// layoutBody sets these fields.
	event, seat         column
	notes               []column
	noteWidth           float64
	perforation, bottom float64 // vertical positions within the card
}

// drawHeader draws the seller's logo and name, and the ticket's position in the document.
func (p *ticketPage) drawHeader(position string) {
	const positionWidth = 44.0
	width, height := fitImage(p.all.Seller.Logo, logoWidth, headerHeight)
	x := margin
	if width > 0 {
		p.DrawImage(p.all.Seller.Logo, pdf.Box{X: p.left(x, width), Y: margin + (headerHeight-height)/2, Width: width,
			Height: height})
		x += width + 4
	}
	name := paragraph{"P", p.all.Seller.Name, pdf.Style{Size: 12, Bold: true}, 0}
	var c column
	for scale := 1.0; scale == 1 || c.height > headerHeight && scale > 0.2; scale *= 0.85 {
		c = p.layoutColumn(margin+fullWidth-positionWidth-x, scale, name)
	}
	p.drawColumn(c, x, margin+(headerHeight-c.height)/2)
	label := p.layout(paragraph{"P", position, pdf.Style{Size: 10, Colour: softColour, Sentence: true}, 0},
		positionWidth, 1)
	p.draw(label, margin+fullWidth-label.Width, margin+(headerHeight-label.Height)/2)
}

// layoutBody lays out the card and the notes below it. It scales the text down until they fit on the page.
func (p *ticketPage) layoutBody() {
	eventWidth := innerWidth
	width, height := fitImage(p.all.Picture, pictureWidth, pictureHeight)
	if width > 0 {
		eventWidth -= width + gutter
	}
	notes := p.all.Notes()
	p.noteWidth = (innerWidth - gutter*float64(len(notes)-1)) / float64(len(notes))
	for scale := 1.0; ; scale *= 0.9 {
		p.event = p.layoutColumn(eventWidth, scale, p.eventText(eventWidth)...)
		p.seat = p.layoutColumn(stubWidth, scale, p.seatText()...)
		p.perforation = cardTop + bandHeight + 2*padding + max(p.event.height, height)
		p.bottom = p.perforation + max(p.seat.height+2*padding, codeSide+captionHeight+2*padding-codeOverhang)
		p.notes = p.notes[:0]
		end := p.bottom
		for _, n := range notes {
			text := []paragraph{{"H2", n.Heading, pdf.Style{Size: 9, Bold: true, Sentence: true}, 0}}
			for _, line := range n.Lines {
				text = append(text, paragraph{"P", line, pdf.Style{Size: 8.5, Colour: softColour}, 0.6})
			}
			p.notes = append(p.notes, p.layoutColumn(p.noteWidth, scale, text...))
			end = max(end, p.bottom+padding+p.notes[len(p.notes)-1].height)
		}
		if end <= bottom || scale < 0.2 {
			return
		}
	}
}

func (p *ticketPage) eventText(width float64) []paragraph {
	t, size := p.ticket, 24.0
	if len([]rune(t.Event)) > 40 {
		size = 18
	}
	when := paragraph{"P", t.When, pdf.Style{Size: 11.5, Bold: true, Colour: p.accent, Sentence: true}, 3}
	// Shrink a date that is slightly too wide, so that its last word does not get a line of its own.
	if fit := 0.99 * width / p.layout(when, 2*width, 1).Width; fit < 1 && fit > 0.75 {
		when.style.Size *= fit
	}
	return []paragraph{
		{"H1", t.Event, pdf.Style{Size: size, Bold: true}, 0},
		when,
		{"P", t.Doors, pdf.Style{Size: 10.5, Sentence: true}, 1},
		{"P", t.Venue, pdf.Style{Size: 10.5}, 1},
	}
}

func (p *ticketPage) seatText() []paragraph {
	t := p.ticket
	text := []paragraph{
		{"H2", t.Section, pdf.Style{Size: 17, Bold: true}, 0},
		{"H2", t.Seat, pdf.Style{Size: 17, Bold: true}, 0.5},
		{"P", t.Space, pdf.Style{Size: 11, Bold: true, Colour: p.accent}, 1},
	}
	for _, f := range t.Facts(p.lang) {
		text = append(text, paragraph{"P", f.Label, pdf.Style{Size: 8, Colour: softColour, Sentence: true}, 3.5},
			paragraph{"P", f.Value, pdf.Style{Size: 11.5}, 0})
	}
	return append(text, paragraph{"P", t.Note, pdf.Style{Size: 11, Bold: true, Colour: p.accent}, 4})
}

func (p *ticketPage) drawBody() error {
	p.drawCard()
	const eventTop = cardTop + bandHeight + padding
	p.drawColumn(p.event, innerStart, eventTop)
	if width, height := fitImage(p.all.Picture, pictureWidth, pictureHeight); width > 0 {
		p.DrawImage(p.all.Picture, pdf.Box{X: p.left(innerStart+innerWidth-width, width), Y: eventTop, Width: width,
			Height: height, Radius: 2})
	}
	p.drawColumn(p.seat, innerStart, p.perforation+padding)

	const codeStart = innerStart + innerWidth + codeOverhang - codeSide
	codeTop := p.perforation + padding - codeOverhang
	if p.ticket.Code != "" {
		if err := drawCode(p.sheet, p.all.Kind, p.ticket.Code, p.left(codeStart, codeSide), codeTop); err != nil {
			return err
		}
	}
	if p.ticket.Order != "" {
		caption := p.layout(paragraph{"P", p.translate("order") + " " + p.ticket.Order,
			pdf.Style{Size: 11, Bold: true, Sentence: true}, 0}, codeSide, 1)
		p.draw(caption, codeStart+(codeSide-caption.Width)/2, codeTop+codeSide)
	}
	for i, note := range p.notes {
		p.drawColumn(note, innerStart+float64(i)*(p.noteWidth+gutter), p.bottom+padding)
	}
	return nil
}

// drawCard draws the card's outline, its coloured band and the perforation. It fills no large area, to save ink.
func (p *ticketPage) drawCard() {
	card := pdf.Box{X: margin, Y: cardTop, Width: fullWidth, Height: p.bottom - cardTop, Radius: cardRadius}
	p.StrokeBox(card, lineColour)
	p.DashedLine(margin, p.perforation, fullWidth, lineColour)
	for _, x := range []float64{margin, margin + fullWidth} {
		notch := pdf.Box{X: x - notchRadius, Y: p.perforation - notchRadius, Width: 2 * notchRadius,
			Height: 2 * notchRadius, Radius: notchRadius}
		p.FillBox(notch, white)
		p.Clip(card, func() { p.StrokeBox(notch, lineColour) })
	}
	const bleed = 0.15 // covers the outline
	card.X, card.Y, card.Width = card.X-bleed, card.Y-bleed, card.Width+2*bleed
	p.Clip(card, func() { p.FillBox(pdf.Box{X: card.X, Y: card.Y, Width: card.Width, Height: bandHeight}, p.accent) })
}

// drawCode draws a barcode as vector rectangles, which stay sharp at any size and on any printer.
func drawCode(doc *sheet, kind Symbology, code string, left, top float64) error {
	s, err := encode(kind, code)
	if err != nil {
		return err
	}
	module := codeSide / float64(s.side+2*quietModules)
	doc.Mark("Figure", doc.translate("code"), func() {
		doc.FillGrid(left+module*quietModules, top+module*quietModules, module, s.runs)
	})
	return nil
}
