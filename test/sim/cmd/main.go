// Command cmd runs the cluster simulator on a range of seeds, on one seed with its trace, or on all mutants. It
// implements `make sim` and `make mutants`.
package main

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"ticketrush/test/sim"
	"ticketrush/test/sim/mutants"
)

// gcPercent reduces garbage collection time. Runs need little memory.
const gcPercent = 400

func main() {
	seeds := flag.Int("seeds", 10_000, "number of seeds to run")
	first := flag.Uint64("first", 0, "first seed")
	one := flag.Int64("seed", -1, "run only this seed and print its trace")
	mutant := flag.String("mutant", "", "run with this mutant of the simulated ledger, driver or clients")
	all := flag.Bool("mutants", false, "build and run every mutant; each must be caught within -seeds")
	verdict := flag.Bool("verdict", false,
		"print only the number of seeds run until the first violation, and that violation")
	flag.Parse()
	debug.SetGCPercent(gcPercent)
	ok := false
	switch {
	case *all:
		ok = runMutants(*seeds)
	case *mutant != "" && !slices.Contains(sim.Mutants, sim.Mutant(*mutant)):
		fmt.Fprintf(os.Stderr, "unknown mutant %q; valid mutants are %v\n", *mutant, sim.Mutants)
	case *verdict:
		seeds, why := sim.FirstViolation(*seeds, sim.Mutant(*mutant))
		fmt.Printf("%d seeds: %s\n", seeds, why)
		ok = true
	case *one >= 0:
		ok = printTrace(uint64(*one), sim.Mutant(*mutant))
	default:
		ok = runSeeds(*first, *seeds, sim.Mutant(*mutant))
	}
	if !ok {
		os.Exit(1)
	}
}

// printTrace runs one seed, prints its trace, and reports whether it passed.
func printTrace(seed uint64, m sim.Mutant) bool {
	r := sim.Run(seed, m, true)
	for _, line := range r.Trace {
		fmt.Println(line)
	}
	fmt.Printf("seed %d: %v of simulated time, trace %016x, violations: %d\n", seed,
		r.Passed.Round(time.Millisecond), r.Hash, len(r.Fails))
	return len(r.Fails) == 0
}

// maxFailures is the number of failed seeds after which a run stops.
const maxFailures = 10

// traceTail is the number of trace lines printed for a failed seed.
const traceTail = 60

// runSeeds runs n seeds, prints a summary, and reports whether they passed with full coverage.
func runSeeds(first uint64, n int, m sim.Mutant) bool {
	begin := time.Now()
	last := begin
	failed := 0
	total := sim.RunMany(first, n, m, maxFailures, func(done int, r *sim.Result) {
		if len(r.Fails) > 0 { // print immediately, in case the run is interrupted
			failed++
			fmt.Printf("seed %d: %s\n  replay: %s\n", r.Seed, strings.Join(r.Fails, "; "), replayCommand(r.Seed, m))
		}
		if time.Since(last) > 15*time.Second {
			last = time.Now()
			fmt.Fprintf(os.Stderr, "%d of %d seeds, %d violations, %v\n", done, n, failed, time.Since(begin).Round(time.Second))
		}
	})
	took := time.Since(begin)
	if len(total.Failed) > 0 {
		printTraceTail(slices.MinFunc(total.Failed, func(a, b sim.Result) int { return cmp.Compare(a.Seed, b.Seed) }).Seed, m)
	}
	for i, n := range total.Counts {
		fmt.Printf("  %-42s %d\n", sim.Scenario(i), n)
	}
	never := total.Counts.Unseen()
	if len(never) > 0 {
		fmt.Printf("never seen: %v\n", never)
	}
	fmt.Printf("seeds: %d · distinct traces: %d · simulated: %v · took %v (%.0f seeds/s)\n", total.Seeds, total.Distinct,
		total.Passed.Round(time.Second),
		took.Round(100*time.Millisecond), float64(total.Seeds)/took.Seconds())
	fmt.Printf("violations: %d\n", len(total.Failed))
	// A short run need not cover every scenario.
	return len(total.Failed) == 0 && (len(never) == 0 || n < sim.EnoughSeeds)
}

// printTraceTail reruns a seed and prints the end of its trace.
func printTraceTail(seed uint64, m sim.Mutant) {
	r := sim.Run(seed, m, true)
	fmt.Printf("the end of seed %d:\n", seed)
	for _, line := range r.Trace[max(0, len(r.Trace)-traceTail):] {
		fmt.Println(line)
	}
}

func replayCommand(seed uint64, m sim.Mutant) string {
	if m == sim.NoMutant {
		return fmt.Sprintf("go run ./test/sim/cmd -seed %d", seed)
	}
	return fmt.Sprintf("go run ./test/sim/cmd -seed %d -mutant %s", seed, m)
}

// runMutants runs the mutants of the simulator and of the product's code, and reports whether all were caught.
func runMutants(n int) bool {
	killed, survived := 0, []string{}
	note := func(name string, seeds int, why string) {
		if why == "" {
			survived = append(survived, name)
			fmt.Printf("  %-28s SURVIVED %d seeds\n", name, seeds)
			return
		}
		killed++
		fmt.Printf("  %-28s caught within %4d seeds: %s\n", name, seeds, truncate(why))
	}
	for _, m := range sim.Mutants {
		seeds, why := sim.FirstViolation(n, m)
		note(string(m), seeds, why)
	}
	err := mutants.Run(n, note)
	if err != nil {
		fmt.Println(err)
	}
	fmt.Printf("mutants killed: %d\nmutants survived: %d %v\n", killed, len(survived), survived)
	return err == nil && len(survived) == 0
}

// truncate shortens text to fit on one line.
func truncate(text string) string {
	const limit = 110
	if r := []rune(text); len(r) > limit {
		return string(r[:limit]) + "…"
	}
	return text
}
