package room

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// Parameters for estimating the queue's speed and the show rate. A visitor is "called" when the frontier passes their
// rank, and the show rate is the fraction of called visitors who claim a pass.
const (
	showWindow    = 30 // seconds of history
	showDelay     = 3  // typical seconds from a call to its claim
	showLatest    = 5  // calls aged showDelay to this many seconds form the latest sample
	calledWindow  = 10 // seconds for which a slot is reserved for a called visitor: three polls
	showPrior     = 10 // prior: calls that are assumed to have been claimed
	latestPrior   = 4  // weight, in claims, of the whole window against the latest sample
	showMin       = 0.0005
	speedWindow   = 20 // seconds
	warmupSeconds = 40 // seconds until a visitor with a long wait has polled twice
)

// secondStats counts the places that the frontier passed ("called") in one second, and how many of them were claimed.
type secondStats struct {
	at        int64 // Unix seconds
	outage    bool  // called visitors could not reach the room, so the show rate ignores this second
	averaged  bool  // already included in pacer.turnout
	opened    [groups]uint64
	frontier  [groups]uint64 // at the end of the second; valid if opened is nonzero
	came      uint64
	overtaken uint64 // places that the frontier passed before their edge reported them
	claims    uint64 // like came, but not capped at the number of calls
}

// pacer holds the estimates that control how fast the frontier advances.
type pacer struct {
	last    int64   // ms of the last call of moveFrontier
	credit  float64 // places that the rate allows to be called
	extra   float64 // additional places to call, for unclaimed passes
	owed    float64 // calls owed to the slow lane
	seconds [2 * showWindow]secondStats
	shows   *fifoCache[struct{}] // visitors who have claimed
	late    *fifoCache[uint64]   // ranks assigned to visitors who missed the draw
	traffic traffic
	turnout turnout
	backlog backlog
	stays   stays
	sales   sales

	reported int64  // Unix second up to which abandoned places have been reported
	surplus  uint64 // claims that exceeded the calls of the last reported second

	outOfStock bool  // admissions are limited by stock rather than slots
	outOfSlots int64 // ms when they were last limited by slots
}

func (l *pacer) reset() {
	*l = pacer{shows: newFIFOCache[struct{}](recentMax / 4), late: newFIFOCache[uint64](recentMax / 4)}
	l.backlog.claimants = map[Tid]claimant{}
}

func (l *pacer) second(at int64) *secondStats {
	s := &l.seconds[at/1000%int64(len(l.seconds))]
	if s.at != at/1000 {
		*s = secondStats{at: at / 1000}
	}
	return s
}

// between returns how many places were called, and how many of them were claimed, over a range of past seconds. The
// first two parameters are the maximum and minimum age in seconds, both inclusive.
func (l *pacer) between(older, newer int64, withOutages bool) (opened [groups]uint64, came float64) {
	now := l.last / 1000
	for i := range l.seconds {
		s := &l.seconds[i]
		if age := now - s.at; age <= older && age >= newer && (withOutages || !s.outage) {
			opened[GroupMain] += s.opened[GroupMain]
			opened[GroupSlow] += s.opened[GroupSlow]
			came += float64(s.came)
		}
	}
	return opened, came
}

// recordClaim updates the statistics for a claim. Only a place's first claim counts towards the show rate, in the
// second in which the place was called.
func (l *pacer) recordClaim(tid Tid, rank uint64) {
	l.traffic.note(l.last)
	l.backlog.add(l.last, tid, rank)
	if _, known := l.shows.get(tid); known {
		return
	}
	l.shows.add(tid, struct{}{})
	found := l.calledIn(rank)
	if found == nil {
		return
	}
	found.claims++
	if found.came < found.opened[GroupMain]+found.opened[GroupSlow] {
		found.came++
		if found.averaged {
			l.turnout.came++
		}
	}
}

// calledIn returns the earliest recorded second in which the frontier was at or beyond a rank, or nil.
func (l *pacer) calledIn(rank uint64) (found *secondStats) {
	g := groupOf(rank)
	for i := range l.seconds {
		s := &l.seconds[i]
		if s.opened[g] > 0 && s.frontier[g] >= rank && (found == nil || s.at < found.at) {
			found = s
		}
	}
	return found
}

