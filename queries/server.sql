-- name: ReplicationSettings :one
SELECT current_setting('synchronous_commit') AS synchronous_commit,
    current_setting('synchronous_standby_names') AS standby_names;

-- Uses only columns that every user may read. Logical replication has a database, and backup tools have these names.
-- name: StandbyCount :one
SELECT count(*) FROM pg_catalog.pg_stat_replication r JOIN pg_catalog.pg_stat_activity a ON a.pid = r.pid
  WHERE a.datid IS NULL AND r.application_name NOT IN ('pg_basebackup', 'pg_receivewal');

-- reserved_connections exists from version 16 on.
-- name: ConnectionLimit :one
SELECT current_setting('max_connections')::int AS max_connections,
    (current_setting('superuser_reserved_connections')::int
        + coalesce(current_setting('reserved_connections', true)::int, 0))::int AS reserved,
    (SELECT count(DISTINCT node) FROM ledger.sess
        WHERE NOT dead AND expires_at > clock_timestamp() AND node <> sqlc.arg(node))::int AS other_nodes;

-- The lock belongs to the connection. It is held while a node starts, until its session is open.
-- name: NodeNameTryLock :one
SELECT pg_try_advisory_lock(hashtext('stockd.start'), hashtext(sqlc.arg(node)::text))::boolean;

-- name: LiveNodes :many
SELECT DISTINCT node, internal_addr FROM ledger.sess WHERE NOT dead AND expires_at > clock_timestamp() ORDER BY 1, 2;

-- A connection limit of -1 means none.
-- name: UserLimits :one
SELECT (SELECT rolconnlimit FROM pg_catalog.pg_roles WHERE rolname = session_user)::int AS user_connections,
    (SELECT datconnlimit FROM pg_catalog.pg_database WHERE datname = current_database())::int AS database_connections,
    (SELECT setting FROM pg_catalog.pg_settings WHERE name = 'statement_timeout')::int AS statement_timeout_ms;
