package line

import (
	"sync"
	"time"
)

// OpenLife is the TTL of an unsettled place, one that has not passed the bot filter. A visitor who returns later gets a
// new rank.
const OpenLife = 10 * time.Minute

// unsettledCounter counts the places that have not passed the bot filter. It buckets them by the minute in which they
// were issued, so that it needs neither timers nor state per place.
type unsettledCounter struct {
	mu      sync.Mutex
	minutes [OpenLife/time.Minute + 1]struct{ at, n int64 }
}

// add adds n to the count of the places issued in the minute of the given time.
func (o *unsettledCounter) add(stamped time.Time, n int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	at := stamped.Unix() / 60
	m := &o.minutes[at%int64(len(o.minutes))]
	if m.at < at {
		m.at, m.n = at, 0
	}
	if m.at == at {
		m.n = max(0, m.n+n)
	}
}

// count returns the number of unsettled places that have not expired.
func (o *unsettledCounter) count(now time.Time) (n int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, m := range o.minutes {
		if age := now.Unix()/60 - m.at; age >= 0 && age < int64(len(o.minutes)) {
			n += m.n
		}
	}
	return n
}

// Opened counts a place that was issued at the given time and has not passed the bot filter yet.
func (k *Room) Opened(stamped time.Time) { k.unsettled.add(stamped, 1) }

// Closed reverses Opened, when the place passes the bot filter or is replaced.
func (k *Room) Closed(stamped time.Time) {
	if now := k.Now(); stamped.After(now) { // a delayed place; a future minute would displace a current one
		stamped = now
	}
	k.unsettled.add(stamped, -1)
}

// OpenPlaces returns the number of unexpired places that have not passed the bot filter.
func (k *Room) OpenPlaces() int64 { return k.unsettled.count(k.Now()) }
