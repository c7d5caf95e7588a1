package returned

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/returns"
	"ticketrush/stockd/stock"
)

// Config configures a run.
type Config struct {
	Seed    uint64
	Returns int // number of holds to release
	People  int // concurrent buyers; every eleventh is a sniper
	Mutant  Mutant
}

// Mutant names a deliberate bug in the use of the waitlist, which a check must detect.
type Mutant string

// The deliberate bugs that a run can enable, to test that the waitlist's fairness checks detect them.
const (
	NoMutant    Mutant = ""
	NoOrder     Mutant = "no-order"     // every buyer may try a hold at any time
	NoNarrowing Mutant = "no-narrowing" // a buyer allowed one segment may try all
)

// Mutants lists all mutants.
var Mutants = []Mutant{NoOrder, NoNarrowing}

// Result holds the violations and measurements of a run.
type Result struct {
	Fails             []string
	Returned, Holds   int
	Fans, Snipers     int // totals over the run
	PerFan, PerSniper float64
	Abandoned         int
	Left              int32 // free seats at the end
	Passed            time.Duration
	Hash              uint64
}

const (
	event          = stock.EventID(1)
	segments       = 40
	rowsPerSegment = 8
	seatsPerRow    = 16
	sniperEvery    = 50 * time.Millisecond
	partyMax       = 4
	sniperRatio    = 11 // every eleventh newcomer is a sniper
	returnEvery    = 100 * time.Millisecond
	forever        = int64(24 * time.Hour / time.Millisecond)
)

// task is a scheduled event. n orders simultaneous events.
type task struct {
	at time.Duration
	n  int
	do func()
}

type tasks []task

func (t tasks) Len() int           { return len(t) }
func (t tasks) Less(i, j int) bool { return t[i].at < t[j].at || t[i].at == t[j].at && t[i].n < t[j].n }
func (t tasks) Swap(i, j int)      { t[i], t[j] = t[j], t[i] }
func (t *tasks) Push(x any)        { *t = append(*t, x.(task)) }
func (t *tasks) Pop() any {
	old := *t
	last := old[len(old)-1]
	*t = old[:len(old)-1]
	return last
}

// segment simulates the owner of one segment: its in-memory stock, and the times that keep its commits and its
// availability reports to the waitlist in order.
type segment struct {
	engine     *stock.Segment
	no         stock.SegmentNo
	lastReturn time.Duration
	nextCommit time.Duration // when the last queued commit completes
	lastReport time.Duration // when the last report reaches the waitlist
}

type world struct {
	Config
	now      time.Duration
	n        int
	tasks    tasks
	rng      *rand.Rand
	waitlist *returns.Waitlist
	segments []*segment
	people   []*person // buyers who have not paid yet
	joined   int
	sold     map[uuid.UUID]bool
	result   Result
	tickets  [2]int // sold to fans and to snipers
	trials   uint64
}

func newWorld(cfg Config) *world {
	w := &world{Config: cfg, rng: rand.New(rand.NewPCG(cfg.Seed, 1)), sold: map[uuid.UUID]bool{}}
	var seats []stock.SeatSpec
	for r := range rowsPerSegment {
		for i := range seatsPerRow {
			seats = append(seats, stock.SeatSpec{
				Row: int32(r), Block: int32(r), X: float32(i), Y: float32(r), Distance: float32(r*20 + i),
			})
		}
	}
	layout, err := stock.NewLayout(seats)
	if err != nil {
		panic(err)
	}
	var places []returns.Place
	for i := range segments {
		no := stock.SegmentNo(i + 1)
		w.segments = append(w.segments, &segment{engine: stock.NewSegment(layout, event, no), no: no})
		places = append(places, returns.Place{No: no, Home: no, Categories: 1})
	}
	w.waitlist = returns.NewWaitlist(places)
	return w
}

func (w *world) after(d time.Duration, do func()) {
	w.n++
	heap.Push(&w.tasks, task{w.now + d, w.n, do})
}

// clock returns the simulated wall time.
func (w *world) clock() time.Time { return time.Unix(1_800_000_000, 0).Add(w.now) }

func (w *world) between(a, b time.Duration) time.Duration {
	return a + time.Duration(w.rng.Int64N(int64(b-a)))
}

// networkDelay returns a random message latency, which is occasionally high.
func (w *world) networkDelay() time.Duration {
	if w.rng.IntN(20) == 0 {
		return w.between(5*time.Millisecond, 60*time.Millisecond)
	}
	return w.between(200*time.Microsecond, 3*time.Millisecond)
}

func (w *world) id() (id uuid.UUID) {
	for i := range id {
		id[i] = byte(w.rng.Uint32())
	}
	return id
}

func (w *world) fail(format string, args ...any) {
	w.result.Fails = append(w.result.Fails, fmt.Sprintf("%v: ", w.now)+fmt.Sprintf(format, args...))
}

// apply runs a command on a segment. It runs the callback after the commit, or immediately if no commit is needed.
func (w *world) apply(s *segment, cmd stock.Command, answer func(stock.Answer)) {
	cmd.Event, cmd.Segment = event, s.no
	effect := s.engine.Apply(cmd, w.now.Milliseconds())
	if effect.Op == nil {
		answer(effect.Answer)
		return
	}
	s.nextCommit = max(s.nextCommit, w.now) + w.between(time.Millisecond, 8*time.Millisecond)
	w.after(s.nextCommit-w.now, func() {
		a := s.engine.Settle(effect.Op, stock.OutcomeApplied, w.now.Milliseconds())
		w.report(s)
		answer(a)
	})
}

// report sends a segment's availability to the waitlist. Reports of one segment arrive in order.
func (w *world) report(s *segment) {
	r := returns.Report{Segment: s.no, Free: s.engine.Counts().Free, Run: s.engine.LargestRun()}
	s.lastReport = max(s.lastReport, w.now+w.networkDelay())
	w.after(s.lastReport-w.now, func() { w.waitlist.Report(r) })
}
