package line

import (
	"math"
	"sync"
	"time"
)

const (
	latencySlot         = 250 * time.Millisecond
	latencyWindow       = 20  // slots in the percentile window: 5 s
	latencyPendingSlots = 240 // slots that track pending requests: 1 min; older requests count as that old
	latencyMinSamples   = 20  // below this, p99 returns 0
	latencyOctave       = 8   // buckets per doubling, which makes each 9% wide
	latencyBuckets      = 17 * latencyOctave
)

// latency is a fixed-size histogram of the site's time to response headers. Pending requests count with their age, so
// that a site that hangs does not appear healthy.
type latency struct {
	mu        sync.Mutex
	origin    time.Time // start of the first slot
	completed [latencyWindow]struct {
		slot  int64
		count [latencyBuckets]uint32
	}
	pending [latencyPendingSlots]struct {
		slot  int64
		count uint32
	}
	oldest int64 // pending requests up to this slot are counted in old
	old    uint32
}

// begin records the start of a request, and returns its time slot. The caller passes the slot to latency.end.
func (l *latency) begin(now time.Time) (slot int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.origin.IsZero() {
		l.origin = now
	}
	slot = l.slot(now)
	o := &l.pending[slot%latencyPendingSlots]
	if o.slot < slot {
		l.old += o.count
		l.oldest = max(l.oldest, o.slot)
		o.slot, o.count = slot, 0
	}
	o.count++
	return slot
}

// end records the latency of a request that began in the given time slot.
func (l *latency) end(slot int64, took time.Duration, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if o := &l.pending[slot%latencyPendingSlots]; o.slot == slot {
		o.count--
	} else {
		l.old--
	}
	at := l.slot(now)
	a := &l.completed[at%latencyWindow]
	if a.slot != at {
		a.slot = at
		clear(a.count[:])
	}
	a.count[bucket(took)]++
}

// slot returns the number of the time slot that contains the given time. Numbers start at 1, so that an unused slot is
// older than all others.
func (l *latency) slot(now time.Time) int64 { return 1 + int64(max(0, now.Sub(l.origin))/latencySlot) }

// bucket returns the histogram bucket of d. Bucket 0 holds durations of up to a millisecond.
func bucket(d time.Duration) int {
	ms := float64(d) / float64(time.Millisecond)
	if ms <= 1 {
		return 0
	}
	return min(latencyBuckets-1, int(math.Ceil(latencyOctave*math.Log2(ms))))
}

// p99 returns the 99th percentile of the last 5 s, rounded up by at most 10%. It returns 0 if there are too few
// samples.
func (l *latency) p99(now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.origin.IsZero() {
		return 0
	}
	var all [latencyBuckets]uint32
	at := l.slot(now)
	for i := range l.completed {
		if a := &l.completed[i]; a.slot > at-latencyWindow && a.slot <= at && a.slot > 0 {
			for b, n := range a.count {
				all[b] += n
			}
		}
	}
	// Count a pending request only once it is slower than the percentile. A younger one carries no information.
	usual, _ := percentile(&all)
	for i := range l.pending {
		if o := &l.pending[i]; o.count > 0 {
			if b := bucket(time.Duration(at-o.slot-1) * latencySlot); b > usual {
				all[b] += o.count
			}
		}
	}
	if b := bucket(latencyPendingSlots * latencySlot); b > usual {
		all[b] += l.old
	}
	b, n := percentile(&all)
	if n < latencyMinSamples {
		return 0
	}
	return time.Duration(math.Exp2(float64(b)/latencyOctave) * float64(time.Millisecond))
}

// percentile returns the bucket of the 99th percentile, and the number of samples.
func percentile(all *[latencyBuckets]uint32) (at int, n uint64) {
	for _, c := range all {
		n += uint64(c)
	}
	left := n / 100 // samples allowed above the percentile
	for at = latencyBuckets - 1; at > 0; at-- {
		if uint64(all[at]) > left {
			break
		}
		left -= uint64(all[at])
	}
	return at, n
}

// StartTimer starts measuring a site response. Call the returned function when the headers arrive; further calls have
// no effect.
func (k *Room) StartTimer() (done func()) {
	l, began := &k.latency, time.Now()
	slot := l.begin(began)
	return sync.OnceFunc(func() {
		now := time.Now()
		l.end(slot, now.Sub(began), now)
	})
}
