package bench

import (
	"fmt"
	"strings"
)

// contest is one kind of hold.
type contest struct {
	name  string
	event string // that of ticketrush
	kind  string // what the peers call it
	text  string // the body for all; %d is the number of the hold
	ours  bool   // the peers cannot do it
}

// The hall of every system: an area with a million places, and a hundred thousand seats.
const (
	areaPlaces  = 1_000_000
	sections    = 200
	rowsOf      = 20
	seatsOfARow = 25
)

var (
	area = &contest{name: "area, 1 ticket", event: "area", kind: "area", text: `{"items":[{"area":"floor","quantity":1}]}`}
	best = &contest{name: "best 2 seats", event: "seats", kind: "best", text: `{"best_available":{"quantity":2}}`}
	// limited names a document for each ticket, of which each may have four.
	limited = &contest{
		name: "area, 4 per buyer", event: "limited", kind: "area", ours: true,
		text: `{"items":[{"area":"floor","quantity":1}],"buyer":{"documents":["BUYER%d"]}}`,
	}
)

func (c *contest) body(n int64) string {
	if strings.Contains(c.text, "%d") {
		return fmt.Sprintf(c.text, n)
	}
	return c.text
}

// hall writes the spreadsheet of the seats, or of the area alone.
func (c *contest) hall() []byte {
	var b strings.Builder
	if c != best {
		fmt.Fprintf(&b, "section,row,seat,category,capacity\nfloor,,,A,%d\n", areaPlaces)
		return []byte(b.String())
	}
	b.WriteString("section,row,seat,category\n")
	for section := range sections {
		for row := range rowsOf {
			for seat := range seatsOfARow {
				fmt.Fprintf(&b, "S%d,%d,%d,A\n", section+1, row+1, seat+1)
			}
		}
	}
	return []byte(b.String())
}
