package finance

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/lib/pq"
	"github.com/lib/pq/pqerror"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"ticketrush/ledger/db"
	"ticketrush/ledger/internal/records"
	"ticketrush/ledger/reconcile"
)

// Errors of Close.
var (
	// ErrDay means that the requested business day cannot be closed, or that no day was specified and the open day has not
	// ended.
	ErrDay = errors.New("this business day cannot be closed")
	// ErrBreaks means that the day is closed to postings but not signed, because reconciliation found discrepancies.
	ErrBreaks = errors.New("there are breaks")
)

// CloseOptions selects the day to close.
type CloseOptions struct {
	// Day is the date at midnight UTC. Zero selects the closed but unsigned days, or else the open day if it has ended.
	Day    time.Time
	Key    note.Signer
	By     string // name of the person who closes
	Accept string // one line with the reason for signing despite discrepancies
	Now    time.Time
}

// Closed describes a business day that was closed and signed.
type Closed struct {
	Day        string
	Transfers  int64
	Size       int64 // of the tree
	Checkpoint string
	Report     *reconcile.Report // nil if an earlier call signed the day
}

// Close closes the open business day and signs all unsigned days in order. Every step is idempotent, so another call
// resumes after a failure. With ErrBreaks, it returns the report that lists the discrepancies.
func (d *Service) Close(ctx context.Context, o CloseOptions) ([]Closed, *reconcile.Report, error) {
	if strings.ContainsFunc(o.Accept, unicode.IsControl) {
		return nil, nil, fmt.Errorf("%w: the reason must be one line of text", ErrDay)
	}
	days, err := d.ledger.BusinessDays(ctx)
	if err != nil {
		return nil, nil, err
	}
	today, err := d.ledger.BusinessDayAt(ctx, o.Now)
	if err != nil {
		return nil, nil, err
	}
	zone, err := d.Zone(ctx, o.Now)
	if err != nil {
		return nil, nil, err
	}
	until, err := o.target(days, today, zone)
	if err != nil {
		return nil, nil, err
	}
	var done []Closed
	for _, b := range days {
		switch {
		case b.Day.After(until):
			return done, nil, nil
		case b.Signed && b.Day.Equal(until):
			done = append(done, Closed{Day: b.Day.Format(day), Transfers: b.Transfers,
				Size: b.TreeSize, Checkpoint: b.Checkpoint})
			continue
		case b.Signed:
			continue
		}
		if !b.ClosedAt.Valid {
			if err := d.closeDay(ctx, b.Day, o.Now); err != nil {
				return done, nil, err
			}
		}
		if err := records.AwaitWriters(ctx, db.New(d.pool)); err != nil {
			return done, nil, fmt.Errorf("%s is closed but not signed: %w", b.Day.Format(day), err)
		}
		report, err := d.reconciler.run(ctx)
		if err != nil {
			return done, nil, err
		}
		if !report.OK && o.Accept == "" {
			return done, report, fmt.Errorf("%s is closed but not signed: %w", b.Day.Format(day), ErrBreaks)
		}
		c, err := d.sign(ctx, b.Day, report, o)
		if err != nil {
			return done, nil, fmt.Errorf("sign %s: %w", b.Day.Format(day), err)
		}
		done = append(done, *c)
	}
	return done, nil, nil
}

// target returns the last day to close and sign.
func (o CloseOptions) target(days []db.BusinessDaysRow, today time.Time, zone *time.Location) (time.Time, error) {
	var unsigned, open, ends time.Time
	known := false
	for _, b := range days {
		if !b.ClosedAt.Valid {
			open, ends = b.Day, b.EndsAt
		} else if !b.Signed {
			unsigned = b.Day
		}
		known = known || b.Day.Equal(o.Day)
	}
	switch {
	case o.Day.IsZero() && !unsigned.IsZero():
		return unsigned, nil
	case o.Day.IsZero() && !ends.After(o.Now):
		return open, nil
	case o.Day.IsZero():
		return open, fmt.Errorf("%w: the open day, %s, has not ended: it ends on %s; to close it now, name it: --day %[2]s",
			ErrDay, open.Format(day),
			ends.In(zone).Format("2006-01-02 at 15:04 MST"))
	case !known:
		return open, fmt.Errorf("%w: the ledger has no business day %s; %s is open", ErrDay,
			o.Day.Format(day), open.Format(day))
	case o.Day.After(today):
		return open, fmt.Errorf("%w: %s has not begun", ErrDay, o.Day.Format(day))
	}
	return o.Day, nil
}

