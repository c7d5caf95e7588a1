package holds

import (
	"cmp"
	"math"
	"net/http"
	"slices"
	"strconv"
	"time"

	"ticketrush/internal/placement"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// HoldBody is the body of a request that creates a hold.
type HoldBody struct {
	Buyer      *buyerBody `json:"buyer,omitempty"`
	Items      []itemBody `json:"items,omitempty"`
	Best       *bestBody  `json:"best_available,omitempty"`
	OnConflict string     `json:"on_conflict,omitempty"`
	TTL        *int64     `json:"ttl_s,omitempty"`
	Allocation string     `json:"allocation,omitempty"`

	Reference *string           `json:"reference,omitempty"`
	Metadata  map[string]string `json:"metadata,omitempty"`
}

// annotations validates and returns the body's reference and metadata. key is nil if the request has no API key.
func (b *HoldBody) annotations(key *rest.Key) (order.Annotations, error) {
	var f problem.FieldErrors
	a := rest.CheckAnnotations(&f, "", b.Reference, b.Metadata)
	switch {
	case len(f) > 0:
		return a, problem.Validation(f...)
	case key == nil && !a.IsZero():
		return a, rest.AnnotationsNeedKey()
	}
	return a, nil
}

type buyerBody struct {
	Account   *string  `json:"account,omitempty"`
	Documents []string `json:"documents,omitempty"`
}

type itemBody struct {
	Seat     *string `json:"seat,omitempty"`
	Area     *string `json:"area,omitempty"`
	SKU      *string `json:"sku,omitempty"`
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

var (
	togetherValues = map[string]stock.Together{"": stock.TogetherPreferred, "preferred": stock.TogetherPreferred,
		"required": stock.TogetherRequired, "any": stock.TogetherAny}
	orphanValues = map[string]stock.Orphans{"": stock.OrphansAvoid, "avoid": stock.OrphansAvoid,
		"never": stock.OrphansNever, "allow": stock.OrphansAllow}
)

// Resolve converts the body to a placement request, or returns all of its validation errors.
func (b *HoldBody) Resolve(ev *rest.Event) (placement.Request, error) {
	var f problem.FieldErrors
	w := placement.Request{TTL: ev.HoldTTL}
	if b.TTL != nil {
		if *b.TTL < 1 || *b.TTL > 86400 {
			f.Add("/ttl_s", "Must be 1 to 86400 seconds.")
		} else {
			w.TTL = min(ev.HoldTTL, time.Duration(*b.TTL)*time.Second)
		}
	}
	if b.OnConflict != "" && b.OnConflict != "fail" && b.OnConflict != "nearest" {
		f.Add("/on_conflict", "Must be fail or nearest.")
	}
	w.Ask.Nearest = b.OnConflict == "nearest"
	switch {
	case (b.Items == nil) == (b.Best == nil):
		f.Add("", "Send either items or best_available.")
	case b.Best != nil && ev.Settings.Goods:
		f.Add("/best_available", "This is a sale of goods. Send items, each with a sku and a quantity.")
	case b.Best != nil:
		b.Best.resolve(ev, &w, &f)
	case len(b.Items) == 0 || len(b.Items) > stock.QuantityMax:
		f.Add("/items", "Must have 1 to %d items.", stock.QuantityMax)
	default:
		resolveItems(b.Items, ev, &w, &f)
	}
	if len(f) > 0 {
		return placement.Request{}, problem.Validation(f...)
	}
	return w, nil
}

// resolveItems adds the named seats and area units to w.
func resolveItems(items []itemBody, ev *rest.Event, w *placement.Request, f *problem.FieldErrors) {
	var p placement.PartList
	units := int32(0)
	for i := range items {
		it, at := &items[i], "/items/"+strconv.Itoa(i)
		typ, ok := ev.TypeIndex(rest.StringValue(it.Type))
		if !ok {
			f.Add(at+"/type", "There is no ticket type %q; there are %q.", rest.StringValue(it.Type), ev.TypeNames())
		}
		switch {
		case it.SKU != nil && !ev.Settings.Goods:
			f.Add(at+"/sku", "This event sells tickets, not goods. Send seat or area.")
		case ev.Settings.Goods && (it.Seat != nil || (it.SKU == nil) == (it.Area == nil)):
			f.Add(at, "This is a sale of goods. Send a sku and a quantity.")
		case it.SKU == nil && (it.Seat == nil) == (it.Area == nil):
			f.Add(at, "Send either seat or area.")
		case it.Seat != nil:
			resolveSeat(it, at, typ, ev, &p, f)
		default:
			resolveUnits(it, at, typ, ev, &p, &units, f)
		}
	}
	if p.Tickets > stock.QuantityMax {
		f.Add("/items", "A hold can have at most %d seats and units.", stock.QuantityMax)
	}
	if len(*f) == 0 {
		w.SetParts(p.Parts)
	}
}

func resolveSeat(it *itemBody, at string, typ int16, ev *rest.Event, all *placement.PartList, f *problem.FieldErrors) {
	if it.Quantity != nil {
		f.Add(at+"/quantity", "A seat cannot have a quantity.")
	}
	id, ok := ev.NodeEvent().SeatByLabel(*it.Seat)
	if !ok {
		f.Add(at+"/seat", "There is no seat %q.", *it.Seat)
		return
	}
	p := all.Add(id.Segment(), 1)
	if slices.ContainsFunc(p.Ask.Seats, func(s stock.SeatAsk) bool { return s.Seat == id }) {
		f.Add(at+"/seat", "The seat is listed twice.")
	}
	if _, sold := ev.NodeEvent().Price(ev.NodeEvent().Category(id), typ); !sold {
		f.Add(at, "Category %s is not sold for the type %q.", rest.NameAt(ev.Categories, ev.NodeEvent().Category(id)),
			rest.NameAt(ev.Types, typ))
	}
	p.Ask.Seats = append(p.Ask.Seats, stock.SeatAsk{Seat: id, Type: typ})
}

// resolveUnits validates an item of a hold request that asks for general admission units. It adds the units to all, the
// hold's per-segment requests, and to the running total *units. It adds validation errors to f.
func resolveUnits(it *itemBody, at string, typ int16, ev *rest.Event, all *placement.PartList, units *int32,
	f *problem.FieldErrors) {
	area := ev.FindSection(*cmp.Or(it.SKU, it.Area), true)
	if area == nil && it.SKU != nil {
		f.Add(at+"/sku", "There is no SKU %q; there are %q.", *it.SKU, ev.Categories)
		return
	}
	if area == nil {
		f.Add(at+"/area", "There is no area %q.", *it.Area)
		return
	}
	quantity := int32(1)
	if it.Quantity != nil {
		quantity = *it.Quantity
	}
	if quantity < 1 || quantity > stock.QuantityMax-*units {
		f.Add(at+"/quantity", "A hold can have 1 to %d units.", stock.QuantityMax)
		return
	}
	*units += quantity
	category := area.Category()
	if _, sold := ev.NodeEvent().Price(category, typ); !sold {
		f.Add(at, "Category %s is not sold for the type %q.", rest.NameAt(ev.Categories, category),
			rest.NameAt(ev.Types, typ))
	}
	p := all.Add(area.No, quantity)
	p.Ask.Quantity += quantity
	p.Ask.Types = append(p.Ask.Types, slices.Repeat([]int16{typ}, int(quantity))...)
}

// resolve validates a best-available request and stores it in w.
func (b *bestBody) resolve(ev *rest.Event, w *placement.Request, f *problem.FieldErrors) {
	const at = "/best_available"
	quantity := int32(0)
	if b.Quantity != nil {
		quantity = *b.Quantity
	}
	if quantity < 1 || quantity > stock.QuantityMax {
		f.Add(at+"/quantity", "Must be 1 to %d.", stock.QuantityMax)
	}
	var ok bool
	if w.Ask.Together, ok = togetherValues[b.Together]; !ok {
		f.Add(at+"/together", "Must be required, preferred or any.")
	}
	if w.Ask.Orphans, ok = orphanValues[b.Orphans]; !ok {
		f.Add(at+"/orphans", "Must be avoid, never or allow.")
	}
	if b.Accessible != nil {
		w.Ask.Accessible = *b.Accessible
		if *b.Accessible < 0 || *b.Accessible > quantity {
			f.Add(at+"/accessible", "Must be 0 to quantity.")
		}
	}
	w.Ask.Quantity = quantity
	for i, name := range b.Sections {
		if ev.FindSection(name, false) == nil {
			f.Add(at+"/sections/"+strconv.Itoa(i), "There is no section %q with seats.", name)
		}
	}
	if !slices.ContainsFunc(ev.Segments, func(s node.Segment) bool { return !s.Area }) {
		f.Add(at, "This event has no seats. Send items, with an area and a quantity.")
	}
	w.Sections = b.Sections
	b.resolveTypes(ev, quantity, w, f)
	w.Ask.Categories = b.categories(ev, w.Ask.Types, f)
}

func (b *bestBody) resolveTypes(ev *rest.Event, quantity int32, w *placement.Request, f *problem.FieldErrors) {
	for i, name := range b.Types {
		typ, ok := ev.TypeIndex(name)
		if !ok || name == "" {
			f.Add("/best_available/types/"+strconv.Itoa(i), "There is no ticket type %q; there are %q.", name, ev.TypeNames())
		}
		w.Ask.Types = append(w.Ask.Types, typ)
	}
	if len(b.Types) == 0 && ev.DefaultType() > 0 {
		w.Ask.Types = []int16{ev.DefaultType()}
	}
	switch n := len(w.Ask.Types); {
	case n == 1 && quantity > 0 && quantity <= stock.QuantityMax:
		w.Ask.Types = slices.Repeat(w.Ask.Types, int(quantity))
	case n > 1 && n != int(quantity):
		f.Add("/best_available/types", "Send one type for each of %d tickets, or one for all.", quantity)
	}
}

// categories returns the mask of the requested categories that have a price for all requested ticket types, so that a
// hold never contains a seat that cannot be sold.
func (b *bestBody) categories(ev *rest.Event, types []int16, f *problem.FieldErrors) uint64 {
	wanted := uint64(math.MaxUint64)
	if len(b.Categories) > 0 {
		wanted = 0
	}
	for i, name := range b.Categories {
		at := rest.IndexText(ev.Categories, name)
		if at < 0 {
			f.Add("/best_available/categories/"+strconv.Itoa(i), "There is no category %q; there are %q.", name, ev.Categories)
			continue
		}
		wanted |= 1 << at
	}
	if len(types) == 0 {
		types = []int16{0}
	}
	mask := uint64(0)
	for i := range ev.Categories {
		sold := !slices.ContainsFunc(types, func(t int16) bool { _, ok := ev.NodeEvent().Price(int16(i), t); return !ok })
		if sold {
			mask |= 1 << i
		}
	}
	if mask &= wanted; mask == 0 && len(*f) == 0 {
		f.Add("/best_available", "No category has a price for these types.")
	}
	return mask
}

// resolveRequest converts the body of a hold request to a placement request that is restricted to the allocations and
// ticket types that the caller may buy. It also returns that entitlement.
func (s *Server) resolveRequest(r *http.Request, ev *rest.Event, body *HoldBody,
	key *rest.Key) (placement.Request, rest.Entitlement, error) {
	ent, err := s.Entitlement(r, ev)
	if err == nil {
		ent, err = ent.Restrict(ev, body.Allocation, "/allocation", key)
	}
	if err != nil {
		return placement.Request{}, ent, err
	}
	offer := ent.FilterTypes(ev, key)
	if offer.DefaultType() < 0 {
		return placement.Request{}, ent,
			rest.CodeRejected("missing", "No ticket type is open to you. Send a sale code that unlocks one.")
	}
	want, err := body.Resolve(offer)
	want.SetAllocations(ent.Allocations)
	return want, ent, err
}
