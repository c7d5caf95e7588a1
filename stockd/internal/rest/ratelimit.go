package api

import (
	"crypto/sha256"
	"encoding/hex"
	"hash/maphash"
	"math"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"ticketrush/pass"
)

// An address may stand for many people: a company, a mobile network. It gets so many times what one visitor gets. More
// of them write than read at the same moment, when a sale without a waiting room opens.
const (
	readersBehindAddress = 10
	writersBehindAddress = 50
)

// clientLimit bounds the requests of one client, so that scraping and floods do not cost the sale. Its memory is
// bounded: clients share a fixed table of cells, and a client that takes a cell from another starts with a full bucket.
// So a flood of clients can only make the limit milder, and never locks anybody out.
type clientLimit struct {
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

// newClientLimit allows bursts of twice the rate. Nil, for a rate below 0, allows everything.
func newClientLimit(perSecond float64) *clientLimit {
	if perSecond < 0 {
		return nil
	}
	return &clientLimit{perSecond: perSecond, burst: 2 * perSecond, seed: maphash.MakeSeed()}
}

// take asks for one request; when there is none it says how long until there is. weight scales the allowance: an
// address that many people may share gets more than one person does.
func (l *clientLimit) take(client string, weight float64, now time.Time) (time.Duration, bool) {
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

// giveBack undoes a take.
func (l *clientLimit) giveBack(client string) {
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

func (l *clientLimit) find(client string) (hash uint64, shard *limitShard, cell *limitCell) {
	hash = maphash.String(l.seed, client)
	shard = &l.shards[hash%uint64(len(l.shards))]
	return hash, shard, &shard.cells[hash/uint64(len(l.shards))%uint64(len(shard.cells))]
}

// client names the visitor whom an edge has signed, else the address. A made-up visitor, address or API key brings no
// further allowance.
func (s *server) client(r *http.Request, behindAddress float64) (name string, weight float64) {
	if tid := r.Header.Get("X-Wr-Tid"); tid != "" && pass.Vouched(s.InternalKey, r.Header, s.Now()) {
		return "tid " + tid, 1
	}
	return s.address(r, behindAddress)
}

// address names the address. A line has a whole /64 of IPv6, so that counts as one.
func (s *server) address(r *http.Request, behind float64) (name string, weight float64) {
	ip := s.clientIP(r)
	if addr, err := netip.ParseAddr(ip); err == nil && addr.Is6() {
		line, _ := addr.Prefix(64) // fails for longer ones than an address has
		ip = line.String()
	}
	return "ip " + ip, behind
}

// countRead refuses reads over the limit. An API key that was found lately has a limit of its own.
func (s *server) countRead(rt route, r *http.Request) error {
	if !rt.read || s.reads == nil {
		return nil
	}
	name, weight := s.client(r, readersBehindAddress)
	if text, ok := bearer(r); ok {
		if sum := sha256.Sum256([]byte(text)); s.knownKeys.Contains(sum) {
			name, weight = "key "+hex.EncodeToString(sum[:8]), readersBehindAddress
		}
	}
	if wait, ok := s.reads.take(name, weight, s.Now()); !ok {
		return refuse(kindRateLimited, "Read less often, or follow the stream of availability.").after(wait)
	}
	return nil
}

// countWrite refuses writes over the limit. Writes with a wrong token count for their address.
func (s *server) countWrite(r *http.Request, who sender, wrong bool) (giveBack func(), err error) {
	name, weight := string(who), 1.0
	switch {
	case who == partner && !wrong, s.writes == nil:
		return func() {}, nil
	case wrong, who == unknownKey:
		name, weight = s.address(r, writersBehindAddress)
	case who == stranger:
		name, weight = s.client(r, writersBehindAddress)
	}
	if wait, ok := s.writes.take(name, weight, s.Now()); !ok {
		return nil, refuse(kindRateLimited, "Wait a moment, and repeat the request with the same key.").after(wait)
	}
	return func() { s.writes.giveBack(name) }, nil
}

// repeatsAtOnce reports whether edges repeat a request by themselves, many times a second, after this answer: their
// visitor has asked once.
func repeatsAtOnce(err error) bool {
	if err == nil {
		return false
	}
	kind := asProblem(err).kind
	return kind == kindWrongNode || kind == kindMoving || kind == kindLedgerAway || kind == kindLimitBusy
}
