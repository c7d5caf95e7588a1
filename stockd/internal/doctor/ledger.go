package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lib/pq"

	"ticketrush/internal/pgconn"
	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/stockd/serve"
)

const ledgerSubject = "ledger"

// ledgerState holds the ledger data that the checks of nodes and edges use.
type ledgerState struct {
	clock       clockOffset
	sessions    []db.LiveNodesRow
	formatLevel int
	standbys    int64
	server      db.ConnectionLimitRow
	limits      db.UserLimitsRow
	events      []db.EventListRow
	rooms       []string // the rooms that edges have registered
}

// checkLedger checks the Postgres primary and the ledger in it. It returns nil if it could not read all of the state.
func (e *examination) checkLedger(ctx context.Context) *ledgerState {
	if _, err := pq.NewConfig(e.secrets.DSN); err != nil { // the error may quote any part of the password
		e.invalidConfig = true
		e.add(levelError, "settings", configSubject, "The Postgres connection string is not valid.",
			"Write it as host=… dbname=… user=… password='…' sslmode=…, or as a URL with a percent-encoded password.")
		return nil
	}
	var l *ledger.DB
	defer func() {
		if l != nil {
			_ = l.Close() // nothing was written
		}
	}()
	state := new(ledgerState)
	for _, step := range []func(context.Context) error{
		func(ctx context.Context) (err error) {
			l, err = ledger.Open(ctx, e.secrets.DSN, ledger.Options{Connections: 1})
			return err
		},
		e.checkMigrations,
		func(ctx context.Context) error { return e.checkAccess(ctx, l) },
		func(ctx context.Context) error { return e.checkReplication(ctx, l, state) },
		func(ctx context.Context) error { return e.checkIdentity(ctx, l, state) },
		func(ctx context.Context) error { return e.readLedgerState(ctx, l, state) },
		func(ctx context.Context) error { return readEvents(ctx, l, state) },
	} {
		ctx, cancel := context.WithTimeout(ctx, e.Timeout)
		err := step(ctx)
		cancel()
		if err != nil {
			e.addLedgerError(err)
			return nil
		}
	}
	return state
}

func (e *examination) addLedgerError(err error) {
	if errors.Is(err, ledger.ErrUnavailable) || errors.Is(err, context.DeadlineExceeded) {
		e.ledgerDown = true
		e.add(levelUnreachable, "postgres", ledgerSubject, err.Error(),
			"Start Postgres, or correct the setting postgres (STOCKD_POSTGRES).")
		return
	}
	fix := "Correct the server's settings or the connection string (docs/operate/postgres.md)."
	switch {
	case errors.Is(err, pgconn.ErrPooler):
		fix = "Name Postgres itself, or a plain TCP proxy, in the connection string."
	case errors.Is(err, pgconn.ErrStandby):
		fix = "List the primary and all standbys in the connection string, as in host=pg1,pg2,pg3."
	}
	e.addMessage(levelError, "postgres", ledgerSubject, err.Error(), fix)
}

// checkMigrations reports a schema that differs from this program's, if the database user may read its version.
func (e *examination) checkMigrations(ctx context.Context) error {
	pending, err := ledger.MigrationsPending(ctx, e.secrets.DSN)
	switch {
	case errors.Is(err, ledger.ErrNewerSchema):
		e.add(levelWarning, "versions", ledgerSubject, "The schema is newer than this program.",
			"Upgrade stockd on this machine (docs/operate/upgrade.md).")
	case len(pending) > 0:
		e.add(levelError, "versions", ledgerSubject, fmt.Sprintf("The schema lacks %d migrations.", len(pending)),
			"Run stockd migrate as the schema's owner.")
	case !errors.Is(err, ledger.ErrNoRights):
		return err
	}
	return nil
}

// checkAccess runs the checks by which a starting node accepts its database user and its secrets.
func (e *examination) checkAccess(ctx context.Context, l *ledger.DB) error {
	user, err := l.CanOpenSessions(ctx)
	if err != nil {
		return err
	}
	if !user.Allowed {
		return fmt.Errorf("the database user %s cannot run a node; grant it the roles ledger_stockd and ledger_checkout",
			user.Name)
	}
	if err = serve.CheckSecrets(ctx, l, e.secrets); errors.Is(err, ledger.ErrKeysMismatch) {
		e.add(levelError, "keys", configSubject, "secrets_file shares no key with the nodes that have used this ledger.",
			"Copy the file from one of them (docs/operate/keys.md).")
		return nil
	}
	return err
}

