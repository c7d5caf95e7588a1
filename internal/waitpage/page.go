// Package waitpage simulates the script of the waiting page, for the load generators `stockd rush` and
// `stockd rehearse`. It mirrors page.js and line.js in caddymodule/page/static, and must change with them.
//
// A [Page] has no goroutine, timer or connection. Its owner calls [Page.Step] at the times that Step returns.
package waitpage

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"net/http"
	"time"

	"ticketrush/client/shop"
)

// EnterDelay is how long the waiting page shows "you are in" before it loads the site.
const EnterDelay = 700 * time.Millisecond

// Browser sends the requests of one page, with the visitor's cookies.
type Browser interface {
	// Call sends a request to an endpoint of the room. A status of 400 or above yields the response and a *shop.Problem.
	Call(ctx context.Context, r Request) (Response, error)
	// LoadFrontier fetches the room's status document.
	LoadFrontier(ctx context.Context) (*Frontier, error)
	// Solve returns the solution of a proof of work, or "" to wait out the bot filter's delay instead.
	Solve(ctx context.Context, challenge json.RawMessage) (string, error)
}

// Request is a request to an endpoint of the room.
type Request struct {
	Method, Endpoint string
	Body             map[string]string // sent as JSON, unless nil
	IncludeFrontier  bool              // send `Wr-Include: frontier`
}

// Response is a response of the room, with a decompressed body.
type Response struct {
	Status int
	Header http.Header
	Body   []byte
}

func (r Response) decode(into any) error {
	if err := json.Unmarshal(r.Body, into); err != nil {
		return &shop.Problem{Type: "unreadable-response", Status: r.Status, Title: err.Error()}
	}
	return nil
}

// Page is the state of one open waiting page. Set Key and Return before the first step, and only read the other fields.
type Page struct {
	Key    DeviceKey
	Return string // the path that the visitor requested

	Admitted   bool
	Called     bool          // the next step claims the pass; the room may take seconds to respond
	Challenged bool          // the bot filter has required a proof of work or a delay
	Failures   int           // consecutive failed steps
	Waited     time.Duration // time spent waiting out the bot filter's delay
	PassTTL    time.Duration // of the claimed pass

	place     *place
	doc       *Frontier // kept between steps only for a claim
	edition   int
	pace      pace
	challenge string
	joinedAt  time.Time
	settleAt  time.Time // when to present an unconfirmed place to the bot filter again
	receiptAt time.Time // when to request the receipt of the draw
	receipt   bool      // the receipt has been requested
}

// NeedsAccount reports whether the room counts the place only after a sign-in.
func (p *Page) NeedsAccount() bool {
	return p.place != nil && p.place.Settle != nil && p.place.Settle.SignIn != ""
}

// Step polls or claims once, and returns the delay until the next step. After an error, the delay is the page's
// backoff. The error is shop.ErrEnded if the room admits no more visitors.
func (p *Page) Step(ctx context.Context, b Browser) (next time.Duration, err error) {
	if p.Called {
		p.Called = false
		next, err = p.claim(ctx, b)
	} else {
		next, err = p.poll(ctx, b)
	}
	if !p.Called {
		p.doc = nil
	}
	if err != nil {
		return p.backOff(err), err
	}
	p.Failures = 0
	if p.place != nil && p.place.Settle != nil && p.place.Settle.WaitS > 0 {
		next = min(next, max(time.Until(p.settleAt), time.Second))
	}
	return next, nil
}

// backOff records a failed step, and returns a delay that is no shorter than the one that the server requested.
func (p *Page) backOff(err error) time.Duration {
	p.Failures++
	next := shop.Jitter(min(time.Second<<min(p.Failures, 7), 2*time.Minute))
	if problem, ok := errors.AsType[*shop.Problem](err); ok {
		if problem.Status == http.StatusUnauthorized {
			p.place = nil
		}
		next = max(next, JitterUp(time.Duration(problem.NextPollMs)*time.Millisecond))
	}
	return next
}

// JitterUp lengthens d by a random part of up to a quarter.
func JitterUp(d time.Duration) time.Duration {
	return time.Duration(float64(d) * (1 + rand.Float64()/4))
}

