package cluster

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/hashicorp/memberlist"
)

// resolveTimeout is the timeout for resolving a host name.
const resolveTimeout = 5 * time.Second

// isWildcardHost reports whether a host means all addresses of a machine.
func isWildcardHost(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }

// applyAddresses sets where memberlist listens and which address it gives the others. memberlist needs IP addresses:
// with a name it would listen on all interfaces.
func (cfg Config) applyAddresses(s *memberlist.Config) error {
	host, port, err := resolve(cfg.Bind)
	if err != nil {
		return fmt.Errorf("gossip address: %w", err)
	}
	s.BindAddr, s.BindPort, s.AdvertiseAddr, s.AdvertisePort = host, port, host, port
	switch {
	case cfg.Advertise != "":
		if s.AdvertiseAddr, s.AdvertisePort, err = resolve(cfg.Advertise); err != nil {
			return fmt.Errorf("advertised gossip address: %w", err)
		}
		if isWildcardHost(host) {
			s.BindAddr = "::" // all of them, IPv4 and IPv6
		}
	case isWildcardHost(host):
		s.BindAddr, s.AdvertiseAddr = "0.0.0.0", "" // only then memberlist looks for a private address
	}
	return nil
}

// resolve turns the host of an address into an IP address. localhost is always 127.0.0.1.
func resolve(addr string) (host string, port int, err error) {
	host, text, err := net.SplitHostPort(addr)
	if err != nil {
		return "", 0, err
	}
	if port, err = strconv.Atoi(text); err != nil {
		return "", 0, fmt.Errorf("%q: the port must be a number", addr)
	}
	switch {
	case host == "localhost":
		return "127.0.0.1", port, nil
	case host == "" || net.ParseIP(host) != nil:
		return host, port, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), resolveTimeout)
	defer cancel()
	found, err := net.DefaultResolver.LookupIP(ctx, "ip", host)
	if err != nil {
		return "", 0, fmt.Errorf("cannot resolve the host of %s: write its IP address, or fix DNS: %w", addr, err)
	}
	for _, ip := range found {
		if ip.To4() != nil {
			return ip.String(), port, nil
		}
	}
	return found[0].String(), port, nil
}
