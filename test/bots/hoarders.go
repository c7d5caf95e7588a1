package bots

import (
	"context"
	"errors"
	"net/http"
	"time"

	"ticketrush/client/shop"
)

// hoarders is an inventory hoarding attack: bots hold all tickets, extend the holds, open orders and start payments
// that they never finish.
//
// The metric is the longest time, in seconds, that a bot keeps tickets beyond max_hold_ttl_s. It is computed from the
// orders' deadlines, so the run does not wait for them to expire.
var hoarders = adversary{
	name: "hoarders", about: "seconds beyond max_hold_ttl_s for which a hold and its payment keep tickets off sale",
	bound: atMost(300), capacity: hoarderCount * hoardedEach, options: "rate 100", needsBaseline: true,
	event: map[string]any{"hold_ttl_s": hoardTTL, "max_hold_ttl_s": hoardTTL},
	run: func(ctx context.Context, s *scenario) (float64, error) {
		ctx, cancel := context.WithTimeout(ctx, scenarioTimeout)
		defer cancel()
		all, err := s.admitVisitors(ctx, hoarderCount)
		if err != nil {
			return 0, err
		}
		var longest time.Duration
		for _, v := range all {
			beyond, err := s.hoard(ctx, v)
			if err != nil {
				return 0, err
			}
			longest = max(longest, beyond)
		}
		return longest.Seconds(), nil
	},
}

const (
	hoarderCount = 5
	hoardedEach  = 8
	hoardTTL     = 120 // seconds
)

// hoard reserves tickets for as long as possible, and returns the time by which that exceeds the hold's deadline.
func (s *scenario) hoard(ctx context.Context, v *shop.Client) (time.Duration, error) {
	var h struct {
		shop.Hold
		ExpiresAt time.Time `json:"expires_at"`
	}
	_, _, err := v.Do(ctx, shop.Call{Method: http.MethodPost, Path: shop.EventPath(s.room) + "/holds", Into: &h,
		Body: shop.HoldRequest{Items: []shop.HoldItem{{Area: area, Quantity: hoardedEach}}}})
	if err != nil {
		return 0, err
	}
	_ = v.Extend(ctx, h.Hold) // may be rejected, since the hold already has the maximum TTL
	o, err := v.Order(ctx, h.Hold, shop.Buyer{Name: "A hoarder"})
	if err != nil {
		return 0, err
	}
	if _, err := v.Pay(ctx, o, "sandbox", "/tickets"); err != nil {
		return 0, err
	}
	var paying struct {
		Until time.Time `json:"paying_until"`
	}
	_, _, err = v.Do(ctx, shop.Call{Method: http.MethodGet, Path: "/v1/orders/" + o.ID, Into: &paying,
		Header: map[string]string{"X-Order-Token": o.Token}})
	if err == nil && paying.Until.IsZero() {
		err = errNoDeadline
	}
	return paying.Until.Sub(h.ExpiresAt), err
}

var errNoDeadline = errors.New("an order in payment has no paying_until")
