package chaos

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"ticketrush/stockd/stock"
)

// crowd is the load generator. Its buyers hold, extend, release, order, cancel, pay and refund, half through the edge
// and half directly at the nodes.
type crowd struct {
	endpoints []*endpoint
	seats     *seatIndex
	history   *history
	tally     *tally
	buyers    int
	opsMax    int64

	ops     atomic.Int64 // completed operations
	sales   atomic.Int64 // seats and area units sold
	window  []sync.Mutex // window[i] guards sold[i]
	sold    []map[int]bool
	running sync.WaitGroup
	stop    chan struct{}
	refunds *refundLog
	matinee *matinee
	tickets *receipts
	spare   atomic.Int64 // number of seats that spareSeat has returned
}

// hotSeats is the number of unsold seats at the start of a segment that buyers choose from. It is small so that they
// often compete for the same seat.
const hotSeats = 40

// payMax limits how long a buyer polls an order.
const payMax = 90 * time.Second

func newCrowd(endpoints []*endpoint, p *seatIndex, h *history, b *tally, buyers int, opsMax int64) *crowd {
	n := 0
	for no := range p.segments {
		n = max(n, no)
	}
	c := &crowd{endpoints: endpoints, seats: p, history: h, tally: b, buyers: buyers, opsMax: opsMax,
		stop:    make(chan struct{}),
		refunds: &refundLog{}, matinee: newMatinee(), tickets: &receipts{}, window: make([]sync.Mutex, n+1),
		sold: make([]map[int]bool, n+1)}
	for i := range c.sold {
		c.sold[i] = map[int]bool{}
	}
	return c
}

// start starts the buyers. They stop gracefully when the finish method is called, or immediately when ctx is cancelled.
func (c *crowd) start(ctx context.Context) {
	for i := range c.buyers {
		b := &buyer{crowd: c, endpoint: c.endpoints[i%len(c.endpoints)], rng: rand.New(rand.NewPCG(uint64(i), 7))}
		c.running.Go(func() {
			for c.ops.Load() < c.opsMax {
				select {
				case <-c.stop:
					return
				case <-ctx.Done():
					return
				default:
					if b.rng.IntN(matineeOneIn) > 0 || !b.visitMatinee(ctx) {
						b.visit(ctx)
					}
				}
			}
		})
	}
}

// finish stops the buyers and waits for their current visits to complete.
func (c *crowd) finish() {
	close(c.stop)
	c.running.Wait()
}

// pick chooses a random segment and one or two adjacent seats, starting at one of the segment's first hotSeats unsold
// seats.
func (c *crowd) pick(rng *rand.Rand) (segment int, labels []string) {
	segment = 1 + rng.IntN(sections)
	seats := c.seats.segments[segment]
	c.window[segment].Lock()
	defer c.window[segment].Unlock()
	var free []int
	for i := 0; i < len(seats) && len(free) < hotSeats; i++ {
		if !c.sold[segment][i] {
			free = append(free, i)
		}
	}
	if len(free) == 0 {
		return segment, nil
	}
	first := free[rng.IntN(len(free))]
	labels = []string{seats[first]}
	if next := first + 1; rng.IntN(2) == 0 && next < len(seats) && !c.sold[segment][next] {
		labels = append(labels, seats[next])
	}
	return segment, labels
}

// spareSeat returns a different seat on each call, from the end of a section, which the crowd reaches last.
func (c *crowd) spareSeat() (segment int, label string) {
	n := int(c.spare.Add(1))
	segment = 1 + n%sections
	seats := c.seats.segments[segment]
	return segment, seats[len(seats)-1-n/sections%len(seats)]
}

// markSold removes seats from the pool that buyers choose from. If the sold parameter is false, it adds them back.
func (c *crowd) markSold(labels []string, sold bool) {
	for _, label := range labels {
		id, ok := c.seats.at[label]
		if !ok {
			continue // area units are interchangeable
		}
		seat := stock.SeatID(id)
		c.window[seat.Segment()].Lock()
		c.sold[seat.Segment()][int(seat.Index())] = sold
		c.window[seat.Segment()].Unlock()
	}
}
