package caddymodule

import (
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"time"

	"ticketrush/caddymodule/botfilter"
	"ticketrush/caddymodule/internal/cors"
	"ticketrush/caddymodule/internal/problem"
	"ticketrush/caddymodule/internal/request"
	"ticketrush/caddymodule/internal/respond"
	"ticketrush/pass"
	"ticketrush/room"
)

// With `queue when_full`, a visitor's first request reaches the site if the owner grants a direct admission (see
// room.Room.Admit). If the owner first needs to know that the client keeps cookies, the request is redirected twice:
//
//	/shop/cart ──307, place cookie──► /.wr/v1/ROOM/enter ──307, pass cookie──► /shop/cart

// Values of Handler.Queue, which selects whether every visitor joins the queue, or visitors skip it while there is
// spare capacity.
const (
	queueAlways   = "always"
	queueWhenFull = "when_full"
)

// admitDirectly asks the owner to admit the visitor without queueing (a direct admission). If the outcome is
// room.OutcomeAdmitted, v has the new place and pass.
func (h *Handler) admitDirectly(r *http.Request, v *visit) room.Entered {
	queue := room.Entered{Outcome: room.OutcomeQueue}
	if h.keeper.Keys() == nil || request.IsPrefetch(r) || request.IsEarlyData(r) {
		return queue
	}
	in := *v
	entry, ok := h.newEntry(r, &in)
	if !ok {
		return queue
	}
	entered, err := h.keeper.Admit(r.Context(), entry)
	if _, account, _ := h.account(r); errors.Is(err, room.ErrHandedOver) && !account {
		// The place was handed over to another device. This device may still enter as a new visitor.
		in = visit{route: v.route, risk: in.risk, network: in.network}
		entry.Tid, entry.Rank, entry.Handed = randomTid(), 0, 0
		entered, err = h.keeper.Admit(r.Context(), entry)
	}
	if err != nil {
		return queue
	}
	if entered.Outcome != room.OutcomeAdmitted {
		return entered
	}
	h.detectLocalProxy(r)
	switch {
	case entered.Session.Provisional:
		h.keeper.Opened(h.keeper.Now())
	case entered.Confirmed && (in.place == "" || in.unsettled()):
		h.directCounter(r, in.since)()
	}
	in.tid = entry.Tid
	in.edition, _ = h.keeper.Edition()
	if h.issuePlace(&in, &entered.Session) != nil || h.issuePass(&in, entered.Session) != nil {
		return queue
	}
	*v = in
	return entered
}

// newEntry builds the request that asks the owner to admit the visitor without queueing. ok is false if the bot filter
// suspects the visitor or requires a sign-in.
func (h *Handler) newEntry(r *http.Request, v *visit) (e room.Entry, ok bool) {
	facts, rule := h.collectFacts(r, v, &input{}), h.filterRules()
	facts.Waited = 0
	verdict := botfilter.Decide(facts, rule.Limits)
	if rule.mode == filterOn && (facts.Suspect || verdict.SignIn) {
		return e, false
	}
	e = room.Entry{Presented: v.place != "" || v.lastPass != nil}
	e.Crowded = rule.mode == filterOn && (verdict.Open || verdict.Slow)
	accountTid, account, _ := h.account(r)
	if v.bound() && (v.lastPass == nil || v.lastPass.Tid != v.tid) {
		// Only a signed claim may use a bound place for its first pass. The cookie alone may be a copy.
		*v = visit{route: v.route, risk: v.risk, network: v.network}
	}
	switch {
	case v.place != "" && !v.unsettled():
		e.Tid, e.Rank, e.Handed, e.ByOldPass = v.tid, v.rank, v.handovers, v.bound()
	case account:
		e.Tid = accountTid
	case v.place != "":
		e.Tid, e.Handed, e.ByOldPass = v.tid, v.handovers, v.bound()
	case v.lastPass != nil:
		e.Tid, e.ByOldPass = v.lastPass.Tid, true
	default:
		e.Tid = randomTid()
	}
	return e, true
}

// directCounter returns a callback that charges an admission without queueing to the bot filter's quota for r's
// network. The callback runs once the client has presented its pass, possibly after r has ended. The since parameter is
// the issue time of the visitor's place, which then stops counting as waiting for the filter.
func (h *Handler) directCounter(r *http.Request, since time.Time) func() {
	network, counts := h.clientAddr(r)
	if !counts {
		network = netip.Addr{} // Networks ignores the zero address
	}
	return func() {
		h.keeper.Networks.Add(h.keeper.Now(), network)
		metrics.settled.WithLabelValues(h.Room, "direct").Inc()
		if !since.IsZero() {
			h.keeper.Closed(since)
		}
	}
}

