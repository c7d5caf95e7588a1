//go:build fault

package chaos

import (
	"strings"
	"testing"
	"time"

	"ticketrush/internal/testkit"
)

// TestGuaranteesSurviveKillAndHandover is a short chaos run with real processes. It leaves the bounds on outages to
// `make chaos`, because they depend on the machine.
func TestGuaranteesSurviveKillAndHandover(t *testing.T) {
	t.Parallel()
	enough := func(r *Report) bool {
		return r.Checked >= 1000 && r.Seats >= 100 && r.Refunds.Seats >= 5 &&
			r.Rooms.Passes >= 50 && r.Rooms.Renewals > 0 && r.Rooms.Most >= r.Rooms.Slots/2
	}
	var out strings.Builder
	r, err := Run(t.Context(), Options{Stockd: testkit.Stockd(t), Faults: []string{"kill", "handoff"}, Repeat: 1,
		Seconds: 1, Buyers: 16, Rate: 300, Gentle: 200, Out: &out,
		Enough: func(r *Report) bool { return enough(r) && r.Refunds.Asked >= 20 }})
	if r != nil {
		r.Write(&out)
	}
	if err != nil || !r.OK() || len(r.Lines) != 2 {
		t.Fatalf("%v\n%s", err, &out)
	}
	if !enough(r) || r.Checks == 0 {
		t.Errorf("too little activity was checked:\n%s", &out)
	}
	if n := r.Rooms; n.Rooms != nodes || n.Owners < nodes+2 {
		t.Errorf("too few rooms, or changes of their owners: %+v", n)
	}
	if n := r.Refunds; n.Asked < 20 || n.Sent != n.Asked || n.Cancelled == 0 || n.CancelSent == 0 || r.Clearing == 0 {
		t.Errorf("too few refunds: %+v", n)
	}
	// No machine is fast enough to take over before the dead node's session has expired.
	if kill := r.Lines[0].Median(); kill.Edge < time.Second {
		t.Errorf("killing a node caused no gap:\n%s", &out)
	}
	if !strings.Contains(out.String(), "porcupine: ok") {
		t.Errorf("the report does not confirm a linearizable history:\n%s", &out)
	}
}

// TestFailover runs short versions of the faults with a real standby. How quickly sales resume depends on the machine,
// so only `make chaos` compares that with its bound.
func TestFailover(t *testing.T) {
	t.Parallel()
	stockd := testkit.Stockd(t)
	run := func(t *testing.T, faults ...string) *Report {
		t.Helper()
		t.Parallel()
		var out strings.Builder
		r, err := Run(t.Context(), Options{Stockd: stockd, Faults: faults, Repeat: 1, Seconds: 1, Buyers: 12, Rate: 150,
			Out: &out})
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
		if lost := run(t, "standby-lag").Lines[0].Median().Failover.Lost; lost < 2*targetSeats {
			t.Errorf("%d tickets were lost, want at least %d", lost, 2*targetSeats)
		}
	})
}
