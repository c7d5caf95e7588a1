package command

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"text/tabwriter"
	"time"

	"ticketrush/client/shop"
	"ticketrush/stockd/internal/eventflags"
)

// formatVenueTime formats an RFC 3339 timestamp in the event's time zone. It returns any other string unchanged.
func formatVenueTime(ev *shop.Event, stamp string) string {
	at, err := time.Parse(time.RFC3339, stamp)
	if err != nil {
		return stamp
	}
	zone, err := time.LoadLocation(ev.TimeZone)
	if err != nil {
		return at.Format("Mon 2006-01-02 15:04 MST")
	}
	return at.In(zone).Format("Mon 2006-01-02 15:04 MST")
}

// printEventDetails prints an event's times, access rules, visitor limit and prices.
func printEventDetails(ev *shop.Event, to io.Writer) error {
	out := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	for _, t := range []struct{ what, at string }{
		{"doors", ev.DoorsAt}, {"starts", ev.StartsAt}, {"ends", ev.EndsAt}, {"sales open", ev.OpensAt}, {"sales end",
			ev.SalesUntil}, {"refunds until", ev.RefundsUntil},
	} {
		if t.at != "" {
			fmt.Fprintf(out, "%s\t%s\n", t.what, formatVenueTime(ev, t.at))
		}
	}
	for _, a := range ev.Access {
		fmt.Fprintf(out, "type %s\topen to: %s\n", a.Type, a.Access)
	}
	for _, name := range ev.Types {
		if days := ev.Days[name]; len(days) > 0 {
			fmt.Fprintf(out, "type %s\tvalid on: %s\n", name, strings.Join(days, ", "))
		}
	}
	if ev.Limits.Tid > 0 {
		fmt.Fprintf(out, "per visitor\tat most %d %s\n", ev.Limits.Tid, stockNoun(ev, "tickets"))
	}
	if ev.Holds == "key" {
		fmt.Fprintln(out, "holds\tby API key only")
	}
	if ev.ExternalInvoices {
		fmt.Fprintln(out, "invoices\talso for external payments")
	}
	if ev.ExternalMail {
		fmt.Fprintln(out, "mail\talso for external payments")
	}
	if err := out.Flush(); err != nil {
		return err
	}
	if ev.Goods {
		return printStock(ev, to)
	}
	fmt.Fprintf(out, "category\ttype\tface\tfee\ttax\ta ticket costs\n")
	for _, p := range ev.Prices {
		fmt.Fprintf(out, "%s\t%s%s\n", p.Category, p.Type,
			eventflags.FormatPrice(p.Face, p.Fee, p.Tax, p.TaxRates, ev.Currency))
	}
	if ev.Unsold > 0 {
		fmt.Fprintf(out, "%d more places are not on sale: their category has no price\n", ev.Unsold)
	}
	return out.Flush()
}

type eventShow struct {
	eventName
	JSON bool `help:"Print the API's JSON responses."`
}

// Run prints the event and its availability.
func (e *eventShow) Run(ctx context.Context, con console) error {
	api, err := e.client()
	if err != nil {
		return err
	}
	if e.JSON {
		var event, counts json.RawMessage
		for path, into := range map[string]*json.RawMessage{"": &event, "/availability": &counts} {
			if _, _, err := api.Do(ctx, shop.Call{Method: http.MethodGet, Path: shop.EventPath(e.Event) + path,
				Into: into}); err != nil {
				return err
			}
		}
		fmt.Fprintf(con.out, "{\"event\":%s,\"availability\":%s}\n", event, counts)
		return nil
	}
	ev, err := api.Event(ctx, e.Event)
	if err != nil {
		return err
	}
	t, err := api.Availability(ctx, e.Event)
	if err != nil {
		return err
	}
	kind := "starts " + ev.StartsAt
	if ev.Goods {
		kind = "goods"
	}
	fmt.Fprintf(con.out, "%s  %s\n%s, version %d; %s; room %q\n%d %s: %d free, %d held, %d sold\n",
		ev.ID, ev.Name, ev.State, ev.Version, kind, ev.Room, t.Capacity, stockNoun(&ev, "places"), t.Free, t.Held, t.Sold)
	if ev.State == "closed" && ev.BoxOfficeState == "on_sale" {
		fmt.Fprintf(con.out, "the box office sells until %s\n", formatVenueTime(&ev, ev.BoxOfficeUntil))
	}
	if t.Stale {
		fmt.Fprintln(con.out, "the counts are stale: a node could not be asked")
	}
	return printEventDetails(&ev, con.out)
}
