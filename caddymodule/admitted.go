package caddymodule

import (
	"context"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
	"go.uber.org/zap"

	"ticketrush/caddymodule/internal/request"
	"ticketrush/caddymodule/internal/respond"
	"ticketrush/room"
)

// forward passes an admitted visitor's request to the site, and processes the commands in the response.
func (h *Handler) forward(w http.ResponseWriter, r *http.Request, next caddyhttp.Handler, v visit,
	vars map[string]any) error {
	site := newSiteWriter(w, r, h, v)
	if v.placeChanged {
		site.newPlace = &site.visit
	}
	if v.route == routeSite { // with forward auth the edge does not see the site's response
		// Match now: later handlers may rewrite the request.
		site.releases, site.active = h.matches(r, h.release) && !request.IsPrefetch(r), h.isActivity(r, &v)
		if h.measuresLatency() {
			site.stopTimer = h.keeper.StartTimer()
		}
	}
	h.setVisitorHeaders(r, &site.visit, vars)
	return site.serve(next)
}

// setVisitorHeaders describes the visitor to the site in headers and variables, and removes the token cookies.
func (h *Handler) setVisitorHeaders(r *http.Request, v *visit, vars map[string]any) {
	h.forwardReferrer(r)
	h.hideCookies(r)
	if r.Header["X-Wr-Pass"] != nil && h.excludesHold(r) {
		vars[handlerVar] = h
		return // stockd needs the pass of an earlier room
	}
	tid, class := v.tid.String(), int(room.RankClass(v.rank))
	respond.SetHeaders(r.Header,
		"X-Wr-Room", h.Room,
		"X-Wr-Tid", tid,
		"X-Wr-Class", strconv.Itoa(class),
		"X-Wr-Risk", strconv.Itoa(int(v.risk)),
		"X-Wr-Pass", v.pass,
	)
	vars["waiting_room.state"] = "admitted"
	vars["waiting_room.tid"], vars["waiting_room.class"] = tid, class
	if v.direct { // a hold needs a pass that the client has presented
		delete(r.Header, "X-Wr-Pass")
		return
	}
	vars[h.admittedVar] = true
}

// siteWriter wraps the protected site's response. It sets the room's cookies, and processes and removes the headers
// with which the site controls the visitor's pass (Wr-Command) and reports its own load (Wr-Pressure):
//
//	Wr-Command: release | revoke | extend=‹seconds›
//	Wr-Pressure: 0..1
type siteWriter struct {
	caddyhttp.ResponseWriterWrapper
	request   *http.Request
	room      *Handler
	visit     visit
	processed bool
	newPlace  *visit // a place whose cookie must be set, or nil
	stopTimer func() // ends the latency measurement; nil if there is none

	releases  bool   // the request matches `release`
	active    bool   // the request counts as activity for `renew auto`
	endStream func() // stops keepSlot; nil unless the response is a stream
}

// serve calls the site. The room's cookies are set even if the site fails or writes nothing.
func (w *siteWriter) serve(next caddyhttp.Handler) error {
	defer w.end()
	err := next.ServeHTTP(w, w.request)
	if err == nil {
		w.processHeaders(http.StatusOK)
	} else if !w.processed {
		w.setCookies()
	}
	return err
}

// setCookies sets the cookies of a new place or pass. It must run after the site has set its headers, so that it can
// override the site's cache headers. It must also run after any 1xx response, because a proxy then clears the headers.
func (w *siteWriter) setCookies() {
	if w.newPlace != nil {
		w.room.setPlace(w, w.request, *w.newPlace)
	}
	if v := &w.visit; v.renewed != nil {
		w.room.setPassCookie(w, w.request, v.pass, v.expires)
	}
}

func (w *siteWriter) end() {
	if w.stopTimer != nil {
		w.stopTimer()
	}
	if w.endStream != nil {
		w.endStream()
	}
}

func newSiteWriter(w http.ResponseWriter, r *http.Request, h *Handler, v visit) *siteWriter {
	return &siteWriter{ResponseWriterWrapper: caddyhttp.ResponseWriterWrapper{ResponseWriter: w},
		request: r, room: h, visit: v}
}

// commandTimeout limits how long a response is held back while the effect of its Wr-Command header is being stored.
const commandTimeout = 3 * time.Second

// extendMax is the longest extension that one Wr-Command may request.
const extendMax = 4 * time.Hour

// processHeaders acts on the site's status and headers before they are sent. Later calls do nothing.
func (w *siteWriter) processHeaders(status int) {
	if w.processed {
		return
	}
	w.processed = true
	if w.stopTimer != nil {
		w.stopTimer()
	}
	h, v := w.Header(), &w.visit
	w.setCookies()
	if w.active && isStream(w.request, status, h) {
		ctx, cancel := context.WithCancel(context.Background())
		w.endStream = cancel
		go w.room.keepSlot(ctx, v.refreshFor(room.PurposeStream), v.expires)
	}
	if w.releases && status/100 == 2 {
		if err := w.room.releaseSlot(w, w.request, v); err != nil {
			w.room.log.Warn("failed to release the slot; it stays taken until the pass expires", zap.Error(err))
		}
	}
	name := h.Get("Wr-Room")
	foreign := name != "" && name != w.room.roomName
	if foreign && respond.Wraps[*siteWriter](w.ResponseWriter) {
		return // an outer room processes the headers next
	}
	h.Del("Wr-Room")
	command, pressure := respond.PopHeader(h, "Wr-Command"), respond.PopHeader(h, "Wr-Pressure")
	if foreign {
		return // no room in front of the site has that name
	}
	if pressure != "" {
		w.reportPressure(pressure)
	}
	if command == "" || w.visit.pass == "" {
		return // commands apply only to admitted visitors
	}
	ctx, cancel := context.WithTimeout(w.request.Context(), commandTimeout)
	defer cancel()
	if err := w.runCommand(ctx, strings.TrimSpace(command)); err != nil {
		w.room.log.Warn("failed to run the site's Wr-Command", zap.String("command", command), zap.Error(err))
	}
}

