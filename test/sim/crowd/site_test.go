package crowd

import (
	"fmt"
	"testing"
)

// TestSiteKeepsGuarantees runs the small sites. `make mutants` verifies that these runs detect a broken room.
func TestSiteKeepsGuarantees(t *testing.T) {
	t.Parallel()
	for _, cfg := range smallSites(1) {
		t.Run(fmt.Sprintf("calm=%t,max_active=%d", cfg.Calm, cfg.MaxActive), func(t *testing.T) {
			t.Parallel()
			r := run(t, cfg)
			if r.Violations > 0 {
				t.Errorf("%d violations: %q", r.Violations, r.Fails)
			}
			s := r.Site
			for name, n := range map[string]int{
				"provisional passes": s.Provisional, "other direct admissions": s.Direct - s.Provisional,
				"claims": s.Claimed, "cookie redirects": s.Redirects, "requests of active visitors": s.ActiveRequests,
				"lost passes": s.Lost, "replaced passes": s.Replaced, "streams": s.Streams, "releases": s.Released,
				"lapsed ranks": s.Lapsed, "waiting pages": s.QueuedDuring, "frontier moves": s.MostMoves,
			} {
				if n == 0 {
					t.Errorf("the run had no %s", name)
				}
			}
			if s.PeakRate < 0.98 && 10*r.MostInside < 9*cfg.MaxActive {
				t.Errorf("the run reached neither limit: %.2f of the rate, %d inside", s.PeakRate, r.MostInside)
			}
			for _, fault := range []string{"owner killed", "edge restarted", "edge cut off"} {
				if cfg.Calm != (r.Faults[fault] == 0) {
					t.Errorf("%s: %d times", fault, r.Faults[fault])
				}
			}
		})
	}
}

func TestSiteIsReproducible(t *testing.T) {
	t.Parallel()
	course := func(seed uint64) uint64 { return run(t, Config{Seed: seed, Site: true, Edges: 2, Rate: 5}).Hash }
	if a, b, other := course(1), course(1), course(2); a != b || a == other {
		t.Errorf("hashes %x and %x for one seed, %x for another", a, b, other)
	}
}
