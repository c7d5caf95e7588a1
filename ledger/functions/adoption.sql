-- The order and payment steps of an adoption. The caller owns the schema, has locked the event's partitions, and moves
-- the seats with ledger.flush.

-- Ends an unpaid order, so that its hold can be freed. A late payment that waits for seats is returned, unless it is
-- the one being adopted. Returns false if the order is paid.
CREATE OR REPLACE FUNCTION ledger.adoption_end_order(p_order uuid, p_payment uuid, p_now timestamptz) RETURNS boolean
    LANGUAGE plpgsql AS $$
DECLARE
    c_reason constant text := 'a lost sale of its seats was adopted';
    o record;
BEGIN
    SELECT x.state, x.attempt INTO o FROM ledger.orders x WHERE x.id = p_order FOR NO KEY UPDATE;
    IF NOT FOUND THEN RETURN true; END IF;
    UPDATE ledger.late_payments SET state = 'placed'
     WHERE payment = p_payment AND state IN ('looking', 'offered', 'accepted');
    IF ledger.order_ended(o.state) THEN RETURN true; END IF;
    RETURN o.state IN (ledger.order_state('pending_payment'), ledger.order_state('paying'), ledger.order_state('stuck'))
        AND CASE WHEN ledger.late_refund(p_order, o.attempt, c_reason, p_now) THEN true
            ELSE ledger.order_expire(p_order, o.state, o.attempt, c_reason, p_now) END;
END $$;

-- Creates the order, or reopens it if it has ended, with the given hold and lines, and stores its payment. The order
-- is then paying. Returns the attempt, which is p_attempt unless the ledger has used that number.
CREATE OR REPLACE FUNCTION ledger.adoption_open_order(p_order uuid, p_attempt int, p_hold uuid, l_seat bigint[],
    l_type smallint[], l_face bigint[], l_fee bigint[], l_tax bigint[], p_payment uuid, p_provider text, p_ref text,
    p_amount bigint, p_currency text, p_now timestamptz) RETURNS int LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    o record;
BEGIN
    IF NOT EXISTS (SELECT 1 FROM ledger.orders x WHERE x.id = p_order) THEN
        INSERT INTO ledger.order_events(order_id, ver, from_state, to_state, event, reason, at)
            VALUES (p_order, 1, ledger.order_state('none'), ledger.order_state('pending_payment'), 'open', 'adopted',
                p_now);
        INSERT INTO ledger.orders(id, event, hold, state, ver, buyer_ref, total, currency, hold_until, created_at,
            updated_at)
            SELECT p_order, h.event, p_hold, ledger.order_state('pending_payment'), 1, '', p_amount, p_currency,
                   h.deadline, p_now, p_now FROM ledger.holds h WHERE h.id = p_hold;
    END IF;
    UPDATE ledger.orders SET hold = p_hold, total = p_amount WHERE id = p_order RETURNING state, attempt INTO o;
    p_attempt := greatest(p_attempt, o.attempt + 1);
    DELETE FROM ledger.order_lines WHERE order_id = p_order;
    INSERT INTO ledger.order_lines(order_id, seat, type, face, fee, tax, tax_rate, fee_tax_rate, fee_tax,
        list_face, list_fee, list_tax)
        SELECT p_order, l.seat, l.type, l.face, l.fee, l.tax, l.tax_rate, l.fee_tax_rate, l.fee_tax,
               l.list_face, l.list_fee, l.list_tax
          FROM ledger.decode_lines(l_seat, l_type, l_face, l_fee, l_tax) l;
    UPDATE ledger.holds SET order_id = p_order, attempt = p_attempt WHERE id = p_hold;
    PERFORM ledger.order_move(p_order, o.state, ledger.order_state('paying'),
        CASE o.state WHEN ledger.order_state('pending_payment') THEN 'pay_start' ELSE 'pay_ok' END, p_attempt,
        'adopted', p_now, p_now);
    INSERT INTO ledger.payments(id, order_id, attempt, provider, provider_ref, pay_url, key, amount, currency, state)
        VALUES (p_payment, p_order, p_attempt, p_provider, p_ref, '', p_payment, p_amount, p_currency, 'authorized')
        ON CONFLICT (id) DO UPDATE SET attempt = p_attempt, state = 'authorized', updated_at = p_now;
    RETURN p_attempt;
END $$;

-- Cancels the calls that would return an adopted payment, and reverses its posting as unmatched money.
CREATE OR REPLACE FUNCTION ledger.adoption_keep_payment(p_payment uuid, p_now timestamptz) RETURNS void
    LANGUAGE plpgsql AS $$
