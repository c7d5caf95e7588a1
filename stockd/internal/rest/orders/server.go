// Package orders serves the API's routes for orders, payments, webhooks, refunds, receipts, order links and mails.
package orders

import (
	"ticketrush/stockd/contact"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/mail"
)

// Config holds the dependencies of a Server. The fields of api.Config with the same names document them.
type Config struct {
	Orders         Orders
	Contacts       *contact.Book
	Mail           *mail.Outbox
	ProviderTitles map[string]string
}

// Server handles requests about orders.
type Server struct {
	*rest.Shared
	Config
	lost      *rest.RateLimiter // limits requests for lost tickets
	invoicing invoicing         // nil if Orders does not implement it
}

// New returns a Server.
func New(shared *rest.Shared, cfg Config) *Server {
	s := &Server{Shared: shared, Config: cfg, lost: newLostLimit()}
	s.invoicing, _ = cfg.Orders.(invoicing)
	return s
}
