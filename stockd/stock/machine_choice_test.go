package stock

import (
	"math"

	"pgregory.net/rapid"
)

// holdNamed requests a few specific seats, some of which may be taken.
func (mc *machine) holdNamed(t *rapid.T, cmd Command) {
	ask := &cmd.Ask
	n := len(mc.m.specs)
	from := rapid.IntRange(0, n-1).Draw(t, "from")
	taken, wanted := false, map[int]bool{}
	for i := from; i < min(from+rapid.IntRange(1, 4).Draw(t, "n"), n); i++ {
		ask.Seats = append(ask.Seats, SeatAsk{Seat: NewSeatID(testSegment, int32(i)), Type: int16(i - from)})
		taken = taken || !mc.m.free(i)
		wanted[i] = true
	}
	ask.Nearest = rapid.Bool().Draw(t, "nearest")
	effect := mc.s.Apply(cmd, mc.now)
	orphan := ask.Orphans == OrphansNever && mc.m.leavesOrphan(wanted, false)
	switch {
	case effect.Op == nil && taken && effect.Answer.Code == CodeSeatTaken:
		mc.checkAlternatives(t, ask, effect.Answer.Alternatives)
		if ask.Nearest && len(effect.Answer.Alternatives) > 0 {
			t.Fatalf("alternatives %v were not substituted despite Nearest", effect.Answer.Alternatives)
		}
	case effect.Op == nil && !taken && orphan && effect.Answer.Code == CodeWouldOrphan:
	case effect.Op == nil:
		t.Fatalf("taken=%v orphan=%v: unexpected code %d", taken, orphan, effect.Answer.Code)
	case taken:
		if !ask.Nearest {
			t.Fatal("taken seats were substituted without Nearest")
		}
		var ids []SeatID
		for _, m := range effect.Op.Moves {
			ids = append(ids, m.Seat)
		}
		mc.checkAlternatives(t, ask, ids)
		mc.seen["substituted"]++
	default:
		for _, m := range effect.Op.Moves {
			if !wanted[int(m.Seat.Index())] {
				t.Fatalf("seat %d was not requested", m.Seat)
			}
		}
	}
	mc.recordHold(t, &cmd, effect)
}

// checkAlternatives verifies that replacement seats are free and match the request in number and category.
func (mc *machine) checkAlternatives(t *rapid.T, ask *Ask, given []SeatID) {
	if len(given) == 0 {
		return
	}
	categories := map[uint8]int{}
	for _, a := range ask.Seats {
		categories[mc.m.specs[a.Seat.Index()].Category]++
	}
	seen := map[SeatID]bool{}
	for _, id := range given {
		i := int(id.Index())
		if seen[id] || !mc.m.free(i) {
			t.Fatalf("alternative %d is taken or duplicated", id)
		}
		seen[id] = true
		categories[mc.m.specs[i].Category]--
	}
	for c, n := range categories {
		if n != 0 {
			t.Fatalf("%d seats of category %d are missing from %v", n, c, given)
		}
	}
}

// checkBest verifies a best-available result by brute force: the best possible strategy (rung) was used, an adjacent
// run is the nearest one, other selections meet their strategy's conditions, and a rejection is justified.
func (mc *machine) checkBest(t *rapid.T, cmd *Command, effect Effect) {
	ask, k := &cmd.Ask, int(cmd.Ask.Quantity)
	if ask.Accessible > 0 {
		mc.checkAccessible(t, cmd, effect)
		return
	}
	if effect.Op == nil || effect.Op.Kind == KindNote {
		mc.checkRejection(t, ask, effect)
		return
	}
	h := mc.s.at(mc.s.byID[cmd.Hold])
	taken := map[int]bool{}
	for _, seat := range h.seats {
		i := int(seat.index)
		if !mc.m.selectable(i, ask.Categories, true) {
			t.Fatalf("seat %d is taken or ineligible", i)
		}
		taken[i] = true
	}
	companions := mc.needsCompanions(ask, h.rung)
	legal, isLegal := mc.m.bestRun(k, true, ask.Categories, companions)
	adjacent, isAdjacent := mc.m.bestRun(k, false, ask.Categories, companions)
	first := int(h.seats[0].index)
	cost := float32(math.Inf(1))
	if first+(k-1)/2 < len(mc.m.specs) {
		cost = mc.m.specs[first+(k-1)/2].Distance
	}
	switch {
	case h.rung <= RungOrphan && !mc.adjacent(h.seats):
		t.Fatalf("rung %d requires adjacent seats, got %v", h.rung, h.seats)
	case ask.Orphans != OrphansAllow && isLegal && (h.rung != RungTogether || cost != legal):
		t.Fatalf("got rung %d at distance %v, want the orphan-free run at %v", h.rung, cost, legal)
	case ask.Orphans == OrphansAllow && isAdjacent && cost != adjacent,
		ask.Orphans == OrphansAvoid && !isLegal && isAdjacent && (cost != adjacent || h.rung != RungOrphan):
		t.Fatalf("got rung %d at distance %v, want the run at %v", h.rung, cost, adjacent)
	case h.rung > RungOrphan && ask.Together == TogetherRequired:
		t.Fatalf("rung %d for a party that must sit together", h.rung)
	case h.rung == RungScattered && ask.Together != TogetherAny:
		t.Fatal("a party was scattered without TogetherAny")
	case ask.Orphans == OrphansNever && mc.m.leavesOrphan(taken, false) && mc.m.leavesOrphan(taken, true):
		t.Fatalf("selection %v leaves an orphan", h.seats)
	case (h.rung == RungTwoRows || h.rung == RungNear) && mc.hasLoneSeat(taken):
		t.Fatalf("selection has an isolated seat: %v", h.seats)
	}
}

