package api

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"ticketrush/internal/placement"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// holdBody is the body of POST holds.
type holdBody struct {
	Buyer      *buyerBody `json:"buyer,omitempty"`
	Items      []itemBody `json:"items,omitempty"`
	Best       *bestBody  `json:"best_available,omitempty"`
	OnConflict string     `json:"on_conflict,omitempty"`
	TTL        *int64     `json:"ttl_s,omitempty"`
	Allocation string     `json:"allocation,omitempty"`
}

type buyerBody struct {
	Account   *string  `json:"account,omitempty"`
	Documents []string `json:"documents,omitempty"`
}

type itemBody struct {
	Seat     *string `json:"seat,omitempty"`
	Area     *string `json:"area,omitempty"`
	Quantity *int32  `json:"quantity,omitempty"`
	Type     *string `json:"type,omitempty"`
}

type bestBody struct {
	Quantity   *int32   `json:"quantity"`
	Categories []string `json:"categories,omitempty"`
	Types      []string `json:"types,omitempty"`
	Sections   []string `json:"sections,omitempty"`
	Together   string   `json:"together,omitempty"`
	Orphans    string   `json:"orphans,omitempty"`
	Accessible *int32   `json:"accessible,omitempty"`
}

// faults collects what is wrong.
type faults []fault

func (f *faults) add(pointer, format string, args ...any) {
	if len(*f) < faultsMax {
		*f = append(*f, fault{pointer, fmt.Sprintf(format, args...)})
	}
}

var (
	togetherWords = map[string]stock.Together{"": stock.TogetherPreferred, "preferred": stock.TogetherPreferred,
		"required": stock.TogetherRequired, "any": stock.TogetherAny}
	orphanWords = map[string]stock.Orphans{"": stock.OrphansAvoid, "avoid": stock.OrphansAvoid,
		"never": stock.OrphansNever, "allow": stock.OrphansAllow}
)

// resolve turns the body into a wish, or says everything that is wrong with it.
func (b *holdBody) resolve(ev *event) (placement.Request, error) {
	var f faults
	w := placement.Request{TTL: ev.HoldTTL}
	if b.TTL != nil {
		if *b.TTL < 1 || *b.TTL > 86400 {
			f.add("/ttl_s", "1 to 86400 seconds are possible.")
		} else {
			w.TTL = min(ev.HoldTTL, time.Duration(*b.TTL)*time.Second)
		}
	}
	if b.OnConflict != "" && b.OnConflict != "fail" && b.OnConflict != "nearest" {
		f.add("/on_conflict", "fail or nearest.")
	}
	w.Ask.Nearest = b.OnConflict == "nearest"
	switch {
	case (b.Items == nil) == (b.Best == nil):
		f.add("", "Send either items or best_available.")
	case b.Best != nil:
		b.Best.resolve(ev, &w, &f)
	case len(b.Items) == 0 || len(b.Items) > stock.QuantityMax:
		f.add("/items", "1 to %d items are possible.", stock.QuantityMax)
	default:
		resolveItems(b.Items, ev, &w, &f)
	}
	if len(f) > 0 {
		return placement.Request{}, invalid(f...)
	}
	return w, nil
}

// resolveItems finds the seats or the area.
func resolveItems(items []itemBody, ev *event, w *placement.Request, f *faults) {
	var p placement.PartList
	units := int32(0)
	for i := range items {
		it, at := &items[i], "/items/"+strconv.Itoa(i)
		typ, ok := ev.typeIndex(value(it.Type))
		if !ok {
			f.add(at+"/type", "There is no ticket type %q; there are %q.", value(it.Type), ev.typeNames())
		}
		switch {
		case (it.Seat == nil) == (it.Area == nil):
			f.add(at, "Send either seat or area.")
		case it.Seat != nil:
			resolveSeat(it, at, typ, ev, &p, f)
		default:
			resolveUnits(it, at, typ, ev, &p, &units, f)
		}
	}
	if p.Tickets > stock.QuantityMax {
		f.add("/items", "At most %d seats and places are possible in one hold.", stock.QuantityMax)
	}
	if len(*f) == 0 {
		w.SetParts(p.Parts)
	}
}

func resolveSeat(it *itemBody, at string, typ int16, ev *event, all *placement.PartList, f *faults) {
	if it.Quantity != nil {
		f.add(at+"/quantity", "A seat is for one.")
	}
	id, ok := ev.node().SeatByLabel(*it.Seat)
	if !ok {
		f.add(at+"/seat", "There is no seat %q.", *it.Seat)
		return
	}
	p := all.Add(id.Segment(), 1)
	if slices.ContainsFunc(p.Ask.Seats, func(s stock.SeatAsk) bool { return s.Seat == id }) {
		f.add(at+"/seat", "The seat is there twice.")
	}
	if _, sold := ev.node().Price(ev.node().Category(id), typ); !sold {
		f.add(at, "Category %s is not sold for the type %q.", nameAt(ev.Categories, ev.node().Category(id)),
			nameAt(ev.Types, typ))
	}
	p.Ask.Seats = append(p.Ask.Seats, stock.SeatAsk{Seat: id, Type: typ})
}

