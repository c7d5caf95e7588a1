package loadreport

import (
	"math"
	"slices"
	"strings"
	"testing"
)

func identity(v float64) float64 { return v }

func TestMissingValuesLeaveGaps(t *testing.T) {
	t.Parallel()
	got := Series{Values: []float64{1, 2, math.NaN(), 4}}.polylines(identity, identity)
	if want := []string{"0.0,1.0 1.0,2.0", "3.0,4.0 3.0,4.0"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLongSeriesKeepsItsPeak(t *testing.T) {
	t.Parallel()
	values := make([]float64, 10*pointsMax)
	values[15] = 900
	for peak, want := range map[bool]string{true: " 10.0,900.0 ", false: " 10.0,90.0 "} {
		if got := (Series{Values: values, Peak: peak}).polylines(identity, identity); !strings.Contains(got[0], want) {
			t.Errorf("with Peak %v the line starts with %.40s, want the point%s", peak, got[0], want)
		}
	}
}