func (w *siteWriter) reportPressure(text string) {
	p, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil || !(p >= 0 && p <= 1) {
		w.room.log.Warn("Wr-Pressure is not a number from 0 to 1", zap.String("value", text))
		return
	}
	w.room.keeper.SetPressure(p)
}

func (w *siteWriter) runCommand(ctx context.Context, command string) error {
	h, v := w.room, w.visit
	switch {
	case command == "release":
		if err := h.leave(ctx, v, false); err != nil {
			return err
		}
	case command == "revoke":
		if err := h.revoke(ctx, v); err != nil {
			return err
		}
	case strings.HasPrefix(command, "extend=") && v.provisional:
		return nil // otherwise clients without cookies could fill the room
	case strings.HasPrefix(command, "extend="):
		seconds, err := strconv.Atoi(command[len("extend="):])
		if err != nil || seconds < 1 || time.Duration(seconds)*time.Second > extendMax {
			return strconv.ErrRange
		}
		s, err := h.renew(ctx, v, time.Duration(seconds)*time.Second)
		if err == nil {
			h.setPass(w, w.request, v, s)
		}
		return err
	default:
		return strconv.ErrSyntax
	}
	h.setCookie(w, w.request, h.names.securePass, h.names.plainPass, "", 0, false)
	return nil
}

// WriteHeader processes the site's headers and sends them.
func (w *siteWriter) WriteHeader(status int) {
	if status >= 200 || status == http.StatusSwitchingProtocols {
		w.processHeaders(status)
	}
	w.ResponseWriterWrapper.WriteHeader(status)
}

// Write processes the site's headers, unless WriteHeader has done so, and writes b.
func (w *siteWriter) Write(b []byte) (int, error) {
	w.processHeaders(http.StatusOK)
	return w.ResponseWriterWrapper.Write(b)
}

// ReadFrom implements io.ReaderFrom, so that the server can use sendfile.
func (w *siteWriter) ReadFrom(r io.Reader) (int64, error) {
	w.processHeaders(http.StatusOK)
	return w.ResponseWriterWrapper.ReadFrom(r)
}

// FlushError processes the site's headers and flushes the response.
func (w *siteWriter) FlushError() error {
	w.processHeaders(http.StatusOK)
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// Flush implements http.Flusher.
func (w *siteWriter) Flush() { _ = w.FlushError() }

// measuresLatency reports whether the admission rate adapts to the site's response time.
func (h *Handler) measuresLatency() bool { return h.shared.settings.Latency > 0 }

func init() {
	caddy.RegisterModule(new(MatchAdmitted))
}

// MatchAdmitted matches requests that carry a valid pass for a room. A `waiting_room` directive must configure the
// room.
//
//	@in admitted spring-tour
type MatchAdmitted struct {
	// Room is the room's name.
	Room string `json:"room,omitempty"`

	app *App
}

// CaddyModule returns the Caddy module information.
func (*MatchAdmitted) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "http.matchers.admitted", New: func() caddy.Module { return new(MatchAdmitted) }}
}

// UnmarshalCaddyfile parses `admitted <room>`.
func (m *MatchAdmitted) UnmarshalCaddyfile(d *caddyfile.Dispenser) error {
	for d.Next() {
		if m.Room != "" {
			return d.Err("admitted takes exactly one room")
		}
		if !d.NextArg() {
			return d.ArgErr()
		}
		m.Room = d.Val()
		if d.NextArg() {
			return d.ArgErr()
		}
		if d.NextBlock(d.Nesting()) {
			return d.Err("admitted does not take a block")
		}
	}
	return nil
}

// Provision looks up the App. The room itself may be provisioned later.
func (m *MatchAdmitted) Provision(ctx caddy.Context) error {
	app, err := ctx.App("waiting_room")
	if err != nil {
		return err
	}
	m.app = app.(*App)
	return nil
}

// MatchWithError reports whether the request carries a valid pass.
func (m *MatchAdmitted) MatchWithError(r *http.Request) (bool, error) {
	if admitted, _ := caddyhttp.GetVar(r.Context(), admittedVar(m.Room)).(bool); admitted {
		return true, nil
	}
	shared := m.app.rooms[m.Room]
	if shared == nil {
		return false, nil
	}
	h := *shared.site // it has the room's settings, but perhaps not its cookie domain
	h.names = shared.names
	return h.readPass(r).pass != "", nil
}

var (
	_ caddy.Provisioner                 = (*MatchAdmitted)(nil)
	_ caddyfile.Unmarshaler             = (*MatchAdmitted)(nil)
	_ caddyhttp.RequestMatcherWithError = (*MatchAdmitted)(nil)
)
