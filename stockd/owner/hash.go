package owner

import (
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"

	"ticketrush/stockd/stock"
)

// loadBound is the maximum ratio of one node's partition count to the mean.
const loadBound = 1.10

// Propose returns the member that should own each partition, or nil if there are no members. It uses rendezvous hashing
// with bounded load: each partition goes to its highest-scoring member that is below loadBound times the mean. The
// order of members does not affect the result.
func Propose(members []string) []string {
	members = slices.Clone(members)
	slices.Sort(members)
	members = slices.Compact(members)
	if len(members) == 0 {
		return nil
	}
	limit := int(math.Ceil(loadBound * stock.Partitions / float64(len(members))))
	load := make([]int, len(members))
	names := make([]uint64, len(members))
	for i, m := range members {
		names[i] = xxhash.Sum64String(m)
	}
	table := make([]string, stock.Partitions)
	for p := range table {
		best := -1
		var bestScore uint64
		for i, name := range names {
			if load[i] >= limit {
				continue
			}
			if s := score(name, uint64(p)); best < 0 || s > bestScore {
				best, bestScore = i, s
			}
		}
		load[best]++
		table[p] = members[best]
	}
	return table
}

// Best selects a member for key by rendezvous hashing. It is for tasks that need one node but no fenced ownership, such
// as aggregating an event's counts.
func Best(members []string, key uint64) string {
	var best string
	var bestScore uint64
	for _, m := range members {
		if s := score(xxhash.Sum64String(m), key); best == "" || s > bestScore || s == bestScore && m < best {
			best, bestScore = m, s
		}
	}
	return best
}

// score returns the rendezvous weight of a member's name hash for key. It mixes the two with the MurmurHash3 finalizer.
func score(name, key uint64) uint64 {
	x := name ^ key*0x9e3779b97f4a7c15
	x = (x ^ x>>33) * 0xff51afd7ed558ccd
	x = (x ^ x>>33) * 0xc4ceb9fe1a85ec53
	return x ^ x>>33
}
