// Package freeport allocates loopback addresses for servers that a test starts later.
package freeport

import (
	"context"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
)

// The port range lies below Linux's ephemeral ports, because an outgoing connection could take an ephemeral port before
// the server starts.
const (
	first = 10_000
	count = 22_000
)

var returned sync.Map // set of ports that Addr has tried

// Addr returns a loopback address that is currently free. It never returns the same address twice in one process.
func Addr() string {
	for {
		port := first + rand.IntN(count)
		if _, again := returned.LoadOrStore(port, true); again {
			continue
		}
		addr := net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
		if l, err := new(net.ListenConfig).Listen(context.Background(), "tcp", addr); err == nil && l.Close() == nil {
			return addr
		}
	}
}

// Addrs returns n addresses from Addr.
func Addrs(n int) []string {
	list := make([]string, n)
	for i := range list {
		list[i] = Addr()
	}
	return list
}
