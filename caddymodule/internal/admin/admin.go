// Package admin implements the waiting room's routes in Caddy's admin API. caddymodule.Admin documents them.
package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"ticketrush/caddymodule/internal/respond"
	"ticketrush/caddymodule/line"
	"ticketrush/room"
)

// BasePath is the path of the list of rooms.
const BasePath = "/waiting_room/rooms"

// maxBodyBytes limits the size of a request body.
const maxBodyBytes = 16 << 10

// FilterFunc serves the report on a room's bot filter, which depends on the site's configuration.
type FilterFunc func(http.ResponseWriter, *http.Request, *line.Room) error

// Routes returns the routes of the API.
func Routes(serveFilter FilterFunc, configOf ConfigFunc) []caddy.AdminRoute {
	return []caddy.AdminRoute{
		{Pattern: livePath, Handler: caddy.AdminHandlerFunc(configOf.serveLive)},
		{Pattern: BasePath, Handler: caddy.AdminHandlerFunc(listRooms)},
		{Pattern: BasePath + "/", Handler: caddy.AdminHandlerFunc(func(w http.ResponseWriter, r *http.Request) error {
			return serveRoom(w, r, serveFilter)
		})},
	}
}

func listRooms(w http.ResponseWriter, r *http.Request) error {
	if r.Method != http.MethodGet {
		return Errorf(http.StatusMethodNotAllowed, "use GET")
	}
	respond.JSON(w, http.StatusOK, map[string]any{"rooms": describeAll(r.Context(), Describe)})
	return nil
}

// describeAll calls describe concurrently for all rooms, and returns the results sorted by the rooms' names.
func describeAll[T any](ctx context.Context, describe func(context.Context, *line.Room) T) []T {
	var all []*line.Room
	line.Rooms.Range(func(_, value any) bool { // blocks reloads, so only collect here
		all = append(all, value.(*line.Room))
		return true
	})
	slices.SortFunc(all, func(a, b *line.Room) int { return strings.Compare(a.Name, b.Name) })
	rooms := make([]T, len(all))
	var wg sync.WaitGroup
	for i, k := range all {
		wg.Go(func() { rooms[i] = describe(ctx, k) })
	}
	wg.Wait()
	return rooms
}

func serveRoom(w http.ResponseWriter, r *http.Request, serveFilter FilterFunc) error {
	name, action, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, BasePath+"/"), "/")
	var k *line.Room
	line.Rooms.Range(func(key, value any) bool {
		if key == name {
			k = value.(*line.Room)
		}
		return k == nil
	})
	if k == nil {
		return Errorf(http.StatusNotFound, "room %q is not configured at this edge", name)
	}
	if action == "" && r.Method == http.MethodGet {
		respond.JSON(w, http.StatusOK, Describe(r.Context(), k))
		return nil
	}
	if action == "filter" && r.Method == http.MethodGet {
		return serveFilter(w, r, k)
	}
	if r.Method != http.MethodPost {
		return Errorf(http.StatusMethodNotAllowed, "use POST")
	}
	var c roomChange
	if r.ContentLength != 0 {
		dec := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBodyBytes))
		dec.DisallowUnknownFields()
		if err := dec.Decode(&c); err != nil {
			return Errorf(http.StatusBadRequest, "invalid request body: %s", explainJSONError(err))
		}
		if _, err := dec.Token(); !errors.Is(err, io.EOF) {
			return Errorf(http.StatusBadRequest, "invalid request body: unexpected data after the JSON object")
		}
	}
	if c.Action = action; c.Reason == "" {
		c.Reason = "admin API"
	}
	if action == "codes" {
		return issueCodes(w, r, k, c)
	}
	if c.Code != "" {
		if err := resolveCode(k, &c); err != nil {
			return err
		}
	}
	apply := applyChange
	if action == "passthrough" || action == "enforce" {
		apply = changeMode
	}
	if err := apply(r.Context(), k, c.Change); err != nil {
		return err
	}
	respond.JSON(w, http.StatusOK, Describe(r.Context(), k))
	return nil
}

