-- +goose NO TRANSACTION
-- +goose Up
-- Entries, exits and door links; see internal/admission. Sales and check-ins continue during this migration, and each
-- statement may run again. There are no foreign keys, because adding them would lock tickets and events.

-- Existing tickets get 0, which does not rewrite the table.
ALTER TABLE ledger.tickets ADD COLUMN IF NOT EXISTS xact bigint NOT NULL DEFAULT 0;
ALTER TABLE ledger.tickets ALTER COLUMN xact SET DEFAULT pg_current_xact_id()::text::bigint;
COMMENT ON COLUMN ledger.tickets.xact IS
    'The transaction that last issued or voided the ticket, for the change feed of scanners.';
-- The condition is always true. It keeps other queries about an event from using the index.
DROP INDEX CONCURRENTLY IF EXISTS ledger.tickets_xact;
CREATE INDEX CONCURRENTLY tickets_xact ON ledger.tickets (event, xact) WHERE xact >= 0;

CREATE TABLE IF NOT EXISTS ledger.door_scans (
    event       int NOT NULL,
    id          uuid NOT NULL,
    ticket      uuid NOT NULL,
    seat        bigint NOT NULL,
    type        smallint NOT NULL,
    rehearsal   boolean NOT NULL,
    exit        boolean NOT NULL,
    offline     boolean NOT NULL,
    gate        text NOT NULL,
    at          timestamptz NOT NULL,
    api_key     uuid NOT NULL,
    recorded_at timestamptz NOT NULL DEFAULT clock_timestamp(),
    xact        bigint NOT NULL DEFAULT pg_current_xact_id()::text::bigint,
    PRIMARY KEY (id, ticket, rehearsal)
);
CREATE INDEX IF NOT EXISTS door_scans_seat ON ledger.door_scans (event, rehearsal, seat, at, id);
CREATE INDEX IF NOT EXISTS door_scans_xact ON ledger.door_scans (event, xact) WHERE xact >= 0;
CREATE OR REPLACE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON ledger.door_scans
    FOR EACH STATEMENT EXECUTE FUNCTION ledger.forbid_mutation();
COMMENT ON TABLE ledger.door_scans IS
    'Each entry and exit at a door. Append-only. v_door_scans omits those that were undone.';
COMMENT ON COLUMN ledger.door_scans.event IS 'The event''s number.';
COMMENT ON COLUMN ledger.door_scans.id IS 'The ID that the scanner chose, which makes a retry harmless.';
COMMENT ON COLUMN ledger.door_scans.ticket IS 'The scanned ticket.';
COMMENT ON COLUMN ledger.door_scans.seat IS 'The ticket''s seat or unit.';
COMMENT ON COLUMN ledger.door_scans.type IS 'The ticket''s type, which determines its days.';
COMMENT ON COLUMN ledger.door_scans.rehearsal IS 'True for a trial scan, which is no real entry or exit.';
COMMENT ON COLUMN ledger.door_scans.exit IS 'True for an exit, false for an entry.';
COMMENT ON COLUMN ledger.door_scans.offline IS 'True if the scanner decided by itself and uploaded the scan later.';
COMMENT ON COLUMN ledger.door_scans.gate IS 'The name of the gate.';
COMMENT ON COLUMN ledger.door_scans.at IS 'When the ticket was scanned. With id, it orders the scans of a seat.';
COMMENT ON COLUMN ledger.door_scans.api_key IS 'The API key that sent the scan or created its door link.';
COMMENT ON COLUMN ledger.door_scans.recorded_at IS 'When the row was written, by the clock of the database.';
COMMENT ON COLUMN ledger.door_scans.xact IS 'The transaction that wrote the row, for the change feed of scanners.';

CREATE TABLE IF NOT EXISTS ledger.door_undos (
    scan        uuid NOT NULL,
    ticket      uuid NOT NULL,
    rehearsal   boolean NOT NULL,
    recorded_at timestamptz NOT NULL DEFAULT clock_timestamp(),
    xact        bigint NOT NULL DEFAULT pg_current_xact_id()::text::bigint,
    PRIMARY KEY (scan, ticket, rehearsal)
);
CREATE INDEX IF NOT EXISTS door_undos_xact ON ledger.door_undos (xact);
CREATE OR REPLACE TRIGGER append_only BEFORE UPDATE OR DELETE OR TRUNCATE ON ledger.door_undos
    FOR EACH STATEMENT EXECUTE FUNCTION ledger.forbid_mutation();
