package crowd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"ticketrush/room"
	"ticketrush/room/draw"
)

// owner simulates the room's owner process, with a driver like room/host and a store that survives crashes.
type owner struct {
	w           *World
	up          bool
	runs        int
	room        *room.Room
	body        []byte
	tag         string
	publishedAt time.Time

	inFlight *room.Batch // the batch being stored
	due      bool        // a tick is waiting for that batch
	stored   uint64
	replies  []reply
	claims   map[room.Tid][]func(room.Session, bool, error)

	list   draw.List
	sealed *draw.Sealed
	drawn  *draw.Drawn

	// Contents of the store.
	snapshot []byte
	batches  []room.Batch
	tids     room.Tids
}

// reply is a response that is held back until its batch is stored.
type reply struct {
	seq uint64
	do  func()
}

const (
	storeFast, storeSlow = 2, 60 // commit latency in ms
	compactAfter         = 1500  // batches
	codesAtOnce          = 10_000
	killWait             = 1000 // ms
)

// start starts an owner process, which creates the room or restores it from the store.
func (o *owner) start() {
	now := o.w.now.time()
	o.up, o.inFlight, o.replies, o.stored = true, nil, nil, 0
	o.claims = map[room.Tid][]func(room.Session, bool, error){}
	o.body, o.tag, o.publishedAt = nil, "", time.Time{}
	o.runs++
	var err error
	if o.snapshot == nil {
		if o.room, err = room.New(o.w.set, now); err == nil {
			var secret draw.Secret
			for i := range secret {
				secret[i] = byte(o.w.rng.Uint32())
			}
			o.room.Commit(secret)
			for n := o.w.codes; n > 0 && err == nil; n -= min(n, codesAtOnce) {
				_, err = o.room.IssueCodes(now, min(n, codesAtOnce), "simulated")
			}
		}
	} else {
		err = o.restore(now)
	}
	if err != nil {
		o.w.check.fail("the owner failed to start: %v", err)
		o.up = false
		return
	}
	if b, ok := o.room.Take(now); ok {
		o.persist(&b)
		o.room.Stored()
	}
	o.stored = o.room.Seq()
	if o.snapshot == nil {
		o.compact()
	}
	o.tick(o.runs)
}

// restore loads the room from the store.
func (o *owner) restore(now time.Time) error {
	var state room.State
	if err := json.Unmarshal(o.snapshot, &state); err != nil {
		return err
	}
	r, err := room.Restore(o.w.set, state, o.batches, now)
	if err != nil {
		return err
	}
	o.room, o.list, o.sealed, o.drawn = r, draw.List{}, nil, nil
	for _, tid := range o.tids {
		if err := o.list.Append(draw.Tid(tid)); err != nil {
			return err
		}
	}
	l := r.Lottery()
	if l.Sealed == nil {
		return nil
	}
	if o.sealed = draw.Seal(&o.list); o.sealed.Root() != l.Sealed.Root {
		return fmt.Errorf("the restored lobby list does not match the sealed root")
	}
	if l.Drawn == nil {
		return nil
	}
	if o.drawn, err = o.sealed.Draw(roomName, r.Edition(), l.Drawn.Secret, l.Drawn.Beacon); err == nil {
		r.Member = o.member
	}
	return err
}

func (o *owner) member(tid room.Tid) bool { return o.drawn.Has(draw.Tid(tid)) }

// kill crashes the owner at the worst moment: while it stores a batch that grants a pass. It waits up to killWait for
// such a batch.
func (o *owner) kill(down moment) { o.killBy(o.w.now+killWait, down) }

func (o *owner) killBy(last, down moment) {
	if !o.up {
		return
	}
	grants := o.inFlight != nil && slices.ContainsFunc(o.inFlight.Records,
		func(r room.Record) bool { return r.Kind == room.KindGrant })
	if !grants && o.w.now < last {
		o.w.after(1, func() { o.killBy(last, down) })
		return
	}
	o.up = false
	o.w.check.faults["owner killed"]++
	if o.inFlight != nil && o.w.rng.IntN(2) == 0 {
		o.persist(o.inFlight) // stored but never acknowledged
		o.w.check.faults["… and its last batch was stored"]++
	}
	if o.w.cfg.Mutant == ForgetsGrants {
		o.batches = o.batches[:max(0, len(o.batches)-200)]
	}
	o.w.after(down, o.start)
}

// tick schedules the next tick, and runs this one as soon as no batch is in flight.
func (o *owner) tick(run int) {
	if !o.up || o.runs != run {
		return
	}
	o.w.after(ms(room.TickEvery), func() { o.tick(run) })
	if o.due = o.inFlight != nil; !o.due {
		o.runTick()
	}
}

// runTick advances the room, stores the changes, and then responds to the decided claims.
func (o *owner) runTick() {
	o.due = false
	if o.w.site == nil {
		o.room.Supply(&room.Supply{Left: int64(o.w.ticketsLeft), SoldOut: o.w.ticketsLeft == 0})
	}
	decided := o.room.Tick(o.w.now.time())
	// Sort for determinism.
	slices.SortFunc(decided, func(a, b room.Decision) int { return bytes.Compare(a.Tid[:], b.Tid[:]) })
	o.w.check.ticked(o, decided)
	o.draw()
	o.store(decided)
}

