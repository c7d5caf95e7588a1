package rush

import (
	"errors"
	"fmt"
	"math"
	"net/http"
	"slices"
	"sync"
	"time"

	"ticketrush/client/shop"
)

// Row holds the statistics of one second of a load test.
type Row struct {
	Second                                            int
	Arrivals, Admitted, Holds, Sold, Refusals, Errors int // Sold counts tickets; the rest, fans or requests
	Waiting, Inside                                   int // at the end of the second
	Free, Held                                        int // the event's availability; -1 if unknown
}

// tally collects the statistics of a load test. It is safe for concurrent use; one mutex suffices for a few thousand
// calls per second.
type tally struct {
	start time.Time

	mu         sync.Mutex // guards the fields below
	rows       []Row
	count      Counts
	rejections map[string]int // expected rejections, by problem type
	errors     map[string]int // unexpected responses, by description
	wait       samples        // from joining the queue to receiving a pass
	hold       samples        // latency of hold requests
	pay        samples        // from starting the payment to seeing the order paid
	issue      samples        // from paid to tickets
	receipts   receipts
	first      time.Time // first and last admission while others waited
	last       time.Time
}

// Counts holds the totals of a load test.
type Counts struct {
	Arrived, Admitted, Left, Waiting, Inside int
	Holds, HeldSeats                         int
	Released, LeftBehind, RanOut             int
	Orders, Declined, Paid, PaidSeats        int
	Issued, IssuedSeats                      int
	MissedOut, GaveUp                        int
	Requests                                 int
	Farm                                     Farm
}

func newTally(start time.Time) *tally {
	return &tally{start: start, rejections: map[string]int{}, errors: map[string]int{}, receipts: newReceipts()}
}

// row returns the row for a time, appending rows as needed. The caller must hold t.mu.
func (t *tally) row(now time.Time) *Row {
	second := max(0, int(now.Sub(t.start)/time.Second))
	for len(t.rows) <= second {
		r := Row{Second: len(t.rows), Free: -1, Held: -1}
		if n := len(t.rows); n > 0 {
			r.Free, r.Held = t.rows[n-1].Free, t.rows[n-1].Held
		}
		t.rows = append(t.rows, r)
	}
	r := &t.rows[second]
	r.Waiting, r.Inside = t.count.Waiting, t.count.Inside
	return r
}

// update calls f with the totals and the current row, under the lock.
func (t *tally) update(now time.Time, f func(c *Counts, r *Row)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.row(now)
	f(&t.count, r)
	r.Waiting, r.Inside = t.count.Waiting, t.count.Inside
}

func (t *tally) recordArrival(now time.Time) {
	t.update(now, func(c *Counts, r *Row) { c.Arrived++; c.Waiting++; r.Arrivals++ })
}

// recordAdmission records that a fan was admitted, and how long the fan waited in the queue.
func (t *tally) recordAdmission(now time.Time, waited time.Duration) {
	t.update(now, func(c *Counts, r *Row) {
		c.Admitted++
		c.Waiting--
		c.Inside++
		r.Admitted++
		t.wait.add(waited)
		if t.first.IsZero() {
			t.first = now
		}
		if c.Waiting > 0 {
			t.last = now
		}
	})
}

// recordQueueExit records a fan who left the queue without a pass.
func (t *tally) recordQueueExit(now time.Time) {
	t.update(now, func(c *Counts, _ *Row) { c.Waiting-- })
}

func (t *tally) recordDeparture(now time.Time) {
	t.update(now, func(c *Counts, _ *Row) { c.Inside--; c.Left++ })
}

// recordResponse counts a request and classifies a failure as a rejection or an error.
func (t *tally) recordResponse(a shop.Answer) {
	now, p := time.Now(), a.Problem()
	t.mu.Lock()
	t.count.Requests++
	t.mu.Unlock()
	switch {
	case a.Err == nil, shop.Is(a.Err, "queued", "no-place", "proof-required"): // normal responses of the room
	case a.Status == 0:
		err := a.Err
		for errors.Unwrap(err) != nil { // strip addresses, so that equal failures are counted together
			err = errors.Unwrap(err)
		}
		t.recordRejection(now, "connection: "+err.Error()) // a deployment may restart
	case p == nil:
		t.recordError(now, a.Err.Error())
	case p.Status >= 500 && p.Status != http.StatusServiceUnavailable, p.Status == http.StatusMisdirectedRequest:
		t.recordError(now, fmt.Sprintf("%d %s", p.Status, p.Kind()))
	default:
		t.recordRejection(now, p.Kind())
	}
}

func (t *tally) recordRejection(now time.Time, kind string) {
	t.update(now, func(_ *Counts, r *Row) { r.Refusals++; t.rejections[kind]++ })
}

// recordError counts a response that a correct deployment never sends, such as one outside the API contract.
func (t *tally) recordError(now time.Time, what string) {
	t.update(now, func(_ *Counts, r *Row) { r.Errors++; t.errors[what]++ })
}

func (t *tally) recordStock(now time.Time, a shop.Availability) {
	t.update(now, func(_ *Counts, r *Row) { r.Free, r.Held = a.Free, a.Held })
}

// admissionRate returns the admissions per second while the queue was not empty.
func (t *tally) admissionRate() float64 {
	seconds := t.last.Sub(t.first).Seconds()
	if seconds <= 0 {
		return 0
	}
	n := 0
	from, to := int(t.first.Sub(t.start)/time.Second), int(t.last.Sub(t.start)/time.Second)
	for _, r := range t.rows {
		if r.Second >= from && r.Second <= to {
			n += r.Admitted
		}
	}
	return float64(n) / seconds
}

// progress returns the current totals and the row of the last complete second.
func (t *tally) progress(now time.Time) Progress {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.row(now)
	return Progress{Phase: "rush", After: now.Sub(t.start), Counts: t.count, Last: t.rows[max(0, len(t.rows)-2)],
		Refusals: total(sortByFrequency(t.rejections)), Errors: total(sortByFrequency(t.errors))}
}

// samples collects durations. A load test produces only a few hundred thousand, so all are kept and the percentiles are
// exact.
type samples struct {
	all    []time.Duration
	sorted bool
}

func (s *samples) add(d time.Duration) {
	s.all, s.sorted = append(s.all, d), false
}

// quantile returns the q-quantile by the nearest-rank method, or 0 if there are no samples.
func (s *samples) quantile(q float64) time.Duration {
	if len(s.all) == 0 {
		return 0
	}
	if !s.sorted {
		slices.Sort(s.all)
		s.sorted = true
	}
	i := int(math.Ceil(q*float64(len(s.all)))) - 1
	return s.all[min(max(i, 0), len(s.all)-1)]
}

// spread returns the percentiles for the summary.
func (s *samples) spread() Spread {
	return Spread{N: len(s.all), P50: s.quantile(0.5), P95: s.quantile(0.95), P99: s.quantile(0.99), Max: s.quantile(1)}
}

// Spread holds the percentiles of a set of durations. The N field is the number of samples.
type Spread struct {
	N                  int
	P50, P95, P99, Max time.Duration
}
