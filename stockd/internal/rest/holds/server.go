// Package holds serves the API's routes for holds and availability. It validates requests and identifies the caller;
// package placement chooses the seats.
package holds

import (
	"cmp"
	"context"
	"math/rand/v2"
	"net"

	lru "github.com/hashicorp/golang-lru/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"ticketrush/internal/placement"
	"ticketrush/stockd/internal/rest"
)

// Config holds the dependencies of a Server. The fields of api.Config with the same names document them.
type Config struct {
	Node            Node
	AccountRequired bool
	StreamsMax      int
	Dial            func(ctx context.Context, network, addr string) (net.Conn, error)
	Registry        prometheus.Registerer
}

// Server handles requests about holds and availability.
type Server struct {
	*rest.Shared
	Config
	// Streams is the semaphore for open availability streams.
	Streams chan struct{}

	openStreams   prometheus.Gauge
	placer        *placement.Placer
	proxy         *proxy
	snaps         snapshotCache
	encodedDeltas *lru.Cache[deltaKey, []byte]
}

// New returns a Server and registers its metrics.
func New(shared *rest.Shared, cfg Config) *Server {
	s := &Server{
		Shared:  shared,
		Config:  cfg,
		Streams: make(chan struct{}, cmp.Or(cfg.StreamsMax, 10_000)),
		openStreams: promauto.With(cfg.Registry).NewGauge(prometheus.GaugeOpts{Name: "stockd_api_streams",
			Help: "Number of open availability streams."}),
		proxy: newProxy(cfg.Dial),
	}
	s.encodedDeltas, _ = lru.New[deltaKey, []byte](encodedDeltasMax) // fails only for a size below 1
	s.placer = placement.New(placementBackend{s}, shared.Now, rand.IntN)
	return s
}

// Placer returns the server's placer, which guest lists also use to hold seats.
func (s *Server) Placer() *placement.Placer { return s.placer }
