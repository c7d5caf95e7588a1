package chaos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"ticketrush/client/shop"
)

// organiser simulates an event organiser who resizes the standing area and moves stock between three allocations (named
// shares of the inventory) during the sale: "public", "back", which is closed to buyers, and "open", which is not. At
// the end, the sizes of "back" and "open" must match the acknowledged moves.
type organiser struct {
	crowd    *crowd
	endpoint *endpoint
	rng      *rand.Rand
	netMoved map[string]int // net quantity moved into each allocation
}

// moveEvery is the pause between two moves.
const moveEvery = 150 * time.Millisecond

// organise creates the allocations and starts the organiser, which stops with the crowd.
func (d *deployment) organise(ctx context.Context) error {
	ops := d.ops()
	o := &organiser{crowd: d.crowd, rng: rand.New(rand.NewPCG(1, 8)), netMoved: map[string]int{},
		endpoint: &endpoint{name: ops.name, options: ops.options, gaps: ops.gaps, tally: ops.tally, pace: ops.pace,
			outage: ops.outage}}
	o.endpoint.options.Key = d.demo.Ready().APIKey
	for name, access := range map[string]string{"back": "nobody", "open": "everybody"} {
		if _, err := shop.New(o.endpoint.options).SetAllocation(ctx, eventSlug, name, access, "chaos", false); err != nil {
			return err
		}
	}
	d.organiser = o
	d.crowd.running.Go(func() {
		for ctx.Err() == nil {
			select {
			case <-d.crowd.stop:
				return
			default:
				o.round(ctx)
			}
		}
	})
	return nil
}

// round moves three random rows, or some area units, through all allocations, and then resizes the area.
func (o *organiser) round(ctx context.Context) {
	request := shop.MoveRequest{Area: new(standing), Quantity: new(1 + o.rng.IntN(standingMax/10))}
	if o.rng.IntN(3) > 0 {
		request = shop.MoveRequest{}
		for range 3 {
			request.Rows = append(request.Rows, fmt.Sprintf("S%d-2", 1+o.rng.IntN(sections)))
		}
	}
	from := "public"
	for _, to := range []string{"back", "open", "public"} {
		request.From, request.To = &from, to
		n := o.move(ctx, func(c *shop.Client) (shop.Move, error) { return c.Move(ctx, eventSlug, request, false) })
		o.netMoved[from], o.netMoved[to] = o.netMoved[from]-n, o.netMoved[to]+n
		from, request.Quantity = to, nil
	}
	capacity := standingMax - 1000 + o.rng.IntN(2000)
	o.move(ctx, func(c *shop.Client) (shop.Move, error) {
		return c.SetCapacity(ctx, eventSlug, standing, capacity, "chaos", false)
	})
}

// move starts a move, waits for it to finish, and returns the quantity moved.
func (o *organiser) move(ctx context.Context, call func(*shop.Client) (shop.Move, error)) int {
	var m shop.Move
	err := o.endpoint.call(ctx, 0, func(c *shop.Client) (err error) {
		m, err = call(c)
		return err
	})
	for shop.Sleep(ctx, moveEvery) == nil && err == nil && m.State != "done" {
		err = o.endpoint.call(ctx, 0, func(c *shop.Client) error {
			all, err := c.Moves(ctx, eventSlug)
			if i := slices.IndexFunc(all, func(x shop.Move) bool { return x.ID == m.ID }); i >= 0 {
				m = all[i]
			}
			return err
		})
	}
	if err == nil {
		o.crowd.tally.note(movesMade)
	} else if !shop.Is(err, "not-enough") {
		o.crowd.tally.failed("allocation move: %v", err)
	}
	return m.Moved
}

const movesMade = "moves of stock"

// verify checks that the size of each allocation that the organiser created equals the net quantity of the acknowledged
// moves into it. The standing area's capacity is left to the ledger's reconciliation.
func (o *organiser) verify(ctx context.Context, r *Report) {
	all, err := shop.New(o.endpoint.options).Allocations(ctx, eventSlug, false)
	if err != nil || o.crowd.tally.count(movesMade) == 0 {
		r.Wrong = append(r.Wrong, fmt.Sprintf("no move succeeded, or the allocations cannot be read: %v", err))
		return
	}
	for _, a := range all[1:] {
		if a.Capacity != o.netMoved[a.Name] || a.Access == "nobody" && a.Capacity > 0 {
			r.Wrong = append(r.Wrong, fmt.Sprintf("allocation %+v: its moves add up to %d", a, o.netMoved[a.Name]))
		}
	}
}
