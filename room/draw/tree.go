package draw

import (
	"crypto/sha256"

	"golang.org/x/mod/sumdb/tlog"
)

// To save memory, the Merkle tree caches only the hashes of subtrees with at least 256 leaves, and proofs recompute the
// lower levels. Over all cached levels, that takes 64 bytes per 256 leaves, or a quarter of a byte per participant.
const (
	cachedLevel  = 8
	cachedLeaves = 1 << cachedLevel
)

// tree is the Merkle tree over a draw's sorted participants, for inclusion proofs. levels[i] has the hashes of the
// complete subtrees of 2^(8+i) leaves.
type tree struct {
	leaves *List
	levels [][]tlog.Hash
}

// leafHash is tlog.RecordHash of a tid, without its allocations.
func leafHash(tid *Tid) tlog.Hash {
	var b [1 + tidSize]byte
	copy(b[1:], tid[:])
	return sha256.Sum256(b[:])
}

func newTree(leaves *List) *tree {
	t := &tree{leaves: leaves}
	level := make([]tlog.Hash, leaves.n>>cachedLevel)
	for i := range level {
		level[i] = t.subtree(cachedLevel, int64(i))
	}
	for len(level) > 0 {
		t.levels = append(t.levels, level)
		above := make([]tlog.Hash, len(level)/2)
		for i := range above {
			above[i] = tlog.NodeHash(level[2*i], level[2*i+1])
		}
		level = above
	}
	return t
}

// subtree hashes the n-th complete subtree of 2^level leaves.
func (t *tree) subtree(level int, n int64) tlog.Hash {
	var hashes [cachedLeaves]tlog.Hash
	width := 1 << level
	for i := range width {
		hashes[i] = leafHash(t.leaves.at(n<<level + int64(i)))
	}
	for ; width > 1; width /= 2 {
		for i := range width / 2 {
			hashes[i] = tlog.NodeHash(hashes[2*i], hashes[2*i+1])
		}
	}
	return hashes[0]
}

func (t *tree) ReadHashes(indexes []int64) ([]tlog.Hash, error) {
	out := make([]tlog.Hash, len(indexes))
	for i, index := range indexes {
		level, n := tlog.SplitStoredHashIndex(index)
		if level >= cachedLevel {
			out[i] = t.levels[level-cachedLevel][n]
			continue
		}
		out[i] = t.subtree(level, n)
	}
	return out, nil
}

func (t *tree) root() tlog.Hash {
	return must(tlog.TreeHash(t.leaves.n, t))
}

// proof returns the inclusion path of the i-th leaf, from the leaf upward.
func (t *tree) proof(i int64) []tlog.Hash {
	return must(tlog.ProveRecord(t.leaves.n, i, t))
}

// must panics on an error. tree.ReadHashes never fails, so an error means that the caller passed an invalid index.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
