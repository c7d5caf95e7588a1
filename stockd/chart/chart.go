package chart

import (
	_ "embed" // the schema
	"encoding/json"
	"fmt"
	"math"

	"ticketrush/stockd/stock"
)

// Format is the value of the "format" field in the native format.
const Format = "ticketrush-chart/1"

// Schema is the JSON Schema (2020-12) of the native format. Parse also checks rules that a schema cannot
// express.
//
//go:embed ticketrush-chart-1.schema.json
var Schema []byte

// Limits of a chart.
const (
	BodyMax       = 32 << 20 // bytes
	SeatsMax      = 500_000
	SectionsMax   = 5_000
	AreasMax      = 500
	CapacityMax   = 1_000_000 // per area
	CategoriesMax = stock.CategoriesMax
	NameMax       = 64 // characters of any name
	PolygonMax    = 1_000
	coordinateMax = 1e6
)

// Chart is a seat map. Coordinates are in arbitrary units; x increases to the right and y downwards.
type Chart struct {
	Format     string     `json:"format"`
	Name       string     `json:"name"`
	Width      float64    `json:"width"`
	Height     float64    `json:"height"`
	Focal      Point      `json:"focal"`      // usually the stage: the best seats are near it
	Categories []Category `json:"categories"` // best first
	Sections   []Section  `json:"sections,omitempty"`
	Areas      []Area     `json:"areas,omitempty"`
}

// Point is a position on the map.
type Point struct {
	X float64 `json:"x"`
	Y float64 `json:"y"`
}

func (p Point) min(o Point) Point        { return Point{min(p.X, o.X), min(p.Y, o.Y)} }
func (p Point) max(o Point) Point        { return Point{max(p.X, o.X), max(p.Y, o.Y)} }
func (p Point) distance(o Point) float64 { return math.Hypot(p.X-o.X, p.Y-o.Y) }

// Category is a price category.
type Category struct {
	Name  string `json:"name"`
	Color string `json:"color"` // #rrggbb
}

// Section is a seated part of the venue. Category is the default category for its seats.
type Section struct {
	ID       string `json:"id"`
	Name     string `json:"name"`
	Category string `json:"category,omitempty"`
	Rows     []Row  `json:"rows"`

	from *location // location in the source file, set only during import (as in Row, Seat and Area)
}

// Row is a straight or curved row of seats. Consecutive rows of a section must be adjacent in the venue. A row has
// either Blocks or Seats; Parse and Import split Seats into blocks at the aisles that they detect.
type Row struct {
	Name     string  `json:"name"`
	Category string  `json:"category,omitempty"`
	Blocks   []Block `json:"blocks,omitempty"`
	Seats    []Seat  `json:"seats,omitempty"`

	from *location
}

// Block contains the seats between two aisles, in order.
type Block struct {
	Seats []Seat `json:"seats"`
}

// Seat is a numbered seat. For an accessible seat, Companions lists the labels of its companion seats.
type Seat struct {
	Name       string   `json:"name"`
	X          float64  `json:"x"`
	Y          float64  `json:"y"`
	Category   string   `json:"category,omitempty"`
	Flags      []string `json:"flags,omitempty"`
	Companions []string `json:"companions,omitempty"`

	from *location
}

// Area is a general admission area, with a capacity instead of numbered seats.
type Area struct {
	ID       string       `json:"id"`
	Name     string       `json:"name"`
	Category string       `json:"category"`
	Capacity int          `json:"capacity"`
	Polygon  [][2]float64 `json:"polygon"`

	from *location
}

// Flags is the bit set of a seat's attributes in a compiled chart.
type Flags uint8

// Seat flags. The two lowest bits match stock.SeatFlags.
const (
	FlagAccessible     = Flags(stock.SeatAccessible)
	FlagCompanion      = Flags(stock.SeatCompanion)
	FlagRestrictedView = Flags(1 << 2)
)

// flagNames maps the flag names used in chart files to their bits.
var flagNames = map[string]Flags{
	"accessible":      FlagAccessible,
	"companion":       FlagCompanion,
	"restricted_view": FlagRestrictedView,
}

// Label returns a seat's label, "section-row-seat", which must be unique within a chart.
func Label(section, row, seat string) string { return section + "-" + row + "-" + seat }

// Counts returns the number of seats and the total capacity of the areas.
func (c *Chart) Counts() (seats, areas int) {
	for i := range c.Sections {
		for j := range c.Sections[i].Rows {
			row := &c.Sections[i].Rows[j]
			seats += len(row.Seats)
			for k := range row.Blocks {
				seats += len(row.Blocks[k].Seats)
			}
		}
	}
	for i := range c.Areas {
		areas += c.Areas[i].Capacity
	}
	return seats, areas
}

// Encode returns the chart in the native format as compact JSON.
func (c *Chart) Encode() ([]byte, error) {
	c.Format = Format
	return json.Marshal(c)
}

// Decode parses the output of Encode. It skips the validation of Parse and is more than twice as fast, which matters
// because a node decodes all its charts at startup.
func Decode(body []byte) (*Chart, error) {
	c := &Chart{}
	if err := json.Unmarshal(body, c); err != nil {
		return nil, fmt.Errorf("the chart cannot be read: %w", err)
	}
	if c.Format != Format {
		return nil, fmt.Errorf("the chart has the format %q, this program reads %q", c.Format, Format)
	}
	for i := range c.Sections {
		for j := range c.Sections[i].Rows {
			if row := &c.Sections[i].Rows[j]; len(row.Seats) > 0 {
				return nil, fmt.Errorf("section %q, row %q: its seats are not in blocks", c.Sections[i].ID, row.Name)
			}
		}
	}
	return c, nil
}
