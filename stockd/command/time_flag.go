package command

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"ticketrush/client/shop"
	"ticketrush/internal/venuetime"
	"ticketrush/stockd/command/failure"
)

// timeFlag is a flag value that holds a time. For a local time such as "2027-07-24 20:00", the Time field stays zero
// until resolveTimes has applied the event's time zone.
type timeFlag struct {
	time.Time
	local string
}

// UnmarshalText accepts the forms of venuetime.Parse.
func (i *timeFlag) UnmarshalText(text []byte) (err error) {
	if *i = (timeFlag{}); venuetime.IsLocal(string(text)) {
		i.local = string(text)
		return nil
	}
	i.Time, err = venuetime.Parse(string(text), "")
	return err
}

// resolveTimes converts each flag that holds a local time to a timestamp in the named time zone. The map's keys are the
// flag names, for error messages.
func resolveTimes(zone string, flags map[string]*timeFlag) (err error) {
	for _, name := range slices.Sorted(maps.Keys(flags)) {
		if at := flags[name]; at.local != "" {
			if at.Time, err = venuetime.Parse(at.local, zone); err != nil {
				return failure.ByMisuse(fmt.Errorf("%s: %w", name, err))
			}
		}
	}
	return nil
}

// resolveTimesAt is like resolveTimes, but uses the event's time zone. It fetches the event only if a flag holds a
// local time.
func resolveTimesAt(ctx context.Context, api *shop.Client, event string, flags map[string]*timeFlag) error {
	if !slices.ContainsFunc(slices.Collect(maps.Values(flags)), func(at *timeFlag) bool { return at.local != "" }) {
		return nil
	}
	ev, err := api.Event(ctx, event)
	if err != nil {
		return err
	}
	return resolveTimes(ev.TimeZone, flags)
}
