package command

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/config"
)

// ledgerFlags holds the flag shared by commands that connect directly to Postgres.
type ledgerFlags struct {
	Config string `type:"path" env:"STOCKD_CONFIG" placeholder:"FILE" help:"Configuration file with the Postgres connection. Alternatively, set STOCKD_POSTGRES or STOCKD_POSTGRES_FILE."`
}

// dsn returns the Postgres connection string from the configuration or the environment.
func (l ledgerFlags) dsn() (string, error) {
	c, err := config.Read(l.Config, os.Environ())
	if err != nil {
		return "", failure.ByMisuse(err)
	}
	return c.DSN()
}

// open opens the ledger; the caller closes it.
func (l ledgerFlags) open(ctx context.Context) (*ledger.DB, error) {
	dsn, err := l.dsn()
	if err != nil {
		return nil, err
	}
	return openLedger(ctx, dsn)
}

// with opens the ledger, passes it to the callback, and closes it afterwards.
func (l ledgerFlags) with(ctx context.Context, do func(db *ledger.DB) error) error {
	db, err := l.open(ctx)
	if err != nil {
		return err
	}
	defer db.Close()
	return do(db)
}

// openLedger opens the ledger for a command, adding an exit code and a remedy to any error.
func openLedger(ctx context.Context, dsn string) (*ledger.DB, error) {
	// The timeout is long because a command may scan a whole table, and the operator can interrupt it.
	db, err := ledger.Open(ctx, dsn, ledger.Options{Timeout: 24 * time.Hour})
	if errors.Is(err, ledger.ErrUnavailable) {
		return nil, failure.ByAbsence(fmt.Errorf("postgres: %w; start Postgres, or correct the setting postgres "+
			"(STOCKD_POSTGRES)", err))
	}
	if err != nil {
		return nil, failure.ByAbsence(fmt.Errorf("postgres: %w", err))
	}
	return db, nil
}

type migrateCommand struct {
	ledgerFlags
	DryRun   bool `xor:"mode" help:"List the pending migrations without applying them. The exit code is 1 if there are any."`
	Finalize bool `xor:"mode" help:"Also raise the ledger's format level, once all nodes are upgraded. Older versions can then no longer use the ledger."`
}

// Run applies the pending migrations.
func (m *migrateCommand) Run(ctx context.Context, con console) error {
	dsn, err := m.dsn()
	if err != nil {
		return err
	}
	if m.DryRun {
		return m.printPending(ctx, con, dsn)
	}
	done, err := ledger.Migrate(ctx, dsn)
	if err != nil {
		return migrateError(err)
	}
	for _, step := range done {
		fmt.Fprintf(con.out, "applied %s\n", step.Name)
	}
	if len(done) == 0 {
		fmt.Fprintln(con.out, "the schema is up to date")
	}
	if m.Finalize {
		return finalize(ctx, con, dsn)
	}
	return nil
}

// finalize raises the ledger's format level.
func finalize(ctx context.Context, con console, dsn string) error {
	raised, err := ledger.Finalize(ctx, dsn)
	switch {
	case errors.Is(err, ledger.ErrOldNodes):
		return err
	case err != nil:
		return migrateError(err)
	case raised:
		fmt.Fprintf(con.out, "raised the format level to %d\n", ledger.FormatLevel)
	default:
		fmt.Fprintln(con.out, "the format level is up to date")
	}
	return nil
}

// printPending lists the pending migrations, and fails if there are any.
func (m *migrateCommand) printPending(ctx context.Context, con console, dsn string) error {
	steps, err := ledger.MigrationsPending(ctx, dsn)
	if err != nil {
		return migrateError(err)
	}
	for _, step := range steps {
		fmt.Fprintf(con.out, "would apply %s\n", step.Name)
	}
	if len(steps) > 0 {
		fmt.Fprintln(con.out, "nothing was touched")
		return failure.Told(failure.Failed)
	}
	fmt.Fprintln(con.out, "the schema is up to date")
	return nil
}

// migrateError adds an exit code to a migration error, and a remedy if Postgres is unavailable.
func migrateError(err error) error {
	if errors.Is(err, ledger.ErrUnavailable) {
		return failure.ByAbsence(fmt.Errorf("%w; start Postgres, or correct the setting postgres (STOCKD_POSTGRES)", err))
	}
	return failure.ByAbsence(err)
}
