package rehearse

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"time"

	"ticketrush/internal/loadreport"
)

// Values of Report.End.
const (
	endCompleted   = "completed"
	endDuration    = "duration"
	endInterrupted = "interrupted"
)

// Report holds the results of a rehearsal, and is the format of the JSON report.
type Report struct {
	Started  time.Time `json:"started"`
	TookS    float64   `json:"took_s"`
	End      string    `json:"end"`
	Settings Settings  `json:"settings"`
	Room     string    `json:"room"` // empty if no visitor met one
	Warnings []string  `json:"warnings"`

	Totals          Totals    `json:"totals"`
	RoomPeakWaiting int       `json:"room_peak_waiting"` // by the room's own count
	RoomFullS       int       `json:"room_full_s"`       // seconds in which visitors waited and all slots were taken
	Wait            Spread    `json:"wait"`              // of admitted visitors
	UnfinishedWait  Spread    `json:"unfinished_wait"`   // so far, of the visitors who were waiting at the end
	SiteLatency     Spread    `json:"site_latency"`
	RoomLatency     Spread    `json:"room_latency"`
	Generator       Generator `json:"generator"`

	Pages   []PageResult `json:"pages"`
	Errors  []ErrorCount `json:"errors"`
	Seconds []Row        `json:"seconds"`
}

// Settings are the options that shaped the load. Headers are omitted, because they may contain secrets.
type Settings struct {
	Visitors    int     `json:"visitors"`
	ArriveS     float64 `json:"arrive_s"`
	ThinkS      float64 `json:"think_s"`
	DurationS   float64 `json:"duration_s"`
	TimeoutS    float64 `json:"timeout_s"`
	Connections int     `json:"connections"`
	MaxRate     int     `json:"max_rate"`
	Renew       bool    `json:"renew"`
	Leave       bool    `json:"leave"`
}

// Generator describes how well the load generator kept its schedule.
type Generator struct {
	Behind           bool    `json:"behind"`
	Lag              Spread  `json:"lag"`                // from the time that a step was due until it started
	RateLimitedS     float64 `json:"rate_limited_s"`     // time during which --max-rate delayed a step
	ConnectionsBusyS float64 `json:"connections_busy_s"` // time during which --connections did
	CPUShare         float64 `json:"cpu_share"`          // of all cores, from 0 to 1
	CPUStarvedS      float64 `json:"cpu_starved_s"`      // time during which the generator waited for a core
}

// PageResult holds the results of one URL.
type PageResult struct {
	URL     string `json:"url"`
	Errors  int    `json:"errors"`
	Latency Spread `json:"latency"`
}

// ErrorCount is the number of failed requests with one source and cause.
type ErrorCount struct {
	Source string `json:"source"` // a URL, or "waiting room"
	Cause  string `json:"cause"`
	Count  int    `json:"count"`
}

// Row holds the results of one second. Waiting and Inside are the numbers at its end.
type Row struct {
	Arrived     int         `json:"arrived"`
	Admitted    int         `json:"admitted"`
	Waiting     int         `json:"waiting"`
	Inside      int         `json:"inside"`
	Requests    int         `json:"requests"`
	SiteErrors  int         `json:"site_errors"`
	RoomErrors  int         `json:"room_errors"`
	Room        *RoomStatus `json:"room,omitempty"`
	Wait        Spread      `json:"wait,omitzero"`
	SiteLatency Spread      `json:"site_latency,omitzero"`
	RoomLatency Spread      `json:"room_latency,omitzero"`
	Lag         Spread      `json:"lag,omitzero"`
}

// lagMax is the lag at which a single step shows that the generator fell behind.
const lagMax = 5 * time.Second

