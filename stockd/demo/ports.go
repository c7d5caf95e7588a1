package demo

import (
	"context"
	"fmt"
	"net"
	"strconv"
)

// Ports are the demo's preferred listening ports. Start replaces a port that is in use with the next free one.
type Ports struct {
	HTTP, HTTPS, Admin    int   // Caddy
	API, Gossip, Internal []int // one per node
	Site, Mailbox         int
}

// DefaultPorts returns the default ports for a demo with the given number of nodes.
func DefaultPorts(nodes int) Ports {
	run := func(first int) (list []int) {
		for i := range nodes {
			list = append(list, first+i)
		}
		return list
	}
	return Ports{HTTP: 8080, HTTPS: 8443, Admin: 7501, API: run(7101), Gossip: run(7201), Internal: run(7301), Site: 7401,
		Mailbox: 7601}
}

// portTries is the number of consecutive ports that pick tries.
const portTries = 500

// pick returns p with each unavailable port replaced by the next available one. The free callback reports whether a
// port is available.
func (p Ports) pick(free func(port int) bool) (Ports, error) {
	assigned := map[int]bool{}
	var failed error
	next := func(preferred int) int {
		for port := preferred; port < preferred+portTries && port <= 65535; port++ {
			if !assigned[port] && free(port) {
				assigned[port] = true
				return port
			}
		}
		if failed == nil {
			failed = fmt.Errorf("no free port from %d to %d: stop the programs that use them, or choose other ports", preferred,
				min(preferred+portTries, 65536)-1)
		}
		return 0
	}
	each := func(list []int) (out []int) {
		for _, preferred := range list {
			out = append(out, next(preferred))
		}
		return out
	}
	out := Ports{HTTP: next(p.HTTP), HTTPS: next(p.HTTPS), API: each(p.API), Gossip: each(p.Gossip),
		Internal: each(p.Internal), Site: next(p.Site), Admin: next(p.Admin), Mailbox: next(p.Mailbox)}
	return out, failed
}

// isFree reports whether a port can be bound for both TCP and UDP.
func isFree(port int) bool {
	var lc net.ListenConfig
	ctx := context.Background()
	for _, host := range []string{"", "127.0.0.1"} {
		l, err := lc.Listen(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
		if err != nil {
			return false
		}
		_ = l.Close()
	}
	u, err := lc.ListenPacket(ctx, "udp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if err != nil {
		return false
	}
	_ = u.Close()
	return true
}

const loopback = "127.0.0.1"

// loopbackAddr returns the address of a port on 127.0.0.1.
func loopbackAddr(port int) string { return net.JoinHostPort(loopback, strconv.Itoa(port)) }

// nodeAddr returns a node's host:port address, given one port per node.
func (d *Demo) nodeAddr(node int, ports []int) string {
	return net.JoinHostPort(d.options.NodeHosts[node], strconv.Itoa(ports[node]))
}

// nodeAddrs returns the host:port addresses of all nodes, given one port per node.
func (d *Demo) nodeAddrs(ports []int) (list []string) {
	for node := range ports {
		list = append(list, d.nodeAddr(node, ports))
	}
	return list
}
