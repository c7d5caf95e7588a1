// Package boxoffice serves the API's routes for staff: guest lists, sales reports, the till and the order search.
package boxoffice

import (
	"ticketrush/internal/placement"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/internal/rest"
)

// Config holds the dependencies of a Server.
type Config struct {
	Node     Node
	Orders   Orders
	Contacts *contact.Book
	Placer   *placement.Placer // holds the seats of guests
}

// Server handles the requests of box office and support staff.
type Server struct {
	*rest.Shared
	Config
}

// New returns a Server.
func New(shared *rest.Shared, cfg Config) *Server { return &Server{Shared: shared, Config: cfg} }
