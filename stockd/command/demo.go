package command

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"time"

	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/demo"
	"ticketrush/stockd/internal/demosetup"
	"ticketrush/stockd/rush"
)

type demoCommand struct {
	Rush         bool              `help:"After startup, simulate a crowd, reconcile, print the results and exit. The exit code is 0 only if all checks pass."`
	Bots         bool              `help:"With --rush: add one bot for every four fans, and report how the bots fared."`
	Nodes        int               `default:"3" help:"Number of nodes, 1 to 16 (${default})."`
	Caddy        string            `type:"path" help:"The Caddy binary built by ./xcaddy.sh. Default: ticketrush-caddy or caddy next to this program, or bin/caddy."`
	Caddyfile    string            `type:"path" help:"Caddy's configuration. Default: the demo's Caddyfile in the working directory, this program's directory or its parent; otherwise the embedded copy."`
	HTTPPort     int               `default:"8080" help:"Caddy's HTTP port; if it is in use, the next free one (${default})."`
	HTTPSPort    int               `default:"8443" help:"Caddy's HTTPS port; if it is in use, the next free one (${default})."`
	APIPort      int               `default:"7101" help:"First of the nodes' API ports (${default})."`
	GossipPort   int               `default:"7201" help:"First of the nodes' gossip ports (${default})."`
	InternalPort int               `default:"7301" help:"First of the nodes' internal ports (${default})."`
	SitePort     int               `default:"7401" help:"The shop's port behind Caddy (${default})."`
	Rate         int               `default:"120" help:"Visitors that the waiting room admits per second (${default})."`
	MaxActive    int               `default:"600" help:"Maximum number of admitted visitors at a time (${default})."`
	Pass         time.Duration     `help:"TTL of a pass. Default: as in the Caddyfile, or 1m with --rush and no --caddyfile."`
	NoMail       bool              `help:"Run without the test mailbox; the shop sends no mail."`
	NoEdge       bool              `hidden:"" help:"Run without Caddy; the shop and the simulated crowd call a node directly."`
	Set          map[string]string `mapsep:"none" placeholder:"NAME=VALUE" help:"A setting for all nodes, with its value as in stockd.toml and absolute paths. Repeatable."`
	crowdFlags
}

// botRoomOptions configures the waiting room for the --bots flag. Because all simulated clients are local, it treats
// loopback addresses as separate networks. It also keeps the proof of work cheap enough for two cores to solve it for
// every client.
const botRoomOptions = `places 32 {
	private
	work 100
}`

// rushPass is the TTL of a waiting room pass during a load test (--rush). Simulated buyers who leave without tickets
// keep their slots until their passes expire, so a TTL of ten minutes would fill the room. With a TTL much below a
// minute, passes would expire while requests queue on a saturated machine, and the room would admit even more buyers.
const rushPass = time.Minute

// Run starts the demo. It stops the demo when ctx is cancelled or, with --rush, when the load test ends.
func (c *demoCommand) Run(ctx context.Context, con console) (err error) {
	crowd, err := c.config()
	if err != nil {
		return err
	}
	if c.Bots && (!c.Rush || c.NoEdge) {
		return failure.ByMisuse(errors.New("--bots requires --rush and cannot be used with --no-edge"))
	}
	o, err := c.options(con)
	if err != nil {
		return err
	}
	d, err := demo.Start(ctx, o)
	switch {
	case errors.Is(err, demo.ErrMissing):
		return failure.ByAbsence(err)
	case err != nil && ctx.Err() != nil:
		fmt.Fprintln(con.err, "stockd demo: interrupted during startup; temporary files were removed")
		return failure.Told(failure.Failed)
	case err != nil:
		return err
	}
	defer func() {
		fmt.Fprintln(con.err, "stopping")
		err = errors.Join(err, d.Stop())
	}()
	if err := d.Print(con.out); err != nil {
		return err
	}
	if !c.Rush {
		select {
		case <-ctx.Done():
			return nil
		case err := <-d.Died():
			return err
		}
	}
	crowd.URL, crowd.Event, crowd.SellOut = d.URL(), o.Event, true
	if c.Bots {
		crowd.Bots = crowd.Fans / 4
	}
	if c.NoEdge {
		crowd.Room, crowd.APIKey = "-", d.Ready().APIKey // only an edge issues passes
	}
	return c.rush(ctx, con, d, crowd)
}

