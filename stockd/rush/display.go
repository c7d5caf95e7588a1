package rush

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"
)

// lineEvery is the interval between progress lines when the output is not a terminal.
const lineEvery = 5 * time.Second

// NewDisplay returns two functions that display a load test's progress on w. On a terminal, the show function redraws a
// block of lines in place; otherwise it prints one line every five seconds. The finish function keeps the last block on
// the screen.
func NewDisplay(w io.Writer, terminal bool, width func() int) (show func(Progress), finish func()) {
	if !terminal {
		next := time.Duration(0)
		return func(p Progress) {
			if p.After < next {
				return
			}
			next = p.After + lineEvery
			fmt.Fprintln(w, p.line())
		}, func() {}
	}
	drawn := 0
	return func(p Progress) {
		lines := p.lines(min(max(width(), 40), 100))
		var b strings.Builder
		if drawn > 0 {
			fmt.Fprintf(&b, "\x1b[%dA", drawn) // move the cursor up to overwrite the block
		}
		for _, line := range lines {
			b.WriteString(line + "\x1b[K\n")
		}
		drawn = len(lines)
		fmt.Fprint(w, b.String())
	}, func() { drawn = 0 }
}

// line formats the progress as one line.
func (p Progress) line() string {
	if p.Phase == "check" {
		return fmt.Sprintf("checking %d of %d orders", p.Checked, p.ToCheck)
	}
	return fmt.Sprintf("%4.0f s  in line %5d  inside %4d  admitted %5d  holds %5d  paid %6d  tickets %6d  refusals %5d  "+
		"faults %d  %d req/s",
		p.After.Seconds(), p.Waiting, p.Inside, p.Admitted, p.Holds, p.PaidSeats, p.IssuedSeats,
		p.Refusals, p.Errors, p.RequestsS)
}

// lines formats the progress for a terminal of the given width.
func (p Progress) lines(width int) []string {
	if p.Phase == "check" {
		return []string{"", "checking every order", bar("orders", p.Checked, p.ToCheck, width), "", "", "", "", ""}
	}
	free := "?"
	if p.Last.Free >= 0 {
		free = formatInt(p.Last.Free)
	}
	return []string{
		"",
		fmt.Sprintf("%s   %s requests, %s/s", round(p.After.Round(time.Second)), formatInt(p.Requests),
			formatInt(p.RequestsS)),
		bar("arrived", p.Arrived, max(p.Fans, p.Arrived), width),
		bar("in line", p.Waiting, p.Fans, width),
		bar("sold", p.PaidSeats, p.Capacity, width),
		fmt.Sprintf("inside %s · admitted %s (%d/s) · holds %s (%d/s) · tickets %s (%d/s)",
			formatInt(p.Inside), formatInt(p.Admitted), p.Last.Admitted, formatInt(p.Holds), p.Last.Holds,
			formatInt(p.IssuedSeats), p.Last.Sold),
		fmt.Sprintf("free %s · held %s · refusals %s · faults %s", free, formatInt(max(0, p.Last.Held)),
			formatInt(p.Refusals), formatInt(p.Errors)),
		"",
	}
}

// bar formats a labelled progress bar.
func bar(name string, n, of, width int) string {
	cells := max(10, width-30)
	full := 0
	if of > 0 {
		full = min(cells, n*cells/of)
	}
	return fmt.Sprintf("%-8s %s%s %s", name, strings.Repeat("█", full), strings.Repeat("░", cells-full),
		formatInt(n)+" / "+formatInt(of))
}

// Progress is a snapshot of a running load test.
type Progress struct {
	Counts
	Phase            string // "rush" or "check"
	After            time.Duration
	Last             Row // the last complete second
	Refusals, Errors int
	RequestsS        int // requests per second
	Checked, ToCheck int

	Fans, Capacity int // totals for the progress bars
}

// displayEvery is the interval between progress updates.
const displayEvery = 250 * time.Millisecond

// reportProgress calls show periodically until ctx is done.
func (t *tally) reportProgress(ctx context.Context, show func(Progress), s *Summary) {
	if show == nil {
		return
	}
	tick := time.NewTicker(displayEvery)
	defer tick.Stop()
	requests, since := 0, t.start
	perSecond := 0
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-tick.C:
			p := t.progress(now)
			if passed := now.Sub(since); passed >= time.Second {
				perSecond = int(float64(p.Requests-requests) / passed.Seconds())
				requests, since = p.Requests, now
			}
			p.RequestsS, p.Fans, p.Capacity = perSecond, s.Config.Fans, s.Event.Capacity
			show(p)
		}
	}
}
