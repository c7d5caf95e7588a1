package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/stockd/command/failure"
)

type businessCommand struct {
	ledgerFlags
	Ends string `placeholder:"04:00" help:"Set the local time at which business days end. A time before noon falls on the following morning."`
	Zone string `name:"time-zone" placeholder:"Europe/Berlin" help:"The time zone of --ends."`
	From string `placeholder:"2026-12-31" help:"The first business day to which --ends applies. Default: the open day."`
	JSON bool   `help:"Print JSON."`
}

// Run sets the time at which business days end, if --ends is given, and then prints the schedule of end times.
func (b *businessCommand) Run(ctx context.Context, con console) error {
	e := finance.DayEnd{At: b.Ends, Zone: b.Zone, By: currentUser()}
	if (b.Ends == "") != (b.Zone == "") || b.From != "" && b.Ends == "" {
		return failure.ByMisuse(errors.New("--ends and --time-zone must be used together, as in --ends 04:00 --time-zone " +
			"Europe/Berlin"))
	}
	var err error
	if e.From, err = parseDay("--from", b.From); err != nil {
		return err
	}
	return b.with(ctx, func(db *ledger.DB) error {
		accounts := finance.New(db)
		if b.Ends != "" {
			if err := accounts.SetDayEnd(ctx, e); errors.Is(err, finance.ErrDay) {
				return failure.ByMisuse(err)
			} else if err != nil {
				return err
			}
		}
		all, open, err := accounts.DayEnds(ctx)
		if err != nil {
			return err
		}
		if b.JSON {
			return json.NewEncoder(con.out).Encode(map[string]any{"settings": all, "open": open})
		}
		if len(all) == 0 {
			fmt.Fprintln(con.out, "business days end at midnight UTC; --ends and --time-zone set another time")
		}
		for _, e := range all {
			fmt.Fprintf(con.out, "from %s on business days end at %s %s\n", e.From.Format(time.DateOnly), e.At, e.Zone)
		}
		fmt.Fprintf(con.out, "the open day, %s, ends on %s\n", open.Day, open.Ends.Format("2006-01-02 at 15:04 MST"))
		return nil
	})
}

// parseDay parses the value of a date flag. It returns the zero time for "".
func parseDay(flag, text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	d, err := time.Parse(time.DateOnly, text)
	if err != nil {
		return d, failure.ByMisuse(fmt.Errorf("%s %q is not a date; write it as 2026-12-31", flag, text))
	}
	return d, nil
}
