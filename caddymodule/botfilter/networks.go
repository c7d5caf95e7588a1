package botfilter

import (
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

const (
	networksMax = 65536
	hourSeconds = 3600
)

// Usage is the number of places counted for a visitor's networks in the current hour.
type Usage struct {
	Network int // of the IPv4 /24 or IPv6 /48
	Wide    int // of the IPv6 /32; 0 for IPv4
}

// Network reports to operators how many places one IP network has taken in its current hour; see [Networks.Largest].
type Network struct {
	Ref    string `json:"ref"`    // a keyed hash of the network, equal at all edges with the same key
	Prefix int    `json:"prefix"` // 24 is an IPv4 network; 48 and 32 are IPv6 networks
	Places int    `json:"places"`
}

// Networks counts places per network in fixed one-hour windows. A network's window starts with its first place.
// Networks are stored only as keyed hashes, for an hour after their last place, in an LRU cache of 65,536 entries. The
// rate limiter state of up to 16,384 single addresses is stored in the same way; see [Networks.Schedule].
//
// It is safe for concurrent use.
type Networks struct {
	hash cipher.Block
	lock sync.Mutex
	used *simplelru.LRU[networkKey, places] // the oldest entry has the oldest last place

	addresses *simplelru.LRU[networkKey, address]
	bookings  *simplelru.LRU[bookingKey, int64] // due times, Unix milliseconds
}

type networkKey uint64 // a keyed hash whose last byte is the length of the prefix

type places struct {
	first, last uint32 // Unix seconds
	count       uint32
}

// NewNetworks returns empty per-network counters. They identify a network by a hash keyed with key, so edges with the
// same key report the same Network.Ref for it.
func NewNetworks(key []byte) *Networks {
	secret := sha256.Sum256(key)
	hash, errHash := aes.NewCipher(secret[:])
	used, errUsed := simplelru.NewLRU[networkKey, places](networksMax, nil)
	addresses, errAddresses := simplelru.NewLRU[networkKey, address](addressesMax, nil)
	bookings, errBookings := simplelru.NewLRU[bookingKey, int64](bookingsMax, nil)
	if err := errors.Join(errHash, errUsed, errAddresses, errBookings); err != nil {
		panic(err) // impossible: the key length and cache sizes are constants
	}
	return &Networks{hash: hash, used: used, addresses: addresses, bookings: bookings}
}

// Local reports whether addr is loopback, private, link-local or unknown, and so does not identify a visitor's network.
func Local(addr netip.Addr) bool {
	addr = addr.Unmap()
	return !addr.IsValid() || addr.IsUnspecified() || addr.IsLoopback() || addr.IsPrivate() || addr.IsLinkLocalUnicast()
}

// Used returns the current usage of the networks of addr.
func (n *Networks) Used(now time.Time, addr netip.Addr) Usage {
	network, wide := n.keys(addr)
	n.lock.Lock()
	defer n.lock.Unlock()
	return Usage{Network: n.count(now, network), Wide: n.count(now, wide)}
}

// Add counts one place for the networks of addr. An invalid address is not counted.
func (n *Networks) Add(now time.Time, addr netip.Addr) {
	network, wide := n.keys(addr)
	n.lock.Lock()
	defer n.lock.Unlock()
	n.forget(now)
	n.add(now, network)
	n.add(now, wide)
}

// AddAfter is a compare-and-swap form of Add. If the current usage exceeds the seen parameter, it counts nothing and
// returns false, and the caller must decide again.
func (n *Networks) AddAfter(now time.Time, addr netip.Addr, seen Usage) bool {
	network, wide := n.keys(addr)
	n.lock.Lock()
	defer n.lock.Unlock()
	if n.count(now, network) > seen.Network || n.count(now, wide) > seen.Wide {
		return false
	}
	n.forget(now)
	n.add(now, network)
	n.add(now, wide)
	return true
}

// Mark returns a short identifier of addr's network: the first 8 of the 14 hex digits of Network.Ref. It is stored in
// place tokens, and is part of the reference code that visitors give to the organiser.
func (n *Networks) Mark(addr netip.Addr) (mark [4]byte) {
	network, _ := n.keys(addr)
	binary.BigEndian.PutUint32(mark[:], uint32(network>>32))
	return mark
}

// Marked looks up a network by the identifier that Mark returned. It finds only networks with places in their current
// one-hour window.
func (n *Networks) Marked(now time.Time, mark [4]byte) (network Network, ok bool) {
	n.lock.Lock()
	defer n.lock.Unlock()
	for _, key := range n.used.Keys() {
		if uint32(key>>32) == binary.BigEndian.Uint32(mark[:]) && n.count(now, key) > 0 {
			return n.network(now, key), true
		}
	}
	return network, false
}

func (n *Networks) network(now time.Time, key networkKey) Network {
	return Network{Ref: fmt.Sprintf("%014x", uint64(key>>8)), Prefix: int(key & 0xff), Places: n.count(now, key)}
}

// Forget drops the networks and addresses whose last place is an hour old. Call it regularly.
func (n *Networks) Forget(now time.Time) {
	n.lock.Lock()
	defer n.lock.Unlock()
	n.forget(now)
	n.forgetAddresses(now)
}

// Largest returns the k networks with the most places within their hour, the largest first.
func (n *Networks) Largest(now time.Time, k int) []Network {
	n.lock.Lock()
	n.forget(now)
	all := make([]Network, 0, n.used.Len())
	for _, key := range n.used.Keys() {
		if n.count(now, key) > 0 {
			all = append(all, n.network(now, key))
		}
	}
	n.lock.Unlock()
	slices.SortFunc(all, func(a, b Network) int {
		return cmp.Or(cmp.Compare(b.Places, a.Places), cmp.Compare(a.Ref, b.Ref))
	})
	return slices.Clone(all[:max(0, min(k, len(all)))])
}

// keys returns the counter keys of addr's IPv4 /24 or IPv6 /48 (network) and of its IPv6 /32 (wide). The wide key is 0
// for IPv4, and both are 0 for an invalid address.
func (n *Networks) keys(addr netip.Addr) (network, wide networkKey) {
	switch addr = addr.Unmap(); {
	case addr.Is4():
		return n.keyOf(addr, 24), 0
	case addr.Is6():
		return n.keyOf(addr, 48), n.keyOf(addr, 32)
	}
	return 0, 0
}

// keyOf returns a keyed hash of a network: the first half of its AES-encrypted address.
func (n *Networks) keyOf(addr netip.Addr, bits int) networkKey {
	prefix, err := addr.Prefix(bits)
	if err != nil {
		panic(err) // impossible: callers pass a valid prefix length
	}
	block := prefix.Addr().As16()
	if !addr.Is4() || bits < 32 {
		block[15] = byte(bits) // this byte is beyond the prefix
	} else {
		block[9] = byte(bits) // zero in every IPv4-mapped address
	}
	n.hash.Encrypt(block[:], block[:])
	return networkKey(binary.BigEndian.Uint64(block[:])&^0xff | uint64(bits))
}

// count returns a network's places in its current hour.
func (n *Networks) count(now time.Time, key networkKey) int {
	if p, ok := n.used.Peek(key); ok && within(now, p.first) {
		return int(p.count)
	}
	return 0
}

func (n *Networks) add(now time.Time, key networkKey) {
	if key == 0 {
		return
	}
	p, ok := n.used.Peek(key)
	if !ok || !within(now, p.first) {
		p = places{first: uint32(now.Unix())}
	}
	p.last = uint32(now.Unix())
	p.count++
	n.used.Add(key, p)
}

func (n *Networks) forget(now time.Time) {
	for {
		_, p, ok := n.used.GetOldest()
		if !ok || within(now, p.last) {
			return
		}
		n.used.RemoveOldest()
	}
}

// within reports whether second, a Unix time, is less than an hour from now in either direction. The check is symmetric
// so that hourly counts also reset if the clock steps back by more than an hour.
func within(now time.Time, second uint32) bool {
	passed := now.Unix() - int64(second)
	return -hourSeconds < passed && passed < hourSeconds
}