// checkReplication reports the settings with which a crash or a failover loses sales, or stops them.
func (e *examination) checkReplication(ctx context.Context, l *ledger.DB, state *ledgerState) error {
	const check = "replication"
	warnings, err := l.ReplicationWarnings(ctx)
	if err != nil {
		return err
	}
	settings, err := l.ReplicationSettings(ctx)
	if err != nil {
		return err
	}
	level := levelError
	if e.config.LedgerReplication == "asynchronous" && settings.SynchronousCommit != "off" {
		level = levelWarning // the operator has accepted the loss in a failover
	}
	for _, text := range warnings {
		e.addMessage(level, check, ledgerSubject, text, "Set it to on.")
	}
	state.standbys, err = l.StandbyCount(ctx)
	if err == nil && state.standbys == 0 && settings.StandbyNames != "" {
		e.add(levelError, check, ledgerSubject,
			"synchronous_standby_names is set, but no standby is connected, so every commit waits.",
			"Start a standby, or check its primary_conninfo.")
	}
	if strings.Contains(settings.StandbyNames, "*") {
		e.add(levelWarning, check, ledgerSubject,
			"synchronous_standby_names contains *, which also matches pg_receivewal, and that cannot be promoted.",
			"List the standbys by their application_name, such as 'ANY 1 (pg1, pg2, pg3)'.")
	}
	if server := l.Connections().State().Server; server.Started != "" && server.Timeline == "" {
		e.add(levelWarning, check, ledgerSubject, "Postgres hides its timeline, so a failover looks like a restart.",
			"If the service allows it, grant EXECUTE on pg_control_system and pg_current_wal_lsn.")
	}
	return nil // the server may deny access to its statistics
}

// checkIdentity reports a halt and an unfinished upgrade.
func (e *examination) checkIdentity(ctx context.Context, l *ledger.DB, state *ledgerState) error {
	identity, err := l.IdentityGet(ctx)
	if err != nil {
		return err
	}
	if identity.HaltedAt.Valid {
		e.add(levelError, "replication", ledgerSubject, "Sales are halted: "+identity.HaltReason, ledger.HaltRemedy)
	}
	if state.formatLevel = int(identity.FormatLevel); state.formatLevel < ledger.FormatLevel {
		e.add(levelWarning, "versions", ledgerSubject, fmt.Sprintf("The upgrade is not finalized: the ledger has format "+
			"level %d, and level %d is available.", state.formatLevel, ledger.FormatLevel),
			"Upgrade all nodes, and run stockd migrate --finalize once you no longer need to roll back.")
	}
	return nil
}

// statementTimeoutMin is the shortest statement_timeout that leaves a node's statements time after a wait for a lock.
const statementTimeoutMin = 5 * time.Second

// readLedgerState reads the limits, the clock and the live sessions.
func (e *examination) readLedgerState(ctx context.Context, l *ledger.DB, state *ledgerState) (err error) {
	if state.server, err = l.ConnectionLimit(ctx, ""); err != nil {
		return err
	}
	if state.limits, err = l.UserLimits(ctx); err != nil {
		return err
	}
	if limit := time.Duration(state.limits.StatementTimeoutMs) * time.Millisecond; limit > 0 &&
		limit < statementTimeoutMin {
		e.add(levelWarning, "postgres", ledgerSubject,
			fmt.Sprintf("statement_timeout is %v, which can cancel orders and payments under load.", limit),
			fmt.Sprintf("Set it to 0 or at least %v for the nodes' database user.", statementTimeoutMin))
	}
	sent := time.Now()
	clock, err := l.Queries.Clock(ctx)
	if err != nil {
		return err
	}
	state.clock = measureOffset(sent, time.Now(), clock.At, 0)
	settings, err := l.SettingsOfServer(ctx)
	if err != nil {
		return err
	}
	if state.sessions, err = l.LiveNodes(ctx); err != nil {
		return err
	}
	e.describe(ledgerSubject, fmt.Sprintf("Postgres %d.%d, standbys: %d, max_connections: %d, nodes: %d",
		settings.Version/10000, settings.Version%10000, state.standbys, state.server.MaxConnections, len(state.sessions)))
	return nil
}

// spareConnections is the headroom for commands, backups and imports that docs/operate/postgres.md recommends.
const spareConnections = 10

// checkConnections compares Postgres's limits with the connections that the nodes may open. It assumes the local
// settings for a node without a report, and one node if none is running.
func (e *examination) checkConnections(nodes []*node, state *ledgerState) {
	needed := 0
	for _, n := range nodes {
		needed += cmp.Or(n.PostgresConnections, e.local.PostgresConnections)
	}
	needed = cmp.Or(needed, e.local.PostgresConnections)
	for _, limit := range []struct {
		name       string
		have, need int
	}{
		{"max_connections", int(state.server.MaxConnections), needed + spareConnections + int(state.server.Reserved)},
		{"the database's CONNECTION LIMIT", int(state.limits.DatabaseConnections), needed + spareConnections},
		{"the database user's CONNECTION LIMIT", int(state.limits.UserConnections), needed},
	} {
		if limit.have >= 0 && limit.have < limit.need {
			e.add(levelError, "connections", ledgerSubject, fmt.Sprintf("Postgres may run out of connections: %s is %d, "+
				"and the nodes may open %d.", limit.name, limit.have, needed),
				fmt.Sprintf("Raise %s to %d, or lower the nodes' postgres_connections.", limit.name, limit.need))
		}
	}
}
