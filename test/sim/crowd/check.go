package crowd

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"ticketrush/room"
)

// checks verifies the room's guarantees from the outside, and collects statistics.
type checks struct {
	w         *World
	fails     []string
	failed    int
	unsettled int
	faults    map[string]int
	paused    bool // a resume is pending because the owner was down

	granted      map[bool][]moment        // admission times, keyed by person.hostile
	passes       map[int32][]room.Session // passes issued to each person, oldest first
	peakInside   int                      // most visitors that the edges accepted at once
	samples      int
	full         bool    // all slots are taken or about to be
	taken        float64 // taken slots
	backlog      bool    // the queue holds more than two seconds of admissions
	frontier     [2]uint64
	codes        map[uint32]int // places by access code
	late         int            // lobby places that reached the owner too late for the draw
	tabs         int
	ownerLookups int      // passes that an edge had to verify with the owner
	seconds      []second // one entry per second since the opening
}

// second counts the admissions of one second.
type second struct {
	admitted int
	steady   int // ticks with waiting visitors, free slots and enough tickets
}

func newChecks(w *World) checks {
	return checks{w: w, faults: map[string]int{}, granted: map[bool][]moment{},
		passes: map[int32][]room.Session{}, codes: map[uint32]int{}}
}

const failsKept = 10

func (c *checks) fail(format string, args ...any) {
	c.failed++
	if len(c.fails) < failsKept {
		c.fails = append(c.fails, fmt.Sprintf("%8.3f s  ", float64(c.w.now)/1000)+fmt.Sprintf(format, args...))
	}
}

// edgePlaceCacheSize is the number of recent places that an edge can look up by visitor ID, without the place cookie.
const edgePlaceCacheSize = 1 << 16

// checkSecondTab checks that a second browser tab never gets an earlier rank than the first, and gets the same rank if
// the edge has cached the place.
func (c *checks) checkSecondTab(p *person, e *edge, rank uint64) {
	c.tabs++
	known := p.home == p.edge && int(p.run) == e.runs && e.joins-int(p.number) < edgePlaceCacheSize
	if known && rank != p.rank || rank != 0 && rank < p.rank {
		c.fail("a second tab of person %d got rank %d after %d", p.id, rank, p.rank)
	}
}

// admitted records a new pass and checks that the person's previous one has expired. It returns false for a duplicate.
func (c *checks) admitted(p *person, s room.Session) bool {
	had := c.passes[p.id]
	if n := len(had); n > 0 {
		last := had[n-1]
		if last.Issued == s.Issued {
			return false
		}
		if c.w.now.time().UnixMilli() < last.Expires {
			c.fail("person %d got a second pass while the first was still valid", p.id)
		}
	}
	c.passes[p.id] = append(had, s)
	return true
}

// renewed records a renewed pass.
func (c *checks) renewed(p *person, s room.Session) {
	c.passes[p.id] = append(c.passes[p.id], s)
}

// checkRenewError checks that the owner does not reject the renewal of a valid pass as unknown.
func (c *checks) checkRenewError(p *person, err error) {
	had := c.passes[p.id]
	if n := len(had); p.state == inside && errors.Is(err, room.ErrNotInside) && n > 0 &&
		c.w.now.time().UnixMilli() < had[n-1].Expires {
		c.fail("the owner does not recognise the valid pass of person %d", p.id)
	}
}

// checkMaxActive checks that the edges together accept at most max_active visitors, even with stale state. It also
// samples the room's load.
func (c *checks) checkMaxActive() {
	c.samples++
	now, alive, taken := c.w.now.time(), 0, 0
	for _, who := range slices.Sorted(maps.Keys(c.passes)) {
		passes := c.passes[who]
		last := passes[len(passes)-1]
		if now.UnixMilli() > last.Expires+ms64(2*time.Minute) {
			delete(c.passes, who)
			continue
		}
		if now.UnixMilli() < last.Free {
			taken++
		}
		p := &c.w.people[who]
		if c.acceptedAnywhere(p, passes) {
			alive++
		} else if p.state == inside && c.needsOwnerLookup(p, last) {
			c.ownerLookups++
			c.w.renew(p)
		}
	}
	c.peakInside = max(c.peakInside, alive)
	c.taken = float64(taken)
	c.full = c.taken+1.3*c.w.cfg.Rate > float64(c.w.cfg.MaxActive)
	waits := 0
	for i := range c.w.people {
		if p := &c.w.people[i]; (p.state == waiting || p.state == claiming) && p.givesUp > c.w.now {
			waits++
		}
	}
	c.backlog = float64(waits) > 2*c.w.cfg.Rate
	if alive > c.w.cfg.MaxActive {
		c.fail("%d people are admitted, max_active is %d", alive, c.w.cfg.MaxActive)
	}
	c.resume()
}

// resume unpauses the room if an earlier attempt failed because the owner was down.
func (c *checks) resume() {
	if c.paused && c.w.owner.up {
		c.paused = false
		c.w.owner.room.Resume(c.w.now.time(), "simulated")
	}
}

func ms64(d time.Duration) int64 { return d.Milliseconds() }

func (c *checks) acceptedAnywhere(p *person, passes []room.Session) bool {
	tid := p.tid()
	for _, e := range c.w.edges {
		if !e.up {
			continue
		}
		now := e.clock()
		for _, s := range passes {
			if e.room.Alive(now, tid, time.UnixMilli(s.Issued), time.UnixMilli(s.Expires)) == nil {
				return true
			}
		}
	}
	return false
}

// needsOwnerLookup reports whether the person's edge must verify the pass with the owner.
func (c *checks) needsOwnerLookup(p *person, s room.Session) bool {
	e := c.w.edges[p.edge]
	return e.up && errors.Is(e.room.Alive(e.clock(), p.tid(), time.UnixMilli(s.Issued), time.UnixMilli(s.Expires)),
		room.ErrUnsure)
}

// checkFrontier checks that the frontier in the owner's responses never decreases.
func (c *checks) checkFrontier(a *room.Answer) {
	for g, f := range a.Frontier {
		if f < c.frontier[g] {
			c.fail("the frontier of group %d went back from %d to %d", g, c.frontier[g], f)
		}
		c.frontier[g] = max(c.frontier[g], f)
	}
}

// peoplePerTicket is the number of visitors that a room admits per remaining ticket (see room.Supply).
const peoplePerTicket = 3

// ticked adds the passes granted in one tick of the room's owner to the per-second statistics. It also records whether
// the tick was steady, that is, limited only by the admission rate.
func (c *checks) ticked(o *owner, decided []room.Decision) {
	since := c.w.now - c.w.opening()
	if since < 0 {
		return
	}
	for len(c.seconds) <= int(since/1000) {
		c.seconds = append(c.seconds, second{})
	}
	now := &c.seconds[since/1000]
	for _, d := range decided {
		if d.Granted {
			now.admitted++
		}
	}
	if !c.full && c.backlog && o.room.Phase(c.w.now.time()) == room.PhaseOpen &&
		float64(peoplePerTicket*c.w.ticketsLeft) > c.taken+3*c.w.cfg.Rate {
		now.steady++
	}
}

// redeemed checks that an access code is not redeemed more often than its limit.
func (c *checks) redeemed(p *person) {
	if c.codes[p.code]++; c.codes[p.code] > codeUses {
		c.fail("access code %d was redeemed %d times, its limit is %d", p.code, c.codes[p.code], codeUses)
	}
}
