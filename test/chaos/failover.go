package chaos

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"sync"
	"time"

	"ticketrush/client/shop"
	"ticketrush/internal/pgtest"
	"ticketrush/ledger/pgdev"
)

// failoverFaults returns the faults that replace the Postgres primary without losing an acknowledged commit.
func failoverFaults() []Fault {
	return []Fault{
		{Name: "primary-crash", About: "the primary killed, its synchronous standby promoted",
			bound: boundFailover, nodes: true, needs: needSynchronous, run: crashPrimary},
		{Name: "primary-silent", About: "SIGSTOP of all processes of the primary, its synchronous standby promoted",
			bound: boundFailover, nodes: true, needs: needSynchronous, run: silencePrimary},
		{Name: "switchover", About: "the primary shut down, and restarted as a standby of its successor",
			bound: boundFailover, nodes: true, needs: needSynchronous, run: switchOver},
		{Name: "standby-stall", About: "the synchronous standby disconnected for 16 s, then promoted after a crash",
			bound: boundFailover, nodes: true, needs: needSynchronous, run: stallStandby},
		{Name: "dump-restore", About: "the ledger dumped and restored to a new server while the nodes keep running",
			bound: boundFailover, nodes: true, needs: needMovable, run: dumpAndRestore},
	}
}

const (
	// resumeMax is how long the harness waits for sales to resume or to halt. It is a guard against hangs, not a bound
	// under test.
	resumeMax = 90 * time.Second
	// outageMax limits how long a deployment may be halted or without a primary.
	outageMax = 3 * time.Minute
	// stallFor is how long the standby stays disconnected. It exceeds every request's deadline, so that the nodes give up
	// on the blocked commits.
	stallFor = 16 * time.Second
	// nameLag is how long the simulated DNS name keeps pointing to the old primary after a switchover.
	nameLag = 4 * time.Second
)

func crashPrimary(ctx context.Context, d *deployment) (time.Duration, error) {
	return d.failOver(ctx, time.Now(), d.servers.primary.Crash)
}

// silencePrimary is a failover in which the old primary stays frozen until sales have resumed. Its kernel still
// acknowledges packets and accepts connections, so only the nodes' own deadlines can detect the failure.
func silencePrimary(ctx context.Context, d *deployment) (time.Duration, error) {
	return d.failOver(ctx, time.Now(), d.servers.primary.Freeze)
}

// failOver takes the primary down with the given function, promotes the standby and waits for sales to resume. It then
// rebuilds the old primary as the spare server.
func (d *deployment) failOver(ctx context.Context, begin time.Time, fail func() error) (time.Duration, error) {
	s := d.servers
	if err := fail(); err != nil {
		return 0, err
	}
	if err := s.promote(ctx); err != nil {
		return 0, err
	}
	s.name.route(s.primary.Addr())
	if err := pgtest.AwaitCommit(ctx, s.primary.Addr()); err != nil {
		return 0, err
	}
	took := time.Since(begin)
	if err := d.awaitSales(ctx, time.Now()); err != nil {
		return 0, err
	}
	return took, s.spare.Rebuild(ctx, s.primary, s.standby)
}

// switchOver restarts the old primary as a standby before the DNS name moves, so that nodes reconnect to a read-only
// server.
func switchOver(ctx context.Context, d *deployment) (time.Duration, error) {
	s, begin := d.servers, time.Now()
	if err := s.primary.Stop(); err != nil {
		return 0, err
	}
	if err := s.promote(ctx); err != nil {
		return 0, err
	}
	if err := s.spare.ResumeAsStandby(ctx); err != nil {
		return 0, err
	}
	if err := errors.Join(pgtest.AwaitCommit(ctx, s.primary.Addr()), shop.Sleep(ctx, nameLag)); err != nil {
		return 0, err
	}
	s.name.route(s.primary.Addr())
	took := time.Since(begin)
	if err := d.awaitSales(ctx, time.Now()); err != nil {
		return 0, err
	}
	return took, s.spare.Follow(ctx, s.standby)
}

// stallStandby disconnects the synchronous standby while tickets are being issued. If a node cancelled the blocked
// commit, it would expose tickets that the following failover loses.
func stallStandby(ctx context.Context, d *deployment) (time.Duration, error) {
	s, begin := d.servers, time.Now()
	if err := d.duringTicketIssue(ctx, func() error { return s.standby.StopReplication(ctx) }); err != nil {
		return 0, err
	}
	if err := shop.Sleep(ctx, stallFor); err != nil {
		return 0, err
	}
	return d.failOver(ctx, begin, s.primary.Crash)
}

