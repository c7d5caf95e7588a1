// Command shop is an example of a shop with its own checkout that uses ticketrush for its queue and inventory. It sells
// sneakers and concert seats. README.md explains how to run it.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"ticketrush/stockd/demo"
)

func main() {
	var o demo.Options
	flag.StringVar(&o.Executable, "stockd", "bin/stockd", "path of stockd")
	flag.StringVar(&o.Caddy, "caddy", "bin/caddy", "path of the Caddy that ./xcaddy.sh builds")
	flag.StringVar(&o.Caddyfile, "caddyfile", "examples/shop/Caddyfile", "path of the edge's configuration")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, o)
	if stop(); err != nil {
		fmt.Fprintln(os.Stderr, "shop:", err)
		os.Exit(1)
	}
}

// run serves the shop behind a local deployment until ctx is done.
func run(ctx context.Context, o demo.Options) (err error) {
	webhooks, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	o.Out = os.Stderr
	s, d, err := deploy(ctx, o, "http://"+webhooks.Addr().String())
	if err != nil {
		return err
	}
	receiver := &http.Server{Handler: http.HandlerFunc(s.receiveWebhook), ReadHeaderTimeout: 10 * time.Second}
	defer func() { err = errors.Join(err, receiver.Close(), d.Stop()) }()
	failed := make(chan error, 1)
	go func() { failed <- receiver.Serve(webhooks) }()
	fmt.Printf("The shop is at %s/\nSTOCKD_URL=%s STOCKD_API_KEY=%s\n", d.URL(), d.Ready().API[0], d.Ready().APIKey)
	select {
	case <-ctx.Done():
	case err = <-failed:
	case err = <-d.Died():
	}
	return err
}
