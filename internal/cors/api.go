package cors

import (
	"net/http"
	"slices"
	"strings"
)

// Operations lists the API operations that a page on an allowed origin may call: those that a buyer can use without an
// API key or a cookie.
var Operations = []string{
	"GET /v1/openapi.yaml",
	"GET /v1/embed/map.js",
	"GET /v1/events",
	"GET /v1/events/{ev}",
	"GET /v1/events/{ev}/picture",
	"GET /v1/events/{ev}/seller",
	"GET /v1/events/{ev}/seller/logo",
	"GET /v1/events/{ev}/seller/pages/{page}",
	"GET /v1/events/{ev}/map",
	"GET /v1/events/{ev}/availability",
	"GET /v1/events/{ev}/availability/stream",
	"GET /v1/events/{ev}/ticket-rules",
	"GET /v1/events/{ev}/code",
	"POST /v1/events/{ev}/code/place",
	"POST /v1/events/{ev}/holds",
	"POST /v1/events/{ev}/lost-tickets",
	"GET /v1/holds/{id}",
	"PATCH /v1/holds/{id}",
	"DELETE /v1/holds/{id}",
	"POST /v1/holds/{id}/order",
	"POST /v1/order-links",
	"GET /v1/orders/{id}",
	"POST /v1/orders/{id}/cancel",
	"POST /v1/orders/{id}/offer",
	"POST /v1/orders/{id}/refunds",
	"POST /v1/orders/{id}/payments",
	"POST /v1/orders/{id}/links",
	"POST /v1/orders/{id}/mails",
	"GET /v1/orders/{id}/billing",
	"PUT /v1/orders/{id}/billing",
	"GET /v1/orders/{id}/receipt",
	"GET /v1/orders/{id}/receipt.html",
	"GET /v1/orders/{id}/receipt.pdf",
	"GET /v1/orders/{id}/tickets",
	"GET /v1/orders/{id}/tickets.html",
	"GET /v1/orders/{id}/tickets.pdf",
	"GET /v1/orders/{id}/calendar.ics",
	"PUT /v1/orders/{id}/tickets/{ticket}/holder",
	"GET /v1/tickets/{file}",
	"PUT /v1/tickets/{ticket}/holder",
	"POST /v1/tickets/{ticket}/offers",
	"DELETE /v1/tickets/{ticket}/offers/{offer}",
	"POST /v1/ticket-offers",
	"POST /v1/ticket-transfers",
}

// operations matches requests against Operations. Its handlers never run.
var operations = func() *http.ServeMux {
	mux := http.NewServeMux()
	for _, pattern := range Operations {
		mux.Handle(pattern, http.NotFoundHandler())
	}
	return mux
}()

const (
	// exposedHeaders are the API's response headers that a script may read, besides those that browsers always expose.
	exposedHeaders = "Content-Disposition, Date, ETag, Idempotency-Replayed, Location, Retry-After, WWW-Authenticate, " +
		"Wr-Stale, X-Stockd-Retry-After-Ms, X-Stockd-Warning"
	// MaxAge is how long a browser may cache a preflight response, in seconds.
	MaxAge = "7200"
)

// HandleAPI applies CORS to a request for the API. It responds to an allowed preflight request and returns nil.
// Otherwise it returns the writer that the caller must use for the response.
//
// Credentials are never allowed. A browser therefore sends no preflighted request with cookies, and hides the response
// to any other request with cookies.
func HandleAPI(origins []string, w http.ResponseWriter, r *http.Request) http.ResponseWriter {
	if len(origins) == 0 {
		return w
	}
	origin, method := r.Header.Get("Origin"), r.Header.Get("Access-Control-Request-Method")
	preflight := r.Method == http.MethodOptions && method != ""
	if !preflight {
		method = r.Method
	}
	if !slices.Contains(origins, origin) || !isOperation(method, r) {
		return &writer{ResponseWriter: w}
	}
	allowed := &writer{ResponseWriter: w, origin: origin}
	if !preflight {
		return allowed
	}
	h := w.Header()
	h.Set("Access-Control-Allow-Methods", method)
	h.Set("Access-Control-Max-Age", MaxAge)
	// The origin is trusted, and its HTTP client may add headers of its own, such as those for tracing.
	if requested := r.Header.Get("Access-Control-Request-Headers"); requested != "" {
		h.Set("Access-Control-Allow-Headers", requested)
	}
	h.Add("Vary", "Access-Control-Request-Method, Access-Control-Request-Headers")
	allowed.WriteHeader(http.StatusNoContent)
	return nil
}

func isOperation(method string, r *http.Request) bool {
	_, pattern := operations.Handler(&http.Request{Method: method, URL: r.URL})
	return pattern != ""
}

// writer sets the CORS headers when the response starts. If they were set earlier, a handler could replace Vary, and a
// proxy would add a second Access-Control-Allow-Origin from its upstream, which browsers reject.
type writer struct {
	http.ResponseWriter
	origin  string // empty if the request is not allowed
	started bool
}

func (w *writer) WriteHeader(status int) {
	w.started = status >= http.StatusOK
	h := w.Header()
	// Every response varies, so that a shared cache does not serve one without CORS headers to an allowed origin.
	if !slices.ContainsFunc(h["Vary"], func(value string) bool { return strings.EqualFold(value, "Origin") }) {
		h.Add("Vary", "Origin")
	}
	if w.origin != "" {
		h.Set("Access-Control-Allow-Origin", w.origin)
		h.Set("Access-Control-Expose-Headers", exposedHeaders)
	}
	w.ResponseWriter.WriteHeader(status)
}

func (w *writer) start() {
	if !w.started {
		w.WriteHeader(http.StatusOK)
	}
}

func (w *writer) Write(b []byte) (int, error) {
	w.start()
	return w.ResponseWriter.Write(b)
}

// FlushError is called by http.ResponseController. A flush can start the response.
func (w *writer) FlushError() error {
	w.start()
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// Unwrap lets http.ResponseController reach the connection.
func (w *writer) Unwrap() http.ResponseWriter { return w.ResponseWriter }
