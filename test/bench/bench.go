package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"
)

// Options says what is run.
type Options struct {
	Stockd string // the program of the nodes
	Before string // another version of it, which takes turns too; "": none
	Only   string // the event of the one contest that is run; "": all
	Caddy  string // the program of the edge, for Growth
	Redis  string // the program of its server
	Rounds int    // turns of each system
	// Turn is the counted time of a turn, up to TurnMax. Many short turns even out a host whose speed changes.
	Turn time.Duration
	// Connections are the sizes of the closed loops. Rate is the holds a second of a last one with open arrivals.
	Connections []int
	Rate        int
	Out         io.Writer // gets what happens
}

var contests = []*contest{area, best, limited}

// system is what takes turns.
type system interface {
	name() string
	url(c *contest, n int) string
	// refill makes all seats free again. The area lasts for a whole run.
	refill(ctx context.Context) error
	pids() []int
	Stop() error
}

// rivalPool is how many connections the rows design has to Postgres: its best size on two cores.
const rivalPool = 16

// Run lets all systems take turns and writes a table for each contest.
func Run(ctx context.Context, o Options, out io.Writer) (err error) {
	if o.Only != "" && !slices.ContainsFunc(contests, func(c *contest) bool { return c.event == o.Only }) {
		return fmt.Errorf("there is no contest %q; there are area, seats and limited", o.Only)
	}
	if o.Rounds < 1 || o.Turn <= 0 || o.Turn > TurnMax {
		return fmt.Errorf("%d turns of %v: want at least one, of up to %v", o.Rounds, o.Turn, TurnMax)
	}
	var all []system
	defer func() {
		for _, s := range all {
			err = errors.Join(err, s.Stop())
		}
	}()
	starts := []func() (system, error){
		func() (system, error) { return startOurs(ctx, o, o.Stockd, oneName, 1, 21100) },
		func() (system, error) { return startOurs(ctx, o, o.Stockd, "ticketrush, 3 nodes", 3, 21200) },
		func() (system, error) {
			return startRival(ctx, redisName, Peer{Design: "redis", Listen: "127.0.0.1:21301", Connections: 4}, o.Redis)
		},
		func() (system, error) {
			return startRival(ctx, rowsName, Peer{Design: "rows", Listen: "127.0.0.1:21302", Connections: rivalPool}, "")
		},
	}
	if o.Before != "" {
		starts = append(starts,
			func() (system, error) { return startOurs(ctx, o, o.Before, "before, 1 node", 1, 21400) },
			func() (system, error) { return startOurs(ctx, o, o.Before, "before, 3 nodes", 3, 21500) })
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
		loads = append(loads, load{connections: n, turn: o.Turn})
	}
	if o.Rate > 0 {
		loads = append(loads, load{connections: 64, rate: o.Rate, turn: o.Turn})
	}
	for _, c := range contests {
		if o.Only != "" && o.Only != c.event {
			continue
		}
		for _, l := range loads {
			if err := compete(ctx, o, out, all, c, l); err != nil {
				return err
			}
		}
	}
	return nil
}

const (
	oneName   = "ticketrush, 1 node"
	redisName = "Go + Redis, copy in Postgres"
	rowsName  = "Go + Postgres rows"
)

// compete gives each system a turn in each round, in another order each time.
func compete(ctx context.Context, o Options, out io.Writer, all []system, c *contest, l load) error {
	l.client = &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{
		MaxIdleConnsPerHost: l.connections, MaxConnsPerHost: l.connections, DisableCompression: true,
	}}
	defer l.client.CloseIdleConnections()
	runs := map[string][]run{}
	if c.ours {
		all = slices.DeleteFunc(slices.Clone(all), func(s system) bool { _, ours := s.(*cluster); return !ours })
	}
	for round := range o.Rounds {
		if c == best && round%int(TurnMax/l.turn) == 0 {
			if err := refill(ctx, all); err != nil {
				return err
			}
		}
		for i := range all {
			s := all[(i+round)%len(all)]
			r, err := turn(ctx, s, c, l)
			if err != nil {
				return err
			}
			if r.refused > 0 {
				fmt.Fprintf(o.Out, "· %s refused %d holds of %s: %s\n", s.name(), r.refused, c.name, r.last)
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
	p99 := func(r run) float64 { return r.p99.Seconds() }
	cpu := func(r run) float64 { return r.cpu }
	rate := func(r run) float64 { return r.rate }
	for _, s := range all {
		mine := runs[s.name()]
		least, most := slices.MinFunc(mine, byRate), slices.MaxFunc(mine, byRate)
		fmt.Fprintf(out, "%-30s %9.0f %15s %8s %8s %9.3f %17s %17s %17s %17s %17s %8.2f\n", s.name(), median(mine, rate),
			fmt.Sprintf("%.0f-%.0f", least.rate, most.rate),
			short(median(mine, func(r run) time.Duration { return r.p50 })),
			short(median(mine, func(r run) time.Duration { return r.p99 })), median(mine, cpu),
			ratio(mine, runs[redisName], rate), ratio(mine, runs[rowsName], rate), ratio(mine, runs[oneName], rate),
			ratio(mine, runs[redisName], p99), ratio(mine, runs[redisName], cpu),
			median(mine, func(r run) float64 { return r.inVain }))
	}
	return nil
}

// loadsWithin is how long all nodes take to learn of an event and to load it.
const loadsWithin = 2 * time.Second

// refill gives each system a fresh hall.
func refill(ctx context.Context, all []system) error {
	for _, s := range all {
		if err := s.refill(ctx); err != nil {
			return fmt.Errorf("free the seats of %s: %w", s.name(), err)
		}
	}
	sleepUntil(ctx, time.Now().Add(loadsWithin))
	return nil
}

// turn drives one system once. Ours count how often they ask a segment in vain.
func turn(ctx context.Context, s system, c *contest, l load) (run, error) {
	ours, ok := s.(*cluster)
	if !ok {
		return drive(ctx, s, c, l)
	}
	appliedBefore, refusedBefore, errBefore := ours.asked(ctx)
	r, err := drive(ctx, s, c, l)
	applied, refused, errAfter := ours.asked(ctx)
	r.inVain = (refused - refusedBefore) / max(applied-appliedBefore, 1)
	return r, errors.Join(errBefore, err, errAfter)
}

func byRate(a, b run) int { return cmp.Compare(a.rate, b.rate) }

func median[T cmp.Ordered](runs []run, of func(run) T) T {
	var all []T
	for _, r := range runs {
		all = append(all, of(r))
	}
	slices.Sort(all)
	return all[len(all)/2]
}

// ratio is the median of the ratios within each round, and their spread. A round in which either side stalled has none,
// nor one in which a process that ended took its time with it.
func ratio(mine, theirs []run, of func(run) float64) string {
	var all []float64
	for i := range theirs {
		if mine[i].rate > 0 && theirs[i].rate > 0 && of(mine[i]) > 0 && of(theirs[i]) > 0 {
			all = append(all, of(mine[i])/of(theirs[i]))
		}
	}
	if len(all) == 0 {
		return "-"
	}
	slices.Sort(all)
	return fmt.Sprintf("%.2f (%.2f-%.2f)", all[len(all)/2], all[0], all[len(all)-1])
}

func short(d time.Duration) string { return d.Round(100 * time.Microsecond).String() }
