package command

import (
	"context"
	"fmt"
	"text/tabwriter"
)

type eventList struct{ apiFlags }

// Run lists the events that the API key can access.
func (e *eventList) Run(ctx context.Context, con console) error {
	api, err := e.client()
	if err != nil {
		return err
	}
	events, err := api.Events(ctx)
	if err != nil {
		return err
	}
	out := tabwriter.NewWriter(con.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, "event\tstate\tstarts\tplaces\tname")
	for _, ev := range events {
		fmt.Fprintf(out, "%s\t%s\t%s\t%d\t%q\n", ev.Slug, ev.State, orDash(formatVenueTime(&ev, ev.StartsAt)),
			ev.Capacity, ev.Name)
	}
	return out.Flush()
}
