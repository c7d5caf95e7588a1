package crowd

import (
	"testing"
	"time"

	"ticketrush/internal/testkit"
)

// small returns a sale with all faults that takes a second or two to simulate.
func small(seed uint64) Config {
	return Config{Seed: seed, People: 4000, Edges: 4, Rate: 50, MaxActive: 600, Tickets: 1500, Lobby: time.Minute}
}

func run(t *testing.T, cfg Config) *Result {
	t.Helper()
	testkit.SkipIfShort(t, "simulates a whole sale")
	r, err := Run(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestRoomKeepsGuaranteesUnderFaults(t *testing.T) {
	t.Parallel()
	for seed := uint64(1); seed <= 3; seed++ {
		r := run(t, small(seed))
		if r.Violations > 0 {
			t.Errorf("seed %d: %d violations: %q", seed, r.Violations, r.Fails)
		}
		if r.Admitted < 1000 || r.Waiting > 0 || r.Late == 0 || r.Codes == 0 || r.Tabs == 0 || r.Faults["owner killed"] < 2 ||
			r.Faults["edge restarted"] < 2 {
			t.Errorf("seed %d: the run did not cover every scenario: %+v", seed, r)
		}
		if r.Tau < 0.8 { // low, because polls are seconds apart in a sale of one minute
			t.Errorf("seed %d: Kendall's tau is %.3f", seed, r.Tau)
		}
	}
}

// TestCalm checks that a run without faults leaves no visitor waiting and admits at the configured rate.
func TestCalm(t *testing.T) {
	t.Parallel()
	cfg := small(7)
	cfg.Calm, cfg.MaxActive = true, 3000
	r := run(t, cfg)
	if r.Violations > 0 || r.Waiting > 0 || r.Late > 0 || r.Asked > 0 || len(r.Faults) > 0 {
		t.Errorf("%+v", r)
	}
	if r.RateWindows == 0 || r.RateError > 0.1 {
		t.Errorf("the rate is off by %.3f in %d windows", r.RateError, r.RateWindows)
	}
}

func TestSeedIsDeterministic(t *testing.T) {
	t.Parallel()
	a, b, other := run(t, small(5)), run(t, small(5)), run(t, small(6))
	if a.Hash != b.Hash || a.Hash == other.Hash {
		t.Errorf("hashes %x and %x for one seed, %x for another", a.Hash, b.Hash, other.Hash)
	}
}

func TestMutantsAreDetected(t *testing.T) {
	t.Parallel()
	for _, m := range Mutants {
		t.Run(string(m), func(t *testing.T) {
			t.Parallel()
			for seed := uint64(1); seed <= 10; seed++ {
				cfg := small(seed)
				cfg.Mutant = m
				if r := run(t, cfg); r.Violations > 0 {
					t.Logf("seed %d: %s", seed, r.Fails[0])
					return
				}
			}
			t.Error("not detected in 10 runs")
		})
	}
}

// TestFansAgainstAdversaries checks that fans get their fair share against each adversary. `make mutants` verifies that
// these runs detect an unfair room.
func TestFansAgainstAdversaries(t *testing.T) {
	t.Parallel()
	for _, a := range Adversaries {
		r := run(t, SmallAgainst(a, 1))
		if r.Violations > 0 || r.Match.Fans < 100 {
			t.Errorf("%s: %+v, %q", a, r.Match, r.Fails)
		}
		t.Logf("%s: %.3f of the fair share", a, r.Match.Share)
	}
}

func TestRunRejectsInvalidConfig(t *testing.T) {
	t.Parallel()
	for _, cfg := range []Config{{People: 7}, {People: 1 << 30}, {Edges: 500}, {Edges: -1}, {Rate: -1}, {MaxActive: -1},
		{Tickets: -1}, {Lobby: time.Second}, {Load: 0.5}, {Site: true, Load: 1}, {Site: true, Load: -1},
		{Site: true, Against: Farm}} {
		if _, err := Run(cfg); err == nil {
			t.Errorf("%+v was accepted", cfg)
		}
	}
}

func TestMeasures(t *testing.T) {
	t.Parallel()
	if got := jain([]float64{1, 1, 1, 1}); got != 1 {
		t.Errorf("jain of equal shares = %v, want 1", got)
	}
	if got := jain([]float64{1, 0, 0, 0}); got != 0.25 {
		t.Errorf("jain of one share in four = %v, want 0.25", got)
	}
	if n := countInversions([]int{3, 2, 1, 0}, make([]int, 4)); n != 6 {
		t.Errorf("a reversed list of four has %d inversions, want 6", n)
	}
	if n := countInversions([]int{0, 2, 1, 3}, make([]int, 4)); n != 1 {
		t.Errorf("one swap gives %d inversions, want 1", n)
	}
}
