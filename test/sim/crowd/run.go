package crowd

import (
	"time"

	"ticketrush/room"
)

// Result holds the violations and measurements of a run.
type Result struct {
	Config     Config
	Violations int
	Fails      []string // at most failsKept
	Hash       uint64   // hash of the events; equal for equal configurations
	Simulated  time.Duration

	Admitted, GaveUp, SoldOut, Waiting int
	MostInside, Looks                  int
	Late, Codes, Tabs, Asked           int
	Faults                             map[string]int
	Arrivals                           int     // number checked for inversions
	Inversions                         int     // beyond the clocks' error bounds
	BoundP50, BoundMax                 float64 // ms
	Tau, TauSlow                       float64
	Classes                            []Class
	Match                              *Match  // nil without an adversary
	OvertakenP50, OvertakenP99         float64 // seconds by which a later rank was admitted first
	OvertakenMax                       float64
	RateWindows                        int
	RateP50, RateError, RateOver       float64

	// Site is nil for a sale. If it is set, only the first five fields, Faults, MostInside and Looks apply.
	Site *SiteResult
}

// Class holds the measurements for one priority class of visitors.
type Class struct {
	Name     string
	Admitted int
	P50, P99 float64 // waiting time in seconds
	Jain     float64
}

// The tolerated excess over the admission rate in any ten seconds. It is the sum of a fraction of the rate and a fixed
// number of passes.
const (
	overMax    = 0.02
	overPasses = 5
)

// Run simulates one ticket sale or, if cfg.Site is set, the traffic of a website.
func Run(cfg Config) (*Result, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	w := newWorld(cfg)
	if cfg.Site {
		return w.site.run(), nil
	}
	w.run()
	return w.result(), nil
}

func (w *World) result() *Result {
	c := &w.check
	r := &Result{
		Config: w.cfg, Simulated: time.Duration(w.now) * time.Millisecond, MostInside: c.peakInside, Looks: c.samples,
		Late: c.late,
		Tabs: c.tabs, Asked: c.ownerLookups, Faults: c.faults,
		Tau: kendall(w.admittedFromQueue(false)), TauSlow: kendall(w.admittedFromQueue(true)),
	}
	for _, class := range []room.Class{room.ClassArrival, room.ClassSlow} {
		n, of, p50, maximum := w.inversions(class)
		r.Inversions += n
		r.Arrivals += of
		r.BoundMax = max(r.BoundMax, maximum)
		if class == room.ClassArrival {
			r.BoundP50 = p50
		}
		if n > 0 {
			c.fail("%d people rank behind a later arrival, beyond both clocks' error bounds", n)
		}
	}
	for _, n := range c.codes {
		r.Codes += n
	}
	for i := range w.people {
		switch p := &w.people[i]; {
		case p.granted > 0:
			r.Admitted++
		case p.state == gaveUp:
			r.GaveUp++
		case p.state == toldSoldOut:
			r.SoldOut++
		default:
			r.Waiting++
		}
	}
	for _, class := range []struct {
		name   string
		of     func(*person) bool
		tenths bool
	}{
		{"priority", func(p *person) bool { return p.class == room.ClassPriority }, false},
		{"lobby", func(p *person) bool { return p.lobby }, true},
		{"arrival", func(p *person) bool { return p.class == room.ClassArrival && !p.lobby }, false},
		{"slow lane", func(p *person) bool { return p.class == room.ClassSlow }, false},
	} {
		n, p50, p99 := w.waits(class.of)
		r.Classes = append(r.Classes, Class{class.name, n, p50, p99, w.evenness(class.of, class.tenths)})
	}
	r.OvertakenP50, r.OvertakenP99, r.OvertakenMax = w.overtaken()
	r.RateWindows, r.RateP50, r.RateError, r.RateOver = w.rateError()
	if over := r.RateOver * w.cfg.Rate * rateWindow; over > overMax*w.cfg.Rate*rateWindow+overPasses {
		c.fail("the rate was exceeded by %.0f passes in ten seconds", over)
	}
	if r.Match = w.compareShares(); r.Match != nil && r.Match.Share < r.Match.Bound {
		c.fail("%s: %d fans were admitted of a fair %.0f: share %.3f, want at least %.2f",
			w.cfg.Against, r.Match.Fans, r.Match.Fair, r.Match.Share, r.Match.Bound)
	}
	r.Violations, r.Fails, r.Hash = c.failed, c.fails, w.runHash.Sum64()
	return r
}
