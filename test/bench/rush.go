package bench

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"ticketrush/internal/bound"
	"ticketrush/stockd/demo"
)

// rushRatioMax limits the CPU time and the memory of a rush, relative to those of the version in Options.Before.
const rushRatioMax = 1.25

var rushPrograms = []string{"postgres", "node", "edge"}

// rushResult holds the cost of one rush.
type rushResult struct {
	took   time.Duration
	orders float64                  // paid
	cpu    map[string]time.Duration // by program
	memory float64                  // the nodes' peak resident memory together, in MB
}

func (r *rushResult) cpuPerOrder(programs ...string) (ms float64) {
	for _, program := range programs {
		ms += r.cpu[program].Seconds() * 1000 / r.orders
	}
	return ms
}

// Rushes runs the demo's rush with the given number of fans, and writes the servers' CPU time per paid order and the
// nodes' memory. If Options.Before is set, that version's fans buy from both versions: newer fans would send it
// requests that its pages never made. Rushes must run in the repository's root.
func Rushes(ctx context.Context, o Options, fans int, out io.Writer) error {
	caddyfile, err := os.ReadFile("Caddyfile")
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "ticketrush-bench-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }() // best effort
	path := filepath.Join(dir, "Caddyfile")
	caddyfile = bytes.Replace(caddyfile, []byte("pass 10m"), []byte("pass 1m"), 1) // as `stockd demo --rush` does
	if err := os.WriteFile(path, caddyfile, 0o600); err != nil {
		return err
	}
	versions := [][2]string{{o.Stockd, o.Caddy}}
	if o.Before != "" { // its Caddy is in the same directory, as scripts/released.sh leaves it
		versions = append(versions, [2]string{o.Before, filepath.Join(filepath.Dir(o.Before), "caddy")})
	}
	fmt.Fprintf(out, "\nthe demo's rush, %d fans; CPU ms per paid order\n%-8s %8s %7s %9s %7s %7s %7s %16s\n", fans, "",
		"took", "orders", "Postgres", "nodes", "edge", "total", "node memory MB")
	var results []rushResult
	for i, v := range versions {
		r, err := runRush(ctx, o, fans, exec.CommandContext(ctx, v[0], "demo", "--caddy", v[1], "--caddyfile", path))
		if err != nil {
			return fmt.Errorf("%s: %w", v[0], err)
		}
		fmt.Fprintf(out, "%-8s %8v %7.0f %9.1f %7.1f %7.1f %7.1f %16.0f\n", []string{"now", "before"}[i],
			r.took.Round(time.Second), r.orders, r.cpuPerOrder("postgres"), r.cpuPerOrder("node"), r.cpuPerOrder("edge"),
			r.cpuPerOrder(rushPrograms...), r.memory)
		results = append(results, r)
	}
	if o.Before != "" {
		now, before := results[0], results[1]
		bound.AtMost(o.Bounds, "a rush, CPU time per paid order over -before",
			now.cpuPerOrder(rushPrograms...)/before.cpuPerOrder(rushPrograms...), rushRatioMax)
		bound.AtMost(o.Bounds, "a rush, peak memory of the nodes over -before", now.memory/before.memory, rushRatioMax)
	}
	return nil
}

// runRush starts a demo, sends fans to it, and stops it.
func runRush(ctx context.Context, o Options, fans int, server *exec.Cmd) (r rushResult, err error) {
	lines, err := server.StdoutPipe()
	if err != nil {
		return r, err
	}
	server.Cancel = func() error { return server.Process.Signal(os.Interrupt) }
	if err := server.Start(); err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, server.Cancel(), server.Wait()) }()
	var ready demo.Ready
	for scanner := bufio.NewScanner(lines); !ready.Ready && scanner.Scan(); {
		_ = json.Unmarshal(scanner.Bytes(), &ready) // only the last line is JSON
	}
	if !ready.Ready {
		return r, errors.New("the demo did not start; run it by hand to see why")
	}
	programs, begin := childrenByProgram(server.Process.Pid), time.Now()
	r.cpu = map[string]time.Duration{}
	for program, pids := range programs {
		r.cpu[program] = -processorTime(pids)
	}
	crowd := exec.CommandContext(ctx, cmp.Or(o.Before, o.Stockd), "rush", "--url", ready.Site,
		"--fans", strconv.Itoa(fans), "--deadline", "30m")
	crowd.Stdout = o.Out
	if err := crowd.Run(); err != nil {
		return r, fmt.Errorf("the rush: %w", err)
	}
	r.took, r.memory = time.Since(begin), peakMemory(programs["node"])/1e6
	for program, pids := range programs {
		r.cpu[program] += processorTime(pids)
	}
	return r, queryRow(ctx, ready.Postgres, "SELECT count(*) FROM ledger.payments WHERE placed", &r.orders)
}
