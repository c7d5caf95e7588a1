package events

import (
	"cmp"
	"slices"
	"strconv"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
)

// priceBody is a price in a request. Responses use priceRow.
type priceBody struct {
	SKU      rest.Text   `json:"sku,omitempty"` // replaces Category and Type in a sale of goods
	Category rest.Text   `json:"category"`
	Type     rest.Text   `json:"type"`
	Face     rest.Amount `json:"face"`
	Fee      rest.Amount `json:"fee"`
	Tax      rest.Amount `json:"tax"`

	TaxRate     rest.Percent `json:"tax_rate,omitempty"`
	FeeTaxRate  rest.Percent `json:"fee_tax_rate,omitempty"`
	FeeTax      rest.Amount  `json:"fee_tax,omitempty"`
	TaxIncluded *bool        `json:"tax_included,omitempty"`
}

// priceName identifies a price by category and ticket type.
type priceName struct {
	Category rest.Text `json:"category"`
	Type     rest.Text `json:"type"`
}

// find returns the event's price for p's category and ticket type, or a price with zero amounts if there is none. If
// the category or type is unknown, it adds an error to f under the JSON pointer at.
func (p priceName) find(ev *rest.Event, at string, f *problem.FieldErrors) node.Tier {
	category, typ := rest.IndexText(ev.Categories, string(p.Category)), rest.IndexText(ev.Types, string(p.Type))
	if category < 0 {
		f.Add(at+"/category", "The chart has no category %q; it has %q.", p.Category, ev.Categories)
	}
	if typ < 0 {
		f.Add(at+"/type", "There is no ticket type %q in types.", p.Type)
	}
	tier, _ := ev.NodeEvent().Price(int16(category), int16(typ))
	tier.Category, tier.Type = int16(category), int16(typ)
	return tier
}

func compareTiers(a, b node.Tier) int { return cmp.Or(int(a.Category-b.Category), int(a.Type-b.Type)) }

func hasTier(list []node.Tier, tier node.Tier) bool {
	return slices.ContainsFunc(list, func(t node.Tier) bool { return compareTiers(t, tier) == 0 })
}

// readPrices converts the prices of a request to node.Tier values: category and ticket type names become indexes, and
// amounts become minor units. An omitted amount keeps the event's current value.
func readPrices(ev *rest.Event, prices []priceBody, f *problem.FieldErrors) (tiers []node.Tier) {
	for i, p := range prices {
		at := "/prices/" + strconv.Itoa(i)
		name := priceName{p.Category, p.Type}
		switch {
		case p.SKU == "":
		case !ev.Settings.Goods || name != priceName{}:
			f.Add(at+"/sku", "Allowed only in a sale of goods, in place of category and type.")
			continue
		case rest.IndexText(ev.Categories, string(p.SKU)) < 0:
			f.Add(at+"/sku", "There is no SKU %q; there are %q.", p.SKU, ev.Categories)
			continue
		default:
			name = priceName{p.SKU, goodsType}
		}
		tier := name.find(ev, at, f)
		readAmounts(&tier, p, ev.Currency, at, f)
		if hasTier(tiers, tier) {
			f.Add(at, "The price is listed twice.")
		}
		tiers = append(tiers, tier)
	}
	return tiers
}

// checkPriced adds an error for each ticket type without a price.
func checkPriced(ev *rest.Event, f *problem.FieldErrors) {
	for i, name := range ev.Types {
		if !slices.ContainsFunc(ev.Tiers, func(t node.Tier) bool { return int(t.Type) == i }) {
			f.Add("/prices", "Ticket type %q has no price.", name)
		}
	}
}

// checkFaceValues returns an error for each price without a face value.
func checkFaceValues(prices []priceBody) (f problem.FieldErrors) {
	for i, p := range prices {
		if p.Face == "" {
			f.Add("/prices/"+strconv.Itoa(i)+"/face", "The face value is required; use 0 for a free ticket.")
		}
	}
	return f
}

// changePrices adds ticket types, and sets and removes prices. Existing types keep their indexes, because tickets refer
// to them.
func (b *EventChangeBody) changePrices(ev *rest.Event, f *problem.FieldErrors) {
	if b.Types == nil && b.Prices == nil && b.RemovePrices == nil {
		return
	}
	if len(b.Prices)+len(b.RemovePrices) > pricesMax {
		f.Add("/prices", "At most %d prices are allowed.", pricesMax)
		return
	}
	for i, t := range b.Types {
		if name := t.CheckLength("/types/"+strconv.Itoa(i), 1, rest.NameMax, f); rest.IndexText(ev.Types, name) < 0 {
			ev.Types = append(slices.Clip(ev.Types), name)
		}
		if len(ev.Types) > typesMax {
			f.Add("/types", "An event can have at most %d types.", typesMax)
			return
		}
	}
	*f = append(*f, checkFaceValues(b.Prices)...)
	tiers := readPrices(ev, b.Prices, f)
	var removed []node.Tier
	for i, p := range b.RemovePrices {
		at := "/remove_prices/" + strconv.Itoa(i)
		if removed = append(removed, p.find(ev, at, f)); hasTier(tiers, removed[i]) {
			f.Add(at, "The price is in prices too.")
		}
	}
	before := *ev
	for _, t := range ev.Tiers {
		if !hasTier(tiers, t) && !hasTier(removed, t) {
			tiers = append(tiers, t)
		}
	}
	slices.SortFunc(tiers, compareTiers)
	ev.Tiers = tiers
	checkPriced(ev, f)
	for i, name := range ev.Categories {
		if before.SellsCategory(int16(i)) && !ev.SellsCategory(int16(i)) {
			f.Add("/remove_prices",
				"Category %q must keep a price. To take its seats off sale, move them to an allocation.", name)
		}
	}
}
