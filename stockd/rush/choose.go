package rush

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"ticketrush/client/shop"
)

// errNoSeats means that the event is sold out or the fan has used up its attempts.
var errNoSeats = errors.New("no seats available")

const (
	// holdAttemptsMax limits a fan's attempts to hold seats in one visit.
	holdAttemptsMax = 25
	// shortHoldTTL is the TTL, in seconds, requested by fans who will let their hold expire, so that the seats are resold
	// during the load test. The shop's pages never send a TTL; all other request fields match theirs.
	shortHoldTTL = 10
)

// getSeats requests holds until one succeeds, reducing the quantity if the party does not fit. It returns errNoSeats if
// the event sells out or holdAttemptsMax attempts fail.
func (f *fan) getSeats(ctx context.Context) (shop.Hold, error) {
	w, want := f.world, f.party
	if w.event.Limits.Tid > 0 {
		want = min(want, w.event.Limits.Tid)
	}
	named, useMap := f.wantsHotSeats && w.config.APIKey == "", false
	for range holdAttemptsMax {
		a := w.stock.Load()
		if a.Capacity > 0 && a.Sold == a.Capacity {
			return shop.Hold{}, errNoSeats
		}
		quantity := want
		if a.Free > 0 { // if nothing is free, request the full quantity to join the waitlist
			quantity = min(want, a.Free)
		}
		req := f.chooseSeats(a.Availability, quantity, named)
		if useMap {
			// Best-available found nothing although seats are free: they are accessible seats or scattered single ones. Pick
			// them from the map.
			req = f.chooseFromMap(a, req, want)
		}
		h, err := f.hold(ctx, req)
		if named && len(req.Items) > 0 && shop.Is(err, "seat-taken") && f.rng.IntN(2) == 0 {
			f.think(ctx)
			req.OnConflict = "nearest" // the fallback that the page offers
			h, err = f.hold(ctx, req)
		}
		if err == nil {
			return h, nil
		}
		named = false
		var p *shop.Problem
		rejected := errors.As(err, &p)
		switch {
		case shop.Is(err, "seat-taken", "would-orphan", "stale-version"):
			f.think(ctx) // another fan got the seats first; retry
		case shop.Is(err, "admission-required", "queued") && w.room != "":
			if err := f.requeue(ctx); err != nil {
				return shop.Hold{}, err
			}
		case shop.Is(err, "hold-expired"):
			// the hold expired before the response arrived; retry
		case rejected && p.Kind() == "not-together":
			want = max(1, min(want-1, max(p.LargestRun, 1)))
		case shop.Is(err, "all-held", "sold-out"):
			if a.Free > 0 { // try other seats, immediately if first on the waitlist
				useMap = !useMap
				another := want > 1 || useMap
				if want = max(1, want-1); another && p.Position <= 1 {
					continue
				}
			}
			pause := time.Duration(max(p.NextAskS, 1)) * time.Second
			if err := sleepUnlessOver(ctx, pause+rand.N(pause/5), w.over); err != nil { // like again.js
				return shop.Hold{}, err
			}
		default:
			return shop.Hold{}, err
		}
	}
	return shop.Hold{}, errNoSeats
}

// hold sends one hold request. After a seat conflict it reloads the seat states, like the page.
func (f *fan) hold(ctx context.Context, req shop.HoldRequest) (h shop.Hold, err error) {
	started := time.Now()
	err = f.tab.call(ctx, http.MethodPost, f.world.eventPath("/holds"), f.holdBody(req), &h)
	if now := time.Now(); err == nil {
		f.world.tally.recordHold(now, now.Sub(started), h)
	} else if shop.Is(err, "seat-taken") {
		_ = f.refreshSeats(ctx) // the page ignores an error
	}
	return h, err
}

// holdBody returns the request body that the page would send. All tickets have the event's first ticket type.
func (f *fan) holdBody(req shop.HoldRequest) map[string]any {
	body, kind := map[string]any{}, f.world.ticketType
	if f.behavior == abandons || f.behavior == overstays {
		body["ttl_s"] = shortHoldTTL
	}
	if best := req.Best; best != nil {
		body["best_available"] = map[string]any{"quantity": best.Quantity, "together": best.Together,
			"accessible": best.Accessible, "types": slices.Repeat([]string{kind}, best.Quantity)}
		return body
	}
	type item struct {
		shop.HoldItem
		Type string `json:"type"`
	}
	var items []item
	for _, i := range req.Items {
		items = append(items, item{i, kind})
	}
	body["items"], body["on_conflict"] = items, cmp.Or(req.OnConflict, "fail")
	return body
}

// chooseSeats builds a hold request for want tickets. If the named parameter is true, it selects specific seats among
// the popular ones that fans compete for; otherwise it requests an area or the best available seats.
func (f *fan) chooseSeats(a shop.Availability, want int, named bool) shop.HoldRequest {
	w := shop.HoldRequest{}
	if named {
		if seats := f.world.hotSeats(f.rng, want); len(seats) > 0 {
			for _, s := range seats {
				w.Items = append(w.Items, shop.HoldItem{Seat: s})
			}
			return w
		}
	}
	// Choose an area with a probability equal to its share of the free capacity.
	at := f.rng.IntN(max(1, a.Free))
	for area, free := range a.AreaFree {
		if at < free {
			w.Items = []shop.HoldItem{{Area: area, Quantity: min(want, free)}}
			return w
		}
		at -= free
	}
	w.Best = &shop.BestAvailable{Quantity: want, Together: "preferred"}
	if f.wheelchair {
		w.Best.Accessible = 1
	}
	if f.party > 1 && want < f.party {
		w.Best.Together = "any"
	}
	return w
}

// chooseFromMap returns a request for specific free seats. If no seat is free, it returns the old request.
func (f *fan) chooseFromMap(seen *stock, old shop.HoldRequest, want int) shop.HoldRequest {
	seats := f.world.pickSeats(seen.freeSeats, want, f.rng)
	if len(seats) == 0 {
		return old
	}
	var w shop.HoldRequest
	for _, s := range seats {
		w.Items = append(w.Items, shop.HoldItem{Seat: s})
	}
	return w
}

// recordHold records an acknowledged hold.
func (t *tally) recordHold(now time.Time, took time.Duration, h shop.Hold) {
	t.update(now, func(c *Counts, r *Row) {
		c.Holds++
		c.HeldSeats += len(h.Items)
		r.Holds++
		t.hold.add(took)
	})
}
