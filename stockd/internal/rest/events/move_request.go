package events

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// moveBody is the body of a request that moves stock between allocations.
type moveBody struct {
	To         string      `json:"to"`
	From       *string     `json:"from,omitempty"`
	Seats      []rest.Text `json:"seats,omitempty"`
	Rows       []rest.Text `json:"rows,omitempty"`
	Sections   []rest.Text `json:"sections,omitempty"`
	Categories []rest.Text `json:"categories,omitempty"`
	Area       *rest.Text  `json:"area,omitempty"`
	Quantity   *int32      `json:"quantity,omitempty"`
	At         *time.Time  `json:"at,omitempty"`
	Reason     rest.Text   `json:"reason,omitempty"`
}

// selection describes the stock that a move request selects, with its names resolved.
type selection struct {
	to         node.Allocation
	from       uint64 // mask of the source allocations
	fromName   string // empty for any allocation
	quantity   int32  // 0 for all
	categories uint64 // mask of the selected categories that have a price
	unpriced   uint64 // mask of the categories that are skipped because they have no price
	whole      bool   // the request names no seats, rows, sections or area
	seats      map[stock.SeatID]bool
	// rows and sections have the requested names as keys. The steps method sets a value to true if the event has a row or
	// section of that name.
	rows, sections map[string]bool
}

// resolve converts the body to the steps of a move, or returns all of its validation errors.
func (b *moveBody) resolve(ev *rest.Event, now time.Time) (*selection, []owner.MoveStep, error) {
	f := checkReason(b.Reason)
	sel := &selection{quantity: rest.ValueOr(b.Quantity, 0)}
	if b.Quantity != nil && sel.quantity < 1 {
		f.Add("/quantity", "Must be at least 1. Omit it to move all free stock.")
	}
	switch {
	case b.At == nil:
	case b.At.Before(now):
		f.Add("/at", "%s has passed. Name a later time, or leave it out to move now.", ev.FormatLocal(*b.At))
	case ev.NodeEvent().Over(*b.At):
		f.Add("/at", "The event is over at %s. Name an earlier time.", ev.FormatLocal(*b.At))
	}
	b.resolvePlaces(ev, sel, &f)
	b.resolveAllocations(ev, sel, &f)
	steps := sel.steps(ev)
	unknown := func(pointer string, names []rest.Text, known map[string]bool, say string) {
		for i, name := range names {
			if !known[name.String()] {
				f.Add(pointer+strconv.Itoa(i), say, name)
			}
		}
	}
	unknown("/rows/", b.Rows, sel.rows, "There is no row %q. Write section and row as in a seat's label.")
	unknown("/sections/", b.Sections, sel.sections, "There is no section %q.")
	switch {
	case len(f) > 0:
	case len(steps) == 0:
		f.Add("", "The selection has no seat or unit with a price.")
	case sel.fromName == "" && (sel.whole || ev.PrimarySegment(steps[len(steps)-1].Segment).Area):
		f.Add("/from", "Name the allocation that the stock comes from.")
	case sel.whole && b.From == nil && b.Categories == nil && b.Quantity == nil:
		f.Add("", "Select what to move: seats, rows, sections, categories, an area or a quantity; from alone moves all.")
	}
	if len(f) > 0 {
		return nil, nil, problem.Validation(f...)
	}
	return sel, steps, nil
}

func (b *moveBody) resolveAllocations(ev *rest.Event, sel *selection, f *problem.FieldErrors) {
	var found bool
	if sel.to, found = ev.FindAllocation(b.To); !found {
		f.Add("/to", "%s Create it first.", ev.UnknownAllocation(b.To))
	}
	onlySeats := !sel.whole && len(sel.rows)+len(sel.sections) == 0
	if b.From == nil && (onlySeats || sel.to.No == stock.Public) {
		sel.from = ^sel.to.No.Mask()
		return
	}
	from, known := ev.FindAllocation(rest.ValueOr(b.From, "public"))
	if !known {
		f.Add("/from", "%s", ev.UnknownAllocation(*b.From))
	} else if found && from.No == sel.to.No {
		f.Add("/from", "Must not be the same allocation as to.")
	}
	sel.from, sel.fromName = from.No.Mask(), from.Name
}

