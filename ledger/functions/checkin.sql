-- Check-ins. Nodes of earlier versions do not know an outcome for a checked-in seat, so functions report it with an
-- existing one, and the caller reads the cause afterwards. Check-ins are append-only, so that read is reliable.

-- Reports whether any ticket that an order has or had for a seat was scanned.
CREATE OR REPLACE FUNCTION ledger.checked_in(p_order uuid, p_seat bigint) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN EXISTS (SELECT 1 FROM (SELECT x.id, x.seat FROM ledger.tickets x WHERE x.order_id = p_order OFFSET 0) t
        WHERE t.seat = p_seat AND EXISTS (SELECT 1 FROM ledger.checkins c WHERE c.ticket = t.id OFFSET 0));
END $$;

-- Locks all tickets of an order in the same sequence as a check-in. That includes void tickets, whose scans a gate may
-- upload. The caller has locked the order.
CREATE OR REPLACE FUNCTION ledger.checkins_lock(p_order uuid) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM 1 FROM ledger.tickets t WHERE t.order_id = p_order ORDER BY t.id FOR NO KEY UPDATE;
END $$;
