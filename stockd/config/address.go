package config

import (
	"fmt"
	"net"
	"net/netip"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// variableRef matches a reference to an environment variable in the syntax of a shell or of Kubernetes.
var variableRef = regexp.MustCompile(`\$(\{\w+[^}]*\}|\(\w+\))`)

// addressSetting is a setting that holds a host:port.
type addressSetting struct{ name, addr string }

// checkAddresses checks the listen addresses, the advertised addresses and the gossip seeds.
func (c Config) checkAddresses(reject func(setting, format string, args ...any)) {
	listeners := []addressSetting{{"api_addr", c.APIAddr}, {"internal_addr", c.InternalAddr},
		{"gossip_addr", c.GossipAddr}}
	advertised := []addressSetting{{"api_advertise", c.APIAdvertise}, {"internal_advertise", c.InternalAdvertise},
		{"gossip_advertise", c.GossipAdvertise}}
	for i, listen := range listeners {
		listenErr := checkResolvable(listen)
		if listenErr != nil {
			reject(listen.name, "%v", listenErr)
		}
		to := advertised[i]
		if to.addr == "" || listenErr != nil && to.addr == listen.addr {
			continue // unset, or a default that repeats the error
		}
		err := checkAddr(to.addr)
		if to.name == "gossip_advertise" { // the node does not resolve the other two itself
			err = checkResolvable(to)
		}
		if err != nil {
			reject(to.name, "%v", err)
		} else if isWildcard(to.addr) {
			reject(to.name, "%q is a wildcard address; set the address at which other nodes and the edges reach this "+
				"node, or remove the setting", to.addr)
		}
	}
	if c.PprofAddr != "" && (checkAddr(c.PprofAddr) != nil || !isLoopback(c.PprofAddr)) {
		reject("pprof_addr", "%q is not a loopback address with a port, such as 127.0.0.1:6060; profiles have no "+
			"authentication, so reach them from another machine through an SSH tunnel", c.PprofAddr)
	}
	listeners = append(listeners, addressSetting{"pprof_addr", c.PprofAddr})
	for i, a := range listeners {
		for _, b := range listeners[:i] {
			if overlap(a.addr, b.addr) {
				reject(a.name, "%s is also used by %s (%s); give each listener its own port", a.addr, b.name, b.addr)
			}
		}
	}
	for _, addr := range c.Join {
		if err := checkAddr(addr); err != nil {
			reject("join", "%v", err)
		}
	}
}

// checkResolvable checks an address that the node must resolve in order to start.
func checkResolvable(s addressSetting) error {
	if host, _, _ := net.SplitHostPort(s.addr); variableRef.MatchString(s.addr) || strings.HasPrefix(host, "$") {
		return fmt.Errorf("%q contains a variable, which stockd does not expand; write %s for this node's own address, "+
			"or put the whole value in %s", s.addr, ownIP, EnvName(s.name))
	} else if host != ownIP && strings.ContainsAny(host, "{}<>/@ \t\n") {
		return fmt.Errorf("%q: the host must be an IP address, a host name, or %s for this node's own address",
			s.addr, ownIP)
	}
	return checkAddr(s.addr)
}

// checkAddr checks the syntax of a host:port.
func checkAddr(addr string) error {
	_, port, err := net.SplitHostPort(addr)
	if err == nil && !strings.HasPrefix(port, "//") {
		if n, err := strconv.Atoi(port); err != nil || n < 1 || n > 65535 {
			return fmt.Errorf("%q: a port is a number from 1 to 65535", addr)
		}
		return nil
	}
	hint := "add the port"
	switch {
	case strings.ContainsAny(addr, `"'`):
		hint = "remove the quotes; in the environment, a list is written as a:7201,b:7201"
	case strings.ContainsAny(addr, ", "):
		hint = `write one address per string, as in ["a:7201", "b:7201"]`
	case strings.Contains(addr, "://"):
		hint = "remove the URL scheme"
	case strings.Count(addr, ":") > 1:
		hint = "write an IPv6 address in brackets, as in [fd00::1]:7101"
	case strings.Trim(addr, "0123456789") == "":
		hint = "write the host and a colon before the port"
	}
	return fmt.Errorf("%q is not host:port; %s", addr, hint)
}

// variableWarnings reports the settings that contain a variable reference. It omits values, which may hold a password.
func (c Config) variableWarnings() (list []string) {
	forEachSetting(&c, func(name string, field reflect.Value) {
		values, _ := field.Interface().([]string)
		if text, ok := field.Interface().(string); ok {
			values = []string{text}
		}
		if slices.ContainsFunc(values, variableRef.MatchString) {
			list = append(list, fmt.Sprintf("%s contains a variable, which stockd does not expand. Put the whole value "+
				"in %s", name, EnvName(name)))
		}
	})
	return list
}

// overlap reports whether two listen addresses cannot both be bound.
func overlap(a, b string) bool {
	if checkAddr(a) != nil || checkAddr(b) != nil {
		return false
	}
	canonical := strings.NewReplacer("localhost:", "127.0.0.1:")
	hostA, portA, _ := net.SplitHostPort(canonical.Replace(a))
	hostB, portB, _ := net.SplitHostPort(canonical.Replace(b))
	return portA == portB && (hostA == hostB || isWildcard(a) || isWildcard(b))
}

// isWildcard reports whether addr is a host:port that means all interfaces.
func isWildcard(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	return err == nil && (host == "" || net.ParseIP(host).IsUnspecified())
}

func isLoopback(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return false
	}
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}
