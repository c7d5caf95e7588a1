package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"time"

	"ticketrush/client/shop"
	"ticketrush/stockd/demo"
)

// cluster is a ticketrush deployment with its own Postgres, started by package demo.
type cluster struct {
	*demo.Demo
	label      string
	api        []string
	ops        *shop.Client
	charts     map[*workload]string // chart IDs
	generation int                  // numbers the seated event; each refill creates a new one
}

func startCluster(ctx context.Context, o Options, program, label string, nodes, port int,
	changes ...func(*demo.Options)) (*cluster, error) {
	c := &cluster{label: label, charts: map[*workload]string{}}
	ports := demo.Ports{Site: port}
	for i := range nodes {
		ports.API = append(ports.API, port+10+i)
		ports.Gossip = append(ports.Gossip, port+20+i)
		ports.Internal = append(ports.Internal, port+30+i)
	}
	options := demo.Options{
		Executable: program, NoEdge: true, Nodes: nodes, Ports: ports, Out: o.Out, Event: area.event,
		Migrate: func(ctx context.Context, dsn string) error { // each version is measured with its own SQL
			migrate := exec.CommandContext(ctx, program, "migrate")
			migrate.Env = append(os.Environ(), "STOCKD_POSTGRES="+dsn)
			if out, err := migrate.CombinedOutput(); err != nil {
				return fmt.Errorf("%s migrate: %w: %s", program, err, out)
			}
			return nil
		},
		Setup: func(ctx context.Context, p demo.SetupTarget) error {
			c.ops = shop.New(shop.Options{URL: p.API, Key: p.APIKey})
			return errors.Join(c.putOnSale(ctx, area), c.putOnSale(ctx, limited))
		},
	}
	for _, change := range changes {
		change(&options)
	}
	var err error
	if c.Demo, err = demo.Start(ctx, options); err != nil {
		return nil, err
	}
	c.api = c.Demo.Ready().API
	return c, nil
}

// putOnSale creates and opens a workload's event, without a waiting room.
func (c *cluster) putOnSale(ctx context.Context, k *workload) error {
	if c.charts[k] == "" {
		chart, err := c.ops.ImportChart(ctx, k.chartCSV(), url.Values{"format": {"csv"}, "name": {k.event}})
		if err != nil {
			return fmt.Errorf("import the chart of %s: %w", k.event, err)
		}
		c.charts[k] = chart.ID
	}
	event := map[string]any{
		"slug": c.slug(k), "name": k.event, "chart": c.charts[k], "starts_at": time.Now().UTC().AddDate(0, 1, 0),
		"currency": "EUR", "open": true,
		"prices": []any{map[string]any{"category": "A", "type": "adult", "face": 5000}},
	}
	if k == limited {
		event["limits"] = map[string]int{"document": 4}
	}
	_, err := c.ops.CreateEvent(ctx, event)
	return err
}

func (c *cluster) refill(ctx context.Context) error {
	c.generation++
	return c.putOnSale(ctx, best)
}

func (c *cluster) slug(k *workload) string {
	if k == best {
		return fmt.Sprint(k.event, "-", c.generation)
	}
	return k.event
}

func (c *cluster) name() string { return c.label }

func (c *cluster) url(k *workload, n int) string {
	return c.api[n%len(c.api)] + "/v1/events/" + c.slug(k) + "/holds"
}

func (c *cluster) storefront() storefront {
	return storefront{urls: c.api, event: c.slug(best), key: c.Demo.Ready().APIKey}
}

// commands matches the metric that counts segment commands by result.
var commands = regexp.MustCompile(`(?m)^stockd_command_seconds_count\{result="(\w+)"\} (\S+)$`)

// commandCounts returns the numbers of applied and rejected segment commands, summed over all nodes.
func (c *cluster) commandCounts(ctx context.Context) (applied, refused float64, err error) {
	sums := map[string]float64{}
	for _, api := range c.api {
		text, err := fetch(ctx, api+"/metrics")
		if err != nil {
			return 0, 0, err
		}
		for _, found := range commands.FindAllStringSubmatch(string(text), -1) {
			n, _ := strconv.ParseFloat(found[2], 64) // metric values are always numbers
			sums[found[1]] += n
		}
	}
	return sums["ok"], sums["refused"], nil
}

func fetch(ctx context.Context, address string) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	return io.ReadAll(resp.Body)
}

func (c *cluster) pids() []int { return c.Processes() }
