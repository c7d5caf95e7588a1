package draw

import (
	"iter"
	"sort"
)

// Sealed is the final set of a draw's participants, sorted by visitor ID, with the Merkle tree that commits to it. It
// is immutable, and uses 16.3 bytes per participant.
type Sealed struct {
	list List
	tree *tree
	root Hash
}

// Seal freezes the list of a draw's participants. It sorts, deduplicates and hashes their IDs, in about 0.4 s per
// million on one core. It takes over the list's memory and leaves l empty, so store the list first.
func Seal(l *List) *Sealed {
	s := &Sealed{list: *l}
	*l = List{}
	s.list.sortSet()
	s.tree = newTree(&s.list)
	s.root = Hash(s.tree.root())
	return s
}

// Root returns the Merkle root R of the sorted set.
func (s *Sealed) Root() Hash { return s.root }

// N returns the number of tids.
func (s *Sealed) N() int64 { return s.list.n }

// Has reports whether the tid is on the list.
func (s *Sealed) Has(tid Tid) bool {
	_, ok := s.Index(tid)
	return ok
}

// Index returns the zero-based index of tid in the sorted list, and reports whether it is present.
func (s *Sealed) Index(tid Tid) (int64, bool) {
	k := keyOf(&tid)
	i := int64(sort.Search(int(s.list.n), func(i int) bool { return keyOf(s.list.at(int64(i))).compare(k) >= 0 }))
	if i == s.list.n || *s.list.at(i) != tid {
		return 0, false
	}
	return i, true
}

// Tids returns the tids in sorted order.
func (s *Sealed) Tids() iter.Seq[Tid] {
	return func(yield func(Tid) bool) {
		for i := range s.list.n {
			if !yield(*s.list.at(i)) {
				return
			}
		}
	}
}
