package finance

import (
	"context"
	"database/sql"
	"fmt"

	"ticketrush/ledger"
)

// Desk is the finance desk of a ledger. It is safe for concurrent use.
type Desk struct {
	ledger *ledger.DB
	pool   *sql.DB

	organiser string // limits it to one organiser's events; "": all events
}

// New returns the finance desk of an open ledger. Closing the ledger closes it.
func New(l *ledger.DB) *Desk { return &Desk{ledger: l, pool: l.SQL()} }

// Of returns a desk whose Overview, Detail and Export are limited to the events of one organiser; "" means all.
func (d *Desk) Of(organiser string) *Desk {
	of := *d
	of.organiser = organiser
	return &of
}

// inTx runs f in a transaction. Read-only ones see one snapshot.
func (d *Desk) inTx(ctx context.Context, options *sql.TxOptions, f func(tx *sql.Tx) error) error {
	tx, err := d.pool.BeginTx(ledger.WithoutTimeout(ctx), options)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	// The pool's plans are for single rows. Work on whole days and files may need scans and other joins.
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
