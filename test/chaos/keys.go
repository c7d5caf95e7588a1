package chaos

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"ticketrush/client/shop"
)

// changeKeys makes the next keys known and then current, as docs/operate/keys.md says: nodes restart one by one, and the
// edge reloads. It does so twice: the nodes get the new files first, then the edge does.
func changeKeys(ctx context.Context, d *deployment) (time.Duration, error) {
	held, err := d.holdOn(ctx)
	if err != nil {
		return 0, err
	}
	arrivals, stop := context.WithCancel(ctx)
	door := &door{last: time.Now()}
	var people sync.WaitGroup
	for range arriving {
		people.Go(func() { door.arrive(arrivals, d) })
	}
	defer func() {
		stop()
		people.Wait()
		d.door = door
	}()
	restart := func() error { _, err := rolling(ctx, d); return err }
	reload := func() error { return d.demo.ReloadEdge(ctx) }
	for _, order := range [][2]func() error{{restart, reload}, {reload, restart}} {
		if err := d.demo.RotateKeys(); err != nil {
			return 0, err
		}
		for _, side := range order {
			if err := side(); err != nil {
				return 0, err
			}
			held.check(ctx, d)
		}
	}
	return 0, nil
}

// arriving is how many visitors come to the room at a time.
const arriving = 6

// door counts who is let in at the edge's room, and for how long nobody is while somebody waits.
type door struct {
	mu      sync.Mutex // guards what follows
	last    time.Time
	let     int
	longest time.Duration
}

func (o *door) arrive(ctx context.Context, d *deployment) {
	for ctx.Err() == nil {
		g := d.newGuest()
		if _, err := enter(ctx, g, ""); err != nil {
			if ctx.Err() == nil {
				d.book.failed("the room lets somebody wait for too long while keys change: %v", err)
			}
			continue
		}
		now := time.Now()
		o.mu.Lock()
		o.let++
		o.longest, o.last = max(o.longest, now.Sub(o.last)), now
		o.mu.Unlock()
		_ = g.Leave(ctx, demoRoom) // the slot is for the next one
	}
}

// kept is what people have in their hands while keys change.
type kept struct {
	inside, waiting *shop.Client
	place           string // of who waits
	code            string
}

// holdOn gives one visitor a pass and one a place, and makes an access code.
func (d *deployment) holdOn(ctx context.Context) (k *kept, err error) {
	k = &kept{inside: d.newGuest(), waiting: d.newGuest()}
	if _, err := enter(ctx, k.inside, ""); err != nil {
		return nil, err
	}
	at, err := k.waiting.Join(ctx, demoRoom)
	if err != nil {
		return nil, err
	}
	k.place = at.Tid
	k.code, err = d.accessCode(ctx)
	return k, err
}

// check sees whether all of it is still good, and whether somebody new is let in: an edge that takes the nodes for
// foreign lets in nobody.
func (k *kept) check(ctx context.Context, d *deployment) {
	if status, _, err := k.inside.Do(ctx, shop.Call{Method: http.MethodGet, Path: "/buy/"}); status != http.StatusOK {
		d.book.failed("a pass from before the keys changed is answered %d %v", status, err)
	}
	if at, err := k.waiting.Place(ctx, demoRoom); err != nil || at.Tid != k.place {
		d.book.failed("a place from before the keys changed was %s and is %s %v", k.place, at.Tid, err)
	}
	if _, err := enter(ctx, d.newGuest(), k.code); err != nil {
		d.book.failed("nobody comes in with an access code from before the keys changed: %v", err)
	}
}

// accessCode makes one for many people at Caddy's admin socket.
func (d *deployment) accessCode(ctx context.Context) (string, error) {
	var made struct{ Codes []string }
	_, _, err := d.demo.Caddy().Do(ctx, shop.Call{Method: http.MethodPost,
		Path: "/waiting_room/rooms/" + demoRoom + "/codes", Body: map[string]int{"count": 1, "uses": 100}, Into: &made})
	if err != nil || len(made.Codes) != 1 {
		return "", fmt.Errorf("the room made no access code: %w", err)
	}
	return made.Codes[0], nil
}