// needsCompanions reports whether the search had to fall back to companion seats.
func (mc *machine) needsCompanions(ask *Ask, rung int8) bool {
	k := int(ask.Quantity)
	_, legal := mc.m.bestRun(k, true, ask.Categories, false)
	_, adjacent := mc.m.bestRun(k, false, ask.Categories, false)
	return ask.Together == TogetherAny && rung <= RungOrphan && !legal && (!adjacent || ask.Orphans == OrphansNever)
}

func (mc *machine) adjacent(seats []heldSeat) bool {
	for i := 1; i < len(seats); i++ {
		if seats[i].index != seats[i-1].index+1 || mc.m.specs[seats[i].index].Block != mc.m.specs[seats[0].index].Block {
			return false
		}
	}
	return true
}

// hasLoneSeat reports whether any seat in taken has no neighbour in taken.
func (mc *machine) hasLoneSeat(taken map[int]bool) bool {
	for i := range taken {
		block := mc.m.specs[i].Block
		isNeighbour := func(j int) bool { return taken[j] && mc.m.specs[j].Block == block }
		if !isNeighbour(i-1) && !isNeighbour(i+1) {
			return true
		}
	}
	return false
}

func (mc *machine) checkRejection(t *rapid.T, ask *Ask, effect Effect) {
	k := int(ask.Quantity)
	companions := ask.Together == TogetherAny
	n := mc.m.selectableCount(ask.Categories, companions)
	_, adjacent := mc.m.bestRun(k, false, ask.Categories, companions)
	_, legal := mc.m.bestRun(k, true, ask.Categories, companions)
	c := mc.m.counts()
	code := effect.Answer.Code
	if effect.Op != nil {
		code = effect.Op.Refused
	}
	ok := false
	switch code {
	case CodeSoldOut:
		ok = effect.Op != nil && c.Sold == c.Capacity
	case CodeAllHeld:
		ok = n < k && c.Sold < c.Capacity
	case CodeWouldOrphan:
		ok = ask.Orphans == OrphansNever && adjacent && !legal
	case CodeNotTogether:
		ok = n >= k && !adjacent && (ask.Together != TogetherAny || ask.Orphans == OrphansNever) &&
			int(effect.Answer.LargestRun) < k
	default:
	}
	if !ok {
		t.Fatalf("unjustified code %d for %+v: %d selectable, adjacent run %v, orphan-free run %v, counts %+v",
			code, ask, n, adjacent, legal, c)
	}
}

func (mc *machine) checkAccessible(t *rapid.T, cmd *Command, effect Effect) {
	free := 0
	for i, s := range mc.m.specs {
		if mc.m.free(i) && s.Flags&SeatAccessible != 0 && (cmd.Ask.Categories == 0 || cmd.Ask.Categories>>s.Category&1 != 0) {
			free++
		}
	}
	if effect.Op == nil || effect.Op.Kind == KindNote {
		if effect.Answer.Code == CodeNotTogether && free < int(cmd.Ask.Accessible) {
			t.Fatal("too few accessible seats are free, but the code is CodeNotTogether")
		}
		return
	}
	got := 0
	for _, m := range effect.Op.Moves {
		s := mc.m.specs[m.Seat.Index()]
		if s.Flags&SeatAccessible != 0 {
			got++
		}
		if !mc.m.free(int(m.Seat.Index())) || cmd.Ask.Categories != 0 && cmd.Ask.Categories>>s.Category&1 == 0 &&
			s.Flags&SeatCompanion == 0 {
			t.Fatalf("seat %d is taken or ineligible", m.Seat)
		}
	}
	if got != int(cmd.Ask.Accessible) {
		t.Fatalf("got %d accessible seats, want %d", got, cmd.Ask.Accessible)
	}
	mc.seen["accessible"]++
}
