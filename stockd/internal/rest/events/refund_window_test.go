package events

import (
	"strings"
	"testing"
	"time"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/node"
)

func TestChangedDatesWarnOfTheRefundWindow(t *testing.T) {
	t.Parallel()
	now := time.Now()
	s := newTestServer(0)
	s.Now, s.RefundWindow = func() time.Time { return now }, 180*24*time.Hour
	var ev rest.Event
	ev.StartsAt, ev.Tiers = now.AddDate(1, 0, 0), []node.Tier{{Face: 100}}
	for body, want := range map[*EventChangeBody]bool{
		{StartsAt: &ev.StartsAt}: true, {OpensAt: new(rest.OptionalTime)}: true, {Name: new(rest.Text("Gala"))}: false,
	} {
		if got := strings.Join(s.changeWarnings(&ev, &ev, body), " "); strings.Contains(got, "180 days") != want {
			t.Errorf("%+v: warnings %q", body, got)
		}
	}
}

func TestRefundWindowWarning(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	now := time.Now()
	for _, c := range []struct {
		opens, starts, window time.Duration
		want                  bool
	}{{0, 181 * day, 180 * day, true}, {0, 179 * day, 180 * day, false}, {30 * day, 200 * day, 180 * day, false},
		{0, 400 * day, 0, false}} {
		var ev rest.Event
		ev.OpensAt, ev.StartsAt, ev.Tiers = now.Add(c.opens), now.Add(c.starts), []node.Tier{{Face: 100}}
		warned := false
		if warnOfRefundWindow(&ev, now, c.window, func(string, ...any) { warned = true }); warned != c.want {
			t.Errorf("%+v: warned %v", c, warned)
		}
	}
}
