package line

import (
	"context"
	"testing"
	"testing/synctest"

	"ticketrush/caddymodule/botfilter"
	"ticketrush/room"
	"ticketrush/room/host"
)

// reportRecorder records the last report, and fails every sync.
type reportRecorder struct {
	roomOwner
	host.Owner
	last room.Report
}

func (r *reportRecorder) owner() host.Owner { return r }

func (r *reportRecorder) Sync(_ context.Context, p *room.Report) (*room.Answer, error) {
	r.last = *p
	return nil, host.ErrNotReady
}

// Waiting pages poll only the frontier document. If that left the edge idle, the owner would take a run of abandoned
// places for an outage.
func TestFrontierPollIsReportedAsTraffic(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		k, owner := New("idle", "a"), &reportRecorder{}
		k.owner, k.Networks = owner, botfilter.NewNetworks(make([]byte, 32))
		if k.sync(t.Context()); !owner.last.Idle {
			t.Error("an edge without visitors is not idle")
		}
		k.Frontier()
		if k.sync(t.Context()); owner.last.Idle {
			t.Error("the edge is idle after a poll")
		}
	})
}
