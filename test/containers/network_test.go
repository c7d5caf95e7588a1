//go:build deploy

package containers

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

var networks atomic.Int32

// network is a bridge with a DNS server. A name resolves to all addresses that are registered for it.
type network struct {
	bridge  string
	gateway netip.Addr // the host's address
	search  []string   // the containers' search domains

	mu    sync.Mutex
	last  netip.Addr
	names map[netip.Addr][]string
}

// ip runs commands of ip(8) in the calling thread's network namespace.
func ip(commands ...string) error {
	cmd := exec.CommandContext(context.Background(), "ip", "-batch", "-")
	cmd.Stdin = strings.NewReader(strings.Join(commands, "\n") + "\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("ip %q: %w: %s", commands, err, out)
	}
	return nil
}

func newNetwork(t *testing.T, search ...string) *network {
	t.Helper()
	id := networks.Add(1)
	n := &network{bridge: fmt.Sprint("br", id), gateway: netip.AddrFrom4([4]byte{10, 244, byte(id), 1}), search: search,
		names: map[netip.Addr][]string{}}
	n.last = n.gateway
	// Without a fixed MAC address, the bridge's would change as containers come and go.
	check(t, ip(fmt.Sprintf("link add %s address 02:00:00:00:00:%02x type bridge", n.bridge, id),
		fmt.Sprintf("addr add %s/24 dev %s", n.gateway, n.bridge), "link set "+n.bridge+" up"))
	conn, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(n.gateway, 53)))
	check(t, err)
	t.Cleanup(func() { conn.Close() })
	go n.serveDNS(conn)
	return n
}

// allocate returns an address that no container has had.
func (n *network) allocate() netip.Addr {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.last = n.last.Next()
	return n.last
}

// register replaces the names of an address.
func (n *network) register(addr netip.Addr, names ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.names[addr] = names
}

func (n *network) resolve(name string) (addrs []netip.Addr) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for addr, names := range n.names {
		if slices.Contains(names, name) {
			addrs = append(addrs, addr)
		}
	}
	return addrs
}

func (n *network) resolvConf() string {
	return fmt.Sprintf("nameserver %s\nsearch %s\noptions ndots:5\n", n.gateway, strings.Join(n.search, " "))
}

func (n *network) serveDNS(conn net.PacketConn) {
	packet := make([]byte, 1500)
	for {
		size, client, err := conn.ReadFrom(packet)
		if err != nil {
			return
		}
		var m dnsmessage.Message
		if m.Unpack(packet[:size]) != nil || len(m.Questions) != 1 {
			continue
		}
		question := m.Questions[0]
		addrs := n.resolve(strings.TrimSuffix(question.Name.String(), "."))
		m.Response, m.Authoritative, m.Additionals = true, true, nil
		if len(addrs) == 0 {
			m.RCode = dnsmessage.RCodeNameError
		}
		for _, addr := range addrs {
			if question.Type == dnsmessage.TypeA {
				m.Answers = append(m.Answers, dnsmessage.Resource{Body: &dnsmessage.AResource{A: addr.As4()},
					Header: dnsmessage.ResourceHeader{Name: question.Name, Class: dnsmessage.ClassINET}})
			}
		}
		if response, err := m.Pack(); err == nil {
			_, _ = conn.WriteTo(response, client) // the client retries
		}
	}
}
