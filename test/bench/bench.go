package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"ticketrush/internal/bound"
)

// Options configures a benchmark run.
type Options struct {
	Stockd string // path of stockd
	Before string // path of another stockd version to compare with; optional
	Only   string // run only this workload; empty means all
	Caddy  string // path of the edge's binary, for Growth
	Redis  string // path of redis-server
	Rounds int    // number of trials per system
	// Purchases is the size of a trial of whole purchases.
	Purchases int
	// Turn is the measured duration of one trial. It must not exceed TurnMax. Many short trials average out a noisy host.
	Turn time.Duration
	// Connections lists the concurrency of each closed-loop load. Rate, if positive, adds an open-loop load with that many
	// holds per second.
	Connections []int
	Rate        int
	Out         io.Writer      // receives progress messages
	Bounds      bound.Reporter // receives the checks of all bounds
}

var workloads = []*workload{area, best, limited}

// system is a design under test.
type system interface {
	name() string
	url(c *workload, n int) string
	// refill frees all seats. The area is large enough for a whole run.
	refill(ctx context.Context) error
	pids() []int
	Stop() error
}

// rowsPoolSize is the Postgres pool size of the row-per-seat design, its optimum on two cores.
const rowsPoolSize = 16

// Run benchmarks the holds of all systems in interleaved trials and writes a table for each workload and load.
func Run(ctx context.Context, o Options, out io.Writer) (err error) {
	if o.Only != "" && !slices.ContainsFunc(workloads, func(c *workload) bool { return c.event == o.Only }) {
		return fmt.Errorf("unknown workload %q; want area, seats or limited", o.Only)
	}
	if o.Rounds < 1 || o.Turn <= 0 || o.Turn > TurnMax {
		return fmt.Errorf("%d trials of %v: want at least one trial, of at most %v", o.Rounds, o.Turn, TurnMax)
	}
	var all []system
	defer func() {
		for _, s := range all {
			err = errors.Join(err, s.Stop())
		}
	}()
	starts := []func() (system, error){
		func() (system, error) { return startCluster(ctx, o, o.Stockd, oneName, 1, 21100) },
		func() (system, error) { return startCluster(ctx, o, o.Stockd, threeName, 3, 21200) },
		func() (system, error) {
			return startPeer(ctx, redisName, Peer{Design: "redis", Listen: "127.0.0.1:21301", Connections: 4}, o.Redis)
		},
		func() (system, error) {
			return startPeer(ctx, rowsName, Peer{Design: "rows", Listen: "127.0.0.1:21302", Connections: rowsPoolSize}, "")
		},
	}
	if o.Before != "" {
		starts = append(starts,
			func() (system, error) { return startCluster(ctx, o, o.Before, beforeOneName, 1, 21400) },
			func() (system, error) { return startCluster(ctx, o, o.Before, beforeThreeName, 3, 21500) })
	}
	for _, start := range starts {
		s, err := start()
		if err != nil {
			return err
		}
		all = append(all, s)
	}
	var loads []load
	for _, n := range o.Connections {
		loads = append(loads, load{connections: n, duration: o.Turn})
	}
	if o.Rate > 0 {
		loads = append(loads, load{connections: 64, rate: o.Rate, duration: o.Turn})
	}
	for _, c := range workloads {
		if o.Only != "" && o.Only != c.event {
			continue
		}
		for _, l := range loads {
			if err := compareSystems(ctx, o, out, all, c, l); err != nil {
				return err
			}
		}
	}
	return nil
}

const (
	oneName   = "ticketrush, 1 node"
	threeName = "ticketrush, 3 nodes"
	redisName = "Go + Redis, copy in Postgres"
	rowsName  = "Go + Postgres rows"

	beforeOneName   = "before, 1 node"
	beforeThreeName = "before, 3 nodes"
)

// compareSystems runs one trial per system in each round, rotating the order, writes the table of results, and
// checks their bounds.
func compareSystems(ctx context.Context, o Options, out io.Writer, all []system, c *workload, l load) error {
	l.client = &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{
		MaxIdleConnsPerHost: l.connections, MaxConnsPerHost: l.connections, DisableCompression: true,
	}}
	defer l.client.CloseIdleConnections()
	runs := trials{}
	if c.clusterOnly {
		all = slices.DeleteFunc(slices.Clone(all), func(s system) bool { _, ours := s.(*cluster); return !ours })
	}
	for round := range o.Rounds {
		if c == best && round%int(TurnMax/l.duration) == 0 {
			if err := refill(ctx, all); err != nil {
				return err
			}
		}
		for i := range all {
			s := all[(i+round)%len(all)]
			r, err := runTrial(ctx, s, c, l)
			if err != nil {
				return err
			}
			if r.rejected > 0 {
				fmt.Fprintf(o.Out, "· %s rejected %d holds of %s: %s\n", s.name(), r.rejected, c.name, r.lastError)
			}
			runs[s.name()] = append(runs[s.name()], r)
		}
	}
	what := fmt.Sprintf("%d connections", l.connections)
	if l.rate > 0 {
		what = fmt.Sprintf("%d/s", l.rate)
	}
	fmt.Fprintf(out, "\n%s, %s\n%-30s %9s %15s %8s %8s %9s %17s %17s %17s %17s %17s %8s\n", c.name, what,
		"", "holds/s", "(spread)", "p50", "p99", "cpu s/k", "over Redis", "over rows", "over 1 node", "p99 over Redis",
		"cpu over Redis", "in vain")
	for _, s := range all {
		mine := runs[s.name()]
		slowest, fastest := slices.MinFunc(mine, byRate), slices.MaxFunc(mine, byRate)
		fmt.Fprintf(out, "%-30s %9.0f %15s %8s %8s %9.3f %17s %17s %17s %17s %17s %8.2f\n", s.name(), median(mine, rateOf),
			fmt.Sprintf("%.0f-%.0f", slowest.rate, fastest.rate),
			formatLatency(median(mine, func(r trial) time.Duration { return r.p50 })),
			formatLatency(median(mine, func(r trial) time.Duration { return r.p99 })), median(mine, cpuOf),
			ratio(mine, runs[redisName], rateOf), ratio(mine, runs[rowsName], rateOf),
			ratio(mine, runs[oneName], rateOf), ratio(mine, runs[redisName], p99Of), ratio(mine, runs[redisName], cpuOf),
			median(mine, func(r trial) float64 { return r.wasted }))
	}
	checkHolds(o.Bounds, holdLoad{c, l.connections, l.rate}, runs)
	return nil
}

// eventLoadDelay is the time that all nodes need to discover and load a new event.
const eventLoadDelay = 2 * time.Second

// refill frees the seats of every system and waits for the nodes to load them.
func refill(ctx context.Context, all []system) error {
	for _, s := range all {
		if err := s.refill(ctx); err != nil {
			return fmt.Errorf("free the seats of %s: %w", s.name(), err)
		}
	}
	sleepUntil(ctx, time.Now().Add(eventLoadDelay))
	return nil
}

// runTrial runs one trial. For ticketrush it also measures the rejected segment commands per hold.
func runTrial(ctx context.Context, s system, c *workload, l load) (trial, error) {
	ours, ok := s.(*cluster)
	if !ok {
		return generateLoad(ctx, s, c, l)
	}
	appliedBefore, refusedBefore, errBefore := ours.commandCounts(ctx)
	r, err := generateLoad(ctx, s, c, l)
	applied, refused, errAfter := ours.commandCounts(ctx)
	r.wasted = (refused - refusedBefore) / max(applied-appliedBefore, 1)
	return r, errors.Join(errBefore, err, errAfter)
}
