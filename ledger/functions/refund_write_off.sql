-- Refunds without restocking.

-- Decides a refund like refund_decide, and writes its seats off: no job frees them. Returns a code of refund_decide,
-- and 4 (retry) until the order is issued, because a seat that is only pinned would be freed with its hold.
CREATE OR REPLACE FUNCTION ledger.refund_write_off(p_order uuid, p_refund uuid, p_fingerprint uuid, p_seats bigint[],
    p_reason text, p_void text, p_actor text, p_now timestamptz) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    o record;
    v int;
BEGIN
    PERFORM ledger.require_format(2);
    SELECT x.event, x.state INTO o FROM ledger.orders x WHERE x.id = p_order FOR NO KEY UPDATE;
    IF o.state = ledger.order_state('paid') THEN RETURN 4; END IF;
    v := ledger.refund_decide(p_order, p_refund, p_fingerprint, p_seats, p_reason, p_void, p_actor, NULL, p_now);
    IF v = 0 THEN
        INSERT INTO ledger.write_offs(order_id, seat, event, refund)
            SELECT p_order, l.seat, o.event, p_refund FROM ledger.order_lines l
             WHERE l.order_id = p_order AND l.refund = p_refund;
    END IF;
    RETURN v;
END $$;
