package reconcile

import (
	"context"
	"database/sql"
	"fmt"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/room/merkle"
)

// closingChecks compare closed days with their signed statements. The schema owner could forge all of this data; only
// the published checkpoints reveal that (finance.Service.CheckPublished).
var closingChecks = []check{
	{name: "closed days", about: "the postings of signed days are those that were signed",
		run: checkClosedDays, whole: true},
	{name: "balances", about: "the balances of signed days are the sums of their postings",
		run: checkClosedBalances, whole: true},
	{name: "signed stock", about: "the chains of stock contain what was signed at the last closing",
		run: checkClosedParts, whole: true},
}

// leafBatchSize is the number of leaves that one query reads.
const leafBatchSize = 50_000

// ClosedRoot is the tree over the transfers of all days up to one, computed from the ledger.
type ClosedRoot struct {
	Size int64
	Root tlog.Hash
}

// closedRoots computes the tree at the end of each signed day from the transfers.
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

// ClosedRoots computes the tree at the end of each signed day from the current transfers. The keys are days, as
// 2006-01-02.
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
			r.rows(roots[i].Size)
		}
		switch {
		case roots[i].Size != d.TreeSize:
			r.broken("day "+d.Day.Format(time.DateOnly), "until its end %d postings were signed, the ledger has %d", d.TreeSize,
				roots[i].Size)
		case roots[i].Root != tlog.Hash(d.TreeRoot):
			r.broken("day "+d.Day.Format(time.DateOnly), "a posting of it or of a day before is not what was signed")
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
			r.broken(row, "leaf %d of the tree was another row, or none, when it was signed", c.Leaf)
		}
		break // all later days differ for the same reason
	}
	return nil
}

func checkClosedBalances(ctx context.Context, r *reconciler) error {
	rows, err := r.q.ClosedBalanceBreaks(ctx, r.limit())
	for _, b := range rows {
		r.broken(fmt.Sprintf("day %s account %s", b.Day.Format(time.DateOnly), b.Account),
			"debits %s and credits %s were signed, its postings are %s and %s",
			major(b.Debits, b.Currency), major(b.Credits, b.Currency), major(b.SumDebits, b.Currency),
			major(b.SumCredits, b.Currency))
	}
	return err
}

func checkClosedParts(ctx context.Context, r *reconciler) error {
	rows, err := r.q.ClosedPartBreaks(ctx, r.limit())
	for _, p := range rows {
		r.broken(fmt.Sprintf("part %d", p.Part), "its batch %d is not the one that was signed on %s", p.Seq,
			p.Day.Format(time.DateOnly))
	}
	return err
}
