package finance

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"ticketrush/ledger/db"
	"ticketrush/stockd/table"
)

var (
	// ErrSettlementConflict means that an earlier file has the same line with different content.
	ErrSettlementConflict = errors.New("the file contradicts an earlier import")
	// ErrSettlementProvider means that the file's provider is unclear.
	ErrSettlementProvider = errors.New("the file does not name its provider")
)

// SettlementFile is a payment provider's settlement report to import, so that the ledger can be reconciled with it.
type SettlementFile struct {
	Name     string
	Source   table.Source
	Provider string // empty: the provider of its format, else sandbox if that is the only provider
	// OtherProviders means that providers other than the sandbox are in use, even if the ledger has no payment of
	// theirs yet.
	OtherProviders bool
	Providers      []string // all known ones
	By             string
	SettlementOptions
}

// Imported is the result of an import.
type Imported struct {
	Provider string
	File     int64 // its id in settlement_files; 0: imported before
	Lines    int   // in the file
	New      int   // lines that no earlier file had
	Others   int   // lines about other systems' payments in the same account
	Sums     []SettlementSum
	Warnings []string
	// About the earlier import, if File is 0.
	Name string
	By   string
	At   time.Time
}

// SettlementSum totals the newly imported settlement lines of one category and currency, in minor units.
type SettlementSum struct {
	Category, Currency string
	N                  int64
	Gross, Fee, Net    int64
}

// lineBatchSize is the number of lines stored per database call.
const lineBatchSize = 5000

// ImportSettlement imports a settlement file and posts its lines, in one transaction. It is idempotent, and a line that
// occurs in several files is counted once. It reads the file twice, so that memory use stays constant and invalid lines
// are found before anything is locked.
//
// Errors: those of ReadSettlement, ErrSettlementProvider, and ErrSettlementConflict, which names the two conflicting
// lines.
func (d *Service) ImportSettlement(ctx context.Context, f SettlementFile) (*Imported, error) {
	done, err := d.importSettlement(ctx, &f)
	if err != nil {
		return nil, fmt.Errorf("%s: %w; nothing was imported", f.Name, err)
	}
	return done, nil
}

func (d *Service) importSettlement(ctx context.Context, f *SettlementFile) (*Imported, error) {
	provider, lines, warnings, err := ReadSettlement(f.Source, f.SettlementOptions, func(*SettlementLine) {})
	if err != nil {
		return nil, err
	}
	if f.Provider == "" {
		if f.Provider, err = d.providerOf(ctx, provider, f); err != nil {
			return nil, err
		}
	}
	sum := sha256.New()
	if _, err := io.Copy(sum, io.NewSectionReader(f.Source, 0, f.Source.Size())); err != nil {
		return nil, err
	}
	done := &Imported{Provider: f.Provider, Lines: lines, Warnings: warnings}
	return done, d.inTx(ctx, nil, func(tx *sql.Tx) error {
		done.File, err = db.New(tx).SettlementFile(ctx, f.Provider, f.Name, sum.Sum(nil), int32(lines), f.By)
		if err != nil {
			return err
		}
		if done.File == 0 {
			before, err := db.New(tx).SettlementFileBySum(ctx, f.Provider, sum.Sum(nil))
			done.Name, done.By, done.At = before.Name, before.ImportedBy, before.ImportedAt
			return err
		}
		if done.Others, err = d.storeLines(ctx, tx, done.File, f); err != nil {
			return err
		}
		if err := db.New(tx).SettlementPost(ctx, done.File); err != nil {
			return err
		}
		sums, err := db.New(tx).SettlementFileLines(ctx, done.File)
		for _, s := range sums {
			done.Sums = append(done.Sums, SettlementSum(s))
			done.New += int(s.N)
		}
		return err
	})
}

// providerOf infers the provider of a file for which none was specified. The format parameter is the provider that the
// file's format belongs to, or "".
func (d *Service) providerOf(ctx context.Context, format string, f *SettlementFile) (string, error) {
	if format != "" {
		return format, nil
	}
	used, err := d.ledger.SettlementProviders(ctx)
	if err != nil {
		return "", err
	}
	if f.OtherProviders || slices.ContainsFunc(used, func(name string) bool { return name != "sandbox" }) {
		return "", fmt.Errorf("%w: name its provider with --provider %s", ErrSettlementProvider,
			strings.Join(f.Providers, " or --provider "))
	}
	return "sandbox", nil
}

