package events

import (
	"cmp"
	"context"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"ticketrush/stockd/chart"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
)

// A sale of goods is an event whose chart is generated: each SKU is an area, and a price category, of that name.
const (
	skusMax   = chart.CategoriesMax
	goodsType = "item" // its only ticket type
)

var skuPattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._/-]{0,63}$`)

// stockBody is a SKU in a request that creates a sale of goods.
type stockBody struct {
	SKU      string      `json:"sku"`
	Name     rest.Text   `json:"name,omitempty"`
	Quantity int64       `json:"quantity"`
	Face     rest.Amount `json:"face"`
	Fee      rest.Amount `json:"fee"`
	Tax      rest.Amount `json:"tax"`

	TaxRate     rest.Percent `json:"tax_rate,omitempty"`
	FeeTaxRate  rest.Percent `json:"fee_tax_rate,omitempty"`
	FeeTax      rest.Amount  `json:"fee_tax,omitempty"`
	TaxIncluded *bool        `json:"tax_included,omitempty"`
}

// stockRow is a SKU in a response. Its quantity includes the units that are held or sold.
type stockRow struct {
	SKU      string `json:"sku"`
	Name     string `json:"name"`
	Quantity int32  `json:"quantity"`
	Face     int64  `json:"face"`
	Fee      int64  `json:"fee"`
	Tax      int64  `json:"tax"`
	ratesRow
}

func stockRows(ev *rest.Event) (rows []stockRow) {
	if !ev.Settings.Goods {
		return nil
	}
	for area := range ev.PrimarySegments() {
		quantity, _ := ev.SegmentSize(area)
		price, _ := ev.NodeEvent().Price(area.Category(), 0)
		rows = append(rows, stockRow{area.Section, area.Name, quantity, price.Face, price.Fee, price.Tax,
			newRatesRow(price)})
	}
	return rows
}

// rejectTicketFields adds an error for each field that was sent although a sale of goods does not have it.
func rejectTicketFields(sent map[string]bool, f *problem.FieldErrors) {
	for _, name := range slices.Sorted(maps.Keys(sent)) {
		if sent[name] {
			f.Add("/"+name, "A sale of goods does not have this field. Omit it.")
		}
	}
}

// checkGoods validates the fields that differ for a sale of goods.
func (b *EventBody) checkGoods(f *problem.FieldErrors) {
	rejectTicketFields(map[string]bool{
		"chart": b.Chart != "", "categories": b.Categories != nil, "starts_at": b.StartsAt != nil,
		"ends_at": b.EndsAt != nil, "doors_at": !b.DoorsAt.IsZero(), "types": b.Types != nil, "prices": b.Prices != nil,
		"access": b.Access != nil, "days": b.Days != nil,
	}, f)
	if len(b.Stock) == 0 || len(b.Stock) > skusMax {
		f.Add("/stock", "Must have 1 to %d SKUs, but has %d. More SKUs need further sales.", skusMax, len(b.Stock))
		return
	}
	for i, item := range b.Stock {
		at := "/stock/" + strconv.Itoa(i)
		if !skuPattern.MatchString(item.SKU) {
			f.Add(at+"/sku", "Use 1 to 64 ASCII letters, digits and . _ / -, beginning with a letter or digit.")
		} else if slices.ContainsFunc(b.Stock[:i], func(o stockBody) bool { return strings.EqualFold(o.SKU, item.SKU) }) {
			f.Add(at+"/sku", "The SKU %q is listed twice.", item.SKU)
		}
		if name := item.Name.CheckLength(at+"/name", 0, chart.NameMax, f); name != strings.TrimSpace(name) ||
			strings.ContainsFunc(name, unicode.IsControl) {
			f.Add(at+"/name", "Remove control characters, and spaces at the beginning or end.")
		}
		if item.Quantity < 1 || item.Quantity > chart.CapacityMax {
			f.Add(at+"/quantity", "Must be 1 to %d.", chart.CapacityMax)
		}
		if item.Face == "" {
			f.Add(at+"/face", "The price is required; use 0 for a free item.")
		}
	}
}

// checkGoods rejects the changes that a sale of goods does not have.
func (b *EventChangeBody) checkGoods(f *problem.FieldErrors) {
	rejectTicketFields(map[string]bool{
		"starts_at": b.StartsAt != nil, "ends_at": b.EndsAt != nil, "doors_at": b.DoorsAt != nil, "types": b.Types != nil,
		"access": b.Access != nil, "remove_prices": b.RemovePrices != nil, "days": b.Days != nil,
	}, f)
}

// setStock generates the chart and the prices of a sale of goods. It does not store the chart.
func (want *newEvent) setStock(items []stockBody, f *problem.FieldErrors) error {
	body, err := goodsChart(items).Encode()
	if err != nil {
		return err
	}
	info, _, err := node.ReadChart(chart.Options{}, body)
	if err != nil {
		return problem.InvalidField("/stock", err.Error())
	}
	want.ChartID, want.chart, want.chartFile = info.ID, info.Chart, body
	want.Categories, want.Types = info.Compiled.Categories, []string{goodsType}
	for i, item := range items {
		tier := node.Tier{Category: int16(i)}
		price := priceBody{Face: item.Face, Fee: item.Fee, Tax: item.Tax, TaxRate: item.TaxRate,
			FeeTaxRate: item.FeeTaxRate, FeeTax: item.FeeTax, TaxIncluded: item.TaxIncluded}
		readAmounts(&tier, price, want.Currency, "/stock/"+strconv.Itoa(i), f)
		want.Tiers = append(want.Tiers, tier)
	}
	return nil
}

// goodsChart returns a chart with one area for each SKU, in a grid.
func goodsChart(items []stockBody) *chart.Chart {
	const columns, cell, gap = 4, 200, 10
	rows := (len(items) + columns - 1) / columns
	c := &chart.Chart{Name: "Goods", Width: columns * cell, Height: float64(rows * cell)}
	for i, item := range items {
		left, top := float64(i%columns*cell+gap), float64(i/columns*cell+gap)
		right, bottom := left+cell-2*gap, top+cell-2*gap
		c.Categories = append(c.Categories, chart.Category{Name: item.SKU, Color: "#4e79a7"})
		c.Areas = append(c.Areas, chart.Area{ID: item.SKU, Name: cmp.Or(item.Name.String(), item.SKU), Category: item.SKU,
			Capacity: int(item.Quantity), Polygon: [][2]float64{{left, top}, {right, top}, {right, bottom}, {left, bottom}}})
	}
	return c
}

// storeEvent stores a new event, and first the generated chart if it is a sale of goods.
func (s *Server) storeEvent(ctx context.Context, want *newEvent) (*node.Event, error) {
	if want.chartFile != nil {
		if _, _, err := s.Node.CreateChart(ctx, chart.Options{}, want.chartFile, want.Organiser); err != nil {
			return nil, err
		}
	}
	return s.Node.CreateEvent(ctx, want.nodeRequest())
}
