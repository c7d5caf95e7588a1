package serve

import (
	"testing"

	"ticketrush/stockd/node"
	"ticketrush/stockd/web/admin"
)

func TestAlarmsOfLossDetectionNameNoPartition(t *testing.T) {
	t.Parallel()
	const reconcile = "Check the node's log, and run stockd reconcile."
	for kind, want := range map[string]admin.Alarm{
		"silent-witness": {Level: "warning", Text: "silent-witness: advice"},
		"reset":          {Level: "warning", Text: "reset: advice"},
		"constraint":     {Level: "critical", Text: "constraint in partition 0: advice", Do: reconcile},
	} {
		if got := nodeAlarm(node.AlarmEntry{Kind: kind, Text: "advice"}); got != want {
			t.Errorf("%s: %+v, want %+v", kind, got, want)
		}
	}
}
