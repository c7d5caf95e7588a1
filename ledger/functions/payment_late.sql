-- Late payments, which arrive after their order has ended.

-- Reopens an order for a late payment: expired or cancelled → paying, with the next attempt and no seats. Returns false
-- if the event has started or is cancelled, the payment was already late or refunded, another order has the hold, or
-- the order still has sold seats.
CREATE OR REPLACE FUNCTION ledger.late_begin(p_order uuid, p_payment uuid, p_captured boolean, p_now timestamptz)
    RETURNS boolean LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    o record;
BEGIN
    SELECT x.* INTO o FROM ledger.orders x WHERE x.id = p_order;
    IF o.state NOT IN (ledger.order_state('expired'), ledger.order_state('cancelled')) OR EXISTS (SELECT 1
        FROM ledger.late_payments l WHERE l.payment = p_payment)
        OR EXISTS (SELECT 1 FROM ledger.refunds r WHERE r.payment = p_payment)
        OR NOT EXISTS (SELECT 1 FROM ledger.events e WHERE e.id = o.event AND e.cancelled_at IS NULL
            AND (e.goods OR e.starts_at > p_now))
        OR EXISTS (SELECT 1 FROM ledger.orders x WHERE x.hold = o.hold
            AND x.state NOT IN (ledger.order_state('expired'), ledger.order_state('cancelled')))
        -- another late payment has reserved the next attempt
        OR EXISTS (SELECT 1 FROM ledger.payments y WHERE y.order_id = p_order AND y.attempt > o.attempt
            AND y.id <> p_payment)
        -- its capture failed, and its seats are still being freed
        OR EXISTS (SELECT 1 FROM ledger.sales s WHERE s.order_id = p_order AND s.ended_seq IS NULL) THEN
        RETURN false;
    END IF;
    PERFORM ledger.order_move(p_order, o.state, ledger.order_state('paying'), 'pay_ok', o.attempt + 1,
        'it was paid late',
        p_now + interval '2 minutes', p_now);
    UPDATE ledger.payments SET attempt = o.attempt + 1, updated_at = p_now WHERE id = p_payment;
    UPDATE ledger.outbox SET done_at = p_now WHERE dedup = 'void:' || p_payment AND done_at IS NULL;
    INSERT INTO ledger.late_payments(order_id, attempt, payment, captured, state, until)
        VALUES (p_order, o.attempt + 1, p_payment, p_captured, 'looking', p_now + interval '2 minutes');
    RETURN true;
END $$;

-- Applies an event of a late payment whose order is waiting for seats. Returns 5 if the payment failed or was voided,
-- which ends the order again, 6 for other events, and null if it is no such payment.
CREATE OR REPLACE FUNCTION ledger.late_told(p_payment uuid, p_kind text, p_now timestamptz) RETURNS smallint
    LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    l record;
BEGIN
    SELECT x.* INTO l FROM ledger.late_payments x
        WHERE x.payment = p_payment AND x.state IN ('looking', 'offered', 'accepted');
    IF NOT FOUND THEN RETURN NULL; END IF;
    IF p_kind = 'captured' THEN UPDATE ledger.late_payments SET captured = true WHERE payment = p_payment; END IF;
    IF p_kind NOT IN ('failed', 'voided') THEN RETURN 6; END IF;
    UPDATE ledger.late_payments SET state = 'returned' WHERE payment = p_payment;
    UPDATE ledger.payments SET state = p_kind, updated_at = p_now WHERE id = p_payment;
    PERFORM ledger.order_move(l.order_id, ledger.order_state('paying'), ledger.order_state('expired'), 'pay_fail',
        l.attempt,
        'the late payment was given back', NULL, p_now);
    RETURN 5;
END $$;

-- Attaches a new hold to an order that was paid late. If the seats differ, the lines move to them at the prices paid.
-- Returns 0 done, 1 already attached, 2 this attempt is not waiting for seats, 3 the hold has ended, has an order or
-- does not match the seats.
CREATE OR REPLACE FUNCTION ledger.late_adopt(p_order uuid, p_attempt int, p_hold uuid, p_seats bigint[],
    p_now timestamptz) RETURNS int LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    o record;
    h record;
    v_seats int;
    v_had bigint[];
