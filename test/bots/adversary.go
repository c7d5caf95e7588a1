package bots

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
)

// variant is a configuration in which an attack scenario is measured: with the bot filter, without it, or as a control
// run with no attack.
type variant int

const (
	filtered   variant = iota // attack, with the bot filter
	unfiltered                // attack, without the bot filter
	control                   // no attack, with the bot filter
)

// suffixes maps each variant to the suffix of its room's name.
var suffixes = map[variant]string{filtered: "", unfiltered: "-open", control: "-calm"}

// adversary defines one attack. Each of its variants runs in a separate room.
type adversary struct {
	name  string
	about string
	bound bound
	// options holds the Caddyfile options for all of the attack's rooms. The variantOptions field adds options per
	// variant.
	options        string
	variantOptions map[variant]string
	// capacity is the number of general admission tickets behind each room. If neither capacity nor rows is set, the rooms
	// have no event.
	capacity int
	// rows lists the row lengths of a seated event, as an alternative to capacity.
	rows []int
	// event holds additional fields of the request that creates the event.
	event map[string]any
	// limits holds the event's per-buyer limits for each variant. Optional.
	limits map[variant]any
	// timed is set if the metric depends on the machine's speed. With Options.Small, the attack runs only if selected by
	// name.
	timed bool
	// large is set if the attack is slow. With Options.Small, it runs only if selected by name.
	large bool
	// noAttack is set if the entry is not an attack but a single measurement of the bot filter's overhead.
	noAttack bool
	// relative is set if the metric is divided by that of the control variant.
	relative bool
	// needsBaseline is set if no option can disable the defence against the attack. The unfiltered variant then runs on
	// nodes built with baselineChanges.
	needsBaseline bool
	// parallel is set if the attack mostly waits. It then runs concurrently with the others from the start.
	parallel bool
	// background is like the parallel field, but the attack starts only at its position in the list, after the initial
	// load.
	background bool
	// sequential runs the variants one at a time, because they would disturb each other.
	sequential bool
	run        func(ctx context.Context, s *scenario) (float64, error)
}

// sells reports whether the attack needs tickets on sale behind its waiting rooms, rather than only a queue.
func (a *adversary) sells() bool { return a.capacity > 0 || len(a.rows) > 0 }

// variants returns the variants that need a room.
func (a *adversary) variants() []variant {
	switch {
	case a.noAttack:
		return []variant{filtered}
	case a.relative:
		return []variant{control, filtered, unfiltered}
	}
	return []variant{filtered, unfiltered}
}

// currentVariants returns the variants of the attack that run on the regular stockd build. It omits the unfiltered
// variant if that needs the baseline build, which has defences patched out.
func (a *adversary) currentVariants() []variant {
	if a.needsBaseline {
		return slices.DeleteFunc(a.variants(), func(v variant) bool { return v == unfiltered })
	}
	return a.variants()
}

// adversaries returns all adversaries in report order.
func adversaries() []adversary {
	return []adversary{
		ghosts, returningGhosts, leavers, campers, accountFarmer, accountBuyer, stuffers, farm,
		patientStuffer, solvingStuffer, bulkBuyer, accountSwitcher, documentSwitcher, snipers, pairSnipers, hoarders,
		replayer, crowd, clubCrowd, scraper, passCost, joinCost, memoryCost,
	}
}

// bound is the acceptable limit of a metric.
type bound struct {
	none    bool // no limit; the metric is only reported
	minimum bool // value is a minimum rather than a maximum
	value   float64
}

func atLeast(value float64) bound { return bound{minimum: true, value: value} }
func atMost(value float64) bound  { return bound{value: value} }

func (b bound) holds(measured float64) bool {
	return b.none || b.minimum && measured >= b.value || !b.minimum && measured <= b.value
}

func (b bound) String() string {
	if b.none {
		return "none"
	}
	sign := "≤"
	if b.minimum {
		sign = "≥"
	}
	return sign + " " + formatNumber(b.value)
}

// formatNumber formats integers without decimals, NaN as "-", and other values with two decimals.
func formatNumber(v float64) string {
	if math.IsNaN(v) {
		return "-"
	}
	if v == float64(int64(v)) {
		return strconv.FormatInt(int64(v), 10)
	}
	return fmt.Sprintf("%.2f", v)
}
