package returned

import (
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/returns"
	"ticketrush/stockd/stock"
)

// person is a buyer who polls the waitlist until they have bought tickets.
type person struct {
	returns.Asker
	sniper    bool
	firstPoll time.Duration // when the waitlist received the first request, or -1
	lastPoll  time.Duration // when it received the latest
	late      int           // sequence number of the last abandoned hold, or 0
	busy      bool          // has a hold or is requesting one
}

// join adds a new person with the next rank.
func (w *world) join() {
	w.joined++
	p := &person{sniper: w.joined%sniperRatio == 0, firstPoll: -1}
	p.Asker = returns.Asker{Tid: w.id(), Edition: 1, Rank: uint64(w.joined), Wish: returns.Request{
		Categories: 1, Quantity: int32(1 + w.rng.IntN(partyMax)),
	}}
	p.Wish.Together, p.Wish.Run = p.Wish.Quantity > 1, (&stock.Ask{Quantity: p.Wish.Quantity}).ShortestRun()
	if p.sniper {
		w.result.Snipers++
	} else {
		w.result.Fans++
	}
	w.people = append(w.people, p)
	w.after(w.between(0, 5*time.Second), func() { w.poll(p) })
}

// poll queries the waitlist, and then either tries a hold or schedules the next poll.
func (w *world) poll(p *person) {
	w.after(w.networkDelay(), func() {
		if hold, open := w.waitlist.Open(p.Tid); open {
			w.waitlist.Ended(p.Tid, hold, w.sold[hold])
		}
		turn := w.waitlist.Hear(w.clock(), returns.Message{Say: returns.Asks, Asker: p.Asker})
		if p.lastPoll = w.now; p.firstPoll < 0 {
			p.firstPoll = w.now
		}
		switch w.Mutant {
		case NoOrder:
			turn.Allowed, turn.Segments = true, nil
		case NoNarrowing:
			turn.Segments = nil
		}
		if !turn.Allowed {
			w.schedulePoll(p, turn)
			return
		}
		p.busy = true
		w.after(w.networkDelay(), func() { w.tryHold(p, w.candidates(p, turn), stock.TogetherRequired) })
	})
}

// schedulePoll schedules a buyer's next poll of the waitlist: at the suggested interval for ordinary buyers, and after
// sniperEvery for bots.
func (w *world) schedulePoll(p *person, turn returns.Turn) {
	next := time.Duration(turn.NextAsk) * time.Second
	if next = w.between(next*3/4, next*5/4); p.sniper {
		next = sniperEvery
	}
	w.after(next, func() { w.poll(p) })
}

// candidates returns the segments to try, as the API does: those with enough free seats, or else up to three others.
func (w *world) candidates(p *person, turn returns.Turn) []stock.SegmentNo {
	var can, all []stock.SegmentNo
	for _, i := range w.rng.Perm(len(w.segments)) {
		s := w.segments[i]
		if turn.Segments != nil && !slices.Contains(turn.Segments, s.no) {
			continue
		}
		if all = append(all, s.no); s.engine.Counts().Free >= p.Wish.Quantity {
			can = append(can, s.no)
		}
	}
	if len(can) > 0 {
		return can
	}
	return all[:min(len(all), 3)]
}

// tryHold tries the segments in order, first for adjacent seats and then for any seats.
func (w *world) tryHold(p *person, list []stock.SegmentNo, how stock.Together) {
	all := list
	var next func()
	next = func() {
		if len(list) == 0 {
			if how == stock.TogetherRequired && p.Wish.Quantity > 1 {
				w.tryHold(p, all, stock.TogetherPreferred)
				return
			}
			w.after(w.networkDelay(), func() {
				p.busy = false
				w.schedulePoll(p, w.waitlist.Hear(w.clock(), returns.Message{Say: returns.Refused, Asker: p.Asker}))
			})
			return
		}
		s := w.segments[list[0]-1]
		list = list[1:]
		w.after(w.networkDelay(), func() { w.hold(p, s, how, next) })
	}
	next()
}

func (w *world) hold(p *person, s *segment, how stock.Together, next func()) {
	fitted := w.fittingSizes(reportDelay)
	id := w.id()
	w.apply(s, stock.Command{Kind: stock.KindHold, Hold: id, Ask: stock.Ask{Quantity: p.Wish.Quantity, Together: how},
		TTL: forever, MaxTTL: forever, Request: stock.Request{Scope: p.Tid, Key: id, Fingerprint: id}}, func(a stock.Answer) {
		if a.Code != stock.CodeOK {
			next()
			return
		}
		w.after(w.networkDelay(), func() { w.useHold(p, s, a) })
	})
	w.checkNotOvertaken(p, s, fitted)
}

// useHold handles a granted hold. Most people pay and are replaced by a new person; the rest release the hold later and
// resume polling.
func (w *world) useHold(p *person, s *segment, a stock.Answer) {
	w.result.Holds++
	hold := a.Hold.ID
	w.after(w.networkDelay(), func() {
		w.waitlist.Hear(w.clock(), returns.Message{Say: returns.Got, Asker: p.Asker, Hold: hold})
	})
	if w.rng.IntN(10) > 0 {
		w.sold[hold] = true
		w.tickets[index(p.sniper)] += len(a.Hold.Seats)
		w.people = slices.DeleteFunc(w.people, func(o *person) bool { return o == p })
		w.join()
		return
	}
	w.after(w.between(time.Second, 10*time.Second), func() {
		w.result.Abandoned++
		w.release(s, hold)
		p.busy, p.late, p.firstPoll = false, w.result.Abandoned, -1
		w.poll(p)
	})
}

func index(sniper bool) int {
	if sniper {
		return 1
	}
	return 0
}

func (w *world) release(s *segment, hold uuid.UUID) {
	w.result.Returned++
	id := w.id()
	request := stock.Request{Scope: id, Key: id, Fingerprint: id}
	w.apply(s, stock.Command{Kind: stock.KindRelease, Hold: hold, Request: request},
		func(a stock.Answer) {
			if s.lastReturn = w.now; a.Code != stock.CodeOK {
				w.fail("a release returned code %d", a.Code)
			}
		})
}