func (b *moveBody) resolvePlaces(ev *rest.Event, sel *selection, f *problem.FieldErrors) {
	sel.whole = b.Seats == nil && b.Rows == nil && b.Sections == nil && b.Area == nil // an empty list selects nothing
	sel.seats, sel.rows, sel.sections = map[stock.SeatID]bool{}, map[string]bool{}, map[string]bool{}
	for i, label := range b.Seats {
		id, ok := ev.NodeEvent().SeatByLabel(string(label))
		if !ok {
			f.Add("/seats/"+strconv.Itoa(i), "There is no seat %q.", label)
		} else if !ev.SellsCategory(ev.NodeEvent().Category(id)) {
			f.Add("/seats/"+strconv.Itoa(i), "Seat %s is not on sale: its category has no price.", label)
		}
		sel.seats[id] = true
	}
	for _, name := range b.Rows {
		sel.rows[name.String()] = false
	}
	for _, name := range b.Sections {
		sel.sections[name.String()] = false
	}
	if b.Area != nil {
		if sel.sections[b.Area.String()] = false; ev.FindSection(b.Area.String(), true) == nil {
			f.Add("/area", "There is no area %q.", *b.Area)
		}
	}
	for i, name := range b.Categories {
		if rest.IndexText(ev.Categories, string(name)) < 0 {
			f.Add("/categories/"+strconv.Itoa(i), "There is no category %q; there are %q.", name, ev.Categories)
		}
	}
	wanted := rest.ComposeAll(b.Categories)
	for i, name := range ev.Categories {
		switch {
		case b.Categories != nil && rest.IndexText(wanted, name) < 0:
		case ev.SellsCategory(int16(i)):
			sel.categories |= 1 << i
		default:
			sel.unpriced |= 1 << i
		}
	}
}

// markFound reports whether name is a key of names, the section or row names that a move request selects. If so, it
// sets the entry to true to record that the event has such a section or row.
func markFound(names map[string]bool, name string) bool {
	name = rest.Text(name).String()
	_, ok := names[name]
	if ok {
		names[name] = true
	}
	return ok
}

// steps splits a move of stock between allocations into one step for each segment that has selected stock. Segments
// with seats come before areas, and within each group the segment with the best score comes first.
func (sel *selection) steps(ev *rest.Event) []owner.MoveStep {
	var seated, areas []owner.MoveStep
	var named uint64 // mask of the categories of the selected seats and areas
	best := func(a, b *node.Segment) int { return cmp.Compare(b.Score, a.Score) }
	for _, seg := range slices.SortedStableFunc(ev.PrimarySegments(), best) {
		step := owner.MoveStep{Segment: seg.No, Shares: seg.Shares, Allot: stock.Allot{To: sel.to.No, From: sel.from}}
		all := markFound(sel.sections, seg.Section) || sel.whole
		for i := range seg.Seats {
			seat := &seg.Seats[i]
			inRow := len(sel.rows) > 0 && markFound(sel.rows, seat.Label[:seat.NameAt-1])
			if !all && !inRow && !sel.seats[seat.ID] {
				continue
			}
			if named |= 1 << seat.Category; sel.categories>>seat.Category&1 != 0 {
				step.Select(int32(i))
			}
		}
		if all {
			named |= seg.Categories
		}
		if step.Seats != nil {
			seated = append(seated, step)
		} else if seg.Area && all && seg.Categories&sel.categories != 0 {
			areas = append(areas, step)
		}
	}
	sel.unpriced &= named
	return append(seated, areas...)
}

// survey is the result of checking which of the stock selected for an allocation move can move now.
type survey struct {
	steps []owner.MoveStep // the steps that have free stock
	// Counts of the selected stock that is movable, held or sold, in a third allocation, or already in the target.
	free, taken, elsewhere, there int32
	conflicts                     []stock.SeatID // named seats that cannot move
}