// issuePlace signs a place with the rank of session s, and stores it in v. If s is provisional (admitted without
// queueing, and the client has not presented the pass yet), the place is marked as not having passed the bot filter.
func (h *Handler) issuePlace(v *visit, s *room.Session) error {
	if v.place == "" {
		v.flags = pass.NoJS | pass.Unbound
	}
	v.rank, v.since, v.due, v.flags = s.Rank, h.keeper.Now(), time.Time{}, v.flags&^(pass.Open|pass.TurnOver)
	if s.Provisional {
		v.flags |= pass.Open
	}
	return h.signPlace(v)
}

// awaitRate delays an admitted request until the rate limit allows it. It returns false if the request is canceled.
func awaitRate(r *http.Request, entered *room.Entered) bool {
	if entered.DelayMs <= 0 {
		return true
	}
	timer := time.NewTimer(min(time.Duration(entered.DelayMs)*time.Millisecond, room.EntryDelayMax))
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-r.Context().Done():
		return false
	}
}

// deferSpeculative rejects a prefetch or TLS early data, which must not take a slot, and reports whether it did. The
// status makes the browser resend the request instead of showing the waiting page of an empty room.
func (h *Handler) deferSpeculative(w http.ResponseWriter, r *http.Request) bool {
	p := problem.TooEarly
	switch {
	case request.IsEarlyData(r):
	case request.IsPrefetch(r):
		p = problem.Prefetch
	default:
		return false
	}
	h.recordDecision(r, "refused")
	p.Write(w)
	return true
}

// redirectForCookie tests whether the client keeps cookies: it issues an unsettled place and redirects the client to
// serveEnter. It returns false, and writes nothing, if the client could not follow the redirects.
func (h *Handler) redirectForCookie(w http.ResponseWriter, r *http.Request, route route) bool {
	back := r.URL.RequestURI()
	if !route.reachesClient() || request.LocalPath(back) != back || request.IsCrawler(r) || request.IsPreviewFetcher(r) {
		return false
	}
	v, err := h.newPlace(r, randomTid(), pass.NoJS|pass.Unbound)
	if err != nil || h.signPlace(&v) != nil {
		return false
	}
	h.recordDecision(r, "redirected")
	cors.Allow(h.Origins, w, r)
	// A form from another site, such as a bank's, sends no SameSite=Lax cookie to the redirect's target.
	h.writeCookie(w, r, cookie{
		secureName: h.names.securePlace, plainName: h.names.plainPlace, value: v.place, ttl: h.placeTTL(v.since),
		crossSite: true,
	})
	respond.RedirectWithBody(w, r, h.base+"/enter?return="+url.QueryEscape(back))
	return true
}

// serveEnter admits a client that presents a place, and redirects it back to its original request. If the room has
// filled up meanwhile, that request is queued as usual.
func (h *Handler) serveEnter(w http.ResponseWriter, r *http.Request) {
	back := h.safeReturn(r.URL.Query().Get("return"))
	v := h.readVisit(r)
	switch {
	case v.pass != "" || h.effectiveMode() != modeEnforce:
	case v.place == "":
		h.rejectCookieless(w, r, back)
		return
	case h.Queue == queueWhenFull:
		if entered := h.admitDirectly(r, &v); entered.Outcome == room.OutcomeAdmitted && awaitRate(r, &entered) {
			h.recordDecision(r, "entered")
			h.setPlace(w, r, v)
			h.setPass(w, r, v, entered.Session)
		}
	}
	respond.RedirectWithBody(w, r, back)
}

// rejectCookieless responds to a client that did not keep the cookie of redirectForCookie.
func (h *Handler) rejectCookieless(w http.ResponseWriter, r *http.Request, back string) {
	if to, err := url.ParseRequestURI(back); err == nil && (request.IsNavigation(r) || request.IsFormSubmission(r)) {
		r = r.WithContext(r.Context())
		r.URL = to
		h.serveWaiting(w, r, &visit{})
		return
	}
	h.recordDecision(r, "queued")
	h.setStatusHeaders(w, h.queueStatus(visit{}))
	problem.CookieRequired.WithJoin(h.base+"/join").Serve(w, r)
}
