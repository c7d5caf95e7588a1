package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"text/tabwriter"

	"ticketrush/client/shop"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/internal/eventflags"
	"ticketrush/stockd/internal/stocklist"
)

// fromStockList creates a sale of goods from a table of SKUs and the command's flags.
func (e *eventCreate) fromStockList(ctx context.Context, con console, file []byte) error {
	f := &e.Sheet
	if f.Name == "" || f.Currency == "" {
		return failure.ByMisuse(errors.New("a sale of goods needs --name and --currency"))
	}
	if e.Chart+f.StartsAt+f.EndsAt+f.Stage != "" || len(f.Price) > 0 {
		return failure.ByMisuse(errors.New("--goods cannot be combined with --chart, --starts-at, --ends-at, --stage " +
			"or --price: a sale of goods has no date, and its prices are in the table"))
	}
	body, err := f.commonFields()
	if err != nil {
		return failure.ByMisuse(err)
	}
	items, warnings, err := stocklist.Read(file, f.Currency)
	if err != nil {
		return failure.ByFile(fmt.Errorf("%s: %w", e.File, err))
	}
	if err := f.SetDefaults(items); err != nil {
		return failure.ByMisuse(err)
	}
	con.printNotes(warnings, false)
	maps.Copy(body, e.Fields())
	body["open"], body["stock"] = e.Open, items
	api, err := e.client()
	if err != nil {
		return err
	}
	send := api.CreateEvent
	if e.DryRun {
		send = api.CheckEvent
	}
	ev, err := send(ctx, body)
	if err != nil {
		return eventflags.NameLines(err, e.File, items)
	}
	return e.print(con, &ev)
}

// printStock prints the SKUs of a sale of goods with their quantities and prices.
func printStock(ev *shop.Event, to io.Writer) error {
	out := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, "sku\tname\tquantity\tprice\tfee\ttax\ta unit costs")
	for _, s := range ev.Stock {
		fmt.Fprintf(out, "%s\t%q\t%d%s\n", s.SKU, s.Name, s.Quantity,
			eventflags.FormatPrice(s.Face, s.Fee, s.Tax, s.TaxRates, ev.Currency))
	}
	return out.Flush()
}

// stockNoun returns the word for what an event sells.
func stockNoun(ev *shop.Event, forTickets string) string {
	if ev.Goods {
		return "units"
	}
	return forTickets
}
