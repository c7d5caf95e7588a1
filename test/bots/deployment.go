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

// roomsMark is the placeholder line in the Caddyfile that the generated rooms replace.
const roomsMark = "\t# rooms\n"

// filterOptions holds each variant's Caddyfile options. With `private`, loopback addresses count as networks.
var filterOptions = map[variant]string{
	filtered: filterOn, control: filterOn,
	unfiltered: `filter off
		stay never`,
}

const filterOn = `filter on
		places 32 {
			private
			work 100
		}`

// lobbyDuration returns how long lobbies stay open. It must cover the deployment's start-up and the visitors' joins.
func (b *bench) lobbyDuration() time.Duration { return time.Duration(b.size(200, 80)) * time.Second }

// writeCaddyfile writes a Caddyfile with one room per adversary and variant, and returns its path.
func writeCaddyfile(dir string, list []adversary, lobbyDuration time.Duration) (string, error) {
	var rooms strings.Builder
	for _, a := range list {
		for _, v := range a.variants() {
			name := a.name + suffixes[v]
			fmt.Fprintf(&rooms, "\twaiting_room %s {\n\t\tprotect /%s/*\n\t\tgrace 100ms\n\t\t%s\n\t}\n",
				name, name, strings.Join([]string{filterOptions[v], a.options, a.variantOptions[v]}, "\n\t\t"))
		}
	}
	text := strings.NewReplacer(
		"{folder}", dir, "{opens}", time.Now().Add(lobbyDuration).UTC().Format(time.RFC3339),
		"{in an hour}", time.Now().Add(time.Hour).UTC().Format(time.RFC3339),
	).Replace(rooms.String())
	path := filepath.Join(dir, "Caddyfile")
	text = strings.Replace(caddyfile, roomsMark, text, 1)
	return path, errors.Join(writeAccountKeys(dir), os.WriteFile(path, []byte(text), 0o600))
}

// deploy starts the nodes and two edges, and puts the events on sale.
func (b *bench) deploy(ctx context.Context, list []adversary) error {
	path, err := writeCaddyfile(b.dir, list, b.lobbyDuration())
	if err != nil {
		return err
	}
	o := demo.Options{
		Executable: b.options.Stockd, Caddy: b.options.Caddy, Caddyfile: path, Out: b.options.Out,
		Room: list[0].name, NodeExecutable: func(int) string {
			if b.useBaseline.Load() {
				return b.baselineStockd()
			}
			return b.options.Stockd
		},
		NodeSettings: func(int) map[string]string {
			return map[string]string{
				"account_keys_file": strconv.Quote(filepath.Join(b.dir, accountKeys)),
			}
		},
		Ports: demo.Ports{
			HTTP: 19080, HTTPS: 19443, Admin: 19501, Site: 19401, API: []int{19101, 19102, 19103},
			Gossip: []int{19201, 19202, 19203}, Internal: []int{19301, 19302, 19303},
		},
	}
	if i := slices.IndexFunc(list, func(a adversary) bool { return a.sells() }); i >= 0 {
		o.Event = list[i].name
		o.Setup = func(ctx context.Context, p demo.SetupTarget) error { return putOnSale(ctx, p, list) }
	}
	if b.demo, err = demo.Start(ctx, o); err != nil {
		return err
	}
	second, err := b.demo.AddEdge(ctx)
	b.edges = []string{b.demo.URL(), second}
	return err
}

// putOnSale creates the adversaries' events through the API. Each is behind its room.
func putOnSale(ctx context.Context, p demo.SetupTarget, list []adversary) error {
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

// chart returns the seating chart of the adversary's events: one general admission area, or one seated section.
func (a *adversary) chart() map[string]any {
	chart := map[string]any{
		"format": "ticketrush-chart/1", "name": a.name, "width": 100, "height": 100,
		"focal": map[string]int{"x": 50, "y": 0}, "categories": []any{map[string]string{"name": "A", "color": "#336699"}},
	}
	if len(a.rows) == 0 {
		chart["areas"] = []any{map[string]any{
			"id": area, "name": area, "category": "A", "capacity": a.capacity,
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
