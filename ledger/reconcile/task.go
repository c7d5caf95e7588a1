package reconcile

import (
	"context"
	"database/sql"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/lib/pq"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
)

// readSettings configures transactions that read whole tables. Parallel workers are disabled, because there is already
// a connection per CPU, and they would build the same hash tables again.
const readSettings = "SET LOCAL plan_cache_mode = auto; SET LOCAL work_mem = '64MB'; SET LOCAL " +
	"max_parallel_workers_per_gather = 0; " +
	"SET LOCAL idle_in_transaction_session_timeout = 0; SET LOCAL statement_timeout = 0; "

// beginScan begins a read-only transaction for full table scans. It imports snapshot unless that is empty.
func beginScan(ctx context.Context, pool *sql.DB, snapshot string) (*sql.Tx, error) {
	tx, err := pool.BeginTx(ledger.WithoutTimeout(ctx), &sql.TxOptions{Isolation: sql.LevelRepeatableRead, ReadOnly: true})
	if err != nil {
		return nil, ledger.Explain(err)
	}
	if snapshot != "" { // must come first
		if _, err := tx.ExecContext(ctx, "SET TRANSACTION SNAPSHOT "+pq.QuoteLiteral(snapshot)); err != nil {
			_ = tx.Rollback()
			return nil, ledger.Explain(err)
		}
	}
	if _, err := tx.ExecContext(ctx, readSettings+anyPlan); err != nil {
		_ = tx.Rollback()
		return nil, ledger.Explain(err)
	}
	return tx, nil
}

// Planner settings: unrestricted, or index scans only, which return rows in order without a sort.
const (
	anyPlan = "SET LOCAL enable_seqscan = on; SET LOCAL enable_hashjoin = on; SET LOCAL enable_mergejoin = on; SET " +
		"LOCAL enable_bitmapscan = on"
	byIndex = "SET LOCAL enable_seqscan = off; SET LOCAL enable_hashjoin = off; SET LOCAL enable_mergejoin = off; SET " +
		"LOCAL enable_bitmapscan = off"
)

// task is a unit of work for one connection: one check, or a subset of the rows of several checks.
type task struct {
	checks []string // names of the checks
	plans  string
	run    func(context.Context, *reconciler) error
	found  []Check
	err    error
}

// newTasks returns all tasks, the slowest first.
func newTasks(event int32) (all []*task) {
	for i := range walkShards {
		all = append(all, &task{checks: journalChecks, plans: byIndex, run: walkJournal(i)})
	}
	all = append(all, &task{checks: providerChecks, plans: anyPlan, run: checkProviders})
	for _, d := range derivations {
		if event == 0 || !d.global {
			all = append(all, &task{checks: []string{d.check}, plans: anyPlan, run: d.run})
		}
	}
	for _, c := range checksOf(event) {
		if file := rowRules[c.name]; file != "" {
			all = append(all, &task{checks: []string{c.name}, plans: anyPlan, run: checkRows(file)})
		}
		if c.run != nil {
			all = append(all, &task{checks: []string{c.name}, plans: anyPlan, run: c.run})
		}
	}
	return all
}

// runChecks runs all tasks in the snapshot of tx, each with a copy of base. It uses one connection more than there are
// CPUs, because connections also wait for I/O.
func runChecks(ctx context.Context, pool *sql.DB, tx *sql.Tx, base reconciler) ([]Check, error) {
	var rows db.StockRowsRow
	all := append(newTasks(base.event), &task{checks: []string{"chain"}, plans: anyPlan,
		run: func(ctx context.Context, r *reconciler) (err error) {
			rows, err = r.q.StockRows(ctx, r.event)
			return err
		}})
	connections := min(runtime.GOMAXPROCS(0)+1, len(all))
	if limit := pool.Stats().MaxOpenConnections; limit > 0 {
		connections = min(connections, limit-1)
	}
	base.totals = sync.OnceValues(func() (db.OrderTotalsRow, error) { return db.New(tx).OrderTotals(ctx, base.event) })
	if connections < 2 {
		for _, s := range all {
			s.execute(ctx, tx, base)
		}
	} else if err := runParallel(ctx, pool, tx, connections, all, base); err != nil {
		return nil, err
	}
	found, err := mergeResults(all, checksOf(base.event), base.maxBreaks)
	if err != nil {
		return nil, err
	}
	checkCoverage(&rows, found, base.event, base.maxBreaks)
	return found, nil
}

// runParallel distributes the tasks over the given number of connections.
func runParallel(ctx context.Context, pool *sql.DB, tx *sql.Tx, connections int, all []*task, base reconciler) error {
	snapshot, err := db.New(tx).SnapshotExport(ctx)
	if err != nil {
		return fmt.Errorf("snapshot export: %w", ledger.Explain(err))
	}
	next := make(chan *task, len(all))
	for _, s := range all {
		next <- s
	}
	close(next)
	var group sync.WaitGroup
	failed := make(chan error, connections)
	for range connections {
		group.Go(func() {
			own, err := beginScan(ctx, pool, snapshot)
			if err != nil {
				failed <- fmt.Errorf("worker connection: %w", err)
				return
			}
			defer own.Rollback()
			for s := range next {
				s.execute(ctx, own, base)
			}
		})
	}
	group.Wait()
	select {
	case err := <-failed:
		return err
	default:
		return nil
	}
}

func (s *task) execute(ctx context.Context, tx *sql.Tx, r reconciler) {
	start := time.Now()
	for _, name := range s.checks {
		s.found = append(s.found, Check{Name: name})
	}
	r.tx, r.q, r.found = tx, db.New(tx), s.found
	r.tally = r.tallyFor(s.checks[0])
	if _, s.err = tx.ExecContext(ctx, s.plans); s.err == nil {
		s.err = s.run(ctx, &r)
	}
	s.found[0].Took = time.Since(start)
}

// mergeResults combines the results of all tasks for each check. Took is the sum of their durations.
func mergeResults(all []*task, checks []check, limit int32) ([]Check, error) {
	out := make([]Check, len(checks))
	for i, c := range checks {
		out[i] = Check{Name: c.name, About: c.about, Breaks: []Break{}}
	}
	for _, s := range all {
		if s.err != nil {
			return nil, fmt.Errorf("%s: %w", s.checks[0], ledger.Explain(s.err))
		}
		for _, found := range s.found {
			i := slices.IndexFunc(out, func(c Check) bool { return c.Name == found.Name })
			if i < 0 {
				continue // a by-product of another check, not requested
			}
			c := &out[i]
			c.Rows += found.Rows
			c.Took += found.Took
			c.Breaks = append(c.Breaks, found.Breaks...)
			c.More = c.More || found.More
			if len(c.Breaks) > int(limit) {
				c.Breaks, c.More = c.Breaks[:limit], true
			}
		}
	}
	return out, nil
}
