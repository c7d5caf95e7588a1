package chaos

import (
	"strings"
	"testing"
	"time"
)

// repetitions returns one sample for each gap at the edge, in milliseconds. The other measurements are those of base.
func repetitions(base Sample, gaps ...int) (samples []Sample) {
	for _, ms := range gaps {
		base.Edge = time.Duration(ms) * time.Millisecond
		samples = append(samples, base)
	}
	return samples
}

func TestOutageIsMedianLessCalmGap(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	for _, test := range []struct {
		name    string
		atNodes bool
		samples []Sample
		want    time.Duration
		missed  bool
	}{
		{"two outliers", false, repetitions(Sample{}, 9000, 100, 200, 5000, 150), 200 * ms, false},
		{"three misses", false, repetitions(Sample{}, 301, 100, 900, 400, 150), 301 * ms, true},
		{"calm gap", false, repetitions(Sample{Calm: 40 * ms}, 340, 340, 340, 340, 340), 300 * ms, false},
		{"shorter than calm", false, repetitions(Sample{Calm: 40 * ms}, 10), 0, false},
		{"downtime", false, repetitions(Sample{Took: 5 * time.Second}, 5100, 5200, 5300), 200 * ms, false},
		{"even count", false, repetitions(Sample{}, 100, 400), 400 * ms, true},
		{"nodes are exempt", false, repetitions(Sample{Nodes: time.Second}, 100), 100 * ms, false},
		{"nodes count", true, repetitions(Sample{Nodes: time.Second}, 100), time.Second, true},
		{"slow recovery", false, repetitions(Sample{Failover: Failover{Resumed: time.Second}}, 100), 100 * ms, true},
	} {
		r := &Report{}
		for _, s := range test.samples {
			r.record(Fault{Name: "handoff", bound: 300 * ms, nodes: test.atNodes}, s)
		}
		if len(r.Lines) != 1 {
			t.Fatalf("%s: %d lines, want 1", test.name, len(r.Lines))
		}
		if got := r.Lines[0].Outage(); got != test.want || (len(r.Misses()) > 0) != test.missed {
			t.Errorf("%s: outage %v and misses %q, want %v and missed %t", test.name, got, r.Misses(), test.want, test.missed)
		}
	}
}

func TestReportEndsWithAllMisses(t *testing.T) {
	t.Parallel()
	r := &Report{Lines: []Line{{Fault: "disk-full", Skipped: "needs root"}}}
	for _, name := range []string{"handoff", "join"} {
		r.record(Fault{Name: name, bound: boundPlanned, target: targetPlanned}, Sample{Edge: time.Second})
	}
	r.record(Fault{Name: "rolling", bound: boundPlanned, target: targetPlanned}, Sample{Edge: 200 * time.Millisecond})
	var out strings.Builder
	r.Write(&out)
	want := "MISSED        handoff: the outage of 1000 ms exceeds its bound of 300 ms\n" +
		"MISSED        join: the outage of 1000 ms exceeds its bound of 300 ms\n"
	if !strings.HasSuffix(out.String(), want) || !strings.Contains(out.String(), "met; target 150 ms missed") {
		t.Errorf("the report lacks the target, or does not end with\n%s\n%s", want, &out)
	}
}
