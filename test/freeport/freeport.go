// Package freeport gives tests addresses on loopback for servers that they start later.
package freeport

import (
	"context"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
)

// Ports lie below those that Linux gives to connections and to listeners on port 0. One of those may be taken again
// before the server starts.
const (
	first = 10_000
	count = 22_000
)

var given sync.Map // of ports

// Addr returns an address that nobody listens on, and that this process was not given before.
func Addr() string {
	for {
		port := first + rand.IntN(count)
		if _, again := given.LoadOrStore(port, true); again {
			continue
		}
		addr := net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
		if l, err := new(net.ListenConfig).Listen(context.Background(), "tcp", addr); err == nil && l.Close() == nil {
			return addr
		}
	}
}

// Addrs returns n addresses, as Addr does.
func Addrs(n int) []string {
	list := make([]string, n)
	for i := range list {
		list[i] = Addr()
	}
	return list
}
