package rush

import (
	"fmt"
	"io"
	"strings"
	"time"

	"ticketrush/internal/loadreport"
)

// WriteText writes the summary as text. `oversold N` and `lost N` are on lines of their own, for scripts to match.
func (s *Summary) WriteText(w io.Writer) {
	line := func(name, format string, args ...any) {
		fmt.Fprintf(w, "%-16s %s\n", name, fmt.Sprintf(format, args...))
	}
	room := "no waiting room"
	if s.Room != "" {
		room = "room " + s.Room
	}
	fmt.Fprintf(w, "%s fans for %s (%s, %s, seed %d), %s\n\n", formatInt(s.Config.Fans), s.Event.Name, s.Event.Slug, room,
		s.Config.Seed, round(s.Took))
	again := ""
	if s.CameAgain > 0 {
		again = fmt.Sprintf(", %s of them came again", formatInt(s.CameAgain))
	}
	line("arrivals", "%s%s", formatInt(s.Arrived), again)
	if s.Room != "" {
		line("admitted", "%s, %.1f/s while others waited; the rate asked is %.1f/s; %s inside at most, of %s",
			formatInt(s.Admitted), s.AdmittedPerS, s.RateAsked, formatInt(s.Inside), formatInt(s.MaxActive))
		line("wait", "%s", s.Wait)
	}
	line("holds", "%s of %s places; %s", formatInt(s.Holds), formatInt(s.HeldSeats), s.Hold)
	line("let go", "%d released or cancelled, %d left behind, %d came too late", s.Released, s.LeftBehind, s.RanOut)
	line("orders", "%s; %d payments declined first", formatInt(s.Orders), s.Declined)
	line("pay", "%s", s.Pay)
	line("tickets after", "%s", s.Issue)
	line("went without", "%s found nothing, %d gave up", formatInt(s.MissedOut), s.GaveUp)
	if s.Farm.Places > 0 {
		line("farm", "%s", s.Farm)
	}
	line("refusals", "%s", orNone(s.Refusals))
	line("faults", "%s", orNone(s.Faults))
	line("requests", "%s, %.0f/s", formatInt(s.Requests), float64(s.Requests)/max(1, s.Took.Seconds()))
	if !s.Pages {
		line("pages", "not loaded: %s does not serve the shop for this event and room", s.Config.URL)
	}
	fmt.Fprintln(w)
	line("seats sold", "%s of %s", formatInt(s.SeatsSold), formatInt(s.Event.Capacity))
	line("seats paid", "%s", formatInt(s.SeatsPaid))
	line("tickets issued", "%s", formatInt(s.TicketsIssued))
	fmt.Fprintf(w, "oversold %d\nlost %d\n\n", len(s.Oversold), len(s.Lost))
	for _, c := range s.Verdict {
		if c.OK {
			fmt.Fprintf(w, "  holds   %s\n", c.Name)
		} else {
			fmt.Fprintf(w, "  BROKEN  %s: %s\n", c.Name, c.Detail)
		}
	}
}

// String formats the percentiles on one line.
func (s Spread) String() string {
	if s.N == 0 {
		return "none"
	}
	return fmt.Sprintf("p50 %s  p95 %s  p99 %s  max %s", round(s.P50), round(s.P95), round(s.P99), round(s.Max))
}

func round(d time.Duration) time.Duration { return loadreport.Round(d) }

func formatInt(n int) string { return loadreport.FormatInt(n) }

func orNone(list []Count) string {
	if len(list) == 0 {
		return "none"
	}
	var parts []string
	for _, c := range list {
		parts = append(parts, fmt.Sprintf("%s %s", c.What, formatInt(c.Times)))
	}
	return strings.Join(parts, " · ")
}
