package sim

import (
	"math/rand/v2"
	"time"
)

// plan is the configuration that a seed generates: cluster size, workload and faults. Each seed enables a random
// subset, so that faults occur both alone and in combination.
type plan struct {
	nodes, segments, clients int
	batchMax                 int
	linger                   time.Duration
	allPartitions            bool  // claim all 4096 partitions, not only those with stock
	wide                     bool  // multi-segment holds
	area, second             bool  // the event has an area; a second event goes on sale later
	areaCapacity             int32 // small, so that the area sells out
	shares                   int32 // number of area shards
	skew                     time.Duration
	chaos                    time.Duration // duration of the fault phase
	every                    time.Duration // mean time between faults
	faults                   []fault

	cancelled bool // the first event is cancelled late in the fault phase
	over      bool // events temporarily become past events
	scarce    bool // seated segments have one or two seats, so that they sell out
	moves     bool // stock moves between allocations
	shop      bool // most buyers pay at a shop with its own provider

	loss         lossKind
	asynchronous bool // the nodes' ledger_replication
	// quietSplit means that the only fault is a second primary, which at first lacks no commit. The barrier then finds no
	// loss, and only the nodes' reports of their servers keep both primaries from selling.
	quietSplit bool
	// hearsay means that the only surviving process knows of the lost commits from its peers' marks alone.
	hearsay bool

	slowNet, duplicates, impatient, eager                      bool
	slowBank, lateBank, doubleBank, silentBank, refusesCapture bool
	// The database clock may jump, in which case hold deadlines are not checked.
	clockJumps                       bool
	clientTimeout                    time.Duration
	limitTid, limitAccount, partyMax int32
}

// sometimes returns true with probability n/10.
func sometimes(rng *rand.Rand, n int) bool { return rng.IntN(10) < n }

func newPlan(rng *rand.Rand, seed uint64) plan {
	p := plan{
		nodes: 2 + rng.IntN(3), segments: 2 + rng.IntN(4), clients: 4 + rng.IntN(6), batchMax: 1 + rng.IntN(8)*rng.IntN(3),
		linger: time.Duration(rng.IntN(3000)) * time.Microsecond, allPartitions: seed%97 == 13, area: sometimes(rng, 6),
		areaCapacity: 1 + rng.Int32N(5), shares: 1 + rng.Int32N(4), second: sometimes(rng, 3),
		chaos:   time.Duration(1800+rng.IntN(1600)) * time.Millisecond,
		every:   time.Duration(50+rng.IntN(350)) * time.Millisecond,
		slowNet: sometimes(rng, 5), duplicates: sometimes(rng, 5), impatient: sometimes(rng, 4), eager: sometimes(rng, 3),
		slowBank: sometimes(rng, 4), lateBank: sometimes(rng, 4), doubleBank: sometimes(rng, 4),
		silentBank: sometimes(rng, 3), refusesCapture: sometimes(rng, 2),
		clockJumps: sometimes(rng, 2), clientTimeout: time.Duration(150+rng.IntN(600)) * time.Millisecond,
		limitTid: 2 + rng.Int32N(4), limitAccount: 3 + rng.Int32N(5), partyMax: 2 + rng.Int32N(4),
	}
	p.wide = sometimes(rng, 5)
	p.cancelled = sometimes(rng, 2)
	p.over = sometimes(rng, 4)
	p.moves = seed%3 == 1
	p.shop = seed%7 == 3
	p.scarce = seed%8 == 5
	if seed%5 == 2 {
		p.loss = []lossKind{laggingStandby, laggingStandby, diskSnapshot, diskSnapshot, twoPrimaries, twoPrimaries,
			twoPrimaries, currentStandby}[rng.IntN(8)]
		p.asynchronous = p.loss == currentStandby || sometimes(rng, 3)
		p.chaos += time.Second
		p.moves, p.second, p.over = false, false, false // these change the ledger outside transactions
	}
	if p.area && p.shares > 1 {
		p.areaCapacity += p.shares * (1 + rng.Int32N(4))
	}
	if sometimes(rng, 6) {
		p.skew = time.Hour
	}
	for _, f := range faults {
		if f.setsClock && !p.clockJumps {
			continue
		}
		if sometimes(rng, f.tenths) {
			p.faults = append(p.faults, f)
		}
	}
	if p.quietSplit = p.loss == twoPrimaries && seed%3 == 0; p.quietSplit {
		p.faults, p.slowNet = nil, false
	}
	p.hearsay = (p.loss == laggingStandby || p.loss == diskSnapshot) && !p.asynchronous && seed%4 == 2
	return p
}
