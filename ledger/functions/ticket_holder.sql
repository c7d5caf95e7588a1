-- Erasure of ticket holders' personal data.

-- Erases the current and former holders of an order's tickets, except for transferred tickets, which belong to their
-- recipients. Returns the number of rows erased.
CREATE OR REPLACE FUNCTION ledger.holders_erase(p_order uuid, p_now timestamptz) RETURNS bigint LANGUAGE sql AS $$
    WITH gone AS (
        UPDATE ledger.ticket_holders h SET name = NULL, document = NULL, salt = NULL, erased_at = p_now
          FROM ledger.tickets t WHERE t.id = h.ticket AND t.order_id = p_order AND NOT t.transferred
              AND h.erased_at IS NULL RETURNING 1)
    SELECT count(*) FROM gone
$$;

-- Erases the holders of the tickets in ticket_chain(p_ticket). Returns the number of rows erased.
CREATE OR REPLACE FUNCTION ledger.holder_erase(p_ticket uuid, p_now timestamptz) RETURNS bigint LANGUAGE sql AS $$
    WITH gone AS (
        UPDATE ledger.ticket_holders h SET name = NULL, document = NULL, salt = NULL, erased_at = p_now
          FROM ledger.ticket_chain(p_ticket) c WHERE h.ticket = c.ticket AND h.erased_at IS NULL RETURNING 1)
    SELECT count(*) FROM gone
$$;

-- Erases up to p_count holders of tickets for events that started before p_before.
CREATE OR REPLACE FUNCTION ledger.holders_expire(p_before timestamptz, p_count int, p_now timestamptz) RETURNS bigint
    LANGUAGE sql AS $$
    WITH old AS (
        SELECT h.ticket FROM ledger.ticket_holders h JOIN ledger.tickets t ON t.id = h.ticket
            JOIN ledger.events e ON e.id = t.event
         WHERE h.erased_at IS NULL AND e.starts_at < p_before LIMIT p_count FOR UPDATE OF h SKIP LOCKED),
    gone AS (
        UPDATE ledger.ticket_holders h SET name = NULL, document = NULL, salt = NULL, erased_at = p_now FROM old o
            WHERE h.ticket = o.ticket RETURNING 1)
    SELECT count(*) FROM gone
$$;
