//go:build browser

package browser

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"golang.org/x/net/websocket"
)

// shopCaching is the value that the shop sets for all cachingHeaders if the URL has the query "cacheable".
const shopCaching = "max-age=600"

var cachingHeaders = []string{"Cache-Control", "CDN-Cache-Control", "Surrogate-Control"}

// recordingShop is a site that records the requests that reach it.
type recordingShop struct {
	addr     string
	mu       sync.Mutex
	requests []shopRequest
}

type shopRequest struct {
	method, uri string
	header      http.Header
	digest      string // of the uploaded file, or else of the body
}

func digestOf(body string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(body))) }

// startShop serves a home page with a link and an upload form, an echo WebSocket at prefix + "socket", and a page with
// the title Shop on every other path. The home page leads to prefix + "cart".
func startShop(t *testing.T, prefix string) *recordingShop {
	t.Helper()
	shop := &recordingShop{}
	// No ServeMux: it would redirect unusual spellings of a path.
	shop.addr = strings.TrimPrefix(serveSite(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/":
			fmt.Fprintf(w, `<!doctype html><title>Home</title><a href="%[1]scart">Cart</a>
				<form method="post" action="%[1]scart" enctype="multipart/form-data">
				<input type="file" name="file"><button>Send</button></form>`, prefix)
		case "/favicon.ico":
			w.WriteHeader(http.StatusNoContent)
		case prefix + "socket":
			websocket.Handler(func(conn *websocket.Conn) { _, _ = io.Copy(conn, conn) }).ServeHTTP(w, r)
		default:
			shop.servePage(w, r)
		}
	})), "http://")
	return shop
}

func (s *recordingShop) servePage(w http.ResponseWriter, r *http.Request) {
	content := r.Body
	if file, _, err := r.FormFile("file"); err == nil {
		defer file.Close()
		content = file
	}
	body, _ := io.ReadAll(content) // a truncated body has the wrong digest
	s.mu.Lock()
	s.requests = append(s.requests, shopRequest{r.Method, r.RequestURI, r.Header, digestOf(string(body))})
	s.mu.Unlock()
	if r.URL.Query().Has("cacheable") {
		for _, name := range cachingHeaders {
			w.Header().Set(name, shopCaching)
		}
	}
	fmt.Fprint(w, "<!doctype html><title>Shop</title>")
}

// takeRequests returns and clears the recorded requests.
func (s *recordingShop) takeRequests() []shopRequest {
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := s.requests
	s.requests = nil
	return taken
}
