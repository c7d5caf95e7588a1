package crowd

import (
	"errors"
	"math"
	"time"

	"ticketrush/room"
)

const (
	claimWait    = 2 * time.Second // how long a claim waits at the owner
	ownerTimeout = 3000            // an edge's timeout for calls to the owner, in ms
)

// poll checks the person's queue status as the waiting page does, at the room's suggested interval with jitter.
func (w *World) poll(p *person) {
	e := w.edges[p.edge]
	switch {
	case p.state != waiting:
		return
	case w.now > p.givesUp:
		w.settle(p, gaveUp)
		return
	case !e.up:
		p.edge = int16(p.random() * float64(len(w.edges)))
		w.later(p, p.between(500, 2000), (*World).poll)
		return
	}
	now := e.clock()
	if p.rank == 0 {
		p.rank = e.drawRank(p)
	}
	view := e.room.Look(now, p.rank)
	switch view.Standing {
	case room.StandingEligible:
		w.claim(p)
	case room.StandingSoldOut, room.StandingEnded:
		w.settle(p, toldSoldOut)
	default:
		next := ms(view.NextPoll)
		w.later(p, next*3/4+moment(p.random()*float64(next)/2), (*World).poll)
	}
}

// claim requests a pass from the owner.
func (w *World) claim(p *person) {
	p.state = claiming
	c := room.Claim{Tid: p.tid(), Rank: p.rank}
	w.callOwner(p, func(answer func(func())) {
		c.Until = w.now.time().Add(claimWait)
		w.owner.claim(c, func(s room.Session, ok bool, err error) {
			answer(func() { w.claimed(p, s, ok, err) })
		})
	})
}

// callOwner sends a request to the owner through the person's edge. After a timeout the person resumes polling.
func (w *World) callOwner(p *person, request func(answer func(func()))) {
	w.send(w.edges[p.edge], request, func() {
		if p.state == claiming {
			p.state = waiting
		}
		w.later(p, p.between(500, 1500), (*World).poll)
	})
}

// send carries a request from an edge to the owner, and the response back. It calls the timeout callback if either
// message is lost.
func (w *World) send(e *edge, request func(answer func(func())), timeout func()) {
	answered := false
	reach := func(do func()) {
		if !e.cut {
			w.after(w.networkDelay(), do)
		}
	}
	reach(func() {
		if e.cut || !w.owner.up {
			return
		}
		request(func(then func()) {
			reach(func() {
				if !answered && e.up && !e.cut {
					answered = true
					then()
				}
			})
		})
	})
	w.after(ownerTimeout, func() {
		if !answered {
			answered = true
			timeout()
		}
	})
}

func (w *World) claimed(p *person, s room.Session, ok bool, err error) {
	var moved *room.MovedError
	switch {
	case ok:
		w.enter(p, s)
		return
	case errors.As(err, &moved):
		p.rank = moved.Rank
		p.lobby, p.joined, p.bound = false, -1, 0 // exclude from the arrival order checks
		if !p.hostile {
			w.check.late++
		}
	}
	p.state = waiting
	w.later(p, p.between(800, 1200), (*World).poll) // Retry-After: 1
}

// enter admits a person and schedules the rest of the visit.
func (w *World) enter(p *person, s room.Session) {
	p.state, p.pass = inside, s
	if w.check.admitted(p, s) {
		p.granted = moment(s.Admitted - epoch.UnixMilli())
		w.hashEvent('g', s.Rank)
		w.check.granted[p.hostile] = append(w.check.granted[p.hostile], p.granted)
	}
	switch {
	case p.hostile && w.cfg.Against == Campers:
		w.camp(p)
		return
	case p.hostile:
		w.leave(p)
		return
	}
	stay := min(moment(-float64(ms(meanStay))*math.Log(1-p.random())), ms(passLife)*3)
	w.stay(p, stay)
}

// stay renews the pass until the person leaves.
func (w *World) stay(p *person, rest moment) {
	if half := ms(passLife) / 2; rest > half {
		w.later(p, half, func(w *World, p *person) {
			w.renew(p)
			w.stay(p, rest-half)
		})
		return
	}
	w.later(p, rest, (*World).leave)
}

func (w *World) renew(p *person) {
	w.callOwner(p, func(answer func(func())) {
		var s room.Session
		w.owner.call(func(r *room.Room) (err error) {
			s, err = r.Renew(w.now.time(), p.tid(), room.Renewal{Renewal: p.pass.Renewal})
			w.check.checkRenewError(p, err)
			return err
		}, func(err error) {
			answer(func() {
				if err == nil {
					p.pass = s
					w.check.renewed(p, s)
				}
			})
		})
	})
}

// leave ends a person's visit. Most people also release their slot.
func (w *World) leave(p *person) {
	if p.state != inside {
		return
	}
	w.buy(p)
	w.settle(p, gone)
	if p.vanish {
		return
	}
	w.callOwner(p, func(answer func(func())) {
		w.owner.call(func(r *room.Room) error { return r.Leave(w.now.time(), p.tid()) }, func(error) { answer(func() {}) })
	})
}

// redeem requests a place for an access code.
func (w *World) redeem(p *person) {
	w.callOwner(p, func(answer func(func())) {
		var rank uint64
		w.owner.call(func(r *room.Room) (err error) {
			rank, err = r.Redeem(w.now.time(), p.tid(), p.code, codeUses)
			return err
		}, func(err error) {
			answer(func() {
				if err == nil {
					p.rank, p.class, p.lobby = rank, room.ClassPriority, false
					w.check.redeemed(p)
				}
				w.later(p, p.between(500, 1500), (*World).poll)
			})
		})
	})
}
