package config

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"
)

// ownIP is the placeholder for the node's own IP address in a listen address or an advertised address.
const ownIP = "{ip}"

// lookupTimeout limits the time for resolving all host names in join.
const lookupTimeout = 3 * time.Second

// Load returns the validated configuration of a node on this machine. It reads the file and the environment, fills in
// the node's own address, and applies the defaults.
func Load(ctx context.Context, path string, environ []string) (Config, error) {
	c, err := Read(path, environ)
	if err != nil {
		return c, err
	}
	if c, err = c.withOwnIP(ctx, machine{interfaceAddrs, net.DefaultResolver.LookupNetIP}); err != nil {
		return c, fmt.Errorf("node_ip (%s): %w", EnvName("node_ip"), err)
	}
	hostname, _ := os.Hostname() // Validate reports an empty name
	c = c.WithDefaults(hostname)
	if err := c.Validate(environ); err != nil {
		return c, fmt.Errorf("invalid configuration:\n%w", err)
	}
	return c, nil
}

// machine provides the local network addresses and name resolution.
type machine struct {
	addrs  func() ([]netip.Prefix, error)
	lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// withOwnIP returns a copy of c with the node's IP address in place of each placeholder. It also advertises that
// address for the wildcard listeners that have no advertised address.
func (c Config) withOwnIP(ctx context.Context, m machine) (Config, error) {
	advertise := func(into *string, listen string) {
		if *into == "" && isWildcard(listen) && checkAddr(listen) == nil {
			*into = ownIP + listen[strings.LastIndex(listen, ":"):]
		}
	}
	advertise(&c.APIAdvertise, c.APIAddr)
	advertise(&c.InternalAdvertise, c.InternalAddr)
	addrs := []*string{&c.APIAddr, &c.APIAdvertise, &c.InternalAddr, &c.InternalAdvertise, &c.GossipAddr,
		&c.GossipAdvertise}
	if c.NodeIP == "" && !slices.ContainsFunc(addrs, func(a *string) bool { return strings.HasPrefix(*a, ownIP+":") }) {
		return c, nil // a wildcard gossip_addr alone leaves the choice to memberlist
	}
	advertise(&c.GossipAdvertise, c.GossipAddr)
	ip, err := c.findOwnIP(ctx, m)
	if err != nil {
		return c, err
	}
	for _, addr := range addrs {
		if port, ok := strings.CutPrefix(*addr, ownIP+":"); ok {
			*addr = net.JoinHostPort(ip.String(), port)
		}
	}
	return c, nil
}

// findOwnIP selects the node's IP address as the documentation of NodeIP describes. It fails rather than choose among
// several addresses.
func (c Config) findOwnIP(ctx context.Context, m machine) (netip.Addr, error) {
	if ip, err := netip.ParseAddr(c.NodeIP); err == nil && !ip.IsUnspecified() {
		return ip, nil
	}
	local, err := m.addrs()
	if err != nil {
		return netip.Addr{}, fmt.Errorf("list this machine's addresses: %w; set the node's IP address", err)
	}
	var rules []func(netip.Prefix) bool
	var seeds []netip.Addr
	if c.NodeIP != "" {
		network, err := netip.ParsePrefix(c.NodeIP)
		if err != nil {
			return netip.Addr{}, fmt.Errorf("%q is neither a machine's IP address nor a network such as 10.0.0.0/24",
				c.NodeIP)
		}
		rules = append(rules, func(p netip.Prefix) bool { return network.Contains(p.Addr()) })
	} else {
		seeds = seedIPs(ctx, c.Join, m)
		rules = append(rules,
			func(p netip.Prefix) bool { return slices.Contains(seeds, p.Addr()) },
			func(p netip.Prefix) bool { return slices.ContainsFunc(seeds, p.Contains) },
			func(p netip.Prefix) bool { return p.Addr().IsGlobalUnicast() })
	}
	for _, rule := range rules {
		switch found := selectAddrs(local, rule); len(found) {
		case 0:
		case 1:
			// At boot, a private network such as a VPN may come up after the public one.
			if isPublic(found[0]) && len(seeds) > 0 && !slices.ContainsFunc(seeds, isPublic) {
				return netip.Addr{}, fmt.Errorf("the nodes in join have private addresses, but this machine's address %v "+
					"is public; wait for its private network, or set the address to use", found[0])
			}
			return found[0], nil
		default:
			return netip.Addr{}, fmt.Errorf("this machine has several suitable addresses, %v; set the one that other "+
				"nodes reach, or a network that contains only that one", found)
		}
	}
	if c.NodeIP != "" {
		return netip.Addr{}, fmt.Errorf("none of this machine's addresses, %v, is in %s; correct the network",
			local, c.NodeIP)
	}
	return netip.Addr{}, errors.New("this machine has no network address; wait for its network, or set 127.0.0.1")
}

// sharedAddressSpace is the range of RFC 6598, which VPNs and container networks use as a private one.
var sharedAddressSpace = netip.MustParsePrefix("100.64.0.0/10")

func isPublic(ip netip.Addr) bool {
	return ip.IsGlobalUnicast() && !ip.IsPrivate() && !sharedAddressSpace.Contains(ip)
}

// selectAddrs returns the distinct IPv4 addresses that match or, if there are none, the IPv6 addresses.
func selectAddrs(local []netip.Prefix, match func(netip.Prefix) bool) (found []netip.Addr) {
	for _, p := range local {
		if match(p) && !slices.Contains(found, p.Addr()) {
			found = append(found, p.Addr())
		}
	}
	if slices.ContainsFunc(found, netip.Addr.Is4) {
		return slices.DeleteFunc(found, netip.Addr.Is6)
	}
	return found
}

// seedIPs returns the IP addresses of the gossip seeds. It skips names that do not resolve, because a container's name
// may appear in DNS only after its start.
func seedIPs(ctx context.Context, join []string, m machine) (ips []netip.Addr) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	for _, seed := range join {
		host, _, err := net.SplitHostPort(seed)
		if err != nil {
			continue // reported by Validate
		}
		if ip, err := netip.ParseAddr(host); err == nil {
			ips = append(ips, ip)
			continue
		}
		found, _ := m.lookup(ctx, "ip", host)
		for _, ip := range found {
			// Debian maps the machine's own name to 127.0.1.1, which other machines cannot reach.
			if !ip.IsLoopback() || host == "localhost" {
				ips = append(ips, ip.Unmap())
			}
		}
	}
	return ips
}

// interfaceAddrs returns the addresses of the network interfaces that are up, each with the length of its subnet.
func interfaceAddrs() (list []netip.Prefix, err error) {
	interfaces, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	for _, i := range interfaces {
		addrs, err := i.Addrs()
		if err != nil {
			return nil, err
		}
		for _, addr := range addrs {
			if p, err := netip.ParsePrefix(addr.String()); err == nil && i.Flags&net.FlagUp != 0 {
				list = append(list, p)
			}
		}
	}
	return list, nil
}
