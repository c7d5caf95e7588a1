// Command cmd runs the comparisons of `make bench`, and exits with 1 if one misses a bound. It also runs the peers'
// servers, as subprocesses.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"ticketrush/internal/bound"
	"ticketrush/test/bench"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) (err error) {
	bounds := &bound.Report{Out: os.Stdout}
	defer func() { err = errors.Join(err, bounds.Err()) }()
	o := bench.Options{Out: os.Stderr, Bounds: bounds}
	flag.StringVar(&o.Stockd, "stockd", "bin/stockd", "path of stockd")
	flag.StringVar(&o.Before, "before", "", "path of another stockd version to compare with, on its own schema")
	flag.StringVar(&o.Only, "only", "", "run only this workload: area, seats or limited")
	flag.StringVar(&o.Caddy, "caddy", "bin/caddy", "path of the edge's binary, for -growth and -rush")
	growth := flag.Bool("growth", false, "compare a typical deployment with one ten times as large, without peers")
	flag.IntVar(&o.Purchases, "purchases", 0, "compare whole purchases instead of holds, in trials of this many")
	mails := flag.Int("mails", 0, "measure this many ticket mails instead, during and after a rush")
	feed := flag.Bool("feed", false, "compare holds with and without the feed instead")
	fans := flag.Int("rush", 0, "measure the CPU time and memory of the demo's rush instead, with this many fans")
	flag.StringVar(&o.Redis, "redis-server", "redis-server", "path of redis-server")
	flag.IntVar(&o.Rounds, "rounds", 15, "number of trials per system")
	flag.DurationVar(&o.Turn, "turn", bench.TurnMax/5, "duration of one trial; many short trials average out a noisy host")
	flag.IntVar(&o.Rate, "rate", 3000, "holds per second of the open-loop load; 0 skips it")
	connections := flag.String("connections", "16,64,256", "comma-separated connection counts of the closed-loop loads")
	p := bench.Peer{}
	flag.StringVar(&p.Design, "serve", "", "run as a peer: redis, rows or shop")
	flag.StringVar(&p.Listen, "listen", "", "listen address of the peer")
	flag.StringVar(&p.Redis, "redis", "", "socket of the peer's Redis")
	flag.StringVar(&p.Postgres, "postgres", "", "connection string of the peer's Postgres")
	flag.IntVar(&p.Connections, "connections-db", 16, "size of the peer's Postgres pool")
	flag.Parse()
	if p.Design != "" {
		return bench.Serve(ctx, p)
	}
	for text := range strings.SplitSeq(*connections, ",") {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 {
			return fmt.Errorf("-connections %q: want comma-separated positive numbers", *connections)
		}
		o.Connections = append(o.Connections, n)
	}
	for _, program := range []*string{&o.Stockd, &o.Before, &o.Caddy} { // the programs run in other directories
		if *program == "" {
			continue
		}
		if *program, err = filepath.Abs(*program); err != nil {
			return err
		}
	}
	switch {
	case *growth:
		return bench.Growth(ctx, o, os.Stdout)
	case *mails != 0:
		return bench.Mails(ctx, o, *mails, os.Stdout)
	case *feed:
		return bench.Feed(ctx, o, os.Stdout)
	case *fans != 0:
		return bench.Rushes(ctx, o, *fans, os.Stdout)
	case o.Purchases != 0:
		return bench.Purchases(ctx, o, os.Stdout)
	}
	return bench.Run(ctx, o, os.Stdout)
}
