package caddymodule

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"

	"ticketrush/caddymodule/botfilter"
	"ticketrush/caddymodule/internal/request"
	"ticketrush/caddymodule/line"
	"ticketrush/caddymodule/page"
	"ticketrush/pass"
	"ticketrush/pass/account"
	"ticketrush/room"
	"ticketrush/room/host"
)

// A first request only fixes the rank of a place. The place is unsettled (flag pass.Open), and is not counted in the
// queue, until the client presents it again and meets the requirements of package botfilter, usually none. This state
// is stored in the token, not at the edge.

// Values of Handler.Filter, which selects whether the bot filter is enforced, only measured (shadow) or disabled.
const (
	filterOn     = "on"
	filterShadow = "shadow" // places always settle, and metrics record what would have been required
	filterOff    = "off"
)

// filterRules are the filter's effective settings: the configuration with the operator's overrides applied.
type filterRules struct {
	botfilter.Limits
	mode string
}

func (h *Handler) filterRules() filterRules {
	rules := filterRules{mode: h.Filter, Limits: botfilter.Limits{Free: botfilter.FreePlaces, Ceiling: h.Places.Ceiling}}
	rules.mode = cmp.Or(rules.mode, filterOn)
	if h.Places.Free != nil {
		rules.Free = *h.Places.Free
	}
	rules.Accounts = h.shared.accounts != nil && h.shared.accounts.Required
	override := h.keeper.Filter()
	if override == nil {
		return rules
	}
	if override.Mode != "" {
		rules.mode = override.Mode
	}
	if override.Free != nil {
		rules.Free = *override.Free
	}
	if override.Ceiling != nil {
		rules.Ceiling = *override.Ceiling
	}
	if override.Accounts != "" && h.shared.accounts != nil { // without account keys no visitor could comply
		rules.Accounts = override.Accounts == "required"
	}
	return rules
}

// unsettled reports whether the place has yet to pass the bot filter.
func (v *visit) unsettled() bool { return v.flags&pass.Open != 0 }

// newPlace returns a visit with a new, unsigned place, ranked by the current time. The place still has to pass the bot
// filter, unless the room has `queue always` and no visitor is waiting.
func (h *Handler) newPlace(r *http.Request, tid room.Tid, flags pass.Flags) (v visit, err error) {
	if h.keeper.Keys() == nil {
		return v, host.ErrNotReady
	}
	rules := h.filterRules()
	if accountID, ok, _ := h.account(r); ok {
		tid = accountID
	}
	from := h.booking(r, rules, h.matches(r, h.trust))
	p, err := h.keeper.Stamp(tid, rules.mode == filterOn && !rules.Accounts && h.Queue != queueWhenFull &&
		h.keeper.Networks.QuietAllowed(h.keeper.Now(), from))
	if err != nil {
		return v, err
	}
	metrics.joins.WithLabelValues(h.Room).Inc()
	h.detectLocalProxy(r)
	v = visit{tid: tid, rank: p.Rank, flags: flags, edition: p.Edition, since: h.keeper.Now(), risk: h.matchSuspectRule(r)}
	if v.risk > 0 {
		metrics.rules.WithLabelValues(h.Room, h.Suspect[v.risk-1].Name).Inc()
	}
	switch {
	case p.Quiet:
		h.keeper.Networks.AddQuiet(v.since, from.Address)
		metrics.settled.WithLabelValues(h.Room, "quiet").Inc()
	case !p.Settled:
		v.flags |= pass.Open
		h.keeper.Opened(v.since)
	}
	return v, nil
}

// matchSuspectRule returns the 1-based index of the first Suspect rule that matches r, or 0 if none does.
func (h *Handler) matchSuspectRule(r *http.Request) byte {
	return byte(1 + slices.IndexFunc(h.Suspect, func(s Suspicion) bool { return h.matches(r, s.match) }))
}

