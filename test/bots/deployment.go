package bots

import (
	"context"
	_ "embed" // the Caddyfile
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"ticketrush/client/shop"
	"ticketrush/stockd/demo"
)

//go:embed Caddyfile
var caddyfile string

// roomsMark is the line of the Caddyfile that the rooms replace.
const roomsMark = "\t# rooms\n"

// filterOptions are the settings of a variant. Loopback addresses count as networks here.
var filterOptions = map[variant]string{
	filtered: filterOn, calm: filterOn,
	open: `filter off
		stay never`,
}

const filterOn = `filter on
		places 32 {
			private
			work 100
		}`

// lobbyLife returns how long lobbies last: by then the deployment must be up, and the first visitors must have joined.
func (b *bench) lobbyLife() time.Duration { return time.Duration(b.size(200, 80)) * time.Second }

// writeCaddyfile writes the edges' configuration with the rooms of the adversaries.
func writeCaddyfile(dir string, list []adversary, lobbyLife time.Duration) (string, error) {
	var rooms strings.Builder
	for _, a := range list {
		for _, v := range a.variants() {
			name := a.name + suffixes[v]
			fmt.Fprintf(&rooms, "\twaiting_room %s {\n\t\tprotect /%s/*\n\t\tgrace 100ms\n\t\t%s\n\t}\n",
				name, name, strings.Join([]string{filterOptions[v], a.options, a.more[v]}, "\n\t\t"))
		}
	}
	text := strings.NewReplacer(
		"{folder}", dir, "{opens}", time.Now().Add(lobbyLife).UTC().Format(time.RFC3339),
		"{in an hour}", time.Now().Add(time.Hour).UTC().Format(time.RFC3339),
	).Replace(rooms.String())
	path := filepath.Join(dir, "Caddyfile")
	text = strings.Replace(caddyfile, roomsMark, text, 1)
	return path, errors.Join(writeAccountKeys(dir), os.WriteFile(path, []byte(text), 0o600))
}

// open starts the deployment.
func (b *bench) open(ctx context.Context, list []adversary) error {
	path, err := writeCaddyfile(b.folder, list, b.lobbyLife())
	if err != nil {
		return err
	}
	o := demo.Options{
		Executable: b.options.Stockd, Caddy: b.options.Caddy, Caddyfile: path, Out: b.options.Out,
		Room: list[0].name, NodeExecutable: func(int) string {
			if b.former.Load() {
				return b.formerStockd()
			}
			return b.options.Stockd
		},
		NodeSettings: func(int) map[string]string {
			return map[string]string{
				"account_keys_file": strconv.Quote(filepath.Join(b.folder, accountKeys)),
				"payment_deadline":  "", // the default, which is longer than the demo's
			}
		},
		Ports: demo.Ports{
			HTTP: 19080, HTTPS: 19443, Admin: 19501, Site: 19401, API: []int{19101, 19102, 19103},
			Gossip: []int{19201, 19202, 19203}, Internal: []int{19301, 19302, 19303},
		},
	}
	if i := slices.IndexFunc(list, func(a adversary) bool { return a.sells() }); i >= 0 {
		o.Event = list[i].name
		o.Setup = func(ctx context.Context, p demo.Place) error { return putOnSale(ctx, p, list) }
	}
	if b.demo, err = demo.Start(ctx, o); err != nil {
		return err
	}
	second, err := b.demo.AddEdge(ctx)
	b.edges = []string{b.demo.URL(), second}
	return err
}

// putOnSale creates the adversaries' events through the API. Each is behind its room.
func putOnSale(ctx context.Context, p demo.Place, list []adversary) error {
	ops := shop.New(shop.Options{URL: p.API})
	post := func(path string, body, into any) error {
		_, _, err := ops.Do(ctx, shop.Call{
			Method: http.MethodPost, Path: path, Header: map[string]string{"Authorization": "Bearer " + p.APIKey},
			Body: body, Into: into,
		})
		return err
	}
	for _, a := range list {
		if !a.sells() {
			continue
		}
		var chart struct{ ID string }
		err := post("/v1/charts", a.chart(), &chart)
		for _, v := range a.variants() {
			event := map[string]any{
				"slug": a.name + suffixes[v], "name": a.name, "chart": chart.ID, "room": a.name + suffixes[v],
				"starts_at": time.Now().UTC().AddDate(0, 1, 0), "currency": "EUR", "open": true,
				"prices": []any{map[string]any{"category": "A", "type": "adult", "face": 5000}},
			}
			maps.Copy(event, a.event)
			if limits, ok := a.limits[v]; ok {
				event["limits"] = limits
			}
			err = errors.Join(err, post("/v1/events", event, nil))
		}
		if err != nil {
			return fmt.Errorf("put the event of %s on sale: %w", a.name, err)
		}
	}
	return nil
}

// chart returns the chart of the adversary's events: a standing area, or a section with its rows.
func (a *adversary) chart() map[string]any {
	chart := map[string]any{
		"format": "ticketrush-chart/1", "name": a.name, "width": 100, "height": 100,
		"focal": map[string]int{"x": 50, "y": 0}, "categories": []any{map[string]string{"name": "A", "color": "#336699"}},
	}
	if len(a.rows) == 0 {
		chart["areas"] = []any{map[string]any{
			"id": area, "name": area, "category": "A", "capacity": a.places,
			"polygon": [][2]int{{0, 50}, {100, 50}, {100, 100}, {0, 100}},
		}}
		return chart
	}
	var rows []any
	for row, length := range a.rows {
		var seats []any
		for seat := range length {
			seats = append(seats, map[string]any{"name": strconv.Itoa(seat + 1), "x": 50 + 2*seat, "y": 10 + 4*row})
		}
		rows = append(rows, map[string]any{"name": strconv.Itoa(row + 1), "seats": seats})
	}
	chart["sections"] = []any{map[string]any{"id": section, "name": section, "category": "A", "rows": rows}}
	return chart
}
