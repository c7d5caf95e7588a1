package botfilter

import (
	"encoding/binary"
	"net/netip"
	"testing"
)

// BenchmarkNetworks measures a lookup and an insertion for a new network, as a join does.
func BenchmarkNetworks(b *testing.B) {
	n := NewNetworks([]byte("key"))
	for i := range b.N {
		addr := netip.AddrFrom4([4]byte(binary.BigEndian.AppendUint32(nil, uint32(i)<<8)))
		n.Used(opening, addr)
		n.Add(opening, addr)
	}
}

func BenchmarkNewWork(b *testing.B) {
	for range b.N {
		first.work(opening)
	}
}