// showRate estimates the fraction of called visitors (those whom the frontier has passed) who claim a pass. It uses the
// latest sample, with the whole window as the prior, because a stretch of abandoned places can start or end abruptly.
// Seconds newer than that sample give only a lower bound, since their claims are still arriving.
func (l *pacer) showRate() float64 {
	if l.traffic.disrupted(l.last) {
		return l.turnout.share()
	}
	share := func(older, newer int64, came, opened float64) float64 {
		places, visitors := l.between(older, newer, false)
		return (visitors + came) / (float64(places[GroupMain]+places[GroupSlow]) + opened)
	}
	assumed := 1.0
	if l.last < l.backlog.stopped+showWindow*1000 { // the window has few calls, but the queue is the same as before
		assumed = l.turnout.share()
	}
	whole := share(showWindow, showDelay, showPrior, showPrior/assumed)
	latest := share(showLatest, showDelay, latestPrior, latestPrior/whole)
	return min(1, max(showMin, latest, share(showDelay-1, 0, 0, showPrior)))
}

// outstanding returns the number of visitors whom the frontier has recently passed and who have not claimed yet.
func (l *pacer) outstanding() float64 {
	opened, came := l.between(calledWindow, 0, true)
	return float64(opened[GroupMain]+opened[GroupSlow]) - came
}

// speed returns how many places per second the frontier has recently passed, or 0 if there were too few. The average
// starts at the first frontier move in the window, because a new owner or a previously empty queue has little history.
func (l *pacer) speed(g Group) float64 {
	opened, _ := l.between(speedWindow, 1, true)
	if opened[g] < 10 {
		return 0
	}
	seen := int64(1)
	for i := range l.seconds {
		if age := l.last/1000 - l.seconds[i].at; age <= speedWindow && l.seconds[i].opened[g] > 0 {
			seen = max(seen, age)
		}
	}
	return float64(opened[g]) / float64(seen)
}

// warmingUp reports whether the queue has been moving for less than warmupSeconds. Its speed may still rise sharply if
// most of the visitors whom the frontier has passed never request a pass.
func (l *pacer) warmingUp() bool {
	for i := range l.seconds {
		if s := &l.seconds[i]; s.opened != [groups]uint64{} && l.last/1000-s.at >= warmupSeconds {
			return false
		}
	}
	return true
}

// lostGain is the number of extra pass requests that the frontier aims to cause for each pass that the rate allowed but
// no visitor requested. It keeps the site busy until the fraction of abandoned places is known. Rate and slots still
// limit the passes, so overshooting only makes eligible visitors wait briefly.
const lostGain = 2

// compensateUnclaimed lets the frontier pass additional places if rate limiter tokens went unused while visitors were
// waiting.
func (r *Room) compensateUnclaimed(lost float64) {
	if lost > 0 && r.waiting(GroupMain)+r.waiting(GroupSlow) > 0 && len(r.pending) == 0 &&
		!r.pacer.traffic.suspect(r.now) {
		show := r.pacer.showRate()
		r.pacer.extra = min(r.pacer.extra+lost*lostGain/show, r.rate()/show)
	}
}

// moveFrontier advances the frontier as far as rate, slots and stock allow, but not beyond the last place.
func (r *Room) moveFrontier(at int64) {
	l := &r.pacer
	l.watchTraffic(at)
	l.updateTurnout(at, r.rate())
	l.backlog.recount(at, r.state.Inside)
	l.stays.observe(at, &r.state, at < l.outOfSlots+1000)
	l.sales.observe(at, r.supply, r.state.Granted)
	show := l.showRate()
	elapsed := min(float64(at-l.last)/1000, 1)
	l.last = at
	speed := r.rate() / show
	// An empty queue accumulates at most half a second of credit.
	l.credit = min(l.credit+speed*elapsed, max(1, speed/2)) + l.extra
	l.extra = 0
	busy := float64(len(r.state.Inside) + len(r.pending))
	slots, wanted := float64(r.state.Limits.MaxActive)-busy, r.stockHeadroom(at)
	l.outOfStock = wanted < min(1, slots)
	free := min(slots, wanted)/show - l.outstanding()
	mainWaits, slowWaits := r.waiting(GroupMain), r.waiting(GroupSlow)
	n := math.Floor(min(l.credit, free))
	if free < l.credit && float64(mainWaits+slowWaits) > max(0, n) {
		r.noteBlocked(at)
		if slots <= wanted {
			l.outOfSlots = at
		}
	}
	if len(r.state.Inside) >= r.state.Limits.MaxActive && len(l.backlog.claimants) > 0 {
		r.noteBlocked(at) // visitors who were called wait for a slot, too
	}
	if n < 1 {
		return
	}
	mainWaits, slowWaits = r.callable(GroupMain, mainWaits), r.callable(GroupSlow, slowWaits)
	slow := uint64(0)
	if slowWaits > 0 {
		l.owed = min(l.owed+n*r.set.SlowShare, 1+n)
		slow = min(slowWaits, uint64(l.owed), uint64(n))
	}
	line := min(mainWaits, uint64(n)-slow)
	slow = min(slowWaits, max(slow, uint64(n)-line))
	l.owed = max(0, l.owed-float64(slow))
	r.advance(at, line, slow, r.auto.reason())
}

