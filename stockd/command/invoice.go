package command

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/textfile"
)

type invoiceCommand struct {
	Make   invoiceMake   `cmd:"" help:"Issue all outstanding invoices and credit notes, in order. Needs the database role ledger_checkout."`
	Issuer invoiceIssuer `cmd:"" help:"Set the issuer printed on the documents of an invoice series. Needs the database role ledger_checkout."`
}

type invoiceMake struct{ ledgerFlags }

// Run issues the outstanding invoices and credit notes. It is safe to interrupt and rerun, even while nodes also issue
// them (see the invoice_every setting).
func (i *invoiceMake) Run(ctx context.Context, con console) error {
	db, err := i.open(ctx)
	if err != nil {
		return err
	}
	made, err := db.InvoicesDue(ctx, true, time.Now())
	if err := errors.Join(err, db.Close()); err != nil {
		return failure.NeedsRole(err, "ledger_checkout")
	}
	noun := "documents"
	if made == 1 {
		noun = "document"
	}
	fmt.Fprintf(con.out, "made %d %s\n", made, noun)
	return nil
}

type invoiceIssuer struct {
	ledgerFlags
	Series string `arg:"" help:"The invoice series: an organiser's name, or house for the operator."`
	File   string `required:"" type:"existingfile" placeholder:"FILE" help:"Text file with the issuer's name, address and tax number."`
}

var seriesText = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,62}$`)

// Run sets the issuer that is printed on future invoices and credit notes. Existing ones do not change.
func (i *invoiceIssuer) Run(ctx context.Context, con console) error {
	text, err := textfile.Read(i.File)
	if err != nil {
		return failure.ByFile(err)
	}
	issuer := strings.TrimSpace(norm.NFC.String(string(text)))
	switch {
	case !seriesText.MatchString(i.Series):
		return failure.ByMisuse(fmt.Errorf("invalid series %q: use an organiser's name, in lower case letters, digits and "+
			"dashes", i.Series))
	case issuer == "" || utf8.RuneCountInString(issuer) > 1000:
		return failure.ByMisuse(fmt.Errorf("%s has %d characters; an issuer must have 1 to 1000", i.File,
			utf8.RuneCountInString(issuer)))
	}
	return i.with(ctx, func(db *ledger.DB) error {
		if err := db.InvoiceIssuerSet(ctx, i.Series, issuer); err != nil {
			return failure.NeedsRole(err, "ledger_checkout")
		}
		fmt.Fprintf(con.out, "documents of %s from now on are issued by %s\n", i.Series, strings.SplitN(issuer, "\n", 2)[0])
		events, err := db.Events(ctx)
		if err == nil && i.Series != "house" && !slices.ContainsFunc(events,
			func(e ledger.Event) bool { return e.Organiser == i.Series }) {
			fmt.Fprintf(con.err, "warning: no event has the organiser %s yet; check the name\n", i.Series)
		}
		return err
	})
}
