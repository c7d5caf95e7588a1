package room

import (
	"math/bits"
	"slices"
	"sort"
)

// bucketsMax is the maximum number of buckets in a Line. With a million ranks, a bucket holds about 2,000 of them.
const bucketsMax = 1024

// Line is a cumulative histogram of the ranks in one priority class. It gives queue positions without a record per
// visitor. It is exact up to bucketsMax ranks. Beyond that, it assumes that ranks are evenly distributed within a
// bucket.
type Line struct {
	From    uint64   `json:"from,omitempty"`    // number of earlier ranks, counted elsewhere
	Before  uint64   `json:"before,omitempty"`  // exclusive lower bound of the first bucket
	Width   uint64   `json:"width,omitempty"`   // maximum number of ranks per bucket
	Buckets []Bucket `json:"buckets,omitempty"` // sorted by rank
}

// Bucket is one bucket of a Line histogram. The Last field is the inclusive upper bound of its ranks.
type Bucket struct {
	Last uint64 `json:"r"`
	Sum  uint64 `json:"n"` // number of ranks up to Last, including Line.From
}

// Total returns how many ranks were counted.
func (l *Line) Total() uint64 {
	if len(l.Buckets) == 0 {
		return l.From
	}
	return l.Buckets[len(l.Buckets)-1].Sum
}

// Last returns the highest rank counted; 0 when there is none.
func (l *Line) Last() uint64 {
	if len(l.Buckets) == 0 {
		return 0
	}
	return l.Buckets[len(l.Buckets)-1].Last
}

// Add counts a rank. An out-of-order rank goes into the existing bucket that covers it.
func (l *Line) Add(rank uint64) {
	if n := len(l.Buckets); n > 0 && rank <= l.Buckets[n-1].Last {
		for i := l.find(rank); i < n; i++ {
			l.Buckets[i].Sum++
		}
		l.Before = min(l.Before, rank-min(rank, 1))
		return
	}
	l.extend(rank, l.Total()+1)
}

// insert is like Add, but gives an out-of-order rank its own bucket while the line is exact.
func (l *Line) insert(rank uint64) {
	i := l.find(rank)
	if i < len(l.Buckets) && l.Buckets[i].Last != rank && l.Width == 1 && len(l.Buckets) < bucketsMax {
		l.Buckets = slices.Insert(l.Buckets, i, Bucket{rank, l.Buckets[i].Sum - l.size(i)})
	}
	l.Add(rank)
}

// extend appends a rank above all others and sets the cumulative count to sum.
func (l *Line) extend(rank, sum uint64) {
	l.Width = max(l.Width, 1)
	if n := len(l.Buckets); n > 0 && l.size(n-1) < l.Width {
		l.Buckets[n-1] = Bucket{rank, sum}
		return
	}
	if len(l.Buckets) == 0 {
		l.From = sum - 1
	}
	l.push(rank-min(rank, 1), Bucket{rank, sum})
}

// push appends a bucket. The first parameter is the bucket's exclusive lower bound.
func (l *Line) push(before uint64, b Bucket) {
	if len(l.Buckets) == 0 {
		l.Before = before
	}
	if len(l.Buckets) >= bucketsMax {
		l.halve()
	}
	l.Buckets = append(l.Buckets, b)
	l.Width = max(l.Width, l.size(len(l.Buckets)-1))
}

// append adds the buckets of another Line, which must start where l ends.
func (l *Line) append(more *Line) {
	before := more.Before
	for _, b := range more.Buckets {
		l.push(before, b)
		before = b.Last
	}
}

// drop removes the given number of ranks from the front. The remaining buckets keep their cumulative counts.
func (l *Line) drop(sum uint64) {
	gone := 0
	for gone < len(l.Buckets) && l.Buckets[gone].Sum <= sum {
		l.Before = l.Buckets[gone].Last
		gone++
	}
	l.Buckets = append([]Bucket(nil), l.Buckets[gone:]...)
	l.From, l.Width = sum, 0
}

// size returns the number of ranks in bucket i.
func (l *Line) size(i int) uint64 {
	if i == 0 {
		return l.Buckets[0].Sum - l.From
	}
	return l.Buckets[i].Sum - l.Buckets[i-1].Sum
}

// find returns the index of the first bucket that ends at or after rank.
func (l *Line) find(rank uint64) int {
	return sort.Search(len(l.Buckets), func(i int) bool { return l.Buckets[i].Last >= rank })
}

// halve merges adjacent pairs of buckets.
func (l *Line) halve() {
	l.downsample(len(l.Buckets) / 2)
	l.Width *= 2
}

// downsample merges buckets until at most n remain, preserving the last boundary. n must be at least 1.
func (l *Line) downsample(n int) {
	if len(l.Buckets) <= n {
		return
	}
	step := (len(l.Buckets) + n - 1) / n
	kept := l.Buckets[:0]
	for i := range l.Buckets {
		if (len(l.Buckets)-1-i)%step == 0 {
			kept = append(kept, l.Buckets[i])
		}
	}
	l.Buckets = kept
}

// CountUpTo returns how many of the counted ranks are at most the given rank.
func (l *Line) CountUpTo(rank uint64) uint64 {
	i := l.find(rank)
	low, count := l.Before, l.From
	if i > 0 {
		low, count = l.Buckets[i-1].Last, l.Buckets[i-1].Sum
	}
	if i == len(l.Buckets) || rank <= low {
		return count
	}
	b := l.Buckets[i]
	return count + mulDiv(b.Sum-count, rank-low, b.Last-low)
}

// mulDiv returns a*part/whole without overflow, for part <= whole.
func mulDiv(a, part, whole uint64) uint64 {
	hi, lo := bits.Mul64(a, part)
	q, _ := bits.Div64(hi, lo, whole)
	return q
}

// clone returns a deep copy of l.
func (l *Line) clone() Line {
	c := *l
	c.Buckets = append([]Bucket(nil), l.Buckets...)
	return c
}

// lines holds one rank histogram per priority class.
type lines [classes]Line

func (s *lines) clone() (c lines) {
	for i := range s {
		c[i] = s[i].clone()
	}
	return c
}
