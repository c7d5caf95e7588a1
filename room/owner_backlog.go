package room

import "slices"

// Limits of the backlog: the visitors whom the frontier has passed and who keep requesting a pass, but have none yet.
// It grows when more of them arrive than the owner expected, because places were counted only after the frontier had
// passed them, or because visitors return after an outage.
const (
	claimantTTL    = 4000 // ms after its last claim for which a visitor counts; visitors retry within 3 s
	claimantsMax   = 4 * pendingMax
	backlogSeconds = 5  // calls stop when the backlog exceeds this many seconds of the rate
	backlogPoints  = 16 // bounds the published histogram of each group
)

type claimant struct {
	rank uint64
	at   int64 // ms of the last claim
}

type backlog struct {
	claimants map[Tid]claimant
	size      [groups]uint64 // as of the last recount
	histogram histogram      // ranks at the last recount
	counted   int64          // ms of the last recount
	stopped   int64          // ms when the backlog last stopped the main frontier
}

func (b *backlog) add(at int64, tid Tid, rank uint64) {
	if _, known := b.claimants[tid]; known || len(b.claimants) < claimantsMax {
		b.claimants[tid] = claimant{rank, at}
	}
}

// recount removes from the backlog the visitors who were admitted or have stopped requesting a pass, and rebuilds the
// histogram of the remaining ranks.
func (b *backlog) recount(at int64, inside map[Tid]Session) {
	if at < b.counted+openEvery {
		return
	}
	var ranks [groups][]uint64
	for tid, c := range b.claimants {
		if _, entered := inside[tid]; entered || at >= c.at+claimantTTL {
			delete(b.claimants, tid)
			continue
		}
		ranks[groupOf(c.rank)] = append(ranks[groupOf(c.rank)], c.rank)
	}
	b.counted, b.histogram = at, nil
	var before uint64
	for g, list := range ranks {
		if b.size[g] = uint64(len(list)); len(list) == 0 {
			continue
		}
		slices.Sort(list)
		b.histogram = append(b.histogram, Point{list[0] - min(list[0], 1), before})
		step := (len(list) + backlogPoints - 1) / backlogPoints
		for i := (len(list) - 1) % step; i < len(list); i += step {
			b.histogram = append(b.histogram, Point{list[i], before + uint64(i) + 1})
		}
		before += b.size[g]
	}
}

// callable returns how many waiting visitors of a group (main queue or slow lane) the frontier may pass. It returns 0
// while the group's backlog of claimants is enough to use up the admission rate.
func (r *Room) callable(g Group, waiting uint64) uint64 {
	if float64(r.pacer.backlog.size[g]) > backlogSeconds*max(1, r.rate()) {
		if g == GroupMain {
			r.pacer.backlog.stopped = r.now
		}
		return 0
	}
	return waiting
}
