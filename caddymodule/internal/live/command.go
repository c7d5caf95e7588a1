// Package live implements the command `caddy waiting-room-live`, which serves the live page of a running edge.
//
// Caddy's admin endpoint cannot serve the page itself. It rejects a browser's request without an allowed Origin or
// Referer, and a typed address or a bookmark sends neither. It may also be a Unix socket, where Caddy does not check
// Host, so a tunnel from a browser's machine would expose the configuration to DNS rebinding. The command is therefore
// a client of the admin API, like `caddy reload`, and offers the browser only the few calls that the page needs.
package live

import (
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/caddyserver/caddy/v2"
	caddycmd "github.com/caddyserver/caddy/v2/cmd"
)

// RegisterCommand adds the command to Caddy's command line.
func RegisterCommand() {
	flags := flag.NewFlagSet("waiting-room-live", flag.ExitOnError)
	flags.String("address", caddy.DefaultAdminListen, "The edge's admin endpoint, such as "+socketExample)
	flags.String("listen", "127.0.0.1:2020", "The loopback address at which to serve the page")
	caddycmd.RegisterCommand(caddycmd.Command{
		Name:  flags.Name(),
		Usage: "[--address <admin endpoint>] [--listen <address>]",
		Short: "Serves a live page for the waiting rooms of a running Caddy",
		Long: `Serves a page with charts and controls for the waiting rooms of a running Caddy,
and prints its link. The link contains a secret, which is valid until the
command ends. To open the page on another machine, forward the port with ssh -L.`,
		Flags: flags,
		Func: func(f caddycmd.Flags) (int, error) {
			ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
			defer stop()
			if err := run(ctx, f.String("address"), f.String("listen"), os.Stdout); err != nil {
				return caddy.ExitCodeFailedStartup, err
			}
			return caddy.ExitCodeSuccess, nil
		},
	})
}

// run serves the page until ctx is done.
func run(ctx context.Context, adminAddress, listen string, out io.Writer) error {
	if host, _, err := net.SplitHostPort(listen); err != nil || !isLoopback(host) {
		return fmt.Errorf("--listen %q: want a loopback address and a port, such as 127.0.0.1:2020; "+
			"reach it from another machine with ssh -L", listen)
	}
	edge, err := newAdminClient(adminAddress)
	if err != nil {
		return err
	}
	if err := edge.check(ctx); err != nil {
		return err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", listen)
	if err != nil {
		return fmt.Errorf("%w; choose another port with --listen", err)
	}
	secret := rand.Text()
	server := &http.Server{Handler: newHandler(edge, secret), ReadTimeout: 10 * time.Second, IdleTimeout: time.Minute}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	fmt.Fprintf(out, "Open http://%s/#%s\nAnyone with this link and port can control the rooms. Press Ctrl+C to stop.\n",
		listener.Addr(), secret)
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}
