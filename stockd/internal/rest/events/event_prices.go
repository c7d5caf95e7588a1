package api

import (
	"cmp"
	"slices"
	"strconv"

	"ticketrush/stockd/node"
)

// priceBody is a price as it is sent; priceRow is one that is known.
type priceBody struct {
	Category text   `json:"category"`
	Type     text   `json:"type"`
	Face     amount `json:"face"`
	Fee      amount `json:"fee"`
	Tax      amount `json:"tax"`
}

// priceName says which price is meant.
type priceName struct {
	Category text `json:"category"`
	Type     text `json:"type"`
}

// find returns the price as the event has it, or else with amounts of 0.
func (p priceName) find(ev *event, at string, f *faults) node.Tier {
	category, typ := indexText(ev.Categories, string(p.Category)), indexText(ev.Types, string(p.Type))
	if category < 0 {
		f.add(at+"/category", "The chart has no category %q; it has %q.", p.Category, ev.Categories)
	}
	if typ < 0 {
		f.add(at+"/type", "There is no ticket type %q in types.", p.Type)
	}
	tier, _ := ev.node().Price(int16(category), int16(typ))
	tier.Category, tier.Type = int16(category), int16(typ)
	return tier
}

func compareTiers(a, b node.Tier) int { return cmp.Or(int(a.Category-b.Category), int(a.Type-b.Type)) }

func hasTier(list []node.Tier, tier node.Tier) bool {
	return slices.ContainsFunc(list, func(t node.Tier) bool { return compareTiers(t, tier) == 0 })
}

// readPrices turns names into indexes, and amounts into minor units. An amount that is left out is the event's.
func (ev *event) readPrices(prices []priceBody, f *faults) (tiers []node.Tier) {
	for i, p := range prices {
		at := "/prices/" + strconv.Itoa(i)
		tier := priceName{p.Category, p.Type}.find(ev, at, f)
		for _, part := range []struct {
			name string
			from amount
			to   *int64
		}{{"face", p.Face, &tier.Face}, {"fee", p.Fee, &tier.Fee}, {"tax", p.Tax, &tier.Tax}} {
			if n, wrong := part.from.minor(ev.Currency); wrong != "" {
				f.add(at+"/"+part.name, "%s", wrong)
			} else if part.from != "" {
				*part.to = n
			}
		}
		if hasTier(tiers, tier) {
			f.add(at, "The price is there twice.")
		}
		tiers = append(tiers, tier)
	}
	return tiers
}

// checkPriced finds ticket types without a price.
func (ev *event) checkPriced(f *faults) {
	for i, name := range ev.Types {
		if !slices.ContainsFunc(ev.Tiers, func(t node.Tier) bool { return int(t.Type) == i }) {
			f.add("/prices", "Ticket type %q has no price.", name)
		}
	}
}

// faceless are the prices that do not say what a ticket costs.
func faceless(prices []priceBody) (f faults) {
	for i, p := range prices {
		if p.Face == "" {
			f.add("/prices/"+strconv.Itoa(i)+"/face", "Say what the ticket costs; 0 if it is free.")
		}
	}
	return f
}

// changePrices adds ticket types, and sets and removes prices. Types keep their indexes: tickets have them.
func (b *eventChangeBody) changePrices(ev *event, f *faults) {
	if b.Types == nil && b.Prices == nil && b.RemovePrices == nil {
		return
	}
	if len(b.Prices)+len(b.RemovePrices) > pricesMax {
		f.add("/prices", "At most %d prices.", pricesMax)
		return
	}
	for i, t := range b.Types {
		if name := t.within("/types/"+strconv.Itoa(i), 1, nameMax, f); indexText(ev.Types, name) < 0 {
			ev.Types = append(slices.Clip(ev.Types), name)
		}
		if len(ev.Types) > typesMax {
			f.add("/types", "An event has at most %d.", typesMax)
			return
		}
	}
	*f = append(*f, faceless(b.Prices)...)
	tiers := ev.readPrices(b.Prices, f)
	var removed []node.Tier
	for i, p := range b.RemovePrices {
		at := "/remove_prices/" + strconv.Itoa(i)
		if removed = append(removed, p.find(ev, at, f)); hasTier(tiers, removed[i]) {
			f.add(at, "The price is in prices too.")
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
	ev.checkPriced(f)
	for i, name := range ev.Categories {
		if before.sells(int16(i)) && !ev.sells(int16(i)) {
			f.add("/remove_prices", "Category %q has to keep a price. To take its seats off sale, move them to an "+
				"allocation.", name)
		}
	}
}
