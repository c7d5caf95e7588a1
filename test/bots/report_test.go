package bots

import (
	"strings"
	"testing"
)

func TestReportRequiresBoundMetAndAttackHarmful(t *testing.T) {
	t.Parallel()
	for verdict, line := range map[string]Line{
		"holds": {Holds: true, Harms: true}, "BROKEN": {Harms: true}, "HARMLESS": {Holds: true},
	} {
		r := Report{Lines: []Line{line}}
		var text strings.Builder
		r.Write(&text)
		if r.OK() != (verdict == "holds") || !strings.Contains(text.String(), verdict) {
			t.Errorf("want %q, got OK %v and %s", verdict, r.OK(), text.String())
		}
	}
	if (&Report{}).OK() {
		t.Error("an empty report is OK")
	}
}

func TestBounds(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		bound bound
		value float64
		holds bool
		text  string
	}{
		{atLeast(0.95), 0.95, true, "≥ 0.95"}, {atLeast(0.95), 0.949, false, "≥ 0.95"},
		{atMost(8), 8, true, "≤ 8"}, {atMost(8), 9, false, "≤ 8"},
		{bound{none: true}, 9, true, "none"},
	} {
		if c.bound.holds(c.value) != c.holds || c.bound.String() != c.text {
			t.Errorf("%v of %v: got %v, want %v", c.bound, c.value, !c.holds, c.holds)
		}
	}
}

func TestSelectAdversariesListsValidNames(t *testing.T) {
	t.Parallel()
	if list, err := selectAdversaries([]string{"bulk"}); err != nil || len(list) != 1 || list[0].name != "bulk" {
		t.Errorf("bulk: %v, %v", list, err)
	}
	if _, err := selectAdversaries([]string{"nobody"}); err == nil || !strings.Contains(err.Error(), "bulk") {
		t.Errorf("nobody: %v", err)
	}
}
