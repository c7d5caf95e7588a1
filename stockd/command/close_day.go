package command

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/note"

	"ticketrush/ledger/finance"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/textfile"
)

type closeDayCommand struct {
	ledgerFlags
	Day     string `placeholder:"2026-12-31" help:"The business day to close. Default: all closed but unsigned days, otherwise the open day if it has ended (see business-day)."`
	Key     string `required:"" type:"path" placeholder:"FILE" help:"Private key that signs the day, from stockd keys closer."`
	Publish string `required:"" type:"path" placeholder:"FILE" help:"File to which the signed checkpoints are appended. Keep it where database administrators cannot write."`
	Accept  string `name:"accept-breaks" placeholder:"REASON" help:"Sign even if reconcile finds discrepancies. The reason is signed too."`
}

// Run closes and signs business days and publishes their checkpoints. Running it again after a crash resumes the work.
func (c *closeDayCommand) Run(ctx context.Context, con console) error {
	o := finance.CloseOptions{By: currentUser(), Accept: c.Accept, Now: time.Now()}
	var err error
	if o.Day, err = parseDay("--day", c.Day); err != nil {
		return err
	}
	if o.Key, err = readCloserKey(c.Key); err != nil {
		return err
	}
	db, err := c.open(ctx)
	if err != nil {
		return err
	}
	defer db.Close()
	accounts := finance.New(db)
	done, report, err := accounts.Close(ctx, o)
	for _, d := range done {
		fmt.Fprintf(con.out, "signed %s: %d postings, %d in the tree\n", d.Day, d.Transfers, d.Size)
	}
	if errors.Is(err, finance.ErrBreaks) {
		if err := report.WriteText(con.out); err != nil {
			return err
		}
	}
	published, perr := accounts.Publish(ctx, c.Publish)
	switch {
	case perr != nil:
		return errors.Join(err, fmt.Errorf("publish: %w", perr))
	case published > 0:
		fmt.Fprintf(con.out, "published %d checkpoints in %s\n", published, c.Publish)
	case err == nil:
		fmt.Fprintf(con.out, "%s has it already\n", c.Publish)
	}
	switch {
	case errors.Is(err, finance.ErrBreaks):
		return fmt.Errorf("%w: fix them and run this again, or sign anyway with --accept-breaks REASON", err)
	case errors.Is(err, finance.ErrDay):
		return failure.ByMisuse(err)
	case err == nil && len(done) > 0:
		fmt.Fprint(con.out, "\n"+done[len(done)-1].Checkpoint)
	}
	return err
}

// readCloserKey reads the private key that signs business days.
func readCloserKey(path string) (note.Signer, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, failure.ByFile(fmt.Errorf("--key: %w; create one with stockd keys closer", err))
	}
	key, err := note.NewSigner(strings.TrimSpace(string(text)))
	if err != nil {
		return nil, failure.ByMisuse(fmt.Errorf("--key %s: %w; use the private key from stockd keys closer, not the .pub "+
			"file", path, err))
	}
	return key, nil
}

// readCloserPublicKey reads the public key that verifies signed business days.
func readCloserPublicKey(path string) (note.Verifier, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, failure.ByFile(fmt.Errorf("--key: %w; use the .pub file from stockd keys closer", err))
	}
	key, err := note.NewVerifier(strings.TrimSpace(string(text)))
	if err != nil {
		return nil, failure.ByMisuse(fmt.Errorf("--key %s: %w; use the .pub file from stockd keys closer", path, err))
	}
	return key, nil
}
