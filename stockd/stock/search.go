package stock

import (
	"math"
	"math/bits"
)

// The best-available search tries these strategies (rungs) in order, and reports the successful one in Answer.Rung.
const (
	RungTogether  int8 = 1 + iota // adjacent, leaving no orphan
	RungOrphan                    // adjacent, leaving an orphan
	RungTwoRows                   // two rows, one behind the other
	RungNear                      // nearby groups of at least two
	RungScattered                 // anywhere in the segment; only for TogetherAny
)

// filter restricts the free seats that a search may select.
type filter struct {
	cats       uint64 // mask of categories; 0 means any
	companions bool   // include companion seats, which bypasses the index
}

// run locates a sequence of adjacent seats in a block.
type run struct {
	block, start int
	cost         float32 // distance from its middle seat to the focal point
}

// openSeats returns the bitmap of the free seats in block b that match f.
func (s *Segment) openSeats(b int, f filter) uint64 {
	return s.inCategories(b, s.generalSeats(b, f), f)
}

// inCategories returns the seats in w, a bitmap for block b, whose category matches f.
func (s *Segment) inCategories(b int, w uint64, f filter) uint64 {
	if f.cats != 0 && s.layout.blocks[b].cats&^f.cats != 0 {
		w &= s.layout.categoryMask(b, f.cats)
	}
	return w
}

// generalSeats returns the bitmap of the seats in block b that count for the rule against orphans (isolated free
// seats). These are the free seats that the search may select, in any category. Accessible seats never count, and
// companion seats count only if f includes them.
func (s *Segment) generalSeats(b int, f filter) uint64 {
	blk := &s.layout.blocks[b]
	if f.companions {
		return s.offered(b) &^ blk.accessible
	}
	return s.offered(b) &^ blk.special
}

// candidateBlocks returns 64 bits of the bitset of blocks that the seat search must visit: word i of set, restricted to
// the searched allocations and f's categories. If f includes companion seats, which the search index omits, it ignores
// set and starts from all blocks.
func (s *Segment) candidateBlocks(set []uint64, i int, f filter) uint64 {
	w := set[i]
	if f.companions {
		w = ^uint64(0)
		if rest := len(s.free) - i*64; rest < 64 {
			w = 1<<rest - 1
		}
	}
	if w &= s.eligibleBlocks(i); w != 0 && f.cats != 0 {
		w &= s.layout.categoryWord(i, f.cats)
	}
	return w
}

// runStarts returns a bitmap of the positions in block b at which k adjacent free seats match f. If the legal parameter
// is true, it omits positions that leave an orphan (an isolated free seat).
func (s *Segment) runStarts(b, k int, legal bool, f filter) uint64 {
	around := s.generalSeats(b, f)
	if bits.OnesCount64(around) < k {
		return 0
	}
	starts := runsOf(s.inCategories(b, around, f), k)
	if legal && starts != 0 {
		starts = orphanFreeStarts(starts, around, k)
	}
	return starts
}

// nearestStart returns the run of k seats, among starts, whose middle seat is nearest to the focal point. The cost is
// +Inf if starts is empty.
func (s *Segment) nearestStart(b, k int, starts uint64) run {
	if starts == 0 {
		return run{block: b, cost: float32(math.Inf(1))}
	}
	blk := &s.layout.blocks[b]
	half := (k - 1) / 2
	middle := s.layout.dist[blk.first+int32(half):]
	if blk.nearest < 0 {
		best := run{block: b, cost: float32(math.Inf(1))}
		for ; starts != 0; starts &= starts - 1 {
			at := bits.TrailingZeros64(starts)
			if cost := middle[at]; cost < best.cost {
				best.cost, best.start = cost, at
			}
		}
		return best
	}
	// Distances are unimodal, so only the closest start on each side of the minimum can win.
	below := starts & (1<<max(int(blk.nearest)-half+1, 0) - 1)
	above := starts &^ below
	if below == 0 {
		at := bits.TrailingZeros64(above)
		return run{b, at, middle[at]}
	}
	at := bits.Len64(below) - 1
	if above != 0 {
		if after := bits.TrailingZeros64(above); middle[after] < middle[at] {
			at = after
		}
	}
	return run{b, at, middle[at]}
}

