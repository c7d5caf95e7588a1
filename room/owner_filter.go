package room

import (
	"cmp"
	"fmt"
	"time"
)

// Filter holds an operator's runtime overrides for the edges' bot filter. An omitted field keeps the value from each
// edge's configuration.
type Filter struct {
	Mode     string `json:"mode,omitempty"`     // on, shadow, off
	Free     *int   `json:"free,omitempty"`     // places per network and hour without a challenge
	Ceiling  *int   `json:"ceiling,omitempty"`  // places per network and hour before the slow lane; 0: no limit
	Accounts string `json:"accounts,omitempty"` // required, optional
}

// filterMax is the largest allowed value of the bot filter's hourly quotas of places per network, Filter.Free and
// Filter.Ceiling.
const filterMax = 1_000_000

func (f *Filter) validate() error {
	switch f.Mode {
	case "", "on", "shadow", "off":
	default:
		return fmt.Errorf(`"mode" %q: want on, shadow or off`, f.Mode)
	}
	switch f.Accounts {
	case "", "required", "optional":
	default:
		return fmt.Errorf(`"accounts" %q: want required or optional`, f.Accounts)
	}
	for _, places := range []struct {
		name string
		n    *int
	}{{"free", f.Free}, {"ceiling", f.Ceiling}} {
		if places.n != nil && (*places.n < 0 || *places.n > filterMax) {
			return fmt.Errorf("%q %d: want 0 to %d places", places.name, *places.n, filterMax)
		}
	}
	if f.Free != nil && f.Ceiling != nil && *f.Ceiling != 0 && *f.Ceiling < *f.Free {
		return fmt.Errorf(`"ceiling" %d: want at least "free", which is %d, or 0 for none`, *f.Ceiling, *f.Free)
	}
	return nil
}

// SetFilter updates the bot filter overrides. Fields omitted from the given Filter keep their values or, if the reset
// parameter is true, revert to the configuration.
func (r *Room) SetFilter(now time.Time, change Filter, reset bool, reason string) error {
	r.advanceClock(now)
	if change == (Filter{}) && !reset {
		return fmt.Errorf(`give "mode", "free", "ceiling", "accounts" or "reset"`)
	}
	next := change
	if old := r.state.Filter; old != nil && !reset {
		next = Filter{
			Mode: cmp.Or(change.Mode, old.Mode), Free: cmp.Or(change.Free, old.Free),
			Ceiling: cmp.Or(change.Ceiling, old.Ceiling), Accounts: cmp.Or(change.Accounts, old.Accounts),
		}
	}
	if err := next.validate(); err != nil {
		return err
	}
	r.recordFilter(next, reason)
	return nil
}

// recordFilter stores the filter in a KindLimits record, so that an older owner can replay the record and ignore the
// filter.
func (r *Room) recordFilter(f Filter, reason string) {
	limits, config := r.state.Limits, r.state.Config
	r.record(Record{Kind: KindLimits, Limits: &limits, Config: &config, Filter: &f, Reason: reason})
}
