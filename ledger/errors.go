package ledger

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"

	"github.com/lib/pq"

	"ticketrush/internal/pgconn"
	"ticketrush/ledger/db"
)

// ErrUnknown means that a flush may or may not have committed, because the connection broke or the response was lost.
// Resend the same batch on a new lane until the outcome is known.
var ErrUnknown = errors.New("the outcome of the flush is unknown")

// ErrUnavailable means that Postgres is unreachable or temporarily rejects requests.
var ErrUnavailable = pgconn.ErrUnavailable

// ErrNotFound means that there is no such row.
var ErrNotFound = sql.ErrNoRows

// ErrStale means that a row has changed since the caller read it.
var ErrStale = errors.New("changed since it was read")

// ErrExists means that a write violated a unique constraint.
var ErrExists = errors.New("already in the ledger")

// ConstraintError means that the database rejected a batch and wrote none of it. It indicates a bug, or a mismatch
// between memory and the ledger. The caller should raise an alarm, discard its in-memory state and reload it.
type ConstraintError struct {
	Code       string // SQLSTATE
	Constraint string // constraint name, if any
	Message    string
}

func (e *ConstraintError) Error() string {
	return fmt.Sprintf("the ledger rejected the batch (%s %s): %s", e.Code, e.Constraint, e.Message)
}

// The SQLSTATEs of ledger.raise_halted and ledger.require_format.
const (
	haltedState = "55H01"
	formatState = "55F01"
)

// errorMapper wraps a db.DBTX and translates driver errors into this package's errors.
type errorMapper struct{ db.DBTX }

// ExecContext implements db.DBTX.
func (e errorMapper) ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error) {
	r, err := e.DBTX.ExecContext(ctx, query, args...)
	return r, translateError(err)
}

// QueryContext implements db.DBTX.
func (e errorMapper) QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	rows, err := e.DBTX.QueryContext(ctx, query, args...)
	return rows, translateError(err)
}

// QueryRowContext implements db.DBTX.
func (e errorMapper) QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row {
	row := e.DBTX.QueryRowContext(ctx, query, args...)
	if row.Err() == nil {
		return row
	}
	return failedRow(translateError(row.Err()))
}

// failedRow returns a row whose Scan returns err.
func failedRow(err error) *sql.Row {
	failing := sql.OpenDB(failingConnector{err})
	defer failing.Close()
	return failing.QueryRowContext(context.Background(), "")
}

// failingConnector is a driver.Connector that always fails. database/sql offers no other way to build a Row that holds
// a given error.
type failingConnector struct{ err error }

func (u failingConnector) Connect(context.Context) (driver.Conn, error) { return nil, u.err }
func (u failingConnector) Driver() driver.Driver                        { return nil }

// Explain translates a Postgres or network error into this package's errors. Use it for queries run through DB.SQL.
func Explain(err error) error { return translateError(err) }

func translateError(err error) error {
	if err == nil || errors.Is(err, ErrUnavailable) {
		return err
	}
	var p *pq.Error
	if errors.As(err, &p) {
		if p.Code == "42P05" || p.Code == "26000" { // a prepared statement of another session, or a missing one
			return fmt.Errorf("%w (%w)", pgconn.ErrPooler, err)
		}
		if p.Code == haltedState {
			return fmt.Errorf("%w. %s", ErrHalted, HaltRemedy)
		}
		if p.Code == formatState {
			return ErrNotFinalized
		}
		switch p.Code.Class() {
		case "08", "57", "53", "55", "40": // connection, operator intervention, resources, lock timeout, deadlock
			return fmt.Errorf("%w: %w", ErrUnavailable, err)
		case "42":
			// undefined table, column or function
			if p.Code == "42P01" || p.Code == "42703" || p.Code == "42883" || p.Code == "3F000" {
				return fmt.Errorf("the database's ledger schema is missing or does not match this program: run `stockd migrate` "+
					"(%w)", err)
			}
		case "23":
			if p.Code == "23505" {
				return fmt.Errorf("%w: %w", ErrExists, err)
			}
		}
		return err
	}
	var n net.Error
	if errors.As(err, &n) || errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, os.ErrNotExist) || isBroken(err) {
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return err
}

// isBroken reports whether the connection ended unexpectedly.
func isBroken(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, driver.ErrBadConn) ||
		errors.Is(err, net.ErrClosed)
}
