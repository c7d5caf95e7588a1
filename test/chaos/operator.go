package chaos

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lib/pq"
)

// command runs stockd in the deployment's directory as an operator would, and returns its standard output.
func (d *deployment) command(ctx context.Context, args ...string) (string, error) {
	ready := d.demo.Ready()
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, d.stockd, args...)
	cmd.Dir, cmd.Stderr = d.dir, &stderr
	cmd.Env = []string{"STOCKD_POSTGRES=" + d.dsn(), "STOCKD_URL=" + ready.API[0], "STOCKD_API_KEY=" + ready.APIKey,
		"STOCKD_CONFIG=" + filepath.Join(ready.Logs, "..", "node-1.toml")}
	out, err := cmd.Output()
	line := "stockd " + strings.Join(args, " ")
	fmt.Fprintf(&d.transcript, "$ %s\n%s%s\n", line, out, &stderr)
	if err != nil {
		return string(out), fmt.Errorf("%s: %w: %s", line, err, &stderr)
	}
	return string(out), nil
}

func (d *deployment) writeFile(name, text string) error {
	return os.WriteFile(filepath.Join(d.dir, name), []byte(text), 0o600)
}

// query reads one value from the ledger's current primary.
func (d *deployment) query(ctx context.Context, dest any, query string, args ...any) error {
	db, err := sql.Open("postgres", d.dsn())
	if err != nil {
		return err
	}
	defer db.Close()
	return db.QueryRowContext(ctx, query, args...).Scan(dest)
}

// missingTickets returns the tickets for which the ledger has no exactly matching code.
func (d *deployment) missingTickets(ctx context.Context, tickets []receipt) ([]receipt, error) {
	var codes pq.StringArray
	if err := d.query(ctx, &codes, "SELECT array_agg(code) FROM ledger.tickets"); err != nil {
		return nil, fmt.Errorf("read the ledger's tickets: %w", err)
	}
	slices.Sort(codes)
	return slices.DeleteFunc(slices.Clone(tickets), func(t receipt) bool {
		_, found := slices.BinarySearch(codes, t.Code)
		return found
	}), nil
}

// haltedProblem is the problem type of requests that are rejected during a halt.
const haltedProblem = "ledger-halted"

// haltReason returns the reason for the ledger's halt, or NULL if it is not halted.
func (d *deployment) haltReason(ctx context.Context) (reason sql.NullString, err error) {
	err = d.query(ctx, &reason, "SELECT CASE WHEN halted_at IS NOT NULL THEN halt_reason END FROM ledger.identity")
	return reason, err
}

// checkNotHalted returns errViolated if the ledger is halted, or if a client ever received a ledger-halted error.
func (d *deployment) checkNotHalted(ctx context.Context) error {
	reason, err := d.haltReason(ctx)
	if responses := d.tally.count(haltedProblem); reason.Valid || responses > 0 {
		return fmt.Errorf("%w: sales halted although no commit was lost (reason %q, %d responses %s)", errViolated,
			reason.String, responses, haltedProblem)
	}
	return err
}
