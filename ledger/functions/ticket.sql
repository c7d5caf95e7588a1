-- Tickets: names, offers, transfers.

CREATE OR REPLACE FUNCTION ledger.ticket_rules_of(p_event int)
    RETURNS TABLE (names text, name_changes int, transfers int, ends_at timestamptz) LANGUAGE sql STABLE AS $$
    SELECT coalesce(r.names, 'none'), coalesce(r.name_changes, 3), coalesce(r.transfers, 3),
        e.starts_at - make_interval(secs => coalesce(r.changes_end_s, 0))
      FROM ledger.events e LEFT JOIN ledger.ticket_rules r ON r.event = e.id WHERE e.id = p_event
$$;

-- Locks a ticket's order and that order's tickets, and checks whether the ticket may change. Returns 0 yes, -1 no such
-- ticket, 2 void, 3 its order is disputed or has ended, 5 its seat is checked in.
CREATE OR REPLACE FUNCTION ledger.ticket_lock(p_ticket uuid) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    v_order uuid;
    v_seat bigint;
    v_state smallint;
BEGIN
    SELECT t.order_id, t.seat INTO v_order, v_seat FROM ledger.tickets t WHERE t.id = p_ticket;
    SELECT o.state INTO v_state FROM ledger.orders o WHERE o.id = v_order FOR NO KEY UPDATE;
    IF NOT FOUND THEN RETURN -1; END IF;
    PERFORM ledger.checkins_lock(v_order);
    IF EXISTS (SELECT 1 FROM ledger.tickets t WHERE t.id = p_ticket AND t.voided_at IS NOT NULL) THEN RETURN 2; END IF;
    IF ledger.checked_in(v_order, v_seat) THEN RETURN 5; END IF;
    RETURN CASE WHEN v_state IN (ledger.order_state('issued'), ledger.order_state('refunding')) THEN 0
        ELSE 3 END; -- refunding concerns other lines of the order
END $$;

-- Voids a ticket, cancels its open offer and issues a replacement.
CREATE OR REPLACE FUNCTION ledger.ticket_replace(p_ticket uuid, p_new uuid, p_code text, p_kind text, p_offer uuid,
    p_owner text, p_fingerprint uuid, p_now timestamptz)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    t ledger.tickets;
BEGIN
    PERFORM ledger.reject_if_halted();
    UPDATE ledger.tickets x SET voided_at = p_now,
        void_reason = CASE WHEN p_kind = 'transferred' THEN 'transferred' ELSE 'reissued' END WHERE x.id = p_ticket
        RETURNING x.* INTO t;
    UPDATE ledger.ticket_offers SET state = 'cancelled', ended_at = p_now WHERE ticket = p_ticket AND state = 'open';
    INSERT INTO ledger.tickets(id, order_id, event, seat, sold_ver, type, code, issued_at, transferred, owner_ref)
        VALUES (p_new, t.order_id, t.event, t.seat, t.sold_ver, t.type, p_code, p_now, t.transferred
            OR p_kind = 'transferred',
                CASE WHEN p_kind = 'transferred' THEN p_owner ELSE t.owner_ref END);
    INSERT INTO ledger.ticket_transfers(to_ticket, from_ticket, order_id, seat, kind, offer, from_ref, to_ref,
        fingerprint, at)
        VALUES (p_new, p_ticket, t.order_id, t.seat, p_kind, p_offer, t.owner_ref,
            CASE WHEN p_kind = 'transferred' THEN p_owner ELSE t.owner_ref END, p_fingerprint, p_now);
    IF p_kind <> 'transferred' AND NOT t.transferred THEN -- resend, with a delay for further names
        PERFORM ledger.mail_supersede(t.order_id);
        PERFORM ledger.mail_tickets(ARRAY[t.order_id], '1 minute');
    END IF;
END $$;

