package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"ticketrush/internal/bound"
	"ticketrush/stockd/demo"
)

// feedRatioMin is the required rate of holds with the feed, relative to the rate without it.
const feedRatioMin = 0.9

func enableFeed(d *demo.Options) {
	d.NodeSettings = func(int) map[string]string { return map[string]string{"feed": "true"} }
}

// Feed measures holds at a node with the feed, in turns with a node without it, and checks the ratio of their rates.
func Feed(ctx context.Context, o Options, out io.Writer) (err error) {
	if o.Rounds < 1 || o.Turn <= 0 || o.Turn > TurnMax {
		return fmt.Errorf("%d trials of %v: want at least one trial, of at most %v", o.Rounds, o.Turn, TurnMax)
	}
	with, err := startCluster(ctx, o, o.Stockd, "with the feed", 1, 21100, enableFeed)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, with.Stop()) }()
	without, err := startCluster(ctx, o, o.Stockd, "without the feed", 1, 21200)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, without.Stop()) }()
	for c, want := range map[*cluster]int{with: 1, without: 0} {
		var enabled int
		if err := queryRow(ctx, c.DSN(), "SELECT ledger.feed_enabled()::int", &enabled); err != nil {
			return err
		} else if enabled != want {
			return fmt.Errorf("the ledger %s has the opposite setting", c.name())
		}
	}
	fmt.Fprintf(out, "\n%s, with the feed over without\n%-12s %12s %12s %17s %17s\n", area.name,
		"connections", "with", "without", "holds/s", "cpu")
	for _, n := range o.Connections {
		runs, err := alternate(ctx, o, n, with, without)
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "%-12d %12.0f %12.0f %17s %17s\n", n, median(runs[with], rateOf), median(runs[without], rateOf),
			ratio(runs[with], runs[without], rateOf), ratio(runs[with], runs[without], cpuOf))
		if hasEnoughRounds(o.Bounds, o.Rounds) {
			bound.AtLeast(o.Bounds, fmt.Sprintf("holds, %d connections, rate with the feed over without", n),
				medianRatio(runs[with], runs[without], rateOf), feedRatioMin)
		}
	}
	return nil
}

// alternate runs one trial of holds per cluster in each round, rotating the order.
func alternate(ctx context.Context, o Options, connections int, all ...*cluster) (map[*cluster][]trial, error) {
	l := load{connections: connections, duration: o.Turn, client: &http.Client{Timeout: 10 * time.Second,
		Transport: &http.Transport{MaxIdleConnsPerHost: connections, MaxConnsPerHost: connections}}}
	defer l.client.CloseIdleConnections()
	runs := map[*cluster][]trial{}
	for round := range o.Rounds {
		for i := range all {
			c := all[(i+round)%len(all)]
			r, err := generateLoad(ctx, c, area, l)
			if err != nil {
				return nil, err
			}
			if r.rejected > 0 {
				fmt.Fprintf(o.Out, "· the node %s rejected %d holds: %s\n", c.name(), r.rejected, r.lastError)
			}
			runs[c] = append(runs[c], r)
		}
	}
	return runs, nil
}
