package finance

import (
	"context"
	"database/sql"
	"fmt"
	"time"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/ledger/reconcile"
)

// store has the ledger queries that a Service runs outside a transaction.
type store interface {
	BusinessDayAt(ctx context.Context, now time.Time) (time.Time, error)
	BusinessDayEnds(ctx context.Context) ([]db.BusinessDayEndsRow, error)
	BusinessDays(ctx context.Context) ([]db.BusinessDaysRow, error)
	Closings(ctx context.Context) ([]db.ClosingsRow, error)
	LastClosing(ctx context.Context) (db.LastClosingRow, error)
	SettlementProviders(ctx context.Context) ([]string, error)
}

// reconciler binds the functions of package reconcile to a ledger.
type reconciler struct {
	run         func(context.Context) (*reconcile.Report, error)
	closedRoots func(context.Context) (map[string]reconcile.ClosedRoot, error)
}

// Service performs finance operations on a ledger. It is safe for concurrent use.
type Service struct {
	ledger     store
	pool       *sql.DB
	reconciler *reconciler

	organiser string // restricts queries to one organiser's events; "" means all
}

// New returns the service for an open ledger. It is valid until the ledger is closed.
func New(l *ledger.DB) *Service {
	return &Service{ledger: l, pool: l.SQL(), reconciler: &reconciler{
		run: func(ctx context.Context) (*reconcile.Report, error) {
			return reconcile.Run(ctx, l, reconcile.Options{})
		},
		closedRoots: func(ctx context.Context) (map[string]reconcile.ClosedRoot, error) {
			return reconcile.ClosedRoots(ctx, l)
		},
	}}
}

// Of returns a copy of the service whose Overview, Detail and Export methods are restricted to one organiser's events.
// An empty organiser means all events.
func (d *Service) Of(organiser string) *Service {
	of := *d
	of.organiser = organiser
	return &of
}

// inTx runs f in a transaction without a statement timeout.
func (d *Service) inTx(ctx context.Context, options *sql.TxOptions, f func(tx *sql.Tx) error) error {
	tx, err := d.pool.BeginTx(ledger.WithoutTimeout(ctx), options)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	// The pool allows only index lookups, but queries over whole days and files need scans and other joins.
	const whole = "SET LOCAL enable_seqscan = on; SET LOCAL enable_hashjoin = on; SET LOCAL enable_mergejoin = on; SET " +
		"LOCAL plan_cache_mode = auto"
	if _, err := tx.ExecContext(ctx, whole); err != nil {
		return fmt.Errorf("prepare the transaction: %w", err)
	}
	if err := f(tx); err != nil {
		return err
	}
	return tx.Commit()
}
