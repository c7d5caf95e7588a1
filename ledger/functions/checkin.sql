-- Check-ins. Nodes of earlier versions do not know an outcome for a checked-in seat, so functions report it with an
-- existing one, and the caller reads the cause afterwards. Only an undo in between can make that read miss it.

-- Reports whether any ticket that an order has or had for a seat was scanned for an entry that was not undone. A scan
-- that was rejected as a repeat counts while any entry of the seat does, because staff may have admitted its holder.
CREATE OR REPLACE FUNCTION ledger.checked_in(p_order uuid, p_seat bigint) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN EXISTS (SELECT 1
        FROM (SELECT x.id, x.event, x.seat FROM ledger.tickets x WHERE x.order_id = p_order OFFSET 0) t,
             LATERAL (SELECT x.again AND NOT x.offline AS rejected FROM ledger.checkins x
                 WHERE x.ticket = t.id OFFSET 0) c,
             LATERAL (SELECT 1 FROM ledger.v_door_scans x WHERE x.event = t.event AND NOT x.rehearsal
                 AND x.seat = t.seat AND NOT x.exit AND (x.ticket = t.id OR c.rejected) LIMIT 1) s
        WHERE t.seat = p_seat);
END $$;

-- Locks all tickets of an order in the same sequence as a check-in. That includes void tickets, whose scans a gate may
-- upload. The caller has locked the order.
CREATE OR REPLACE FUNCTION ledger.checkins_lock(p_order uuid) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM 1 FROM ledger.tickets t WHERE t.order_id = p_order ORDER BY t.id FOR NO KEY UPDATE;
END $$;

-- Puts a ticket into the change feed of scanners again.
CREATE OR REPLACE FUNCTION ledger.ticket_changed() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    NEW.xact := pg_current_xact_id()::text::bigint;
    RETURN NEW;
END $$;

CREATE OR REPLACE TRIGGER changed BEFORE UPDATE OF voided_at, code, order_id ON ledger.tickets FOR EACH ROW
    EXECUTE FUNCTION ledger.ticket_changed();

-- Derives a scan's ID for a check-in that has no request, so that each copy of it gets the same ID. Migration 54 uses
-- the same expression.
CREATE OR REPLACE FUNCTION ledger.checkin_scan_id(p_ticket uuid, p_gate text, p_at timestamptz) RETURNS uuid
    LANGUAGE sql STABLE AS $$
    SELECT left(encode(sha256(uuid_send(p_ticket) || timestamptz_send(p_at) || textsend(p_gate)), 'hex'), 32)::uuid
$$;

-- Copies an entry into door_scans if its writer has not. Releases up to schema 31 wrote only checkins.
CREATE OR REPLACE FUNCTION ledger.checkin_copy() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO ledger.door_scans(event, id, ticket, seat, type, rehearsal, exit, offline, gate, at, api_key)
        SELECT t.event, coalesce(NEW.request, ledger.checkin_scan_id(t.id, NEW.gate, NEW.at)), t.id, t.seat, t.type,
               false, false, NEW.offline, NEW.gate, NEW.at, NEW.api_key
          FROM ledger.tickets t WHERE t.id = NEW.ticket AND NOT EXISTS (SELECT 1 FROM ledger.door_scans s
              WHERE s.event = t.event AND NOT s.rehearsal AND s.seat = t.seat AND s.at = NEW.at AND s.ticket = t.id
                AND s.gate = NEW.gate OFFSET 0)
        ON CONFLICT DO NOTHING;
    RETURN NULL;
END $$;

-- When the trigger is first created, it has missed the entries since the migration that filled door_scans.
DO $$
BEGIN
    IF EXISTS (SELECT 1 FROM pg_trigger WHERE tgrelid = 'ledger.checkins'::regclass AND tgname = 'copy') THEN
        RETURN;
    END IF;
    CREATE TRIGGER copy AFTER INSERT ON ledger.checkins FOR EACH ROW WHEN (NEW.offline OR NOT NEW.again)
        EXECUTE FUNCTION ledger.checkin_copy();
    INSERT INTO ledger.door_scans(event, id, ticket, seat, type, rehearsal, exit, offline, gate, at, api_key)
        SELECT t.event, coalesce(c.request, ledger.checkin_scan_id(t.id, c.gate, c.at)), t.id, t.seat, t.type,
               false, false, c.offline, c.gate, c.at, c.api_key
          FROM ledger.checkins c JOIN ledger.tickets t ON t.id = c.ticket
         WHERE c.recorded_at > (SELECT coalesce(max(recorded_at), 'epoch') - interval '1 minute' FROM ledger.door_scans)
           AND (c.offline OR NOT c.again) AND NOT EXISTS (SELECT 1 FROM ledger.door_scans s
               WHERE s.event = t.event AND NOT s.rehearsal AND s.seat = t.seat AND s.at = c.at AND s.ticket = t.id
                 AND s.gate = c.gate OFFSET 0)
        ON CONFLICT DO NOTHING;
END $$;
