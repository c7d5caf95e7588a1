package stock

import (
	"math/bits"
	"slices"
)

// farGap is the base distance score that Segment.gap gives to seats in neither the same nor neighbouring blocks, so
// that they rank behind all nearby seats.
const farGap = 1 << 20

// gap scores how far apart seats a and b are; lower is closer. Within a block, the score is their distance in seats.
// For neighbouring blocks, it grows with the position of b's block among the nearest blocks of a's. Otherwise it is
// farGap plus the difference between their distances to the venue's focal point.
func (s *Segment) gap(a, b int32) int {
	blockA, _ := s.layout.bit(a)
	blockB, _ := s.layout.bit(b)
	if blockA == blockB {
		return int(max(a-b, b-a))
	}
	for rank, n := range s.layout.nearest(blockA) {
		if int(n) == blockB {
			return (rank + 1) * 2 * BlockSeatsMax
		}
	}
	d := s.layout.dist[a] - s.layout.dist[b]
	return farGap + int(max(d, -d))
}

// pickEquivalent selects a replacement for the wanted seats: as many seats, in the same categories, as close as
// possible. It returns the Rung constant that describes the seating, or 0 on failure.
func (s *Segment) pickEquivalent(wanted []SeatAsk, ask *Ask) int8 {
	var cats uint64
	accessible := int32(0)
	for _, w := range wanted {
		b, bit := s.layout.bit(w.Seat.Index())
		cats |= 1 << s.layout.cat[w.Seat.Index()]
		accessible += int32(s.layout.blocks[b].accessible >> bit & 1)
	}
	if bits.OnesCount64(cats) > 1 || accessible > 0 {
		return s.replaceEach(wanted)
	}
	f := filter{cats: cats}
	k := len(wanted)
	if s.pickRunNear(wanted[0].Seat.Index(), k, f, ask.Orphans) {
		if s.leavesSingle(s.picked, f) {
			return RungOrphan
		}
		return RungTogether
	}
	return s.choose(k, ask, f)
}

// pickRunNear selects a run of k seats in the given seat's block or a neighbouring one, and reports whether it found
// one.
func (s *Segment) pickRunNear(index int32, k int, f filter, orphans Orphans) bool {
	s.picked = s.picked[:0]
	home, bit := s.layout.bit(index)
	for _, legal := range []bool{true, false} {
		if legal && orphans == OrphansAllow || !legal && orphans == OrphansNever {
			continue
		}
		if starts := s.runStarts(home, k, legal, f); starts != 0 {
			s.pickRun(home, closestBit(starts, int(bit)), k)
			return true
		}
		for _, b := range s.layout.nearest(home) {
			if starts := s.runStarts(int(b), k, legal, f); starts != 0 {
				s.pickRun(int(b), s.nearestStart(int(b), k, starts).start, k)
				return true
			}
		}
	}
	return false
}

// closestBit returns the position of the set bit nearest to at, preferring the lower one on a tie.
func closestBit(w uint64, at int) int {
	best := lowest(w)
	for ; w != 0; w &= w - 1 {
		if b := lowest(w); max(b-at, at-b) < max(best-at, at-best) {
			best = b
		}
	}
	return best
}

// replaceEach keeps the wanted seats that are free and replaces each taken seat with the nearest equivalent one. It
// returns the Rung constant that describes the seating, or 0 on failure.
func (s *Segment) replaceEach(wanted []SeatAsk) int8 {
	s.picked = s.picked[:0]
	for _, w := range wanted {
		if s.offers(w.Seat.Index()) {
			s.picked = append(s.picked, w.Seat.Index())
		}
	}
	for _, w := range wanted {
		index := w.Seat.Index()
		if s.offers(index) {
			continue
		}
		like := s.nearestLike(index)
		if like < 0 {
			s.picked = s.picked[:0]
			return 0
		}
		s.picked = append(s.picked, like)
	}
	if s.contiguous(s.picked) {
		return RungTogether
	}
	return RungScattered
}

// nearestLike returns the nearest free, unpicked seat with the same category and accessibility as the given one, or -1.
func (s *Segment) nearestLike(index int32) int32 {
	like, gap := int32(-1), 0
	home, bit := s.layout.bit(index)
	cat, accessible := s.layout.cat[index], s.layout.blocks[home].accessible>>bit&1
	for b := range s.free {
		blk := &s.layout.blocks[b]
		for w := s.offered(b); w != 0; w &= w - 1 {
			at := lowest(w)
			i := blk.first + int32(at)
			if s.layout.cat[i] != cat || blk.accessible>>at&1 != accessible || slices.Contains(s.picked, i) {
				continue
			}
			if g := s.gap(index, i); like < 0 || g < gap {
				like, gap = i, g
			}
		}
	}
	return like
}

// contiguous reports whether seats form a single run in one block.
func (s *Segment) contiguous(seats []int32) bool {
	low, high := slices.Min(seats), slices.Max(seats)
	return int(high-low) == len(seats)-1 && s.layout.blockOf[low] == s.layout.blockOf[high]
}
