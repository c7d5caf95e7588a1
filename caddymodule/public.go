package caddymodule

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"time"

	"ticketrush/caddymodule/internal/problem"
	"ticketrush/caddymodule/internal/respond"
	"ticketrush/caddymodule/line"
	"ticketrush/caddymodule/upstream"
	"ticketrush/room/host"
	"ticketrush/room/openlog"
)

// serveFrontier serves the signed frontier document, which is the same for all visitors and can be cached.
func (h *Handler) serveFrontier(w http.ResponseWriter, r *http.Request) {
	doc := h.keeper.Frontier()
	if doc == nil {
		h.writeNotReady(w)
		return
	}
	respond.SetHeaders(w.Header(),
		"Content-Type", "application/json",
		"Cache-Control", "public, max-age=1, s-maxage=1, stale-while-revalidate=5, stale-if-error=60",
		"X-Content-Type-Options", "nosniff",
		"Wr-Frontier-Key", doc.Key,
	)
	event := h.queriedEvent(r)
	event.SetHeader(w.Header())
	etag := event.ETag(doc.Etag)
	if h.keeper.LocalPassthrough() {
		// The document is signed by the owner, so the flag goes into a header. A separate ETag keeps it out of later 304s.
		respond.SetHeaders(w.Header(), "Wr-Local-Passthrough", "true")
		etag = strings.TrimSuffix(etag, `"`) + `-local"`
	}
	respond.Bytes(w, r, doc.Body, doc.Gzip, etag)
}

// serveStream sends each new frontier document as a server-sent event, until Caddy reloads or exits.
func (h *Handler) serveStream(w http.ResponseWriter, r *http.Request) {
	if h.keeper.Frontier() == nil {
		h.writeNotReady(w)
		return
	}
	if n := h.keeper.Streams.Add(1); n > streamsMax {
		h.keeper.Streams.Add(-1)
		problem.TooManyStreams.Write(w)
		return
	}
	defer h.keeper.Streams.Add(-1)
	hd := w.Header()
	hd.Set("Content-Type", "text/event-stream")
	hd.Set("Cache-Control", "no-store")
	hd.Set("X-Accel-Buffering", "no")
	w.WriteHeader(http.StatusOK)
	flush := http.NewResponseController(w).Flush
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	var sent *line.Frontier
	last := time.Now()
	for {
		doc := h.keeper.Frontier()
		var err error
		switch {
		case doc != sent && doc != nil:
			_, err = fmt.Fprintf(w, "id: %d\nevent: frontier\ndata: %s\n\n", doc.Room.Now.UnixMilli(), doc.Body)
			sent, last = doc, time.Now()
		case time.Since(last) >= streamHeartbeat:
			_, err = fmt.Fprint(w, ": still here\n\n")
			last = time.Now()
		}
		if err != nil || flush() != nil {
			return
		}
		select {
		case <-ticker.C:
		case <-r.Context().Done():
			return
		case <-upstream.Exiting().Done():
			writeReconnectDelay(w)
			return
		case <-h.app.ctx.Done():
			writeReconnectDelay(w)
			return
		}
	}
}

// writeReconnectDelay sends a random SSE retry delay, so that clients do not all reconnect at once.
func writeReconnectDelay(w http.ResponseWriter) {
	_, _ = fmt.Fprintf(w, "retry: %d\n\n", 1000+rand.IntN(9000))
}

// streamsMax limits the open streams per room, since each holds a connection. Further clients must poll.
const streamsMax = 2000

// streamHeartbeat is the interval of the comments that keep proxies from closing an idle stream.
const streamHeartbeat = 20 * time.Second

// serveStock responds with the cached availability of the visitor's event.
func (h *Handler) serveStock(w http.ResponseWriter, r *http.Request) {
	body, err := json.Marshal(h.events.Stock(h.queriedEvent(r), h.app.counts))
	if err != nil {
		h.writeNotReady(w)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "public, max-age=1, s-maxage=1")
	sum := sha256.Sum256(body)
	respond.Bytes(w, r, body, nil, fmt.Sprintf(`W/"%x"`, sum[:8]))
}

