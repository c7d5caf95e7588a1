package draw

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"hash"
	"sync"
)

// Class is the priority class of lobby visitors, which orders them relative to visitors who joined in other ways. It
// occupies the top 3 bits of every drawn rank, starting at bit ClassShift.
const (
	Class      = 1
	ClassShift = 61
)

// belowLobby is the highest rank below all drawn ranks.
const belowLobby = Class<<ClassShift - 1

// rankHasher is an HMAC with reusable buffers, so that computing a rank does not allocate.
type rankHasher struct {
	hash hash.Hash
	tid  Tid
	sum  [sha256.Size]byte
}

func newRankHasher(seed Hash) *rankHasher {
	return &rankHasher{hash: hmac.New(sha256.New, seed[:])}
}

func (k *rankHasher) rank(tid *Tid) uint64 {
	k.tid = *tid
	k.hash.Reset()
	k.hash.Write(k.tid[:])
	return Class<<ClassShift | binary.BigEndian.Uint64(k.hash.Sum(k.sum[:0]))>>(64-ClassShift)
}

// Ranker computes drawn ranks from the seed alone, so an edge does not need the list. It is safe for concurrent use.
type Ranker struct {
	seed Hash
	pool sync.Pool
}

// NewRanker returns a Ranker for the draw with the given seed.
func NewRanker(seed Hash) *Ranker { return &Ranker{seed: seed} }

// Rank returns the drawn rank of tid. It does not check that tid is on the list.
func (r *Ranker) Rank(tid Tid) uint64 {
	k, ok := r.pool.Get().(*rankHasher)
	if !ok {
		k = newRankHasher(r.seed)
	}
	rank := k.rank(&tid)
	r.pool.Put(k)
	return rank
}

// Rank is shorthand for NewRanker(seed).Rank(tid).
func Rank(seed Hash, tid Tid) uint64 { return newRankHasher(seed).rank(&tid) }
