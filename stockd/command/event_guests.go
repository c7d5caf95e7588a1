package command

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"text/tabwriter"

	"ticketrush/client/shop"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/textfile"
)

type eventInvite struct {
	eventName
	File       string `arg:"" type:"path" help:"The guest list: a CSV, xlsx or .json file."`
	Allocation string `help:"Allocation to take the seats from. Default: public."`
	Type       string `help:"Ticket type for rows that have none. Default: the event's first type."`
	Again      bool   `help:"Also issue tickets to guests who are already on the list."`
	Reason     string `help:"Reason to record in the audit log."`
	DryRun     bool   `help:"Check the list against availability without issuing tickets."`
}

// Help returns the extended help, which describes the guest list's columns.
func (e *eventInvite) Help() string {
	return `FILE has one guest per row. It needs the column "name", or "first name" and "last name". Optional columns are
email, tickets, type, category, section, seats, note and status. Rows with the status declined, waiting, refunded or
cancelled are skipped with a warning. The import is atomic: either all other guests get tickets, or none does.

  name;email;tickets;seats
  Ada Lovelace;ada@example.org;2;
  Grace Hopper;;;N-1-3`
}

// Run uploads the guest list and prints the tickets issued to each guest.
func (e *eventInvite) Run(ctx context.Context, con console) error {
	read, contentType := textfile.ReadBytes, "text/csv" // the node detects xlsx from the content
	if strings.EqualFold(filepath.Ext(e.File), ".json") {
		read, contentType = textfile.ReadLimited, "application/json"
	}
	body, err := read(e.File, textfile.BytesMax)
	if err != nil {
		return failure.ByFile(err)
	}
	api, err := e.client()
	if err != nil {
		return err
	}
	var list struct {
		Tickets  int
		Warnings []string
		Guests   []struct {
			Name, Email string
			Tickets     int
			Places      []string
		}
	}
	query := encodeQuery(map[string]string{"allocation": e.Allocation, "type": e.Type, "reason": e.Reason,
		"again": strconv.FormatBool(e.Again), "dry_run": strconv.FormatBool(e.DryRun)})
	if _, _, err := api.Do(ctx, shop.Call{Method: http.MethodPost, Path: shop.EventPath(e.Event) + "/guests" + query,
		Header: map[string]string{"Content-Type": contentType}, Body: body, Into: &list}); err != nil {
		return err
	}
	for _, w := range list.Warnings {
		fmt.Fprintf(con.err, "warning: %s\n", w)
	}
	out := tabwriter.NewWriter(con.out, 0, 0, 2, ' ', 0)
	for _, g := range list.Guests {
		fmt.Fprintf(out, "%s\t%s\t%d\t%s\n", g.Name, g.Email, g.Tickets, strings.Join(g.Places, ", "))
	}
	end := "`stockd event guests " + e.Event + "` lists their links"
	if e.DryRun {
		end = "dry run: nothing was changed"
	}
	fmt.Fprintf(out, "guests: %d, tickets: %d; %s\n", len(list.Guests), list.Tickets, end)
	return out.Flush()
}

type eventGuests struct {
	eventName
	tableFlags
	Door bool   `help:"Omit e-mail addresses and links, for use at the gate."`
	Site string `placeholder:"URL" help:"Base URL of the shop, for the ticket links."`
}

// Run shows the guest list.
func (e *eventGuests) Run(ctx context.Context, con console) error {
	query := map[string]string{"site": e.Site}
	if e.Door {
		query["view"] = "door"
	}
	return e.fetch(ctx, con, e.apiFlags, shop.EventPath(e.Event)+"/guests", query)
}
