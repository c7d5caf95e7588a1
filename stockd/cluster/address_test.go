package cluster

import (
	"net"
	"strings"
	"testing"

	"github.com/hashicorp/memberlist"

	"ticketrush/test/freeport"
)

// A node listens only on the configured addresses, and advertises one that peers can reach.
func TestAddresses(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ bind, advertise, wantBind, wantAdvertise string }{
		{"127.0.0.1:7201", "", "127.0.0.1", "127.0.0.1"},
		{"localhost:7201", "", "127.0.0.1", "127.0.0.1"},
		{"10.0.0.11:7201", "", "10.0.0.11", "10.0.0.11"},
		{"[::1]:7201", "", "::1", "::1"},
		{":7201", "", "0.0.0.0", ""}, // memberlist chooses a private address
		{"0.0.0.0:7201", "", "0.0.0.0", ""},
		{"[::]:7201", "", "0.0.0.0", ""},
		{"[::]:7201", "192.0.2.7:17201", "::", "192.0.2.7"},
		{"10.0.0.11:7201", "localhost:17201", "10.0.0.11", "127.0.0.1"},
	} {
		s := memberlist.DefaultLANConfig()
		if err := (Config{Bind: c.bind, Advertise: c.advertise}).applyAddresses(s); err != nil {
			t.Errorf("%s: %v", c.bind, err)
		}
		if s.BindAddr != c.wantBind || s.AdvertiseAddr != c.wantAdvertise || s.BindPort != 7201 {
			t.Errorf("%s, advertised as %q: binds %s:%d and advertises %q, want %s and %q", c.bind, c.advertise, s.BindAddr,
				s.BindPort, s.AdvertiseAddr, c.wantBind, c.wantAdvertise)
		}
		if want := strings.HasSuffix(c.advertise, ":17201"); want != (s.AdvertisePort == 17201) {
			t.Errorf("%s, advertised as %q: advertises port %d", c.bind, c.advertise, s.AdvertisePort)
		}
	}
}

func TestLocalhostIsNotOpenToTheNetwork(t *testing.T) {
	t.Parallel()
	_, port, err := net.SplitHostPort(freeport.Addr())
	if err != nil {
		t.Fatal(err)
	}
	a := start(t, "a", "localhost:"+port, nil, func(c *Config) { c.Key = nil })
	if addr := a.list.LocalNode().Addr; !addr.IsLoopback() {
		t.Errorf("advertised address = %v, want loopback", addr)
	}
	other, err := net.Listen("tcp", "127.0.0.2:"+port) // succeeds only if gossip is bound to 127.0.0.1 alone
	if err != nil {
		t.Fatalf("the gossip listens beyond 127.0.0.1: %v", err)
	}
	other.Close()
	b := start(t, "b", freeport.Addr(), []string{"localhost:" + port}, func(c *Config) { c.Key = nil })
	waitForMembers(t, a, "a=a:1 b=b:1")
	waitForMembers(t, b, "a=a:1 b=b:1")
}
