package chaos

import (
	"strings"
	"testing"

	"ticketrush/internal/testkit"
)

// TestFailover runs short versions of the faults with a real standby. How quickly sales resume depends on the machine,
// so only `make chaos` compares that with its bound.
func TestFailover(t *testing.T) {
	t.Parallel()
	stockd := testkit.Stockd(t)
	run := func(t *testing.T, faults ...string) *Report {
		t.Helper()
		t.Parallel()
		var out strings.Builder
		r, err := Run(t.Context(), Options{Stockd: stockd, Faults: faults, Seconds: 1, Buyers: 12, Rate: 150, Out: &out})
		if r != nil {
			r.Write(&out)
		}
		if err != nil || !r.OK() || len(r.Lines) != len(faults) {
			t.Fatalf("%v\n%s", err, &out)
		}
		if r.Tickets.Gate == 0 || r.Tickets.Online == 0 {
			t.Errorf("no ticket was admitted:\n%s", &out)
		}
		return r
	}
	t.Run("SynchronousStandbyLosesNothing", func(t *testing.T) {
		if r := run(t, "primary-crash", "standby-stall"); r.Checked == 0 {
			t.Error("the history was not checked")
		}
	})
	t.Run("LaggingStandbyHaltsSalesUntilRecovery", func(t *testing.T) {
		if lost := run(t, "standby-lag").Lines[0].Failover.Lost; lost < 2*targetSeats {
			t.Errorf("%d tickets were lost, want at least %d", lost, 2*targetSeats)
		}
	})
}
