package rush

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"path"
	"slices"
	"time"

	"ticketrush/client/shop"
	"ticketrush/internal/waitpage"
)

// errOver is returned to waiting fans when the load test ends.
var errOver = errors.New("the sale is over")

// stepFailuresMax is the number of consecutive failed polls, about a minute's worth, after which a fan gives up.
const stepFailuresMax = 6

// waitingPage runs the waiting page's script in a fan's tab. It implements waitpage.Browser.
type waitingPage struct {
	*fan
	document waitpage.Document
}

// run polls until the fan has a pass.
func (p *waitingPage) run(ctx context.Context) error {
	page := waitpage.Page{Key: p.key, Return: p.world.shopPath()}
	for next := p.document.FirstStep(); !page.Admitted; {
		err := sleepUnlessOver(ctx, next, p.world.over)
		if err != nil {
			return err
		}
		if next, err = page.Step(ctx, p); page.Waited > 0 {
			p.cost.Waited = page.Waited
		}
		if page.Failures == stepFailuresMax || errors.Is(err, shop.ErrEnded) {
			return err
		}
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

// Call sends one request to an endpoint of the room.
func (p *waitingPage) Call(ctx context.Context, call waitpage.Request) (waitpage.Response, error) {
	if call.Endpoint == "claim" {
		select {
		case p.tab.network.claims <- struct{}{}:
			defer func() { <-p.tab.network.claims }()
		case <-ctx.Done():
			return waitpage.Response{}, ctx.Err()
		}
	}
	var body any
	if call.Body != nil {
		body = call.Body
	}
	r := jsonRequest(call.Method, p.world.roomPath(call.Endpoint), body)
	r.revalidate = true
	if call.IncludeFrontier {
		r.header.Set("Wr-Include", "frontier")
	}
	res, err := p.tab.fetch(ctx, r)
	return waitpage.Response{Status: res.status, Header: res.header, Body: res.body}, err
}

// LoadFrontier fetches the room's status document.
func (p *waitingPage) LoadFrontier(ctx context.Context) (*waitpage.Frontier, error) {
	res, err := p.Call(ctx, waitpage.Request{Method: http.MethodGet, Endpoint: "frontier"})
	if err != nil {
		return nil, err
	}
	return waitpage.DecodeFrontier(res)
}

// Solve computes a proof of work only in a load test with bots, where the demo lowers its difficulty. Otherwise the fan
// waits out the delay, like a browser without web workers.
func (p *waitingPage) Solve(ctx context.Context, challenge json.RawMessage) (string, error) {
	if p.world.config.Bots == 0 {
		return "", nil
	}
	if i := slices.IndexFunc(p.document.Files, func(f string) bool { return path.Ext(f) == ".js" }); i >= 0 {
		if err := p.tab.loadFile(ctx, path.Dir(p.document.Files[i])+"/work.js"); err != nil {
			return "", err
		}
	}
	begin := time.Now()
	solution, err := shop.Solve(challenge)
	p.cost.Worked += time.Since(begin)
	return solution, err
}
