package shed

import (
	"container/heap"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// simulation is a deterministic discrete-event model of a node, with a number of slots, a constant service time and
// Poisson arrivals.
type simulation struct {
	gate   *Gate // nil means a single unbounded queue
	slots  int
	serve  time.Duration
	rng    *rand.Rand
	now    time.Duration
	events eventHeap
	order  int

	busy  int
	queue []*request

	served   [classes]int // completed before the client's timeout
	late     [classes]int // completed after it, so wasted
	arrivals [classes]int
	rejected [classes]int
	waits    []time.Duration
	from     time.Duration // end of the warm-up; counting starts here
}

type request struct {
	class   Class
	arrived time.Duration
	ticket  *Ticket
}

type event struct {
	at    time.Duration
	order int
	do    func()
}

type eventHeap []event

func (m eventHeap) Len() int { return len(m) }
func (m eventHeap) Less(i, j int) bool {
	return m[i].at < m[j].at || m[i].at == m[j].at && m[i].order < m[j].order
}
func (m eventHeap) Swap(i, j int) { m[i], m[j] = m[j], m[i] }
func (m *eventHeap) Push(x any)   { *m = append(*m, x.(event)) }
func (m *eventHeap) Pop() any {
	last := (*m)[len(*m)-1]
	*m = (*m)[:len(*m)-1]
	return last
}

// clientTimeout returns the timeout of a class's clients.
func clientTimeout(c Class) time.Duration {
	if c == Browse || c == Look {
		return time.Second
	}
	return 5 * time.Second
}

func newSimulation(t *testing.T, gated bool) *simulation {
	r := &simulation{slots: 16, serve: 16 * time.Millisecond, rng: rand.New(rand.NewPCG(7, 7))} // 1,000 requests/s
	if gated {
		var err error
		if r.gate, err = New(Config{Work: r.slots, Reads: r.slots}); err != nil {
			t.Fatal(err)
		}
	}
	return r
}

func (r *simulation) after(d time.Duration, do func()) {
	r.order++
	heap.Push(&r.events, event{r.now + d, r.order, do})
}

func (r *simulation) run(until time.Duration) {
	for len(r.events) > 0 && r.events[0].at <= until {
		m := heap.Pop(&r.events).(event)
		r.now = m.at
		m.do()
	}
	r.now = until
}

// send schedules arrivals of a class at the given mean rate until the given time.
func (r *simulation) send(c Class, perSecond float64, until time.Duration) {
	if r.now < until {
		r.after(time.Duration(r.rng.ExpFloat64()/perSecond*float64(time.Second)), func() {
			r.arrive(&request{class: c, arrived: r.now})
			r.send(c, perSecond, until)
		})
	}
}

func (r *simulation) arrive(c *request) {
	if r.now >= r.from {
		r.arrivals[c.class]++
	}
	if r.gate == nil {
		if r.busy == r.slots {
			r.queue = append(r.queue, c)
			return
		}
		r.busy++
		r.work(c)
		return
	}
	ticket, why := r.gate.Enter(c.class, r.now)
	if why != Admitted {
		r.reject(c)
		return
	}
	c.ticket = ticket
	if ticket.Ready() == nil {
		r.work(c)
		return
	}
	r.queue = append(r.queue, c)
	r.after(c.class.Patience(), func() {
		if ticket.waiting {
			r.gate.GiveUp(ticket, Age, r.now)
			r.gate.Leave(ticket, r.now)
			r.queue = slices.DeleteFunc(r.queue, func(o *request) bool { return o == c })
			r.reject(c)
		}
	})
}

func (r *simulation) reject(c *request) {
	if r.now >= r.from {
		r.rejected[c.class]++
	}
}

func (r *simulation) work(c *request) { r.after(r.serve, func() { r.done(c) }) }

func (r *simulation) done(c *request) {
	if r.now >= r.from {
		if wait := r.now - c.arrived; wait <= clientTimeout(c.class) {
			r.served[c.class]++
			r.waits = append(r.waits, wait)
		} else {
			r.late[c.class]++
		}
	}
	if r.gate == nil {
		if len(r.queue) == 0 {
			r.busy--
			return
		}
		next := r.queue[0]
		r.queue = r.queue[1:]
		r.work(next)
		return
	}
	r.gate.Leave(c.ticket, r.now)
	r.queue = slices.DeleteFunc(r.queue, func(o *request) bool {
		if o.ticket.waiting {
			return false
		}
		if o.ticket.Decided() == Admitted {
			r.work(o)
		} else {
			r.gate.Leave(o.ticket, r.now)
			r.reject(o)
		}
		return true
	})
}

func (r *simulation) quantile(q float64) time.Duration {
	slices.Sort(r.waits)
	return r.waits[int(q*float64(len(r.waits)-1))]
}

// The load is ten times the capacity for 30 seconds. With the gate, goodput stays above 90% of capacity. With an
// unbounded queue, nearly all responses arrive after the clients' timeouts.
func TestGoodputDoesNotCollapse(t *testing.T) {
	t.Parallel()
	const end = 30 * time.Second
	results := map[bool]*simulation{}
	for _, gated := range []bool{true, false} {
		r := newSimulation(t, gated)
		r.from = 5 * time.Second
		r.send(Hold, 10_000, end)
		r.run(end)
		results[gated] = r
		t.Logf("gate %v: %d requests, %d served in time, %d too late, %d rejected, p50 %v, p99 %v", gated,
			r.arrivals[Hold], r.served[Hold], r.late[Hold], r.rejected[Hold], quantileOrNone(r, .5), quantileOrNone(r, .99))
	}
	with, without := results[true], results[false]
	if capacity := 25 * 1000; with.served[Hold] < capacity*9/10 || with.late[Hold] > 0 {
		t.Errorf("%d of %d were served in time, %d too late", with.served[Hold], capacity, with.late[Hold])
	}
	if with.served[Hold] < 10*without.served[Hold] {
		t.Errorf("an unbounded queue served %d in time; the load is too low to test the gate", without.served[Hold])
	}
	if p99 := with.quantile(.99); p99 > 600*time.Millisecond {
		t.Errorf("p99 latency is %v", p99)
	}
}

func quantileOrNone(r *simulation, q float64) time.Duration {
	if len(r.waits) == 0 {
		return -1
	}
	return r.quantile(q)
}

// The gate sheds public reads first, then new holds. The classes Look and Buy are unaffected.
func TestBuyersAreShedLast(t *testing.T) {
	t.Parallel()
	const end = 30 * time.Second
	r := newSimulation(t, true)
	r.from = 5 * time.Second
	r.send(Browse, 2000, end)
	r.send(Hold, 3000, end)
	r.send(Look, 100, end)
	r.send(Buy, 200, end)
	r.run(end)
	part := func(c Class) float64 { return float64(r.served[c]) / float64(r.arrivals[c]) }
	t.Logf("served: browse %.3f, hold %.3f, look %.3f, buy %.3f; p99 %v", part(Browse), part(Hold), part(Look),
		part(Buy), r.quantile(.99))
	if part(Buy) < 0.999 || part(Look) < 0.999 {
		t.Errorf("buy %.3f and look %.3f were not fully served", part(Buy), part(Look))
	}
	if want := 0.9 * 700 / 3000; part(Hold) < want {
		t.Errorf("holds %.3f, want %.3f, the remaining capacity", part(Hold), want)
	}
	if part(Browse) > part(Hold) {
		t.Errorf("browse %.3f is served better than hold %.3f", part(Browse), part(Hold))
	}
}

// All shares return to 1 within ten seconds of the end of an overload.
func TestSharesRecoverAfterOverload(t *testing.T) {
	t.Parallel()
	r := newSimulation(t, true)
	r.send(Browse, 5000, 10*time.Second)
	r.send(Hold, 10_000, 10*time.Second)
	r.run(10 * time.Second)
	if n := r.gate.Numbers(r.now); n.Share[Browse] > 0.05 || n.Share[Hold] > 0.3 {
		t.Fatalf("during the overload: %+v", n)
	}
	r.run(20 * time.Second)
	for _, c := range Classes() {
		if s := r.gate.Numbers(r.now).Share[c]; s < 1 {
			t.Errorf("%v has a share of %v ten seconds later", c, s)
		}
	}
}

func TestShortBurstIsNotShed(t *testing.T) {
	t.Parallel()
	r := newSimulation(t, true)
	for range 300 { // 300 ms of work at once
		r.arrive(&request{class: Hold})
	}
	r.run(time.Second)
	if r.served[Hold] != 300 {
		t.Errorf("%d of 300 were served", r.served[Hold])
	}
}
