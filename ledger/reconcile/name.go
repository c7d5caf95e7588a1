package reconcile

import (
	"context"
	"regexp"
	"slices"
	"strconv"
	"time"

	"ticketrush/ledger/db"
)

// numberPattern matches the event and account numbers in a discrepancy's text.
var numberPattern = regexp.MustCompile(`\bevent [0-9]+\b|\baccount [0-9]{4}\b|\b[0-9]{4}:[^ ,;)]+`)

// resolveNames adds the names of the events and accounts that each discrepancy mentions, and loads the business's time
// zone.
func (r *Report) resolveNames(ctx context.Context, q *db.Queries) error {
	zone, err := q.BusinessZone(ctx, r.At)
	if err != nil {
		return err
	}
	if r.zone, err = time.LoadLocation(zone); err != nil {
		return err
	}
	if r.Breaks() == 0 {
		return nil
	}
	names := map[string]string{}
	accounts, err := q.AccountNames(ctx)
	if err != nil {
		return err
	}
	for _, a := range accounts {
		names[a.Account] = a.Account + " is " + a.Name
		names["account "+a.Account] = names[a.Account]
	}
	events, err := q.EventNames(ctx)
	for _, e := range events {
		number := strconv.Itoa(int(e.ID))
		names["event "+number] = "event " + number + " is " + e.Slug + " (" + e.Name + ")"
	}
	for i := range r.Checks {
		for j := range r.Checks[i].Breaks {
			b := &r.Checks[i].Breaks[j]
			for _, found := range numberPattern.FindAllString(b.Row+"\n"+b.Text, -1) {
				if name := names[found]; name != "" && !slices.Contains(b.Names, name) {
					b.Names = append(b.Names, name)
				}
			}
		}
	}
	return err
}
