// Command cmd implements `make chaos`. It injects faults into a real deployment under load, and exits with status 0
// only if all guarantees held and all outages were within their bounds.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"ticketrush/test/chaos"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx)
	stop()
	os.Exit(code)
}

func run(ctx context.Context) int {
	o := chaos.Options{Out: os.Stderr}
	var faults string
	flag.StringVar(&o.Stockd, "stockd", "bin/stockd", "path of the stockd executable")
	flag.StringVar(&o.Before, "before", "",
		"path of the previous version's stockd, for the upgrade fault; scripts/before.sh REF builds it")
	flag.StringVar(&o.Caddy, "caddy", "bin/caddy",
		"path of the Caddy built by ./xcaddy.sh; if empty, the Go client replaces the edge")
	flag.StringVar(&o.Caddyfile, "caddyfile", "Caddyfile", "path of the edge's Caddyfile")
	flag.BoolVar(&o.Patroni, "patroni", false, "include the Patroni faults; scripts/need-patroni.sh installs it")
	flag.IntVar(&o.Repeat, "repeat", 5, "minimum repetitions of each fault; its outage is their median")
	flag.IntVar(&o.Seconds, "seconds", 60, "minimum duration of the load; the faults repeat until then")
	flag.IntVar(&o.Buyers, "buyers", 96, "number of concurrent buyers")
	flag.IntVar(&o.Rate, "rate", 4000, "maximum operations per second")
	flag.IntVar(&o.Gentle, "gentle", 400, "maximum operations per second during faults with short gaps")
	flag.StringVar(&faults, "faults", "", "comma-separated faults to inject (default all)")
	flag.StringVar(&o.Logs, "logs", "", "new directory for the logs of the nodes, the edge and Postgres")
	list := flag.Bool("list", false, "list the faults and exit")
	flag.Parse()
	if *list {
		for _, f := range chaos.Faults() {
			fmt.Printf("%-18s %s\n", f.Name, f.About)
		}
		return 0
	}
	if o.Repeat < 1 {
		fmt.Fprintln(os.Stderr, "chaos: -repeat must be at least 1")
		return 2
	}
	if faults != "" {
		o.Faults = strings.Split(faults, ",")
	}
	var err error
	for _, path := range []*string{&o.Stockd, &o.Before, &o.Caddy, &o.Caddyfile} {
		if *path == "" {
			continue
		}
		if *path, err = filepath.Abs(*path); err != nil {
			fmt.Fprintln(os.Stderr, "chaos:", err)
			return 1
		}
	}
	r, err := chaos.Run(ctx, o)
	if r != nil {
		if err != nil {
			r.Errors = append(r.Errors, "the run did not finish")
		}
		r.Write(os.Stdout)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "chaos:", err)
		return 1
	}
	if !r.OK() || len(r.Misses()) > 0 {
		return 1
	}
	return 0
}
