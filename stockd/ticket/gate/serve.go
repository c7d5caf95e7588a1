package gate

import (
	"bytes"
	"embed"
	"encoding/json"
	"errors"
	"html/template"
	"io/fs"
	"log/slog"
	"mime"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"ticketrush/stockd/ticket/gate/camera"
)

//go:embed page
var page embed.FS

var index = template.Must(template.ParseFS(page, "page/index.html"))

const (
	pageCSP = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; media-src " +
		"'self' blob:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
	// staleAfter is the bundle age at which the page warns that revocations may be missing.
	staleAfter = 6 * time.Hour
	codeMax    = 4096    // maximum size of a /check request, in bytes
	frameMax   = 1 << 20 // maximum size of a frame, in bytes
	// frameTimeout limits the time to decode a frame, including the wait for the previous one.
	frameTimeout = 3 * time.Second
)

// Server serves a gate's scanning page to a browser on the same device. It accepts only loopback host names and
// same-origin requests, to prevent DNS rebinding and cross-site requests.
type Server struct {
	checker *Checker
	path    string // the bundle file, reloaded when it changes
	now     func() time.Time
	log     *slog.Logger

	read       func(frame []byte) (code string, err error)
	decodeSlot chan struct{} // semaphore held while read runs

	mu      sync.Mutex
	modTime time.Time
}

// NewServer returns a server for c. Every request checks bundlePath for changes, so a new bundle takes effect
// immediately.
func NewServer(c *Checker, bundlePath string, now func() time.Time, log *slog.Logger) *Server {
	return &Server{checker: c, path: bundlePath, now: now, log: log, read: camera.Read, decodeSlot: make(chan struct{}, 1)}
}

// Handler returns the handler for the page, its assets and its API.
func (s *Server) Handler() http.Handler {
	files, err := fs.Sub(page, "page")
	if err != nil {
		panic(err) // unreachable: the directory is embedded
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", s.index)
	mux.HandleFunc("GET /state", s.state)
	mux.HandleFunc("POST /check", s.check)
	mux.HandleFunc("POST /frame", s.readFrame)
	mux.Handle("GET /", http.FileServerFS(files))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", pageCSP)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-store")
		h.Set("Permissions-Policy", "camera=(self)")
		if !isLocalRequest(r) {
			http.Error(w, "This gate answers at 127.0.0.1 and localhost only.", http.StatusForbidden)
			return
		}
		s.reloadBundle()
		mux.ServeHTTP(w, r)
	})
}

// isLocalRequest reports whether r is addressed to a loopback host and does not come from another origin.
func isLocalRequest(r *http.Request) bool {
	host := r.Host
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	ip := net.ParseIP(strings.Trim(host, "[]"))
	if host != "localhost" && (ip == nil || !ip.IsLoopback()) {
		return false
	}
	site := r.Header.Get("Sec-Fetch-Site")
	return site == "" || site == "same-origin" || site == "none"
}

// reloadBundle loads the bundle file if it has changed. It keeps the current bundle if the new one is invalid or for
// another event.
func (s *Server) reloadBundle() {
	s.mu.Lock()
	defer s.mu.Unlock()
	info, err := os.Stat(s.path)
	if err != nil || info.ModTime().Equal(s.modTime) {
		return
	}
	b, err := Load(s.path)
	if err != nil || b.Event != s.checker.Bundle().Event {
		s.log.Warn("the new bundle is unusable; the gate keeps the old one",
			"file", s.path, "error", err)
		s.modTime = info.ModTime()
		return
	}
	s.modTime = info.ModTime()
	s.checker.Use(b)
}

func (s *Server) index(w http.ResponseWriter, _ *http.Request) {
	b := s.checker.Bundle()
	var out bytes.Buffer
	err := index.Execute(&out, map[string]any{"Gate": s.checker.gate, "Name": b.Name, "Venue": b.Venue,
		"Starts": b.formatTime(b.StartsAt), "AsOf": b.formatTime(b.AsOf),
		"Rehearse": s.checker.rehearse, "Inside": s.checker.Inside()})
	if err != nil {
		s.log.Error("the page cannot be rendered", "error", err)
		http.Error(w, "The page cannot be rendered.", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = w.Write(out.Bytes()) // fails only if the client disconnected
}

func (s *Server) state(w http.ResponseWriter, _ *http.Request) {
	b := s.checker.Bundle()
	writeJSON(w, http.StatusOK, map[string]any{"as_of": b.formatTime(b.AsOf), "old": s.now().Sub(b.AsOf) > staleAfter,
		"inside": s.checker.Inside()})
}

func (s *Server) check(w http.ResponseWriter, r *http.Request) {
	if kind, _, err := mime.ParseMediaType(r.Header.Get("Content-Type")); err != nil || kind != "application/json" {
		writeJSON(w, http.StatusUnsupportedMediaType, map[string]string{"error": "send application/json"})
		return
	}
	var body struct {
		Code string `json:"code"`
	}
	err := json.NewDecoder(http.MaxBytesReader(w, r.Body, codeMax)).Decode(&body)
	var large *http.MaxBytesError
	if err != nil && !errors.As(err, &large) {
		writeJSON(w, http.StatusBadRequest, map[string]string{"error": "send {\"code\": …}"})
		return
	}
	v, err := s.checker.Check(body.Code, s.now()) // an oversized request leaves Code empty, so it is Unreadable
	if err != nil {
		s.log.Error("a scan cannot be stored", "error", err)
		writeJSON(w, http.StatusInternalServerError,
			map[string]string{"error": "The scan cannot be stored: " + err.Error()})
		return
	}
	writeJSON(w, http.StatusOK, struct {
		Verdict

		Inside int `json:"inside"`
	}{v, s.checker.Inside()})
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	text, err := json.Marshal(body)
	if err != nil {
		panic(err) // unreachable: all response types can be marshalled
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(text) // fails only if the client disconnected
}
