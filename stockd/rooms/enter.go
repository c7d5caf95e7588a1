package rooms

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"ticketrush/client"
	"ticketrush/ledger"
	"ticketrush/pass"
	"ticketrush/room"
)

// serveEnter creates a room. If the room exists, the response lists the settings that differ from the request.
func (r *Rooms) serveEnter(w http.ResponseWriter, a *roomRequest) {
	var in client.RoomEnter
	if err := a.decode(&in); err != nil {
		writeProblem(w, err)
		return
	}
	if err := in.Settings.WithDefaults().Validate(); err != nil {
		writeProblem(w, fmt.Errorf("%w: %w", client.ErrRoomSettings, err))
		return
	}
	text, err := json.Marshal(in.Settings)
	if err != nil {
		writeProblem(w, fmt.Errorf("%w: %w", client.ErrRoomSettings, err))
		return
	}
	row, created, err := r.directory.RoomEnter(a.Context(),
		ledger.Room{Name: a.name, Number: pass.RoomNumber(a.name), Part: int32(a.part), Settings: text})
	switch {
	case errors.Is(err, ledger.ErrExists):
		writeProblem(w, fmt.Errorf("%w: the name %q has the same number as another room; choose another name",
			client.ErrRoomSettings, a.name))
		return
	case err != nil:
		r.log.Warn("a room could not be created", "room", a.name, "error", err)
		writeRetry(w)
		return
	}
	out := client.RoomEntered{Number: row.Number, Created: created}
	if err := json.Unmarshal(row.Settings, &out.Settings); err != nil {
		writeProblem(w, fmt.Errorf("%w: the settings in the ledger are malformed: %w", client.ErrRoomSettings, err))
		return
	}
	if out.Differences = diffSettings(in.Settings, out.Settings); created {
		r.log.Info("a room was created", "room", a.name, "partition", a.part)
	}
	if err := r.startRoom(row); err != nil {
		r.log.Warn("a room could not be started", "room", a.name, "error", err)
	}
	writeJSON(w, http.StatusOK, out)
}

// diffSettings returns the settings whose values differ after defaults are applied.
func diffSettings(requested, inForce room.Settings) (all []client.RoomDifference) {
	a, b := settingsByName(requested.WithDefaults()), settingsByName(inForce.WithDefaults())
	names := maps.Clone(a)
	maps.Copy(names, b)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if string(a[name]) != string(b[name]) {
			all = append(all, client.RoomDifference{Setting: name, Asked: string(a[name]), InForce: string(b[name])})
		}
	}
	return all
}

// settingsByName returns the JSON value of each setting that is not omitted, with times in UTC.
func settingsByName(set room.Settings) (all map[string]json.RawMessage) {
	set.OpensAt, set.EndsAt = set.OpensAt.UTC(), set.EndsAt.UTC()
	text, err := json.Marshal(set)
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	if err != nil {
		return nil // unreachable: the settings were decoded from JSON
	}
	return all
}