func (sel *selection) survey(ev *rest.Event, steps []owner.MoveStep, all ledger.Stock) (v survey) {
	counts := all.CountsIn(sel.from)
	for _, step := range steps {
		seg, before := ev.PrimarySegment(step.Segment), v.free
		if seg.Area {
			c, _ := ev.NodeEvent().Area(seg.No, counts)
			v.free, v.taken = v.free+c.Free, v.taken+c.Capacity-c.Free
		}
		for i := range seg.Seats {
			if !step.Selects(int32(i)) {
				continue
			}
			state, a := all[seg.No].Seat(i)
			switch {
			case a == sel.to.No:
				v.there++
				continue
			case !a.In(sel.from):
				v.elsewhere++
			case state != stock.Available:
				v.taken++
			default:
				v.free++
				continue
			}
			if sel.seats[seg.Seats[i].ID] {
				v.conflicts = append(v.conflicts, seg.Seats[i].ID)
			}
		}
		if v.free > before {
			v.steps = append(v.steps, step)
		}
	}
	return v
}

// rejection returns the problem that prevents the move now, or nil.
func (sel *selection) rejection(ev *rest.Event, v *survey) *problem.Problem {
	switch {
	case len(v.conflicts) > 0:
		labels, why := ev.SeatLabels(v.conflicts), "Held or sold"
		if v.elsewhere > 0 {
			why = "Held, sold or not in " + sel.fromName
		}
		return problem.New(problem.SeatTaken, fmt.Sprintf("%s: %s. Only free seats can move: omit these.", why,
			abbreviate(labels))).
			With("conflicts", labels).With("alternatives", []string{})
	case v.free < max(sel.quantity, 1):
		return problem.New(problem.NotEnough,
			fmt.Sprintf("Free to move: %d. Held or sold: %d. Seats in %s already: %d. Seats in "+
				"other allocations: %d.", v.free, v.taken, sel.to.Name, v.there, v.elsewhere)).With("free", v.free)
	}
	return nil
}

// warnings returns warnings about selected stock that will not move to the target allocation: stock that is unpriced,
// held, sold or in another allocation. It returns none if the request specifies a quantity.
func (sel *selection) warnings(ev *rest.Event, v *survey) (list []string) {
	for i, name := range ev.Categories {
		if sel.quantity == 0 && sel.unpriced>>i&1 != 0 {
			list = append(list, fmt.Sprintf("Category %q has no price, so its places do not move. They are public as soon "+
				"as it gets one.", name))
		}
	}
	if sel.quantity == 0 && v.taken > 0 {
		list = append(list, fmt.Sprintf("Places that are held or sold stay where they are: %d.", v.taken))
	}
	if sel.quantity == 0 && v.elsewhere > 0 && !sel.whole {
		list = append(list, fmt.Sprintf("Seats that are not in %s stay where they are: %d.", sel.fromName, v.elsewhere))
	}
	return list
}

// describe summarizes the move for responses and the audit log.
func (b *moveBody) describe(sel *selection) string {
	var parts []string
	for i, names := range [][]rest.Text{b.Seats, b.Rows, b.Sections} {
		if len(names) > 0 {
			parts = append(parts, []string{"seats ", "rows ", "sections "}[i]+abbreviate(rest.ComposeAll(names)))
		}
	}
	if b.Area != nil {
		parts = append(parts, "area "+b.Area.String())
	}
	what := cmp.Or(strings.Join(parts, " and "), "all places")
	if len(b.Categories) > 0 {
		what += " in categories " + abbreviate(rest.ComposeAll(b.Categories))
	}
	if sel.quantity > 0 {
		what = fmt.Sprintf("%d of %s", sel.quantity, what)
	}
	if sel.fromName != "" {
		what += " from " + sel.fromName
	}
	return what + " to " + sel.to.Name
}

// abbreviate joins the first ten names, followed by the number of remaining ones.
func abbreviate(names []string) string {
	const limit = 10
	if len(names) <= limit {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:limit], ", "), len(names)-limit)
}
