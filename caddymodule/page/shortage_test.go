package page

import (
	"strings"
	"testing"
)

// All cases use one Page, so a cached rendering must not hide or repeat the warning.
func TestShortageWarningCountsTicketsPerPlace(t *testing.T) {
	t.Parallel()
	p, left := newPage(t), int64(150)
	for _, c := range []struct {
		position int64
		perPlace float64
		warns    bool
	}{{101, 0, false}, {101, 1.75, true}, {101, 1.5, false}, {152, 0, true}, {152, 0.5, true}} {
		d := queued()
		d.Position, d.StockLeft, d.TicketsPerPlace = c.position, &left, c.perPlace
		if got := strings.Contains(render(t, p, d), `id="honest">`); got != c.warns {
			t.Errorf("position %d at %v tickets per place: warning shown = %v", c.position, c.perPlace, got)
		}
	}
}
