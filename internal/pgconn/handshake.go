package pgconn

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lib/pq"
)

// ErrStandby means that a host is in recovery. It comes wrapped in ErrUnavailable, because a promotion may follow.
var ErrStandby = errors.New("the Postgres server is a standby: connect to the primary")

// ErrPooler means that the connection string leads to a connection pooler.
var ErrPooler = errors.New("a connection pooler such as PgBouncer is in front of Postgres, which is not supported: " +
	"connect to Postgres directly")

var (
	errReadOnly      = errors.New("the Postgres server is read-only")
	errStandbyAbsent = errors.New("an earlier commit is still waiting for a synchronous standby")
)

// describeSession is the query that reads a new session's properties. It also stops the server from closing an idle
// session, which would reset the group, and makes the server drop a session whose client has vanished. Versions before
// 14 lack idle_session_timeout; the caller rejects them later.
const describeSession = `SELECT pg_is_in_recovery(), current_setting('transaction_read_only') = 'on', pg_backend_pid(),
	to_char(pg_postmaster_start_time() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"'),
	CASE WHEN current_setting('idle_session_timeout', true) <> '0' THEN set_config('idle_session_timeout', '0', false) END,
	set_config('tcp_keepalives_idle', '15', false), set_config('tcp_keepalives_interval', '5', false),
	set_config('tcp_keepalives_count', '3', false)`

// selectTimeline reads the server's system identifier and WAL timeline, which reveal a failover. It repeats the SQL
// function ledger.server_identity(), which does not exist before the first migration.
const selectTimeline = `SELECT system_identifier || '/' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)
	FROM pg_control_system()`

// watchClient makes the server abort a statement whose socket was closed. It does not interrupt a commit that waits for
// a standby. Servers on some operating systems reject it.
const watchClient = `SELECT set_config('client_connection_check_interval', '1s', false)`

// standbyPoll is how often a pool with Options.Probe checks whether its timed-out commit is still waiting for a
// synchronous standby.
const standbyPoll = 50 * time.Millisecond

// connectHost connects to one host and checks that it is a primary.
func (c *connector) connectHost(ctx context.Context, host pq.Config, epoch uint64) (*conn, error) {
	if c.Config.ConnectTimeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.Config.ConnectTimeout)
		defer cancel()
	}
	d := &dialer{owner: c, epoch: epoch, attempt: ctx}
	conn, err := c.handshake(d, host)
	if err == nil && d.detach() {
		return conn, nil
	}
	if conn != nil {
		_ = conn.Close()
	}
	d.close()
	rejected := pq.As(err, "08P01") // protocol_violation: PgBouncer's code for all its own errors
	switch {
	case ctx.Err() != nil && !errors.Is(err, errStandbyAbsent):
		return nil, unavailable(fmt.Errorf("connect to Postgres: %w", ctx.Err()))
	case rejected != nil:
		return nil, fmt.Errorf("%w (%s)", ErrPooler, rejected.Message)
	}
	return nil, err
}

// handshake connects and authenticates. If authentication succeeded, it returns the connection even when it also
// returns an error.
func (c *connector) handshake(d *dialer, host pq.Config) (*conn, error) {
	inner, err := pq.NewConnectorConfig(host)
	if err != nil {
		return nil, err
	}
	inner.Dialer(d)
	opened, err := inner.Connect(context.Background())
	if err != nil {
		return nil, err
	}
	conn := &conn{inner: opened.(driverConn), socket: d.socket, opened: time.Now()}
	if err := c.describe(conn); err != nil {
		return conn, err
	}
	if conn.server.Timeline, err = conn.selectOptional(selectTimeline); err != nil {
		return conn, err
	}
	if !c.FinishAbandoned {
		if _, err := conn.selectOptional(watchClient); err != nil {
			return conn, err
		}
	}
	return conn, c.awaitAbandoned(d.attempt, conn)
}

// describe reads the server's role and start time, and checks that the start-up settings have arrived.
func (c *connector) describe(conn *conn) error {
	names := slices.Sorted(maps.Keys(c.Settings))
	var query strings.Builder
	query.WriteString(describeSession)
	for _, name := range names {
		query.WriteString(", current_setting(" + pq.QuoteLiteral(name) + ")")
	}
	row, err := conn.selectRow(query.String())
	switch {
	case err != nil:
		return err
	case row[0] == true:
		return unavailable(ErrStandby)
	case row[1] == true && c.Config.TargetSessionAttrs == pq.TargetSessionAttrsReadWrite:
		return unavailable(errReadOnly)
	}
	conn.pid, _ = row[2].(int64)
	conn.server.Started, _ = row[3].(string)
	for i, value := range row[len(row)-len(names):] {
		if want := c.Settings[names[i]]; value != want {
			return fmt.Errorf("%w (%s was sent as %s, but the session has %v)", ErrPooler, names[i], want, value)
		}
	}
	return nil
}

// awaitAbandoned blocks while the last timed-out commit of a pool with Options.Probe is still waiting for a synchronous
// standby. No other commit could succeed during that time, and each attempt would occupy another server connection.
func (c *connector) awaitAbandoned(ctx context.Context, conn *conn) error {
	pid := c.abandoned.Load()
	if pid == 0 {
		return nil
	}
	query := fmt.Sprintf("SELECT max(wait_event) FROM pg_stat_activity WHERE pid = %d", pid)
	for waited := false; ; waited = true {
		event, err := conn.selectOptional(query)
		if waited && ctx.Err() != nil {
			return unavailable(fmt.Errorf("%w: %w", errStandbyAbsent, ctx.Err()))
		}
		if err != nil || event != "SyncRep" {
			return err
		}
		select {
		case <-ctx.Done():
		case <-time.After(standbyPoll):
		}
	}
}

// selectRow runs a query of the handshake. Its failure does not reset the group.
func (c *conn) selectRow(query string) ([]driver.Value, error) {
	rows, err := c.inner.QueryContext(context.Background(), query, nil)
	if err != nil {
		return nil, err
	}
	row := make([]driver.Value, len(rows.Columns()))
	if err := rows.Next(row); err != nil {
		_ = rows.Close()
		return nil, err
	}
	return row, rows.Close()
}

// selectOptional returns the string that a query selects, or "" if the server does not permit or support the query.
func (c *conn) selectOptional(query string) (string, error) {
	row, err := c.selectRow(query)
	if rejected := pq.As(err); rejected != nil {
		switch rejected.Code.Class() {
		case "08", "53", "57": // connection, resources, operator: the next attempt may succeed
		default:
			return "", nil
		}
	}
	if err != nil {
		return "", err
	}
	value, _ := row[0].(string)
	return value, nil
}
