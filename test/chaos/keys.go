package chaos

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"ticketrush/client/shop"
)

// changeKeys rotates the keys as described in docs/operate/keys.md, with a rolling restart of the nodes and a reload of
// the edge. It rotates twice: once with the nodes updated first, and once with the edge updated first.
func changeKeys(ctx context.Context, d *deployment) (time.Duration, error) {
	held, err := d.issueCredentials(ctx)
	if err != nil {
		return 0, err
	}
	arrivals, stop := context.WithCancel(ctx)
	door := &admissionMeter{last: time.Now()}
	var people sync.WaitGroup
	for range concurrentVisitors {
		people.Go(func() { door.arrive(arrivals, d) })
	}
	defer func() {
		stop()
		people.Wait()
		d.admissions = door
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

// concurrentVisitors is the number of visitors that enter the room in parallel during a key rotation.
const concurrentVisitors = 6

// admissionMeter counts admissions to the edge's room and records the longest interval between them.
type admissionMeter struct {
	mu       sync.Mutex // guards the fields below
	last     time.Time
	admitted int
	longest  time.Duration
}

func (o *admissionMeter) arrive(ctx context.Context, d *deployment) {
	for ctx.Err() == nil {
		g := d.newGuest()
		if _, err := enter(ctx, g, ""); err != nil {
			if ctx.Err() == nil {
				d.tally.failed("a visitor was not admitted in time during the key rotation: %v", err)
			}
			continue
		}
		now := time.Now()
		o.mu.Lock()
		o.admitted++
		o.longest, o.last = max(o.longest, now.Sub(o.last)), now
		o.mu.Unlock()
		_ = g.Leave(ctx, demoRoom) // free the slot for the next visitor
	}
}

// credentials holds a pass, a place and an access code that must stay valid across a key rotation.
type credentials struct {
	inside, waiting *shop.Client
	place           string // the waiting visitor's ID
	code            string
}

// issueCredentials obtains a pass for one visitor, a place for another, and an access code.
func (d *deployment) issueCredentials(ctx context.Context) (k *credentials, err error) {
	k = &credentials{inside: d.newGuest(), waiting: d.newGuest()}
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

// check verifies that the credentials are still valid and that a new visitor is admitted. An edge that cannot
// authenticate with the nodes admits no visitors.
func (k *credentials) check(ctx context.Context, d *deployment) {
	if status, _, err := k.inside.Do(ctx, shop.Call{Method: http.MethodGet, Path: "/buy/"}); status != http.StatusOK {
		d.tally.failed("a pass issued before the key rotation got status %d: %v", status, err)
	}
	if at, err := k.waiting.Place(ctx, demoRoom); err != nil || at.Tid != k.place {
		d.tally.failed("a place issued before the key rotation changed from %s to %s: %v", k.place, at.Tid, err)
	}
	if _, err := enter(ctx, d.newGuest(), k.code); err != nil {
		d.tally.failed("an access code issued before the key rotation no longer works: %v", err)
	}
}

// accessCode creates a multi-use access code through Caddy's admin API.
func (d *deployment) accessCode(ctx context.Context) (string, error) {
	var made struct{ Codes []string }
	_, _, err := d.demo.Caddy().Do(ctx, shop.Call{Method: http.MethodPost,
		Path: "/waiting_room/rooms/" + demoRoom + "/codes", Body: map[string]int{"count": 1, "uses": 100}, Into: &made})
	if err != nil || len(made.Codes) != 1 {
		return "", fmt.Errorf("create an access code: %w", err)
	}
	return made.Codes[0], nil
}
