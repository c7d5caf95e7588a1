package rush

import (
	"context"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"ticketrush/client/shop"
)

// world holds the state that all simulated buyers share.
type world struct {
	config            Config
	site              *url.URL
	event             shop.Event
	ticketType        string // the type that all fans buy
	hasShop           bool   // the deployment serves the shop's pages for this event and room
	allEvents         bool   // the shop serves all events
	ownPaths          bool   // the event's pages are not / and /buy/
	stock             atomic.Pointer[stock]
	room              string // empty without a waiting room
	fanNetworks       []network
	botNetworks       []network
	observerTransport *http.Transport
	tally             *tally
	labels            map[int][]string // seat IDs by segment, in map order
	hot               [][]string       // contended seats by segment, best first
	hotRequests       atomic.Int64

	over      chan struct{} // closed when the event sells out or no fan will return
	once      sync.Once
	nextVisit chan struct{} // each value starts one resting fan's next visit

	mu      sync.Mutex // guards active and resting; only watch accesses idle
	active  int        // fans yet to arrive or in a visit
	resting int        // fans waiting for another visit
	idle    int        // consecutive polls with no active fan and no free seat
}

// stock is the decoded availability that all fans share. Each fan still downloads the availability and its stream, but
// discards them: decoding would cost the load generator more than serving costs the deployment.
type stock struct {
	shop.Availability
	freeSeats map[int][]int
}

// observer returns a client for the load test's own monitoring requests.
func (w *world) observer() *shop.Client {
	return shop.New(shop.Options{URL: w.config.URL, Key: w.config.APIKey, Transport: w.observerTransport,
		Seen: w.tally.recordResponse})
}

// readStock fetches the availability and publishes it to the fans.
func (w *world) readStock(ctx context.Context, v *shop.Client) (shop.Availability, error) {
	a, err := v.Availability(ctx, w.config.Event)
	if err != nil {
		return a, err
	}
	free, err := v.FreeSeats(ctx, w.config.Event)
	if err == nil {
		w.stock.Store(&stock{a, free})
	}
	return a, err
}

func (w *world) eventPath(suffix string) string { return shop.EventPath(w.config.Event) + suffix }

func (w *world) roomPath(endpoint string) string { return "/.wr/v1/" + w.room + "/" + endpoint }

// finish ends the load test for all waiting fans. It is idempotent.
func (w *world) finish() { w.once.Do(func() { close(w.over) }) }

// endVisit records the end of a visit. The argument reports whether the fan may make another visit.
func (w *world) endVisit(again bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.active--
	if again {
		w.resting++
	}
}

// awaitNextVisit blocks until the fan should visit again. It returns false if the load test ends first.
func (w *world) awaitNextVisit(ctx context.Context) bool {
	select {
	case <-w.nextVisit:
		return true
	case <-w.over:
	case <-ctx.Done():
	}
	return false
}

// fanCounts returns the number of fans that are visiting or yet to arrive, and the number waiting for another visit.
func (w *world) fanCounts() (active, resting int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.active, w.resting
}

// watch polls the frontier and the availability once a second, records them, and calls scheduleVisits.
func (w *world) watch(ctx context.Context, v *shop.Client, frontiers func(shop.Frontier)) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			w.finish()
			return
		case <-w.over:
			return
		case <-tick.C:
		}
		if w.room != "" {
			if f, err := v.Frontier(ctx, w.room); err == nil {
				frontiers(f)
			}
		}
		a, err := w.readStock(ctx, v)
		if err != nil {
			if active, _ := w.fanCounts(); active == 0 {
				w.finish() // no fan is active, and no visit can be scheduled
			}
			continue
		}
		w.tally.recordStock(time.Now(), a)
		w.scheduleVisits(a)
	}
}

// seatsPerVisit is the assumed number of tickets per repeat visit. It determines how many fans return at once.
const seatsPerVisit = 3

// idleMax is the number of seconds that fans between visits wait for held seats to be released before the load test
// ends.
const idleMax = 30

// scheduleVisits ends the load test if no more tickets can be sold. Otherwise, if the queue is empty, it starts enough
// repeat visits to buy the free tickets.
func (w *world) scheduleVisits(a shop.Availability) {
	if !a.Stale && a.Capacity > 0 && a.Sold == a.Capacity {
		w.finish()
		return
	}
	waiting := w.tally.progress(time.Now()).Waiting
	active, resting := w.fanCounts()
	if active == 0 && a.Free == 0 {
		w.idle++
	} else {
		w.idle = 0
	}
	if active == 0 && (resting == 0 || a.Free == 0 && a.Held == 0) || w.idle > idleMax {
		w.finish()
		return
	}
	if waiting > 0 || active > w.config.Fans/4 {
		return
	}
	for range min(resting, (a.Free+seatsPerVisit-1)/seatsPerVisit-active) {
		select {
		case w.nextVisit <- struct{}{}:
			w.mu.Lock()
			w.active++
			w.resting--
			w.mu.Unlock()
		default: // no resting fan is ready to receive
			return
		}
	}
}

const (
	// Competing fans request the first hotRun seats of the best hotSegments segments, one segment at a time.
	hotSegments = 24
	hotRun      = 24
	// requestsPerHotSegment is the number of requests for one hot segment before the fans move to the next.
	requestsPerHotSegment = 40
)

// indexSeats stores the seat IDs of each segment.
func (w *world) indexSeats(m shop.SeatMap) {
	w.labels = map[int][]string{}
	for _, s := range m.Segments {
		for _, seat := range s.Seats {
			w.labels[s.No] = append(w.labels[s.No], seat.ID)
		}
	}
}

// pickSeats returns up to n free seats of a random segment, adjacent if possible.
func (w *world) pickSeats(free map[int][]int, n int, rng *rand.Rand) (seats []string) {
	segments := slices.Sorted(maps.Keys(free))
	if len(segments) == 0 {
		return nil
	}
	segment := segments[rng.IntN(len(segments))]
	list := free[segment]
	start := rng.IntN(max(1, len(list)-n+1))
	for _, i := range list[start:min(start+n, len(list))] {
		if labels := w.labels[segment]; i < len(labels) {
			seats = append(seats, labels[i])
		}
	}
	return seats
}

// selectHotSeats selects the seats that fans compete for: the first seats of the segments in the best categories.
func (w *world) selectHotSeats(m shop.SeatMap) {
	for category := 0; len(w.hot) < hotSegments && category < 8; category++ {
		for _, s := range m.Segments {
			if len(s.Seats) == 0 || s.Seats[0].C != category || len(w.hot) == hotSegments {
				continue
			}
			var run []string
			for _, seat := range s.Seats[:min(hotRun, len(s.Seats))] {
				run = append(run, seat.ID)
			}
			w.hot = append(w.hot, run)
		}
	}
}

// hotSeats returns n adjacent seats of the current hot segment, or nil if it has too few.
func (w *world) hotSeats(rng *rand.Rand, n int) []string {
	if len(w.hot) == 0 {
		return nil
	}
	run := w.hot[int(w.hotRequests.Add(1)/requestsPerHotSegment)%len(w.hot)]
	if len(run) < n {
		return nil
	}
	// Use only four start positions, so that requests collide.
	start := min(rng.IntN(4)*6, len(run)-n)
	return run[start : start+n]
}
