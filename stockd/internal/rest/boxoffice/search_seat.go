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

// The words that stand before the parts of a place, without accents.
var (
	sectionTitles = strings.Fields("section sec block bereich bloc seccion settore sector setor vak sektor in")
	rowTitles     = strings.Fields("row reihe rang rangee fila rij rzad")
	seatTitles    = strings.Fields("seat platz sitz place siege asiento posto lugar stoel plaats miejsce")
	placeTitles   = slices.Concat(sectionTitles, rowTitles, seatTitles)
)

var placePart = regexp.MustCompile(`[0-9][0-9o]*|[^0-9]+`)

// placeKey is the one spelling of a place or of a part of it: "Block F03" and "f 3" are both "f 3 ".
func placeKey(words []string) string {
	var key strings.Builder
	for _, word := range words {
		for _, part := range placePart.FindAllString(word, -1) {
			if part[0] <= '9' {
				part = cmp.Or(strings.TrimLeft(misread.Replace(part), "0"), "0")
			}
			if !slices.Contains(placeTitles, part) {
				key.WriteString(part + " ")
			}
		}
	}
	return key.String()
}

// typedPlace is a text read as a place.
type typedPlace struct {
	readings []string          // keys of section, row and seat
	anywhere string            // key of row and seat, if the text has them and no section
	keys     map[string]string // of the names in charts, which repeat
}

// readPlace reads the words in their order, and also sorted by their titles: "seat 1, row 4, stalls".
func readPlace(typed string) *typedPlace {
	words := contact.Words(typed)
	p := &typedPlace{readings: []string{placeKey(words)}, keys: map[string]string{}}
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
		p.anywhere = placeKey(inSection)
	}
	p.readings = append(p.readings, placeKey(words)+placeKey(inSection))
	return p
}

func (p *typedPlace) key(name string) string {
	key, ok := p.keys[name]
	if !ok {
		key = placeKey(contact.Words(name))
		p.keys[name] = key
	}
	return key
}

// within returns what the text may say after the id or the name of a segment's section.
func (p *typedPlace) within(seg *node.Segment) (rests []string) {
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

// seats returns the places of an event that the text may mean.
func (p *typedPlace) seats(ev *rest.Event) (seats []stock.SeatID) {
	for seg := range ev.PrimarySegments() {
		for _, rest := range p.within(seg) {
			if n, _ := strconv.Atoi(strings.TrimSpace(rest)); seg.Area && n > 0 && n <= stock.MaxIndex {
				seats = append(seats, unitPlace(seg, int32(n)))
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

// unitPlace is the reverse of unit.
func unitPlace(seg *node.Segment, n int32) stock.SeatID {
	if k := int32(len(seg.Shares)); k > 0 {
		return stock.NewSeatID(seg.Shares[(n-1)%k], (n-1)/k+1)
	}
	return stock.NewSeatID(seg.No, n)
}

func (q *search) bySeat(ctx context.Context) ([]uuid.UUID, error) {
	var events []int32
	var seats []int64
	place := readPlace(q.text)
	for _, ev := range q.halls {
		for _, seat := range place.seats(ev) {
			events, seats = append(events, int32(ev.Number)), append(seats, int64(seat))
		}
	}
	return q.Node.SearchSeats(ctx, events, seats, FoundMax+1)
}
