package rehearse

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"golang.org/x/term"

	"ticketrush/internal/loadreport"
)

// Intervals between progress updates.
const (
	terminalInterval = 500 * time.Millisecond
	logInterval      = 5 * time.Second
)

// showProgress redraws a block of lines on a terminal, and otherwise logs single lines, until ctx is done.
func (r *rehearsal) showProgress(ctx context.Context, out io.Writer) {
	fmt.Fprintf(out, "Sending %s visitors within %v, for at most %v. Ctrl-C stops early and writes the report.\n",
		loadreport.FormatInt(r.Visitors), r.Arrive, r.Duration)
	f, terminal := out.(*os.File)
	terminal = terminal && term.IsTerminal(int(f.Fd()))
	interval := logInterval
	if terminal {
		interval = terminalInterval
	}
	tick := time.NewTicker(interval)
	defer tick.Stop()
	var previous Totals
	for drawn, since := false, time.Duration(0); ; drawn = true {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		var current Totals
		r.recorder.update(func(t *Totals, _ *second) { current = *t })
		now := r.recorder.now()
		lines := r.progressLines(now, now-since, previous, current)
		previous, since = current, now
		if terminal {
			fmt.Fprint(out, redraw(lines, drawn))
		} else {
			fmt.Fprintln(out, strings.TrimSpace(strings.Join(lines, "  ")))
		}
	}
}

// redraw returns the terminal output that draws lines over the previous block. It turns wrapping off meanwhile, so that
// the block keeps its height in a narrow window.
func redraw(lines []string, drawn bool) string {
	up := ""
	if drawn {
		up = fmt.Sprintf("\x1b[%dA", len(lines))
	}
	return up + "\r\x1b[?7l" + strings.Join(lines, "\x1b[K\n") + "\x1b[K\n\x1b[?7h"
}

// progressLines formats the totals, and the rates of the interval since the previous totals.
func (r *rehearsal) progressLines(now, interval time.Duration, previous, t Totals) []string {
	n := loadreport.FormatInt
	rate := func(count int) string { return n(int(float64(count)/interval.Seconds()+0.5)) + "/s" }
	behind := ""
	if t.LateSteps > previous.LateSteps {
		behind = "the load generator is behind schedule"
	}
	return []string{
		fmt.Sprintf("%v  arrived %s of %s  finished %s", now.Round(time.Second), n(t.Arrived), n(r.Visitors),
			n(t.Completed+t.GaveUp+t.RoomEnded+t.NeedsAccount)),
		fmt.Sprintf("waiting %s  browsing %s  admitted %s (%s)", n(t.Waiting), n(t.Inside), n(t.Admitted),
			rate(t.Admitted-previous.Admitted)),
		fmt.Sprintf("requests %s  site errors %s  room errors %s", rate(t.Requests-previous.Requests), n(t.SiteErrors),
			n(t.RoomErrors)),
		behind,
	}
}
