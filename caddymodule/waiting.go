package caddymodule

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
	"go.uber.org/zap"

	"ticketrush/caddymodule/internal/cors"
	"ticketrush/caddymodule/internal/problem"
	"ticketrush/caddymodule/internal/request"
	"ticketrush/caddymodule/internal/respond"
	"ticketrush/caddymodule/page"
	"ticketrush/pass"
	"ticketrush/room"
)

// serveWaiting responds to a protected request without a valid pass. If it can claim a pass for the request instead, it
// stores the pass in v, writes nothing and returns true.
func (h *Handler) serveWaiting(w http.ResponseWriter, r *http.Request, v *visit) (entered bool) {
	cors.Allow(h.Origins, w, r)
	h.redirectHTMX(w, r)
	switch navigation := request.IsNavigation(r); {
	case request.IsPreviewFetcher(r):
		h.servePreview(w, r)
	case navigation && request.IsFrame(r):
		h.serveFramePage(w, r)
	case navigation && request.IsCrawler(r):
		h.rejectCrawler(w, r)
	case navigation:
		return h.queueNavigation(w, r, v)
	case request.IsFormSubmission(r):
		h.serveFormRejected(w, r, *v)
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		h.recordDecision(r, "refused")
		problem.AdmissionRequired.WithJoin(h.base+"/join").Serve(w, r)
	default:
		h.serveQueuedProblem(w, r, *v)
	}
	return false
}

// queueNavigation implements serveWaiting for a page load.
func (h *Handler) queueNavigation(w http.ResponseWriter, r *http.Request, v *visit) (entered bool) {
	h.saveReferrer(w, r, v)
	event := h.eventAt(r.URL.RequestURI())
	if !event.Over() {
		h.ensurePlace(r, v, pass.NoJS|pass.Unbound)
	}
	view := event.Apply(h.queueStatus(*v))
	if v.cookie && !v.bound() && !v.unsettled() && r.Method == http.MethodGet && !request.IsPrefetch(r) &&
		!request.IsEarlyData(r) &&
		(view.Standing == room.StandingEligible || view.Standing == room.StandingAdmitted) && h.keeper.AcceptsPasses() {
		// The client keeps cookies and the frontier has reached it, so claim on its behalf.
		s, granted, err := h.claim(r.Context(), v)
		v.moved = errors.Is(err, room.ErrHandedOver)
		if granted && h.issuePass(v, s) == nil {
			return true
		}
		view = h.queueStatus(*v)
	}
	h.recordDecision(r, "queued")
	if v.placeChanged {
		h.setPlace(w, r, *v)
	}
	h.setStatusHeaders(w, view)
	h.renderPage(w, r, *v, view, r.URL.RequestURI())
	return false
}

func (h *Handler) serveQueuedProblem(w http.ResponseWriter, r *http.Request, v visit) {
	view := h.queueStatus(v)
	h.recordDecision(r, "queued")
	h.setStatusHeaders(w, view)
	p := problem.Queued.WithJoin(h.base + "/join")
	p.Position, p.WaitS, p.NextPollMs = view.Position, wholeSeconds(view.Wait), jitter(view.NextPoll).Milliseconds()
	if v.place != "" {
		p.Rank = strconv.FormatUint(v.rank, 10)
	}
	switch view.Standing {
	case room.StandingPaused:
		p = p.As(problem.Paused)
	case room.StandingEnded:
		p = p.As(problem.Ended)
	case room.StandingLobby, room.StandingAnnounced:
		p.Title = "The sale has not opened yet"
	case room.StandingEligible, room.StandingAdmitted:
		p.Title = "It is your turn: claim your pass"
	}
	p.Serve(w, r)
}

