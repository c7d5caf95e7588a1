package draw

import (
	"cmp"
	"slices"
	"sort"
)

// Drawn is a completed draw: the rank of every participant. It is immutable, and uses 8 bytes per participant in
// addition to the embedded Sealed list.
type Drawn struct {
	*Sealed
	terms Terms
	seed  Hash
	rank  func(*Tid) uint64
	ranks []uint64         // ascending: the rank of ordinal i+1
	ties  map[uint64][]Tid // sorted tids of each tied rank; almost always empty
}

// Draw ranks every participant, in about 0.3 s per million on one core. Store the secret and beacon first, because the
// result reveals them. Draw returns an error if the room name or beacon is invalid.
func (s *Sealed) Draw(room string, edition uint16, secret Secret, beacon Beacon) (*Drawn, error) {
	t := Terms{
		Room: room, Edition: edition, Rule: Rule, Commitment: secret.Commitment(), Secret: secret,
		Root: s.root, N: s.N(), Beacon: beacon,
	}
	if err := cmp.Or(t.checkFormat(), t.checkBeacon()); err != nil {
		return nil, err
	}
	seed := t.DeriveSeed()
	d := &Drawn{Sealed: s, terms: t, seed: seed}
	ranker := NewRanker(seed)
	d.rank = func(tid *Tid) uint64 { return ranker.Rank(*tid) }
	d.computeRanks(newRankHasher(seed).rank)
	return d, nil
}

// computeRanks fills d.ranks and d.ties.
func (d *Drawn) computeRanks(rank func(*Tid) uint64) {
	d.ranks = make([]uint64, d.N())
	for i := range d.ranks {
		d.ranks[i] = rank(d.list.at(int64(i)))
	}
	slices.Sort(d.ranks)
	for i := 1; i < len(d.ranks); i++ {
		if d.ranks[i] == d.ranks[i-1] {
			if d.ties == nil {
				d.ties = map[uint64][]Tid{}
			}
			d.ties[d.ranks[i]] = nil
		}
	}
	if d.ties == nil {
		return
	}
	for i := range d.N() {
		tid := d.list.at(i)
		r := rank(tid)
		if tids, ok := d.ties[r]; ok {
			d.ties[r] = append(tids, *tid)
		}
	}
}

// Terms returns the inputs of the draw.
func (d *Drawn) Terms() Terms { return d.terms }

// Seed returns the draw's seed, from which edges compute ranks.
func (d *Drawn) Seed() Hash { return d.seed }

// Place returns a visitor's drawn rank and 1-based position (ordinal), and reports whether the visitor took part in the
// draw.
func (d *Drawn) Place(tid Tid) (rank uint64, ordinal int64, ok bool) {
	if !d.Has(tid) {
		return 0, 0, false
	}
	rank = d.rank(&tid)
	i, _ := slices.BinarySearch(d.ranks, rank)
	ordinal = int64(i) + 1
	for _, other := range d.ties[rank] {
		if keyOf(&other).compare(keyOf(&tid)) < 0 {
			ordinal++
		}
	}
	return rank, ordinal, true
}

// RankAt returns the rank at a 1-based position in the draw. For a position below 1, it returns a rank below all lobby
// ranks. For a position beyond the end of the list, it returns the last rank.
func (d *Drawn) RankAt(ordinal int64) uint64 {
	ordinal = min(ordinal, d.N())
	if ordinal < 1 {
		return belowLobby
	}
	return d.ranks[ordinal-1]
}

// CountUpTo returns the number of participants with at most the given rank.
func (d *Drawn) CountUpTo(rank uint64) int64 {
	return int64(sort.Search(len(d.ranks), func(i int) bool { return d.ranks[i] > rank }))
}

// Point is a point of the cumulative histogram of drawn ranks: Count participants have a rank of at most Rank.
type Point struct {
	Rank  uint64
	Count uint64
}

// Histogram returns a cumulative histogram of the drawn ranks. It has at most limit points, at evenly spaced positions,
// and ends with the last position.
func (d *Drawn) Histogram(limit int) []Point {
	n := d.N()
	limit = int(min(int64(max(limit, 0)), n))
	out := make([]Point, 0, limit)
	for i := range int64(limit) {
		rank := d.RankAt((i + 1) * n / int64(limit))
		if p := (Point{rank, uint64(d.CountUpTo(rank))}); len(out) == 0 || out[len(out)-1] != p {
			out = append(out, p)
		}
	}
	return out
}
