package finance_test

import (
	"context"
	"io"
	"os"
	"regexp"
	"strconv"
	"testing"
	"time"

	"ticketrush/internal/bound"
	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/ledger/finance"
)

const exportRows = 1_000_000

// ledgerWithPostings returns a ledger with a million postings and nothing else. It inserts them without triggers,
// because only reading matters.
func ledgerWithPostings(b *testing.B) *ledger.DB {
	b.Helper()
	database := testkit.Database(b, "million", func(ctx context.Context, dsn string) error {
		if _, err := ledger.Migrate(ctx, dsn); err != nil {
			return err
		}
		db, err := ledger.Open(ctx, dsn, ledger.Options{AllowNoFsync: true})
		if err != nil {
			return err
		}
		defer db.Close()
		for _, statement := range []string{
			`INSERT INTO ledger.accounts(account, currency, name)
				VALUES ('1200', 'EUR', 'receivable'), ('2400:1', 'EUR', 'deferred revenue')`,
			`SET session_replication_role = replica; INSERT INTO ledger.transfers(source, leg, debit, credit, currency,
				amount, order_id, day, effective_at)
				SELECT 'order:' || gen_random_uuid() || ':1', 1, '1200', '2400:1', 'EUR', 5000 + i % 999, gen_random_uuid(),
					(SELECT day FROM ledger.business_days), clock_timestamp()
				  FROM generate_series(1, ` + strconv.Itoa(exportRows) + `) i; SET session_replication_role = origin`,
			`VACUUM ANALYZE ledger.transfers`,
		} {
			if _, err := db.SQL().ExecContext(ledger.WithoutTimeout(ctx), statement); err != nil {
				return err
			}
		}
		return nil
	})
	db, err := ledger.Open(b.Context(), database.DSN, ledger.Options{AllowNoFsync: true})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { db.Close() })
	return db
}

// peakMemory returns the peak resident set size of this process in MiB.
func peakMemory(b *testing.B) float64 {
	b.Helper()
	text, err := os.ReadFile("/proc/self/status")
	m := regexp.MustCompile(`VmHWM:\s+(\d+) kB`).FindSubmatch(text)
	if err != nil || m == nil {
		b.Skip("this system does not report peak memory use")
	}
	kb, err := strconv.ParseFloat(string(m[1]), 64)
	if err != nil {
		b.Fatal(err)
	}
	return kb / 1024
}

// readPostings returns the seconds that it takes to fetch all postings without converting or writing them.
func readPostings(b *testing.B, db *ledger.DB) float64 {
	began := time.Now()
	rows, err := db.SQL().QueryContext(ledger.WithoutTimeout(b.Context()), `SELECT * FROM ledger.transfers`)
	if err != nil {
		b.Fatal(err)
	}
	defer rows.Close()
	n := 0
	for rows.Next() {
		n++
	}
	if err := rows.Err(); err != nil || n != exportRows {
		b.Fatalf("%d rows, %v", n, err)
	}
	return time.Since(began).Seconds()
}

// BenchmarkExport exports a million postings, in turns with a plain read of their table. The peak memory is that of the
// whole process, so the format that needs most comes last.
func BenchmarkExport(b *testing.B) {
	db := ledgerWithPostings(b)
	service := finance.New(db)
	for _, c := range []struct {
		format           string
		turns            int
		ratioMax, mibMax float64
	}{{"csv", 3, 3, 64}, {"jsonl", 3, 3, 64}, {"xlsx", 1, 20, 128}} {
		b.Run(c.format, func(b *testing.B) {
			var seconds, ratios []float64
			for b.Loop() {
				for range c.turns {
					plain, began := readPostings(b, db), time.Now()
					n, err := service.Export(b.Context(), finance.ExportOptions{Kind: "transfers", Format: c.format}, io.Discard)
					if err != nil || n != exportRows {
						b.Fatalf("%d rows, %v", n, err)
					}
					took := time.Since(began).Seconds()
					seconds, ratios = append(seconds, took), append(ratios, took/plain)
				}
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(bound.Median(seconds), "s/million")
			bound.AtMost(b, "export as "+c.format+", time over a plain read", bound.Median(ratios), c.ratioMax)
			bound.AtMost(b, "export as "+c.format+", MiB of memory", peakMemory(b), c.mibMax)
		})
	}
}
