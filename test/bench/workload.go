package bench

import (
	"fmt"
	"strings"
)

// workload is one kind of hold request.
type workload struct {
	name        string
	event       string // event slug in ticketrush
	kind        string // URL path at the peers
	bodyFormat  string // request body; %d is replaced by a buyer number
	clusterOnly bool   // the peers do not support it
}

// Every system sells an area of a million units and 100,000 seats.
const (
	areaCapacity   = 1_000_000
	sections       = 200
	rowsPerSection = 20
	seatsPerRow    = 25
)

var (
	area = &workload{name: "area, 1 ticket", event: "area", kind: "area",
		bodyFormat: `{"items":[{"area":"floor","quantity":1}]}`}
	best = &workload{name: "best 2 seats", event: "seats", kind: "best", bodyFormat: `{"best_available":{"quantity":2}}`}
	// limited sends a document number with each hold, at an event that allows four tickets per document.
	limited = &workload{
		name: "area, 4 per buyer", event: "limited", kind: "area", clusterOnly: true,
		bodyFormat: `{"items":[{"area":"floor","quantity":1}],"buyer":{"documents":["BUYER%d"]}}`,
	}
)

func (c *workload) body(n int64) string {
	if strings.Contains(c.bodyFormat, "%d") {
		return fmt.Sprintf(c.bodyFormat, n)
	}
	return c.bodyFormat
}

// chartCSV returns the workload's seating chart as CSV.
func (c *workload) chartCSV() []byte {
	var b strings.Builder
	if c != best {
		fmt.Fprintf(&b, "section,row,seat,category,capacity\nfloor,,,A,%d\n", areaCapacity)
		return []byte(b.String())
	}
	b.WriteString("section,row,seat,category\n")
	for section := range sections {
		for row := range rowsPerSection {
			for seat := range seatsPerRow {
				fmt.Fprintf(&b, "S%d,%d,%d,A\n", section+1, row+1, seat+1)
			}
		}
	}
	return []byte(b.String())
}
