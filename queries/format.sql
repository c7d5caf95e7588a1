-- Format levels; see ledger/functions/format.sql.

-- Returns the ledger's level, and the nodes with a live session that cannot read the given level.
-- name: FormatGet :one
SELECT i.format_level, ARRAY(SELECT DISTINCT s.node FROM ledger.sess s WHERE NOT s.dead
           AND s.expires_at > clock_timestamp() AND s.format_level < sqlc.arg(level) ORDER BY 1)::text[] AS old_nodes
  FROM ledger.identity i WHERE i.one;

-- Waits for sessions that are being opened or renewed, and blocks others until the transaction ends.
-- name: SessionsLock :exec
LOCK TABLE ledger.sess IN SHARE ROW EXCLUSIVE MODE;

-- name: FormatSet :exec
UPDATE ledger.identity SET format_level = sqlc.arg(level) WHERE one;