// trySettle runs the bot filter, and settles the place (counts it in the queue) if the request meets the requirements.
// Otherwise v.verdict holds the unmet requirements. The caller must sign the place afterwards.
func (h *Handler) trySettle(r *http.Request, v *visit, in *input) error {
	rule := h.filterRules()
	if tid, ok, _ := h.account(r); ok {
		v.tid = tid
	}
	if h.keeper.Settled(v.tid) { // already settled: the token is from another tab, or a retry
		return h.markSettled(r, v, false)
	}
	facts, stamped := h.collectFacts(r, v, in), v.since
	h.schedulePlace(r, v, rule, &facts, false)
	v.verdict = botfilter.Decide(facts, rule.Limits)
	if v.verdict.Open && !v.verdict.SignIn && in.Captcha != "" {
		facts.Captcha = h.captcha.Solved(r.Context(), r, in.Captcha)
		v.verdict = botfilter.Decide(facts, rule.Limits)
	}
	if v.verdict.Open && rule.mode == filterOn {
		return nil
	}
	// Count the place before calling the owner, or concurrent requests would all get the last free place.
	network, counts := h.clientAddr(r)
	switch by := v.verdict.By; {
	case !counts:
	case by != "free" && by != "trusted":
		h.keeper.Networks.Add(h.keeper.Now(), network)
	case !h.keeper.Networks.AddAfter(h.keeper.Now(), network, facts.Used):
		v.since = stamped
		return h.trySettle(r, v, in)
	}
	if err := h.markSettled(r, v, v.verdict.Slow && rule.mode == filterOn); err != nil {
		return err
	}
	if counts {
		h.suspectProxy(r, facts.Used)
	}
	metrics.settled.WithLabelValues(h.Room, settledBy(v.verdict)).Inc()
	h.keeper.Closed(stamped)
	v.verdict = botfilter.Verdict{}
	return nil
}

// markSettled records that v's place has passed the bot filter, which adds it to the queue or the lobby. It is safe to
// call again for a lobby place.
func (h *Handler) markSettled(r *http.Request, v *visit, slow bool) error {
	ctx, cancel := context.WithTimeout(r.Context(), lobbyTimeout)
	defer cancel()
	p, err := h.keeper.Settle(ctx, v.tid, v.rank, slow)
	if err != nil {
		return err
	}
	v.rank, v.edition, v.flags = p.Rank, p.Edition, v.flags&^pass.Open
	if p.Drawn {
		v.flags |= pass.InDraw
	}
	return nil
}

// retrySettle runs the bot filter again if the request presents a place that has not passed it yet, and signs the place
// again.
func (h *Handler) retrySettle(r *http.Request, v *visit, in *input) error {
	if v.place == "" || !v.unsettled() {
		return nil
	}
	if err := h.trySettle(r, v, in); err != nil {
		return err
	}
	return h.signPlace(v)
}

// ensurePlace gives a page navigation a new place, or runs the bot filter on the place that the request presents.
func (h *Handler) ensurePlace(r *http.Request, v *visit, flags pass.Flags) {
	if request.IsPrefetch(r) || request.IsEarlyData(r) {
		return // speculative requests get no place
	}
	// The first request fixes the rank, so the page's load time does not matter. In the lobby, order is irrelevant, and
	// the page's script or button joins instead, so that opening the page twice does not enter the draw twice.
	if v.place == "" && h.keeper.Phase() != room.PhaseLobby {
		fresh, err := h.newPlace(r, randomTid(), flags)
		if err == nil && fresh.unsettled() {
			rules, facts := h.filterRules(), h.collectFacts(r, &fresh, &input{})
			h.schedulePlace(r, &fresh, rules, &facts, true)
			fresh.verdict = botfilter.Decide(facts, rules.Limits)
			switch {
			case fresh.verdict.By == "account", rules.mode != filterOn && h.Queue != queueWhenFull:
				err = h.trySettle(r, &fresh, &input{})
			case rules.mode != filterOn:
				// Settle only when the client presents the place. Otherwise clients without cookies would start a queue.
				fresh.verdict = botfilter.Verdict{}
			}
		}
		if err == nil && h.signPlace(&fresh) == nil {
			*v = fresh
		}
		return
	}
	if rules := h.filterRules(); v.place == "" && rules.Accounts && rules.mode == filterOn {
		v.verdict = botfilter.Decide(h.collectFacts(r, v, &input{}), rules.Limits) // so the page links to the sign-in
	}
	was := *v
	if h.retrySettle(r, v, &input{}) != nil {
		*v = was
	}
}

// settledBy returns the metric label for how a place passed the bot filter. If the filter is off or in shadow mode, a
// place passes even with unmet requirements (v.Open), and the label names what it would have needed.
func settledBy(v botfilter.Verdict) string {
	switch {
	case v.SignIn:
		return "would_need_account"
	case v.Open:
		return "would_need_work"
	}
	return v.By
}

