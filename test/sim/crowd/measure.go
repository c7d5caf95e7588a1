package crowd

import (
	"cmp"
	"math"
	"slices"

	"ticketrush/room"
)

// admittedFromQueue returns the people admitted from the slow or the main queue, excluding those with access codes.
func (w *World) admittedFromQueue(slow bool) []*person {
	var list []*person
	for i := range w.people {
		p := &w.people[i]
		if p.granted > 0 && p.code == 0 && p.joined >= 0 && (p.class == room.ClassSlow) == slow {
			list = append(list, p)
		}
	}
	return list
}

// kendall returns Kendall's tau between the admission order and the ideal order, which is by lottery rank and then by
// true arrival time. The result is 1 for identical orders, 0 for unrelated ones and -1 for reversed ones.
func kendall(list []*person) float64 {
	if len(list) < 2 {
		return 1
	}
	slices.SortFunc(list, func(a, b *person) int { // admission order
		return cmp.Or(cmp.Compare(a.granted, b.granted), cmp.Compare(a.rank, b.rank))
	})
	ideal := slices.Clone(list)
	slices.SortFunc(ideal, func(a, b *person) int {
		switch {
		case a.lobby != b.lobby:
			if a.lobby {
				return -1
			}
			return 1
		case a.lobby:
			return cmp.Compare(a.rank, b.rank)
		}
		return cmp.Or(cmp.Compare(a.joined, b.joined), cmp.Compare(a.rank, b.rank))
	})
	place := make(map[int32]int, len(ideal))
	for i, p := range ideal {
		place[p.id] = i
	}
	order := make([]int, len(list))
	for i, p := range list {
		order[i] = place[p.id]
	}
	n := float64(len(list))
	return 1 - 4*float64(countInversions(order, make([]int, len(order))))/(n*(n-1))
}

// countInversions merge-sorts the list and returns the number of pairs that were out of order. The second slice is
// scratch space of the same length.
func countInversions(list, spare []int) (n int64) {
	if len(list) < 2 {
		return 0
	}
	half := len(list) / 2
	n = countInversions(list[:half], spare[:half]) + countInversions(list[half:], spare[half:])
	i, j := 0, half
	for k := range spare {
		if j == len(list) || i < half && list[i] <= list[j] {
			spare[k] = list[i]
			i++
		} else {
			n += int64(half - i)
			spare[k] = list[j]
			j++
		}
	}
	copy(list, spare)
	return n
}

// overtaken measures, for each visitor, how many seconds earlier the first visitor from further back in the queue was
// admitted. It returns the median, 99th percentile and maximum.
func (w *World) overtaken() (p50, p99, maximum float64) {
	list := w.admittedFromQueue(false)
	if len(list) == 0 {
		return 0, 0, 0
	}
	slices.SortFunc(list, func(a, b *person) int { return cmp.Compare(b.rank, a.rank) })
	late := make([]moment, len(list))
	first := list[0].granted
	for i, p := range list {
		late[i] = max(0, p.granted-first)
		first = min(first, p.granted)
	}
	slices.Sort(late)
	return float64(late[len(late)/2]) / 1000, float64(late[len(late)*99/100]) / 1000, float64(late[len(late)-1]) / 1000
}

// rounding is the tolerance, in milliseconds, for rounding in a clock's error bound.
const rounding = 1

// inversions counts the people of a priority class who rank behind someone who arrived later, by more than both clocks'
// error bounds. It also returns the number of people compared, and the median and maximum error bound.
func (w *World) inversions(class room.Class) (n, of int, p50, maximum float64) {
	var list []*person
	var bounds []float64
	for i := range w.people {
		p := &w.people[i]
		if p.class == class && p.code == 0 && !p.lobby && p.joined >= w.opening() && p.rank != 0 && p.state != coming {
			list = append(list, p)
			bounds = append(bounds, float64(p.bound))
		}
	}
	slices.SortFunc(list, func(a, b *person) int { return cmp.Compare(a.rank, b.rank) })
	latest := math.Inf(-1) // the latest arrival so far, at its lower bound
	for _, p := range list {
		if float64(p.joined)+float64(p.bound)+rounding < latest {
			n++
		}
		latest = max(latest, float64(p.joined)-float64(p.bound)-rounding)
	}
	if len(bounds) > 0 {
		slices.Sort(bounds)
		p50, maximum = bounds[len(bounds)/2], bounds[len(bounds)-1]
	}
	return n, len(list), p50, maximum
}

// jain returns Jain's fairness index of shares, from 1/n (least fair) to 1 (all equal).
func jain(shares []float64) float64 {
	sum, squares := 0.0, 0.0
	for _, x := range shares {
		sum += x
		squares += x * x
	}
	if squares == 0 {
		return 1
	}
	return sum * sum / (float64(len(shares)) * squares)
}

// evenness returns Jain's fairness index of the admission ratios of the people that the predicate selects. It splits
// them into as many groups as there are edges. If the tenths parameter is true, it also splits them by the tenth of the
// lobby period in which they arrived, because arrival time in the lobby must not matter.
func (w *World) evenness(of func(*person) bool, tenths bool) float64 {
	parts := 1
	if tenths {
		parts = 10
	}
	served, all := make([]float64, parts*len(w.edges)), make([]float64, parts*len(w.edges))
	for i := range w.people {
		p := &w.people[i]
		if !of(p) || p.state == gaveUp {
			continue
		}
		cell := int(p.id) % len(w.edges) // group by ID, because people may switch edges
		if tenths {
			cell = cell*parts + min(parts-1, int(p.arrives*moment(parts)/w.opening()))
		}
		all[cell]++
		if p.granted > 0 {
			served[cell]++
		}
	}
	var shares []float64
	for i := range all {
		if all[i] > 0 {
			shares = append(shares, served[i]/all[i])
		}
	}
	return jain(shares)
}

// waits returns the number of admitted people that the predicate selects, and the median and 99th percentile of their
// wait in seconds. A wait lasts from joining, or from the opening if that is later, until admission.
func (w *World) waits(of func(*person) bool) (n int, p50, p99 float64) {
	var list []moment
	for i := range w.people {
		if p := &w.people[i]; p.granted > 0 && of(p) {
			list = append(list, p.granted-max(p.joined, w.opening()))
		}
	}
	if len(list) == 0 {
		return 0, 0, 0
	}
	slices.Sort(list)
	return len(list), float64(list[len(list)/2]) / 1000, float64(list[len(list)*99/100]) / 1000
}

const rateWindow = 10

// ticksSteady is how many of a second's 40 ticks must have waiting visitors, free slots and enough tickets for the
// second to count as steady. The margin allows for a slow commit.
const ticksSteady = 30

// rateError returns the relative deviation from the configured admission rate over 10 s windows. The median and worst
// deviation cover only the windows in which the room was open and had slots, visitors and tickets. The last result is
// the largest excess in any window.
func (w *World) rateError() (windows int, p50, worst, over float64) {
	var off []float64
	want := w.cfg.Rate * rateWindow
	for from := 0; from+rateWindow <= len(w.check.seconds); from++ {
		n, all := 0, true
		for _, s := range w.check.seconds[from : from+rateWindow] {
			n += s.admitted
			all = all && s.steady >= ticksSteady
		}
		x := (float64(n) - want) / want
		over = max(over, x)
		if all {
			off = append(off, math.Abs(x))
		}
	}
	if len(off) == 0 {
		return 0, 0, 0, over
	}
	slices.Sort(off)
	return len(off), off[len(off)/2], off[len(off)-1], over
}
