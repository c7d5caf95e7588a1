package rush

import (
	"maps"
	"slices"
	"time"

	"ticketrush/client/shop"
)

// Summary holds the results of a load test.
type Summary struct {
	Config  Config
	Event   shop.Event
	Room    string
	Pages   bool // the deployment serves the shop, so the fans loaded its pages
	Started time.Time
	Took    time.Duration
	Before  shop.Availability // at the start
	After   shop.Availability // after all orders had reached a final state

	RateAsked float64 // highest admission rate per second that the room published; 0 without a room
	MaxActive int     // the room's number of slots
	Inside    int     // highest number of admitted visitors that the room published

	Counts
	CameAgain              int
	AdmittedPerS           float64 // admission rate while the queue was not empty
	Wait, Hold, Pay, Issue Spread
	Refusals, Faults       []Count
	Rows                   []Row

	// Results of the final check of each order.
	SeatsSold     int      // increase in the event's sold count
	SeatsPaid     int      // seats and units in paid or issued orders
	TicketsIssued int      // distinct tickets for distinct seats or units
	Unsettled     []string // orders that did not reach a final state
	Oversold      []string // duplicate tickets, or sales above the capacity
	Lost          []string // acknowledged holds, orders or payments that disappeared

	TimedOut, Interrupted bool
	Verdict               []Check
}

// Count is the number of occurrences of one kind of rejection or error.
type Count struct {
	What  string
	Times int
}

// recordFrontier updates the summary's peak values from the room's public status document.
func (s *Summary) recordFrontier(f shop.Frontier) {
	s.RateAsked = max(s.RateAsked, f.Rate)
	s.MaxActive = max(s.MaxActive, f.MaxActive)
	s.Inside = max(s.Inside, f.Inside)
}

// collect copies the tally's totals into s.
func (s *Summary) collect(t *tally) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s.Counts, s.CameAgain = t.count, max(0, t.count.Arrived-s.Config.Fans-s.Config.Bots)
	s.Farm.Networks = farmNetworks
	s.AdmittedPerS = t.admissionRate()
	s.Wait, s.Hold, s.Pay, s.Issue = t.wait.spread(), t.hold.spread(), t.pay.spread(), t.issue.spread()
	s.Refusals, s.Faults = sortByFrequency(t.rejections), sortByFrequency(t.errors)
	s.Rows = slices.Clone(t.rows)
	s.Oversold = append(s.Oversold, t.receipts.doubled...)
	s.Lost = append(s.Lost, t.receipts.lost...)
}

// sortByFrequency returns the counts in m, most frequent first.
func sortByFrequency(m map[string]int) []Count {
	list := make([]Count, 0, len(m))
	for _, what := range slices.Sorted(maps.Keys(m)) {
		list = append(list, Count{what, m[what]})
	}
	slices.SortStableFunc(list, func(a, b Count) int { return b.Times - a.Times })
	return list
}

func total(list []Count) (n int) {
	for _, c := range list {
		n += c.Times
	}
	return n
}
