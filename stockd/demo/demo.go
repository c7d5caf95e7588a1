package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"ticketrush/ledger/pgdev"
	"ticketrush/stockd/web/site"
)

// Demo is a running deployment.
type Demo struct {
	options  Options
	ports    Ports
	dir      workDir
	apiKey   string
	sweeper  *sweeper
	postgres *pgdev.Server
	pgLog    *os.File
	mu       sync.Mutex // guards nodes, whose elements StartNode replaces
	nodes    []*child
	caddies  []*child
	site     *http.Server
	mail     mailServer
	died     chan error // receives the first unexpected exit
	watching sync.WaitGroup
}

const (
	database = "ticketrush"
	// readyTimeout limits the wait for the nodes and Caddy to become ready.
	readyTimeout = 60 * time.Second
	// stopTimeout is the grace period between SIGTERM and SIGKILL.
	stopTimeout = 15 * time.Second
)

// Start starts the deployment and returns when it is ready. If a step fails or ctx is done first, Start stops
// everything that it has started.
func Start(ctx context.Context, o Options) (*Demo, error) {
	if err := o.resolvePaths(); err != nil {
		return nil, err
	}
	o = o.withDefaults()
	if err := o.checkFiles(); err != nil {
		return nil, err
	}
	d := &Demo{options: o, died: make(chan error, 1)}
	if err := d.start(ctx); err != nil {
		return nil, errors.Join(err, d.Stop())
	}
	return d, nil
}

// start starts the components in dependency order.
func (d *Demo) start(ctx context.Context) error {
	var err error
	if d.dir, err = newWorkDir(); err != nil {
		return fmt.Errorf("create the demo's directory: %w", err)
	}
	if d.sweeper, err = startSweeper(d.options.Executable, d.dir); err != nil {
		return err
	}
	if err := d.startPostgres(ctx); err != nil {
		return err
	}
	if err := d.writeKeys(); err != nil {
		return fmt.Errorf("generate the keys: %w", err)
	}
	if err := d.startServers(ctx); err != nil {
		return err
	}
	if d.options.Setup != nil {
		d.logStep("putting the event on sale")
		target := SetupTarget{API: "http://" + d.nodeAddr(0, d.ports.API), APIKey: d.apiKey, Event: d.options.Event,
			Room: d.options.Room}
		setup := func(ctx context.Context) error { return d.options.Setup(ctx, target) }
		if err := d.runUntilChildExits(ctx, setup); err != nil {
			return fmt.Errorf("put the event on sale: %w", err)
		}
	}
	return d.waitForEvent(ctx)
}

func (d *Demo) logStep(format string, args ...any) {
	fmt.Fprintf(d.options.Out, "· "+format+"\n", args...)
}

func (d *Demo) startPostgres(ctx context.Context) error {
	if d.options.Ledger != "" {
		return d.migrate(ctx)
	}
	d.logStep("starting a private Postgres")
	var err error
	if d.pgLog, err = os.Create(d.dir.path("log", "postgres.log")); err != nil {
		return err
	}
	dir := d.options.PostgresDir
	dir = cmp.Or(dir, d.dir.path("pg"))
	d.postgres, err = pgdev.Start(ctx, pgdev.Options{Dir: dir, Durable: true, MaxConnections: 200, Log: d.pgLog})
	if errors.Is(err, pgdev.ErrNoServer) {
		return fmt.Errorf("%w: %w", ErrMissing, err)
	}
	if err != nil {
		return fmt.Errorf("start the private Postgres: %w", err)
	}
	if err := d.postgres.Exec(ctx, "postgres", "CREATE DATABASE "+database); err != nil {
		return fmt.Errorf("create the database: %w", err)
	}
	return d.migrate(ctx)
}

