-- Browser sessions of staff. The queries that delete them are in retention.sql.

-- name: StaffSessionInsert :exec
INSERT INTO ledger.staff_sessions(hash, api_key, expires_at) VALUES (@hash, @api_key, @expires_at);

-- Returns the API key of a session that has not expired.
-- name: StaffSessionKey :one
SELECT api_key FROM ledger.staff_sessions WHERE hash = @hash AND expires_at > @now::timestamptz;
