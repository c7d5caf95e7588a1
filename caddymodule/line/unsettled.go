package line

import (
	"sync"
	"time"
)

// OpenLife is how long a place lives that does not count. A visitor who comes back later gets a new rank.
const OpenLife = 10 * time.Minute

// openPlaces counts the places that were stamped within OpenLife and do not count yet, by their minute: that they end
// takes no timer, and nothing is kept of each.
type openPlaces struct {
	mu      sync.Mutex
	minutes [OpenLife/time.Minute + 1]struct{ at, n int64 }
}

// add changes how many were stamped at a time.
func (o *openPlaces) add(stamped time.Time, n int64) {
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

// count returns how many there are.
func (o *openPlaces) count(now time.Time) (n int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, m := range o.minutes {
		if age := now.Unix()/60 - m.at; age >= 0 && age < int64(len(o.minutes)) {
			n += m.n
		}
	}
	return n
}

// Opened notes a place that does not count yet, and Closed that it does from now on, or that its visitor has another.
func (k *Keeper) Opened(stamped time.Time) { k.open.add(stamped, 1) }

// Closed ends Opened.
func (k *Keeper) Closed(stamped time.Time) {
	if now := k.Now(); stamped.After(now) { // a delayed place; a future minute would displace a current one
		stamped = now
	}
	k.open.add(stamped, -1)
}

// OpenPlaces returns how many places do not count yet.
func (k *Keeper) OpenPlaces() int64 { return k.open.count(k.Now()) }
