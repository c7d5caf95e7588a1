package rush

import (
	"context"
	"errors"
	"net/http"
	"time"

	"ticketrush/client/shop"
)

// errOver says that the sale has ended for those who wait.
var errOver = errors.New("the sale is over")

// queue joins the line of the room, waits for its turn, and claims the pass.
func (f *fan) queue(ctx context.Context) error {
	w, joined := f.world, time.Now()
	w.tally.arrived(joined)
	err := f.v.Enter(ctx, w.room, func(d time.Duration) error { return rest(ctx, d, w.over) })
	now := time.Now()
	if err != nil {
		w.tally.stopped(now)
		return err
	}
	w.tally.admitted(now, now.Sub(joined))
	return nil
}

// rest waits until the next poll. It returns errOver when everything is sold.
func rest(ctx context.Context, d time.Duration, over <-chan struct{}) error {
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

// leave gives the pass back.
func (f *fan) leave(ctx context.Context) {
	if err := f.v.Leave(ctx, f.world.room); err != nil {
		f.world.tally.refused(time.Now(), "leave failed")
	}
	f.world.tally.left(time.Now())
}

// visitor returns a browser without cookies.
func (w *world) visitor(from *http.Transport) *shop.Client {
	return shop.New(shop.Options{
		URL: w.config.URL, Key: w.config.APIKey, Transport: from, Seen: w.tally.seen, Solves: w.config.Bots > 0,
		Claims: w.claims,
	})
}
