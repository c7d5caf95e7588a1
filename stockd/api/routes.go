package api

import (
	"net/http"
	"slices"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/scanner"
)

// route is one operation of the OpenAPI document.
type route struct {
	method, path  string
	serve         func(http.ResponseWriter, *http.Request) error
	authenticator authenticator // nil for public routes
	policy
}

// routes returns the route table. The handlers in Pages and Admin are mounted separately.
func (s *server) routes() []route {
	return slices.Concat(s.eventRoutes(), s.holdRoutes(), s.orderRoutes(), s.ticketRoutes(), s.staffRoutes(),
		s.doorRoutes(), s.operatorRoutes())
}

func (s *server) eventRoutes() []route {
	return []route{
		{http.MethodPost, "/v1/charts", s.events.ImportChart, withKey, operate.withDryRun()},
		{http.MethodPost, "/v1/events", s.events.CreateEvent, withKey, operate.withDryRun()},
		{http.MethodGet, "/v1/events/{ev}", s.events.GetEvent, nil, browse},
		{http.MethodPatch, "/v1/events/{ev}", s.events.ChangeEvent, withKey, operate.withDryRun()},
		{http.MethodGet, "/v1/events", s.events.ListEvents, nil, browse},
		{http.MethodGet, "/v1/events/{ev}/picture", s.events.GetPicture, nil, browse},
		{http.MethodPost, "/v1/events/{ev}/previews", s.events.CreatePreview, withKey, operate},
		{http.MethodPost, "/v1/events/{ev}/codes", s.events.CreateCodes, withKey, operate.withDryRun()},
		{http.MethodGet, "/v1/events/{ev}/codes", s.events.ListCodeBatches, withKey, operate},
		{http.MethodGet, "/v1/events/{ev}/codes/{batch}", s.events.GetCodes, withKey, operate},
		{http.MethodDelete, "/v1/events/{ev}/codes/{batch}", s.events.RevokeCodes, withKey, operate.withDryRun()},
		{http.MethodGet, "/v1/events/{ev}/code", s.events.GetCode, nil, browse},
		{http.MethodPost, "/v1/events/{ev}/code/place", s.events.GetCodePlace, nil, hold},
		{http.MethodPost, "/v1/events/{ev}/cancellation", s.events.CancelEvent, withKey, operate.withDryRun()},
		{http.MethodGet, "/v1/events/{ev}/cancellation", s.events.GetCancellation, withKey, operate},
		{http.MethodPost, "/v1/events/{ev}/postponement", s.events.PostponeEvent, withKey, operate.withDryRun()},
		{http.MethodGet, "/v1/events/{ev}/changes", s.events.ListChanges, withKey, operate},
		{http.MethodGet, "/v1/events/{ev}/allocations", s.events.ListAllocations, withKey, operate},
		{http.MethodPut, "/v1/events/{ev}/allocations/{name}", s.events.SetAllocation, withKey, operate.withDryRun()},
		{http.MethodGet, "/v1/events/{ev}/queue", s.events.GetQueue, withKey, operate},
		{http.MethodGet, "/v1/events/{ev}/moves", s.events.ListMoves, withKey, operate},
		{http.MethodPost, "/v1/events/{ev}/moves", s.events.MoveStock, withKey, operate.withDryRun()},
		{http.MethodDelete, "/v1/events/{ev}/moves/{id}", s.events.CancelMove, withKey, operate.withDryRun()},
		{http.MethodPut, "/v1/events/{ev}/areas/{area}", s.events.SetCapacity, withKey, operate.withDryRun()},
		{http.MethodGet, "/v1/events/{ev}/map", s.events.GetMap, nil, browse},
		{http.MethodGet, "/v1/events/{ev}/seller", s.sellers.GetSeller, nil, browse},
		{http.MethodGet, "/v1/events/{ev}/seller/logo", s.sellers.GetLogo, nil, browse},
		{http.MethodGet, "/v1/events/{ev}/seller/pages/{page}", s.sellers.GetPage, nil, browse},
		{http.MethodGet, "/v1/sellers/{organiser}", s.sellers.GetProfile, withKey, operate},
		{http.MethodPut, "/v1/sellers/{organiser}", s.sellers.SetProfile, withKey, operate.withDryRun()},
		{http.MethodGet, "/v1/embed/map.js", getMapElement, nil, browse},
	}
}

func (s *server) holdRoutes() []route {
	return []route{
		{http.MethodGet, "/v1/events/{ev}/availability", s.holds.GetAvailability, nil, browse},
		{http.MethodGet, "/v1/events/{ev}/availability/stream", s.holds.StreamAvailability, nil, browse},
		{http.MethodPost, "/v1/events/{ev}/holds", s.holds.CreateHold, withPass, hold},
		{http.MethodGet, "/v1/holds/{id}", s.holds.GetHold, withHold, look},
		{http.MethodPatch, "/v1/holds/{id}", s.holds.ChangeHold, withHold, buy},
		{http.MethodDelete, "/v1/holds/{id}", s.holds.ReleaseHold, withHold, buy},
	}
}

