package rush

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"net/http"
	"time"

	"ticketrush/client/shop"
	"ticketrush/internal/waitpage"
)

// landingPath returns the path of the event's front page.
func (w *world) landingPath() string {
	if w.ownPaths {
		return "/events/" + w.event.Slug
	}
	return "/"
}

// shopPath returns the path of the page with the seat map, behind the waiting room.
func (w *world) shopPath() string {
	switch {
	case !w.ownPaths:
		return "/buy/"
	case w.room == "":
		return w.landingPath() + "/buy/"
	}
	return "/buy/" + w.room + "/" + w.event.Slug + "/"
}

// Polling intervals and delays of the shop's JavaScript, which the simulated buyers reproduce.
const (
	landingRefresh  = 15 * time.Second // landing.js
	firstRenewal    = 90 * time.Second // pass.js
	backToLineDelay = 1200 * time.Millisecond
	streamReconnect = 3 * time.Second // the default of EventSource
	stockPoll       = 5 * time.Second // availability.js, without a stream
)

// open loads a page of the shop. If the deployment does not serve the shop, it opens a blank page, so that only the
// scripts' requests are sent.
func (f *fan) open(ctx context.Context, path string) (waitpage.Document, error) {
	if !f.world.hasShop {
		f.tab.blank(ctx)
		return waitpage.Document{}, nil
	}
	return f.tab.navigate(ctx, path)
}

// openLanding loads the front page and sends the requests of landing.js, which ignores their errors.
func (f *fan) openLanding(ctx context.Context) error {
	if _, err := f.open(ctx, f.world.landingPath()); err != nil {
		return err
	}
	w, b := f.world, f.tab.browser
	refresh := func(ctx context.Context) {
		_ = concurrently(
			func() error { return b.download(ctx, w.eventPath("")) },
			func() error { return b.download(ctx, w.eventPath("/availability")) },
			func() (err error) {
				if w.room != "" {
					_, err = b.fetch(ctx, jsonRequest(http.MethodGet, w.roomPath("frontier"), nil))
				}
				return err
			})
	}
	refresh(ctx)
	f.tab.background(func(ctx context.Context) {
		for shop.Sleep(ctx, landingRefresh) == nil {
			refresh(ctx)
		}
	})
	return nil
}

// passWaitingRoom requests the shop's page, and waits in the queue for as long as the edge sends the waiting page.
func (f *fan) passWaitingRoom(ctx context.Context) error {
	for first := true; ; first = false {
		d, err := f.open(ctx, f.world.shopPath())
		f.consent = d.Consent
		joinsDirectly := first && !f.world.hasShop && f.world.room != ""
		if err != nil || d.Waiting == nil && !joinsDirectly {
			return err
		}
		if err := (&waitingPage{fan: f, document: d}).run(ctx); err != nil {
			return err
		}
		if err := shop.Sleep(ctx, waitpage.EnterDelay); err != nil {
			return err
		}
	}
}

// startMap sends the initial requests of shop.js.
func (f *fan) startMap(ctx context.Context) error {
	w, t := f.world, f.tab
	if w.room != "" {
		t.background(f.renewPass)
	}
	return concurrently(
		func() error { return t.download(ctx, w.eventPath("/map")) },
		func() error {
			_ = t.download(ctx, w.eventPath("")) // the page works without it
			return nil
		},
		func() error {
			_ = f.refreshSeats(ctx) // the stream sends them too
			t.background(f.followSeats)
			return nil
		})
}

// requeue returns to the waiting room after the pass has expired.
func (f *fan) requeue(ctx context.Context) error {
	if err := shop.Sleep(ctx, backToLineDelay); err != nil {
		return err
	}
	if err := f.passWaitingRoom(ctx); err != nil {
		return err
	}
	return f.startMap(ctx)
}

// renewPass renews the admission pass as pass.js does for an active visitor.
func (f *fan) renewPass(ctx context.Context) {
	for next := firstRenewal; shop.Sleep(ctx, next) == nil; {
		var pass shop.Standing
		res, err := f.tab.fetch(ctx, jsonRequest(http.MethodPost, f.world.roomPath("renew"), struct{}{}))
		if next = 2 * time.Minute; err == nil && res.decode(&pass) == nil && pass.ExpiresInS > 0 {
			next = max(time.Duration(pass.ExpiresInS)*660*time.Millisecond, 15*time.Second)
		}
	}
}

func (f *fan) refreshSeats(ctx context.Context) error {
	return f.tab.download(ctx, f.world.eventPath("/availability?seats=1"))
}

// followSeats reads the availability stream as availability.js does. It falls back to polling if the stream keeps
// failing.
func (f *fan) followSeats(ctx context.Context) {
	failures, lastID := 0, ""
	for {
		before := lastID
		rejected := f.readStream(ctx, &lastID)
		if lastID != before {
			failures = 0
		}
		if failures++; rejected || failures == 3 || shop.Sleep(ctx, streamReconnect) != nil {
			break
		}
	}
	for shop.Sleep(ctx, shop.Jitter(stockPoll<<min(failures, 4))) == nil {
		if failures++; f.refreshSeats(ctx) == nil {
			failures = 0
		}
	}
}

// readStream reads the availability stream until it closes, and stores the last event's ID in lastID. It reports
// whether the server rejected the request.
func (f *fan) readStream(ctx context.Context, lastID *string) (rejected bool) {
	r := request{method: http.MethodGet, path: f.world.eventPath("/availability/stream"),
		header: http.Header{"Accept": {"text/event-stream"}}}
	if *lastID != "" {
		r.header.Set("Last-Event-ID", *lastID)
	}
	raw, err := f.tab.send(ctx, f.tab.network.streams, r)
	if err != nil {
		f.tab.recordResponse(ctx, 0, err)
		return false
	}
	defer raw.Body.Close()
	if raw.StatusCode != http.StatusOK {
		body, _ := readBody(raw, false) // the status is enough
		f.tab.recordResponse(ctx, raw.StatusCode, parseProblem(response{status: raw.StatusCode, body: body}))
		return true
	}
	f.tab.recordResponse(ctx, raw.StatusCode, nil)
	for lines, continued := bufio.NewReaderSize(raw.Body, 32<<10), false; ; {
		line, err := lines.ReadSlice('\n')
		if id, ok := bytes.CutPrefix(line, []byte("id: ")); ok && err == nil && !continued {
			*lastID = string(bytes.TrimSpace(id))
		}
		if continued = errors.Is(err, bufio.ErrBufferFull); err != nil && !continued {
			return false
		}
	}
}
