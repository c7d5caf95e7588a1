package chaos

import (
	"context"
	"errors"
	"fmt"
	"time"

	"ticketrush/client/shop"
)

// demoRoom is the room of the demo's Caddyfile.
const demoRoom = "demo"

// enterMax limits the wait for admission to a room with an empty queue.
const enterMax = 30 * time.Second

// newGuest returns a client for a new visitor of the edge's room.
func (d *deployment) newGuest() *shop.Client {
	return shop.New(shop.Options{URL: d.demo.URL(), Timeout: 10 * time.Second, Retry: retryForever})
}

// enter waits for admission to the room and returns the pass. It first redeems the access code, if there is one.
func enter(ctx context.Context, guest *shop.Client, code string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, enterMax)
	defer cancel()
	if code != "" {
		if _, err := guest.Redeem(ctx, demoRoom, code); err != nil {
			return "", err
		}
	}
	if err := guest.Enter(ctx, demoRoom, nil); err != nil {
		return "", err
	}
	at, _, err := guest.Claim(ctx, demoRoom) // a repeated claim returns the same pass
	if err == nil && at.Pass == "" {
		err = errors.New("the room admitted the visitor without a pass")
	}
	return at.Pass, err
}

// passRefreshEvery is half of a pass's ten-minute TTL.
const passRefreshEvery = 5 * time.Minute

// keepPass fetches a pass that all buyers of an endpoint share, and replaces it periodically until ctx is done.
func (d *deployment) keepPass(ctx context.Context, w *endpoint) error {
	text, err := enter(ctx, d.newGuest(), "")
	if err != nil {
		return fmt.Errorf("enter the room: %w", err)
	}
	w.pass.Store(&text)
	go func() {
		for shop.Sleep(ctx, passRefreshEvery) == nil {
			if text, err := enter(ctx, d.newGuest(), ""); err == nil {
				w.pass.Store(&text)
			} else if ctx.Err() == nil {
				w.tally.failed("refresh the pass: %v", err)
			}
		}
	}()
	return nil
}