// advance moves the frontiers past the given numbers of places in the main queue and the slow lane.
func (r *Room) advance(at int64, line, slow uint64, reason string) {
	if line+slow == 0 {
		return
	}
	next := r.state.Frontier
	for g, n := range [groups]uint64{line, slow} {
		if n > 0 {
			g := Group(g)
			passed := r.allLines().countUpTo(g, next[g])
			next[g] = max(next[g], r.allLines().rankOf(g, passed+n))
		}
	}
	if next == r.state.Frontier {
		return
	}
	s := r.pacer.second(at)
	s.opened[GroupMain] += line
	s.opened[GroupSlow] += slow
	s.frontier = next
	s.outage = s.outage || r.pacer.traffic.disrupted(at)
	r.pacer.credit = max(0, r.pacer.credit-float64(line+slow))
	r.record(Record{Kind: KindFrontier, Frontier: &next, Reason: reason})
	if r.Observer != nil {
		r.Observer.Called(line + slow)
	}
}

// OpenPlaces advances the main queue's frontier by n places on an operator's request. The rate limit and the free slots
// still limit the claims of those visitors.
func (r *Room) OpenPlaces(now time.Time, n uint64, reason string) {
	at := r.advanceClock(now)
	r.pacer.last = max(r.pacer.last, at)
	r.advance(at, min(n, r.waiting(GroupMain)), 0, "manual: "+reason)
}

// tokenBucket limits the rate at which passes are issued.
type tokenBucket struct {
	tokens float64
	last   int64
}

// bucketSpan is the token bucket's burst size, in seconds of the rate: one serveEvery plus slack for late ticks. Over
// ten seconds, the burst lets admissions exceed the rate by less than 2%.
const bucketSpan = 0.18

// stallMax limits the burst of admissions after the owner process has stalled: pending requests for a pass get at most
// this many seconds' worth of rate limiter tokens.
const stallMax = 1

// fill adds the tokens accrued since the last call, and returns those that overflow the bucket. The capacity is
// bucketSpan seconds of the rate, and at least one token plus one serveEvery of the rate. The awaited parameter is true
// if claims are pending; the capacity then grows by the tokens just accrued.
func (b *tokenBucket) fill(at int64, rate float64, awaited bool) (lost float64) {
	passed := float64(at-b.last) / 1000
	full := b.tokens + rate*passed
	limit := max(1+rate*serveEvery/1000, rate*bucketSpan)
	if awaited {
		limit += rate * min(passed, stallMax)
	}
	b.tokens = min(full, limit)
	b.last = at
	return full - b.tokens
}

// lineSet combines the rank histograms (Lines) of all edges for queries. Each edge counts only its own places, so the
// sums are correct even if reports are reordered or repeated.
type lineSet []*lines

// allLines returns the rank histograms of current edges, of former edges and of the draw.
func (r *Room) allLines() lineSet {
	c := make(lineSet, 0, len(r.state.Edges)+2)
	c = append(c, &r.state.Gone, &lines{ClassLobby: r.state.Draw.Lots})
	for _, e := range r.state.Edges {
		c = append(c, &e.Lines)
	}
	return c
}

// waiting returns the number of places in g that are behind the frontier.
func (r *Room) waiting(g Group) uint64 {
	c := r.allLines()
	total := c.total(g)
	return total - min(total, c.countUpTo(g, r.state.Frontier[g]))
}