// queueStatus returns the visitor's state, position and estimated wait. The state is empty if the visitor can join.
func (h *Handler) queueStatus(v visit) room.View {
	view, ready := h.keeper.View(v.rank)
	if !ready {
		return room.View{Standing: room.StandingPaused, NextPoll: 3 * time.Second}
	}
	if v.pass != "" {
		return room.View{Standing: room.StandingAdmitted, NextPoll: 3 * time.Second}
	}
	if v.place == "" && view.Standing != room.StandingEnded && view.Standing != room.StandingPaused &&
		view.Standing != room.StandingAnnounced {
		return room.View{NextPoll: time.Second}
	}
	if d := h.keeper.Document(); v.unsettled() && view.Standing == room.StandingQueued && d != nil &&
		d.Waiting+d.Called() > 0 {
		view.Position++ // the counts do not include this place yet
	}
	return view
}

// setStatusHeaders sets the response headers that report the visitor's state, position and next poll.
func (h *Handler) setStatusHeaders(w http.ResponseWriter, view room.View) {
	respond.SetHeaders(w.Header(),
		"Wr-State", string(cmp.Or(view.Standing, "new")),
		"Wr-Next-Poll", strconv.FormatInt(view.NextPoll.Milliseconds(), 10),
		"Retry-After", strconv.FormatInt(wholeSeconds(jitter(view.NextPoll)), 10),
	)
	if view.Position > 0 {
		respond.SetHeaders(w.Header(), "Wr-Position", strconv.FormatInt(view.Position, 10))
	}
}

// jitter randomizes d by ±25%, so that clients do not poll in lockstep.
func jitter(d time.Duration) time.Duration {
	return time.Duration(float64(d) * (0.75 + rand.Float64()/2))
}

// wholeSeconds converts d to seconds. It rounds up, because a wait of 0 means unknown.
func wholeSeconds(d time.Duration) int64 { return int64((d + time.Second - 1) / time.Second) }

// forwardWithoutPass passes a request without a pass to the site, in shadow or passthrough mode.
func (h *Handler) forwardWithoutPass(w http.ResponseWriter, r *http.Request, next caddyhttp.Handler, v visit,
	mode string) error {
	if mode == modeShadow && h.Queue == queueWhenFull && h.admitShadowDirectly(r, &v) {
		h.recordDecision(r, "shadow_admitted")
		v.direct = true
		return h.forward(w, r, next, v, request.Vars(r))
	}
	h.hideCookies(r)
	site := newSiteWriter(w, r, h, v)
	decision := "passed"
	if mode == modeShadow {
		decision = h.decideShadow(r, site)
	}
	h.recordDecision(r, decision)
	if h.measuresLatency() && v.route == routeSite {
		site.stopTimer = h.keeper.StartTimer()
	}
	return site.serve(next)
}

// admitShadowDirectly asks the owner to admit the visitor without queueing, and reports whether it did. Its timeout is
// short, because a room in shadow mode only observes and should not delay the request.
func (h *Handler) admitShadowDirectly(r *http.Request, v *visit) bool {
	ctx, cancel := context.WithTimeout(r.Context(), refreshWait)
	defer cancel()
	return h.admitDirectly(r.WithContext(ctx), v).Outcome == room.OutcomeAdmitted
}

// decideShadow returns the decision that the room would have made. It issues places and claims slots without delaying
// the request, so that the queue evolves as if it were enforced. The given siteWriter sets the cookie of a new place.
func (h *Handler) decideShadow(r *http.Request, site *siteWriter) string {
	v := site.visit
	counts := !request.IsPrefetch(r) && !request.IsEarlyData(r)
	if request.IsNavigation(r) {
		if h.ensurePlace(r, &v, pass.NoJS); v.placeChanged {
			site.newPlace = &v
		}
	}
	switch view := h.queueStatus(v); {
	case view.Standing == room.StandingEligible && !v.unsettled():
		if counts {
			h.keeper.ClaimInBackground(h.app.ctx, claimOf(&v), claimWait+ownerTimeout)
		}
		return "shadow_admitted"
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		return "shadow_refused"
	}
	return "shadow_queued"
}

