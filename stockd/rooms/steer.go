package rooms

import (
	"context"
	"fmt"
	"time"

	"ticketrush/client"
	"ticketrush/room/host"
	"ticketrush/stockd/node"
)

// steerTimeout is the timeout for sending a change to another node.
const steerTimeout = 5 * time.Second

// Steer applies the action "pause", "resume", "passthrough" or "enforce" to a room, or sets its limits if action is
// "rate". A zero limit is left unchanged. The caller must validate the values. The change may have been applied despite
// an error, and is safe to retry.
func (r *Rooms) Steer(ctx context.Context, name, action, reason string, rate float64, maxActive int) error {
	c := host.Change{Action: action, Reason: reason, Rate: rate, MaxActive: maxActive}
	part, err := client.PartitionOfRoom(name), errNotReady
	if t, served := r.runnerOf(name, part); served && t != nil {
		if h := t.host.Load(); h != nil {
			err = h.Change(ctx, c)
		}
	} else if to, known := r.node.Owner(part); known && to.NodeID != r.node.ID() {
		err = r.node.AskAbout(ctx, to, client.RoomsPath+"/"+name+"/change", c, nil, steerTimeout)
	}
	if err != nil {
		return fmt.Errorf("change room %s: %w: %w", name, &node.ErrMoving{}, err)
	}
	return nil
}
