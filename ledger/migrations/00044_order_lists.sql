-- +goose NO TRANSACTION
-- +goose Up
-- Lists and searches of orders. A sale continues while the indexes are built. A failed build leaves an invalid index,
-- which the next run drops.

-- A state change already writes to every index of the table, so including the state adds no entries.
DROP INDEX CONCURRENTLY IF EXISTS ledger.orders_list;
CREATE INDEX CONCURRENTLY orders_list ON ledger.orders (event, state, created_at, id);

DROP INDEX CONCURRENTLY IF EXISTS ledger.orders_reference;
CREATE INDEX CONCURRENTLY orders_reference ON ledger.orders (reference, created_at, id) WHERE reference IS NOT NULL;

-- Hashes of the metadata's values. The purchase that fills the pending list has to merge it, so the list is short.
DROP INDEX CONCURRENTLY IF EXISTS ledger.orders_metadata;
CREATE INDEX CONCURRENTLY orders_metadata ON ledger.orders
    USING gin (jsonb_path_query_array(metadata, '$.*') jsonb_path_ops) WITH (gin_pending_list_limit = 128)
    WHERE metadata IS NOT NULL;

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