// closeAttempts limits the attempts to lock the postings in order to close a business day. Each attempt times out after
// a second, because new postings are blocked while it waits for transactions in flight.
const closeAttempts = 20

func (d *Service) closeDay(ctx context.Context, of, now time.Time) error {
	for try := 1; ; try++ {
		closed := false
		err := d.inTx(ctx, nil, func(tx *sql.Tx) error {
			if _, err := tx.ExecContext(ctx, "SET LOCAL lock_timeout = '1s'"); err != nil {
				return err
			}
			var err error
			closed, err = db.New(tx).CloseOpenDay(ctx, of, now, now)
			return err
		})
		switch {
		case pq.As(err, pqerror.LockNotAvailable) != nil && try < closeAttempts:
			continue
		case err != nil:
			return fmt.Errorf("close %s: %w", of.Format(day), err)
		case !closed:
			return fmt.Errorf("%w: another process has just closed it; run this again", ErrDay)
		}
		return nil
	}
}

// sign stores the balances, the Merkle tree, the records statement and the signed checkpoint of a closed day in one
// transaction. A closed day no longer changes, so signing blocks no writer.
func (d *Service) sign(ctx context.Context, of time.Time, report *reconcile.Report, o CloseOptions) (*Closed, error) {
	done := &Closed{Day: of.Format(day), Report: report}
	err := d.inTx(ctx, nil, func(tx *sql.Tx) error {
		if err := db.New(tx).ClosingLock(ctx); err != nil {
			return err
		}
		c := Checkpoint{Origin: o.Key.Name(), Day: done.Day, PrevRoot: emptyRoot, Breaks: report.Breaks()}
		if c.Breaks > 0 {
			c.Accepted = o.Accept
		}
		switch last, err := db.New(tx).LastClosing(ctx); {
		case err == nil:
			c.PrevSize, c.PrevRoot = last.TreeSize, tlog.Hash(last.TreeRoot)
		case !errors.Is(err, sql.ErrNoRows):
			return err
		}
		tree, err := d.loadTree(ctx, tx, c.PrevSize)
		if err != nil {
			return err
		}
		if done.Transfers, err = d.extend(ctx, tx, tree, of); err != nil {
			return err
		}
		c.Size = tree.size
		if c.Root, err = tree.root(); err != nil {
			return err
		}
		if err := db.New(tx).BalancesInsert(ctx, of); err != nil {
			return err
		}
		stock, err := db.New(tx).ClosingPartsInsert(ctx, of)
		if err != nil {
			return err
		}
		statement, err := records.New(ctx, db.New(tx), of, tlog.Hash(stock))
		if err != nil {
			return err
		}
		c.Stock = records.Binding(statement.Text())
		if done.Checkpoint, err = c.sign(o.Key); err != nil {
			return err
		}
		text, err := json.Marshal(report)
		if err != nil {
			return err
		}
		done.Size = c.Size
		return db.New(tx).ClosingInsert(ctx, db.ClosingInsertParams{
			Day: of, Transfers: done.Transfers, TreeSize: c.Size, TreeRoot: c.Root[:], Breaks: int32(c.Breaks),
			Accepted: c.Accepted, Report: text, Records: statement.Text(),
			Checkpoint: done.Checkpoint, SignedBy: o.By, SignedAt: o.Now,
		})
	})
	return done, err
}
