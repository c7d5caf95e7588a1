package rooms

import (
	"context"
	"fmt"

	"ticketrush/client"
	"ticketrush/stockd/node"
)

// State returns the current state of a room, from its owner.
func (r *Rooms) State(ctx context.Context, name string) (state client.RoomState, err error) {
	part, err := client.PartitionOfRoom(name), errNotReady
	if t, served := r.runnerOf(name, part); served && t != nil {
		return t.state(), nil
	} else if to, known := r.node.Owner(part); known && to.NodeID != r.node.ID() {
		err = r.node.Ask(ctx, to, client.RoomsPath+"/"+name, &state, listTimeout)
	}
	if err != nil {
		return state, fmt.Errorf("read room %s: %w: %w", name, &node.ErrMoving{}, err)
	}
	return state, nil
}