// poll fetches the room's status and acts on it.
func (p *Page) poll(ctx context.Context, b Browser) (time.Duration, error) {
	var rejected, err error
	if p.place == nil {
		rejected = p.join(ctx, b, "")
	}
	if p.place != nil && p.place.Frontier != nil {
		p.doc, p.place.Frontier = p.place.Frontier, nil
	} else {
		p.doc, err = b.LoadFrontier(ctx)
	}
	switch {
	case err != nil:
		return 0, err
	case p.doc.Passthrough:
		p.Admitted = true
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
	if err := p.settle(ctx, b); err != nil {
		return 0, err
	}
	lobby := p.doc.State == "lobby" || p.doc.State == "drawing"
	if p.awaitsDraw() || !lobby && p.place.Rank == 0 {
		if err := p.join(ctx, b, ""); err != nil {
			return 0, err
		}
	}
	if lobby || p.place.Rank == 0 {
		return p.untilOpening(p.doc.OpensAt), nil
	}
	return p.followQueue(ctx, b)
}

// followQueue sets Called if the frontier has reached the place.
func (p *Page) followQueue(ctx context.Context, b Browser) (time.Duration, error) {
	if p.doc.Histogram != nil { // a summary has none
		p.pace.add(p.doc, p.place)
	}
	if err := p.loadReceipt(ctx, b); err != nil {
		return 0, err
	}
	admitted := p.place.State == "admitted"
	reached := admitted || p.place.State == "eligible" || p.place.Rank <= p.doc.limit(p.place)
	if p.Called = reached && p.place.Settle == nil && (admitted || p.doc.State != "paused"); p.Called {
		return 0, nil
	}
	return shop.Jitter(p.pace.nextPoll(p.doc, p.place)), nil
}

// join takes or refreshes a place in the queue. The work parameter is the solution of a proof of work, or empty.
func (p *Page) join(ctx context.Context, b Browser, work string) error {
	body := map[string]string{"key": p.Key.public, "return": p.Return}
	if work != "" {
		body["work"] = work
	}
	res, err := b.Call(ctx, Request{http.MethodPost, "join", body, p.place == nil})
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

func (p *Page) setPlace(to *place) {
	p.place = to
	if needs := to.Settle; needs != nil {
		seconds := min(needs.WaitS, cmp.Or(needs.DelayS, 60), cmp.Or(needs.LobbyS, 60), 60)
		p.settleAt = time.Now().Add(time.Duration(seconds) * time.Second)
		p.Challenged = p.Challenged || needs.Work != nil || needs.DelayS > 0
	}
}

// settle gets the bot filter to confirm the place, by joining again after a proof of work or a delay.
func (p *Page) settle(ctx context.Context, b Browser) error {
	needs := p.place.Settle
	if needs == nil {
		return nil
	}
	if needs.Work != nil {
		solution, err := b.Solve(ctx, needs.Work)
		if err != nil {
			return err
		}
		if solution != "" {
			return p.join(ctx, b, solution)
		}
	}
	if p.Waited = time.Since(p.joinedAt); time.Now().Before(p.settleAt) {
		return nil
	}
	return p.join(ctx, b, "")
}

// awaitsDraw reports whether the room has yet to confirm that the place takes part in the draw (the lobby's lottery).
func (p *Page) awaitsDraw() bool {
	return p.doc.State == "lobby" && !p.place.InDraw && p.place.Settle == nil
}

// untilOpening returns the polling delay while the page waits for the lobby or the sale to open.
func (p *Page) untilOpening(at time.Time) time.Duration {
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

// loadReceipt downloads the receipt for the draw once. It adds a random delay, so that the lobby's visitors do not all
// send the request at the same time.
func (p *Page) loadReceipt(ctx context.Context, b Browser) error {
	if p.receipt || p.place.Class != classDrawn {
		return nil
	}
	if p.receiptAt.IsZero() {
		spread := time.Duration(p.doc.Draw.Sealed.Count) * time.Millisecond / 2
		p.receiptAt = time.Now().Add(rand.N(max(spread, 1)))
	}
	if time.Now().Before(p.receiptAt) {
		return nil
	}
	res, err := b.Call(ctx, Request{Method: http.MethodGet, Endpoint: "receipt"})
	if p.receipt = err == nil || res.Status == http.StatusNotFound; p.receipt {
		return nil
	}
	return err
}

// claim requests an admission pass. The room rejects the first request with a challenge, and the next request carries
// the signed challenge.
func (p *Page) claim(ctx context.Context, b Browser) (time.Duration, error) {
	signed, proof := p.challenge != "", map[string]string{}
	if signed {
		proof = map[string]string{"key": p.Key.public, "challenge": p.challenge, "signature": p.Key.sign(p.challenge)}
	}
	res, err := b.Call(ctx, Request{Method: http.MethodPost, Endpoint: "claim", Body: proof})
	var got place
	if unreadable := res.decode(&got); err == nil {
		err = unreadable
	}
	p.challenge = got.Challenge
	switch {
	case shop.Is(err, "proof-required") && !signed && p.challenge != "":
		return p.claim(ctx, b)
	case res.Status == http.StatusUnauthorized:
		if shop.Is(err, "no-place") {
			p.place = nil
		}
		return shop.Jitter(500 * time.Millisecond), nil
	case err != nil:
		return 0, err
	case got.State == "admitted":
		p.Admitted, p.PassTTL = true, time.Duration(got.ExpiresInS)*time.Second
		return 0, nil
	case got.Settle != nil || got.Rank > p.place.Rank:
		got.Class = p.place.Class
		p.setPlace(&got)
		return shop.Jitter(p.pace.nextPoll(p.doc, p.place)), nil
	}
	p.place.State = got.State
	return time.Duration(float64(cmp.Or(got.NextPollMs, 2000))*(0.9+rand.Float64()/5)) * time.Millisecond, nil
}