// Room is the admin API's representation of a room.
type Room struct {
	Room  string `json:"room"`
	Edge  string `json:"edge"`  // this edge's name
	Owner string `json:"owner"` // "edge" (this edge) or "stockd"
	Ready bool   `json:"ready"`
	Error string `json:"error,omitempty"`
	// DrawWaits is the reason for which the draw is delayed. It is set only if this edge owns the room.
	DrawWaits string            `json:"draw_waits,omitempty"`
	State     room.Phase        `json:"state,omitempty"`
	Through   bool              `json:"passthrough"` // set by an operator: every visitor is admitted
	Edition   uint16            `json:"edition,omitempty"`
	Rate      float64           `json:"rate"`
	ShowRate  float64           `json:"show_rate"`
	Inside    int               `json:"inside"`
	MaxActive int               `json:"max_active"`
	Waiting   uint64            `json:"waiting"`
	Joined    uint64            `json:"joined"`
	Granted   uint64            `json:"granted"`
	Lobby     uint64            `json:"lobby"`
	Frontier  map[string]string `json:"frontier,omitempty"`
	// LocalPassthrough means that only this edge admits every visitor, because the owner was unreachable.
	LocalPassthrough bool `json:"local_passthrough,omitempty"`
}

// describeTimeout limits the wait for the owner's current state. After it, the cached state is returned.
const describeTimeout = time.Second

// Describe returns the current state of a room.
func Describe(ctx context.Context, k *line.Room) Room {
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	s := k.Status(ctx)
	d := s.Document
	out := Room{Room: k.Name, Edge: k.EdgeName, Owner: "stockd", Ready: s.Err == nil && d != nil}
	out.LocalPassthrough = k.LocalPassthrough()
	out.Through = out.LocalPassthrough
	if s.Here {
		out.Owner = "edge"
	}
	if s.Err != nil {
		out.Error = s.Err.Error()
	}
	if d == nil {
		return out
	}
	out.State, out.Edition, out.Rate, out.ShowRate, out.Inside, out.MaxActive = d.Phase, d.Edition, d.Rate,
		d.ShowRate, d.Inside, d.MaxActive
	out.Through, out.DrawWaits = out.Through || d.Through, s.DrawWaits
	out.Waiting, out.Joined, out.Granted, out.Lobby = d.Waiting, d.Joined, d.Granted, d.Lobby
	out.Frontier = map[string]string{"main": fmt.Sprint(d.Frontier[room.GroupMain]),
		"slow": fmt.Sprint(d.Frontier[room.GroupSlow])}
	return out
}

// Errorf returns an error that Caddy's admin API reports with the given HTTP status.
func Errorf(status int, format string, args ...any) error {
	return caddy.APIError{HTTPStatus: status, Err: fmt.Errorf(format, args...)}
}

// explainJSONError describes a JSON decoding error without mentioning Go types.
func explainJSONError(err error) string {
	var wrong *json.UnmarshalTypeError
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return "the JSON is truncated"
	case !errors.As(err, &wrong):
		return strings.TrimPrefix(err.Error(), "json: ")
	case wrong.Field == "":
		return "want one JSON object, not a JSON " + wrong.Value
	}
	want := "a string"
	switch wrong.Type.Kind() {
	case reflect.Bool:
		want = "true or false"
	case reflect.Float32, reflect.Float64, reflect.Int, reflect.Int64:
		want = "a number"
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		want = fmt.Sprintf("a whole number from 0 to %d", uint64(1)<<wrong.Type.Bits()-1)
	}
	return fmt.Sprintf("%q must be %s, not a JSON %s",
		wrong.Field[strings.LastIndex(wrong.Field, ".")+1:], want, wrong.Value)
}

// CountsByLabel returns one room's values of a counter. The counter must have the label "room" and one other label,
// whose values are the keys of the result.
func CountsByLabel(counter *prometheus.CounterVec, room string) map[string]float64 {
	all := make(chan prometheus.Metric)
	go func() {
		counter.Collect(all)
		close(all)
	}()
	out := map[string]float64{}
	for metric := range all {
		var m dto.Metric
		if metric.Write(&m) != nil {
			continue
		}
		value, inRoom := "", false
		for _, label := range m.GetLabel() {
			if label.GetName() == "room" {
				inRoom = label.GetValue() == room
			} else {
				value = label.GetValue()
			}
		}
		if inRoom {
			out[value] = m.GetCounter().GetValue()
		}
	}
	return out
}
