// Command cmd implements `make bots`. It exits with status 0 only if every check in the report passes.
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

	"ticketrush/test/bots"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	code := run(ctx)
	stop()
	os.Exit(code)
}

func run(ctx context.Context) int {
	o := bots.Options{Out: os.Stderr}
	flag.StringVar(&o.Stockd, "stockd", "bin/stockd", "path of stockd")
	flag.StringVar(&o.Caddy, "caddy", "bin/caddy", "path of the edge's binary, built by ./xcaddy.sh")
	flag.BoolVar(&o.Small, "small", false,
		"use fewer visitors, and run only quick adversaries whose metric does not depend on the machine's speed")
	only := flag.String("only", "", "comma-separated adversaries to run: "+strings.Join(bots.Names(), ", ")+"; empty: all")
	flag.Parse()
	if *only != "" {
		o.Only = strings.Split(*only, ",")
	}
	for _, path := range []*string{&o.Stockd, &o.Caddy} {
		*path, _ = filepath.Abs(*path) // fails only without a working directory
	}
	r, err := bots.Run(ctx, o)
	if r != nil {
		r.Write(os.Stdout)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "bots:", err)
	}
	if err != nil || !r.OK() {
		return 1
	}
	return 0
}