func (s *server) orderRoutes() []route {
	return []route{
		{http.MethodPost, "/v1/holds/{id}/order", s.orders.OpenOrder, withHold, buy},
		{http.MethodPost, "/v1/holds/{id}/payments", s.orders.PayHold, withKey, buy},
		{http.MethodPost, "/v1/payment-outcomes", s.orders.ReportOutcome, withKey, buy},
		{http.MethodGet, "/v1/orders", s.orders.ListOrders, nil, look},
		{http.MethodGet, "/v1/events/{ev}/orders", s.orders.ListEventOrders, withKey, operate},
		{http.MethodPatch, "/v1/orders/{id}/buyer", s.orders.CorrectAddress, withKey, buy},
		{http.MethodGet, "/v1/orders/{id}", s.orders.GetOrder, withOrder, await},
		{http.MethodGet, "/v1/orders/{id}/billing", s.orders.GetBilling, withOrder, look},
		{http.MethodPut, "/v1/orders/{id}/billing", s.orders.SetBilling, withOrder, buy},
		{http.MethodPost, "/v1/orders/{id}/cancel", s.orders.CancelOrder, withOrder, buy},
		{http.MethodPost, "/v1/orders/{id}/offer", s.orders.AnswerSeatOffer, withOrder, buy},
		{http.MethodPost, "/v1/orders/{id}/refunds", s.orders.RefundOrder, withOrder, buy},
		{http.MethodPost, "/v1/orders/{id}/refunds/{refund}/payment", s.orders.RecordRefundPayment, withKey, buy},
		{http.MethodPost, "/v1/orders/{id}/payments", s.orders.StartPayment, withOrder, buy.withDryRun()},
		{http.MethodGet, "/v1/orders/{id}/receipt", s.orders.GetReceipt, withOrder, look},
		{http.MethodGet, "/v1/orders/{id}/receipt.html", s.orders.PrintReceipt, withOrder, look},
		{http.MethodGet, "/v1/orders/{id}/receipt.pdf", s.orders.GetReceiptPDF, withOrder, look},
		{http.MethodPost, "/v1/orders/{id}/links", s.orders.LinkOrder, withOrder, buy},
		{http.MethodPost, "/v1/orders/{id}/mails", s.orders.MailOrder, withOrder, buy},
		{http.MethodPost, "/v1/events/{ev}/lost-tickets", s.orders.MailLostTickets, nil, hold},
		{http.MethodPost, "/v1/order-links", s.orders.OpenOrderLink, withLink, buy},
		{http.MethodGet, "/v1/feed", s.feed.ReadFeed, withKey, follow},
		{http.MethodPost, "/v1/webhooks/{provider}", s.orders.ReceiveWebhook, withSignature, buy},
	}
}

func (s *server) ticketRoutes() []route {
	return []route{
		{http.MethodGet, "/v1/orders/{id}/tickets", s.tickets.ListTickets, withOrder, await},
		{http.MethodGet, "/v1/orders/{id}/tickets.html", s.tickets.PrintTickets, withOrder, look},
		{http.MethodGet, "/v1/orders/{id}/tickets.pdf", s.tickets.GetTicketsPDF, withOrder, look},
		{http.MethodGet, "/v1/orders/{id}/calendar.ics", s.tickets.GetCalendar, withOrder, look},
		{http.MethodGet, "/v1/tickets/{file}", s.tickets.GetTicketFile, withTicket, look},
		{http.MethodGet, "/v1/events/{ev}/ticket-rules", s.tickets.GetTicketRules, nil, browse},
		{http.MethodPut, "/v1/events/{ev}/ticket-rules", s.tickets.SetTicketRules, withKey, operate},
		{http.MethodPut, "/v1/orders/{id}/tickets/{ticket}/holder", s.tickets.NameTicket, withTicket, buy},
		{http.MethodPut, "/v1/tickets/{ticket}/holder", s.tickets.NameTicket, withTicket, buy},
		{http.MethodPost, "/v1/tickets/{ticket}/offers", s.tickets.OfferTicket, withTicket, buy},
		{http.MethodDelete, "/v1/tickets/{ticket}/offers/{offer}", s.tickets.CancelOffer, withTicket, buy},
		{http.MethodPost, "/v1/ticket-offers", s.tickets.ShowOffer, nil, hold},
		{http.MethodPost, "/v1/ticket-transfers", s.tickets.AcceptTicket, nil, hold},
		{http.MethodGet, "/v1/events/{ev}/gate-bundle", s.tickets.GetGateBundle, withKey, operate},
		{http.MethodGet, "/v1/events/{ev}/revocations", s.tickets.ListRevocations, withKey, operate},
		{http.MethodPost, "/v1/events/{ev}/checkins", s.tickets.CheckIn, withKey, buy},
	}
}

