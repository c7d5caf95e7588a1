package rush

import (
	_ "embed"
	"fmt"
	"io"
	"time"

	"ticketrush/internal/loadreport"
)

//go:embed report.html
var reportHTML string

var reportTemplate = loadreport.MustParse(reportHTML)

// reportData is the input of the report template.
type reportData struct {
	*Summary
	OK      bool
	Oversum int
	Lostsum int
	Facts   [][2]string
	Charts  []loadreport.Chart
}

// WriteReport writes the summary and its charts as a self-contained HTML page.
func (s *Summary) WriteReport(w io.Writer) error {
	d := reportData{Summary: s, OK: s.OK(), Oversum: len(s.Oversold), Lostsum: len(s.Lost), Charts: s.charts()}
	fact := func(name, format string, args ...any) {
		d.Facts = append(d.Facts, [2]string{name, fmt.Sprintf(format, args...)})
	}
	fact("Fans", "%s, %s visits", formatInt(s.Config.Fans), formatInt(s.Arrived))
	if s.Room != "" {
		fact("Admitted", "%s, %.1f/s while others waited; asked %.1f/s", formatInt(s.Admitted), s.AdmittedPerS, s.RateAsked)
		fact("Most inside", "%s of %s slots", formatInt(s.Inside), formatInt(s.MaxActive))
		fact("Wait for the pass", "%s", s.Wait)
	}
	fact("Holds", "%s of %s places", formatInt(s.Holds), formatInt(s.HeldSeats))
	fact("Hold answered in", "%s", s.Hold)
	fact("Pay until paid", "%s", s.Pay)
	fact("Paid until tickets", "%s", s.Issue)
	fact("Orders", "%s, %d payments declined first", formatInt(s.Orders), s.Declined)
	fact("Let go", "%d released or cancelled, %d left behind, %d too late", s.Released, s.LeftBehind, s.RanOut)
	fact("Went without", "%s found nothing, %d gave up", formatInt(s.MissedOut), s.GaveUp)
	fact("Refusals", "%s", orNone(s.Refusals))
	fact("Faults", "%s", orNone(s.Faults))
	fact("Requests", "%s, %.0f/s", formatInt(s.Requests), float64(s.Requests)/max(1, s.Took.Seconds()))
	return reportTemplate.Execute(w, d)
}

// StartedText returns the start time, formatted for the report.
func (s *Summary) StartedText() string { return s.Started.UTC().Format(time.RFC1123) }

// TookText returns the duration of the load test, formatted for the report.
func (s *Summary) TookText() string { return round(s.Took).String() }

// charts builds the report's charts from the per-second rows.
func (s *Summary) charts() []loadreport.Chart {
	column := func(name, class string, f func(Row) int) loadreport.Series {
		line := loadreport.Series{Name: name, Class: class}
		for _, r := range s.Rows {
			line.Values = append(line.Values, float64(f(r)))
		}
		return line
	}
	sold := 0
	list := []loadreport.Chart{
		loadreport.NewChart("Through the doors", "people per second",
			column("arrivals", "a", func(r Row) int { return r.Arrivals }),
			column("admitted", "b", func(r Row) int { return r.Admitted })),
		loadreport.NewChart("In line and inside", "people",
			column("waiting", "a", func(r Row) int { return r.Waiting }),
			column("inside", "b", func(r Row) int { return r.Inside })),
		loadreport.NewChart("Holds and sales", "per second",
			column("holds", "a", func(r Row) int { return r.Holds }),
			column("tickets paid", "b", func(r Row) int { return r.Sold })),
		loadreport.NewChart("Tickets", "places",
			column("paid so far", "b", func(r Row) int { sold += r.Sold; return sold }),
			column("held now", "a", func(r Row) int { return max(0, r.Held) }),
			column("free now", "c", func(r Row) int { return max(0, r.Free) })),
		loadreport.NewChart("Refusals and faults", "per second",
			column("refusals", "a", func(r Row) int { return r.Refusals }),
			column("faults", "d", func(r Row) int { return r.Errors })),
	}
	return list
}