DECLARE
    r record;
BEGIN
    FOR r IN UPDATE ledger.outbox x SET done_at = p_now WHERE x.done_at IS NULL AND x.dedup = ANY (ARRAY(
                 SELECT 'void:' || p_payment
                 UNION SELECT 'orphan:' || p.provider || ':' || p.provider_ref FROM ledger.payments p
                        WHERE p.id = p_payment
                 UNION SELECT 'orphan:' || n.provider || ':' || n.name FROM ledger.payment_names n
                        WHERE n.payment = p_payment))
             RETURNING x.payload LOOP
        CONTINUE WHEN (r.payload ->> 'posted')::boolean IS NOT TRUE;
        PERFORM ledger.orphan_refunded(r.payload ->> 'provider', r.payload ->> 'ref', (r.payload ->> 'amount')::bigint,
            r.payload ->> 'currency', p_now);
    END LOOP;
END $$;

-- Applies the refund and dispute events that arrived before a payment was adopted, and returns how many had an effect.
-- They found no payment or, if p_first, one that was not captured. A partial refund is skipped if it is stored under
-- another reference of the payment, because ledger.v_refunds_elsewhere could not list it.
CREATE OR REPLACE FUNCTION ledger.adoption_replay_events(p_payment uuid, p_first boolean, p_now timestamptz) RETURNS int
    LANGUAGE plpgsql AS $$
DECLARE
    r record;
    v_count int := 0;
BEGIN
    FOR r IN SELECT e.*, p.provider_ref AS ref FROM ledger.payments p
               JOIN ledger.payment_events e ON e.provider = p.provider AND e.provider_ref = ANY (p.provider_ref
                   || ARRAY(SELECT n.name FROM ledger.payment_names n WHERE n.payment = p.id))
               JOIN ledger.payment_event_results x ON x.provider = e.provider AND x.event_id = e.event_id
              WHERE p.id = p_payment
                AND e.kind IN ('refunded', 'refund_sent', 'refund_failed', 'dispute_opened', 'dispute_won',
                    'dispute_lost')
                AND (e.kind NOT IN ('refund_sent', 'refund_failed') OR e.provider_ref = p.provider_ref)
                AND (x.outcome = 'orphan' OR p_first AND x.outcome = 'ignored' AND e.kind LIKE 'refund%')
              ORDER BY e.provider_at, e.recorded_at LOOP
        DELETE FROM ledger.payment_event_results x WHERE x.provider = r.provider AND x.event_id = r.event_id;
        v_count := v_count + (get_byte(ledger.payment_apply_events(ARRAY[r.provider], ARRAY[r.event_id], ARRAY[r.ref],
            ARRAY[r.kind], ARRAY[r.amount], ARRAY[coalesce(r.currency, '')], ARRAY[r.provider_at], ARRAY[NULL::uuid],
            p_now), 0) <> 6)::int;
    END LOOP;
    RETURN v_count;
END $$;

-- Whether an order is a placeholder: the free order of a ticket that was adopted without its payment.
CREATE OR REPLACE FUNCTION ledger.is_placeholder(p_order uuid) RETURNS boolean LANGUAGE sql STABLE AS $$
    SELECT EXISTS (SELECT 1 FROM ledger.payments p
        WHERE p.order_id = p_order AND p.provider = 'free' AND p.provider_ref LIKE '%-adopted-%')
$$;

-- Ends a placeholder without voiding its ticket, which moves to the real order.
CREATE OR REPLACE FUNCTION ledger.adoption_end_placeholder(p_order uuid, p_now timestamptz) RETURNS void
    LANGUAGE plpgsql AS $$
DECLARE
    c_reason constant text := 'its ticket moved to the order of the adopted payment';
    v_refund uuid := gen_random_uuid();
BEGIN
    INSERT INTO ledger.refunds(id, payment, order_id, lines, amount, currency, reason, actor, state, key)
        SELECT v_refund, p.id, p_order, true, 0, p.currency, c_reason, 'the machine', 'sent', v_refund
          FROM ledger.payments p WHERE p.order_id = p_order;
    UPDATE ledger.order_lines SET refund = v_refund WHERE order_id = p_order;
    PERFORM ledger.order_move(p_order, ledger.order_state('issued'), ledger.order_state('refunding'), 'cancel', 1,
        c_reason, NULL, p_now);
    PERFORM ledger.order_move(p_order, ledger.order_state('refunding'), ledger.order_state('refunded'), 'refund_ok', 1,
        c_reason, NULL, p_now);
END $$;
