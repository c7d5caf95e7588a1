package finance

import (
	"context"
	"database/sql"
	"encoding/csv"
	"io"
	"time"

	"ticketrush/ledger/db"
	"ticketrush/ledger/money"
)

// SandboxSettlement writes all settlements of the sandbox payment provider as a file in the generic format, and returns
// the number of lines. Repeated calls write the same lines.
func (d *Service) SandboxSettlement(ctx context.Context, w io.Writer) (lines int, err error) {
	out := csv.NewWriter(w)
	err = d.inTx(ctx, &sql.TxOptions{ReadOnly: true}, func(tx *sql.Tx) error {
		rows, err := tx.QueryContext(ctx, db.SandboxSettlement)
		if err != nil {
			return err
		}
		defer rows.Close()
		if err := out.Write([]string{"txn", "category", "ref", "gross", "fee", "net", "currency", "at"}); err != nil {
			return err
		}
		for ; rows.Next(); lines++ {
			var txn, category, ref, currency string
			var gross, fee int64
			var at time.Time
			if err := rows.Scan(&txn, &category, &ref, &gross, &fee, &currency, &at); err != nil {
				return err
			}
			if err := out.Write([]string{
				txn, category, ref, money.Format(gross, currency), money.Format(fee, currency), money.Format(gross-fee, currency),
				currency, at.UTC().Format(time.DateTime),
			}); err != nil {
				return err
			}
		}
		return rows.Err()
	})
	out.Flush()
	if err == nil {
		err = out.Error()
	}
	return lines, err
}
