// Package merkle maintains the right edge of an RFC 6962 Merkle tree, which is enough to append leaves and compute the
// root. It hashes as golang.org/x/mod/sumdb/tlog does.
package merkle

import (
	"fmt"
	"math/bits"
	"slices"

	"golang.org/x/mod/sumdb/tlog"
)

// Edge is the right edge of a Merkle tree with Size leaves, which suffices to append leaves and compute the root. It
// holds the root hashes of the complete subtrees, largest first. There is one for each set bit of Size, so at most 63.
// The zero value is the empty tree.
type Edge struct {
	Size   int64       `json:"size"`
	Hashes []tlog.Hash `json:"hashes"`
}

// Append adds a leaf, given the tlog.RecordHash of its data.
func (e *Edge) Append(leaf tlog.Hash) {
	for size := e.Size; size&1 == 1; size >>= 1 {
		last := len(e.Hashes) - 1
		leaf = tlog.NodeHash(e.Hashes[last], leaf)
		e.Hashes = e.Hashes[:last]
	}
	e.Hashes = append(e.Hashes, leaf)
	e.Size++
}

// Root returns the root hash.
func (e *Edge) Root() tlog.Hash {
	if len(e.Hashes) == 0 {
		root, _ := tlog.TreeHash(0, nil) // an empty tree reads no hashes, so this cannot fail
		return root
	}
	root := e.Hashes[len(e.Hashes)-1]
	for _, left := range slices.Backward(e.Hashes[:len(e.Hashes)-1]) {
		root = tlog.NodeHash(left, root)
	}
	return root
}

// Clone returns a deep copy of e.
func (e *Edge) Clone() Edge { return Edge{e.Size, slices.Clone(e.Hashes)} }

// Validate returns an error if Size is negative or does not match the number of hashes.
func (e *Edge) Validate() error {
	if e.Size < 0 {
		return fmt.Errorf("negative tree size %d", e.Size)
	}
	if want := bits.OnesCount64(uint64(e.Size)); len(e.Hashes) != want {
		return fmt.Errorf("%d hashes where a tree of %d leaves has %d", len(e.Hashes), e.Size, want)
	}
	return nil
}
