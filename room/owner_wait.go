package room

import (
	"math"
	"slices"
)

// waitCurve is a piecewise linear function from queue position to wait, as an ascending list of [position, seconds]
// points that implicitly starts at [0, 0]. The wait of a position beyond the last point is unknown.
type waitCurve [][2]float64

// seconds returns the wait of a position; 0 if it is not known.
func (c waitCurve) seconds(position float64) float64 {
	var low [2]float64
	for _, p := range c {
		if position <= p[0] && p[0] > low[0] {
			return low[1] + (p[1]-low[1])*(position-low[0])/(p[0]-low[0])
		}
		low = p
	}
	return 0
}

// capacity holds the limits on admissions, in passes, from which waiting times are estimated.
type capacity struct {
	rate     float64 // per second
	free     float64 // available before any visitor leaves
	turnover float64 // per second once the room is full; 0 if unknown
}

// passesMax is the number of passes at which the curve of estimated waits ends if no other limit applies.
const passesMax = 1e9

// curve returns the wait curve of the main queue or the slow lane. It assumes that every visitor in the backlog takes a
// pass. The show parameter is the fraction of the other visitors who do.
func (c capacity) curve(backlog, show float64) waitCurve {
	last := c.free
	corners := []float64{backlog}
	if c.turnover > 0 {
		last = passesMax
		if c.turnover < c.rate { // from here on the slots hold the queue back
			corners = append(corners, c.free*c.rate/(c.rate-c.turnover))
		}
	}
	corners = append(corners, last)
	slices.Sort(corners)
	curve := waitCurve{}
	for _, passes := range slices.Compact(corners) {
		if passes <= 0 || passes > last {
			continue
		}
		seconds := passes / c.rate
		if c.turnover > 0 {
			seconds = max(seconds, (passes-c.free)/c.turnover)
		}
		position := min(passes, backlog) + max(0, passes-backlog)/show
		curve = append(curve, [2]float64{math.Ceil(position*1000) / 1000, math.Ceil(seconds*1000) / 1000})
	}
	return curve
}

// waitCurves estimates the waits of the main queue and the slow lane.
func (r *Room) waitCurves(at int64) []waitCurve {
	l, slots := &r.pacer, float64(r.state.Limits.MaxActive)
	show := l.turnout.share()
	all := capacity{rate: r.rate(), free: max(0, slots-float64(len(r.state.Inside)))}
	// Some of the free slots are kept for visitors who were called and have not claimed yet.
	all.free = max(0, all.free-l.outstanding()*show)
	if stay := l.stays.mean(at, r.state.Limits.MaxActive); stay > 0 {
		all.turnover = slots / stay
	}
	if l.outOfStock { // only the observed speed tells how fast tickets come back
		all.free, all.turnover = 0, (l.speed(GroupMain)+l.speed(GroupSlow))*show
	}
	shares := [groups]float64{1, 1}
	if r.waiting(GroupMain)+l.backlog.size[GroupMain] > 0 && r.waiting(GroupSlow)+l.backlog.size[GroupSlow] > 0 {
		shares = [groups]float64{1 - r.set.SlowShare, r.set.SlowShare}
	}
	curves := make([]waitCurve, groups)
	for g, share := range shares {
		part := capacity{all.rate * share, all.free * share, all.turnover * share}
		curves[g] = part.curve(float64(l.backlog.size[g]), show)
	}
	return curves
}

const (
	turnoutPrior   = 5   // prior: calls that are assumed to have been claimed
	turnoutClaims  = 100 // claims that the average covers at least
	turnoutSeconds = 10  // seconds of the rate that it covers at least
)

// turnout is the long-run show rate: the fraction of visitors who claim a pass once the frontier has passed them. It is
// steadier than pacer.showRate, and persists while the frontier stands still.
type turnout struct{ called, came float64 }

func (t *turnout) share() float64 {
	return min(1, max(showMin, (t.came+turnoutPrior)/(t.called+turnoutPrior)))
}

// updateTurnout updates the decaying average of the share of called visitors who claim a pass. It counts each second's
// calls once those visitors have had time to respond.
func (l *pacer) updateTurnout(at int64, rate float64) {
	t := &l.turnout
	for i := range l.seconds {
		if s := &l.seconds[i]; !s.averaged && !s.outage && at/1000-s.at > showLatest {
			s.averaged = true
			t.called += float64(s.opened[GroupMain] + s.opened[GroupSlow])
			t.came += float64(s.came)
		}
	}
	if keep := max(turnoutClaims, turnoutSeconds*rate); t.came > keep {
		t.called, t.came = t.called*keep/t.came, keep
	}
}

const (
	staysMemory = 600.0  // seconds after which an observation weighs 1/e
	staysSettle = 25_000 // ms of observation before the mean is used
	staysEnded  = 5      // stays that must have ended by then, in a room with that many slots
)

// stays measures the mean time for which a visitor occupies a slot, as occupied slot time divided by departures. Unlike
// the speed of the frontier, it is not distorted by the burst that fills an empty room.
type stays struct {
	since, last int64   // ms of the first observation of an occupied slot, and of the latest
	ended       uint64  // stays of this edition that have ended
	seen        uint64  // those that this owner observed
	slotTime    float64 // seconds, decaying
	departures  float64 // decaying
}

// observe samples the slots once a second. In a full room, slots that are kept for called visitors count as occupied.
func (s *stays) observe(at int64, state *State, full bool) {
	if at < s.last+1000 || s.since == 0 && len(state.Inside) == 0 {
		return
	}
	ended := state.Granted
	for _, in := range state.Inside {
		if !in.Left && at < in.Expires {
			ended--
		}
	}
	if s.since == 0 {
		s.since, s.last, s.ended = at, at, ended
		return
	}
	elapsed, departed := float64(at-s.last)/1000, ended-min(ended, s.ended)
	occupied := len(state.Inside)
	if full {
		occupied = max(occupied, state.Limits.MaxActive)
	}
	decay := math.Exp(-elapsed / staysMemory)
	s.slotTime = s.slotTime*decay + min(elapsed, staysMemory)*float64(occupied)
	s.departures = s.departures*decay + float64(departed)
	s.last, s.ended, s.seen = at, ended, s.seen+departed
}

// mean returns the mean stay in seconds; 0 if too few stays have ended, or none has for a long time.
func (s *stays) mean(at int64, slots int) float64 {
	if at < s.since+staysSettle || s.seen < uint64(min(staysEnded, slots)) || s.departures < 0.1 {
		return 0
	}
	// The first stays all begin together, so departures lag behind the slot time: by half a stay for each slot if all
	// stays are equal, and not at all if they are exponentially distributed. Assume the middle.
	lag := min(s.departures, float64(slots)) / 4 * math.Exp(-float64(at-s.since)/1000/staysMemory)
	return s.slotTime / (s.departures + lag)
}
