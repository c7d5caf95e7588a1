package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"ticketrush/client/transit"
)

// Config configures a Client. A zero field selects its default.
type Config struct {
	// Seeds are the internal addresses of one or more nodes, as https://host:port, http://host:port or host:port. The
	// client discovers the other nodes from them. If all seeds use https, no node is contacted without TLS. If only some
	// do, or CAFile is set, TLS is used for those and for nodes that advertise it.
	Seeds []string
	// CAFile is a PEM file with the authorities that sign the nodes' certificates. It is reloaded when it changes.
	// Default: the system's authorities.
	CAFile string
	// InternalKey authenticates to the internal listener. It is the cluster's key or the edge key derived from it
	// (pass.EdgeKey), and may be empty on loopback.
	InternalKey string
	// DialTimeout limits a connection attempt. Default: 100 ms, for nodes on the same network.
	DialTimeout time.Duration
	// ReadWait is the response header timeout of a read's first attempt; retries get twice as long. A short value
	// overloads a busy node with retries. Default: 1 s.
	ReadWait time.Duration
	// WriteWait is the response header timeout of writes, which may be queued at their owner. Default: 5 s.
	WriteWait time.Duration
	// Budget limits the total time of all attempts, until response headers arrive. Default: 12 s.
	Budget time.Duration
	// Tries is the maximum number of attempts. Default: 64, because a moving partition is polled every 20 ms.
	Tries int
	// EjectFor is how long a node is avoided after a failed dial or a reset connection. Default: 1 s.
	EjectFor time.Duration
	// Log receives routing and TLS errors. Default: discard.
	Log *slog.Logger
}

// BodyMax is the maximum size of a request body. Organisers' uploads may be larger; they are streamed and not retried.
const BodyMax = 64 << 10

// KeyHeader is the request header with the shared secret that authenticates a caller to stockd's internal API.
const KeyHeader = "X-Stockd-Internal-Key"

// Client is an http.RoundTripper that routes each request to the owning node. It is safe for concurrent use.
type Client struct {
	cfg       Config
	transport *http.Transport
	routes    *Routes
	nodes     ejections

	keyRejected atomic.Bool // a node has rejected the key since the routes were last fetched

	fetching sync.Mutex // serializes on-demand fetches of the routes
	start    sync.Once
	stop     context.CancelFunc
	stopped  context.Context
	done     sync.WaitGroup
}

// New returns a client. It opens no connections and starts no goroutines; see Start.
func New(cfg Config) (*Client, error) {
	var problems []error
	if len(cfg.Seeds) == 0 {
		problems = append(problems, errors.New("no seeds: configure the internal address of at least one node"))
	}
	cfg.Seeds = slices.Clone(cfg.Seeds)
	var encrypted []string // seeds that begin with https
	for i, s := range cfg.Seeds {
		addr, tls := strings.CutPrefix(s, "https://")
		cfg.Seeds[i] = strings.TrimSuffix(strings.TrimPrefix(addr, "http://"), "/")
		if tls {
			encrypted = append(encrypted, cfg.Seeds[i])
		}
		if _, _, err := net.SplitHostPort(cfg.Seeds[i]); err != nil {
			problems = append(problems, fmt.Errorf("seed %q is not host:port: %w", s, err))
		}
	}
	for _, d := range []struct {
		at  *time.Duration
		def time.Duration
	}{{&cfg.DialTimeout, 100 * time.Millisecond}, {&cfg.ReadWait, time.Second}, {&cfg.WriteWait, 5 * time.Second},
		{&cfg.Budget, 12 * time.Second}, {&cfg.EjectFor, time.Second}} {
		if *d.at < 0 {
			problems = append(problems, fmt.Errorf("a timeout is negative: %v", *d.at))
		}
		if *d.at == 0 {
			*d.at = d.def
		}
	}
	if cfg.Tries <= 0 {
		cfg.Tries = 64
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	routes := NewRoutes()
	dialer := &transit.Dialer{Within: cfg.DialTimeout, Log: cfg.Log}
	if len(encrypted) > 0 || cfg.CAFile != "" {
		var err error
		if dialer.Trust, err = transit.OpenTrust(cfg.CAFile, cfg.Log); err != nil {
			problems = append(problems, fmt.Errorf("load the certificate authorities: %w", err))
		}
	}
	if len(encrypted) < len(cfg.Seeds) {
		dialer.Speaks = func(addr string) bool { return slices.Contains(encrypted, addr) || routes.takesTLS(addr) }
	}
	if err := errors.Join(problems...); err != nil {
		return nil, fmt.Errorf("stockd client: %w", err)
	}
	c := &Client{cfg: cfg, routes: routes, transport: &http.Transport{
		DialContext:         dialer.DialContext,
		MaxIdleConnsPerHost: 256,
		IdleConnTimeout:     90 * time.Second,
		DisableCompression:  true, // forward responses unchanged
	}}
	c.nodes.duration = cfg.EjectFor
	c.stopped, c.stop = context.WithCancel(context.Background())
	return c, nil
}

// Start polls the routes in the background until Close. Without it, they are fetched on first use.
func (c *Client) Start() {
	c.start.Do(func() {
		c.done.Go(c.pollRoutes)
	})
}

// Close stops polling and closes idle connections. Requests in flight continue.
func (c *Client) Close() {
	c.stop()
	c.done.Wait()
	c.transport.CloseIdleConnections()
}

// Routes returns the client's routing table.
func (c *Client) Routes() *Routes { return c.routes }
