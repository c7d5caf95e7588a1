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
	"time"

	"ticketrush/client/transit"
)

// Config sets up a Client. The zero value of each optional setting means its default.
type Config struct {
	// Seeds are internal addresses of some nodes: https://host:port, http://host:port or host:port. At least one; the
	// others are learnt from it. When all begin with https, nothing goes to any node in the clear. When some do, or with a
	// CAFile, TLS is for those and for the nodes that say that they take it.
	Seeds []string
	// CAFile has the certificates of the authorities that nodes' certificates are signed by, in PEM. It is read again when
	// it changes. Default: the system's.
	CAFile string
	// InternalKey is the cluster's shared key for the internal listener, or the edges' key that follows from it
	// (pass.EdgeKey). May be empty on loopback.
	InternalKey string
	// DialTimeout bounds a connection attempt. Default 100 ms: nodes are near.
	DialTimeout time.Duration
	// ReadWait bounds the time to the first byte of a read's first try. Default 1 s; later tries get twice that. A short
	// one loads a busy node with repeated reads.
	ReadWait time.Duration
	// WriteWait is the same for writes, which may wait in their owner's queue. Default 5 s.
	WriteWait time.Duration
	// Budget bounds all tries of a request together, until its headers arrive. Default 12 s.
	Budget time.Duration
	// Tries is the most times that a request is sent. Default 64: while a partition moves it is asked for every 20 ms.
	Tries int
	// EjectFor is how long a node is left out after a failed dial or a reset. Default 1 s.
	EjectFor time.Duration
	// Log gets what goes wrong with the routes. Default: nowhere.
	Log *slog.Logger
}

// BodyMax is the largest request body. Files of organisers may be larger: they flow through, and are not retried.
const BodyMax = 64 << 10

// KeyHeader carries the internal key.
const KeyHeader = "X-Stockd-Internal-Key"

// Client is an http.RoundTripper to the owners. It is safe for concurrent use.
type Client struct {
	cfg       Config
	transport *http.Transport
	routes    *Routes
	nodes     nodes

	fetching sync.Mutex // one fetch of the routes outside the poll at a time
	start    sync.Once
	stop     context.CancelFunc
	stopped  context.Context
	done     sync.WaitGroup
}

// New makes a client. It dials nothing and starts nothing; Start begins to follow the routes.
func New(cfg Config) (*Client, error) {
	var problems []error
	if len(cfg.Seeds) == 0 {
		problems = append(problems, errors.New("no seeds: name the internal address of at least one node"))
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
			problems = append(problems, fmt.Errorf("the authorities of nodes' certificates: %w", err))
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
		DisableCompression:  true, // what the node sends is passed on as it is
	}}
	c.nodes.eject = cfg.EjectFor
	c.stopped, c.stop = context.WithCancel(context.Background())
	return c, nil
}

// Start follows the routes until Close. Without it they are fetched when a request needs them.
func (c *Client) Start() {
	c.start.Do(func() {
		c.done.Go(c.follow)
	})
}

// Close ends the following of routes and drops idle connections. Requests under way go on.
func (c *Client) Close() {
	c.stop()
	c.done.Wait()
	c.transport.CloseIdleConnections()
}

// Routes is what the client knows of the owners.
func (c *Client) Routes() *Routes { return c.routes }
