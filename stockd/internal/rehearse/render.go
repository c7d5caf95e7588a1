package rehearse

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"time"

	"ticketrush/internal/loadreport"
)

//go:embed report.html
var reportHTML string

var reportTemplate = loadreport.MustParse(reportHTML)

func formatMs(ms float64) string {
	return loadreport.Round(time.Duration(ms * float64(time.Millisecond))).String()
}

// String formats the percentiles on one line.
func (s Spread) String() string {
	if s.Count == 0 {
		return "none"
	}
	return fmt.Sprintf("p50 %s, p95 %s, p99 %s, max %s", formatMs(s.P50), formatMs(s.P95), formatMs(s.P99),
		formatMs(s.Max))
}

// fact is a labelled result.
type fact struct{ Name, Value string }

// headline describes how the rehearsal ended.
func (r *Report) headline() string {
	return fmt.Sprintf(map[string]string{
		endCompleted:   "All visitors finished after %s.",
		endDuration:    "Stopped by --duration after %s.",
		endInterrupted: "Interrupted after %s.",
	}[r.End], formatMs(r.TookS*1000))
}

// facts returns the summary that the terminal and the HTML report share.
func (r *Report) facts() []fact {
	n, t := loadreport.FormatInt, r.Totals
	facts := []fact{
		{"visitors", fmt.Sprintf("%s of %s arrived, %s completed, %s gave up", n(t.Arrived), n(r.Settings.Visitors),
			n(t.Completed), n(t.GaveUp))},
		{"admitted", fmt.Sprintf("%s, %s of them directly", n(t.Admitted), n(t.Direct))},
		{"admission rate", r.describeAdmissionRate()},
		{"most waiting", fmt.Sprintf("%s; the room reported %s", n(t.PeakWaiting), n(r.RoomPeakWaiting))},
		{"wait of admitted", r.Wait.String()},
	}
	if t.Waiting > 0 {
		facts = append(facts, fact{"still waiting", fmt.Sprintf("%s; so far %s", n(t.Waiting), r.UnfinishedWait)})
	}
	if t.Challenged > 0 {
		facts = append(facts, fact{"bot filter", fmt.Sprintf("%s places challenged, %s proofs of work",
			n(t.Challenged), n(t.ProofsOfWork))})
	}
	return append(facts,
		fact{"site latency", r.SiteLatency.String()},
		fact{"site errors", fmt.Sprintf("%s of %s pages", n(t.SiteErrors), n(r.SiteLatency.Count))},
		fact{"room latency", r.RoomLatency.String()},
		fact{"room errors", n(t.RoomErrors)},
		fact{"requests", fmt.Sprintf("%s, %.0f/s", n(t.Requests), float64(t.Requests)/r.TookS)},
		fact{"generator lag", fmt.Sprintf("%s; CPU %.0f%%", r.Generator.Lag, 100*r.Generator.CPUShare)},
	)
}

// describeAdmissionRate returns the room's limits, and the mean rate over the seconds that ended with visitors waiting.
// It omits the time before the first admission, such as a lobby.
func (r *Report) describeAdmissionRate() string {
	var admitted, seconds float64
	limits := ""
	for _, row := range r.Seconds {
		if row.Waiting > 0 && (seconds > 0 || row.Admitted > 0) {
			admitted, seconds = admitted+float64(row.Admitted), seconds+1
		}
		if row.Room != nil {
			limits = fmt.Sprintf("; the room's limits are %.4g/s and %s slots", row.Room.Rate,
				loadreport.FormatInt(row.Room.MaxActive))
		}
	}
	if seconds == 0 {
		return "no admissions while visitors waited" + limits
	}
	return fmt.Sprintf("%.1f/s while visitors waited%s", admitted/seconds, limits)
}

