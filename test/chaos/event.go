package chaos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"ticketrush/client/shop"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/demo"
	"ticketrush/stockd/stock"
)

// The venue has a standing area and many sections of one segment each, so that the load covers many partitions. The
// matinee is a second event, which is cancelled during the run. It has fewer sections.
const (
	sections        = 64
	matineeSections = 4
	rows            = 16
	rowSeats        = 30
	standing        = "floor"
	standingMax     = 100_000
	eventSlug       = "chaos"
	matineeSlug     = "matinee"
)

// newChart returns a seating chart with the given number of sections and a standing area.
func newChart(name string, sections int) *chart.Chart {
	c := &chart.Chart{
		Format: chart.Format, Name: name, Width: 2000, Height: 2000, Focal: chart.Point{X: 1000, Y: 0},
		Categories: []chart.Category{{Name: "A", Color: "#336699"}},
		Areas: []chart.Area{{ID: standing, Name: standing, Category: "A", Capacity: standingMax,
			Polygon: [][2]float64{{0, 1900}, {1000, 1900}, {1000, 1990}, {0, 1990}}}},
	}
	for s := range sections {
		section := chart.Section{ID: "S" + strconv.Itoa(s+1), Name: "S" + strconv.Itoa(s+1), Category: "A"}
		for r := range rows {
			row := chart.Row{Name: strconv.Itoa(r + 1)}
			for n := range rowSeats {
				x, y := float64(s%8*240+n*6), float64(s/8*220+r*12)
				row.Seats = append(row.Seats, chart.Seat{Name: strconv.Itoa(n + 1), X: x, Y: y})
			}
			section.Rows = append(section.Rows, row)
		}
		c.Sections = append(c.Sections, section)
	}
	return c
}

// putOnSale imports the charts and opens both events through the API. They require no waiting room, because the faults
// target the inventory.
func putOnSale(ctx context.Context, place demo.SetupTarget) error {
	ops := shop.New(shop.Options{URL: place.API, Key: place.APIKey})
	return errors.Join(openEvent(ctx, ops, place.Event, newChart("Chaos", sections)),
		openEvent(ctx, ops, matineeSlug, newChart("Matinee", matineeSections)))
}

// openEvent imports a chart and opens an event that allows refunds.
func openEvent(ctx context.Context, ops *shop.Client, slug string, c *chart.Chart) error {
	text, err := json.Marshal(c)
	if err != nil {
		return err
	}
	imported, err := ops.ImportChart(ctx, text, nil)
	if err != nil {
		return err
	}
	begins := time.Now().UTC().Add(23 * time.Hour).Format(time.RFC3339) // gates accept tickets from 24 h before
	_, err = ops.CreateEvent(ctx, map[string]any{
		"slug": slug, "name": c.Name, "chart": imported.ID, "starts_at": begins, "refunds_until": begins, "currency": "EUR",
		"prices": []shop.Price{{Category: "A", Type: "adult", Face: 5000, Fee: 350}}, "hold_ttl_s": 3600,
		"max_hold_ttl_s": 7200, "open": true,
	})
	return err
}

// seatIndex maps between the seat labels that buyers use and the ledger's segments and seat IDs.
type seatIndex struct {
	segments map[int][]string
	at       map[string]int64 // label → the ledger's seat id
	standing int              // the area's primary segment
}

func readSeatIndex(ctx context.Context, w *endpoint) (*seatIndex, error) {
	var m shop.SeatMap
	if err := w.call(ctx, 0, func(c *shop.Client) (err error) {
		m, err = c.Map(ctx, eventSlug)
		return err
	}); err != nil {
		return nil, err
	}
	p := &seatIndex{segments: map[int][]string{}, at: map[string]int64{}}
	for _, s := range m.Segments {
		for i, seat := range s.Seats {
			p.segments[s.No] = append(p.segments[s.No], seat.ID)
			p.at[seat.ID] = int64(stock.NewSeatID(stock.SegmentNo(s.No), int32(i)))
		}
	}
	for _, area := range m.Areas {
		p.standing = area.Segment
	}
	return p, nil
}

// seatID returns the ledger's ID for the label of a seat or an area unit. The shares parameter lists the segments that
// the area is split into, in order; the area's unit numbers are dealt to them round-robin.
func (p *seatIndex) seatID(label string, shares []stock.SegmentNo) int64 {
	if id, ok := p.at[label]; ok {
		return id
	}
	unit, k := 0, len(shares)
	_, _ = fmt.Sscanf(label, standing+" %d", &unit) // the label format is known
	return int64(stock.NewSeatID(shares[(unit-1)%k], int32((unit-1)/k+1)))
}
