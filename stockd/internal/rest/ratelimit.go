package rest

import (
	"hash/maphash"
	"math"
	"net/http"
	"net/netip"
	"sync"
	"time"
)

// RateLimiter bounds the requests of one client, so that scraping and floods do not cost the sale. Its memory is
// bounded: clients share a fixed table of cells, and a client that takes a cell from another starts with a full bucket.
// So a flood of clients can only make the limit milder, and never locks anybody out.
type RateLimiter struct {
	perSecond, burst float64
	seed             maphash.Seed
	shards           [64]limitShard
}

type limitShard struct {
	mu    sync.Mutex
	cells [1024]limitCell // guarded by mu
}

type limitCell struct {
	client uint64
	left   float64
	at     time.Time
}

// NewRateLimiter allows bursts of twice the rate. Nil, for a rate below 0, allows everything.
func NewRateLimiter(perSecond float64) *RateLimiter {
	if perSecond < 0 {
		return nil
	}
	return NewBurstLimiter(perSecond, 2*perSecond)
}

// NewBurstLimiter returns a limiter with the given rate and burst size.
func NewBurstLimiter(perSecond, burst float64) *RateLimiter {
	return &RateLimiter{perSecond: perSecond, burst: burst, seed: maphash.MakeSeed()}
}

// Allow takes one token from the client's bucket. If the bucket is empty, it returns the time until the next token and
// false. weight scales the rate and the burst, for addresses that many visitors share.
func (l *RateLimiter) Allow(client string, weight float64, now time.Time) (time.Duration, bool) {
	if l == nil {
		return 0, true
	}
	h, shard, cell := l.find(client)
	shard.mu.Lock()
	defer shard.mu.Unlock()
	burst, rate := l.burst*weight, l.perSecond*weight
	if cell.client != h {
		*cell = limitCell{client: h, left: burst, at: now}
	}
	cell.left = math.Min(burst, cell.left+rate*now.Sub(cell.at).Seconds())
	cell.at = now
	if cell.left < 1 {
		return time.Duration((1 - cell.left) / rate * float64(time.Second)), false
	}
	cell.left--
	return 0, true
}

// Refund returns the token that Allow took.
func (l *RateLimiter) Refund(client string) {
	if l == nil {
		return
	}
	h, shard, cell := l.find(client)
	shard.mu.Lock()
	defer shard.mu.Unlock()
	if cell.client == h {
		cell.left++
	}
}

func (l *RateLimiter) find(client string) (hash uint64, shard *limitShard, cell *limitCell) {
	hash = maphash.String(l.seed, client)
	shard = &l.shards[hash%uint64(len(l.shards))]
	return hash, shard, &shard.cells[hash/uint64(len(l.shards))%uint64(len(shard.cells))]
}

// AddressKey returns the rate-limit key of the client's address, and its weight. An IPv6 /64 counts as one address.
func (s *Shared) AddressKey(r *http.Request, behind float64) (name string, weight float64) {
	ip := s.ClientIP(r)
	if addr, err := netip.ParseAddr(ip); err == nil && addr.Is6() {
		line, _ := addr.Prefix(64) // fails for longer ones than an address has
		ip = line.String()
	}
	return "ip " + ip, behind
}
