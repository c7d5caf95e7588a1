package page

import (
	"slices"
	"strconv"
	"strings"
)

// SettleStep is the number of seconds to which a displayed delay is rounded up, so that visitors share cached pages.
const SettleStep = 5

// longSettle is the threshold, in seconds, for a long bot filter delay. Above it, the page shows the delay in minutes,
// and reloads before the delay is over.
const longSettle = 60

// setSettle sets the state and reload interval for a place that has not passed the bot filter. It uses only fields that
// custom templates written for earlier releases also display.
func (v *view) setSettle() {
	if v.State != "announced" && v.Settle == "" && !v.Slow {
		v.SignIn = ""
	}
	switch v.Settle {
	case "sign-in":
		if slices.Contains([]string{"announced", "admitted", "moved", "code", "ended", "cancelled"}, v.State) {
			return
		}
		// Without a refresh, the page's only link points to Stop.
		v.State, v.Position, v.Bound, v.NoJSRefreshSeconds, v.Stop = "signin", 0, false, 0, v.SignIn
	case "wait":
		if v.State == "next" || v.State == "eligible" {
			v.State = "queued"
		}
		if v.NoJSRefreshSeconds > 0 {
			v.NoJSRefreshSeconds = min(v.settleSeconds(), longSettle)
		}
	}
}

func (d *Data) settleSeconds() int {
	step := int64(SettleStep)
	if d.SettleWaitS > longSettle {
		step = 60
	}
	return int(max(d.SettleWaitS+step-1, step) / step * step)
}

// setReason replaces the page's introductory sentence with an explanation if the bot filter delays the visitor, or the
// visitor was requeued or is in the slow lane (the low-priority queue for suspected bots).
func (v *view) setReason(l locale) {
	if v.State == "signin" && v.TooNew {
		v.Lead = l["too_new"]
	}
	if !slices.Contains([]string{"lobby", "drawing", "queued", "next"}, v.State) {
		return
	}
	switch {
	case v.Settle == "wait" && v.MissesDraw:
		v.Lead, v.Wait = l["settle_late"], l["after_draw"]
	case v.Settle == "wait":
		v.Lead = strings.ReplaceAll(l["settle_wait"], "{n}", strconv.Itoa(v.settleSeconds()))
		if v.SettleWaitS > longSettle {
			v.Lead = strings.ReplaceAll(l["settle_long"], "{n}", strconv.Itoa(v.settleSeconds()/60))
		}
		if v.NoJSRefreshSeconds > 0 {
			v.Lead += " " + l["settle_auto"]
			v.Auto = ""
		}
	case v.TurnOver:
		v.Lead = l["turn_over"]
	case v.Slow:
		v.Lead = l["p_slow"]
		if v.SignIn != "" {
			v.Lead += " " + l["slow_sign_in"]
		}
	}
}
