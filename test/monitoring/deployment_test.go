//go:build deploy

package monitoring

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"ticketrush/charts"
	"ticketrush/client/shop"
	"ticketrush/internal/pgtest"
	"ticketrush/internal/testkit"
	"ticketrush/stockd/demo"
	"ticketrush/test/freeport"
)

// Each edge has one port. It serves the demo at 127.0.0.1, and the rest at these addresses.
const (
	metricsHost = "127.0.0.2"
	roomHost    = "127.0.0.3"
)

// extraSites are a room for visitors with exactly known behaviour, and the shipped metrics listener.
const extraSites = `
http://:PORT {
	bind ` + roomHost + `
	waiting_room /buy/* ROOM {
		pass 20s
		grace 1s
		filter off
	}
	respond "inside"
}
import metrics.caddyfile ` + metricsHost + ` PORT 127.0.0.1
`

// deployment is a cluster with two edges, a lone edge, and a Prometheus that scrapes all of them.
type deployment struct {
	prometheus
	demo     *demo.Demo
	postgres *pgtest.Server
	snapshot pgtest.Snapshot // of the ledger before any sale
	nodes    []string        // API addresses
	ports    []string        // of the cluster's edges
	lonePort string
}

func startDeployment(t *testing.T) *deployment {
	t.Helper()
	d, ctx, dir := &deployment{}, t.Context(), t.TempDir()
	listener := readFile(t, "deploy/monitoring/metrics.caddyfile")
	caddyfile := readFile(t, "Caddyfile") +
		strings.NewReplacer("PORT", "{$HTTP_PORT}", "ROOM", "shared").Replace(extraSites)
	must(t, os.WriteFile(filepath.Join(dir, "Caddyfile"), []byte(caddyfile), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "metrics.caddyfile"), []byte(listener), 0o600))

	var err error
	d.postgres, err = pgtest.Start(ctx)
	must(t, err)
	t.Cleanup(func() { must(t, d.postgres.Close()) })
	d.demo, err = demo.Start(ctx, demo.Options{
		Executable: program(t, "stockd"), Caddy: program(t, "caddy"), Caddyfile: filepath.Join(dir, "Caddyfile"),
		Ledger: d.postgres.DSN("postgres"), Setup: putOnSale, Mail: true, Rate: 20,
		// Other demos must not take the ports of a stopped node.
		Ports: demo.Ports{HTTP: 19080, HTTPS: 19443, API: []int{19101, 19102, 19103}, Gossip: []int{19201, 19202, 19203},
			Internal: []int{19301, 19302, 19303}},
		NodeSettings: func(int) map[string]string {
			return map[string]string{"feed": "true", "balance_after": `"1s"`, "move_cooldown": `"1s"`, "hot_stay": `"1s"`}
		},
	})
	must(t, err)
	t.Cleanup(func() { _ = d.demo.Stop() }) // nodes without a ledger may exit with an error
	second, err := d.demo.AddEdge(ctx)
	must(t, err)
	d.snapshot, err = d.postgres.Snapshot(ctx)
	must(t, err)

	d.ports, d.lonePort = []string{portOf(d.demo.URL()), portOf(second)}, portOf(freeport.Addr())
	lone := "{\n\tadmin off\n}" + strings.NewReplacer("PORT", d.lonePort, "ROOM", "lone").Replace(extraSites)
	startProcess(t, map[string]string{"Caddyfile": lone, "metrics.caddyfile": listener}, "caddy", "run")
	for _, api := range d.demo.Ready().API {
		d.nodes = append(d.nodes, strings.TrimPrefix(api, "http://"))
	}
	d.prometheus = startPrometheus(t, d.nodes,
		[]string{metricsAddr(d.ports[0]), metricsAddr(d.ports[1]), metricsAddr(d.lonePort)})
	d.awaitHealthy(t)
	return d
}

func portOf(addr string) string { return addr[strings.LastIndex(addr, ":")+1:] }

func metricsAddr(port string) string { return net.JoinHostPort(metricsHost, port) }

// awaitHealthy waits until all nodes reach the ledger, and all edges the owners of their rooms.
func (d *deployment) awaitHealthy(t *testing.T) {
	t.Helper()
	d.awaitValue(t, "sum(stockd_ledger_reachable)", 3)
	d.awaitValue(t, "sum(ticketrush_room_owner_reachable)", 5)
}

func putOnSale(ctx context.Context, target demo.SetupTarget) error {
	api := shop.New(shop.Options{URL: target.API, Key: target.APIKey})
	chart, err := api.ImportChart(ctx, charts.Arena, nil)
	if err != nil {
		return err
	}
	var prices []shop.Price
	for _, category := range []string{"A", "B", "C", "D"} {
		prices = append(prices, shop.Price{Category: category, Type: "adult", Face: 5000})
	}
	_, err = api.CreateEvent(ctx, map[string]any{
		"slug": target.Event, "name": "Arena", "chart": chart.ID, "room": target.Room, "starts_at": "2099-01-01T19:00:00Z",
		"currency": "EUR", "types": []string{"adult"}, "prices": prices, "open": true,
	})
	return err
}

// status sends a GET request from a local address, and returns the status, or 0 if the request failed.
func status(t *testing.T, from, url string) int {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	must(t, err)
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	client := http.Client{Timeout: testkit.Timeout,
		Transport: &http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	return response.StatusCode
}

// visit sends five visitors to a room, in turn through the edges with the given ports. One enters and leaves, two enter
// and let their passes expire, and two abandon their places.
func visit(t *testing.T, room string, ports ...string) {
	t.Helper()
	for i := range 5 {
		visitor := shop.New(shop.Options{URL: fmt.Sprintf("http://%s:%s", roomHost, ports[i%len(ports)])})
		_, err := visitor.Join(t.Context(), room)
		must(t, err)
		if i >= 3 {
			continue
		}
		await(t, "the visitor is admitted", func() (any, bool) {
			_, inside, err := visitor.Claim(t.Context(), room)
			return err, inside
		})
		if i == 0 {
			must(t, visitor.Leave(t.Context(), room))
		}
	}
}
