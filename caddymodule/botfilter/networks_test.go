package botfilter

import (
	"encoding/binary"
	"net/netip"
	"runtime"
	"sync"
	"testing"
	"time"
)

var opening = time.Date(2026, 12, 1, 10, 0, 0, 0, time.UTC)

func TestNetworksCount(t *testing.T) {
	t.Parallel()
	n := NewNetworks([]byte("key"))
	for _, place := range []string{
		"192.0.2.1", "192.0.2.250", "::ffff:192.0.2.7", "198.51.100.1", "2001:db8:1::1", "2001:db8:1:ff::2", "2001:db8:2::1",
	} {
		n.Add(opening, netip.MustParseAddr(place))
	}
	n.Add(opening, netip.Addr{})
	for addr, want := range map[string]Usage{
		"192.0.2.99": {Network: 3}, "::ffff:192.0.2.99": {Network: 3}, "198.51.100.9": {Network: 1}, "203.0.113.1": {},
		"2001:db8:1:5::9": {2, 3}, "2001:db8:2::9": {1, 3}, "2001:db8:3::": {0, 3}, "2001:db9::1": {}, "fe80::1%eth0": {},
	} {
		if got := n.Used(opening, netip.MustParseAddr(addr)); got != want {
			t.Errorf("%s: got %+v, want %+v", addr, got, want)
		}
	}
	if got := n.Used(opening, netip.Addr{}); got != (Usage{}) {
		t.Errorf("no address: got %+v", got)
	}
}

func TestAddAfterRejectsStaleUsage(t *testing.T) {
	t.Parallel()
	n := NewNetworks(nil)
	for _, c := range []struct {
		addr string
		seen Usage
		want bool
	}{
		{"2001:db8:1::1", Usage{}, true}, {"2001:db8:1::2", Usage{}, false}, {"2001:db8:2::1", Usage{}, false},
		{"2001:db8:1::2", Usage{1, 1}, true}, {"192.0.2.1", Usage{}, true}, {"192.0.2.2", Usage{}, false},
		{"192.0.2.2", Usage{Network: 5}, true}, // the hour has ended since the usage was read
	} {
		if got := n.AddAfter(opening, netip.MustParseAddr(c.addr), c.seen); got != c.want {
			t.Errorf("%s after %v: got %v", c.addr, c.seen, got)
		}
	}
	if got := n.Used(opening, netip.MustParseAddr("2001:db8:1::")); got != (Usage{2, 2}) {
		t.Errorf("got %v", got)
	}
}

func TestNetworksForgetAfterAnHour(t *testing.T) {
	t.Parallel()
	n, addr := NewNetworks(nil), netip.MustParseAddr("192.0.2.1")
	used := func(after time.Duration, want int) {
		t.Helper()
		if got := n.Used(opening.Add(after), addr).Network; got != want {
			t.Errorf("after %v: %d places, want %d", after, got, want)
		}
	}
	n.Add(opening, addr)
	n.Add(opening.Add(50*time.Minute), addr)
	used(time.Hour-time.Second, 2)
	used(time.Hour, 0) // the hour began with the first place
	n.Add(opening.Add(time.Hour), addr)
	used(time.Hour, 1)

	n.Forget(opening.Add(2*time.Hour - time.Second))
	if n.used.Len() != 1 {
		t.Error("a network was removed before its hour had passed")
	}
	n.Forget(opening.Add(2 * time.Hour))
	if n.used.Len() != 0 {
		t.Error("a network was not removed after its hour")
	}
}

func TestNetworksLargest(t *testing.T) {
	t.Parallel()
	one, two := NewNetworks([]byte("key")), NewNetworks([]byte("key"))
	for addr, places := range map[string]int{"192.0.2.1": 5, "198.51.100.1": 7, "2001:db8::1": 2, "2001:db8:1::": 1} {
		for range places {
			one.Add(opening, netip.MustParseAddr(addr))
		}
	}
	got := one.Largest(opening, 3)
	if len(got) != 3 || got[0].Places != 7 || got[1].Places != 5 || got[2].Places != 3 || got[2].Prefix != 32 {
		t.Fatalf("got %+v", got)
	}
	two.Add(opening, netip.MustParseAddr("198.51.100.200"))
	if other := two.Largest(opening, 20); len(other) != 1 || other[0].Ref != got[0].Ref || other[0].Prefix != 24 {
		t.Errorf("another edge reports %+v, want the same reference as %+v", other, got[0])
	}
	if rest := one.Largest(opening.Add(time.Hour), 20); len(rest) != 0 {
		t.Errorf("after an hour: %+v", rest)
	}
}

func TestLocal(t *testing.T) {
	t.Parallel()
	for addr, want := range map[string]bool{
		"127.0.0.9": true, "::1": true, "10.1.2.3": true, "::ffff:192.168.0.1": true, "fd00::1": true, "fe80::1%eth0": true,
		"0.0.0.0": true, "192.0.2.1": false, "2001:db8::1": false,
	} {
		if got := Local(netip.MustParseAddr(addr)); got != want {
			t.Errorf("%s: got %v", addr, got)
		}
	}
	if !Local(netip.Addr{}) {
		t.Error("Local(zero address) = false, want true")
	}
}

func heap() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// TestNetworksMemory is not parallel: it measures the heap.
func TestNetworksMemory(t *testing.T) {
	before := heap()
	n := NewNetworks([]byte("key"))
	for i := range uint32(4 * networksMax) {
		n.Add(opening, netip.AddrFrom4([4]byte(binary.BigEndian.AppendUint32(nil, i<<8))))
	}
	if grown := heap() - before; grown > 8<<20 {
		t.Errorf("%d networks take %d bytes", n.used.Len(), grown)
	}
	if n.used.Len() != networksMax {
		t.Errorf("got %d networks, want networksMax", n.used.Len())
	}
}

func TestNetworksConcurrentUse(t *testing.T) {
	t.Parallel()
	n, addr := NewNetworks(nil), netip.MustParseAddr("2001:db8::1")
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			for range 1000 {
				n.Add(opening, addr)
				n.Used(opening, addr)
			}
			n.Largest(opening, 1)
		})
	}
	all.Wait()
	if got := n.Used(opening, addr); got != (Usage{8000, 8000}) {
		t.Errorf("got %+v", got)
	}
}