// collectFacts returns the bot filter's inputs for a request, except the CAPTCHA, which needs a call to the provider.
func (h *Handler) collectFacts(r *http.Request, v *visit, in *input) (f botfilter.Facts) {
	f.Code = v.rank != 0 && room.RankClass(v.rank) == room.ClassPriority
	f.Waited = h.keeper.Now().Sub(v.since)
	var err error
	_, f.Account, err = h.account(r)
	fault, _ := errors.AsType[*account.Fault](err)
	v.tooNew = fault != nil && (fault.Reason == "too-new" || fault.Reason == "claim")
	f.Trusted = h.matches(r, h.trust)
	if network, counts := h.clientAddr(r); counts {
		f.Used = h.keeper.Networks.Used(h.keeper.Now(), network)
		v.network = h.keeper.Networks.Mark(network)
	}
	if risk := h.matchSuspectRule(r); risk > 0 {
		v.risk = risk // even if the request that created the place did not match
	}
	f.Suspect = v.risk > 0
	if in.Work != "" {
		f.Solved = botfilter.CheckWork(h.workKey(), v.tid, v.rank, v.edition, h.Room, h.keeper.Now(), h.workCost(), in.Work)
	}
	return f
}

func (h *Handler) matches(r *http.Request, sets caddyhttp.MatcherSets) bool {
	if len(sets) == 0 {
		return false
	}
	match, err := sets.AnyMatchWithError(r)
	return match && err == nil
}

func (h *Handler) workKey() []byte { return h.keeper.Keys().Lasting("work/"+h.Room, 32) }

func (h *Handler) workCost() int {
	if h.Places.Work > 0 {
		return h.Places.Work
	}
	return botfilter.WorkCost
}

// clientAddr returns the client's IP address, and whether the per-network limits apply to it.
func (h *Handler) clientAddr(r *http.Request) (addr netip.Addr, counts bool) {
	text, _ := caddyhttp.GetVar(r.Context(), caddyhttp.ClientIPVarKey).(string)
	addr, err := netip.ParseAddr(text)
	return addr, err == nil && (h.Places.Private || !botfilter.Local(addr))
}

// settleJSON lists the ways in which a visitor can pass the bot filter.
type settleJSON struct {
	WaitS   int64           `json:"wait_s,omitempty"`
	Work    json.RawMessage `json:"work,omitempty"`
	Captcha *page.Captcha   `json:"captcha,omitempty"`
	SignIn  string          `json:"sign_in,omitempty"`
	TooNew  bool            `json:"too_new,omitempty"` // the visitor's account fails the Since check
	// DelayS is the part of WaitS that a proof of work cannot skip, because the address is rate limited.
	DelayS int64 `json:"delay_s,omitempty"`
	// MissesDraw means that the lobby closes before the wait of WaitS seconds is over. The lobby closes in LobbyS seconds.
	// A proof of work still gets the visitor into the draw if DelayS < LobbyS.
	MissesDraw bool  `json:"misses_draw,omitempty"`
	LobbyS     int64 `json:"lobby_s,omitempty"`
}

// settleRequirements returns the ways in which the place can pass the bot filter, or nil if it has passed.
func (h *Handler) settleRequirements(v *visit, back string) *settleJSON {
	switch {
	case !v.unsettled():
		return nil
	case v.verdict.SignIn:
		return &settleJSON{SignIn: h.shared.accounts.signInLink(h.safeReturn(back)), TooNew: v.tooNew}
	case !v.verdict.Open: // the filter has not evaluated the place yet
		return &settleJSON{WaitS: 1}
	}
	out := &settleJSON{
		WaitS: max(1, wholeSeconds(v.verdict.Wait)), DelayS: wholeSeconds(v.verdict.Delay), Captcha: h.captcha.Widget(),
	}
	out.MissesDraw, out.LobbyS = h.missesDraw(v, out.WaitS)
	if v.verdict.Work {
		out.Work = botfilter.NewWork(h.workKey(), v.tid, v.rank, v.edition, h.Room, h.keeper.Now(), h.workCost())
	}
	return out
}

// addFilterData adds the bot filter's requirements and the slow-lane notice to the page's data.
func (h *Handler) addFilterData(d *page.Data, v *visit, back string) {
	d.Captcha, d.Slow, d.Reference, d.TurnOver = h.captcha.Widget(), v.slow(), v.reference(), v.turnOver()
	d.SignIn = h.shared.accounts.signInLink(request.LocalPath(back))
	switch {
	case !v.verdict.Open:
	case v.verdict.SignIn:
		d.Settle, d.TooNew = "sign-in", v.tooNew
	default:
		d.Settle, d.SettleWaitS = "wait", wholeSeconds(v.verdict.Wait)
		// Without JavaScript the page reloads only at multiples of SettleStep.
		steps := (d.SettleWaitS + page.SettleStep - 1) / page.SettleStep
		if misses, closesInS := h.missesDraw(v, steps*page.SettleStep); misses {
			d.MissesDraw, d.SettleWaitS = true, min(d.SettleWaitS, closesInS)
		}
	}
}

