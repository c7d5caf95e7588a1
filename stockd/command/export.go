package command

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"ticketrush/ledger/finance"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/internal/accounting"
)

type exportCommand struct {
	ledgerFlags
	Kind   string `arg:"" enum:"transfers,movements,orders,invoices,invoice-taxes,settlement,journal,accounts,lines,tax,statement" help:"The data to export: transfers (postings), movements (of seats), orders, invoices, invoice-taxes (by rate), settlement (provider lines), journal (daily sums of postings), accounts (template of an account mapping), lines (of paid orders), tax (by period and rate) or statement (per organiser and event)."`
	Format string `enum:"csv,jsonl,xlsx" default:"csv" help:"Output format: csv, jsonl or xlsx (${default})."`
	Locale string `placeholder:"de-DE" help:"Format the CSV for a spreadsheet program with this locale."`
	Out    string `required:"" type:"path" placeholder:"DIR" help:"Output directory. It is created if necessary."`
	Day    string `placeholder:"2026-12-31" help:"Export only this business day. Postings and the accounting exports are selected by posting day, other rows by when they occurred."`
	From   string `placeholder:"2026-12-31" help:"The first business day to export."`
	To     string `placeholder:"2026-12-31" help:"The last business day to export, inclusive."`
	Event  string `help:"Only this event, by slug."`
	Force  bool   `help:"Overwrite an existing file."`
	accounting.ExportFlags
}

// Run writes the export file and its manifest.
func (e *exportCommand) Run(ctx context.Context, con console) error {
	o := finance.ExportOptions{Kind: e.Kind, Format: e.Format, Locale: e.Locale, Now: time.Now()}
	if e.Day != "" && (e.From != "" || e.To != "") {
		return failure.ByMisuse(errors.New("use either --day, or --from and --to"))
	}
	if e.Day != "" {
		e.From, e.To = e.Day, e.Day
	}
	err := e.Apply(&o, con.err)
	if err != nil {
		return err
	}
	if o.From, err = parseDay("--from", e.From); err != nil {
		return err
	}
	if o.To, err = parseDay("--to", e.To); err != nil {
		return err
	}
	db, err := e.open(ctx)
	if err != nil {
		return err
	}
	defer db.Close()
	if e.Event != "" {
		if o.Event, o.Slug, err = findEvent(ctx, db, e.Event); err != nil {
			return err
		}
	}
	m, err := e.WriteExport(ctx, finance.New(db), o, e.Out, e.Force, con.err)
	switch {
	case errors.Is(err, finance.ErrExport), errors.Is(err, finance.ErrExportExists):
		return failure.ByMisuse(err)
	case err != nil:
		return fmt.Errorf("export %s: %w", e.Kind, err)
	}
	fmt.Fprintf(con.out, "%s: %d rows, %d bytes, sha256 %s\n", filepath.Join(e.Out, m.File), m.Rows, m.Bytes, m.SHA256)
	return nil
}
