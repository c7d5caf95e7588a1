package events

import (
	"slices"
	"time"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/node"
)

// warnOfRefundWindow warns if the sale opens so early that the provider's refund window closes before the event starts.
func warnOfRefundWindow(ev *rest.Event, now time.Time, window time.Duration, warn func(string, ...any)) {
	if ev.OpensAt.After(now) {
		now = ev.OpensAt
	}
	paid := slices.ContainsFunc(ev.Tiers, func(t node.Tier) bool { return t.Face > 0 })
	if paid && window > 0 && ev.StartsAt.Sub(now) > window {
		warn("The sale opens more than %d days before the event. Payment methods such as iDEAL, Klarna and PayPal "+
			"accept no refunds after that time: turn them off at the provider, or plan to refund by other means.",
			int(window.Hours()/24))
	}
}
