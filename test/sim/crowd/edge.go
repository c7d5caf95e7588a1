package crowd

import (
	"encoding/json"
	"fmt"
	"time"

	"ticketrush/room"
	"ticketrush/room/draw"
)

// edge is a simulated edge process: a room.Edge with a skewed clock and a connection to the owner.
type edge struct {
	w      *World
	name   string
	room   *room.Edge
	offset time.Duration // clock offset
	drift  float64       // clock drift in seconds per second
	up     bool
	cut    bool // disconnected from the owner
	runs   int  // number of process starts
	syncs  int  // number of syncs sent, to detect stale responses
	joins  int  // number of places issued
	ranker *draw.Ranker
	keeper *keeper // of the current process; nil in a sale
}

func newEdge(w *World, n int) *edge {
	e := &edge{
		w: w, name: fmt.Sprintf("edge-%d", n), offset: time.Duration(w.rng.Int64N(int64(time.Minute))) - 30*time.Second,
		drift: (w.rng.Float64() - 0.5) * 200e-6,
	}
	e.start()
	return e
}

// clock returns the time of the edge's machine.
func (e *edge) clock() time.Time {
	passed := time.Duration(e.w.now) * time.Millisecond
	return epoch.Add(passed + time.Duration(float64(passed)*e.drift) + e.offset)
}

func (e *edge) start() {
	e.up, e.ranker = true, nil
	e.runs++
	e.room = room.NewEdge(e.name, uint64(e.clock().UnixNano()), e.clock())
	if e.w.site != nil {
		e.keeper = &keeper{edge: e}
	}
}

// drawRank returns a person's rank in the lobby's lottery, or 0 if the edge does not have the result yet.
func (e *edge) drawRank(p *person) uint64 {
	if e.ranker == nil {
		d := e.room.Draw()
		if d == nil || d.Drawn == nil {
			return 0
		}
		e.ranker = draw.NewRanker(d.Drawn.Seed)
	}
	return e.ranker.Rank(draw.Tid(p.tid()))
}

// sync sends a report to the owner, handles the response, and schedules the next sync.
func (e *edge) sync() {
	w, run := e.w, e.runs
	if !e.up {
		return
	}
	e.syncs++
	asked, sent := e.syncs, e.clock()
	again := func() {
		if e.up && e.runs == run && e.syncs == asked {
			e.sync()
		}
	}
	w.after(1000, again) // retry after a timeout
	p := e.room.Report(sent)
	text, err := json.Marshal(p)
	if err != nil {
		panic(err)
	}
	if e.cut {
		return
	}
	w.after(w.networkDelay(), func() {
		if e.cut || !w.owner.up {
			return
		}
		var report room.Report
		if err := json.Unmarshal(text, &report); err != nil {
			panic(err)
		}
		w.owner.sync(&report, func(answer []byte) {
			w.after(w.networkDelay(), func() {
				if e.cut || !e.up || e.runs != run || e.syncs != asked {
					return
				}
				e.handleResponse(sent, &p, answer)
				w.after(ms(e.room.NextSync(e.clock())), again)
			})
		})
	})
}

func (e *edge) handleResponse(sent time.Time, p *room.Report, answer []byte) {
	var a room.Answer
	if err := json.Unmarshal(answer, &a); err != nil {
		panic(err)
	}
	if e.w.cfg.Mutant == StampsOwnTime {
		a.Now = (sent.UnixMilli() + e.clock().UnixMilli()) / 2
	}
	e.room.Took(sent, e.clock(), p, &a)
	if e.keeper != nil {
		e.keeper.synced()
	}
}

// restart stops the process and starts a new one after the given downtime.
func (e *edge) restart(down moment) {
	if !e.up {
		return
	}
	e.up = false
	e.w.check.faults["edge restarted"]++
	e.w.after(down, e.startAndSync)
}

func (e *edge) startAndSync() {
	e.start()
	e.sync()
}

// cutOff disconnects the edge from the owner for d.
func (e *edge) cutOff(d moment) {
	if e.cut {
		return
	}
	e.cut = true
	e.w.check.faults["edge cut off"]++
	e.w.after(d, func() { e.cut = false })
}
