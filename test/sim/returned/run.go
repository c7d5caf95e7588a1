package returned

import (
	"container/heap"
	"hash/fnv"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Run runs the simulation until one minute after the last hold is released.
func Run(cfg Config) Result {
	w := newWorld(cfg)
	w.holdAll()
	for range cfg.People {
		w.join()
	}
	course := fnv.New64a()
	for end := time.Duration(0); len(w.tasks) > 0 && (end == 0 || w.now < end); {
		t := heap.Pop(&w.tasks).(task)
		w.now = t.at
		t.do()
		if end == 0 && w.result.Returned >= cfg.Returns {
			end = w.now + time.Minute
		}
	}
	r := &w.result
	r.Passed = w.now
	r.PerFan = float64(w.tickets[0]) / float64(r.Fans)
	r.PerSniper = float64(w.tickets[1]) / float64(r.Snipers)
	for _, s := range w.segments {
		r.Left += s.engine.Counts().Free
	}
	for _, n := range []int64{int64(w.now), int64(w.n), int64(w.tickets[0]), int64(w.tickets[1])} {
		for i := range 8 {
			course.Write([]byte{byte(n >> (8 * i))})
		}
	}
	r.Hash = course.Sum64()
	return *r
}

// holdAll holds all seats in parties of one to four, and schedules the releases that return seats to sale.
func (w *world) holdAll() {
	type old struct {
		s    *segment
		hold uuid.UUID
	}
	var all []old
	for _, s := range w.segments {
		for s.engine.Counts().Free > 0 {
			id := w.id()
			ask := stock.Ask{Quantity: min(int32(1+w.rng.IntN(4)), s.engine.Counts().Free), Together: stock.TogetherAny}
			effect := s.engine.Apply(stock.Command{Kind: stock.KindHold, Event: event, Segment: s.no, Hold: id, Ask: ask,
				TTL: forever, MaxTTL: forever, Request: stock.Request{Scope: id, Key: id, Fingerprint: id}}, 0)
			s.engine.Settle(effect.Op, stock.OutcomeApplied, 0)
			all = append(all, old{s, id})
		}
	}
	w.rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	for i, o := range all[:min(w.Returns, len(all))] {
		at := time.Duration(i) * returnEvery
		w.after(w.between(at, at+10*returnEvery), func() { w.release(o.s, o.hold) })
	}
}
