package chaos

import (
	"bytes"
	"strings"
	"testing"

	"ticketrush/internal/testkit"
)

// TestGuaranteesSurviveKillAndHandover is a short chaos run with real processes. It leaves the bounds on gaps to `make
// chaos`, because they depend on the machine.
func TestGuaranteesSurviveKillAndHandover(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	r, err := Run(t.Context(), Options{Stockd: testkit.Stockd(t), Faults: []string{"kill", "handoff"}, Seconds: 1,
		Buyers: 16, Rate: 300, Gentle: 200, Out: &out})
	if err != nil {
		t.Fatalf("%v\n%s", err, &out)
	}
	var report strings.Builder
	r.Write(&report)
	if len(r.Wrong) > 0 || len(r.Errors) > 0 || len(r.Lines) != 2 {
		t.Errorf("%s", &report)
	}
	if r.Checked < 1000 || r.Seats < 100 || r.Checks == 0 {
		t.Errorf("too few operations were checked: %s", &report)
	}
	t.Logf("rooms: %+v", r.Rooms)
	if n := r.Rooms; n.Rooms != nodes || n.Passes < 50 || n.Renewals == 0 || n.Owners < nodes+2 || n.Most < n.Slots/2 {
		t.Errorf("too little activity in the rooms: %+v", n)
	}
	t.Logf("refunds: %+v", r.Refunds)
	if n := r.Refunds; n.Asked < 20 || n.Sent != n.Asked || n.Seats < 5 || n.Cancelled == 0 ||
		n.CancelSent == 0 || r.Clearing == 0 {
		t.Errorf("too few refunds: %+v", n)
	}
	if kill := r.Lines[0]; kill.Edge < kill.Calm || kill.Edge == 0 {
		t.Errorf("killing a node caused no gap: %s", &report)
	}
	if !strings.Contains(report.String(), "porcupine: ok") {
		t.Errorf("the report does not confirm a linearizable history: %s", &report)
	}
}

func TestRunRejectsUnknownFault(t *testing.T) {
	t.Parallel()
	if _, err := Run(t.Context(), Options{Faults: []string{"earthquake"}}); err == nil ||
		!strings.Contains(err.Error(), "cut-bytes") {
		t.Errorf("error %v does not list the valid faults", err)
	}
	if all, err := selectFaults(nil); err != nil || len(all) != len(Faults()) {
		t.Errorf("%d faults, %v", len(all), err)
	}
}
