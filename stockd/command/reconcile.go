package command

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"ticketrush/ledger"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/api"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/config"
	"ticketrush/stockd/internal/recovery"
	"ticketrush/stockd/order"
	"ticketrush/stockd/serve"
	"ticketrush/stockd/stock"
)

type reconcileCommand struct {
	ledgerFlags
	Event   string `help:"Only this event, by slug. Default: all events."`
	Tickets string `type:"path" placeholder:"FILE" help:"Also check the ticket codes in this file, one per line (- is standard input), and report those missing from the ledger, for example after a restore. Requires secrets_file."`
	JSON    bool   `help:"Print the report as JSON."`
}

// reconcileOptions selects the scope and output format of a reconciliation.
type reconcileOptions struct {
	event   string
	json    bool
	outside []reconcile.OutsideTicket
	bad     []reconcile.Break // input lines that are not valid ticket codes
	tickets bool
}

// Run reconciles the ledger and fails if there is any discrepancy.
func (r *reconcileCommand) Run(ctx context.Context, con console) error {
	dsn, err := r.dsn()
	if err != nil {
		return err
	}
	o := reconcileOptions{event: r.Event, json: r.JSON, tickets: r.Tickets != ""}
	if o.tickets {
		if o.outside, o.bad, err = r.readTickets(); err != nil {
			return err
		}
	}
	ok, err := runReconcile(ctx, con, dsn, o)
	if err != nil {
		return err
	}
	if !ok {
		return failure.Told(failure.Failed)
	}
	return nil
}

// readTickets reads and verifies the ticket codes in the --tickets file. It returns the valid tickets, and a
// discrepancy for each invalid line.
func (r *reconcileCommand) readTickets() (tickets []reconcile.OutsideTicket, bad []reconcile.Break, err error) {
	c, err := config.Read(r.Config, os.Environ())
	if err != nil {
		return nil, nil, failure.ByMisuse(err)
	}
	ring, err := c.Tokens(os.Environ())
	if err != nil {
		return nil, nil, err
	}
	if ring == nil {
		return nil, nil, failure.ByMisuse(errors.New("--tickets needs the ticket keys: pass a configuration that sets " +
			"secrets_file with --config, or set STOCKD_SECRETS_FILE"))
	}
	good, withdrawn := serve.TicketKeys(ring)
	keys := order.TicketKeys{Good: order.PublicKeys(good), Withdrawn: order.PublicKeys(withdrawn)}
	lines, err := recovery.ReadLines(nil, "--tickets", r.Tickets)
	if err != nil {
		return nil, nil, err
	}
	for _, line := range lines {
		code, err := keys.Parse(line.Text)
		if err != nil {
			bad = append(bad, reconcile.Break{Row: line.Where, Text: err.Error()})
			continue
		}
		tickets = append(tickets, reconcile.OutsideTicket{Where: line.Where, Ticket: code.Ticket,
			Event: code.Event, Seat: code.Seat})
	}
	return tickets, bad, nil
}

// runReconcile reconciles the ledger, prints the report and reports whether it is free of discrepancies.
func runReconcile(ctx context.Context, con console, dsn string, o reconcileOptions) (bool, error) {
	db, err := openLedger(ctx, dsn)
	if err != nil {
		return false, err
	}
	defer db.Close()
	var options reconcile.Options
	if o.event != "" {
		if options.Event, options.Slug, err = findEvent(ctx, db, o.event); err != nil {
			return false, err
		}
	}
	report, err := reconcile.Run(ctx, db, options)
	if err != nil {
		return false, err
	}
	if o.tickets {
		outside, err := reconcile.Tickets(ctx, db, o.outside)
		if err != nil {
			return false, err
		}
		outside.Rows += int64(len(o.bad))
		outside.Breaks = slices.Concat(o.bad, outside.Breaks)
		report.Checks = append(report.Checks, *outside)
		report.OK = report.OK && len(outside.Breaks) == 0
	}
	if o.json {
		return report.OK, report.WriteJSON(con.out)
	}
	return report.OK, report.WriteText(con.out)
}

// findEvent finds an event by its slug or id.
func findEvent(ctx context.Context, db *ledger.DB, name string) (number stock.EventID, slug string, err error) {
	events, err := db.Events(ctx)
	if err != nil {
		return 0, "", err
	}
	id, _ := api.EventID(name)
	for i := range events {
		if events[i].Slug == name || events[i].UID == id {
			return events[i].ID, events[i].Slug, nil
		}
	}
	return 0, "", failure.ByMisuse(fmt.Errorf("--event %q: the ledger has no event with this slug or id", name))
}
