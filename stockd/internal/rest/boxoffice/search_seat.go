package boxoffice

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"ticketrush/stockd/contact"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// Words that introduce a section, row or seat number, without accents.
var (
	sectionTitles = strings.Fields("section sec block bereich bloc seccion settore sector setor vak sektor in")
	rowTitles     = strings.Fields("row reihe rang rangee fila rij rzad")
	seatTitles    = strings.Fields("seat platz sitz place siege asiento posto lugar stoel plaats miejsce")
	placeTitles   = slices.Concat(sectionTitles, rowTitles, seatTitles)
)

var seatPart = regexp.MustCompile(`[0-9][0-9o]*|[^0-9]+`)

// seatKey normalizes a seat description, or a part of one, for comparison: "Block F03" and "f 3" both become "f 3 ".
func seatKey(words []string) string {
	var key strings.Builder
	for _, word := range words {
		for _, part := range seatPart.FindAllString(word, -1) {
			if part[0] <= '9' {
				part = cmp.Or(strings.TrimLeft(digitLookalikes.Replace(part), "0"), "0")
			}
			if !slices.Contains(placeTitles, part) {
				key.WriteString(part + " ")
			}
		}
	}
	return key.String()
}

// seatQuery is a search text parsed as a seat description.
type seatQuery struct {
	readings []string          // candidate keys of section, row and seat
	anywhere string            // key of row and seat, if the text names no section
	keys     map[string]string // cached keys of the names in charts
}

// parseSeatQuery parses a seat description. It tries the words in their given order, and also reordered by their
// labels, to match a text such as "seat 1, row 4, stalls".
func parseSeatQuery(typed string) *seatQuery {
	words := contact.Words(typed)
	p := &seatQuery{readings: []string{seatKey(words)}, keys: map[string]string{}}
	var inSection []string
	for _, titles := range [][]string{rowTitles, seatTitles} {
		i := slices.IndexFunc(words, func(word string) bool { return slices.Contains(titles, word) })
		if i < 0 || i == len(words)-1 {
			return p
		}
		inSection = append(inSection, words[i+1])
		words = slices.Delete(words, i, i+2)
	}
	if len(words) == 0 {
		p.anywhere = seatKey(inSection)
	}
	p.readings = append(p.readings, seatKey(words)+seatKey(inSection))
	return p
}

func (p *seatQuery) key(name string) string {
	key, ok := p.keys[name]
	if !ok {
		key = seatKey(contact.Words(name))
		p.keys[name] = key
	}
	return key
}

// within returns the row-and-seat parts of the query to look up in seg. For each interpretation of the query that
// starts with the ID or name of seg's section, the result contains the text after that prefix. A query that names no
// section applies to every segment.
func (p *seatQuery) within(seg *node.Segment) (rests []string) {
	if p.anywhere != "" {
		return []string{p.anywhere}
	}
	for _, reading := range p.readings {
		for _, name := range []string{seg.Section, cmp.Or(seg.Name, seg.Section)} {
			if rest, ok := strings.CutPrefix(reading, p.key(name)); ok && !slices.Contains(rests, rest) {
				rests = append(rests, rest)
			}
		}
	}
	return rests
}

// seats returns the event's seats and units that match the query.
func (p *seatQuery) seats(ev *rest.Event) (seats []stock.SeatID) {
	for seg := range ev.PrimarySegments() {
		for _, rest := range p.within(seg) {
			if n, _ := strconv.Atoi(strings.TrimSpace(rest)); seg.Area && n > 0 && n <= stock.MaxIndex {
				seats = append(seats, unitSeatID(seg, int32(n)))
			}
			for i := range seg.Seats {
				id := stock.NewSeatID(seg.No, int32(i))
				called := ev.SeatNames(id)
				if number, ok := strings.CutPrefix(rest, p.key(called.Row)); ok && number == p.key(called.Number) {
					seats = append(seats, id)
				}
			}
		}
	}
	return seats
}

// unitSeatID converts n, the displayed number of a unit within a general admission area, to its SeatID. It is the
// inverse of rest.Unit.
func unitSeatID(seg *node.Segment, n int32) stock.SeatID {
	if k := int32(len(seg.Shares)); k > 0 {
		return stock.NewSeatID(seg.Shares[(n-1)%k], (n-1)/k+1)
	}
	return stock.NewSeatID(seg.No, n)
}

func (q *search) bySeat(ctx context.Context) ([]uuid.UUID, error) {
	var events []int32
	var seats []int64
	place := parseSeatQuery(q.text)
	for _, ev := range q.seatEvents {
		for _, seat := range place.seats(ev) {
			events, seats = append(events, int32(ev.Number)), append(seats, int64(seat))
		}
	}
	return q.Node.SearchSeats(ctx, events, seats, FoundMax+1)
}