// store writes the room's pending changes, and sends the responses after the commit.
func (o *owner) store(decided []room.Decision) {
	b, ok := o.room.Take(o.w.now.time())
	if !ok {
		o.sendReplies(decided)
		return
	}
	o.inFlight = &b
	if o.w.cfg.Mutant == AnswersTooEarly {
		o.stored = b.Seq
		o.room.Stored()
		o.sendReplies(decided)
	}
	run, took := o.runs, moment(storeFast)+o.w.between(0, 6)
	if o.w.rng.IntN(100) == 0 {
		took += storeSlow
	}
	o.w.after(took, func() {
		if !o.up || o.runs != run {
			return
		}
		o.persist(&b)
		o.inFlight = nil
		for _, tid := range b.Lobby {
			if err := o.list.Append(draw.Tid(tid)); err != nil {
				o.w.check.fail("appending to the lobby list: %v", err)
			}
		}
		if o.w.cfg.Mutant != AnswersTooEarly {
			o.stored = b.Seq
			o.room.Stored()
			o.sendReplies(decided)
		}
		if len(o.batches) > compactAfter && !o.room.Dirty() {
			o.compact()
		}
		switch {
		case o.due:
			o.runTick()
		case len(o.replies) > 0:
			o.store(nil) // requests are waiting
		}
	})
}

// persist appends a batch to the store.
func (o *owner) persist(b *room.Batch) {
	o.tids = append(o.tids, b.Lobby...)
	o.batches = append(o.batches, *b)
	if o.w.site != nil {
		o.w.site.check.stored(b)
	}
}

func (o *owner) compact() {
	state, err := o.room.Snapshot()
	if err == nil {
		o.snapshot, err = json.Marshal(state)
	}
	if err != nil {
		o.w.check.fail("taking a snapshot: %v", err)
	}
	o.batches = nil
}

// sendReplies sends the responses whose batches are stored, and the results of the decided claims.
func (o *owner) sendReplies(decided []room.Decision) {
	n := 0
	for n < len(o.replies) && o.replies[n].seq <= o.stored {
		n++
	}
	ready := o.replies[:n:n]
	o.replies = o.replies[n:]
	for _, r := range ready {
		r.do()
	}
	for _, d := range decided {
		waiting := o.claims[d.Tid]
		delete(o.claims, d.Tid)
		for _, to := range waiting {
			to(d.Session, d.Granted, nil)
		}
	}
}

// call applies the do function to the room. It runs the then callback once the change is stored, or immediately on an
// error.
func (o *owner) call(do func(*room.Room) error, then func(error)) {
	if err := do(o.room); err != nil {
		then(err)
		return
	}
	seq := o.room.Seq()
	if seq <= o.stored {
		then(nil)
		return
	}
	o.replies = append(o.replies, reply{seq, func() { then(nil) }})
	if o.inFlight == nil {
		o.store(nil)
	}
}

func (o *owner) claim(c room.Claim, then func(room.Session, bool, error)) {
	s, ok, waits, err := o.room.Claim(o.w.now.time(), c)
	if waits {
		o.claims[c.Tid] = append(o.claims[c.Tid], then)
		return
	}
	o.call(func(*room.Room) error { return nil }, func(error) { then(s, ok, err) })
}

// sync handles an edge's report and passes the encoded response to the callback.
func (o *owner) sync(p *room.Report, then func([]byte)) {
	o.call(func(r *room.Room) error { return r.Sync(o.w.now.time(), p) }, func(err error) {
		if err != nil {
			o.w.check.faults["sync refused: "+err.Error()]++
			return
		}
		a, err := o.room.Answer(o.w.now.time(), p)
		if err != nil {
			return
		}
		o.updateDocument()
		if p.Have != o.tag {
			a.Document, a.Tag = o.body, o.tag
		}
		o.w.check.checkFrontier(&a)
		if o.w.site != nil {
			o.w.site.check.reported(p, &a)
		}
		text, err := json.Marshal(a)
		if err != nil {
			panic(err)
		}
		then(text)
	})
}

// updateDocument refreshes the room's public document, at most four times a second.
func (o *owner) updateDocument() {
	now := o.w.now.time()
	if now.Sub(o.publishedAt) < room.SyncEvery {
		return
	}
	d := o.room.Document(now)
	d.Room = roomName
	body, tag, err := d.Encode(o.w.key)
	if err != nil {
		o.w.check.fail("encoding the room document: %v", err)
		return
	}
	o.body, o.tag, o.publishedAt = body, tag, now
}

// draw runs the lobby's lottery in two steps, each when it is due: it freezes the list of entrants and records its hash
// (the seal), and later draws their order.
func (o *owner) draw() {
	r, now, run := o.room, o.w.now.time(), o.runs
	if r.BeginSeal(now) {
		o.w.after(300, func() {
			if o.up && o.runs == run {
				o.sealed = draw.Seal(&o.list)
				o.checkDraw(r.Seal(room.Seal{Root: o.sealed.Root(), Count: o.sealed.N()}))
			}
		})
		return
	}
	if _, ok := r.WantsDraw(); !ok || o.sealed == nil || o.drawn != nil {
		return
	}
	secret := *r.Lottery().Secret
	drawn, err := o.sealed.Draw(roomName, r.Edition(), secret, draw.Beacon{})
	if err == nil {
		o.drawn, r.Member = drawn, o.member
		points := slices.Clone(drawn.Histogram(room.LotsMax))
		err = r.Draw(room.Drawn{Seed: drawn.Seed(), Secret: secret}, points)
	}
	o.checkDraw(err)
}

func (o *owner) checkDraw(err error) {
	if err != nil {
		o.w.check.fail("running the draw: %v", err)
	}
}
