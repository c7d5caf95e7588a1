package serve

import (
	"context"
	"fmt"
	"strings"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
	"ticketrush/stockd/web/admin"
)

// addHalt adds the sales halt, if there is one, and an alarm for it to the admin status. Only the operator sees the
// detailed reason and remedy.
func addHalt(out *admin.Status, halt *ledger.Halt, operator bool) {
	if halt == nil {
		return
	}
	out.Halt = &admin.Halt{At: halt.At.UTC(), Reason: "the ledger has lost commits",
		Remedy: "Contact the operator of this service."}
	if operator {
		out.Halt.Reason, out.Halt.Remedy = halt.Reason, ledger.HaltRemedy
	}
	out.Alarms = append(out.Alarms, admin.Alarm{Level: "critical", Since: out.Halt.At, Do: out.Halt.Remedy,
		Text: fmt.Sprintf("Sales are halted since %s: %s", out.Halt.At.Format(time.RFC3339), out.Halt.Reason)})
}

// warningsTimeout limits the query that checks Postgres's settings.
const warningsTimeout = time.Second

// addWarnings adds an alarm for each warning about Postgres. If the query fails, it uses the warnings from startup.
func (s *status) addWarnings(ctx context.Context, out *admin.Status) {
	ctx, cancel := context.WithTimeout(ctx, warningsTimeout)
	defer cancel()
	warnings, err := s.node.Ledger().CurrentWarnings(ctx)
	if err != nil {
		warnings = s.node.Ledger().Warnings()
	}
	for _, text := range warnings {
		out.Alarms = append(out.Alarms, admin.Alarm{Level: "warning", Text: text, Since: s.started})
	}
}

// addFormat adds an alarm while the ledger has an old format level, and one for each node that is too old for the
// ledger's level. A failed query adds none.
func (s *status) addFormat(ctx context.Context, out *admin.Status) {
	ctx, cancel := context.WithTimeout(ctx, warningsTimeout)
	defer cancel()
	format, err := s.node.Ledger().Format(ctx)
	if err != nil {
		return
	}
	s.addOutdatedNodes(out, format.Level)
	if format.Level >= ledger.FormatLevel {
		return
	}
	remedy := "All running nodes support it. Run stockd migrate --finalize once you no longer need to roll back."
	if len(format.OldNodes) > 0 {
		remedy = "Upgrade " + strings.Join(format.OldNodes, ", ") + " first."
	}
	out.Alarms = append(out.Alarms, admin.Alarm{Level: "warning", Since: s.started, Do: remedy,
		Text: fmt.Sprintf("The upgrade is not finalized: the ledger has format level %d, and level %d is available.",
			format.Level, ledger.FormatLevel)})
}

// addOutdatedNodes lists the nodes to which the ledger denies a session. They are missing from the routing table.
func (s *status) addOutdatedNodes(out *admin.Status, level int) {
	for _, m := range s.node.Members() {
		if m.FormatLevel >= level {
			continue
		}
		out.Nodes = append(out.Nodes, admin.Node{ID: m.ID, Addr: m.API, Alive: true, PartitionsAll: stock.Partitions})
		out.Alarms = append(out.Alarms, admin.Alarm{Level: "warning", Since: m.Started.UTC(),
			Text: fmt.Sprintf("Node %s runs an older version and cannot sell: it supports format level %d, and the "+
				"ledger has level %d.", m.ID, m.FormatLevel, level),
			Do: "Upgrade stockd on that node, or stop it."})
	}
}

// resetShownFor is how long the admin status shows an alarm after a node has reloaded its inventory. That alarm needs
// no action.
const resetShownFor = time.Hour

// nodeAlarm converts a node's alarm for the admin page. The two failover alarms, "silent-witness" and "reset", become
// warnings. All others are critical and name the affected partition.
func nodeAlarm(a node.AlarmEntry) admin.Alarm {
	if a.Kind == "silent-witness" || a.Kind == "reset" {
		return admin.Alarm{Level: "warning", Text: a.Kind + ": " + a.Text, Since: a.At}
	}
	return admin.Alarm{Level: "critical", Text: fmt.Sprintf("%s in partition %d: %s", a.Kind, a.Part, a.Text),
		Since: a.At, Do: "Check the node's log, and run stockd reconcile."}
}
