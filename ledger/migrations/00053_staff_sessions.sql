-- +goose Up
-- Browser sessions of staff. api_key has no foreign key, so that this migration locks no existing table; keys are never
-- deleted.
CREATE TABLE ledger.staff_sessions (
    hash       bytea PRIMARY KEY CHECK (length(hash) = 32),
    api_key    uuid NOT NULL,
    created_at timestamptz NOT NULL DEFAULT clock_timestamp(),
    expires_at timestamptz NOT NULL
);
COMMENT ON TABLE ledger.staff_sessions IS 'Sign-ins on the admin pages. Signing out deletes the row.';
COMMENT ON COLUMN ledger.staff_sessions.hash IS 'SHA-256 over the two secrets of the session: its token and its cookie.';
COMMENT ON COLUMN ledger.staff_sessions.api_key IS 'The API key whose rights the session has while that key is valid.';
COMMENT ON COLUMN ledger.staff_sessions.created_at IS 'When the staff member signed in.';
COMMENT ON COLUMN ledger.staff_sessions.expires_at IS 'When the session expires. Use does not extend it.';

GRANT SELECT, INSERT, DELETE ON ledger.staff_sessions TO ledger_stockd;

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate.md)';
END $$;
-- +goose StatementEnd