// duringTicketIssue calls f while a transaction that issues tickets is blocked by a table lock.
func (d *deployment) duringTicketIssue(ctx context.Context, f func() error) error {
	db, err := sql.Open("postgres", d.dsn())
	if err != nil {
		return err
	}
	defer db.Close()
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	if _, err = tx.ExecContext(ctx, "LOCK TABLE ledger.tickets IN SHARE MODE"); err == nil {
		err = d.servers.primary.Await(ctx, `SELECT EXISTS (SELECT FROM pg_locks l JOIN pg_stat_activity a USING (pid)
			WHERE l.relation = 'ledger.tickets'::regclass AND NOT l.granted AND a.backend_type = 'client backend')`)
	}
	if err == nil {
		err = f()
	}
	return errors.Join(err, tx.Rollback())
}

// dumpAndRestore moves the ledger to a Postgres server with another system identifier. The nodes keep their records of
// acknowledged commits (witness marks), and must find all of those commits in the copy.
func dumpAndRestore(ctx context.Context, d *deployment) (_ time.Duration, err error) {
	s := d.servers
	if s.standby, err = pgtest.Start(ctx); err != nil {
		return 0, err
	}
	begin := time.Now()
	s.name.reject()
	if err := s.primary.Await(ctx, `SELECT NOT EXISTS (SELECT FROM pg_stat_activity
		WHERE backend_type = 'client backend' AND pid <> pg_backend_pid())`); err != nil {
		return 0, err
	}
	dump, err := runTool(ctx, nil, "pg_dump", "--no-owner", "--no-privileges", "--dbname="+s.primary.DSN(database))
	if err != nil {
		return 0, err
	}
	if _, err := runTool(ctx, dump, "psql", "--no-psqlrc", "--set=ON_ERROR_STOP=1", "--single-transaction", "--file=-",
		"--dbname="+s.standby.DSN(database)); err != nil {
		return 0, err
	}
	old := s.primary
	s.primary, s.standby = s.standby, nil
	if err := old.Close(); err != nil {
		return 0, err
	}
	s.name.route(s.primary.Addr())
	s.name.heal()
	took := time.Since(begin)
	return took, d.awaitSales(ctx, time.Now())
}

// runTool runs a Postgres client program and returns its output.
func runTool(ctx context.Context, input []byte, name string, args ...string) ([]byte, error) {
	path, err := pgdev.Tool(name)
	if err != nil {
		return nil, err
	}
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s", name, err, &stderr)
	}
	return out, nil
}

// awaitSales completes a purchase, from hold to ticket, at every node. It records the time elapsed between the given
// start and the last purchase.
func (d *deployment) awaitSales(ctx context.Context, since time.Time) error {
	limited, cancel := context.WithTimeout(ctx, resumeMax)
	defer cancel()
	errs := make([]error, nodes)
	var running sync.WaitGroup
	for node := range nodes {
		running.Go(func() {
			for b := d.buyerAt(node); limited.Err() == nil; {
				if h, ok := b.holdSpare(limited); ok {
					if _, ok := b.buy(limited, h); ok {
						return
					}
				}
				_ = shop.Sleep(limited, 50*time.Millisecond) // the loop condition checks the context
			}
			errs[node] = fmt.Errorf("%w: node %d sold nothing for %v", errViolated, node+1, resumeMax)
		})
	}
	running.Wait()
	d.outcome.Resumed = time.Since(since)
	if err := ctx.Err(); err != nil {
		return err
	}
	return errors.Join(errs...)
}

// buyerAt returns an extra buyer that calls only one node, and does not wait for the crowd's rate limit.
func (d *deployment) buyerAt(node int) *buyer {
	ops := d.ops()
	w := &endpoint{name: ops.name, gaps: ops.gaps, tally: ops.tally, pace: &rateLimiter{}, outage: ops.outage,
		options: shop.Options{URL: d.demo.Ready().API[node], Timeout: ops.options.Timeout}}
	return &buyer{crowd: d.crowd, endpoint: w, rng: rand.New(rand.NewPCG(uint64(node), 9))}
}
