package rooms

import (
	"context"
	"fmt"
	"time"

	"ticketrush/client"
	"ticketrush/room/host"
	"ticketrush/stockd/node"
)

// steerTimeout is the timeout for a change at another node.
const steerTimeout = 5 * time.Second

// Steer has a room's owner pause or resume the line, or set its limits (action "rate"; a zero leaves that limit). The
// caller checks the values. After an error the change may have been made, and repeating it does no harm.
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
