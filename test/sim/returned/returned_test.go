package returned

import "testing"

// TestReturnsAreOfferedInRankOrder checks, over 2,000 returns, that no eligible buyer is overtaken and that fast
// polling gives no advantage.
func TestReturnsAreOfferedInRankOrder(t *testing.T) {
	t.Parallel()
	r := Run(Config{Seed: 1, Returns: 2000, People: 220})
	if len(r.Fails) > 0 {
		t.Errorf("%d violations, the first: %s", len(r.Fails), r.Fails[0])
	}
	if r.Returned < 2000 || r.Holds < 1500 || r.Abandoned < 100 || r.Snipers < 150 {
		t.Errorf("the run did not cover every scenario: %+v", r)
	}
	if r.PerSniper > 1.1*r.PerFan {
		t.Errorf("%.2f tickets per sniper, %.2f per fan", r.PerSniper, r.PerFan)
	}
	t.Logf("%.2f tickets per sniper, %.2f per fan; %d seats are free at the end", r.PerSniper, r.PerFan, r.Left)
}

func TestSeedIsDeterministic(t *testing.T) {
	t.Parallel()
	run := func(seed uint64) uint64 { return Run(Config{Seed: seed, Returns: 100, People: 50}).Hash }
	if a, b, other := run(5), run(5), run(6); a != b || a == other {
		t.Errorf("hashes %x and %x for one seed, %x for another", a, b, other)
	}
}

func TestMutantsAreDetected(t *testing.T) {
	t.Parallel()
	for _, m := range Mutants {
		if r := Run(Config{Seed: 1, Returns: 400, People: 220, Mutant: m}); len(r.Fails) == 0 {
			t.Errorf("%s was not detected: %+v", m, r)
		} else {
			t.Logf("%s: %s", m, r.Fails[0])
		}
	}
}
