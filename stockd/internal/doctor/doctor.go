// Package doctor implements `stockd doctor`, which checks a deployment's configuration, ledger, nodes and edges.
//
// All checks only read. They contact the addresses in the flags and the configuration, and those of the nodes that the
// ledger and the other nodes list. Each probe has a timeout, and its failure is a finding that does not stop the rest.
package doctor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"ticketrush/client/transit"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/config"
	"ticketrush/stockd/internal/checkup"
	"ticketrush/stockd/serve"
)

// Command holds the flags of `stockd doctor`.
type Command struct {
	Config          string        `type:"path" env:"STOCKD_CONFIG" placeholder:"FILE" help:"The configuration file of the node on which the command runs. It leads to the ledger and to all nodes. Omit it to check only edges and sites."`
	Edge            []string      `sep:"none" placeholder:"ADDRESS" help:"An edge's admin API: the path of its socket, or a URL such as http://localhost:2019. May be repeated."`
	Site            []string      `sep:"none" placeholder:"URL" help:"A public URL. Its certificate and the status of a HEAD request are checked. May be repeated."`
	EdgeConnections int           `default:"10000" placeholder:"N" help:"The number of connections that each edge must be able to keep open. Default: 10000."`
	Timeout         time.Duration `default:"5s" placeholder:"DURATION" help:"The time limit of each probe, up to 5m. Default: 5s."`
	Strict          bool          `help:"Exit with code 1 for warnings too."`
	JSON            bool          `help:"Print the report as JSON."`
}

const (
	timeoutMax = 5 * time.Minute
	// configSubject is the subject of findings about the configuration that the command has read.
	configSubject = "configuration"
)

// examination is one run of the checks.
type examination struct {
	*Command
	findings

	config  config.Config
	secrets config.Secrets
	local   *checkup.Settings // nil without a usable configuration
	trust   *transit.Trust    // nil if the configuration has no TLS

	ledgerDown  bool // Postgres is unreachable
	gossipSplit bool // the nodes differ in a setting that gossip requires to be equal
}

// Execute runs the checks and prints the report. Its error carries the exit code.
func (c *Command) Execute(ctx context.Context, out io.Writer) error {
	report, err := c.examine(ctx, os.Environ())
	if err != nil {
		return err
	}
	if err := report.write(out, c.JSON); err != nil {
		return err
	}
	if report.ExitCode != failure.Done {
		return failure.Told(report.ExitCode)
	}
	return nil
}

// examine runs the checks. It fails only for invalid flags or a cancelled context.
func (c *Command) examine(ctx context.Context, environ []string) (*Report, error) {
	configured := c.Config != "" || slices.ContainsFunc(environ, func(variable string) bool {
		return strings.HasPrefix(variable, "STOCKD_POSTGRES=") || strings.HasPrefix(variable, "STOCKD_POSTGRES_FILE=")
	})
	edgeAddrs, edgeErr := parseAll(c.Edge, parseEdge)
	sites, siteErr := parseAll(c.Site, parseSite)
	if err := errors.Join(c.validate(configured), edgeErr, siteErr); err != nil {
		return nil, failure.ByMisuse(err)
	}
	e := &examination{Command: c}
	if configured {
		e.readConfig(ctx, environ)
	}
	var probes sync.WaitGroup
	edges := make([]*edge, len(edgeAddrs))
	for i, addr := range edgeAddrs {
		probes.Go(func() { edges[i] = e.checkEdge(ctx, addr) })
	}
	for _, site := range sites {
		probes.Go(func() { e.checkSite(ctx, site) })
	}
	var db *ledgerState
	var nodes []*node
	if e.local != nil {
		probes.Go(func() { e.checkPostgresHosts(ctx) })
		db = e.checkLedger(ctx)
		nodes = e.findNodes(ctx, db)
		e.checkNodes(nodes, db)
	}
	probes.Wait()
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("the check was interrupted: %w", err)
	}
	edges = slices.DeleteFunc(edges, func(x *edge) bool { return x == nil })
	e.compareEdges(edges)
	if db != nil {
		e.checkEvents(db, edges, len(edges) == len(edgeAddrs))
	}
	e.compareKeys(nodes, edges)
	e.compareClocks(db, nodes, edges)
	return e.report(c.Strict), nil
}

func (c *Command) validate(configured bool) error {
	switch {
	case c.Timeout <= 0 || c.Timeout > timeoutMax:
		return fmt.Errorf("--timeout %v: want a duration above 0 and up to %v", c.Timeout, timeoutMax)
	case c.EdgeConnections < 1:
		return fmt.Errorf("--edge-connections %d: want a number above 0", c.EdgeConnections)
	case !configured && len(c.Edge)+len(c.Site) == 0:
		return errors.New("nothing to check: run the command on a node with --config /etc/ticketrush/stockd.toml, " +
			"on an edge with --edge, or anywhere with --site")
	}
	return nil
}

// parseAll parses the values of a repeated flag, and drops duplicates.
func parseAll[T comparable](values []string, parse func(string) (T, error)) (all []T, err error) {
	for _, value := range values {
		parsed, err := parse(value)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(all, parsed) {
			all = append(all, parsed)
		}
	}
	return all, nil
}

// readConfig loads the configuration as a node does. It sets e.local unless the settings or secrets are unusable.
func (e *examination) readConfig(ctx context.Context, environ []string) {
	const fix = "Correct the setting; docs/reference/settings.md describes it."
	loading, cancel := context.WithTimeout(ctx, e.Timeout) // it may resolve host names
	defer cancel()
	c, err := config.Load(loading, e.Config, environ)
	if err == nil {
		e.secrets, err = c.Secrets(environ)
	}
	if err != nil {
		e.invalidConfig = true
		for line := range strings.Lines(strings.TrimPrefix(err.Error(), "invalid configuration:\n")) {
			problem, remedy := splitMessage(strings.TrimSpace(line), fix)
			e.add(levelError, "settings", configSubject, problem, "Run stockd doctor on a node. If this is one: "+remedy)
		}
		return
	}
	e.config, e.local = c, new(serve.CheckupSettings(c, e.secrets))
	e.checkSettings(configSubject, e.local)
	if err := serve.Check(c, e.secrets); err != nil {
		e.addMessage(levelError, "settings", configSubject, err.Error(), fix)
	}
	if c.TLSCertFile != "" || c.TLSCAFile != "" {
		if e.trust, err = transit.OpenTrust(c.TLSCAFile, slog.New(slog.DiscardHandler)); err != nil {
			e.invalidConfig, e.local = true, nil // serve.Check has reported it; the internal key must not go out unencrypted
		}
	}
}

// checkSettings reports the settings of one configuration that are unsuitable for a sale.
func (e *examination) checkSettings(subject string, s *checkup.Settings) {
	for _, text := range s.Warnings {
		e.addMessage(levelWarning, "settings", subject, text, "Change the setting, and restart the node.")
	}
	if s.Sandbox {
		e.add(levelWarning, "settings", subject, "The sandbox is on, so anyone can get tickets without paying.",
			"Set sandbox = false before a real sale, and enable a payment provider (docs/own-shop/payments.md).")
	}
}
