package shop

import (
	"context"
	"errors"
	"time"
)

// ErrEnded is returned by Enter if the waiting room has closed.
var ErrEnded = errors.New("the room has ended")

// Cost is the time that a visitor spent on the bot filter's proof of work and delay. It is zero if the place counted
// immediately.
type Cost struct {
	Worked, Waited time.Duration
}

// Cost returns the time that the latest call of Enter has spent on the bot filter so far.
func (c *Client) Cost() Cost { return c.cost }

// Enter joins a waiting room, waits until the visitor may enter, and claims a pass, which it stores in the client's
// cookies. Between polls it calls the sleep function, and stops if that returns an error. If the function is nil, Enter
// uses Sleep with ctx.
func (c *Client) Enter(ctx context.Context, room string, sleep func(time.Duration) error) error {
	c.cost = Cost{}
	if sleep == nil {
		sleep = func(d time.Duration) error { return Sleep(ctx, d) }
	}
	joined := time.Now()
	at, err := c.Join(ctx, room)
	for err == nil {
		var inside bool
		if at.Settle != nil {
			if at, err = c.settle(ctx, room, at); err != nil {
				return err
			}
		}
		switch {
		case at.State == "ended":
			return ErrEnded
		case at.Called():
			if at, inside, err = c.Claim(ctx, room); err != nil || inside {
				return err
			}
		}
		if at.Settle != nil {
			c.cost.Waited = time.Since(joined)
		}
		switch err = sleep(at.Next()); {
		case err != nil || at.Called():
		case at.Settle != nil: // an unsettled place expires with the lobby, and Join then takes a new one
			at, err = c.Join(ctx, room)
		default:
			at, err = c.Place(ctx, room)
		}
	}
	return err
}

// settle solves the place's proof of work, if the room offers one and Options.Solves is set.
func (c *Client) settle(ctx context.Context, room string, at Standing) (Standing, error) {
	if !c.options.Solves || at.Settle.Work == nil {
		return at, nil
	}
	begin := time.Now()
	solution, err := Solve(at.Settle.Work)
	c.cost.Worked += time.Since(begin)
	if err != nil {
		return at, err
	}
	return c.Prove(ctx, room, solution)
}
