package stock

import "math"

// indexedRun is the longest run length that is indexed. Searches for longer runs use this length as a prefilter.
const indexedRun = 8

// index speeds up the best-available search. A run is a sequence of adjacent free seats. For each run length, the index
// records which blocks have such a run, which have one that leaves no orphan (an isolated free seat), and the distance
// of the nearest orphan-free run. Accessible and companion seats are excluded.
//
// In a block that spans several allocations, orphans depend on the buyer's allocations. The index treats all runs of
// such a block as orphan-free, and the search rechecks them.
type index struct {
	has, legal [indexedRun][]uint64 // block sets by run length - 1: any run; an orphan-free run
	// bound[k][b] is the distance of the nearest orphan-free run of length k in block b, or +Inf if there is none.
	// bound[0][b] is the distance of the nearest free seat, a lower bound for all runs.
	bound [indexedRun + 1][]float32
}

func newIndex(blocks int) index {
	words := (blocks + 63) / 64
	sets := make([]uint64, 2*indexedRun*words)
	bounds := make([]float32, (indexedRun+1)*blocks)
	var x index
	for k := 0; k <= indexedRun; k++ {
		x.bound[k], bounds = bounds[:blocks:blocks], bounds[blocks:]
		if k > 0 {
			x.has[k-1], sets = sets[:words:words], sets[words:]
			x.legal[k-1], sets = sets[:words:words], sets[words:]
		}
	}
	return x
}

// updateIndex recomputes the entries of x for block b.
func (s *Segment) updateIndex(x *index, b int) {
	free := s.free[b] &^ s.layout.blocks[b].special
	x.bound[0][b] = s.nearestStart(b, 1, free).cost
	word, bit := b>>6, uint64(1)<<(b&63)
	starts, around := free, free
	if s.mixed(b) {
		around = 0
	}
	for k := 1; k <= indexedRun; k++ {
		if starts &= free >> (k - 1); starts != 0 {
			x.has[k-1][word] |= bit
		} else {
			x.has[k-1][word] &^= bit
		}
		if legal := orphanFreeStarts(starts, around, k); legal != 0 {
			x.legal[k-1][word] |= bit
			x.bound[k][b] = s.nearestStart(b, k, legal).cost
		} else {
			x.legal[k-1][word] &^= bit
			x.bound[k][b] = float32(math.Inf(1))
		}
	}
}

// set returns the blocks that may contain k adjacent free seats, and for each block a lower bound on their distance to
// the focal point. If the legal parameter is true, only seats that leave no orphan (an isolated free seat) qualify.
func (x *index) set(k int, legal bool) ([]uint64, []float32) {
	switch {
	case k > indexedRun:
		return x.has[indexedRun-1], x.bound[0]
	case legal:
		return x.legal[k-1], x.bound[k]
	default:
		return x.has[k-1], x.bound[0]
	}
}
