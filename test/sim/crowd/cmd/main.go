// Command cmd runs the waiting room simulator of package crowd and prints its measurements.
package main

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"ticketrush/test/sim/crowd"
)

func main() {
	var cfg crowd.Config
	flag.Uint64Var(&cfg.Seed, "seed", 1, "random seed; the same seed repeats a run")
	flag.IntVar(&cfg.People, "people", 0, "number of visitors (default 1000000)")
	flag.IntVar(&cfg.Edges, "edges", 0, "number of edges (default 8)")
	flag.Float64Var(&cfg.Rate, "rate", 0, "passes per second (default a thousandth of the people)")
	flag.IntVar(&cfg.MaxActive, "max-active", 0, "maximum number of admitted visitors (default 40 s of the rate)")
	flag.IntVar(&cfg.Tickets, "tickets", 0, "tickets on sale (default a fifth of the people)")
	flag.DurationVar(&cfg.Lobby, "lobby", 0, "duration of the lobby before the opening (default 5m)")
	flag.Func("against", "adversary that competes with the fans: "+names(crowd.Adversaries),
		oneOf(&cfg.Against, crowd.Adversaries))
	flag.IntVar(&cfg.Each, "each", 0, "places that ghosts take per fan (default 100)")
	flag.BoolVar(&cfg.Site, "site", false, "simulate an unmodified site with a surge instead of a sale")
	flag.Float64Var(&cfg.Load, "load", 0, "for -site: browsers in the quiet phases, as a share of the rate (default 0.3)")
	flag.BoolVar(&cfg.Calm, "calm", false, "disable faults")
	flag.Func("mutant",
		"inject a deliberate bug into a simulated component: "+names(crowd.Mutants), oneOf(&cfg.Mutant, crowd.Mutants))
	verdict := flag.Bool("verdict", false, "run small sites, and sales against every adversary; print the first violation")
	seeds := flag.Int("seeds", 1, "for -verdict: maximum number of seeds")
	flag.Parse()
	if flag.NArg() > 0 {
		fmt.Fprintf(os.Stderr, "unexpected argument %q; -h lists the flags\n", flag.Arg(0))
		os.Exit(2)
	}
	if *verdict {
		n, why := crowd.FirstViolation(*seeds)
		fmt.Printf("%d seeds: %s\n", n, why)
		return
	}
	began := time.Now()
	r, err := crowd.Run(cfg)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	show(r, time.Since(began))
	if r.Violations > 0 {
		os.Exit(1)
	}
}

func names[S ~string](all []S) string {
	list := make([]string, 0, len(all))
	for _, s := range all {
		list = append(list, string(s))
	}
	return strings.Join(list, ", ")
}

// oneOf returns a flag parser that accepts only the listed values and stores the value through the given pointer.
func oneOf[S ~string](into *S, all []S) func(string) error {
	return func(text string) error {
		if *into = S(text); !slices.Contains(all, *into) {
			return fmt.Errorf("must be one of %s", names(all))
		}
		return nil
	}
}

func row(name, format string, args ...any) {
	fmt.Printf("%-28s %s\n", name, fmt.Sprintf(format, args...))
}

func show(r *crowd.Result, took time.Duration) {
	c := r.Config
	if c.Site {
		fmt.Printf("a site at %d edges, seed %d: rate %.0f/s, max_active %d, quiet load %.2f of the rate\n", c.Edges,
			c.Seed, c.Rate, c.MaxActive, c.Load)
	} else {
		fmt.Printf("%d people at %d edges, seed %d: rate %.0f/s, max_active %d, %d tickets\n", c.People, c.Edges, c.Seed,
			c.Rate, c.MaxActive, c.Tickets)
	}
	for _, what := range slices.Sorted(maps.Keys(r.Faults)) {
		row("  "+what, "%d times", r.Faults[what])
	}
	for _, f := range r.Fails {
		fmt.Println("VIOLATED", f)
	}
	row("most inside at once", "%d, seen by %d looks at all edges; max_active %d", r.MostInside, r.Looks, c.MaxActive)
	if c.Site {
		showSite(r.Site)
	} else {
		showSale(r)
	}
	fmt.Printf("simulated: %v · took %v · course %016x\n", r.Simulated, took.Round(100*time.Millisecond), r.Hash)
	fmt.Printf("violations: %d\n", r.Violations)
}

func showSite(s *crowd.SiteResult) {
	row("visits", "%d by browsers, %d requests without cookies", s.Visits, s.Cookieless)
	row("admissions", "%d direct, %d of them provisional; %d from the queue", s.Direct, s.Provisional, s.Claimed)
	row("cookie redirects", "%d of browsers", s.Redirects)
	row("rate at the site", "at most %.3f of the rate in 10 s; provisional passes %.3f", s.PeakRate,
		s.PeakProvisionalRate)
	row("provisional slots", "at most %d", s.MostProvisional)
	row("active visitors", "%d requests, %d rejected within stay", s.ActiveRequests, s.Rejected)
	row("renewals", "%d responses with a new pass lost, %d expired passes replaced, %d streams", s.Lost, s.Replaced,
		s.Streams)
	row("released passes", "%d", s.Released)
	row("lapsed ranks", "%d claimed", s.Lapsed)
	row("frontier", "at most %d moves a second over direct admissions", s.MostMoves)
	row("queue", "drained %v after the surge", s.Drain)
	row("waiting pages", "%d before the surge, %d until the queue drained, %d afterwards, the last after %v",
		s.QueuedBefore, s.QueuedDuring, s.QueuedAfter, s.Recovery)
}

func showSale(r *crowd.Result) {
	c := r.Config
	row("inversions beyond bound", "%d of %d who came later; stated bound p50 %.0f ms, max %.0f ms", r.Inversions,
		r.Arrivals, r.BoundP50, r.BoundMax)
	row("Kendall's tau", "%.4f the line, %.4f the slow lane", r.Tau, r.TauSlow)
	for _, class := range r.Classes {
		row(class.Name, "%d admitted; wait p50 %.1f s, p99 %.1f s; Jain's index %.4f", class.Admitted,
			class.P50, class.P99, class.Jain)
	}
	row("rate", "off by %.2f %% (p50), %.2f %% at most in %d steady windows of 10 s; over it by %.2f %% at most in any",
		100*r.RateP50, 100*r.RateError, r.RateWindows, 100*r.RateOver)
	row("overtaken", "for %.1f s (p50), %.1f s (p99), %.1f s at most somebody behind was inside before",
		r.OvertakenP50, r.OvertakenP99, r.OvertakenMax)
	if m := r.Match; m != nil {
		row("against "+string(c.Against), "%d fans let in, %.3f of what is fair; at least %.2f", m.Fans, m.Share, m.Bound)
	}
	row("admitted", "%d; gave up %d, told sold out %d, still waiting %d", r.Admitted, r.GaveUp, r.SoldOut, r.Waiting)
	row("not in the draw", "%d places of the lobby that their edge told too late", r.Late)
	row("access codes", "%d places", r.Codes)
	row("second tabs", "%d", r.Tabs)
	row("passes asked about", "%d, by edges that were younger than the pass", r.Asked)
}