// resolveUnits adds places of an area to the wish.
func resolveUnits(it *itemBody, at string, typ int16, ev *event, all *placement.PartList, units *int32,
	f *faults) {
	area := ev.find(*it.Area, true)
	if area == nil {
		f.add(at+"/area", "There is no area %q.", *it.Area)
		return
	}
	quantity := int32(1)
	if it.Quantity != nil {
		quantity = *it.Quantity
	}
	if quantity < 1 || quantity > stock.QuantityMax-*units {
		f.add(at+"/quantity", "1 to %d in one hold.", stock.QuantityMax)
		return
	}
	*units += quantity
	category := area.Category()
	if _, sold := ev.node().Price(category, typ); !sold {
		f.add(at, "Category %s is not sold for the type %q.", nameAt(ev.Categories, category), nameAt(ev.Types, typ))
	}
	p := all.Add(area.No, quantity)
	p.Ask.Quantity += quantity
	p.Ask.Types = append(p.Ask.Types, slices.Repeat([]int16{typ}, int(quantity))...)
}

// resolve fills in a best-available wish.
func (b *bestBody) resolve(ev *event, w *placement.Request, f *faults) {
	const at = "/best_available"
	quantity := int32(0)
	if b.Quantity != nil {
		quantity = *b.Quantity
	}
	if quantity < 1 || quantity > stock.QuantityMax {
		f.add(at+"/quantity", "1 to %d are possible.", stock.QuantityMax)
	}
	var ok bool
	if w.Ask.Together, ok = togetherWords[b.Together]; !ok {
		f.add(at+"/together", "required, preferred or any.")
	}
	if w.Ask.Orphans, ok = orphanWords[b.Orphans]; !ok {
		f.add(at+"/orphans", "avoid, never or allow.")
	}
	if b.Accessible != nil {
		w.Ask.Accessible = *b.Accessible
		if *b.Accessible < 0 || *b.Accessible > quantity {
			f.add(at+"/accessible", "0 to quantity.")
		}
	}
	w.Ask.Quantity = quantity
	for i, name := range b.Sections {
		if ev.find(name, false) == nil {
			f.add(at+"/sections/"+strconv.Itoa(i), "There is no section %q with seats.", name)
		}
	}
	if !slices.ContainsFunc(ev.Segments, func(s node.Segment) bool { return !s.Area }) {
		f.add(at, "This event has no seats. Send items, with an area and a quantity.")
	}
	w.Sections = b.Sections
	b.resolveTypes(ev, quantity, w, f)
	w.Ask.Categories = b.categories(ev, w.Ask.Types, f)
}

func (b *bestBody) resolveTypes(ev *event, quantity int32, w *placement.Request, f *faults) {
	for i, name := range b.Types {
		typ, ok := ev.typeIndex(name)
		if !ok || name == "" {
			f.add("/best_available/types/"+strconv.Itoa(i), "There is no ticket type %q; there are %q.", name, ev.typeNames())
		}
		w.Ask.Types = append(w.Ask.Types, typ)
	}
	if len(b.Types) == 0 && ev.defaultType() > 0 {
		w.Ask.Types = []int16{ev.defaultType()}
	}
	switch n := len(w.Ask.Types); {
	case n == 1 && quantity > 0 && quantity <= stock.QuantityMax:
		w.Ask.Types = slices.Repeat(w.Ask.Types, int(quantity))
	case n > 1 && n != int(quantity):
		f.add("/best_available/types", "Send one type for each of %d tickets, or one for all.", quantity)
	}
}

// categories is the mask of the wanted categories that have a price for all wanted types. So nothing is ever held that
// cannot be sold.
func (b *bestBody) categories(ev *event, types []int16, f *faults) uint64 {
	wanted := uint64(math.MaxUint64)
	if len(b.Categories) > 0 {
		wanted = 0
	}
	for i, name := range b.Categories {
		at := indexText(ev.Categories, name)
		if at < 0 {
			f.add("/best_available/categories/"+strconv.Itoa(i), "There is no category %q; there are %q.", name, ev.Categories)
			continue
		}
		wanted |= 1 << at
	}
	if len(types) == 0 {
		types = []int16{0}
	}
	mask := uint64(0)
	for i := range ev.Categories {
		sold := !slices.ContainsFunc(types, func(t int16) bool { _, ok := ev.node().Price(int16(i), t); return !ok })
		if sold {
			mask |= 1 << i
		}
	}
	if mask &= wanted; mask == 0 && len(*f) == 0 {
		f.add("/best_available", "No category has a price for these types.")
	}
	return mask
}

// find returns the first segment of a section, or an area, by its id; nil when there is none.
func (ev *event) find(section string, area bool) *node.Segment {
	for seg := range ev.segments() {
		if seg.Area == area && sameText(seg.Section, section) {
			return seg
		}
	}
	return nil
}

func value(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}
