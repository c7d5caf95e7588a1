// Package admin serves the API's routes for operators: API keys, waiting rooms and their owners, and the outbox.
package admin

import (
	"context"

	"ticketrush/stockd/internal/rest"
)

// Config holds the dependencies of a Server. The fields of api.Config with the same names document them.
type Config struct {
	Node      Node
	ShopURL   string
	Access    AccessLedger // optional
	SteerRoom func(ctx context.Context, room, action, reason string, rate float64, maxActive int) error
}

// Server handles requests about API keys, waiting rooms and the outbox.
type Server struct {
	*rest.Shared
	Config
}

// New returns a Server.
func New(shared *rest.Shared, cfg Config) *Server { return &Server{Shared: shared, Config: cfg} }
