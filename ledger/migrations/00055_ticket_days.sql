-- +goose Up
ALTER TABLE ledger.events ADD COLUMN type_days bigint[] NOT NULL DEFAULT '{}';
COMMENT ON COLUMN ledger.events.type_days IS
    'By ticket type, a bit mask of the days on which it is valid. Bit 0 is the first day; 0 means no restriction.';
GRANT UPDATE (type_days) ON ledger.events TO ledger_stockd;

ALTER TABLE ledger.mail_notices
    ADD COLUMN former_start timestamptz,
    ADD COLUMN message      text NOT NULL DEFAULT '';
COMMENT ON COLUMN ledger.mail_notices.former_start IS 'The start of the event before a postponement, if known.';
COMMENT ON COLUMN ledger.mail_notices.message IS 'The organiser''s message to the buyers about a postponement.';

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