BEGIN
    PERFORM ledger.reject_if_halted();
    -- Lock the order first: no transaction may wait for an order while it has locked a hold.
    SELECT x.* INTO o FROM ledger.orders x WHERE x.id = p_order FOR NO KEY UPDATE;
    IF NOT FOUND OR o.state <> ledger.order_state('paying') OR o.attempt <> p_attempt THEN RETURN 2; END IF;
    IF o.hold = p_hold THEN RETURN 1; END IF;
    SELECT x.* INTO h FROM ledger.holds x WHERE x.id = p_hold FOR NO KEY UPDATE;
    IF NOT FOUND OR h.state <> ledger.hold_state('held') OR h.order_id IS NOT NULL
        OR h.deadline <= clock_timestamp() THEN RETURN 3; END IF;
    SELECT count(*) INTO v_seats FROM (SELECT DISTINCT unnest(p_seats) AS seat) w,
        LATERAL (SELECT x.hold, x.state FROM ledger.v_seat_by_id x
            WHERE x.event = h.event AND x.seat = w.seat OFFSET 0) s
            WHERE s.hold = p_hold AND s.state = ledger.seat_state('held');
    SELECT array_agg(l.seat ORDER BY l.seat) INTO v_had FROM ledger.order_lines l WHERE l.order_id = p_order;
    IF v_seats <> h.quantity OR v_seats <> cardinality(p_seats) OR v_seats <> cardinality(v_had) THEN RETURN 3; END IF;
    IF p_seats <> v_had THEN -- negate first, because one line's old seat may be another's new seat
        UPDATE ledger.order_lines SET seat = -seat WHERE order_id = p_order;
        UPDATE ledger.order_lines l SET seat = x.now FROM unnest(v_had, p_seats) x(had, now)
            WHERE l.order_id = p_order AND l.seat = -x.had;
    END IF;
    UPDATE ledger.orders SET hold = p_hold, updated_at = p_now WHERE id = p_order;
    UPDATE ledger.holds SET order_id = p_order, attempt = CASE WHEN segment = 0 THEN p_attempt ELSE attempt END
        WHERE id = p_hold;
    RETURN 0;
END $$;

-- Offers the seats of a hold as replacements until p_until. Returns false if the order is no longer waiting for seats.
CREATE OR REPLACE FUNCTION ledger.late_offer(p_order uuid, p_attempt int, p_hold uuid, p_seats bigint[],
    p_until timestamptz) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    PERFORM ledger.reject_if_halted();
    PERFORM 1 FROM ledger.orders x WHERE x.id = p_order FOR NO KEY UPDATE;
    UPDATE ledger.late_payments SET state = 'offered', hold = p_hold, seats = p_seats, until = p_until
        WHERE order_id = p_order AND attempt = p_attempt AND state = 'looking';
    IF NOT FOUND THEN RETURN false; END IF;
    UPDATE ledger.orders SET paying_until = p_until WHERE id = p_order;
    RETURN true;
END $$;

-- Accepts an offer: the order gets the offered seats and ten minutes to pin them. Returns 0 accepted, 1 already
-- accepted, 2 no offer, 3 the offer has expired.
CREATE OR REPLACE FUNCTION ledger.late_accept(p_order uuid, p_now timestamptz) RETURNS int LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    o record;
    l record;
    v int;
BEGIN
    PERFORM ledger.reject_if_halted();
    SELECT x.* INTO o FROM ledger.orders x WHERE x.id = p_order FOR NO KEY UPDATE;
    SELECT x.* INTO l FROM ledger.late_payments x WHERE x.order_id = p_order AND x.attempt = o.attempt;
    IF NOT FOUND OR l.hold IS NULL THEN RETURN 2; END IF;
    IF l.state IN ('accepted', 'placed') THEN RETURN 1; END IF;
    IF l.state <> 'offered' OR l.until <= p_now THEN RETURN 3; END IF;
    v := ledger.late_adopt(p_order, l.attempt, l.hold, l.seats, p_now);
    IF v > 1 THEN RETURN 3; END IF;
    UPDATE ledger.late_payments SET state = 'accepted', until = p_now + interval '10 minutes'
        WHERE order_id = p_order AND attempt = l.attempt;
    UPDATE ledger.orders SET paying_until = p_now + interval '10 minutes' WHERE id = p_order;
    RETURN 0;
END $$;

-- Like ledger.decide, for an order that was paid late. The pins of an ended hold do not count, because they are being
-- freed.
CREATE OR REPLACE FUNCTION ledger.late_decide(p_order uuid, p_attempt int, p_payment uuid, p_now timestamptz)
    RETURNS smallint LANGUAGE plpgsql AS $$
DECLARE
    v smallint;
