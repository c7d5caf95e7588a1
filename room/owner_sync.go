package room

import "time"

// EdgeState is the owner's record of an edge.
type EdgeState struct {
	ID          uint8  `json:"id"`
	Incarnation uint64 `json:"incarnation"`
	Since       int64  `json:"since"` // first sync of this incarnation
	Heard       int64  `json:"heard"` // last sync; stale in a stored snapshot
	Lines       lines  `json:"lines"` // places issued by this incarnation

	Told uint64 `json:"told,omitempty"` // lobby tids reported by this incarnation

	met    bool // the edge has synced with this owner
	acked  uint64
	whole  bool // this owner has the complete Lines, so incremental reports suffice
	closed bool // the edge has sent its final lobby report
}

// Sync applies an edge's report. Call Answer once all changes so far are stored.
func (r *Room) Sync(now time.Time, p *Report) error {
	if err := p.Validate(); err != nil {
		return err
	}
	at := r.advanceClock(now)
	e, err := r.registerEdge(at, p)
	if err != nil {
		return err
	}
	e.Heard, e.met = at, true
	if !p.Idle {
		r.pacer.traffic.note(at)
	}
	same := p.Fence == r.fence
	if same {
		e.acked = max(e.acked, min(p.Voids, r.voids.last))
	}
	if p.Edition == r.state.Edition {
		idle := r.waiting(GroupMain)+r.waiting(GroupSlow) == 0
		overtaken := r.overtakenTotals(e)
		e.whole = r.mergeLines(e, p, same)
		r.observeOvertaken(e, overtaken)
		r.lobbyReport(e, p.Edge, &p.Lobby)
		if idle && r.phase(at) == PhaseOpen {
			r.moveFrontier(at) // the queue was empty, so call the new arrivals immediately
		}
	}
	r.recordSwitches(e, p)
	r.auto.observePressure(p.Pressure)
	r.auto.observeLatency(p.P99Ms)
	r.releaseSlots(at)
	return nil
}

// Answer returns the response to a report that Sync has applied. The driver adds the document.
func (r *Room) Answer(now time.Time, p *Report) (Answer, error) {
	at := r.advanceClock(now)
	e := r.state.Edges[p.Edge]
	if e == nil || e.Incarnation != p.Incarnation {
		return Answer{}, ErrEdgeTwice
	}
	voids, more := r.voids.after(e.acked, at)
	return Answer{
		Fence: r.fence, Now: at, ID: e.ID, Edition: r.state.Edition, Base: r.state.Base, Phase: r.phase(at),
		Through: r.state.Through, Frontier: r.published,
		Whole: p.Edition == r.state.Edition && !e.whole, Voids: voids, More: more, Since: r.since, Lobby: r.lobbyAnswer(e),
		Filter: r.state.Filter, Sessions: true, Edges: r.liveEdges(at),
	}, nil
}

// liveEdges returns how many edges have synced within their lease.
func (r *Room) liveEdges(at int64) (n int) {
	for _, e := range r.state.Edges {
		if at < e.Heard+edgeLease {
			n++
		}
	}
	return n
}

// registerEdge returns the state of the reporting edge, creating it for a new edge or incarnation.
func (r *Room) registerEdge(at int64, p *Report) (*EdgeState, error) {
	e := r.state.Edges[p.Edge]
	switch {
	case e != nil && p.Incarnation == e.Incarnation:
		return e, nil
	case e != nil && p.Incarnation < e.Incarnation, e != nil && e.met && at < e.Heard+edgeReplaceAfter:
		return nil, ErrEdgeTwice
	case e != nil:
		r.checkpointCounts()
		r.record(Record{Kind: KindEdge, Edge: p.Edge, ID: e.ID, Incarnation: p.Incarnation, Since: at})
		return r.state.Edges[p.Edge], nil
	}
	id, err := r.freeID(at)
	if err != nil {
		return nil, err
	}
	r.record(Record{Kind: KindEdge, Edge: p.Edge, ID: id, Incarnation: p.Incarnation, Since: at})
	return r.state.Edges[p.Edge], nil
}

// checkpointCounts records unsaved queue counts before an edge's process (incarnation) is retired. Later checkpoints
// cover only current incarnations, so the next owner would otherwise lose these counts.
func (r *Room) checkpointCounts() {
	if r.unmarked {
		r.mark(r.now)
	}
}

// freeID returns the lowest unused edge ID. It first removes edges that have not synced for edgeIDTTL.
func (r *Room) freeID(at int64) (uint8, error) {
	var taken [256]bool
	for name, e := range r.state.Edges {
		if at >= e.Heard+edgeIDTTL {
			r.checkpointCounts()
			r.record(Record{Kind: KindEdgeGone, Edge: name})
			continue
		}
		taken[e.ID] = true
	}
	for id := 1; id < len(taken); id++ {
		if !taken[id] {
			return uint8(id), nil
		}
	}
	return 0, ErrEdgesFull
}

// mergeLines applies the queue counts in a report. It returns false if the edge has to resend its complete rank
// histograms (Report.Lines).
func (r *Room) mergeLines(e *EdgeState, p *Report, same bool) bool {
	known := same && e.whole // the owner's counts match those it acknowledged to the edge
	ok := true
	for class := range p.Lines {
		g, l := &p.Lines[class], &e.Lines[class]
		switch told, have := g.Total(), l.Total(); {
		case g.From == 0 && told > 0 && told >= have: // with an equal total, it corrects the order
			*l = Line{}
			l.append(g)
			r.unmarked = true
		case told <= have && (known || g.From == 0): // nothing new, or a duplicate report
		case known && g.From == have && g.Buckets[0].Last > l.Last(): // told > have, so there is a bucket
			l.append(g)
			r.unmarked = true
		default:
			ok = false
		}
		l.downsample(r.bucketsPerEdge())
	}
	return ok
}

// bucketsPerEdge returns the bucket limit for one edge's rank histogram. The limit shrinks as edges are added, which
// keeps sums over all edges fast without losing overall resolution.
func (r *Room) bucketsPerEdge() int { return max(64, 2*bucketsMax/max(1, len(r.state.Edges))) }