// newReport computes the report. No step may be in flight.
func (r *rehearsal) newReport(end string, stalled [stalls]time.Duration, cpu, starved time.Duration) *Report {
	m := r.recorder
	took := m.now()
	report := &Report{
		Started: m.start.UTC().Truncate(time.Second), TookS: took.Seconds(), End: end, Totals: m.totals,
		Settings: Settings{r.Visitors, r.Arrive.Seconds(), r.Think.Seconds(), r.Duration.Seconds(), r.Timeout.Seconds(),
			r.Connections, r.MaxRate, r.Renew, r.Leave},
		Wait: m.wait.spread(), UnfinishedWait: m.unfinishedWait.spread(),
		SiteLatency: m.site.spread(), RoomLatency: m.room.spread(), Errors: []ErrorCount{},
		Generator: Generator{
			Behind: m.totals.LateSteps*100 > m.lag.count || m.lag.peak > lagMax, Lag: m.lag.spread(),
			RateLimitedS: stalled[stallRate].Seconds(), ConnectionsBusyS: stalled[stallConnections].Seconds(),
			CPUStarvedS: starved.Seconds(),
			CPUShare:    cpu.Seconds() / took.Seconds() / float64(runtime.GOMAXPROCS(0)),
		},
	}
	if room := r.firstRoom.Load(); room != nil {
		report.Room = room.name
	}
	for i, page := range m.pages {
		report.Pages = append(report.Pages, PageResult{r.URLs[i], page.errors, page.latency.spread()})
	}
	for key, count := range m.errors {
		report.Errors = append(report.Errors, ErrorCount{key.source, key.cause, count})
	}
	slices.SortFunc(report.Errors, func(a, b ErrorCount) int {
		return cmp.Or(b.Count-a.Count, cmp.Compare(a.Source, b.Source), cmp.Compare(a.Cause, b.Cause))
	})
	waiting, inside := 0, 0
	for _, s := range m.seconds {
		waiting, inside = waiting+s.waitingChange, inside+s.insideChange
		report.Seconds = append(report.Seconds, Row{s.arrived, s.admitted, waiting, inside, s.requests, s.siteErrors,
			s.roomErrors, s.status, s.wait.spread(), s.site.spread(), s.room.spread(), s.lag.spread()})
		if s.status != nil {
			report.RoomPeakWaiting = max(report.RoomPeakWaiting, s.status.Waiting)
			if waiting > 0 && s.status.MaxActive > 0 && s.status.Inside >= s.status.MaxActive {
				report.RoomFullS++
			}
		}
	}
	report.Warnings = report.findWarnings()
	return report
}

// findWarnings returns the reasons why the rehearsal may differ from a real sale, each with its remedy.
func (r *Report) findWarnings() []string {
	warnings, t := []string{}, r.Totals
	if r.Generator.Behind {
		warnings = append(warnings, r.explainLag())
	}
	unfinished := 0
	if r.End == endDuration {
		unfinished = r.Settings.Visitors - t.Arrived + t.Waiting + t.Inside
	}
	for _, w := range []struct {
		count int
		text  string
	}{
		{unfinished, "Visitors who had not finished at the end of --duration: %s. The waits omit them, so the true " +
			"waits may be longer. Raise --duration."},
		{r.RoomFullS, "Seconds in which visitors waited because all slots were taken: %s. A finished visitor keeps a " +
			"slot until the pass expires. Raise max_active, shorten pass, or free slots with release or --leave."},
		{t.Challenged, "Places that the bot filter challenged or delayed: %s. The crowd comes from one address, so its " +
			"waits are longer than those of real visitors. Set the filter to shadow for the rehearsal."},
		{t.NeedsAccount, "Visitors who stopped because the room requires an account: %s. Make accounts optional for " +
			"the rehearsal."},
		{t.RoomEnded, "Visitors who stopped because the room has ended: %s. Start a new edition."},
		{t.Requeued, "Times that an admitted visitor was queued again: %s. A pass or a turn ended during the visit: " +
			"check the room's pass, renew and stay options, or add --renew if the site renews passes."},
		{t.Unprotected, "Visitors who loaded all pages without a pass: %s. No waiting room limited them."},
		{t.UnfinishedPages, "Pages without a response for over a second when the rehearsal stopped: %s. Each counts with " +
			"its time so far, so the true latency is higher."},
	} {
		if w.count > 0 {
			warnings = append(warnings, fmt.Sprintf(w.text, loadreport.FormatInt(w.count)))
		}
	}
	return warnings
}

// explainLag describes the generator's lag and its likely cause.
func (r *Report) explainLag() string {
	g := r.Generator
	cause := "This machine was short of CPU time: stop other programs, or divide the crowd among several machines."
	switch limited := max(g.RateLimitedS, g.ConnectionsBusyS); {
	case g.CPUShare > 0.8 || g.CPUStarvedS > limited/4 || limited < lateAfter.Seconds():
	case g.RateLimitedS >= g.ConnectionsBusyS:
		cause = fmt.Sprintf("It was at its request limit for %.1f s: raise --max-rate.", g.RateLimitedS)
	default:
		cause = fmt.Sprintf("Its connections were busy for %.1f s, with slow responses or pending claims: raise "+
			"--connections, unless the edge or the site is overloaded.", g.ConnectionsBusyS)
	}
	return fmt.Sprintf("The load generator fell behind: %s of %s steps started more than %v late, by up to %s. The load "+
		"was lower than planned, and the latencies and waits include this delay. %s",
		loadreport.FormatInt(r.Totals.LateSteps), loadreport.FormatInt(g.Lag.Count), lateAfter, formatMs(g.Lag.Max), cause)
}