// serveFormRejected responds to a form submitted without a valid pass. The page explains that the form was not
// delivered, and links back to it.
func (h *Handler) serveFormRejected(w http.ResponseWriter, r *http.Request, v visit) {
	h.recordDecision(r, "refused")
	back := h.Return
	if from, err := url.Parse(r.Header.Get("Referer")); err == nil && from.Host == r.Host {
		back = h.safeReturn(from.RequestURI())
	}
	h.renderPage(w, r, v, h.queueStatus(v), back, func(d *page.Data) { d.Trouble = "late" })
}

// serveFramePage responds inside a frame with a link that opens the waiting page in a new tab. The waiting page itself
// must not be framed, because of clickjacking and because browsers block its cookies there.
func (h *Handler) serveFramePage(w http.ResponseWriter, r *http.Request) {
	h.recordDecision(r, "queued")
	var b bytes.Buffer
	if err := h.page.RenderFrame(&b, page.Data{
		Room: h.Room, RoomTitle: h.Title, Base: h.base, Return: request.LocalPath(r.URL.RequestURI()),
		Lang: languageOf(r), Event: h.shownEvent(r.URL.RequestURI()),
	}); err != nil {
		h.log.Error("failed to render the frame page", zap.Error(err))
		h.writeNotReady(w)
		return
	}
	respond.SetPageHeaders(w.Header(), page.FrameCSP, b.Len())
	w.WriteHeader(http.StatusOK)
	_, _ = w.Write(b.Bytes())
}

// crawlerRetry is the Retry-After value for crawlers, in seconds.
const crawlerRetry = "3600"

// rejectCrawler responds with 503, after which search engines keep their copy of the page for a day or two. Otherwise
// they would index the waiting page.
func (h *Handler) rejectCrawler(w http.ResponseWriter, r *http.Request) {
	h.recordDecision(r, "refused")
	w.Header().Set("Retry-After", crawlerRetry)
	problem.Crawler.Serve(w, r)
}

// servePreview responds with the event's Open Graph tags. The fetcher gets no place.
func (h *Handler) servePreview(w http.ResponseWriter, r *http.Request) {
	h.recordDecision(r, "preview")
	origin := request.Origin(r)
	preview := page.Preview{
		Data: page.Data{Room: h.Room, RoomTitle: h.Title, Lang: languageOf(r), Event: h.shownEvent(r.URL.RequestURI())},
		URL:  origin + request.LocalPath(r.URL.RequestURI()),
	}
	if preview.Event != nil {
		preview.Image = preview.Event.Image
	}
	if strings.HasPrefix(preview.Image, "/") {
		preview.Image = origin + preview.Image
	}
	var b bytes.Buffer
	if err := h.page.RenderPreview(&b, preview); err != nil {
		h.log.Error("failed to render the link preview", zap.Error(err))
		h.writeNotReady(w)
		return
	}
	respond.SetPageHeaders(w.Header(), page.CSP, b.Len())
	w.WriteHeader(http.StatusOK)
	_, _ = w.Write(b.Bytes())
}

// redirectHTMX adds HX-Redirect to the rejection of an htmx request, so that the browser opens the waiting page. htmx
// follows this header whatever the error status; without it, version 2 silently drops the response.
func (h *Handler) redirectHTMX(w http.ResponseWriter, r *http.Request) {
	if !request.IsHTMX(r) {
		return
	}
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" && site != "same-origin" {
		return // the browser would resolve the path against the other origin
	}
	if r.Method == http.MethodGet && r.Header.Get("Hx-Boosted") == "true" {
		w.Header().Set("Hx-Redirect", request.LocalPath(r.URL.RequestURI()))
		return
	}
	// The request's own URL yields only part of a page, so the visitor returns to the page that sent the request. That
	// page may be unprotected, so reloading it would not show the waiting page.
	target := url.URL{Path: h.base + "/page"}
	if current, err := url.Parse(r.Header.Get("Hx-Current-Url")); err == nil && current.Host != "" {
		target.RawQuery = url.Values{"return": {h.safeReturn(current.RequestURI())}}.Encode()
		target.Fragment, target.RawFragment = current.Fragment, current.RawFragment
	}
	w.Header().Set("Hx-Redirect", target.String())
}
