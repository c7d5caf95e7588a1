// Package freeport allocates loopback addresses for servers that a test starts later.
package freeport

import (
	"context"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
)

// The port range lies above the fixed ports of the demo and the test programs, and below Linux's ephemeral ports,
// because an outgoing connection could take an ephemeral port before the server starts.
const (
	first     = 22_000
	blockSize = 25
	blocks    = 430
)

// A process reserves a block of ports by listening on the first one until it exits. Otherwise two test programs could
// both find a port free before either has started its server.
var reserved struct {
	sync.Mutex
	locks []net.Listener // referenced here, because the garbage collector would close them
	ports []int          // not yet returned
}

// Addr returns a loopback address that is currently free. No other call returns it while this process runs, even in
// another process.
func Addr() string {
	reserved.Lock()
	defer reserved.Unlock()
	for {
		if len(reserved.ports) == 0 {
			reserveBlock()
		}
		port := reserved.ports[0]
		reserved.ports = reserved.ports[1:]
		if l, err := listen(port); err == nil && l.Close() == nil {
			return l.Addr().String()
		}
	}
}

func reserveBlock() {
	for _, block := range rand.Perm(blocks) {
		start := first + block*blockSize
		if lock, err := listen(start); err == nil {
			reserved.locks = append(reserved.locks, lock)
			for port := start + 1; port < start+blockSize; port++ {
				reserved.ports = append(reserved.ports, port)
			}
			return
		}
	}
	panic("freeport: all ports are reserved")
}

func listen(port int) (net.Listener, error) {
	return new(net.ListenConfig).Listen(context.Background(), "tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
}

// Addrs returns n addresses from Addr.
func Addrs(n int) []string {
	list := make([]string, n)
	for i := range list {
		list[i] = Addr()
	}
	return list
}
