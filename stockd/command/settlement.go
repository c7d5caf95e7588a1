package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/ledger/money"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/config"
)

type settlementCommand struct {
	Import   settlementImport   `cmd:"" help:"Import a payment provider's settlement file, atomically."`
	List     settlementList     `cmd:"" help:"List the imported settlement files."`
	Withdraw settlementWithdraw `cmd:"" help:"Reverse the postings of a wrong settlement file, so that a corrected one can be imported."`
	Sample   settlementSample   `cmd:"" help:"Print a settlement file for the sandbox provider, to try out the import."`
}

type settlementImport struct {
	ledgerFlags
	File     string `arg:"" type:"path" help:"A CSV or xlsx file: an itemised Stripe report, or a table with the columns in docs/finance/settlements.md."`
	Provider string `default:"" help:"The file's provider: ${providers}, or an external provider that is configured or has payments. Default: detected from the report's format, otherwise sandbox if no other provider is in use."`
	TimeZone string `placeholder:"ZONE" help:"Time zone of a Stripe report whose times are not in UTC, such as Europe/Berlin."`
}

// Run imports the settlement file and prints its totals.
func (s *settlementImport) Run(ctx context.Context, con console) error {
	f := finance.SettlementFile{Name: filepath.Base(s.File), Provider: s.Provider, By: currentUser(),
		SettlementOptions: finance.SettlementOptions{Now: time.Now(), Formats: config.Settlement()}}
	if s.TimeZone != "" {
		zone, err := time.LoadLocation(s.TimeZone)
		if err != nil {
			return failure.ByMisuse(fmt.Errorf("--time-zone %q is unknown: use an IANA name such as Europe/Berlin", s.TimeZone))
		}
		f.Zone = zone
	}
	file, err := os.Open(s.File)
	if err != nil {
		return failure.ByMisuse(err)
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return failure.ByMisuse(err)
	}
	f.Source = io.NewSectionReader(file, 0, info.Size())
	c, err := config.Read(s.Config, os.Environ())
	if err != nil {
		return failure.ByMisuse(err)
	}
	f.OtherProviders = c.Paid() || len(c.ExternalProviders) > 0
	if c.Paid() {
		f.Cluster = c.WithDefaults("").Cluster
	}
	return s.with(ctx, func(db *ledger.DB) error {
		if f.Providers, err = s.knownProviders(ctx, db, c.ExternalProviders); err != nil {
			return err
		}
		done, err := finance.New(db).ImportSettlement(ctx, f)
		if errors.Is(err, finance.ErrSettlementProvider) {
			return failure.ByMisuse(err)
		}
		if err != nil {
			return err
		}
		for _, w := range done.Warnings {
			fmt.Fprintln(con.err, "warning:", w)
		}
		if done.File == 0 {
			fmt.Fprintf(con.out, "%s was imported before, as %s by %s at %s: there is nothing to do\n", f.Name, done.Name,
				done.By, done.At.UTC().Format(time.RFC3339))
			return nil
		}
		fmt.Fprintf(con.out, "imported %s of %s: %d lines, %d of them new\n", f.Name, done.Provider, done.Lines, done.New)
		for _, x := range done.Sums {
			fmt.Fprintf(con.out, "  %-10s %s %6d lines  gross %12s  fee %10s  net %12s\n", x.Category, x.Currency, x.N,
				money.Format(x.Gross, x.Currency),
				money.Format(x.Fee, x.Currency), money.Format(x.Net, x.Currency))
		}
		if done.Others > 0 {
			fmt.Fprintf(con.out, "about payments of other systems in the account, posted to 1400: %d\n", done.Others)
		}
		fmt.Fprintln(con.out, "stockd reconcile compares them with the ledger")
		return nil
	})
}

