package stock

import "math"

// indexedRun is the longest run length that is indexed. Searches for longer runs use this length as a prefilter.
const indexedRun = 8

// index speeds up the best-available search. For each run length it records which blocks have a free run, which have
// one that leaves no orphan, and the distance of the best such run. Accessible and companion seats are excluded.
//
// In a mixed block, orphans depend on the buyer's allocations. The index treats all its runs as orphan-free, and the
// search rechecks them.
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

// set returns the blocks that may contain a run of k seats, and a lower bound on the run's distance for each block. If
// legal is set, only orphan-free runs are needed.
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