BEGIN
    PERFORM ledger.reject_if_halted();
    PERFORM 1 FROM ledger.orders x WHERE x.id = p_order FOR NO KEY UPDATE;
    IF NOT EXISTS (SELECT 1 FROM ledger.orders x JOIN ledger.holds h ON h.id = x.hold
        WHERE x.id = p_order AND (h.state = ledger.hold_state('held') OR x.state <> ledger.order_state('paying')))
            THEN RETURN 2; END IF;
    v := ledger.decide(p_order, p_attempt, p_payment, ledger.open_day(), p_now);
    IF v <= 1 THEN UPDATE ledger.late_payments SET state = 'placed'
        WHERE order_id = p_order AND attempt = p_attempt; END IF;
    RETURN v;
END $$;

-- Refunds a late payment because no seats are available or the buyer declined them. No revenue was posted for the
-- order, so only a capture is posted. Returns false if the order is no longer waiting for seats.
CREATE OR REPLACE FUNCTION ledger.late_refund(p_order uuid, p_attempt int, p_reason text, p_now timestamptz)
    RETURNS boolean LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    o record;
    l record;
    y record;
    v_refund uuid := gen_random_uuid();
    v_day date;
BEGIN
    PERFORM ledger.reject_if_halted();
    SELECT x.* INTO o FROM ledger.orders x WHERE x.id = p_order FOR NO KEY UPDATE;
    SELECT x.* INTO l FROM ledger.late_payments x
        WHERE x.order_id = p_order AND x.attempt = p_attempt AND x.state IN ('looking', 'offered', 'accepted');
    IF NOT FOUND OR o.state <> ledger.order_state('paying') OR o.attempt <> p_attempt THEN RETURN false; END IF;
    SELECT x.* INTO y FROM ledger.payments x WHERE x.id = l.payment FOR NO KEY UPDATE;
    v_day := ledger.open_day();
    UPDATE ledger.late_payments SET state = 'returned' WHERE order_id = p_order AND attempt = p_attempt;
    INSERT INTO ledger.refunds(id, payment, order_id, lines, amount, currency, reason, actor, state, key, created_at,
        updated_at)
        VALUES (v_refund, y.id, p_order, true, y.amount, y.currency, p_reason, 'the machine', 'decided', v_refund,
            p_now, p_now);
    PERFORM ledger.lines_end(p_order, o.event, v_refund,
        (SELECT array_agg(x.seat) FROM ledger.order_lines x WHERE x.order_id = p_order), 'refunded', p_now);
    PERFORM ledger.order_move(p_order, ledger.order_state('paying'), ledger.order_state('refunding'), 'no_seats',
        o.attempt, p_reason, NULL, p_now);
    IF l.captured THEN PERFORM ledger.late_captured(v_refund, v_day, p_now); END IF;
    PERFORM ledger.call_refund(v_refund, p_now);
    RETURN true;
END $$;

-- Like late_refund, but during a recovery's pause it only postpones the order, unless the buyer declines an offer.
CREATE OR REPLACE FUNCTION ledger.late_return(p_order uuid, p_attempt int, p_reason text, p_now timestamptz)
    RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    PERFORM ledger.reject_if_halted();
    IF NOT ledger.late_waits(p_order) OR EXISTS (SELECT 1 FROM ledger.late_payments l
        WHERE l.order_id = p_order AND l.attempt = p_attempt AND l.state = 'offered' AND l.until > p_now) THEN
        RETURN ledger.late_refund(p_order, p_attempt, p_reason, p_now);
    END IF;
    UPDATE ledger.orders SET paying_until = p_now + interval '2 minutes'
     WHERE id = p_order AND attempt = p_attempt AND state = ledger.order_state('paying');
    RETURN false;
END $$;

-- Posts the capture of a payment that paid no order, as owed to the buyer.
CREATE OR REPLACE FUNCTION ledger.late_captured(p_refund uuid, p_day date, p_now timestamptz) RETURNS void
    LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    r record;
    y record;
BEGIN
    SELECT x.* INTO r FROM ledger.refunds x WHERE x.id = p_refund;
    UPDATE ledger.payments SET state = 'captured', captured = amount, updated_at = p_now WHERE id = r.payment
        RETURNING * INTO y;
    PERFORM ledger.post('refund:' || p_refund, 1::smallint, '1100:' || y.provider, '2900', r.currency, r.amount,
        r.order_id, p_day, p_now);
    PERFORM ledger.post('refund:' || p_refund, 2::smallint, '2900', '2500', r.currency, r.amount, r.order_id, p_day,
        p_now);
END $$;
