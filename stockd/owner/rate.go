package owner

import "time"

// rateTracker detects traffic bursts on a partition. A handover stalls requests for a fraction of a second, so
// rebalancing skips a partition early in a burst. The exemption is limited, so that a long sale does not leave the
// cluster unbalanced.
type rateTracker struct {
	window   time.Duration // start of the current window
	count    int           // operations in the current window
	since    time.Duration // start of the burst
	last     time.Duration // end of the last hot window
	bursting bool
}

const (
	rateWindow = time.Second      // matches the unit of Config.HotRate
	burstGap   = 30 * time.Second // quiet period that ends a burst
)

// record counts one client operation.
func (h *rateTracker) record(now time.Duration, rate int) {
	h.roll(now, rate)
	h.count++
}

// roll starts a new one-second counting window if the current one has elapsed. If the elapsed window had at least rate
// operations, it starts or extends a traffic burst.
func (h *rateTracker) roll(now time.Duration, rate int) {
	if now-h.window < rateWindow {
		return
	}
	if h.count >= rate {
		if !h.bursting || h.window-h.last > burstGap {
			h.bursting, h.since = true, h.window
		}
		h.last = h.window + rateWindow
	}
	h.window, h.count = now, 0
}

// exempt reports whether rebalancing should skip the partition because of a traffic burst (at least rate operations per
// second). The stay parameter limits the exemption, measured from the start of the burst.
func (h *rateTracker) exempt(now time.Duration, rate int, stay time.Duration) bool {
	h.roll(now, rate)
	return h.bursting && now-h.last <= burstGap && now-h.since < stay
}
