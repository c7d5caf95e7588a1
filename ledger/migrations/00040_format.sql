-- +goose NO TRANSACTION
-- +goose Up
-- Format levels, and the columns of level 2. A sale continues meanwhile: each statement locks one table briefly, and
-- may run again after a failure.
-- +goose StatementBegin
SET LOCAL lock_timeout = '500ms';
-- The format that is written. `stockd migrate --finalize` raises it.
ALTER TABLE ledger.identity ADD COLUMN IF NOT EXISTS format_level int NOT NULL DEFAULT 1;
-- +goose StatementEnd
-- +goose StatementBegin
SET LOCAL lock_timeout = '500ms';
-- The newest format that the session's node can read.
ALTER TABLE ledger.sess ADD COLUMN IF NOT EXISTS format_level int NOT NULL DEFAULT 1;
-- +goose StatementEnd
-- +goose StatementBegin
SET LOCAL lock_timeout = '500ms';
ALTER TABLE ledger.holds
    -- The request that created the hold. Null if it had no key, or if ledger.idempotency has the key.
    ADD COLUMN IF NOT EXISTS request_scope uuid,
    ADD COLUMN IF NOT EXISTS request_key uuid,
    ADD COLUMN IF NOT EXISTS request_fingerprint uuid,
    -- The hold's area units, while they have no rows in ledger.seats. A type is ticket type + 256 × allocation.
    ADD COLUMN IF NOT EXISTS units bigint[],
    ADD COLUMN IF NOT EXISTS unit_types int[];
-- +goose StatementEnd

-- The key comes first, because many holds share a scope.
DROP INDEX CONCURRENTLY IF EXISTS ledger.holds_request;
CREATE UNIQUE INDEX CONCURRENTLY holds_request ON ledger.holds (request_key, request_scope)
    WHERE request_key IS NOT NULL;

-- holds_pinned was keyed by order_id, so opening an order wrote new entries to every index of the hold. Its queries
-- read the whole index and need no key.
DROP INDEX CONCURRENTLY IF EXISTS ledger.holds_paying;
CREATE INDEX CONCURRENTLY holds_paying ON ledger.holds (event) WHERE state = 1 AND attempt > 0;
DROP INDEX CONCURRENTLY IF EXISTS ledger.holds_pinned;

-- One flush often changes most seats of a page. Without room for their new versions, it has to update the indexes.
ALTER TABLE ledger.seats SET (fillfactor = 45);

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
