package botfilter

import (
	"math"
	"net/netip"
	"time"
)

// Neither a delay nor a proof of work limits the places of one address: delays run in parallel, and a native solver is
// many times faster than a phone. Each address is therefore rate limited by a schedule. Above the address's allowance,
// each place is due later than the previous one, by a growing interval. The Patience delay starts only when the place
// is due.

const (
	addressesMax = 16384
	bookingsMax  = 8192

	intervalStep = 250 * time.Millisecond // added to the interval by each place above the allowance
	// an address's count decays, so that there is no reset time that a client could exploit
	countHalfLife = 30 * time.Minute
	bookingRange  = time.Hour   // no place is due further ahead
	quietInterval = time.Second // between an address's unchallenged places while the queue is empty
)

// Pending tracks the bot filter's two delays for a place that has not passed the filter yet: the per-address rate
// limit, and the wait that replaces a proof of work. It is stored in the place's token.
type Pending struct {
	Since time.Time // the start of the Patience delay; in the future until the place is due
	Due   time.Time // the earliest time at which it counts; zero until it is booked
}

// Booking asks the per-address rate limiter for a place's due time: the earliest time at which the place may pass the
// bot filter and count in the queue.
type Booking struct {
	Address netip.Addr // invalid for an address that is not limited
	Tid     [16]byte
	Rank    uint64
	Edition uint16

	Free     int       // Limits.Free; more than the default raises the allowance
	Trusted  bool      // the visitor matches a trust rule
	Edges    int       // how many edges share the address's limit; 0 counts as 1
	Deadline time.Time // when the lobby closes; zero for a place that has a rank
	Preview  bool      // report the delay without using up a place of the address
}

// address is the rate limiter state of an IPv4 address or an IPv6 /64. Times are Unix milliseconds.
type address struct {
	last   int64   // the latest due time
	places float64 // places booked up to last, decayed by countHalfLife
	quiet  int64   // when the allowance for an empty queue is fully restored
}

// bookingKey identifies a place at an address, so that a client that retries without its token keeps its due time.
type bookingKey struct {
	address networkKey
	tid     [16]byte
	rank    uint64
	edition uint16
}

// Schedule applies the per-address rate limit to a place. It books a due time if the place needs one, credits a solved
// proof of work to the place, and sets f.Delay and f.Waited. The caller stores p in the place's token.
//
// A place that is not due yet may move to another address that has a place available now, as if it had joined there. A
// place that would be due after the deadline, or in more than an hour, stays unbooked and may retry.
func (n *Networks) Schedule(now time.Time, b Booking, p *Pending, f *Facts) {
	waited := max(0, latest(now, p.Due).Sub(p.Since))
	due := p.Due
	if due.IsZero() || due.After(now) {
		var booked bool
		if due, booked = n.book(now, &b, p.Due); booked {
			p.Due = due
		}
	}
	start := latest(now, p.Due)
	if f.Solved {
		waited = Patience
	}
	if !p.Due.IsZero() {
		waited = max(waited, start.Sub(p.Due)) // also credits the wait of a client that lost its token
	}
	p.Since = start.Add(-min(waited, Patience))
	f.Delay, f.Waited = max(0, due.Sub(now)), waited
}

// book returns a place's due time (when its address's rate limit lets it pass the bot filter), and whether that time is
// now reserved for it. The held parameter is the place's previous due time, or zero.
func (n *Networks) book(now time.Time, b *Booking, held time.Time) (due time.Time, booked bool) {
	key := bookingKey{n.addressKey(b.Address), b.Tid, b.Rank, b.Edition}
	if key.address == 0 {
		return now, !b.Preview
	}
	n.lock.Lock()
	defer n.lock.Unlock()
	if ms, ok := n.bookings.Peek(key); ok && (held.IsZero() || ms < held.UnixMilli()) {
		if held = time.UnixMilli(ms); !held.After(now) {
			return held, true
		}
	}
	a, known := n.addresses.Get(key.address)
	due = a.next(now, b)
	tooLate := due.Sub(now) > bookingRange || !b.Deadline.IsZero() && !due.Before(b.Deadline)
	switch delayed := due.After(now); {
	case delayed && !held.IsZero():
		return held, true
	case delayed && tooLate, b.Preview:
		return due, false
	}
	a.places, a.last = a.count(due)+1, max(a.last, due.UnixMilli())
	n.addresses.Add(key.address, a)
	if known { // most addresses have one place, and their retries fit within the allowance
		n.bookings.Add(key, due.UnixMilli())
	}
	return due, true
}

