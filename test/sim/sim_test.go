package sim

import (
	"slices"
	"testing"

	"ticketrush/internal/testkit"
)

// TestSeeds runs a small number of seeds. `make sim` runs many more.
func TestSeeds(t *testing.T) {
	t.Parallel()
	n := 300
	if testing.Short() {
		n = 30
	}
	total := RunMany(1_000_000, n, NoMutant, 1, nil)
	for _, r := range total.Failed {
		r = Run(r.Seed, NoMutant, true)
		for _, line := range r.Trace[max(0, len(r.Trace)-80):] {
			t.Log(line)
		}
		t.Errorf("seed %d: %v", r.Seed, r.Fails)
	}
	if total.Distinct != n && len(total.Failed) == 0 {
		t.Errorf("%d seeds produced only %d distinct runs", n, total.Distinct)
	}
}

// TestSeedIsDeterministic checks that a seed repeats exactly, with or without tracing, so that failures can be
// replayed.
func TestSeedIsDeterministic(t *testing.T) {
	testkit.SkipIfShort(t, "is slow")
	t.Parallel()
	for seed := range uint64(40) {
		first, again, traced := Run(seed, NoMutant, false), Run(seed, NoMutant, false), Run(seed, NoMutant, true)
		if first.Hash != again.Hash || first.Hash != traced.Hash || first.Counts != again.Counts ||
			first.Passed != traced.Passed {
			t.Errorf("seed %d is not deterministic: hashes %016x and %016x, and %016x with tracing", seed,
				first.Hash, again.Hash, traced.Hash)
		}
		if len(traced.Trace) < 50 {
			t.Errorf("the trace of seed %d has %d lines", seed, len(traced.Trace))
		}
	}
}

// TestQuickMutants runs the mutants that nearly every seed detects. `make mutants` runs all of them.
func TestQuickMutants(t *testing.T) {
	t.Parallel()
	for _, m := range []Mutant{NoFence, CounterLeaked, FirstCounterUnchecked, RefusalsLost, FullLifeOnReplay,
		SellWithoutOrderCheck, UnpinWithoutOrderCheck} {
		if seeds, why := FirstViolation(200, m); why == "" {
			t.Errorf("mutant %s survived %d seeds", m, seeds)
		}
	}
}

func TestScenarioNamesAreUnique(t *testing.T) {
	t.Parallel()
	names := slices.Clone(scenarioNames[:])
	slices.Sort(names)
	if names[0] == "" || len(slices.Compact(names)) != int(numScenarios) {
		t.Errorf("a name is missing or used twice: %q", names)
	}
}
