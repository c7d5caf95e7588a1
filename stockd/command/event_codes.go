package command

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"text/tabwriter"

	"ticketrush/client/shop"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/internal/eventflags"
	"ticketrush/stockd/table"
	"ticketrush/stockd/textfile"
)

type eventCodes struct {
	Create codesCreate `cmd:"" help:"Create a batch of sale codes and print them."`
	List   codesList   `cmd:"" help:"List the batches of sale codes, or the codes of one batch."`
	Revoke codesRevoke `cmd:"" help:"Revoke a batch of sale codes, or a single code."`
}

type codesCreate struct {
	eventName
	Batch        string   `arg:"" help:"A name for the batch: lower case letters, digits and dashes."`
	Count        int      `xor:"codes" required:"" help:"Generate this many random codes."`
	Code         []string `xor:"codes" required:"" help:"Use a code of your own: 10 to 40 letters and digits."`
	File         string   `xor:"codes" required:"" type:"existingfile" help:"Read your own codes from a spreadsheet with a column named Code."`
	Uses         *int     `placeholder:"N" help:"Ticket limit per code; 0 means unlimited. Default: 1."`
	PerBuyer     int      `placeholder:"N" help:"Ticket limit per buyer across all codes of the batch."`
	ValidFrom    timeFlag `placeholder:"TIME" help:"When the codes become valid, such as '2027-05-01 10:00'."`
	ValidUntil   timeFlag `placeholder:"TIME" help:"When the codes expire."`
	Allocation   []string `sep:"none" placeholder:"NAME" help:"An allocation that the codes unlock."`
	Type         []string `sep:"none" placeholder:"TYPE" help:"A ticket type that the codes unlock."`
	Discount     string   `placeholder:"10%|5.00" help:"Discount per ticket, as a percentage or an amount."`
	DiscountType []string `sep:"none" placeholder:"TYPE" help:"A ticket type to which the discount applies. Default: all."`
	Presale      bool     `help:"Allow purchases before the sale opens."`
	Places       int      `placeholder:"N" help:"Number of visitors per code who get a place ahead of the queue."`
	Reason       string   `help:"Reason to record in the audit log."`
	DryRun       bool     `help:"Validate the batch without creating codes."`
}

// Run creates a batch of sale codes and prints them, one per line.
func (c *codesCreate) Run(ctx context.Context, con console) error {
	api, err := c.client()
	if err != nil {
		return err
	}
	ev, err := api.Event(ctx, c.Event)
	if err != nil {
		return err
	}
	times := map[string]*timeFlag{"--valid-from": &c.ValidFrom, "--valid-until": &c.ValidUntil}
	if err := resolveTimes(ev.TimeZone, times); err != nil {
		return err
	}
	want := shop.NewCodes{Name: c.Batch, Count: c.Count, Codes: c.Code, Reason: c.Reason, Terms: shop.CodeTerms{
		Uses: c.Uses, PerBuyer: c.PerBuyer, ValidFrom: c.ValidFrom.Time, ValidUntil: c.ValidUntil.Time,
		Allocations: c.Allocation, Types: c.Type, Presale: c.Presale, Places: c.Places,
	}}
	if want.Terms.Discount, err = c.discount(ev.Currency); err != nil {
		return failure.ByMisuse(fmt.Errorf("--discount: %w", err))
	}
	if c.File != "" {
		if want.Codes, err = readCodes(c.File, con); err != nil {
			return fmt.Errorf("%s: %w", c.File, err)
		}
	}
	batch, err := api.CreateCodes(ctx, c.Event, want, c.DryRun)
	if err != nil {
		return err
	}
	var lines bytes.Buffer
	for _, code := range batch.Codes {
		lines.WriteString(code.Code + "\n")
	}
	_, err = lines.WriteTo(con.out)
	fmt.Fprintf(con.err, "%s: %d codes\n", batch.Name, batch.Count)
	con.printNotes(batch.Warnings, c.DryRun)
	return err
}

