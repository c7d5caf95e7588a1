package crowd

import (
	"crypto/sha256"
	"encoding/binary"
	"math"

	"ticketrush/room"
)

type state uint8

const (
	coming state = iota
	waiting
	claiming
	inside
	gone // was admitted and has left
	gaveUp
	toldSoldOut
)

// settled reports whether s is a final state.
func (s state) settled() bool { return s >= gone }

// person is a simulated visitor. Each has its own random number generator, so that its behaviour does not depend on the
// order of responses.
type person struct {
	id       int32
	edge     int16
	state    state
	class    room.Class
	home     int16 // the edge that issued the place
	run      int16 // edge.runs at that time
	number   int32 // edge.joins at that time
	hostile  bool  // is one of the adversary's bots
	vanish   bool  // leaves without notifying the room
	lobby    bool  // arrived before the opening
	arrives  moment
	joined   moment // when the place was issued
	granted  moment
	givesUp  moment // when the person stops waiting
	rank     uint64
	bound    float32 // error bound of the arrival timestamp, in ms
	code     uint32  // access code serial number, or 0
	rngState uint64
	pass     room.Session
}

// random returns the person's next random number in [0, 1), using splitmix64.
func (p *person) random() float64 {
	p.rngState += 0x9e3779b97f4a7c15
	z := p.rngState
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return float64((z^z>>31)>>11) / (1 << 53)
}

func (p *person) between(low, high moment) moment {
	return low + moment(p.random()*float64(high-low+1))
}

// tid returns the person's visitor id.
func (p *person) tid() room.Tid {
	sum := sha256.Sum256(binary.BigEndian.AppendUint32(nil, uint32(p.id)))
	return room.Tid(sum[:16])
}

const (
	shareLobby    = 0.5   // arrived before the opening
	shareFlood    = 0.6   // of the rest: arrive right at the opening
	shareSlow     = 0.02  // suspected automation
	shareCode     = 0.003 // with an access code
	shareTwice    = 0.02  // with a second tab
	shareGiveUp   = 0.3
	shareVanish   = 0.2
	shareBuys     = 0.6
	codeUses      = 2
	peoplePerCode = 3 // one more than a code allows
)

// createPeople creates all visitors and schedules their arrival.
func (w *World) createPeople() {
	w.people = make([]person, w.cfg.People)
	w.check.unsettled = len(w.people)
	holders := uint32(0)
	for i := range w.people {
		p := &w.people[i]
		*p = person{id: int32(i), edge: int16(w.rng.IntN(len(w.edges))), class: room.ClassArrival, rngState: w.rng.Uint64(),
			vanish: w.rng.Float64() < shareVanish}
		opens := w.opening()
		switch x := p.random(); {
		case x < shareLobby:
			p.arrives = moment(p.random() * float64(opens-5500))
		case x < shareLobby+(1-shareLobby)*shareFlood:
			p.arrives = opens + moment(-8000*math.Log(1-p.random()))
		default:
			p.arrives = opens + moment(p.random()*150_000)
		}
		switch x := p.random(); {
		case w.cfg.Against != NoAdversary:
			// Use ordinary fans only. Slow-class visitors arrive within one millisecond, and no edge could serve all their
			// ghosts.
		case x < shareSlow:
			p.class = room.ClassSlow
			p.arrives = max(p.arrives, opens)
		case x < shareSlow+shareCode:
			holders++
			p.code = (holders-1)/peoplePerCode + 1
			p.arrives = max(p.arrives, 2000)
		}
		if p.random() < shareGiveUp {
			p.givesUp = max(p.arrives, opens) + moment(-120_000*math.Log(1-p.random()))
		} else {
			p.givesUp = math.MaxInt32
		}
		w.assignRole(p)
		if p.hostile {
			w.check.unsettled--
		}
		w.at(p.arrives, event{person: p.id, do: (*World).join})
		if p.random() < shareTwice {
			w.at(p.arrives+p.between(300, 3000), event{person: p.id, do: (*World).joinAgain})
		}
	}
	w.codes = (holders + peoplePerCode - 1) / peoplePerCode
}

// settle puts a person in a final state, unless the person is already in one.
func (w *World) settle(p *person, as state) {
	if p.state.settled() {
		return
	}
	p.state = as
	if !p.hostile {
		w.check.unsettled--
	}
	w.hashEvent('s', uint64(p.id)<<8|uint64(as))
}

// join requests a place from the person's edge, or from another one if it is down.
func (w *World) join(p *person) {
	e := w.edges[p.edge]
	if !e.up {
		p.edge = int16(p.random() * float64(len(w.edges)))
		w.later(p, p.between(500, 2000), (*World).join)
		return
	}
	rank, err := e.room.Join(e.clock(), p.tid(), p.class)
	if err != nil {
		if w.now > p.givesUp {
			w.settle(p, gaveUp)
			return
		}
		w.later(p, p.between(500, 3000), (*World).join)
		return
	}
	p.rank, p.joined, p.bound, p.lobby = rank, w.now, float32(e.room.Bound(e.clock())), rank == 0
	e.joins++
	p.state, p.home, p.run, p.number = waiting, p.edge, int16(e.runs), int32(e.joins)
	w.addGhosts()
	if p.code != 0 {
		w.redeem(p)
		return
	}
	w.later(p, p.between(500, 1500), (*World).poll)
}

// joinAgain requests a place from a second browser tab.
func (w *World) joinAgain(p *person) {
	e := w.edges[p.edge]
	if p.state != waiting || !e.up || p.lobby || p.code != 0 {
		return
	}
	if rank, err := e.room.Join(e.clock(), p.tid(), p.class); err == nil {
		w.check.checkSecondTab(p, e, rank)
		p.rank = min(p.rank, rank)
	}
}

// buy makes some visitors buy one or two of the remaining tickets.
func (w *World) buy(p *person) {
	if p.random() < shareBuys {
		w.ticketsLeft -= min(w.ticketsLeft, 1+int(p.random()*2))
	}
}