func (r *Report) writeText(w io.Writer) {
	fmt.Fprintf(w, "\n%s\n", r.headline())
	for _, f := range r.facts() {
		fmt.Fprintf(w, "%-17s %s\n", f.Name, f.Value)
	}
	for _, e := range r.Errors {
		fmt.Fprintf(w, "error: %s: %s (%s)\n", e.Source, e.Cause, loadreport.FormatInt(e.Count))
	}
	for _, warning := range r.Warnings {
		fmt.Fprintf(w, "warning: %s\n", warning)
	}
}

func (r *Report) writeJSON(w io.Writer) error { return json.NewEncoder(w).Encode(r) }

// writeHTML writes a page that loads no other file.
func (r *Report) writeHTML(w io.Writer) error {
	p95 := func(s Spread) string {
		if s.Count == 0 {
			return "–"
		}
		return formatMs(s.P95)
	}
	return reportTemplate.Execute(w, struct {
		*Report
		Headline, WaitP95, SiteP95 string
		Facts                      []fact
		Charts                     []loadreport.Chart
	}{r, r.headline(), p95(r.Wait), p95(r.SiteLatency), r.facts(), r.charts()})
}

func (r *Report) charts() []loadreport.Chart {
	rows := r.Seconds
	if n := len(rows); n > 1 && r.TookS < float64(n)-0.5 {
		rows = rows[:n-1] // a fraction of a second would look like a collapse of the rates
	}
	line := func(name, class string, value func(Row) float64) loadreport.Series {
		s := loadreport.Series{Name: name, Class: class}
		for _, row := range rows {
			s.Values = append(s.Values, value(row))
		}
		return s
	}
	count := func(name, class string, value func(Row) int) loadreport.Series {
		return line(name, class, func(row Row) float64 { return float64(value(row)) })
	}
	published := func(name, class string, value func(*RoomStatus) float64) loadreport.Series {
		return line(name, class, func(row Row) float64 {
			if row.Room == nil {
				return math.NaN()
			}
			return value(row.Room)
		})
	}
	percentiles := func(title, unit string, perUnit float64, spread func(Row) Spread) loadreport.Chart {
		percentile := func(name, class string, ms func(Spread) float64) loadreport.Series {
			s := line(name, class, func(row Row) float64 {
				if spread(row).Count == 0 {
					return math.NaN()
				}
				return ms(spread(row)) / perUnit
			})
			s.Peak = true
			return s
		}
		return loadreport.NewChart(title, unit, percentile("p99", "a", func(s Spread) float64 { return s.P99 }),
			percentile("median", "b", func(s Spread) float64 { return s.P50 }))
	}
	return []loadreport.Chart{
		loadreport.NewChart("Queue", "visitors",
			published("waiting, by the room's count", "c", func(s *RoomStatus) float64 { return float64(s.Waiting) }),
			count("waiting", "a", func(row Row) int { return row.Waiting })),
		loadreport.NewChart("Slots", "visitors",
			published("max_active", "c", func(s *RoomStatus) float64 { return float64(s.MaxActive) }),
			published("occupied", "a", func(s *RoomStatus) float64 { return float64(s.Inside) }),
			count("browsing the site", "b", func(row Row) int { return row.Inside })),
		percentiles("Wait, by time of admission", "seconds", 1000, func(row Row) Spread { return row.Wait }),
		loadreport.NewChart("Admission rate", "visitors per second",
			published("the room's limit", "c", func(s *RoomStatus) float64 { return s.Rate }),
			count("admitted", "b", func(row Row) int { return row.Admitted })),
		percentiles("Site latency", "milliseconds", 1, func(row Row) Spread { return row.SiteLatency }),
		loadreport.NewChart("Errors", "per second",
			count("waiting room", "c", func(row Row) int { return row.RoomErrors }),
			count("site", "d", func(row Row) int { return row.SiteErrors })),
		percentiles("Waiting room latency", "milliseconds", 1, func(row Row) Spread { return row.RoomLatency }),
		loadreport.NewChart("Load", "per second",
			count("requests", "b", func(row Row) int { return row.Requests }),
			count("arrivals", "a", func(row Row) int { return row.Arrived })),
		percentiles("Lag of the load generator", "milliseconds", 1, func(row Row) Spread { return row.Lag }),
	}
}
