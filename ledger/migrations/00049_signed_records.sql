-- +goose NO TRANSACTION
-- +goose Up
-- Signatures over invoices, till entries, payouts and the audit log; ledger/functions/signing.sql sets signing_day. A
-- sale continues meanwhile: each statement locks one table briefly, and may run again after a failure.
-- +goose StatementBegin
SET LOCAL lock_timeout = '500ms';
ALTER TABLE ledger.day_closings ADD COLUMN IF NOT EXISTS records text;
COMMENT ON COLUMN ledger.day_closings.records IS
    'Row counts and digests of the other tables that the checkpoint covers. Null if it covers only postings and stock.';
-- +goose StatementEnd
-- +goose StatementBegin
SET LOCAL lock_timeout = '500ms';
ALTER TABLE ledger.audit_log ADD COLUMN IF NOT EXISTS signing_day date;
COMMENT ON COLUMN ledger.audit_log.signing_day IS
    'The business day that was open when the row was written, and whose signature covers it. Null in older rows.';
-- +goose StatementEnd
-- +goose StatementBegin
SET LOCAL lock_timeout = '500ms';
ALTER TABLE ledger.invoices ADD COLUMN IF NOT EXISTS signing_day date;
COMMENT ON COLUMN ledger.invoices.signing_day IS
    'The business day that was open when the row was written, and whose signature covers it. Null in older rows.';
-- +goose StatementEnd
-- +goose StatementBegin
SET LOCAL lock_timeout = '500ms';
ALTER TABLE ledger.payouts ADD COLUMN IF NOT EXISTS signing_day date;
COMMENT ON COLUMN ledger.payouts.signing_day IS
    'The business day that was open when the row was written, and whose signature covers it. Null in older rows.';
-- +goose StatementEnd
-- +goose StatementBegin
SET LOCAL lock_timeout = '500ms';
ALTER TABLE ledger.desk_payments ADD COLUMN IF NOT EXISTS signing_day date;
COMMENT ON COLUMN ledger.desk_payments.signing_day IS
    'The business day that was open when the row was written, and whose signature covers it. Null in older rows.';
-- +goose StatementEnd

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
