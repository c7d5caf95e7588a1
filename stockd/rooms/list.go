package rooms

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"sync"
	"time"

	"ticketrush/client"
)

// listTimeout is the timeout for fetching another node's rooms.
const listTimeout = 500 * time.Millisecond

// serveList lists all rooms, or only this node's if the query has here=1.
func (r *Rooms) serveList(w http.ResponseWriter, req *http.Request) {
	switch {
	case req.Method != http.MethodGet:
		writeProblem(w, client.ErrRoomRequest)
	case req.URL.Query().Get("here") != "":
		writeJSON(w, http.StatusOK, r.listLocal())
	default:
		all, err := r.List(req.Context())
		if err != nil {
			r.log.Debug("the rooms could not be listed", "error", err)
			writeRetry(w)
			return
		}
		writeJSON(w, http.StatusOK, all)
	}
}

func (r *Rooms) listLocal() []client.RoomState {
	all := []client.RoomState{}
	for _, t := range r.localRunners() {
		all = append(all, t.state())
	}
	return sortByName(all)
}

func sortByName(all []client.RoomState) []client.RoomState {
	slices.SortFunc(all, func(a, b client.RoomState) int { return cmp.Compare(a.Room, b.Room) })
	return all
}

// List returns the state of all rooms as reported by their owners, sorted by name. A room whose owner does not respond
// has only the data from the ledger.
func (r *Rooms) List(ctx context.Context) ([]client.RoomState, error) {
	rows, err := r.directory.Rooms(ctx)
	if err != nil {
		return nil, err
	}
	others := r.node.Others()
	responses := make([][]client.RoomState, len(others)+1)
	responses[len(others)] = r.listLocal()
	var calls sync.WaitGroup
	for i, other := range others {
		calls.Go(func() {
			if err := r.node.Ask(ctx, other, client.RoomsPath+"?here=1", &responses[i], listTimeout); err != nil {
				r.log.Debug("cannot list a peer's rooms", "node", other.NodeID, "error", err)
			}
		})
	}
	calls.Wait()
	known := map[string]client.RoomState{}
	for _, state := range slices.Concat(responses...) {
		if state.Epoch >= known[state.Room].Epoch { // if two nodes report the room, the later epoch wins
			known[state.Room] = state
		}
	}
	all := make([]client.RoomState, 0, len(rows))
	for _, row := range rows {
		state, ok := known[row.Name]
		if !ok {
			state = client.RoomState{Room: row.Name, Number: row.Number, Partition: row.Part, Edition: uint16(row.Edition),
				NotReady: "its owner does not answer"}
			_ = json.Unmarshal(row.Settings, &state.Settings) // the room's owner reports malformed settings
		}
		all = append(all, state)
	}
	return sortByName(all), nil
}
