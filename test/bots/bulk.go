package bots

import (
	"context"
	"errors"
	"time"

	"ticketrush/client/shop"
)

// bulkBuyer buys as many tickets as it can with one pass, at an event that sets no limits of its own.
//
// The metric is the number of tickets bought.
var bulkBuyer = adversary{
	name: "bulk", about: "tickets that one pass buys at an event without a limit of its own",
	bound: atMost(8), capacity: 60, limits: map[variant]any{unfiltered: map[string]int{"tid": 0}},
	run: func(ctx context.Context, s *scenario) (float64, error) {
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		v := s.visitor(s.network(), 0)
		if err := s.enter(ctx, v); err != nil {
			return 0, err
		}
		bought := 0
		for want := 4; want > 0; {
			n, err := s.buy(ctx, v, want)
			bought += n
			var p *shop.Problem
			switch {
			case errors.As(err, &p) && p.Status == 409:
				want /= 2 // over a limit, or too few tickets remain
			case err != nil:
				return 0, err
			}
		}
		return float64(bought), nil
	},
}

// buy holds n units, pays for them, and returns the number of tickets issued.
func (s *scenario) buy(ctx context.Context, v *shop.Client, n int) (int, error) {
	h, err := v.Hold(ctx, s.room, shop.HoldRequest{Items: []shop.HoldItem{{Area: area, Quantity: n}}})
	if err != nil {
		return 0, err
	}
	o, err := v.Order(ctx, h, shop.Buyer{Name: "A buyer"})
	if err != nil {
		return 0, err
	}
	p, err := v.Pay(ctx, o, "sandbox", "/tickets")
	if err == nil {
		_, err = v.Press(ctx, p, "success")
	}
	for err == nil {
		var tickets []shop.Ticket
		var ready bool
		if tickets, ready, err = v.Tickets(ctx, o.ID, o.Token); ready {
			return len(tickets), nil
		}
		err = errors.Join(err, shop.Sleep(ctx, 50*time.Millisecond))
	}
	return 0, err
}
