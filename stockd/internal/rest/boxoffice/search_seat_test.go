package boxoffice

import (
	"slices"
	"testing"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

func TestSeatQuerySpellings(t *testing.T) {
	t.Parallel()
	seg := &node.Segment{Section: "105", Name: "Côté jardin", Shares: []stock.SegmentNo{2, 7, 8}}
	for _, typed := range []string{"105 row 4 seat 10", "1O5-4-1o", "cote jardin, rang 4, place 10", "１０５ row4 seat10"} {
		if got := parseSeatQuery(typed).within(seg); !slices.Equal(got, []string{"4 10 "}) {
			t.Errorf("%q was parsed as %q", typed, got)
		}
	}
	for n := int32(1); n < 10; n++ {
		if got := rest.Unit(seg, unitSeatID(seg, n)); got != n {
			t.Errorf("unit %d became %d after a round trip", n, got)
		}
	}
}
