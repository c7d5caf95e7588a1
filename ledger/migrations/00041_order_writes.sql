-- +goose NO TRANSACTION
-- +goose Up
-- Fewer index entries and less WAL for each purchase. A sale continues meanwhile: each statement locks one table
-- briefly or not at all, and may run again after a failure.

-- A rush fills a page with new rows before the first is updated. Free space keeps their later versions on the same
-- page, where the WAL has only the changed bytes, and indexes need no new entry unless an indexed column changes.
ALTER TABLE ledger.orders SET (fillfactor = 40);
ALTER TABLE ledger.payments SET (fillfactor = 45);
ALTER TABLE ledger.sandbox_payments SET (fillfactor = 45);

-- Almost no posting reverses another. A build that failed has left an invalid index, which enforces nothing. The
-- constraint is still there in that case.
-- +goose StatementBegin
DO $$
BEGIN
    SET LOCAL lock_timeout = '500ms';
    IF (SELECT NOT indisvalid FROM pg_index WHERE indexrelid = to_regclass('ledger.transfers_reverses')) THEN
        DROP INDEX ledger.transfers_reverses;
    END IF;
END $$;
-- +goose StatementEnd
CREATE UNIQUE INDEX CONCURRENTLY IF NOT EXISTS transfers_reverses ON ledger.transfers (reverses)
    WHERE reverses IS NOT NULL;
-- +goose StatementBegin
SET LOCAL lock_timeout = '500ms';
ALTER TABLE ledger.transfers DROP CONSTRAINT IF EXISTS transfers_reverses_key;
-- +goose StatementEnd

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
