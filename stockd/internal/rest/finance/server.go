// Package finance serves the routes of the finance page: the overview, details and exports.
package finance

import (
	"ticketrush/ledger/finance"
	"ticketrush/stockd/internal/rest"
)

// Server handles the requests of the finance page.
type Server struct {
	*rest.Shared
	// Reports is nil if the node has no finance page.
	Reports *Reports
}

// New returns a Server that reads from the finance service. If the service is nil, all requests are rejected.
func New(shared *rest.Shared, desk *finance.Service) *Server {
	s := &Server{Shared: shared}
	if desk != nil {
		s.Reports = NewReports(desk)
	}
	return s
}