// serveLog serves the room's transparency log: `checkpoint`, `tile/…`, and `key`, which verifies checkpoints.
func (h *Handler) serveLog(w http.ResponseWriter, r *http.Request, path string) {
	keys := h.keeper.Keys()
	if keys == nil {
		h.writeNotReady(w)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), ownerTimeout)
	defer cancel()
	var part []byte
	var err error
	kind, cache := "text/plain; charset=utf-8", "public, max-age=1, s-maxage=1"
	switch {
	case path == "key":
		var text string
		text, err = openlog.VerifierKey(host.LogOrigin(h.Room), host.LogKey(keys).Public().(ed25519.PublicKey))
		part, cache = []byte(text+"\n"), "public, max-age=300"
	case path == "checkpoint":
		part, err = h.keeper.Checkpoint(ctx)
	case strings.HasPrefix(path, "tile/"):
		kind, cache = "application/octet-stream", "public, max-age=31536000, immutable"
		part, err = h.keeper.Tile(ctx, path)
	default:
		err = host.ErrNoLog
	}
	switch {
	case errors.Is(err, host.ErrNoLog):
		problem.NoLog.Write(w)
		return
	case err != nil:
		h.writeError(w, err)
		return
	}
	hd := w.Header()
	hd.Set("Content-Type", kind)
	hd.Set("Cache-Control", cache)
	hd.Set("X-Content-Type-Options", "nosniff")
	hd.Set("Access-Control-Allow-Origin", "*") // any origin may audit the log
	hd.Set("Content-Length", strconv.Itoa(len(part)))
	w.WriteHeader(http.StatusOK)
	if r.Method != http.MethodHead {
		_, _ = w.Write(part)
	}
}

// serveDraw serves the complete draw, as input for `stockd verify-draw`.
func (h *Handler) serveDraw(w http.ResponseWriter, r *http.Request) {
	d, edition := h.keeper.Draw()
	if d == nil || d.Drawn == nil {
		h.writeDrawError(w, host.ErrNoDraw)
		return
	}
	hd, etag := w.Header(), fmt.Sprintf(`W/"%d-%x"`, edition, d.Drawn.Seed[:12]) // the seed determines the whole draw
	hd.Set("Content-Type", "text/plain; charset=utf-8")
	hd.Set("Cache-Control", "public, max-age=60, s-maxage=60, stale-while-revalidate=60, stale-if-error=600")
	hd.Set("X-Content-Type-Options", "nosniff")
	hd.Set("Access-Control-Allow-Origin", "*") // any origin may audit the draw
	if strings.Contains(r.Header.Get("If-None-Match"), strings.TrimPrefix(etag, "W/")) {
		respond.Bytes(w, r, nil, nil, etag)
		return
	}
	respond.SetHeaders(hd, "Etag", etag)
	if r.Method == http.MethodHead {
		return
	}
	if err := respond.Stream(w, func(to io.Writer) error { return h.keeper.WriteDraw(r.Context(), to) }); err != nil {
		hd.Del("Cache-Control")
		hd.Del("Etag")
		h.writeDrawError(w, err)
	}
}

// serveReceipt responds with the proof of the visitor's position in the draw.
func (h *Handler) serveReceipt(w http.ResponseWriter, r *http.Request) {
	v := h.readVisit(r)
	if v.place == "" && v.pass == "" {
		h.writeNoPlace(w)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), ownerTimeout)
	defer cancel()
	receipt, err := h.keeper.Owner().Receipt(ctx, v.tid)
	if h.writeDrawError(w, err) {
		return
	}
	w.Header().Set("Cache-Control", "private, max-age=3600")
	respond.JSON(w, http.StatusOK, receipt)
}
