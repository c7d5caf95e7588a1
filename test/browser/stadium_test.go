//go:build browser

package browser

import (
	"encoding/json"
	"fmt"
	"math"
	"testing"

	"ticketrush/stockd/chart"
)

// stadiumChart returns a chart with rings of sections around a stage. Each section has 20 rows of width seats in three
// categories.
func stadiumChart(rings, sections, width int) chart.Chart {
	inner := float64(sections*(width+3)) / (2 * math.Pi)
	centre := inner + 36*float64(rings)
	c := chart.Chart{Width: 2 * centre, Height: 2 * centre, Focal: chart.Point{X: centre, Y: centre}}
	for i := range 3 * rings {
		c.Categories = append(c.Categories, chart.Category{Name: fmt.Sprint("Price ", i+1),
			Color: fmt.Sprintf("#%02x%02x%02x", 250-20*i, 40+i%3*60, 30+18*i)})
	}
	for i := range rings * sections {
		ring := i / sections
		id := fmt.Sprint(100*(ring+1) + i%sections)
		section := chart.Section{ID: id, Name: id}
		for r := range 20 {
			row := chart.Row{Name: fmt.Sprint(r + 1), Category: c.Categories[3*ring+r/7].Name}
			radius := inner + 36*float64(ring) + 1.6*float64(r)
			for n := range width {
				sin, cos := math.Sincos(float64(i*(width+3)+n) / inner)
				row.Seats = append(row.Seats, chart.Seat{Name: fmt.Sprint(n + 1), X: centre + radius*cos, Y: centre + radius*sin})
			}
			section.Rows = append(section.Rows, row)
		}
		c.Sections = append(c.Sections, section)
	}
	return c
}

// meadowChart returns a chart with two standing areas and no seats.
func meadowChart() chart.Chart {
	return chart.Chart{Width: 100, Height: 100, Focal: chart.Point{X: 50, Y: 10},
		Categories: []chart.Category{{Name: "Gold", Color: "#f0c000"}, {Name: "Regular", Color: "#002060"}},
		Areas: []chart.Area{
			{ID: "G", Name: "Golden circle", Category: "Gold", Capacity: 500,
				Polygon: [][2]float64{{25, 10}, {75, 10}, {70, 35}, {30, 35}}},
			{ID: "M", Name: "Meadow", Category: "Regular", Capacity: 20_000,
				Polygon: [][2]float64{{10, 40}, {90, 40}, {100, 80}, {0, 80}}},
		}}
}

// startShopIn is like startClubShop for another venue. The first category costs €100, and each further one €5 less.
func startShopIn(t testing.TB, demo demoInfo, slug string, venue chart.Chart) demoInfo {
	t.Helper()
	venue.Format, venue.Name = chart.Format, slug
	body, err := json.Marshal(venue)
	if err != nil {
		t.Fatal(err)
	}
	var prices []any
	for i, category := range venue.Categories {
		prices = append(prices, map[string]any{"category": category.Name, "type": "adult", "face": 10_000 - 500*i})
	}
	return startClubShop(t, demo, slug, map[string]any{"chart": demo.uploadChart(t, body), "prices": prices,
		"types": []string{"adult"}})
}
