package rest

import (
	"hash/maphash"
	"math"
	"net/http"
	"net/netip"
	"sync"
	"time"
)

// RateLimiter is a per-client token bucket that protects the sale from scraping and request floods. It uses constant
// memory: clients are hashed into a fixed table, and a client that evicts another starts with a full bucket. A flood of
// distinct clients can therefore only weaken the limit, and never locks a client out.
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
	tokens float64
	at     time.Time
}

// NewRateLimiter returns a limiter with a burst size of twice the rate. For a negative rate it returns nil, which
// allows every request.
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
// false. The weight parameter multiplies the rate and the burst size, for IP addresses that many visitors share.
func (l *RateLimiter) Allow(client string, weight float64, now time.Time) (time.Duration, bool) {
	if l == nil {
		return 0, true
	}
	h, shard, cell := l.find(client)
	shard.mu.Lock()
	defer shard.mu.Unlock()
	burst, rate := l.burst*weight, l.perSecond*weight
	if cell.client != h {
		*cell = limitCell{client: h, tokens: burst, at: now}
	}
	cell.tokens = math.Min(burst, cell.tokens+rate*now.Sub(cell.at).Seconds())
	cell.at = now
	if cell.tokens < 1 {
		return time.Duration((1 - cell.tokens) / rate * float64(time.Second)), false
	}
	cell.tokens--
	return 0, true
}

// Refund puts the token that Allow took back into the client's bucket.
func (l *RateLimiter) Refund(client string) {
	if l == nil {
		return
	}
	h, shard, cell := l.find(client)
	shard.mu.Lock()
	defer shard.mu.Unlock()
	if cell.client == h {
		cell.tokens++
	}
}

func (l *RateLimiter) find(client string) (hash uint64, shard *limitShard, cell *limitCell) {
	hash = maphash.String(l.seed, client)
	shard = &l.shards[hash%uint64(len(l.shards))]
	return hash, shard, &shard.cells[hash/uint64(len(l.shards))%uint64(len(shard.cells))]
}

// AddressKey returns the rate-limit key of the client's address, and its weight. An IPv6 /64 counts as one address.
func (s *Shared) AddressKey(r *http.Request, scale float64) (name string, weight float64) {
	ip := s.ClientIP(r)
	if addr, err := netip.ParseAddr(ip); err == nil && addr.Is6() {
		prefix, _ := addr.Prefix(64) // cannot fail for an IPv6 address
		ip = prefix.String()
	}
	return "ip " + ip, scale
}
