package reconcile

import (
	"context"
	"database/sql"
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/ledger/internal/records"
	"ticketrush/room/merkle"
)

// closingChecks compare closed business days with their signed checkpoints. The database user that owns the schema
// could forge both; only the copies published outside the database reveal that (finance.Service.CheckPublished).
var closingChecks = []check{
	{name: "closed days", about: "the postings of signed days are those that were signed",
		run: checkClosedDays, global: true},
	{name: "balances", about: "the balances of signed days are the sums of their postings",
		run: checkClosedBalances, global: true},
	{name: "signed stock", about: "the chains of stock contain what was signed at the last closing",
		run: checkClosedParts, global: true},
	{name: "signed rows", about: "the invoices, till entries, payouts and audit log of signed days are unchanged",
		run: checkSignedRecords, global: true},
}

// leafBatchSize is the number of leaves that one query reads.
const leafBatchSize = 50_000

// ClosedRoot is the size and root of the Merkle tree over all transfers up to the end of a day.
type ClosedRoot struct {
	Size int64
	Root tlog.Hash
}

// closedRoots computes the Merkle root at the end of each of the given days.
func closedRoots(ctx context.Context, q *db.Queries, days []db.ClosingsRow) ([]ClosedRoot, error) {
	var edge merkle.Edge
	roots := make([]ClosedRoot, 0, len(days))
	for _, d := range days {
		for after := int64(0); ; {
			leaves, err := q.TransferLeaves(ctx, d.Day, after, leafBatchSize)
			if err != nil {
				return nil, err
			}
			for _, l := range leaves {
				edge.Append(tlog.Hash(l.Hash))
			}
			if len(leaves) < leafBatchSize {
				break
			}
			after = leaves[len(leaves)-1].ID
		}
		roots = append(roots, ClosedRoot{Size: edge.Size, Root: edge.Root()})
	}
	return roots, nil
}

// ClosedRoots recomputes the Merkle root at the end of each signed day from the current transfers. The keys are dates
// in the format 2006-01-02.
func ClosedRoots(ctx context.Context, l *ledger.DB) (map[string]ClosedRoot, error) {
	tx, err := l.SQL().BeginTx(ctx, &sql.TxOptions{Isolation: sql.LevelRepeatableRead, ReadOnly: true})
	if err != nil {
		return nil, ledger.Explain(err)
	}
	defer tx.Rollback()
	q := db.New(tx)
	days, err := q.Closings(ctx)
	if err != nil {
		return nil, ledger.Explain(err)
	}
	roots, err := closedRoots(ctx, q, days)
	if err != nil {
		return nil, ledger.Explain(err)
	}
	by := map[string]ClosedRoot{}
	for i, d := range days {
		by[d.Day.Format(time.DateOnly)] = roots[i]
	}
	return by, nil
}

func checkClosedDays(ctx context.Context, r *reconciler) error {
	days, err := r.q.Closings(ctx)
	if err != nil {
		return err
	}
	roots, err := closedRoots(ctx, r.q, days)
	if err != nil {
		return err
	}
	for i, d := range days {
		if i == len(days)-1 {
			r.addRows(roots[i].Size)
		}
		switch {
		case roots[i].Size != d.TreeSize:
			r.addBreak("day "+d.Day.Format(time.DateOnly), "until its end %d postings were signed, the ledger has %d",
				d.TreeSize,
				roots[i].Size)
		case roots[i].Root != tlog.Hash(d.TreeRoot):
			r.addBreak("day "+d.Day.Format(time.DateOnly), "a posting of it or of a day before is not what was signed")
		default:
			continue
		}
		changed, err := r.q.ClosedTransferBreaks(ctx, 3)
		if err != nil {
			return err
		}
		for _, c := range changed {
			row := fmt.Sprintf("transfers %d", c.ID)
			if c.ID == 0 {
				row = "transfers"
			}
			r.addBreak(row, "leaf %d of the tree was another row, or none, when it was signed", c.Leaf)
		}
		break // all later days differ for the same reason
	}
	return nil
}

func checkClosedBalances(ctx context.Context, r *reconciler) error {
	n, err := r.q.ClosedBalanceCount(ctx)
	if err != nil {
		return err
	}
	r.addRows(n)
	rows, err := r.q.ClosedBalanceBreaks(ctx, r.limit())
	for _, b := range rows {
		r.addBreak(fmt.Sprintf("day %s account %s", b.Day.Format(time.DateOnly), b.Account),
			"debits %s and credits %s were signed, its postings are %s and %s",
			formatAmount(b.Debits, b.Currency), formatAmount(b.Credits, b.Currency), formatAmount(b.SumDebits, b.Currency),
			formatAmount(b.SumCredits, b.Currency))
	}
	return err
}

func checkClosedParts(ctx context.Context, r *reconciler) error {
	n, err := r.q.ClosedPartCount(ctx)
	if err != nil {
		return err
	}
	r.addRows(n)
	rows, err := r.q.ClosedPartBreaks(ctx, r.limit())
	for _, p := range rows {
		r.addBreak(fmt.Sprintf("part %d", p.Part), "its batch %d is not the one that was signed on %s", p.Seq,
			p.Day.Format(time.DateOnly))
	}
	return err
}

// checkSignedRecords compares each closing with its checkpoint, and the records of its day with its statement. It has
// no key, so it does not verify the signatures.
func checkSignedRecords(ctx context.Context, r *reconciler) error {
	closings, err := r.q.ClosingRecords(ctx)
	if err != nil {
		return err
	}
	signed := make([]records.Signed, len(closings))
	prev := db.ClosingRecordsRow{}
	emptyRoot := new(merkle.Edge).Root()
	prev.TreeRoot = emptyRoot[:]
	for i, c := range closings {
		signed[i].Day = c.Day.Format(time.DateOnly)
		_, rest, _ := strings.Cut(c.Checkpoint, "\nstock ")
		stock, _, _ := strings.Cut(rest, "\n")
		signed[i].Stock, _ = tlog.ParseHash(stock) // if invalid, it matches no statement
		if !strings.Contains(c.Checkpoint, checkpointBody(c, prev, stock)) || c.Transfers != c.TreeSize-prev.TreeSize {
			r.addBreak("day_closings of day "+signed[i].Day, "its columns are not what its checkpoint states")
		}
		prev = c
	}
	result, err := records.Verify(ctx, r.q, closings, signed)
	if err != nil {
		return err
	}
	r.addRows(result.Rows)
	for _, d := range result.Differences {
		r.addBreak(d.Subject(), "%s", d.Text)
	}
	return nil
}

// checkpointBody returns the text that a closing's checkpoint must have between its origin and its signature.
func checkpointBody(c, prev db.ClosingRecordsRow, stock string) string {
	b64 := base64.StdEncoding.EncodeToString
	body := fmt.Sprintf("\n%d\n%s\nday %s\nprevious %d %s\nstock %s\nbreaks %d\n", c.TreeSize, b64(c.TreeRoot),
		c.Day.Format(time.DateOnly), prev.TreeSize, b64(prev.TreeRoot), stock, c.Breaks)
	if c.Accepted != "" {
		body += "accepted " + c.Accepted + "\n"
	}
	return body + "\n"
}
