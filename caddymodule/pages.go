package caddymodule

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"ticketrush/caddymodule/internal/problem"
	"ticketrush/caddymodule/internal/request"
	"ticketrush/caddymodule/internal/respond"
	"ticketrush/caddymodule/page"
	"ticketrush/room"
)

// pageBuffers pools the buffers into which pages are rendered.
var pageBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// renderPage responds with the waiting page. The optional functions in the changes parameter modify the template data
// first.
func (h *Handler) renderPage(w http.ResponseWriter, r *http.Request, v visit, view room.View, back string,
	changes ...func(*page.Data)) {
	event, status := h.eventAt(back), h.Status
	view = event.Apply(view)
	switch view.Standing {
	case room.StandingPaused:
		status = http.StatusServiceUnavailable
	case room.StandingEnded, room.StandingCancelled:
		status = http.StatusOK
	}
	begins := h.secondsUntilStart(view)
	refresh := max(5, int(view.NextPoll/time.Second))
	switch {
	case v.moved, view.Standing == room.StandingCancelled:
		refresh = 0
	case view.Standing == "": // no place yet: refresh when the sale opens, but at least every minute
		refresh = max(5, min(60, int(begins)))
	}
	stock, held := h.events.Totals(event, h.app.counts)
	var ticketsPerPlace float64
	if d := h.keeper.Document(); d != nil && (h.Event != "" || event != nil) {
		ticketsPerPlace = d.TicketsPerPlace
	}
	b := pageBuffers.Get().(*bytes.Buffer)
	defer pageBuffers.Put(b)
	b.Reset()
	data := page.Data{
		Room: h.Room, RoomTitle: h.Title, Base: h.base, Return: request.LocalPath(back), Position: view.Position,
		State: h.pageState(v, view), BeginsS: begins, InDraw: v.inDraw(), Bound: v.bound(),
		Drawn:       v.place != "" && v.rank != 0 && room.RankClass(v.rank) == room.ClassLobby,
		WaitSeconds: wholeSeconds(view.Wait), NextPollMs: firstPoll(v, view),
		Lang: languageOf(r), Event: h.shownEvent(back), EventSlug: h.events.Slug(back),
		PlaceSeconds:       wholeSeconds(time.Duration(h.Place)),
		NoJSRefreshSeconds: refresh, StockLeft: stock, StockHeld: held, TicketsPerPlace: ticketsPerPlace,
	}
	h.addFilterData(&data, &v, back)
	for _, change := range changes {
		changed := data // a copy, so that data escapes to the heap only if there are changes
		change(&changed)
		data = changed
	}
	if err := h.writeDocument(b, w.Header(), r, &data); err != nil {
		h.log.Error("failed to render the waiting page", zap.Error(err))
		h.writeNotReady(w)
		return
	}
	respond.SetPageHeaders(w.Header(), h.page.CSP(&data), b.Len())
	w.WriteHeader(status)
	if r.Method != http.MethodHead {
		_, _ = w.Write(b.Bytes())
	}
}

// writeDocument renders the page into b, in an encoding that r accepts, and sets Content-Encoding.
func (h *Handler) writeDocument(b *bytes.Buffer, header http.Header, r *http.Request, data *page.Data) error {
	if !request.AcceptsGzip(r) {
		return h.page.Render(b, *data)
	}
	compressed, err := h.page.RenderGzip(b, *data)
	if compressed {
		respond.SetHeaders(header, "Content-Encoding", "gzip")
	}
	return err
}

// languageOf returns the language from the shop's lang cookie, or else the best match for Accept-Language.
func languageOf(r *http.Request) string {
	var found [request.MaxCookies]string
	for _, chosen := range request.AppendCookies(found[:0], r, "lang") {
		if i := slices.Index(page.Locales, chosen); i >= 0 {
			return page.Locales[i]
		}
	}
	return page.PickLocale(r.Header.Get("Accept-Language"))
}

// pageState returns the state that the page shows.
func (h *Handler) pageState(v visit, view room.View) string {
	switch phase := h.keeper.Phase(); {
	case v.moved:
		return "moved"
	case view.Standing == room.StandingCancelled, view.Standing == room.StandingEnded:
	case v.place == "" && phase == room.PhaseLobby:
		return "lobby-new"
	case view.Standing == room.StandingLobby && phase == room.PhaseDrawing:
		return "drawing"
	case view.Standing == room.StandingQueued && view.Position == 1 && view.Wait == 0:
		if d := h.keeper.Document(); d != nil && d.Inside >= d.MaxActive {
			return "next"
		}
	}
	return string(view.Standing)
}