// provisionFilter loads the matchers of Trust and Suspect, and validates the filter's settings.
func (h *Handler) provisionFilter(ctx caddy.Context) error {
	if err := loadMatchers(ctx, h, "Trust", h.Trust, &h.trust); err != nil {
		return err
	}
	for i := range h.Suspect {
		rule := &h.Suspect[i]
		if err := loadMatchers(ctx, rule, "Match", rule.Match, &rule.match); err != nil {
			return fmt.Errorf("suspect %s: %w", rule.Name, err)
		}
	}
	return h.checkFilter()
}

// suspectsMax is the maximum number of Suspect rules. A token stores the rule's index in one byte.
const suspectsMax = 255

func (h *Handler) checkFilter() error {
	switch h.Filter {
	case "", filterOn, filterShadow, filterOff:
	default:
		return fmt.Errorf("filter %q: want on, shadow or off", h.Filter)
	}
	if h.Places.Free != nil && *h.Places.Free < 0 || h.Places.Ceiling < 0 || h.Places.Work < 0 || h.Places.Work > workMax {
		return fmt.Errorf("places: want non-negative numbers, and work of at most %d", workMax)
	}
	if len(h.Suspect) > suspectsMax {
		return fmt.Errorf("suspect: %d rules, at most %d", len(h.Suspect), suspectsMax)
	}
	return nil
}

// workMax is the upper limit of Places.Work. At this cost a slow phone needs minutes.
const workMax = 1_000_000

// bookedMark encodes one flag in a place token, which has no spare bytes: that the per-address rate limiter has booked
// a due time, the earliest time at which the place may pass the bot filter. Such a token expires at due + OpenLife +
// bookedMark, and its Issued field holds the start of the wait. A place from an older edge has no such offset, so it
// counts as unbooked, and gets a due time when it is presented here.
const bookedMark = time.Second

// openExpiry returns the token expiry of a place that has not passed the bot filter yet.
func (v *visit) openExpiry() time.Time {
	if v.due.IsZero() {
		return v.since.Add(line.OpenLife)
	}
	return v.due.Add(line.OpenLife + bookedMark)
}

// dueOf returns the rate limiter's due time that is encoded in a place token, or the zero time if it has none.
func dueOf(tok *pass.Token) time.Time {
	if tok.Flags&pass.Open == 0 || tok.Expires.Sub(tok.Issued) < line.OpenLife+bookedMark/2 {
		return time.Time{}
	}
	return tok.Expires.Add(-line.OpenLife - bookedMark)
}

// booking returns the input of the per-address rate limiter for r.
func (h *Handler) booking(r *http.Request, rules filterRules, trusted bool) botfilter.Booking {
	b := botfilter.Booking{Free: rules.Free, Trusted: trusted, Edges: h.keeper.Edges()}
	if addr, counts := h.clientAddr(r); counts {
		b.Address = addr
	}
	return b
}

// schedulePlace applies the per-address rate limit to a place that has not passed the bot filter, and adds the delay to
// f. If preview is true, it only computes the delay, so that first requests, possibly from clients without cookies, do
// not use up the address's quota.
func (h *Handler) schedulePlace(r *http.Request, v *visit, rules filterRules, f *botfilter.Facts, preview bool) {
	if rules.mode == filterOff || rules.Accounts || f.Account || f.Code {
		return
	}
	b := h.booking(r, rules, f.Trusted)
	b.Tid, b.Rank, b.Edition, b.Preview = v.tid, v.rank, v.edition, preview
	if v.rank == 0 {
		b.Deadline = h.keeper.LobbyCloses()
	}
	p := botfilter.Pending{Since: v.since, Due: v.due}
	h.keeper.Networks.Schedule(h.keeper.Now(), b, &p, f)
	v.since, v.due = p.Since, p.Due
	h.suspectDelayedProxy(r, f.Delay)
}

// drawMargin is the time allowed for a client's next request after its bot filter delay, when predicting whether the
// visitor will miss the draw.
const drawMargin = time.Second

// missesDraw reports whether the lobby closes before a wait of waitS seconds is over, and the seconds until it closes.
func (h *Handler) missesDraw(v *visit, waitS int64) (misses bool, closesInS int64) {
	if v.place == "" || v.rank != 0 {
		return false, 0
	}
	left := h.keeper.LobbyCloses().Sub(h.keeper.Now())
	return time.Duration(waitS)*time.Second+drawMargin > left, max(1, wholeSeconds(left))
}
