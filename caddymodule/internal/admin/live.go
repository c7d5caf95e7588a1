package admin

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"ticketrush/caddymodule/internal/history"
	"ticketrush/caddymodule/internal/respond"
	"ticketrush/caddymodule/line"
)

// livePath is the path of the document that the live page polls.
const livePath = "/waiting_room/live"

// Config holds the options of a room's site that the live page shows.
type Config struct {
	Mode     string `json:"mode"` // enforce, shadow or passthrough
	AutoRate bool   `json:"auto_rate"`
}

// ConfigFunc returns the configuration of the named room.
type ConfigFunc func(name string) Config

type liveRoom struct {
	Room
	Config
	History []history.Point `json:"history"`
}

// serveLive serves the state and the history of all rooms.
func (configOf ConfigFunc) serveLive(w http.ResponseWriter, r *http.Request) error {
	if r.Method != http.MethodGet {
		return Errorf(http.StatusMethodNotAllowed, "use GET")
	}
	text := cmp.Or(r.URL.Query().Get("span"), "15m")
	span, err := time.ParseDuration(text)
	if err != nil || span < time.Minute || span > history.Retention {
		return Errorf(http.StatusBadRequest, "span %.40q: want a duration from 1m to %gh", text, history.Retention.Hours())
	}
	rooms := describeAll(r.Context(), func(ctx context.Context, k *line.Room) liveRoom {
		return liveRoom{Describe(ctx, k), configOf(k.Name), k.History(span)}
	})
	respond.JSON(w, http.StatusOK, map[string]any{"rooms": rooms})
	return nil
}
