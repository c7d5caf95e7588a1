package stock

import (
	"math"
	"testing"

	"github.com/google/uuid"
)

func TestTermsRoundTripThroughQuota(t *testing.T) {
	for _, terms := range []Terms{{}, {Version: 1}, {math.MaxUint16, Discount{100, 1<<40 - 1, math.MaxUint32}},
		{7, Discount{Amount: 500, Types: 2}}} {
		quotas := []Quota{{Dimension: DimensionTid, Key: uuid.New()}, terms.Quota(Request{Key: uuid.New()})}
		if got := TermsOf(quotas); got != terms {
			t.Errorf("%+v, want %+v", got, terms)
		}
	}
}

func TestDiscount(t *testing.T) {
	for _, tc := range []struct {
		off      Discount
		from, to [3]int64
	}{
		{Discount{Percent: 10}, [3]int64{10000, 1000, 2090}, [3]int64{9000, 1000, 1900}},
		{Discount{Percent: 50}, [3]int64{999, 0, 0}, [3]int64{499, 0, 0}},
		{Discount{Percent: 50}, [3]int64{1e12, 1e12, 1e12}, [3]int64{5e11, 1e12, 75e10}},
		{Discount{Percent: 100}, [3]int64{10000, 1000, 2090}, [3]int64{}},
		{Discount{Amount: 500}, [3]int64{400, 100, 0}, [3]int64{}},
		{Discount{Amount: 500}, [3]int64{0, 100, 0}, [3]int64{0, 100, 0}},
		{Discount{Amount: 500, Types: 2}, [3]int64{900, 0, 0}, [3]int64{400, 0, 0}},
		{Discount{Amount: 500, Types: 1}, [3]int64{900, 0, 0}, [3]int64{900, 0, 0}},
	} {
		if face, fee, tax := tc.off.Lower(1, tc.from[0], tc.from[1], tc.from[2]); [3]int64{face, fee, tax} != tc.to {
			t.Errorf("%+v: %d, %d, %d", tc, face, fee, tax)
		}
	}
}