func (s *server) staffRoutes() []route {
	return []route{
		{http.MethodGet, "/v1/events/{ev}/report", s.boxoffice.ReportEvent, withKey, operate},
		{http.MethodGet, "/v1/till", s.boxoffice.GetTill, withKey, operate},
		{http.MethodGet, "/v1/till/invoices", s.boxoffice.ListOpenInvoices, withKey, operate},
		{http.MethodPost, "/v1/till/deposits", s.boxoffice.RecordDeposit, withKey, operate},
		{http.MethodPost, "/v1/till/entries/{entry}/reversal", s.boxoffice.ReverseTillEntry, withKey, operate},
		{http.MethodPost, "/v1/orders/{id}/invoice-payments", s.boxoffice.RecordInvoicePayment, withKey, buy},
		{http.MethodGet, "/v1/events/{ev}/guests", s.boxoffice.ListGuests, withKey, operate},
		{http.MethodPost, "/v1/events/{ev}/guests", s.boxoffice.InviteGuests, withKey, export.withDryRun()},
		{http.MethodGet, "/v1/events/{ev}/buyers", s.buyers.List, withKey, operate},
		{http.MethodGet, "/v1/events/{ev}/buyers/totals", s.buyers.GetTotals, withKey, operate},
		{http.MethodGet, "/v1/events/{ev}/buyers/export", s.buyers.Export, withKey, export},
		{http.MethodGet, "/v1/orders/{id}/ticket-states", s.orders.GetTicketStates, withKey, look},
		{http.MethodPost, "/v1/order-searches", s.boxoffice.FindOrders, withKey, operate},
		{http.MethodGet, "/admin/finance/overview", s.finance.GetOverview, withKey, operate},
		{http.MethodGet, "/admin/finance/detail", s.finance.GetDetail, withKey, operate},
		{http.MethodGet, "/admin/finance/exports/{kind}", s.finance.Export, withKey, export},
		{http.MethodPost, "/admin/finance/exports/{kind}", s.finance.Export, withKey, export},
	}
}

func (s *server) operatorRoutes() []route {
	return []route{
		{http.MethodGet, "/v1/rooms", s.admin.ListRooms, withKey, operate},
		{http.MethodPatch, "/v1/rooms/{room}", s.admin.ChangeRoomAccess, withKey, operate},
		{http.MethodPost, "/v1/rooms/{room}/changes", s.admin.ChangeRoom, withKey, operate},
		{http.MethodGet, "/v1/me", s.admin.GetMe, withKey, operate},
		{http.MethodPost, "/v1/session", s.admin.CreateSession, withKey, operate},
		{http.MethodDelete, "/v1/session", s.admin.DeleteSession, withKey, operate},
		{http.MethodGet, "/v1/keys", s.admin.ListKeys, withKey, operate},
		{http.MethodPost, "/v1/keys", s.admin.CreateKey, withKey, operate},
		{http.MethodDelete, "/v1/keys/{name}", s.admin.RevokeKey, withKey, operate},
		{http.MethodGet, "/v1/openapi.yaml", s.getContract, nil, browse},
		{http.MethodGet, "/healthz", s.getHealth, nil, ungated},
		{http.MethodGet, "/readyz", s.getReady, nil, ungated},
		{http.MethodGet, "/metrics", s.getMetrics, nil, ungated},
		{http.MethodGet, "/admin/status", s.getAdminStatus, withKey, operate},
		{http.MethodPost, "/admin/outbox/retry", s.admin.RetryOutbox, withKey, operate},
	}
}

// handler builds the router. It also handles unknown paths and methods, so that 404 and 405 responses are problem
// documents.
func (s *server) handler() http.Handler {
	s.mux = http.NewServeMux()
	allowed := map[string][]string{}
	for _, rt := range s.routes() {
		s.mux.Handle(rt.method+" "+rt.path, s.wrap(rt))
		allowed[rt.path] = append(allowed[rt.path], rt.method)
	}
	for path, methods := range allowed {
		s.mux.Handle(path, s.wrap(route{path: path, serve: methodNotAllowed(methods), policy: ungated}))
	}
	for path, page := range s.Pages {
		s.mux.Handle(path, withDetachedContext(page))
	}
	s.mux.Handle(scanner.PagePattern, scanner.Page())
	s.mux.Handle(scanner.WorkerPattern, scanner.Worker())
	if s.Admin != nil {
		s.mux.Handle("/admin", s.Admin)
		s.mux.Handle("/admin/", s.Admin)
	}
	s.mux.Handle("/", s.wrap(route{path: "/", serve: rest.UnknownPath, policy: ungated}))
	return s.withCORS(s.recoverPanics(s.mux))
}
