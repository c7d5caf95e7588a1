package pass

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"hash"
	"sync"
	"sync/atomic"
)

// scope identifies the MAC key of a token. Each combination of root key, token type, room and edition has its own
// derived key.
type scope struct {
	key     byte
	kind    Type
	room    uint32
	edition uint16
}

// header is the prefix of a token that selects its key. It is unauthenticated, so it may be used only to reject the
// token or to select a key.
type header struct {
	version byte
	scope   scope
}

// peekHeader decodes the first 12 bytes (16 characters) of a token.
func peekHeader(text string) (h header, ok bool) {
	var in [16]byte
	var b [12]byte
	copy(in[:], text)
	if n, err := base64.RawURLEncoding.Decode(b[:], in[:]); err != nil || n != len(b) {
		return h, false
	}
	return header{b[0], scope{b[2], Type(b[1]), binary.BigEndian.Uint32(b[4:]), binary.BigEndian.Uint16(b[8:])}}, true
}

// mac is a keyed hash with the buffers that one Sign or Verify needs, so that neither allocates.
type mac struct {
	scope scope
	hash  hash.Hash
	pool  *sync.Pool // nil until the scope is cached
	raw   [Size]byte
	text  [TextLen]byte
	sum   [sha256.Size]byte
}

func newMac(k *Keyring, s scope) *mac {
	var info [8]byte
	info[0] = byte(s.kind)
	binary.BigEndian.PutUint32(info[1:], s.room)
	binary.BigEndian.PutUint16(info[5:], s.edition)
	info[7] = s.key
	key := derive(k.roots[s.key], "ticketrush/token/v1/"+string(info[:]), 32)
	return &mac{scope: s, hash: hmac.New(sha256.New, key)}
}

// tag returns the truncated MAC of the body in m.raw; it is valid until the next call.
func (m *mac) tag() []byte {
	m.hash.Reset()
	m.hash.Write(m.raw[:bodyLen])
	return m.hash.Sum(m.sum[:0])[:tagLen]
}

// scopesMax is the maximum number of derived MAC keys (scopes) in the cache. Only authentic tokens add one, so tokens
// with forged editions cannot fill the cache.
const scopesMax = 256

// macPools caches a pool of keyed hashes per scope. The table is copy-on-write, so reads take no lock.
type macPools struct {
	mu    sync.Mutex
	table atomic.Pointer[map[scope]*sync.Pool]
}

func (p *macPools) get(k *Keyring, s scope) *mac {
	if table := p.table.Load(); table != nil {
		if pool := (*table)[s]; pool != nil {
			if m, ok := pool.Get().(*mac); ok {
				return m
			}
			m := newMac(k, s)
			m.pool = pool
			return m
		}
	}
	return newMac(k, s)
}

func (p *macPools) put(m *mac) {
	if m.pool != nil {
		m.pool.Put(m)
	}
}

// keep adds the scope of m to the cache. Call it only after signing or successful verification.
func (p *macPools) keep(m *mac) {
	if m.pool != nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	next := map[scope]*sync.Pool{}
	if old := p.table.Load(); old != nil {
		if pool := (*old)[m.scope]; pool != nil {
			m.pool = pool
			return
		}
		if len(*old) < scopesMax {
			for s, pool := range *old {
				next[s] = pool
			}
		}
	}
	m.pool = new(sync.Pool)
	next[m.scope] = m.pool
	p.table.Store(&next)
}