// storeLines reads the file again and stores its lines. It returns how many are about other systems' payments.
func (d *Service) storeLines(ctx context.Context, tx *sql.Tx, file int64, f *SettlementFile) (others int, err error) {
	var failed error
	p := db.SettlementAddParams{File: file}
	var elsewhere []int // indexes in p
	flush := func() {
		if failed == nil && len(p.Numbers) > 0 {
			var n int
			if failed = restoreReferences(ctx, tx, f.Provider, p.Refs); failed != nil {
				return
			}
			if n, failed = d.adjustOthers(ctx, tx, f.Provider, &p, elsewhere); failed == nil {
				failed = d.storeBatch(ctx, tx, p)
			}
			others += n
		}
		elsewhere = elsewhere[:0]
		p = db.SettlementAddParams{
			File: file, Numbers: p.Numbers[:0], Txns: p.Txns[:0], Categories: p.Categories[:0], Refs: p.Refs[:0],
			Sources: p.Sources[:0], Payouts: p.Payouts[:0],
			Gross: p.Gross[:0], Fees: p.Fees[:0], Currencies: p.Currencies[:0], Sold: p.Sold[:0],
			SoldCurrencies: p.SoldCurrencies[:0], Moments: p.Moments[:0],
		}
	}
	_, _, _, err = ReadSettlement(f.Source, f.SettlementOptions, func(l *SettlementLine) {
		if failed != nil {
			return
		}
		if l.Elsewhere {
			elsewhere = append(elsewhere, len(p.Numbers))
		}
		p.Numbers = append(p.Numbers, int32(l.No))
		p.Txns = append(p.Txns, l.Txn)
		p.Categories = append(p.Categories, l.Category)
		p.Refs = append(p.Refs, l.Ref)
		p.Sources = append(p.Sources, l.Source)
		p.Payouts = append(p.Payouts, l.Payout)
		p.Gross = append(p.Gross, l.Gross)
		p.Fees = append(p.Fees, l.Fee)
		p.Currencies = append(p.Currencies, l.Currency)
		p.Sold = append(p.Sold, l.Sold)
		p.SoldCurrencies = append(p.SoldCurrencies, l.SoldCurrency)
		p.Moments = append(p.Moments, l.At)
		if len(p.Numbers) == lineBatchSize {
			flush()
		}
	})
	flush()
	return others, errors.Join(failed, err)
}

// restoreReferences undoes two changes that a payment's reference can undergo in a table: the apostrophe that keeps it
// from being a formula, and the reader's Unicode normalization. It replaces a reference only if the ledger has no
// payment with that spelling, and has one with the restored spelling.
func restoreReferences(ctx context.Context, tx *sql.Tx, provider string, refs []string) error {
	var lines []int
	var spellings []string // for each of lines: as read, and restored
	for i, ref := range refs {
		bare := strings.TrimPrefix(ref, "'")
		for _, restored := range slices.Compact([]string{bare, norm.NFD.String(bare)}) {
			if restored != ref {
				lines, spellings = append(lines, i), append(spellings, ref, restored)
			}
		}
	}
	if len(lines) == 0 {
		return nil
	}
	known, err := db.New(tx).PaymentsKnown(ctx, provider, spellings)
	if err != nil {
		return err
	}
	for i, line := range slices.Backward(lines) { // the smaller change wins
		if !known[2*i] && known[2*i+1] {
			refs[line] = spellings[2*i+1]
		}
	}
	return nil
}

// adjustOthers converts to adjustments the lines that belong to other systems using the same provider account. They
// cannot be skipped, because they are part of the payouts. A line whose payment is in the ledger is never converted,
// whatever the file says. It returns the number of converted lines.
func (d *Service) adjustOthers(ctx context.Context, tx *sql.Tx, provider string, p *db.SettlementAddParams,
	lines []int) (others int, err error) {
	if len(lines) == 0 {
		return 0, nil
	}
	refs := make([]string, len(lines))
	for i, at := range lines {
		refs[i] = p.Refs[at]
	}
	known, err := db.New(tx).PaymentsKnown(ctx, provider, refs)
	for i, at := range lines {
		if err == nil && !known[i] {
			p.Categories[at], p.Sold[at], p.SoldCurrencies[at] = "adjustment", 0, ""
			others++
		}
	}
	return others, err
}

func (d *Service) storeBatch(ctx context.Context, tx *sql.Tx, p db.SettlementAddParams) error {
	conflicts, err := db.New(tx).SettlementAdd(ctx, p)
	if err != nil || len(conflicts) == 0 {
		return err
	}
	c := conflicts[0]
	if c.OtherID == p.File {
		return fmt.Errorf("line %d has the same id %q as line %d, but other content (%d such lines)", c.LineNo,
			c.BalanceTxn, c.OtherLine, len(conflicts))
	}
	return fmt.Errorf("%w: line %d has the same id %q as line %d of %s, but other content (%d such lines). "+
		"If that file is the wrong one, "+
		"withdraw it first: stockd settlement withdraw %d --reason \"…\"", ErrSettlementConflict, c.LineNo, c.BalanceTxn,
		c.OtherLine, c.OtherFile, len(conflicts), c.OtherID)
}
