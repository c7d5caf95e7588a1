package command

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"text/tabwriter"

	"ticketrush/client/shop"
	"ticketrush/stockd/web/admin"
)

type statusCommand struct {
	apiFlags
	JSON bool `help:"Print the API's JSON response."`
}

// Run prints the nodes, rooms, events and alarms that the admin page shows.
func (s *statusCommand) Run(ctx context.Context, con console) error {
	api, err := s.client()
	if err != nil {
		return err
	}
	var now admin.Status
	var text json.RawMessage
	request := shop.Call{Method: http.MethodGet, Path: "/admin/status", Into: &now}
	if s.JSON {
		request.Into = &text
	}
	if _, _, err := api.Do(ctx, request); err != nil {
		return err
	}
	if s.JSON {
		fmt.Fprintf(con.out, "%s\n", text)
		return nil
	}
	if len(now.Nodes)+len(now.Events) == 0 { // an organiser's key cannot see nodes
		fmt.Fprintln(con.out, "there is no event of this organiser yet")
		return nil
	}
	w := tabwriter.NewWriter(con.out, 0, 0, 2, ' ', 0)
	gap := ""
	head := func(rows int, columns string) {
		if rows > 0 {
			fmt.Fprintln(w, gap+columns)
			gap = "\n"
		}
	}
	head(len(now.Nodes), "NODE\tADDRESS\tPARTITIONS\tFLUSH 99 %\tOPERATIONS/S")
	for _, n := range now.Nodes {
		fmt.Fprintf(w, "%s\t%s\t%d\t%.1f ms\t%.0f\n", n.ID, n.Addr, n.Partitions, n.FlushP99Ms, n.OpsPerSecond)
	}
	head(len(now.Rooms), "ROOM\tSTATE\tOWNER\tWAITING\tINSIDE\tRATE\tLET IN/S\t")
	for _, r := range now.Rooms {
		fmt.Fprintf(w, "%s\t%s\t%s\t%d\t%d of %d\t%g/s\t%.1f\t%s\n", r.Name, orDash(r.State), orDash(r.Owner), r.Waiting,
			r.Inside, r.MaxActive, r.Rate, r.Admitted, r.Why)
	}
	head(len(now.Events), "EVENT\tSTATE\tFREE\tHELD\tPAYING\tSOLD")
	for _, e := range now.Events {
		var all admin.Section
		for _, x := range e.Sections {
			all.Free, all.Held, all.Paying, all.Sold = all.Free+x.Free, all.Held+x.Held, all.Paying+x.Paying, all.Sold+x.Sold
		}
		fmt.Fprintf(w, "%s\t%s\t%d\t%d\t%d\t%d\n", e.Slug, e.State, all.Free, all.Held, all.Paying, all.Sold)
	}
	for _, a := range now.Alarms {
		fmt.Fprintf(w, "\n%s: %s\n", a.Level, a.Text)
		if a.Do != "" {
			fmt.Fprintf(w, "  %s\n", a.Do)
		}
	}
	return w.Flush()
}

func orDash(text string) string {
	if text == "" {
		return "-"
	}
	return text
}