// bestRun returns the run of k seats nearest to the focal point; the first one wins a tie. Blocks are sorted by
// distance, so the search can stop early, and the index's lower bounds prune most blocks before that.
func (s *Segment) bestRun(k int, legal bool, f filter) (run, bool) {
	best := run{cost: float32(math.Inf(1))}
	found := false
	set, bound := s.index.set(k, legal)
	exact := legal && k <= indexedRun && f == filter{}
	for i := range set {
		w := s.candidateBlocks(set, i, f)
		if w == 0 {
			continue
		}
		if s.layout.blocks[i<<6].min >= best.cost {
			break
		}
		for ; w != 0; w &= w - 1 {
			b := i<<6 | bits.TrailingZeros64(w)
			switch {
			case bound[b] >= best.cost && !f.companions:
			case exact && !s.mixed(b):
				best, found = run{block: b, cost: bound[b]}, true
			default:
				if r := s.nearestStart(b, k, s.runStarts(b, k, legal, f)); r.cost < best.cost {
					best, found = r, true
				}
			}
		}
	}
	if exact && found {
		best = s.nearestStart(best.block, k, s.runStarts(best.block, k, true, f))
	}
	return best, found
}

// pickRun appends the k seats from position start of block b to s.picked.
func (s *Segment) pickRun(b, start, k int) {
	first := s.layout.blocks[b].first + int32(start)
	for i := range int32(k) {
		s.picked = append(s.picked, first+i)
	}
}

// choose tries each best-available strategy in order and stores the selected seats in s.picked. It returns the Rung
// constant of the strategy that succeeded, or 0 if none did.
func (s *Segment) choose(k int, ask *Ask, f filter) int8 {
	s.picked = s.picked[:0]
	if ask.Orphans != OrphansAllow {
		if r, ok := s.bestRun(k, true, f); ok {
			s.pickRun(r.block, r.start, k)
			return RungTogether
		}
	}
	if ask.Orphans != OrphansNever {
		if r, ok := s.bestRun(k, false, f); ok {
			s.pickRun(r.block, r.start, k)
			if orphanFreeStarts(1<<r.start, s.generalSeats(r.block, f), k) != 0 {
				return RungTogether
			}
			return RungOrphan
		}
	}
	if ask.Together == TogetherRequired {
		return 0
	}
	if k >= splitMin {
		if s.pickTwoRows(k, true, f) || ask.Orphans != OrphansNever && s.pickTwoRows(k, false, f) {
			return RungTwoRows
		}
		if s.pickNear(k, f) && s.meetsOrphanRule(ask, f) {
			return RungNear
		}
	}
	if ask.Together == TogetherAny && s.pickScattered(k, f) && s.meetsOrphanRule(ask, f) {
		return RungScattered
	}
	s.picked = s.picked[:0]
	return 0
}

// ShortestRun returns the minimum number of adjacent free seats that a segment needs to satisfy a best-available
// request, or 0 if adjacency is not required.
func (a *Ask) ShortestRun() int32 {
	switch {
	case a.Together == TogetherAny || a.Accessible > 0 || a.Quantity < 2:
		return 0
	case a.Together == TogetherPreferred && a.Quantity >= splitMin:
		return 2
	}
	return a.Quantity
}

// meetsOrphanRule reports whether s.picked satisfies ask.Orphans.
func (s *Segment) meetsOrphanRule(ask *Ask, f filter) bool {
	return ask.Orphans != OrphansNever || !s.leavesSingle(s.picked, f)
}

// leavesSingle reports whether taking the given seats would create a new orphan (an isolated free seat).
func (s *Segment) leavesSingle(seats []int32, f filter) bool {
	for _, index := range seats {
		b, _ := s.layout.bit(index)
		before := s.generalSeats(b, f)
		after := before
		for _, other := range seats {
			if c, bit := s.layout.bit(other); c == b {
				after &^= 1 << bit
			}
		}
		if singlesOf(after)&^singlesOf(before) != 0 {
			return true
		}
	}
	return false
}

// openCount returns the number of free seats that match f.
func (s *Segment) openCount(f filter) int {
	n := 0
	for b := range s.free {
		n += bits.OnesCount64(s.openSeats(b, f))
	}
	return n
}

// largestRun returns the length of the longest run of free seats that match f.
func (s *Segment) largestRun(f filter) int32 {
	n := 0
	for b := range s.free {
		n = max(n, longestOf(s.openSeats(b, f)))
	}
	return int32(n)
}
