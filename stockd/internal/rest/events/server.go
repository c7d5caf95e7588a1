// Package events serves the API's routes for events, charts, seat maps, sale codes, allocations and allocation moves.
package events

import (
	"context"
	"sync"
	"time"

	"ticketrush/client"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/mail"
)

// Config holds the dependencies of a Server. The fields of api.Config with the same names document them.
type Config struct {
	Node         Node
	Orders       Orders
	Mail         *mail.Outbox
	IssueCode    func(ctx context.Context, room, reason string) (serial uint32, err error)
	RoomState    func(ctx context.Context, room string) (client.RoomState, error)
	RefundWindow time.Duration
}

// Server handles requests about events and their configuration.
type Server struct {
	*rest.Shared
	Config
	maps     mapCache
	pictures pictureCache

	decodingPicture sync.Mutex // allows one decoded upload in memory at a time
}

// New returns a Server.
func New(shared *rest.Shared, cfg Config) *Server { return &Server{Shared: shared, Config: cfg} }