// startServers picks free ports and starts the servers on them. It holds the port lock, so that concurrent demos do not
// pick the same ports.
func (d *Demo) startServers(ctx context.Context) error {
	release, err := lockPorts(ctx)
	if err != nil {
		return err
	}
	defer release()
	if d.ports, err = d.options.Ports.pick(isFree); err != nil {
		return fmt.Errorf("%w: %w", ErrMissing, err)
	}
	if d.options.Mail {
		if err := d.startMailbox(ctx); err != nil {
			return err
		}
	}
	d.logStep("starting %d nodes", d.options.Nodes)
	for i := range d.options.Nodes {
		node, err := d.startNode(i)
		if err != nil {
			return err
		}
		d.nodes = append(d.nodes, node)
		d.watch(node)
	}
	if err := d.startSite(ctx); err != nil {
		return err
	}
	if !d.options.NoEdge {
		d.logStep("starting Caddy")
		if err := d.prepareCaddyfile(); err != nil {
			return err
		}
		if err := d.startCaddy(d.firstEdge()); err != nil {
			return err
		}
	}
	return d.waitReady(ctx)
}

// startSite serves the shop from this process.
func (d *Demo) startSite(ctx context.Context) error {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", loopbackAddr(d.ports.Site))
	if err != nil {
		return fmt.Errorf("start the shop: %w", err)
	}
	d.site = &http.Server{Handler: d.options.Site, ReadHeaderTimeout: 10 * time.Second}
	if d.site.Handler == nil {
		var urls []string
		for i := range d.options.Nodes {
			urls = append(urls, "http://"+d.nodeAddr(i, d.ports.API))
		}
		d.site.Handler = site.Handler(site.Config{Room: d.options.Room, Event: d.options.Event, AllEvents: true,
			API: strings.Join(urls, ",")})
	}
	d.watching.Go(func() {
		if err := d.site.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			d.reportFailure(fmt.Errorf("the shop's server stopped: %w", err))
		}
	})
	return nil
}

// watch reports on the Died channel if the child exits unexpectedly.
func (d *Demo) watch(c *child) {
	d.watching.Go(func() {
		<-c.done
		if !c.stopped.Load() {
			d.reportFailure(c.exitError())
		}
	})
}

// reportFailure sends err on the Died channel. It drops err if an earlier failure, the likely cause, is still unread.
func (d *Demo) reportFailure(err error) {
	select {
	case d.died <- err:
	default:
	}
}

// Died returns a channel that receives an error, with the last log lines, if a child process exits unexpectedly.
func (d *Demo) Died() <-chan error { return d.died }

// DSN returns the ledger's connection string.
func (d *Demo) DSN() string {
	if d.options.Ledger != "" {
		return d.options.Ledger
	}
	return d.postgres.DSN(database)
}

// URL returns the base URL of the edge, or of the first node if Options.NoEdge is set.
func (d *Demo) URL() string {
	if d.options.NoEdge {
		return "http://" + d.nodeAddr(0, d.ports.API)
	}
	return "http://" + loopbackAddr(d.ports.HTTP)
}

// Stop shuts the deployment down, the edges first and Postgres last, and removes its directory. It also works on a
// partially started demo.
func (d *Demo) Stop() error {
	errs := []error{stopAll(d.caddies)}
	if d.site != nil {
		errs = append(errs, d.site.Close())
	}
	// Stop the nodes concurrently. In sequence, each would needlessly hand its partitions over to the next.
	d.mu.Lock()
	nodes := d.nodes
	d.mu.Unlock()
	errs = append(errs, stopAll(nodes))
	if d.mail.close != nil {
		errs = append(errs, d.mail.close())
	}
	d.watching.Wait()
	if d.postgres != nil {
		errs = append(errs, d.postgres.Stop())
	}
	if d.pgLog != nil {
		errs = append(errs, d.pgLog.Close())
	}
	if d.dir != "" {
		errs = append(errs, d.dir.remove())
	}
	if d.sweeper != nil {
		errs = append(errs, d.sweeper.stop())
	}
	return errors.Join(errs...)
}
