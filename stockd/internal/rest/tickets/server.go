// Package tickets serves the API's routes for tickets: printing, holder names, transfers, calendar entries and
// check-in. It also composes the mails that carry tickets.
package tickets

import (
	netmail "net/mail"

	"ticketrush/internal/admission"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/internal/rest"
)

// Config holds the dependencies of a Server. The fields of api.Config with the same names document them.
type Config struct {
	Node     Node
	Orders   Orders
	Door     *admission.Door
	Contacts *contact.Book
	MailFrom netmail.Address
	ShopURL  string
}

// Server handles requests about tickets.
type Server struct {
	*rest.Shared
	Config
	images *imageCache
}

// New returns a Server.
func New(shared *rest.Shared, cfg Config) *Server {
	return &Server{Shared: shared, Config: cfg, images: newImageCache()}
}