// knownProviders returns the built-in providers, the configured external ones and those in the ledger. It fails if
// --provider is none of them, because a mistyped name would open a clearing account.
func (s *settlementImport) knownProviders(ctx context.Context, db *ledger.DB, external []string) ([]string, error) {
	used, err := db.SettlementProviders(ctx)
	if err != nil {
		return nil, err
	}
	known := config.ProviderNames()
	for _, name := range slices.Concat(external, used) {
		if !slices.Contains(known, name) {
			known = append(known, name)
		}
	}
	if s.Provider != "" && !slices.Contains(known, s.Provider) {
		return nil, failure.ByMisuse(fmt.Errorf("--provider %q must be one of %s; for an external provider without "+
			"payments, pass the --config that lists it in external_providers", s.Provider, strings.Join(known, ", ")))
	}
	return known, nil
}

type settlementList struct {
	ledgerFlags
	JSON bool `help:"Print JSON."`
}

// Run lists the imported settlement files.
func (s *settlementList) Run(ctx context.Context, con console) error {
	return s.with(ctx, func(db *ledger.DB) error {
		files, err := finance.New(db).SettlementFiles(ctx)
		if err != nil {
			return err
		}
		if s.JSON {
			return con.json(files)
		}
		if len(files) == 0 {
			fmt.Fprintln(con.out, "nothing was imported yet")
			return nil
		}
		w := tabwriter.NewWriter(con.out, 0, 0, 2, ' ', 0)
		fmt.Fprintf(w, "ID\tPROVIDER\tFILE\tLINES\tIMPORTED\tSTATE\n")
		for _, f := range files {
			state := "counts"
			if f.WithdrawnAt != nil {
				state = fmt.Sprintf("withdrawn %s by %s: %s", f.WithdrawnAt.UTC().Format(time.RFC3339), f.WithdrawnBy, f.Reason)
			}
			fmt.Fprintf(w, "%d\t%s\t%s\t%d\t%s by %s\t%s\n", f.ID, f.Provider, f.Name, f.Lines,
				f.At.UTC().Format(time.RFC3339), f.By, state)
		}
		return w.Flush()
	})
}

type settlementWithdraw struct {
	ledgerFlags
	File   string `arg:"" help:"The file's name, or its id from stockd settlement list."`
	Reason string `required:"" help:"Reason for the withdrawal, stored with the file."`
}

// Run withdraws the settlement file and reverses its postings.
func (s *settlementWithdraw) Run(ctx context.Context, con console) error {
	if strings.TrimSpace(s.Reason) == "" {
		return failure.ByMisuse(errors.New("--reason must not be empty"))
	}
	return s.with(ctx, func(db *ledger.DB) error {
		done, err := finance.New(db).WithdrawSettlement(ctx, filepath.Base(s.File), s.Reason, currentUser())
		if errors.Is(err, finance.ErrNoSettlementFile) {
			return failure.ByMisuse(err)
		}
		if err != nil {
			return err
		}
		f := done.File
		if done.Again {
			fmt.Fprintf(con.out, "%s (%d) was withdrawn before, by %s at %s: there is nothing to do\n", f.Name, f.ID,
				f.WithdrawnBy, f.WithdrawnAt.UTC().Format(time.RFC3339))
			return nil
		}
		fmt.Fprintf(con.out, "withdrawn: %s (%d) of %s; %d lines count no more, and their postings are reversed\n", f.Name,
			f.ID, f.Provider, done.Ended)
		if done.Kept > 0 {
			fmt.Fprintf(con.out, "%d lines still count: other files have them too\n", done.Kept)
		}
		fmt.Fprintln(con.out, "import the corrected file within seven days: until then its payments are in transit")
		return nil
	})
}

type settlementSample struct {
	ledgerFlags
}

// Run prints a settlement file for the sandbox provider's payments.
func (s *settlementSample) Run(ctx context.Context, con console) error {
	return s.with(ctx, func(db *ledger.DB) error {
		n, err := finance.New(db).SandboxSettlement(ctx, con.out)
		if err == nil && n == 0 {
			err = errors.New("the sandbox bank has settled nothing: sell something first")
		}
		return err
	})
}

// currentUser returns the operating system's user name, for the audit log.
func currentUser() string {
	u, err := user.Current()
	if err != nil {
		return "unknown"
	}
	return u.Username
}
