package ledger

import (
	"context"
	"fmt"
	"slices"
)

// RoomLanes is the maximum number of RoomLane connections that a node opens.
const RoomLanes = 4

// spareConnections is the recommended headroom for commands, backups and guest list imports.
const spareConnections = 10

// Warnings returns the non-fatal configuration problems that Open found on the server.
func (l *DB) Warnings() []string { return l.warnings }

// ReplicationWarnings returns a warning for each server setting that may lose acknowledged sales in a crash or a
// failover. An empty result is no guarantee, because managed services may hide their standbys.
func (l *DB) ReplicationWarnings(ctx context.Context) ([]string, error) {
	settings, err := l.ReplicationSettings(ctx)
	if err != nil {
		return nil, err
	}
	var warnings []string
	switch settings.SynchronousCommit {
	case "off":
		warnings = append(warnings, "synchronous_commit is off: a crash of the database may lose acknowledged sales")
	case "local":
		warnings = append(warnings, "synchronous_commit is local: commits do not wait for a standby, so a failover may "+
			"lose acknowledged sales; set it to on")
	case "remote_write":
		warnings = append(warnings, "synchronous_commit is remote_write: commits do not wait for the standby's disk, so "+
			"a failover after a power cut may lose acknowledged sales; set it to on")
	}
	if settings.StandbyNames != "" {
		return warnings, nil
	}
	// The server may deny access to its statistics.
	if standbys, err := l.StandbyCount(ctx); err == nil && standbys > 0 {
		warnings = append(warnings, "all standbys of Postgres are asynchronous: a failover may lose acknowledged sales; "+
			"set synchronous_standby_names")
	}
	return warnings, nil
}

// NodeWarnings returns the result of Warnings, and adds a warning if the server's max_connections is too low for the
// running nodes plus the named node. It assumes that each node has the given pool size and number of flush connections.
func (l *DB) NodeWarnings(ctx context.Context, node string, pool, lanes int) []string {
	warnings := slices.Clone(l.warnings)
	limit, err := l.ConnectionLimit(ctx, node)
	if err != nil {
		return append(warnings, "max_connections could not be checked: "+err.Error())
	}
	const probeAndListener = 2
	nodes, each := int(limit.OtherNodes)+1, pool+lanes+RoomLanes+probeAndListener
	needed := nodes*each + spareConnections + int(limit.Reserved)
	if needed <= int(limit.MaxConnections) {
		return warnings
	}
	return append(warnings, fmt.Sprintf("Postgres may run out of connections: max_connections is %d, but %d are needed "+
		"(%d × %d for nodes, %d for commands, %d reserved by Postgres); raise max_connections, or lower "+
		"postgres_connections (STOCKD_POSTGRES_CONNECTIONS) from %d", limit.MaxConnections, needed, nodes, each,
		spareConnections, limit.Reserved, pool))
}

// CurrentWarnings is like Warnings, but queries the server again. A failover or a reload may change its settings.
func (l *DB) CurrentWarnings(ctx context.Context) ([]string, error) {
	warnings, err := l.ReplicationWarnings(ctx)
	if err != nil {
		return nil, err
	}
	if server := l.group.State().Server; server.Started != "" && server.Timeline == "" {
		warnings = append(warnings, "Postgres hides its timeline, so a failover looks like a restart: sales halt "+
			"if a node knows of a lost commit, but not merely because a node is unreachable; if possible, grant EXECUTE "+
			"on pg_control_system and pg_current_wal_lsn")
	}
	return warnings, nil
}
