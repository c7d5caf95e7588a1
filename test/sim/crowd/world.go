package crowd

import (
	"crypto/ed25519"
	"encoding/binary"
	"hash"
	"hash/fnv"
	"math/rand/v2"
	"time"

	"ticketrush/room"
)

// moment is true time in milliseconds from the start of the run, when the lobby opens.
type moment int64

// epoch is the start of a run.
var epoch = time.Date(2030, 1, 1, 9, 0, 0, 0, time.UTC)

func (m moment) time() time.Time { return epoch.Add(time.Duration(m) * time.Millisecond) }

func (m moment) duration() time.Duration { return time.Duration(m) * time.Millisecond }

func ms(d time.Duration) moment { return moment(d / time.Millisecond) }

// event is a scheduled call. It runs the function in the any field if that is set, and otherwise calls the do field
// with the given person.
type event struct {
	person int32
	do     func(*World, *person)
	any    func()
}

// World is the state of a run.
type World struct {
	cfg          Config
	set          room.Settings
	rng          *rand.Rand
	adversaryRNG *rand.Rand // separate, so that bots do not change the fans' random numbers
	now          moment
	slots        [][]event // scheduled events by moment
	owner        *owner
	edges        []*edge
	people       []person
	ticketsLeft  int
	codes        uint32
	key          ed25519.PrivateKey
	check        checks
	runHash      hash.Hash64 // hash of the events
	site         *site       // nil in a sale
}

const roomName = "sale"

// maxDuration limits the simulated time after the opening.
const maxDuration = 40 * time.Minute

func newWorld(cfg Config) *World {
	w := &World{
		cfg: cfg, rng: rand.New(rand.NewPCG(cfg.Seed, 7)), adversaryRNG: rand.New(rand.NewPCG(cfg.Seed, 11)),
		slots: make([][]event, ms(cfg.Lobby+maxDuration)), ticketsLeft: cfg.Tickets,
		key: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), runHash: fnv.New64a(),
	}
	w.set = room.Settings{
		Rate: cfg.Rate, MaxActive: cfg.MaxActive, PassLife: passLife, OpensAt: w.opening().time(), Lobby: cfg.Lobby,
	}.WithDefaults()
	if cfg.Against == Campers {
		w.set.StayMax = campersStay
	}
	if cfg.Site {
		w.set, w.site = siteSettings(cfg), newSite(w)
	}
	w.check = newChecks(w)
	w.owner = &owner{w: w}
	for i := range cfg.Edges {
		w.edges = append(w.edges, newEdge(w, i))
	}
	return w
}

// opening returns when the room opens.
func (w *World) opening() moment { return ms(w.cfg.Lobby) }

// at schedules an event. It drops events after the end of the run.
func (w *World) at(m moment, e event) {
	if m = max(m, w.now); m < moment(len(w.slots)) {
		w.slots[m] = append(w.slots[m], e)
	}
}

func (w *World) after(d moment, do func()) { w.at(w.now+d, event{any: do}) }

func (w *World) later(p *person, d moment, do func(*World, *person)) {
	w.at(w.now+d, event{person: p.id, do: do})
}

// between returns a random delay.
func (w *World) between(low, high moment) moment {
	return low + moment(w.rng.Int64N(int64(high-low)+1))
}

// networkDelay returns a random latency between an edge and the owner.
func (w *World) networkDelay() moment {
	if w.rng.IntN(200) == 0 {
		return w.between(40, 250) // retransmitted
	}
	return w.between(1, 20)
}

// hashEvent adds an event to the run's hash.
func (w *World) hashEvent(what byte, n uint64) {
	var b [17]byte
	b[0] = what
	binary.LittleEndian.PutUint64(b[1:], uint64(w.now))
	binary.LittleEndian.PutUint64(b[9:], n)
	w.runHash.Write(b[:])
}

// run simulates the sale until every fan has reached a final state or time runs out.
func (w *World) run() {
	w.createPeople()
	w.start()
	if !w.cfg.Calm {
		w.scheduleFaults()
	}
	if w.cfg.Against != baseline { // skip the expensive checks in the baseline run
		w.after(1000, w.runChecks)
	}
	w.runUntil(func() bool { return w.check.unsettled == 0 && w.now > w.opening() })
}

// start starts the owner and the edges.
func (w *World) start() {
	w.owner.start()
	for _, e := range w.edges {
		w.after(w.between(0, 250), e.sync)
	}
}

// runUntil processes events until the given condition is true or the run's time limit is reached.
func (w *World) runUntil(done func() bool) {
	for ; w.now < moment(len(w.slots)); w.now++ {
		for i := 0; i < len(w.slots[w.now]); i++ { // events may add others to the slot
			switch e := w.slots[w.now][i]; {
			case e.any != nil:
				e.any()
			default:
				e.do(w, &w.people[e.person])
			}
		}
		w.slots[w.now] = nil
		if done() {
			return
		}
	}
}

// runChecks runs the periodic checks once a second.
func (w *World) runChecks() {
	w.check.checkMaxActive()
	w.after(1000, w.runChecks)
}