-- Sets a ticket's holder by replacing it with p_new and p_code. p_force bypasses the deadline and the limit on name
-- changes. Returns 0 done, 1 already done under this ID, 8 same holder, a code of ticket_lock, 4 the event has no named
-- tickets, 5 too late, 6 too many changes, 7 the ID belongs to a different request, 9 the document has reached its
-- limit.
CREATE OR REPLACE FUNCTION ledger.ticket_name(p_ticket uuid, p_new uuid, p_code text, p_name text, p_document bytea,
    p_salt bytea, p_document_max int, p_force boolean, p_fingerprint uuid,
    p_now timestamptz) RETURNS int LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    v_lock int := ledger.ticket_lock(p_ticket);
    t record;
    r record;
    h record;
    v_named boolean;
    v_before uuid;
BEGIN
    SELECT x.fingerprint INTO v_before FROM ledger.ticket_transfers x WHERE x.to_ticket = p_new;
    IF FOUND THEN RETURN CASE WHEN v_before = p_fingerprint THEN 1 ELSE 7 END; END IF;
    IF v_lock <> 0 THEN RETURN v_lock; END IF;
    SELECT x.* INTO t FROM ledger.tickets x WHERE x.id = p_ticket;
    SELECT x.* INTO r FROM ledger.ticket_rules_of(t.event) x;
    IF r.names = 'none' THEN RETURN 4; END IF;
    SELECT x.name, x.document, x.erased_at INTO h FROM ledger.ticket_holders x WHERE x.ticket = p_ticket;
    v_named := FOUND; -- even if the name was erased since
    IF h.name = p_name AND h.document IS NOT DISTINCT FROM p_document THEN RETURN 8; END IF;
    IF NOT p_force THEN
        IF p_now > r.ends_at THEN RETURN 5; END IF;
        IF v_named AND (SELECT count(*) FROM ledger.ticket_transfers x
            WHERE x.order_id = t.order_id AND x.seat = t.seat AND x.kind = 'renamed') >= r.name_changes
            THEN RETURN 6; END IF;
    END IF;
    IF p_document_max > 0 AND p_document IS NOT NULL THEN
        -- Serialize concurrent requests for the same document.
        PERFORM pg_advisory_xact_lock(('x' || encode(substr(p_document, 1, 8), 'hex'))::bit(64)::bigint);
        IF (SELECT count(*) FROM ledger.ticket_holders x JOIN ledger.tickets y ON y.id = x.ticket
             WHERE x.document = p_document AND y.event = t.event AND y.voided_at IS NULL
                 AND y.id <> p_ticket) >= p_document_max THEN RETURN 9; END IF;
    END IF;
    PERFORM ledger.ticket_replace(p_ticket, p_new, p_code, CASE WHEN v_named THEN 'renamed' ELSE 'named' END, NULL, '',
        p_fingerprint, p_now);
    INSERT INTO ledger.ticket_holders(ticket, name, document, salt, set_at)
        VALUES (p_new, p_name, p_document, p_salt, p_now);
    RETURN 0;
END $$;

-- Creates a transfer offer that any holder of the code can accept. Returns 0 done, 1 already done under this ID, a code
-- of ticket_lock, 5 too late, 6 too many transfers, 7 the ID belongs to another ticket, 10 another offer is open.
CREATE OR REPLACE FUNCTION ledger.ticket_offer(p_ticket uuid, p_offer uuid, p_code_hash bytea, p_expires timestamptz,
    p_now timestamptz) RETURNS int LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    v_lock int := ledger.ticket_lock(p_ticket);
    t record;
    r record;
    v_ticket uuid;