// secondsUntilStart returns the seconds until the lobby opens, if it has not yet, or else until the sale opens.
func (h *Handler) secondsUntilStart(view room.View) int64 {
	d := h.keeper.Document()
	if d == nil {
		return 0
	}
	at := d.OpensAt
	if view.Standing == room.StandingAnnounced {
		at = d.LobbyAt
	}
	if at.IsZero() {
		return 0
	}
	return max(0, wholeSeconds(h.keeper.Until(at.UnixMilli())))
}

// firstPoll returns the delay before the page's first poll in milliseconds. It is 0 for new visitors and at the front.
func firstPoll(v visit, view room.View) int64 {
	if v.place == "" || view.Position <= 1 {
		return 0
	}
	return jitter(view.NextPoll).Milliseconds()
}

// servePage serves the waiting page at its own URL. The parameter `return` is the path to open after admission.
func (h *Handler) servePage(w http.ResponseWriter, r *http.Request) {
	v := h.readVisit(r)
	back := h.safeReturn(r.URL.Query().Get("return"))
	view := h.eventAt(back).Apply(h.queueStatus(v))
	h.setStatusHeaders(w, view)
	respond.SetHeaders(w.Header(), "X-Robots-Tag", "noindex")
	h.renderPage(w, r, v, view, back)
}

// safeReturn returns its argument if that is a path on this site, and h.Return otherwise. This prevents open redirects.
func (h *Handler) safeReturn(back string) string {
	if back == "" || request.LocalPath(back) != back {
		return h.Return
	}
	return back
}

// serveAsset serves a static file of the page. Pages request `VERSION/name`, where the version covers all files.
// Scripts of other versions get 404, so that a browser never mixes modules during an upgrade. The exception is an open
// page of the release without a bundle, which cannot recover from that. Unversioned names always work, and may carry
// the file's own version in `?v=`.
func (h *Handler) serveAsset(w http.ResponseWriter, r *http.Request, path string) {
	version, name, versioned := strings.Cut(path, "/")
	if !versioned {
		version, name = "", path
	}
	shown := h.page
	if another, ok := h.app.pages.Load(version); ok { // the page of another handler, which may share this room
		shown = another.(*page.Page)
	}
	body, gz, contentType, etag, ok := shown.Asset(name)
	same := versioned && version == shown.Version()
	if !ok || versioned && !same && strings.HasSuffix(name, ".js") && !page.IsUnbundledVersion(version) {
		problem.UnknownAsset.Write(w)
		return
	}
	cache := "public, max-age=300"
	switch own := r.URL.Query().Get("v"); {
	case same, !versioned && own == page.FileVersion(etag):
		cache = "public, max-age=31536000, immutable"
	case versioned, own != "": // the version differs, so this file must not be cached under that URL
		cache = "no-store"
	}
	respond.SetHeaders(w.Header(),
		"Content-Type", contentType,
		"X-Content-Type-Options", "nosniff",
		"Cache-Control", cache,
	)
	if strings.HasSuffix(name, ".svg") { // the only asset type that a browser can open as a document
		w.Header().Set("Content-Security-Policy", page.CSP)
	}
	respond.Bytes(w, r, body, gz, etag)
}

func (a *About) event() (*page.Event, error) {
	e := &page.Event{Name: strings.TrimSpace(a.Name), Venue: a.Venue, Image: a.Image}
	if e.Name == "" {
		return nil, errors.New("about: the event name is required")
	}
	if a.Image != "" && !isImageURL(a.Image) {
		return nil, fmt.Errorf("about: image %q: want %s", a.Image, imageForm)
	}
	if a.Starts != nil {
		e.Starts = *a.Starts
	}
	if a.Ends != nil {
		if e.Ends = *a.Ends; a.Starts == nil || !e.Ends.After(e.Starts) {
			return nil, errors.New("about: ends requires starts, and must be after it")
		}
	}
	if a.Zone != "" {
		zone, err := time.LoadLocation(a.Zone)
		if err != nil {
			return nil, fmt.Errorf("about: zone %q: want an IANA time zone name, such as Europe/Berlin", a.Zone)
		}
		e.Starts = e.Starts.In(zone)
	}
	return e, nil
}

const imageForm = "a URL or a path, such as https://cdn.example.com/poster.jpg or /poster.jpg"

func isImageURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && (text == request.LocalPath(text) || (u.Scheme == "https" || u.Scheme == "http") && u.Host != "")
}
