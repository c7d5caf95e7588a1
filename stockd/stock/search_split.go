package stock

import (
	"math"
	"math/bits"
)

const (
	splitMin    = 4   // smallest party that can be split into groups of at least two
	anchorsFit  = 16  // maximum number of successful placements that pickNear compares
	anchorsSeen = 256 // maximum number of blocks that pickNear tries
)

// pickTwoRows selects seats for the larger half of the party in one row and for the rest directly behind. It reports
// whether it succeeded.
func (s *Segment) pickTwoRows(k int, legal bool, f filter) bool {
	front, rear := (k+1)/2, k/2
	best, bestRear := run{cost: float32(math.Inf(1))}, run{}
	set, _ := s.index.set(front, legal)
	for i := range set {
		for w := s.candidateBlocks(set, i, f); w != 0; w &= w - 1 {
			b := i<<6 | bits.TrailingZeros64(w)
			blk := &s.layout.blocks[b]
			if blk.min >= best.cost {
				break
			}
			if blk.behind == noBlock {
				continue
			}
			starts := s.runStarts(b, front, legal, f)
			behind := shifted(s.runStarts(int(blk.behind), rear, legal, f), blk.shift)
			level := starts & behind
			starts &= behind | behind>>(front-rear)
			if starts == 0 {
				continue
			}
			if r := s.nearestStart(b, front, starts); r.cost < best.cost {
				best = r
				bestRear = run{block: int(blk.behind), start: r.start - int(blk.shift)}
				if level>>r.start&1 == 0 {
					bestRear.start++
				}
			}
		}
	}
	if math.IsInf(float64(best.cost), 1) {
		return false
	}
	s.picked = s.picked[:0]
	s.pickRun(best.block, best.start, front)
	s.pickRun(bestRear.block, bestRear.start, rear)
	return true
}

// pickNear splits the party into groups of at least two in neighbouring blocks and selects the most compact placement
// it finds. The search is bounded, so it can miss a valid placement.
func (s *Segment) pickNear(k int, f filter) bool {
	var best []int32
	bestSpread, fit, seen := math.MaxInt, 0, 0
	set, _ := s.index.set(2, false)
	for i := range set {
		for w := s.candidateBlocks(set, i, f); w != 0 && fit < anchorsFit && seen < anchorsSeen; w &= w - 1 {
			seen++
			if spread, ok := s.pickAround(i<<6|bits.TrailingZeros64(w), k, f); ok {
				fit++
				if spread < bestSpread {
					bestSpread, best = spread, append(best[:0], s.picked...)
				}
			}
		}
	}
	s.picked = append(s.picked[:0], best...)
	return best != nil
}

// pickAround selects k seats from the anchor block and its neighbours. The spread result grows with the distance of the
// blocks that it used.
func (s *Segment) pickAround(anchor, k int, f filter) (spread int, ok bool) {
	s.picked = s.picked[:0]
	rest := s.pickPieces(anchor, k, f)
	if rest == k {
		return 0, false
	}
	for rank, b := range s.layout.nearest(anchor) {
		if rest == 0 {
			break
		}
		left := s.pickPieces(int(b), rest, f)
		spread += (rank + 1) * (rest - left)
		rest = left
	}
	return spread, rest == 0
}

// pickPieces seats as many of the remaining guests as possible in block b, in groups of at least two adjacent seats. It
// never leaves exactly one guest unseated, and returns the number still unseated.
func (s *Segment) pickPieces(b, rest int, f filter) int {
	for open := s.openSeats(b, f); rest > 0; {
		k := min(longestOf(open), rest)
		if rest-k == 1 {
			k--
		}
		if k < 2 {
			break
		}
		r := s.nearestStart(b, k, runsOf(open, k))
		s.pickRun(b, r.start, k)
		open &^= runMask(r.start, k)
		rest -= k
	}
	return rest
}

// pickScattered selects the k matching seats nearest to the focal point, adjacent or not, and reports whether it found
// enough.
func (s *Segment) pickScattered(k int, f filter) bool {
	s.picked = s.picked[:0]
	set, _ := s.index.set(1, false)
	for i := range set {
		for w := s.candidateBlocks(set, i, f); w != 0; w &= w - 1 {
			b := i<<6 | bits.TrailingZeros64(w)
			blk := &s.layout.blocks[b]
			if len(s.picked) == k && blk.min >= s.layout.dist[s.picked[k-1]] {
				return true
			}
			for open := s.openSeats(b, f); open != 0; open &= open - 1 {
				s.keepNearest(blk.first+int32(bits.TrailingZeros64(open)), k)
			}
		}
	}
	return len(s.picked) == k
}

// keepNearest inserts a seat into s.picked, keeping only the k nearest seats, sorted by distance.
func (s *Segment) keepNearest(index int32, k int) {
	dist := s.layout.dist
	at := len(s.picked)
	if at < k {
		s.picked = append(s.picked, 0)
	} else if at--; dist[index] >= dist[s.picked[at]] {
		return
	}
	for ; at > 0 && dist[s.picked[at-1]] > dist[index]; at-- {
		s.picked[at] = s.picked[at-1]
	}
	s.picked[at] = index
}
