package rush

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"net/http"
	"path"
	"slices"
	"time"

	"ticketrush/client/shop"
)

// errOver is returned to waiting fans when the load test ends.
var errOver = errors.New("the sale is over")

const (
	// enterDelay is how long the waiting page shows "you are in" before it loads the shop.
	enterDelay = 700 * time.Millisecond
	// roundFailuresMax is the number of consecutive failed polls, about a minute's worth, after which a fan gives up.
	roundFailuresMax = 6
)

// waitingPage sends the requests of the waiting page's page.js.
type waitingPage struct {
	*fan
	document  document
	place     *place
	doc       frontier
	edition   int
	pace      pace
	challenge string
	joinedAt  time.Time
	settleAt  time.Time // when the bot filter's delay for an unconfirmed place ends
	receiptAt time.Time // when to request the receipt of the draw
	receipt   bool      // the receipt has been requested
	inside    bool
}

// run polls until the fan has a pass.
func (p *waitingPage) run(ctx context.Context) error {
	var settings struct {
		FirstPollMs int64 `json:"first_poll_ms"`
	}
	_ = json.Unmarshal(p.document.waiting, &settings) // without a page the first round starts at once
	next := min(time.Duration(settings.FirstPollMs)*time.Millisecond, 3*time.Second)
	for failures := 0; !p.inside; {
		if err := sleepUnlessOver(ctx, next, p.world.over); err != nil {
			return err
		}
		var err error
		if next, err = p.round(ctx); err == nil {
			failures = 0
			if p.place != nil && p.place.Settle != nil && p.place.Settle.WaitS > 0 {
				next = min(next, max(time.Until(p.settleAt), time.Second))
			}
			continue
		}
		if failures++; failures == roundFailuresMax || errors.Is(err, shop.ErrEnded) {
			return err
		}
		next = time.Second << failures
		if problem, ok := errors.AsType[*shop.Problem](err); ok {
			next = max(next, time.Duration(problem.NextPollMs)*time.Millisecond)
			if problem.Status == http.StatusUnauthorized {
				p.place = nil
			}
		}
		next = shop.Jitter(next)
	}
	return nil
}

// sleepUnlessOver sleeps for d. It returns errOver if the channel is closed first.
func sleepUnlessOver(ctx context.Context, d time.Duration, over <-chan struct{}) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-over:
		return errOver
	case <-ctx.Done():
		return ctx.Err()
	}
}

// send sends one request to an endpoint of the room.
func (p *waitingPage) send(ctx context.Context, method, endpoint string, body any) (response, error) {
	r := jsonRequest(method, p.world.roomPath(endpoint), body)
	r.revalidate = true
	return p.tab.fetch(ctx, r)
}

// round runs one polling cycle: it fetches the room's status, acts on it, and returns the delay until the next cycle.
func (p *waitingPage) round(ctx context.Context) (time.Duration, error) {
	var rejected, err error
	if p.place == nil {
		rejected = p.join(ctx, "")
	}
	if p.place != nil && p.place.Frontier != nil {
		p.doc, p.place.Frontier = *p.place.Frontier, nil
	} else {
		err = p.loadFrontier(ctx)
	}
	switch {
	case err != nil:
		return 0, err
	case p.doc.Passthrough:
		p.inside = true
		return 0, nil
	case p.doc.State == "ended":
		return 0, shop.ErrEnded
	case p.doc.State == "announced":
		return p.untilOpening(p.doc.LobbyAt), nil
	case rejected != nil:
		return 0, rejected
	case p.edition != 0 && p.edition != p.doc.Edition:
		p.edition, p.place, p.pace, p.receipt = p.doc.Edition, nil, nil, false
		return rand.N(5 * time.Second), nil
	}
	p.edition = p.doc.Edition
	if err := p.settle(ctx); err != nil {
		return 0, err
	}
	lobby := p.doc.State == "lobby" || p.doc.State == "drawing"
	if p.awaitsDraw() || !lobby && p.place.Rank == 0 {
		if err := p.join(ctx, ""); err != nil {
			return 0, err
		}
	}
	if lobby || p.place.Rank == 0 {
		return p.untilOpening(p.doc.OpensAt), nil
	}
	return p.followQueue(ctx)
}

func (p *waitingPage) loadFrontier(ctx context.Context) error {
	res, err := p.send(ctx, http.MethodGet, "frontier", nil)
	if p.doc = (frontier{}); err == nil {
		err = res.decode(&p.doc)
	}
	p.doc.Passthrough = p.doc.Passthrough || res.header.Get("Wr-Local-Passthrough") == "true"
	return err
}

// followQueue claims a pass if the frontier has reached the fan's place.
func (p *waitingPage) followQueue(ctx context.Context) (time.Duration, error) {
	if p.doc.Histogram != nil { // a summary has none
		p.pace.add(&p.doc, p.place)
	}
	if err := p.loadReceipt(ctx); err != nil {
		return 0, err
	}
	admitted := p.place.State == "admitted"
	called := admitted || p.place.State == "eligible" || p.place.Rank <= p.doc.limit(p.place)
	if called && p.place.Settle == nil && (admitted || p.doc.State != "paused") {
		return p.claim(ctx)
	}
	return shop.Jitter(p.pace.nextPoll(&p.doc, p.place)), nil
}

