-- Reads of orders. They return JSON for the types of package ledger. OFFSET 0 forces lookups by key.

-- Returns the data needed to capture and issue those of the orders that are paid. It is volatile, so that it sees the
-- earlier writes of its own statement. During a halt it returns no order, so that no payment is captured.
CREATE OR REPLACE FUNCTION ledger.orders_paid(p_orders uuid[]) RETURNS json LANGUAGE plpgsql VOLATILE AS $$
BEGIN
    RETURN array_to_json(ARRAY(SELECT r FROM (
        SELECT w.id, o.event, o.hold, o.state, o.attempt, h.segment, e.uid AS "EventUID", e.valid_until AS "ValidUntil",
               e.goods,
               ARRAY(SELECT y FROM (SELECT l.seat, l.type FROM ledger.order_lines l WHERE l.order_id = w.id
                   ORDER BY l.seat) y) AS lines,
               ARRAY(SELECT y FROM (SELECT p.id, p.order_id AS "OrderID", p.provider, p.provider_ref AS "ProviderRef",
                   p.amount, p.placed, p.external FROM ledger.payments p
                   WHERE p.order_id = w.id AND p.placed) y) AS payments
          FROM unnest(p_orders) w(id),
               LATERAL (SELECT x.event, x.hold, x.state, x.attempt FROM ledger.orders x WHERE x.id = w.id OFFSET 0) o,
               LATERAL (SELECT x.segment FROM ledger.holds x WHERE x.id = o.hold OFFSET 0) h,
               LATERAL (SELECT x.uid, x.goods, coalesce(x.ends_at, x.starts_at + interval '24 hours') AS valid_until
                   FROM ledger.events x WHERE x.id = o.event OFFSET 0) e
         WHERE o.state = ledger.order_state('paid') AND NOT ledger.halted()) r));
END $$;

-- Returns an order's tickets, including void ones, sorted by seat and issue time. It adds the number of name changes
-- and transfers of each seat, and the event's ticket rules, which are null unless the organiser has set them.
CREATE OR REPLACE FUNCTION ledger.order_tickets(p_order uuid, p_event int) RETURNS json LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN (SELECT to_json(d) FROM (SELECT
        ARRAY(SELECT r FROM (
            SELECT t.id, t.order_id AS "OrderID", t.event, t.seat, t.type, t.code, t.issued_at AS "IssuedAt",
                   t.voided_at AS "VoidedAt", t.void_reason AS "VoidReason", t.transferred, t.owner_ref AS owner,
                   s.label, s.category, g.section, g.name AS "SectionName", h.ticket IS NOT NULL AS named,
                   h.name AS holder, encode(h.document, 'base64') AS document, encode(h.salt, 'base64') AS salt,
                   f.id AS offer, f.expires_at AS "OfferEnds", encode(f.code_hash, 'base64') AS "OfferHash",
                   bool_or(EXISTS (SELECT 1 FROM ledger.checkins c WHERE c.ticket = t.id OFFSET 0))
                       OVER (PARTITION BY t.seat) AND ledger.checked_in(p_order, t.seat) AS "CheckedIn"
              FROM ledger.tickets t
              LEFT JOIN LATERAL (SELECT x.* FROM ledger.ticket_holders x WHERE x.ticket = t.id OFFSET 0) h ON true
              LEFT JOIN LATERAL (SELECT x.* FROM ledger.ticket_offers x
                  WHERE x.ticket = t.id AND x.state = 'open' OFFSET 0) f ON true,
                   LATERAL (SELECT x.label, x.category, x.segment FROM ledger.seats x
                       WHERE x.event = t.event AND x.seat = t.seat OFFSET 0) s,
                   LATERAL (SELECT x.section, x.name FROM ledger.segments x
                       WHERE x.event = t.event AND x.segment = s.segment OFFSET 0) g
             WHERE t.order_id = p_order ORDER BY t.seat, t.issued_at) r) AS tickets,
        (SELECT json_object_agg(c.seat, c) FROM (
            SELECT x.seat, count(*) FILTER (WHERE x.kind = 'renamed') AS renamed,
                   count(*) FILTER (WHERE x.kind = 'transferred') AS transferred
              FROM ledger.ticket_transfers x WHERE x.order_id = p_order GROUP BY x.seat) c) AS changes,
        (SELECT to_json(r) FROM (
            SELECT x.names, x.name_changes AS "NameChanges", x.transfers,
                   x.changes_end_s * 1000000000::bigint AS "ChangesEnd"
              FROM ledger.ticket_rules x WHERE x.event = p_event) r) AS rules) d);
END $$;
