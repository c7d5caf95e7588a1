package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

// Options configures a demo.
type Options struct {
	// Executable is the path of stockd, which runs the nodes and the sweeper. Required.
	Executable string
	// Caddy is the path of the binary that xcaddy.sh builds. Required unless NoEdge is set.
	Caddy string
	// Caddyfile is the path of Caddy's configuration. Default: the embedded Caddyfile.
	Caddyfile string
	// NoEdge runs the demo without Caddy.
	NoEdge bool
	// Mail starts a mailbox on loopback and configures the nodes to send mail to it.
	Mail bool
	// Ports are the preferred ports. Zero fields default to DefaultPorts(Nodes).
	Ports Ports
	// Nodes is the number of nodes. Default: 3.
	Nodes int
	// Rate is the room's admission rate per second, and MaxActive is its number of slots. The defaults, 60 and 600, suit a
	// two-core machine that also runs the load test.
	Rate, MaxActive int
	// Pass overrides the pass TTL of the Caddyfile, in a copy of that file. Zero keeps the Caddyfile's value.
	Pass time.Duration
	// RoomOptions are additional lines for the Caddyfile's waiting_room block.
	RoomOptions string
	// Room is the waiting room's name and Event the event's slug. Defaults: demo and arena, as in the Caddyfile.
	Room, Event string
	// NodeHosts are the nodes' IP addresses. Default: 127.0.0.1 for each.
	NodeHosts []string
	// NodePrefix returns a wrapper command to prepend to a node's command line, for example to enter a network namespace.
	// Optional.
	NodePrefix func(node int) []string
	// NodeExecutable returns the binary to run, each time a node starts. Default: Executable.
	NodeExecutable func(node int) string
	// NodeDSN returns a node's connection string, given the ledger's. Default: dsn unchanged.
	NodeDSN func(node int, dsn string) string
	// NodeSettings returns overrides for a node's configuration, each time it starts. Values are TOML; an empty value
	// removes the demo's setting. Optional.
	NodeSettings func(node int) map[string]string
	// PostgresDir places the files of Postgres outside the demo's directory. The demo does not remove it.
	PostgresDir string
	// Ledger is the connection string of an empty database to use instead of a private Postgres. Demo.Postgres then
	// returns nil.
	Ledger string
	// Migrate creates the ledger's schema. Default: this version's migrations.
	Migrate func(ctx context.Context, dsn string) error
	// Site is the site behind the edge. Default: the included storefront.
	Site http.Handler
	// Setup puts the event on sale through the API, once the nodes are ready. Optional.
	Setup func(ctx context.Context, target SetupTarget) error
	// Out receives a progress line for each step. Default: io.Discard.
	Out io.Writer
}

// SetupTarget gives Options.Setup the API's URL and key, and the names of the event and room to use.
type SetupTarget struct {
	API, APIKey, Event, Room string
}

// Ready lists a running demo's addresses and API key. Demo.Print writes it as JSON on the last line of its output.
type Ready struct {
	Ready      bool     `json:"ready"`
	Site       string   `json:"site"`
	Room       string   `json:"room"`
	API        []string `json:"api"`
	Admin      string   `json:"admin"`
	CaddyAdmin string   `json:"caddy_admin"`
	Postgres   string   `json:"postgres"`
	Event      string   `json:"event"`
	APIKey     string   `json:"api_key"`
	Logs       string   `json:"logs"`
	Mailbox    string   `json:"mailbox,omitempty"`
}

// ErrMissing is wrapped by errors that report a missing prerequisite, such as Caddy, Postgres or a free port.
var ErrMissing = errors.New("the demo cannot start")

func (o Options) withDefaults() Options {
	o.Nodes = cmp.Or(o.Nodes, 3)
	defaults := DefaultPorts(o.Nodes)
	o.Ports.HTTP = cmp.Or(o.Ports.HTTP, defaults.HTTP)
	o.Ports.HTTPS = cmp.Or(o.Ports.HTTPS, defaults.HTTPS)
	o.Ports.Admin = cmp.Or(o.Ports.Admin, defaults.Admin)
	o.Ports.Site = cmp.Or(o.Ports.Site, defaults.Site)
	o.Ports.Mailbox = cmp.Or(o.Ports.Mailbox, defaults.Mailbox)
	for _, l := range []struct{ have, want *[]int }{{&o.Ports.API, &defaults.API}, {&o.Ports.Gossip, &defaults.Gossip},
		{&o.Ports.Internal, &defaults.Internal}} {
		if len(*l.have) != o.Nodes {
			*l.have = *l.want
		}
	}
	for len(o.NodeHosts) < o.Nodes {
		o.NodeHosts = append(o.NodeHosts, loopback)
	}
	if o.NodeExecutable == nil {
		o.NodeExecutable = func(int) string { return o.Executable }
	}
	if o.NodePrefix == nil {
		o.NodePrefix = func(int) []string { return nil }
	}
	if o.NodeSettings == nil {
		o.NodeSettings = func(int) map[string]string { return nil }
	}
	if o.NodeDSN == nil {
		o.NodeDSN = func(_ int, dsn string) string { return dsn }
	}
	o.Rate = cmp.Or(o.Rate, 60)
	o.MaxActive = cmp.Or(o.MaxActive, 600)
	o.Room = cmp.Or(o.Room, "demo")
	o.Event = cmp.Or(o.Event, "arena")
	if o.Out == nil {
		o.Out = io.Discard
	}
	return o
}

// resolvePaths makes relative paths absolute, because child processes run in the demo's directory. A program's name
// without a directory is left for the search in PATH.
func (o *Options) resolvePaths() (err error) {
	for _, path := range []*string{&o.Executable, &o.Caddy, &o.Caddyfile} {
		if *path == "" || path == &o.Executable && filepath.Base(*path) == *path {
			continue
		}
		if *path, err = filepath.Abs(*path); err != nil {
			return err
		}
	}
	return nil
}

// checkFiles returns an error if the Caddy binary or the Caddyfile does not exist.
func (o Options) checkFiles() error {
	if o.NoEdge {
		return nil
	}
	if _, err := os.Stat(o.Caddy); err != nil {
		return fmt.Errorf("%w: Caddy not found at %s; put it next to stockd, build it with ./xcaddy.sh, or set --caddy",
			ErrMissing, o.Caddy)
	}
	if o.Caddyfile == "" {
		return nil
	}
	if _, err := os.Stat(o.Caddyfile); err != nil {
		return fmt.Errorf("%w: Caddyfile not found at %s; omit --caddyfile to use the built-in one", ErrMissing, o.Caddyfile)
	}
	return nil
}