// countUnreported adds a verified rank to the queue's histogram if the edge that issued it crashed before reporting it.
// Otherwise the frontier would not reach that rank until another visitor joined. It ignores ranks from live edges,
// which report all of theirs.
func (r *Room) countUnreported(rank uint64) {
	class := RankClass(rank)
	if class >= classes || class == ClassLobby || rank <= r.allLines().last(class) {
		return
	}
	for _, e := range r.state.Edges {
		if e.ID == rankEdge(rank) && r.state.Base+rankMs(rank) >= e.Since {
			return
		}
	}
	r.state.Gone[class].Add(rank)
}

// spans returns the first and last priority class of the group.
func (g Group) spans() (first, last Class) {
	if g == GroupSlow {
		return ClassSlow, ClassSlow
	}
	return ClassPriority, ClassArrival
}

func (c lineSet) classTotal(class Class) (n uint64) {
	for _, l := range c {
		n += l[class].Total()
	}
	return n
}

func (c lineSet) total(g Group) (n uint64) {
	first, last := g.spans()
	for class := first; class <= last; class++ {
		n += c.classTotal(class)
	}
	return n
}

// countUpTo returns the number of places in g with at most the given rank.
func (c lineSet) countUpTo(g Group, rank uint64) (n uint64) {
	first, last := g.spans()
	for class := first; class <= last; class++ {
		n += c.classUpTo(class, rank)
	}
	return n
}

func (c lineSet) classUpTo(class Class, rank uint64) (n uint64) {
	for _, l := range c {
		n += l[class].CountUpTo(rank)
	}
	return n
}

// rankOf returns the rank of the n-th place in g, or the highest rank if there are fewer places. It returns 0 if g is
// empty or n is 0.
func (c lineSet) rankOf(g Group, n uint64) (rank uint64) {
	first, last := g.spans()
	for class := first; class <= last && n > 0; class++ {
		total := c.classTotal(class)
		if total == 0 {
			continue
		}
		if n >= total {
			n -= total
			rank = c.last(class)
			continue
		}
		return c.classRank(class, n)
	}
	return rank
}

// last returns the highest rank in a priority class.
func (c lineSet) last(class Class) (rank uint64) {
	for _, l := range c {
		rank = max(rank, l[class].Last())
	}
	return rank
}

// classRank returns the rank of the n-th place in a priority class. n must be between 1 and the number of places in the
// class.
func (c lineSet) classRank(class Class, n uint64) uint64 {
	low, high := uint64(class)<<classShift, c.last(class)
	for low < high {
		mid := low + (high-low)/2
		if c.classUpTo(class, mid) >= n {
			high = mid
		} else {
			low = mid + 1
		}
	}
	return low
}

// Point is a point of the published cumulative histogram. The Count field is the number of places, over all priority
// classes, whose rank is at most the Rank field.
type Point struct {
	Rank  uint64
	Count uint64
}

// points returns a cumulative histogram of at most limit points, including the first and last point of each priority
// class.
func (c lineSet) points(limit int) []Point {
	var out []Point
	var before uint64
	budget := limit/int(classes) - 1
	used := 0
	for class := range classes {
		if c.classTotal(class) > 0 {
			used++
		}
	}
	if used > 0 {
		budget = limit/used - 1
	}
	for class := range classes {
		if c.classTotal(class) == 0 {
			continue
		}
		ends, first := c.ends(class)
		out = append(out, Point{first, before})
		step := (len(ends) + budget - 1) / budget
		for i, rank := range ends {
			if (len(ends)-1-i)%step == 0 {
				out = append(out, Point{rank, before + c.classUpTo(class, rank)})
			}
		}
		before = out[len(out)-1].Count
	}
	return out
}

// ends returns the sorted bucket boundaries of a priority class over all edges, and the exclusive lower bound of the
// class's ranks.
func (c lineSet) ends(class Class) (ends []uint64, first uint64) {
	first = ^uint64(0)
	for _, l := range c {
		if l[class].Total() == 0 {
			continue
		}
		first = min(first, l[class].Before)
		for _, b := range l[class].Buckets {
			ends = append(ends, b.Last)
		}
	}
	slices.SortFunc(ends, cmp.Compare[uint64])
	return slices.Compact(ends), first
}
