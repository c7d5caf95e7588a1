package shop

import (
	"net"
	"net/http"
	"time"
)

// Network returns a transport for simulating visitors from different IP networks against a local server. Its source
// address is in the n-th /24 of 127.0.0.0/8, for n up to 65,000, so it cannot reach other machines.
func Network(n, connections int) *http.Transport { return Host(n, 0, connections) }

// Host is like Network, but the host parameter selects one of the network's 254 addresses. Network passes 0.
func Host(n, host, connections int) *http.Transport {
	from := &net.TCPAddr{IP: net.IPv4(127, byte(1+n/256), byte(n%256), byte(1+host%254))}
	return &http.Transport{
		DialContext:     (&net.Dialer{LocalAddr: from, Timeout: 5 * time.Second}).DialContext,
		MaxConnsPerHost: connections, MaxIdleConnsPerHost: connections, IdleConnTimeout: 10 * time.Second,
		DisableCompression: true,
	}
}
