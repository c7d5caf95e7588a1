package records

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"ticketrush/ledger/db"
)

// dated lists the tables that have a signing_day. Deposits and invoice payments lock their day as postings do, and the
// other sections follow the invoices.
var dated = []string{"ledger.audit_log", "ledger.desk_payments", "ledger.invoices", "ledger.payouts"}

const (
	writerPoll    = 20 * time.Millisecond
	writerTimeout = 30 * time.Second
)

// AwaitWriters waits until the transactions that are now writing records have ended. After that, no row can appear in a
// day that is already closed: an insert locks its table before it reads the open day. It blocks no writer.
func AwaitWriters(ctx context.Context, q *db.Queries) error {
	pending, err := q.RecordWriters(ctx, dated)
	timeout := time.After(writerTimeout)
	for err == nil && len(pending) > 0 {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-timeout:
			return fmt.Errorf("a transaction has been writing invoices, till entries, payouts or the audit log for %v "+
				"(virtualtransaction %s in pg_locks): run this again when it has ended", writerTimeout, pending[0])
		case <-time.After(writerPoll):
		}
		var active []string
		active, err = q.RecordWriters(ctx, dated)
		pending = slices.DeleteFunc(pending, func(id string) bool { return !slices.Contains(active, id) })
	}
	return err
}

// New returns the statement of a closed day. It includes the earlier days that have no statement, because an older
// program signed them. The caller must have called AwaitWriters since the day closed.
func New(ctx context.Context, q *db.Queries, day time.Time, stock tlog.Hash) (*Statement, error) {
	closings, err := q.ClosingRecords(ctx)
	if err != nil {
		return nil, err
	}
	s := &Statement{Day: day.Format(time.DateOnly), Stock: stock}
	if s.ClosedAt, err = q.DayClosedAt(ctx, day); err != nil {
		return nil, err
	}
	var ends []string
	for _, c := range closings {
		if c.Records != "" {
			ends = append(ends, c.Day.Format(time.DateOnly))
		}
	}
	period := len(ends)
	now, err := readDigests(ctx, q, append(ends, s.Day), period)
	if err != nil {
		return nil, err
	}
	for _, name := range sections {
		s.Tables = append(s.Tables, now.table(period, name))
	}
	return s, nil
}

// digests has the current state of each table in each period, which is the range of days of one statement.
type digests map[periodTable]Table

type periodTable struct {
	period int
	name   string
}

// readDigests hashes the periods that end on the given days, from number first on.
func readDigests(ctx context.Context, q *db.Queries, ends []string, first int) (digests, error) {
	rows, err := q.RecordDigests(ctx, int32(first), ends)
	all := digests{}
	for _, r := range rows {
		all[periodTable{int(r.Period), r.Name}] = Table{Name: r.Name, Rows: r.Count, Digest: tlog.Hash(r.Digest)}
	}
	return all, err
}

func (d digests) table(period int, name string) Table {
	if t, ok := d[periodTable{period, name}]; ok {
		return t
	}
	return Table{Name: name, Digest: sha256.Sum256(nil)}
}
