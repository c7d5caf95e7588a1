// Package accounting implements the accounting options of the commands stockd export and stockd organiser show.
package accounting

import (
	"bytes"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"text/tabwriter"

	"ticketrush/ledger/finance"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/table"
)

// ExportFlags holds the accounting flags of stockd export.
type ExportFlags struct {
	Organiser string `help:"Only this organiser's events."`
	Accounts  string `type:"path" placeholder:"FILE" help:"For journal: a table (CSV or xlsx) that maps the ledger's accounts to yours. The export accounts is its template."`
	Period    string `placeholder:"month" help:"For tax: sum by day, month, quarter or year. Default: month."`
}

// Apply copies the flags to the options. It reads the account mapping, and prints that file's warnings.
func (f ExportFlags) Apply(o *finance.ExportOptions, warnings io.Writer) error {
	o.Organiser, o.Period = f.Organiser, f.Period
	if f.Accounts == "" {
		return nil
	}
	file, err := os.Open(f.Accounts)
	if err != nil {
		return failure.ByFile(err)
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, finance.AccountMapBytesMax+1))
	if err != nil {
		return failure.ByFile(err)
	}
	var notes []string
	if o.Accounts, notes, err = finance.ReadAccountMap(bytes.NewReader(content)); err != nil {
		return failure.ByMisuse(f.fileError(err))
	}
	f.warn(warnings, notes)
	return nil
}

// fileError adds the mapping's file name to err, with one line per invalid row.
func (f ExportFlags) fileError(err error) error {
	invalid, ok := errors.AsType[*table.Error](err)
	if !ok || len(invalid.Faults) < 2 {
		return fmt.Errorf("%s: %w", f.Accounts, err)
	}
	var lines strings.Builder
	for _, fault := range invalid.Faults {
		lines.WriteString("\n  " + fault.String())
	}
	return fmt.Errorf("%s has invalid rows:%s", f.Accounts, lines.String())
}

func (f ExportFlags) warn(w io.Writer, notes []string) {
	for _, note := range notes {
		fmt.Fprintf(w, "warning: %s: %s\n", f.Accounts, note)
	}
}

// WriteExport writes an export and its manifest to dir. It first warns about mapped accounts that the ledger lacks.
func (f ExportFlags) WriteExport(ctx context.Context, service *finance.Service, o finance.ExportOptions, dir string,
	replace bool, warnings io.Writer) (*finance.Manifest, error) {
	notes, err := service.UnknownAccounts(ctx, o.Accounts)
	if err != nil {
		return nil, err
	}
	f.warn(warnings, notes)
	return service.ExportFile(ctx, o, dir, replace)
}

// PrintStatements prints the statements of all organisers, as tables or as a JSON array of the export's rows.
func PrintStatements(ctx context.Context, service *finance.Service, asJSON bool, out io.Writer) error {
	o := finance.ExportOptions{Kind: "statement", Format: "csv"}
	if asJSON {
		o.Format = "jsonl"
	}
	var export bytes.Buffer
	if _, err := service.Export(ctx, o, &export); err != nil {
		return err
	}
	if asJSON {
		_, err := fmt.Fprintf(out, "[%s]\n", strings.ReplaceAll(strings.TrimSpace(export.String()), "\n", ","))
		return err
	}
	rows, err := csv.NewReader(&export).ReadAll()
	if err != nil {
		return err
	}
	return printTables(rows[0], rows[1:], out)
}

// printTables prints one table per organiser and currency, with amounts in major units.
func printTables(header []string, rows [][]string, out io.Writer) error {
	var figures []int // the indexes of the columns to print
	for i := slices.Index(header, "currency") + 1; i < len(header); i++ {
		if !strings.HasSuffix(header[i], "_minor") {
			figures = append(figures, i)
		}
	}
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	printRow := func(label string, row []string) {
		fmt.Fprint(w, label, "\t")
		for _, i := range figures {
			fmt.Fprint(w, strings.ReplaceAll(row[i], "_", " "), "\t")
		}
		fmt.Fprintln(w)
	}
	previous := ""
	for _, row := range rows {
		cell := func(name string) string { return row[slices.Index(header, name)] }
		title := cell("organiser") + ", " + cell("currency")
		if cell("organiser") == "" {
			title = "the operator's own events" + title
		}
		if title != previous {
			if previous != "" {
				fmt.Fprintln(w)
			}
			fmt.Fprintln(w, title)
			printRow("", header)
			previous = title
		}
		switch kind := cell("row"); kind {
		case "event":
			printRow(cell("event"), row)
		case "payout":
			printRow("payout "+cell("day")+" "+cell("reference"), row)
		default:
			printRow(kind, row)
		}
	}
	return w.Flush()
}