// options validates the flags and locates Caddy and its configuration.
func (c *demoCommand) options(con console) (demo.Options, error) {
	executable, err := os.Executable()
	if err != nil {
		return demo.Options{}, err
	}
	if c.Nodes < 1 || c.Nodes > 16 {
		return demo.Options{}, failure.ByMisuse(fmt.Errorf("--nodes %d: want 1 to 16", c.Nodes))
	}
	if c.Pass != 0 && (c.Pass < time.Second || c.Pass > 24*time.Hour) {
		return demo.Options{}, failure.ByMisuse(fmt.Errorf("--pass %v: want 1s to 24h", c.Pass))
	}
	run := func(first int) (list []int) {
		for i := range c.Nodes {
			list = append(list, first+i)
		}
		return list
	}
	here := filepath.Dir(executable)
	room := ""
	if c.Bots {
		room = botRoomOptions
	}
	pass := c.Pass
	if pass == 0 && c.Rush && c.Caddyfile == "" {
		pass = rushPass
	}
	settings := map[string]string{"external_providers": `["shop"]`, "feed": "true"}
	maps.Copy(settings, c.Set)
	return demo.Options{
		Pass:        pass,
		RoomOptions: room, Executable: executable, NoEdge: c.NoEdge, Rate: c.Rate, MaxActive: c.MaxActive, Nodes: c.Nodes,
		Out: con.err, Room: "demo", Event: "arena", Setup: demosetup.PutArenaOnSale, Mail: !c.NoMail,
		Caddy: demosetup.FindExecutable(c.Caddy, filepath.Join(here, "ticketrush-caddy"),
			filepath.Join(here, "caddy"), "bin/caddy"),
		Caddyfile: demosetup.FindCaddyfile(c.Caddyfile, "Caddyfile", filepath.Join(here, "Caddyfile"),
			filepath.Join(here, "..", "Caddyfile")),
		NodeSettings: func(int) map[string]string { return settings },
		Ports: demo.Ports{
			HTTP: c.HTTPPort, HTTPS: c.HTTPSPort, Site: c.SitePort, API: run(c.APIPort), Gossip: run(c.GossipPort),
			Internal: run(c.InternalPort),
		},
	}, nil
}

type sweepCommand struct {
	Folder string `arg:"" help:"The demo's directory."`
}

// Run waits for the demo to exit, then removes its files.
func (s *sweepCommand) Run() error { return demo.Sweep(s.Folder, os.Stdin) }

// rush runs a load test with simulated buyers and then reconciles the ledger. It fails if either step finds a problem.
func (c *demoCommand) rush(ctx context.Context, con console, d *demo.Demo, crowd rush.Config) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		select {
		case err := <-d.Died():
			cancel(err)
		case <-ctx.Done():
		}
	}()
	fmt.Fprintf(con.out, "\n%d fans are on their way\n", crowd.Fans)
	s, err := runRush(ctx, con, crowd, c.Report)
	if err != nil {
		return err
	}
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	fmt.Fprintln(con.out, "\nreconciling the ledger")
	ok, err := runReconcile(ctx, con, d.DSN(), reconcileOptions{event: crowd.Event})
	if err != nil {
		return err
	}
	if !ok || !s.OK() {
		fmt.Fprintln(con.out, "\nNOT everything holds, see above.")
		return failure.Told(failure.Failed)
	}
	fmt.Fprintln(con.out, "\nEverything holds: every seat, payment and ticket is where it belongs.")
	return nil
}
