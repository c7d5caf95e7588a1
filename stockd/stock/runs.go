package stock

import "math/bits"

// runsOf returns the start positions of all runs of k set bits: bit i of the result is set if bits i to i+k-1 of w are.
// It takes log2(k) steps.
func runsOf(w uint64, k int) uint64 {
	if k > 64 {
		return 0
	}
	for done := 1; done < k; {
		step := min(done, k-done)
		w &= w >> step
		done += step
	}
	return w
}

// orphanFreeStarts returns those of the given start positions at which k adjacent seats leave no orphan (an isolated
// free seat) on either side. The around parameter is the bitmap of free seats that could become orphans. Existing
// orphans need no special case, because they cannot be adjacent to the chosen seats.
func orphanFreeStarts(starts, around uint64, k int) uint64 {
	left := around << 1 &^ (around << 2)
	right := around >> k &^ (around >> (k + 1))
	return starts &^ left &^ right
}

// singlesOf returns the set bits of w that have no set neighbour.
func singlesOf(w uint64) uint64 { return w &^ (w << 1) &^ (w >> 1) }

// longestOf returns the length of the longest run of set bits in w.
func longestOf(w uint64) int {
	n := 0
	for ; w != 0; n++ {
		w &= w >> 1
	}
	return n
}

// runMask returns a mask of k consecutive bits beginning at start.
func runMask(start, k int) uint64 { return ^uint64(0) >> (64 - k) << start }

// shifted returns w shifted left by shift, or right if shift is negative.
func shifted(w uint64, shift int8) uint64 {
	if shift >= 0 {
		return w << shift
	}
	return w >> -shift
}

// lowest returns the position of the lowest set bit.
func lowest(w uint64) int { return bits.TrailingZeros64(w) }
