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

// cluster is ticketrush, with its own Postgres, as the demo starts it.
type cluster struct {
	*demo.Demo
	label  string
	api    []string
	ops    *shop.Client
	charts map[*contest]string // ids
	turn   int                 // of best seats: each has an event of its own
}

func startOurs(ctx context.Context, o Options, program, label string, nodes, port int) (*cluster, error) {
	c := &cluster{label: label, charts: map[*contest]string{}}
	wish := demo.Ports{Site: port}
	for i := range nodes {
		wish.API = append(wish.API, port+10+i)
		wish.Gossip = append(wish.Gossip, port+20+i)
		wish.Internal = append(wish.Internal, port+30+i)
	}
	var err error
	c.Demo, err = demo.Start(ctx, demo.Options{
		Executable: program, NoEdge: true, Nodes: nodes, Ports: wish, Out: o.Out, Event: area.event,
		Migrate: func(ctx context.Context, dsn string) error { // each version is measured with its own SQL
			migrate := exec.CommandContext(ctx, program, "migrate")
			migrate.Env = append(os.Environ(), "STOCKD_POSTGRES="+dsn)
			if out, err := migrate.CombinedOutput(); err != nil {
				return fmt.Errorf("%s migrate: %w: %s", program, err, out)
			}
			return nil
		},
		Setup: func(ctx context.Context, p demo.Place) error {
			c.ops = shop.New(shop.Options{URL: p.API, Key: p.APIKey})
			return errors.Join(c.putOnSale(ctx, area), c.putOnSale(ctx, limited))
		},
	})
	if err != nil {
		return nil, err
	}
	c.api = c.Demo.Ready().API
	return c, nil
}

// putOnSale opens the event of a contest, without a waiting room.
func (c *cluster) putOnSale(ctx context.Context, k *contest) error {
	if c.charts[k] == "" {
		chart, err := c.ops.ImportChart(ctx, k.hall(), url.Values{"format": {"csv"}, "name": {k.event}})
		if err != nil {
			return fmt.Errorf("import the hall of %s: %w", k.event, err)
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
	c.turn++
	return c.putOnSale(ctx, best)
}

func (c *cluster) slug(k *contest) string {
	if k == best {
		return fmt.Sprint(k.event, "-", c.turn)
	}
	return k.event
}

func (c *cluster) name() string { return c.label }

func (c *cluster) url(k *contest, n int) string {
	return c.api[n%len(c.api)] + "/v1/events/" + c.slug(k) + "/holds"
}

// commands finds in the metrics how many commands ended in which way.
var commands = regexp.MustCompile(`(?m)^stockd_command_seconds_count\{result="(\w+)"\} (\S+)$`)

// asked returns how many commands the nodes' segments have applied so far, and how many they have refused.
func (c *cluster) asked(ctx context.Context) (applied, refused float64, err error) {
	sums := map[string]float64{}
	for _, api := range c.api {
		text, err := fetch(ctx, api+"/metrics")
		if err != nil {
			return 0, 0, err
		}
		for _, found := range commands.FindAllStringSubmatch(string(text), -1) {
			n, _ := strconv.ParseFloat(found[2], 64) // the format has nothing else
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
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return nil, err
	}
	defer func() { _ = answer.Body.Close() }()
	return io.ReadAll(answer.Body)
}

func (c *cluster) pids() []int { return c.Processes() }
