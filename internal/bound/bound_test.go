package bound

import (
	"math"
	"strings"
	"testing"
)

func TestChecks(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		check      func(Reporter, string, float64, float64)
		got, limit float64
		want       string
	}{
		{AtMost, 2, 2, "bound met: cost: 2, at most 2"},
		{AtMost, 2.01234, 2, "bound MISSED: cost: 2.012, at most 2"},
		{AtLeast, 100_000, 100_000, "bound met: cost: 100000, at least 100000"},
		{AtLeast, 0.4, 0.5, "bound MISSED: cost: 0.4, at least 0.5"},
		// These result from a measurement without samples, or from a baseline that did no work.
		{AtMost, Median(nil), 2, "bound MISSED: cost: NaN, at most 2"},
		{AtLeast, Median(nil), 2, "bound MISSED: cost: NaN, at least 2"},
		{AtLeast, math.Inf(1), 2, "bound MISSED: cost: +Inf, at least 2"},
	} {
		var out strings.Builder
		r := &Report{Out: &out}
		c.check(r, "cost", c.got, c.limit)
		if out.String() != c.want+"\n" || (r.Err() != nil) != strings.Contains(c.want, "MISSED") {
			t.Errorf("output %q with error %v, want %q", out.String(), r.Err(), c.want)
		}
	}
}

func TestReportKeepsEarlierMisses(t *testing.T) {
	t.Parallel()
	r := &Report{Out: new(strings.Builder)}
	AtMost(r, "first", 3, 2)
	AtLeast(r, "second", 1, 2)
	AtMost(r, "third", Median([]float64{9, 0, 1}), 2)
	if err := r.Err(); err == nil || err.Error() != "missed bounds: 2" {
		t.Errorf("error %v, want two missed bounds", err)
	}
}