COMMENT ON TABLE ledger.door_undos IS 'The scans that staff have undone. Append-only. The audit log names who did it.';
COMMENT ON COLUMN ledger.door_undos.scan IS 'The id of the row in door_scans.';
COMMENT ON COLUMN ledger.door_undos.ticket IS 'The ticket of that row.';
COMMENT ON COLUMN ledger.door_undos.rehearsal IS 'Whether that row belongs to a rehearsal.';
COMMENT ON COLUMN ledger.door_undos.recorded_at IS 'When the scan was undone, by the clock of the database.';
COMMENT ON COLUMN ledger.door_undos.xact IS 'The transaction that wrote the row, for the change feed of scanners.';

CREATE OR REPLACE VIEW ledger.v_door_scans AS
SELECT s.event, s.id, s.ticket, s.seat, s.type, s.rehearsal, s.exit, s.offline, s.gate, s.at, s.recorded_at
  FROM ledger.door_scans s
 WHERE NOT EXISTS (SELECT 1 FROM ledger.door_undos u
                    WHERE u.scan = s.id AND u.ticket = s.ticket AND u.rehearsal = s.rehearsal);
COMMENT ON VIEW ledger.v_door_scans IS 'The entries and exits that were not undone, including those of rehearsals.';

CREATE TABLE IF NOT EXISTS ledger.door_links (
    id         uuid PRIMARY KEY,
    event      int NOT NULL,
    name       text NOT NULL,
    rehearsal  boolean NOT NULL,
    api_key    uuid NOT NULL,
    created_at timestamptz NOT NULL,
    revoked_at timestamptz
);
CREATE INDEX IF NOT EXISTS door_links_event ON ledger.door_links (event) WHERE revoked_at IS NULL;
COMMENT ON TABLE ledger.door_links IS
    'Links with which door staff scan tickets. A link''s secret is its signed ID, and is not stored.';
COMMENT ON COLUMN ledger.door_links.id IS 'The ID of the link.';
COMMENT ON COLUMN ledger.door_links.event IS 'The event''s number.';
COMMENT ON COLUMN ledger.door_links.name IS 'The name of the gate.';
COMMENT ON COLUMN ledger.door_links.rehearsal IS 'True if the link makes trial scans.';
COMMENT ON COLUMN ledger.door_links.api_key IS 'The API key that created the link. The link ends with it.';
COMMENT ON COLUMN ledger.door_links.created_at IS 'When the link was created.';
COMMENT ON COLUMN ledger.door_links.revoked_at IS 'When the link was revoked, or null.';

GRANT SELECT ON ledger.door_scans, ledger.door_undos, ledger.v_door_scans
    TO ledger_checkout, ledger_finance, ledger_closer, ledger_audit;
GRANT INSERT ON ledger.door_scans, ledger.door_undos TO ledger_checkout;
GRANT SELECT, INSERT, UPDATE (revoked_at) ON ledger.door_links TO ledger_stockd;

-- Copies the existing entries. ledger/functions/checkin.sql copies those that older nodes write afterwards.
INSERT INTO ledger.door_scans(event, id, ticket, seat, type, rehearsal, exit, offline, gate, at, api_key, recorded_at)
SELECT t.event, coalesce(c.request,
           left(encode(sha256(uuid_send(t.id) || timestamptz_send(c.at) || textsend(c.gate)), 'hex'), 32)::uuid),
       t.id, t.seat, t.type, false, false, c.offline, c.gate, c.at, c.api_key, c.recorded_at
  FROM ledger.checkins c JOIN ledger.tickets t ON t.id = c.ticket
 WHERE (c.offline OR NOT c.again) AND NOT EXISTS (SELECT 1 FROM ledger.door_scans s
     WHERE s.event = t.event AND NOT s.rehearsal AND s.seat = t.seat AND s.at = c.at AND s.ticket = t.id
       AND s.gate = c.gate OFFSET 0)
    ON CONFLICT DO NOTHING;

-- +goose Down
-- +goose StatementBegin
DO $$
BEGIN
    RAISE EXCEPTION 'a ledger is not migrated down: restore a backup of it instead (docs/operate/backup.md)';
END $$;
-- +goose StatementEnd
