-- Sale codes. The flush counts their uses in ledger.quota.

-- name: CodeBatchInsert :exec
INSERT INTO ledger.code_batches(id, event, name, terms, created_at) VALUES (@id, @event, @name, @terms, @created_at);

-- Inserts in key order, so that two batches with the same codes cannot deadlock.
-- name: CodeInsert :exec
INSERT INTO ledger.codes(event, batch, plain, code, no)
SELECT @event::int, @batch::uuid, unnest(@plains::text[]) COLLATE "C", unnest(@codes::text[]),
       generate_subscripts(@codes::text[], 1) ORDER BY 3;

-- Returns up to 20 of the given codes that the event already has, with their batch.
-- name: CodesTaken :many
SELECT c.plain, b.name FROM ledger.codes c JOIN ledger.code_batches b ON b.id = c.batch
 WHERE c.event = @event AND c.plain = ANY (@plains::text[]) ORDER BY c.plain LIMIT 20;

-- Returns the named batch of an event, or all its batches if the name is empty.
-- name: CodeBatchList :many
SELECT b.id, b.name, b.terms, b.created_at, x.count::int AS count, x.revoked::int AS revoked, x.used::int AS used
  FROM ledger.code_batches b, LATERAL (
       SELECT count(*) AS count, count(c.revoked_at) AS revoked, coalesce(sum((SELECT q.n FROM ledger.quota q
               WHERE q.event = c.event AND q.dimension = ledger.dimension('code') AND q.key = c.id)), 0) AS used
         FROM ledger.codes c WHERE c.batch = b.id) x
 WHERE b.event = @event AND @name::text IN ('', b.name) ORDER BY b.created_at, b.name;

-- name: CodeList :many
SELECT c.code, c.revoked_at, coalesce((SELECT q.n FROM ledger.quota q
        WHERE q.event = c.event AND q.dimension = ledger.dimension('code') AND q.key = c.id), 0)::int AS used
  FROM ledger.codes c WHERE c.batch = @batch ORDER BY c.no;

-- name: CodeGet :one
SELECT c.id, c.batch, c.revoked_at, c.edition, c.access_code,
       (SELECT b.terms FROM ledger.code_batches b WHERE b.id = c.batch)::jsonb AS terms,
       coalesce((SELECT q.n FROM ledger.quota q
           WHERE q.event = c.event AND q.dimension = ledger.dimension('code') AND q.key = c.id), 0)::int AS used
  FROM ledger.codes c WHERE c.event = @event AND c.plain = @plain;

-- Revokes one code of a batch, or all of them if plain is empty.
-- name: CodesRevoke :execrows
UPDATE ledger.codes SET revoked_at = sqlc.arg(now)::timestamptz
 WHERE batch = @batch AND revoked_at IS NULL AND sqlc.arg(plain)::text IN ('', plain);

-- Stores a code's access code, unless it has one for this edition or a later one. Returns the stored access code.
-- name: CodeAccessSet :one
UPDATE ledger.codes SET access_code = CASE WHEN edition < @edition THEN @access_code::text ELSE access_code END,
       edition = greatest(edition, @edition)
 WHERE event = @event AND plain = @plain RETURNING access_code;