func (c *codesCreate) discount(currency string) (d *shop.Discount, err error) {
	if c.Discount == "" && len(c.DiscountType) == 0 {
		return d, nil
	}
	d = &shop.Discount{Types: c.DiscountType}
	if percent, ok := strings.CutSuffix(c.Discount, "%"); !ok {
		d.Amount, err = eventflags.ParseAmount(c.Discount, currency)
	} else if d.Percent, err = strconv.Atoi(strings.TrimSpace(percent)); err != nil {
		err = errors.New("write a whole percentage, as 15%")
	}
	return d, err
}

// readCodes reads the code column of a spreadsheet. It prints warnings about skipped rows and columns.
func readCodes(path string, con console) (codes []string, err error) {
	file, err := textfile.ReadBytes(path, textfile.BytesMax)
	if err != nil {
		return nil, failure.ByFile(err)
	}
	layout := table.Layout{Name: "codes", Columns: []table.Column{{Name: "code",
		Also:      []string{"codes", "voucher code", "promo code", "gutscheincode", "código", "codice"},
		Ambiguous: []string{"voucher", "gutschein"}}}}
	var unread []string
	limits := table.Limits{Unpacked: 64 << 20, Text: 32 << 20}
	notes, err := limits.Read(bytes.NewReader(file), []table.Layout{layout}, func(row *table.Row) {
		unread = row.Unread()
		switch code := row.Text("code"); {
		case row.IsTotal() && (len(code) < 10 || !strings.ContainsAny(code, "0123456789")): // a totals row, not a code
			row.Skip("it is a total")
		case code == "":
			row.Fail("code", "the code is missing: fill it in, or delete the line")
		default:
			codes = append(codes, code)
		}
	})
	for _, note := range notes {
		fmt.Fprintln(con.err, "warning:", note)
	}
	if err == nil && len(unread) > 0 {
		fmt.Fprintf(con.err, "warning: these columns were not read: %.40q\n", unread)
	}
	if err == nil && len(codes) == 0 {
		err = errors.New("the table has no codes below its header")
	}
	return codes, err
}

type codesList struct {
	eventName
	Batch string `arg:"" optional:"" help:"Print the codes of this batch."`
	tableFlags
}

// Run lists the event's batches of sale codes or, if a batch is named, the codes in that batch.
func (c *codesList) Run(ctx context.Context, con console) error {
	if c.Batch != "" {
		return c.fetch(ctx, con, c.apiFlags, shop.CodesPath(c.Event, c.Batch), map[string]string{})
	}
	if c.tableFlags != (tableFlags{}) {
		return failure.ByMisuse(errors.New("--out and --json are for the codes of a batch: name the batch"))
	}
	api, err := c.client()
	if err != nil {
		return err
	}
	batches, err := api.CodeBatches(ctx, c.Event)
	if err != nil {
		return err
	}
	out := tabwriter.NewWriter(con.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, "batch\tcodes\trevoked\ttickets")
	for _, b := range batches {
		fmt.Fprintf(out, "%s\t%d\t%d\t%d\n", b.Name, b.Count, b.Revoked, b.Used)
	}
	return out.Flush()
}

type codesRevoke struct {
	eventName
	Batch  string  `arg:"" help:"The name of the batch."`
	Code   *string `help:"Revoke only this code."`
	Reason string  `help:"Reason to record in the audit log."`
	DryRun bool    `help:"Count the codes without revoking them."`
}

// Run revokes a batch of sale codes, or only the code given by --code.
func (c *codesRevoke) Run(ctx context.Context, con console) error {
	api, err := c.client()
	if err != nil {
		return err
	}
	query := url.Values{"reason": {c.Reason}, "dry_run": {strconv.FormatBool(c.DryRun)}}
	if c.Code != nil {
		query.Set("code", *c.Code)
	}
	var done struct{ Revoked int }
	path := shop.CodesPath(c.Event, c.Batch) + "?" + query.Encode()
	if _, _, err := api.Do(ctx, shop.Call{Method: http.MethodDelete, Path: path, Into: &done}); err != nil {
		return err
	}
	fmt.Fprintf(con.out, "%s: %d revoked; holds and tickets stay\n", c.Batch, done.Revoked)
	con.printNotes(nil, c.DryRun)
	return nil
}
