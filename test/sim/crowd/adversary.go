package crowd

import (
	"encoding/binary"
	"math"
	"slices"
	"time"

	"ticketrush/room"
)

// Adversary is a strategy that bots use to compete with the fans in a sale.
type Adversary string

// The bot strategies that a simulated sale can be run against.
const (
	NoAdversary Adversary = ""
	Ghosts      Adversary = "ghosts"    // take many places per fan and never return
	Revenants   Adversary = "revenants" // like Ghosts for one minute, but return to confirm each place
	Farm        Adversary = "farm"      // half of all visitors; each claims a pass and leaves immediately
	Campers     Adversary = "campers"   // take all slots first and never leave
)

// baseline is the pseudo-adversary of a control run, which has the same legitimate visitors but no bots. Runs against
// the Ghosts and Revenants adversaries are compared with it.
const baseline Adversary = "nobody"

// Adversaries lists all adversaries.
var Adversaries = []Adversary{Ghosts, Revenants, Farm, Campers}

const (
	ghostsUntil = 60_000          // revenants stop this many ms after the opening
	warmUp      = 20_000          // ms that a room needs to estimate its show rate
	campersStay = 2 * time.Minute // the room's maximum stay against campers
	campersWait = 20_000          // against campers, fans arrive within this many ms of the opening
	noLimit     = math.MaxInt32   // the deadline of a visitor who never gives up
	ghostsShare = 0.95            // minimum fraction of the fans' passes in the baseline run
	farmShare   = 0.95            // minimum fraction of the fans' fair share of passes
	campShare   = 0.9             // likewise, against campers
)

// applyAdversary sets the defaults for a run with an adversary: no faults, and enough tickets for every visitor.
func (c *Config) applyAdversary() {
	if c.Each == 0 {
		c.Each = 100
	}
	if c.Against != NoAdversary {
		c.Calm, c.Tickets = true, 3*c.People
	}
}

// assignRole makes a person either a fan who never gives up or one of the adversary's bots.
func (w *World) assignRole(p *person) {
	if w.cfg.Against == NoAdversary {
		return
	}
	p.givesUp = noLimit
	switch w.cfg.Against {
	case Farm:
		p.hostile = p.id%2 == 0
	case Campers:
		opens := w.opening()
		if p.hostile = int(p.id) < w.cfg.MaxActive; p.hostile {
			p.arrives = moment(p.random() * float64(opens-6000))
		} else {
			p.arrives = opens + moment(p.random()*campersWait)
		}
	}
}

// addGhosts makes bots join the queue at random edges, taking places for which they never claim a pass. It is called
// each time a legitimate visitor joins.
func (w *World) addGhosts() {
	since := w.now - w.opening()
	comes := w.cfg.Against == Ghosts || w.cfg.Against == Revenants && since <= ghostsUntil
	if since < 0 || !comes {
		return
	}
	for range w.cfg.Each {
		var tid room.Tid
		binary.BigEndian.PutUint64(tid[:], w.adversaryRNG.Uint64())
		binary.BigEndian.PutUint64(tid[8:], w.adversaryRNG.Uint64())
		e := w.edges[w.adversaryRNG.IntN(len(w.edges))]
		rank, _, err := e.room.Stamp(e.clock(), tid, room.ClassArrival)
		e.joins++
		if err == nil && w.cfg.Against == Revenants {
			_, _ = e.room.Settle(e.clock(), tid, rank, false)
		}
	}
}

// camp simulates a bot that never leaves. It renews its pass for as long as the room allows, and then claims a new one.
func (w *World) camp(p *person) {
	switch {
	case p.state != inside:
	case w.now.time().UnixMilli() >= p.pass.Expires:
		p.state = waiting
		w.poll(p)
	default:
		w.renew(p)
		w.later(p, ms(passLife)/3, (*World).camp)
	}
}

// Match compares the admissions of legitimate visitors (fans) with their fair share, in a run with an adversary.
type Match struct {
	Fans  int     // fans admitted
	Fair  float64 // fans that a fair room would admit
	Share float64 // Fans / Fair
	Bound float64 // minimum acceptable Share
}

func (w *World) compareShares() *Match {
	m := &Match{Bound: ghostsShare}
	switch w.cfg.Against {
	case NoAdversary:
		return nil
	case Ghosts, Revenants:
		cfg := w.cfg
		cfg.Against, cfg.Each = baseline, 0
		alone := newWorld(cfg)
		alone.run()
		control, actual := alone.arrivals(), w.arrivals()
		span := control[len(control)*9/10] - control[0]
		m.Fans, m.Fair = countAfterWarmUp(actual, span), float64(countAfterWarmUp(control, span))
	case Farm, Campers:
		if m.Bound = farmShare; w.cfg.Against == Campers {
			m.Bound = campShare
		}
		fans, foes := w.grants(false), w.grants(true)
		until := moment(0)
		if len(fans) > 0 {
			until = fans[len(fans)*9/10]
		}
		fanPasses, _ := slices.BinarySearch(fans, until+1)
		botPasses, _ := slices.BinarySearch(foes, until+1)
		all := 0
		for i := range w.people {
			if !w.people[i].hostile {
				all++
			}
		}
		m.Fans, m.Fair = fanPasses, float64(fanPasses+botPasses)*float64(all)/float64(len(w.people))
	}
	m.Share = float64(m.Fans) / max(1, m.Fair)
	return m
}

// grants returns the sorted times at which the room issued passes: to bots if the argument is true, and otherwise to
// fans.
func (w *World) grants(foe bool) []moment {
	list := slices.Clone(w.check.granted[foe])
	slices.Sort(list)
	return list
}

// arrivals returns the sorted admission times of the fans who arrived after the opening, followed by a sentinel.
func (w *World) arrivals() (list []moment) {
	for i := range w.people {
		if p := &w.people[i]; p.granted > 0 && !p.lobby {
			list = append(list, p.granted)
		}
	}
	slices.Sort(list)
	return append(list, noLimit)
}

// countAfterWarmUp counts the admission times in a sorted list that lie within span of the first one, excluding the
// warm-up period: those in [list[0]+warmUp, list[0]+span).
func countAfterWarmUp(list []moment, span moment) int {
	first, _ := slices.BinarySearch(list, list[0]+warmUp)
	last, _ := slices.BinarySearch(list, list[0]+span)
	return max(0, last-first)
}

// FirstViolation runs up to n seeds and stops at the first failed check. Each seed runs the smallSites scenarios and a
// small sale against each adversary. It returns the number of seeds run and the failure, or "" if there was none.
func FirstViolation(n int) (seeds int, why string) {
	for seed := range n {
		configs := smallSites(uint64(seed + 1))
		for _, a := range Adversaries {
			configs = append(configs, SmallAgainst(a, uint64(seed+1)))
		}
		for _, cfg := range configs {
			r, err := Run(cfg)
			if err != nil {
				return seed + 1, err.Error()
			}
			if r.Violations > 0 {
				return seed + 1, r.Fails[0]
			}
		}
	}
	return n, ""
}

// SmallAgainst returns the configuration of a sale against the given adversary. The sale takes a few seconds to
// simulate.
func SmallAgainst(a Adversary, seed uint64) Config {
	cfg := Config{Seed: seed, Against: a, Edges: 2, Lobby: time.Minute, People: 1600, Rate: 10, MaxActive: 1000}
	if a == Campers {
		cfg.People, cfg.Rate, cfg.MaxActive = 600, 50, 60
	}
	return cfg
}
