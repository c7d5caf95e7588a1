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

// isWildcardHost reports whether host means all local addresses.
func isWildcardHost(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }

// applyAddresses sets memberlist's bind and advertise addresses. It resolves host names first, because memberlist would
// listen on all interfaces if given a name.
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
			s.BindAddr = "::" // dual-stack wildcard
		}
	case isWildcardHost(host):
		s.BindAddr, s.AdvertiseAddr = "0.0.0.0", "" // memberlist picks a private address only with these values
	}
	return nil
}

// resolve splits addr and resolves its host to an IP address, preferring IPv4. localhost is always 127.0.0.1.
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