BEGIN
    SELECT x.ticket INTO v_ticket FROM ledger.ticket_offers x WHERE x.id = p_offer;
    IF FOUND THEN RETURN CASE WHEN v_ticket = p_ticket THEN 1 ELSE 7 END; END IF;
    IF v_lock <> 0 THEN RETURN v_lock; END IF;
    SELECT x.* INTO t FROM ledger.tickets x WHERE x.id = p_ticket;
    SELECT x.* INTO r FROM ledger.ticket_rules_of(t.event) x;
    IF p_now > r.ends_at THEN RETURN 5; END IF;
    IF (SELECT count(*) FROM ledger.ticket_transfers x
        WHERE x.order_id = t.order_id AND x.seat = t.seat AND x.kind = 'transferred') >= r.transfers
        THEN RETURN 6; END IF;
    PERFORM ledger.reject_if_halted();
    UPDATE ledger.ticket_offers SET state = 'cancelled', ended_at = p_now
        WHERE ticket = p_ticket AND state = 'open' AND expires_at <= p_now;
    IF EXISTS (SELECT 1 FROM ledger.ticket_offers x WHERE x.ticket = p_ticket AND x.state = 'open')
        THEN RETURN 10; END IF;
    INSERT INTO ledger.ticket_offers(id, ticket, code_hash, state, expires_at, created_at)
        VALUES (p_offer, p_ticket, p_code_hash, 'open', least(p_expires, r.ends_at), p_now);
    RETURN 0;
END $$;

-- Cancels an offer. Returns 0 done, 1 already cancelled, -1 the ticket has no such offer, 11 already accepted.
CREATE OR REPLACE FUNCTION ledger.ticket_offer_cancel(p_ticket uuid, p_offer uuid, p_now timestamptz) RETURNS int
    LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    v_state text;
BEGIN
    PERFORM ledger.ticket_lock(p_ticket);
    SELECT x.state INTO v_state FROM ledger.ticket_offers x WHERE x.id = p_offer AND x.ticket = p_ticket FOR UPDATE;
    IF NOT FOUND THEN RETURN -1; END IF;
    IF v_state = 'accepted' THEN RETURN 11; END IF;
    IF v_state = 'cancelled' THEN RETURN 1; END IF;
    UPDATE ledger.ticket_offers SET state = 'cancelled', ended_at = p_now WHERE id = p_offer;
    RETURN 0;
END $$;

-- Accepts an offer: it voids the ticket and issues a replacement to the recipient. p_request identifies the recipient
-- and the request. Returns 0 done, 1 already done by this request, -1 no such offer, a code of ticket_lock, 11 accepted
-- by another request, 12 cancelled or expired.
CREATE OR REPLACE FUNCTION ledger.ticket_accept(p_offer uuid, p_new uuid, p_code text, p_owner text, p_request uuid,
    p_now timestamptz) RETURNS int LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    v_lock int;
    f ledger.ticket_offers;
BEGIN
    v_lock := ledger.ticket_lock((SELECT x.ticket FROM ledger.ticket_offers x WHERE x.id = p_offer));
    SELECT x.* INTO f FROM ledger.ticket_offers x WHERE x.id = p_offer FOR UPDATE;
    IF NOT FOUND THEN RETURN -1; END IF;
    IF f.state = 'accepted' THEN RETURN CASE WHEN f.accepted_by = p_request THEN 1 ELSE 11 END; END IF;
    IF f.state = 'cancelled' OR f.expires_at <= p_now THEN RETURN 12; END IF;
    IF v_lock <> 0 THEN RETURN v_lock; END IF;
    UPDATE ledger.ticket_offers SET state = 'accepted', ended_at = p_now, accepted_by = p_request WHERE id = p_offer;
    PERFORM ledger.ticket_replace(f.ticket, p_new, p_code, 'transferred', p_offer, p_owner, p_request, p_now);
    RETURN 0;
END $$;

-- Returns a ticket with its predecessors and successors that have the same owner.
CREATE OR REPLACE FUNCTION ledger.ticket_chain(p_ticket uuid) RETURNS TABLE (ticket uuid) LANGUAGE sql STABLE AS $$
    WITH RECURSIVE chain(ticket) AS (
        SELECT p_ticket
        UNION
        SELECT CASE WHEN x.to_ticket = c.ticket THEN x.from_ticket ELSE x.to_ticket END
          FROM chain c JOIN ledger.ticket_transfers x ON (x.to_ticket = c.ticket OR x.from_ticket = c.ticket)
              AND x.kind <> 'transferred')
    SELECT c.ticket FROM chain c
$$;