// next returns when the address's next place is due.
func (a address) next(now time.Time, b *Booking) time.Time {
	excess := a.count(now) + 1 - b.allowance()
	if excess <= 0 {
		return now
	}
	// The number of places in a given time grows with the inverse square root of the step. With this factor, all edges
	// together issue as many places as a single edge would.
	edges := float64(max(1, b.Edges))
	interval := min(excess*edges*edges*float64(intervalStep), float64(bookingRange))
	if b.Trusted {
		interval /= trustFactor
	}
	return latest(now, time.UnixMilli(a.last+time.Duration(interval).Milliseconds()))
}

func (a address) count(at time.Time) float64 {
	if a.places == 0 {
		return 0
	}
	return a.places * math.Exp2(-float64(max(0, at.UnixMilli()-a.last))/float64(countHalfLife.Milliseconds()))
}

// allowance returns how many places an address gets at this edge without a delay. With several edges, 1.5 times the
// single-edge allowance is divided among them. Each edge still gets at least half of the single-edge allowance, because
// a load balancer may send all of an address's requests to one edge.
func (b *Booking) allowance() float64 {
	places := float64(max(b.Free, FreePlaces))
	if b.Trusted {
		places *= trustFactor
	}
	return places * min(1, max(0.5, 1.5/float64(max(1, b.Edges))))
}

// QuietAllowed reports whether the address's rate limit lets another place skip the filter while the queue is empty. An
// address may use its whole allowance as a burst, and gets one place a second after that.
func (n *Networks) QuietAllowed(now time.Time, b Booking) bool {
	key := n.addressKey(b.Address)
	n.lock.Lock()
	defer n.lock.Unlock()
	a, _ := n.addresses.Peek(key)
	return float64(a.quiet-now.UnixMilli())/float64(quietInterval.Milliseconds()) <= b.allowance()-1
}

// AddQuiet records that a place from addr skipped the bot filter because the queue was empty. It charges the rate limit
// that QuietAllowed checks.
func (n *Networks) AddQuiet(now time.Time, addr netip.Addr) {
	key := n.addressKey(addr)
	if key == 0 {
		return
	}
	n.lock.Lock()
	defer n.lock.Unlock()
	a, _ := n.addresses.Peek(key)
	a.quiet = max(a.quiet, now.UnixMilli()) + quietInterval.Milliseconds()
	n.addresses.Add(key, a)
}

// addressKey returns the key of an IPv4 address or an IPv6 /64; 0 for an invalid address.
func (n *Networks) addressKey(addr netip.Addr) networkKey {
	switch addr = addr.Unmap(); {
	case addr.Is4():
		return n.keyOf(addr, 32)
	case addr.Is6():
		return n.keyOf(addr, 64)
	}
	return 0
}

// forgetAddresses drops the addresses and bookings whose last due time is an hour old.
func (n *Networks) forgetAddresses(now time.Time) {
	expired := now.Add(-time.Hour).UnixMilli()
	for _, a, ok := n.addresses.GetOldest(); ok && max(a.last, a.quiet) <= expired; _, a, ok = n.addresses.GetOldest() {
		n.addresses.RemoveOldest()
	}
	for _, due, ok := n.bookings.GetOldest(); ok && due <= expired; _, due, ok = n.bookings.GetOldest() {
		n.bookings.RemoveOldest()
	}
}

func latest(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