// join takes or refreshes a place in the queue. The work parameter is the solution of a proof of work, or empty.
func (p *waitingPage) join(ctx context.Context, work string) error {
	body := map[string]string{"key": p.key.public, "return": shopPath}
	if work != "" {
		body["work"] = work
	}
	r := jsonRequest(http.MethodPost, p.world.roomPath("join"), body)
	if p.place == nil {
		r.header.Set("Wr-Include", "frontier")
	}
	res, err := p.tab.fetch(ctx, r)
	var joined place
	if err == nil {
		err = res.decode(&joined)
	}
	if err != nil {
		return err
	}
	if p.place == nil {
		p.joinedAt = time.Now()
	}
	p.setPlace(&joined)
	return nil
}

func (p *waitingPage) setPlace(to *place) {
	if p.place = to; to.Settle != nil {
		p.settleAt = time.Now().Add(time.Duration(to.Settle.WaitS) * time.Second)
	}
}

// settle gets the bot filter to confirm the fan's place in the queue, by joining again after a proof of work or a
// delay. A fan (simulated buyer) solves the proof of work only in a load test with bots, where the demo lowers its
// difficulty. Otherwise the fan waits out the delay, like a browser without web workers.
func (p *waitingPage) settle(ctx context.Context) error {
	needs := p.place.Settle
	if needs == nil {
		return nil
	}
	if p.world.config.Bots == 0 || needs.Work == nil {
		if p.cost.Waited = time.Since(p.joinedAt); time.Now().Before(p.settleAt) {
			return nil
		}
		return p.join(ctx, "")
	}
	if i := slices.IndexFunc(p.document.files, func(f string) bool { return path.Ext(f) == ".js" }); i >= 0 {
		if err := p.tab.loadFile(ctx, path.Dir(p.document.files[i])+"/work.js"); err != nil {
			return err
		}
	}
	begin := time.Now()
	solution, err := shop.Solve(needs.Work)
	if p.cost.Worked += time.Since(begin); err != nil {
		return err
	}
	return p.join(ctx, solution)
}

// awaitsDraw reports whether the room has yet to confirm that the place takes part in the draw (the lobby's lottery).
func (p *waitingPage) awaitsDraw() bool {
	return p.doc.State == "lobby" && !p.place.InDraw && p.place.Settle == nil
}

// untilOpening returns the polling delay while the page waits for the lobby or the sale to open.
func (p *waitingPage) untilOpening(at time.Time) time.Duration {
	left := max(at.Sub(cmp.Or(p.doc.Now, time.Now())), 0)
	first := left + 500*time.Millisecond + rand.N(10*time.Second)
	usual := p.doc.pollInterval(left.Seconds())
	if p.awaitsDraw() {
		usual = 3 * time.Second
	}
	if first < usual*3/2 {
		return first
	}
	return shop.Jitter(usual)
}

// loadReceipt downloads the fan's receipt for the draw (the lobby's lottery) once. It adds a random delay (jitter), so
// that the lobby's visitors do not all send the request at the same time.
func (p *waitingPage) loadReceipt(ctx context.Context) error {
	if p.receipt || p.place.Class != classDrawn {
		return nil
	}
	if p.receiptAt.IsZero() {
		p.receiptAt = time.Now().Add(rand.N(time.Duration(p.doc.Draw.Sealed.Count+1) * time.Millisecond / 2))
	}
	if time.Now().Before(p.receiptAt) {
		return nil
	}
	res, err := p.send(ctx, http.MethodGet, "receipt", nil)
	if p.receipt = err == nil || res.status == http.StatusNotFound; p.receipt {
		return nil
	}
	return err
}

// claim requests an admission pass. The room rejects the first request with a challenge, and the next request carries
// the signed challenge.
func (p *waitingPage) claim(ctx context.Context) (time.Duration, error) {
	signed := p.challenge != ""
	res, err := p.sendClaim(ctx)
	var got place
	if unreadable := res.decode(&got); err == nil {
		err = unreadable
	}
	p.challenge = got.Challenge
	switch {
	case shop.Is(err, "proof-required") && !signed && p.challenge != "":
		return p.claim(ctx)
	case res.status == http.StatusUnauthorized:
		if shop.Is(err, "no-place") {
			p.place = nil
		}
		return shop.Jitter(500 * time.Millisecond), nil
	case err != nil:
		return 0, err
	case got.State == "admitted":
		p.inside = true
		return 0, nil
	case got.Settle != nil || got.Rank > p.place.Rank:
		got.Class = p.place.Class
		p.setPlace(&got)
		return shop.Jitter(p.pace.nextPoll(&p.doc, p.place)), nil
	}
	p.place.State = got.State
	return time.Duration(float64(cmp.Or(got.NextPollMs, 2000))*(0.9+rand.Float64()/5)) * time.Millisecond, nil
}

func (p *waitingPage) sendClaim(ctx context.Context) (response, error) {
	select {
	case p.tab.network.claims <- struct{}{}:
		defer func() { <-p.tab.network.claims }()
	case <-ctx.Done():
		return response{}, ctx.Err()
	}
	proof := map[string]string{}
	if p.challenge != "" {
		proof = map[string]string{"key": p.key.public, "challenge": p.challenge, "signature": p.key.sign(p.challenge)}
	}
	return p.send(ctx, http.MethodPost, "claim", proof)
}
