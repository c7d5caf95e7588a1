-- The commit point of a sale.

-- Marks an order as paid by p_payment and writes its postings, if the order awaits this attempt and all its seats are
-- pinned to it. Returns 0 paid now, 1 already paid by this payment, 2 a seat is not pinned, 3 the order does not await
-- this attempt, 4 paid by another payment.
CREATE OR REPLACE FUNCTION ledger.decide(p_order uuid, p_attempt int, p_payment uuid, p_day date, p_now timestamptz)
    RETURNS smallint LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    o record;
    v_placed uuid;
    v_lines int;
    v_pinned int;
    v_face bigint;
    v_fee bigint;
    v_tax bigint; -- of the lines without a rate
    v_rated boolean;
    v_source text := 'order:' || p_order || ':' || p_attempt;
BEGIN
    PERFORM ledger.reject_if_halted();
    SELECT x.* INTO o FROM ledger.orders x WHERE x.id = p_order FOR NO KEY UPDATE;
    SELECT p.id INTO v_placed FROM ledger.payments p WHERE p.order_id = p_order AND p.placed;
    IF FOUND THEN RETURN CASE WHEN v_placed = p_payment THEN 1 ELSE 4 END; END IF;
    IF o.state NOT IN (ledger.order_state('paying'), ledger.order_state('stuck')) OR o.attempt <> p_attempt
        THEN RETURN 3; END IF;
    -- The payment is being refunded.
    IF EXISTS (SELECT 1 FROM ledger.refunds r WHERE r.payment = p_payment) THEN RETURN 3; END IF;
    -- Paying an order of a cancelled event would only delay its mass refund.
    IF (SELECT e.cancelled_at FROM ledger.events e WHERE e.id = o.event) IS NOT NULL THEN RETURN 3; END IF;
    -- A separate statement, so that its snapshot follows the order lock. The lines covered the whole hold when the
    -- order was opened, and the hold is frozen since, so equal counts imply equal sets of seats.
    SELECT count(*), count(s.seat), sum(l.face), sum(l.fee),
           coalesce(sum(l.tax) FILTER (WHERE l.tax_rate IS NULL), 0), count(l.tax_rate) > 0
      INTO v_lines, v_pinned, v_face, v_fee, v_tax, v_rated
      FROM ledger.order_lines l
      LEFT JOIN LATERAL (SELECT x.seat FROM ledger.seats x
          WHERE x.event = o.event AND x.seat = l.seat AND x.state = ledger.seat_state('paying')
              AND x.order_id = p_order AND x.attempt = p_attempt
                            AND x.hold = o.hold OFFSET 0) s ON true
     WHERE l.order_id = p_order;
    IF v_pinned <> v_lines OR v_lines <> (SELECT h.quantity FROM ledger.holds h WHERE h.id = o.hold)
        THEN RETURN 2; END IF;
    IF ledger.order_contested(p_order, o.event, p_attempt) THEN RETURN 2; END IF;
    PERFORM ledger.order_move(p_order, o.state, ledger.order_state('paid'), 'pay_ok', p_attempt, '', NULL, p_now);
    UPDATE ledger.payments SET placed = true, updated_at = p_now WHERE id = p_payment;
    PERFORM ledger.post(v_source, 1::smallint, '1200', '2400:' || o.event, o.currency, v_face, p_order, p_day, p_now);
    PERFORM ledger.post(v_source, 2::smallint, '1200', '2410:' || o.event, o.currency, v_fee, p_order, p_day, p_now);
    PERFORM ledger.post(v_source, 3::smallint, '1200', '2300', o.currency, v_tax, p_order, p_day, p_now);
    IF v_rated THEN
        PERFORM ledger.post(v_source, t.leg, '1200', t.account, o.currency, t.amount, p_order, p_day, p_now)
           FROM ledger.tax_legs(p_order, NULL) t;
    END IF;
    RETURN 0;
END $$;

-- Batched fast path of ledger.decide. It handles each event that is a new success of a known payment, has the right
-- amount, is the only event of its order in the call, and would return "paid now". It writes the same rows as the
-- per-event path, with one statement per table. The caller has locked the orders and stored the events. Returns the
-- indexes of the events that it decided.
CREATE OR REPLACE FUNCTION ledger.decide_together(e_provider text[], e_id text[], e_ref text[], e_kind text[],
    e_amount bigint[], e_currency text[], p_day date, p_now timestamptz)
RETURNS int[] LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    v_facts int[];
    v_orders uuid[];
    v_payments uuid[];
BEGIN
    -- OFFSET 0 forces lookups by key, and keeps the cheap conditions first.
    SELECT array_agg(d.i), array_agg(d.order_id), array_agg(d.payment) INTO v_facts, v_orders, v_payments
      FROM (SELECT f.i, f.order_id, f.payment, o.event, o.hold, o.attempt,
          count(*) OVER (PARTITION BY f.order_id) AS facts, f.fits AND o.state IN (ledger.order_state('paying'),
              ledger.order_state('stuck'))
          AND o.attempt = f.attempt AS fits
              FROM (SELECT e.i::int AS i, p.id AS payment, p.order_id, p.attempt,
                           e.kind IN ('authorized', 'captured') AND p.amount = e.amount AND p.currency = e.currency
                               AND NOT p.placed AS fits
                      FROM unnest(e_provider, e_ref, e_kind, e_amount, e_currency) WITH ORDINALITY e(provider, ref,
                          kind, amount, currency, i),
                           LATERAL (SELECT x.id, x.order_id, x.attempt, x.amount, x.currency, x.placed
                               FROM ledger.payments x WHERE x.provider = e.provider
                               AND x.provider_ref = e.ref OFFSET 0) p
                    OFFSET 0) f,
                   LATERAL (SELECT x.event, x.hold, x.state, x.attempt FROM ledger.orders x
                       WHERE x.id = f.order_id OFFSET 0) o
            OFFSET 0) d,
           LATERAL (SELECT count(*) AS lines, count(s.seat) AS pinned FROM ledger.order_lines l
                      LEFT JOIN LATERAL (SELECT x.seat FROM ledger.seats x
                          WHERE x.event = d.event AND x.seat = l.seat AND x.state = ledger.seat_state('paying')
                              AND x.order_id = d.order_id
                          AND x.attempt = d.attempt
                                            AND x.hold = d.hold OFFSET 0) s ON true
                     WHERE l.order_id = d.order_id) n,
           LATERAL (SELECT h.quantity FROM ledger.holds h WHERE h.id = d.hold OFFSET 0) h
     WHERE d.fits AND d.facts = 1 AND n.pinned = n.lines AND n.lines = h.quantity
       AND NOT EXISTS (SELECT 1 FROM ledger.events x WHERE x.id = d.event AND x.cancelled_at IS NOT NULL)
       AND (NOT EXISTS (SELECT 1 FROM ledger.quarantine q WHERE q.resolution IS NULL)
           OR NOT ledger.order_contested(d.order_id, d.event, d.attempt))
       AND NOT EXISTS (SELECT 1 FROM ledger.payments x WHERE x.order_id = d.order_id AND x.placed)
       AND NOT EXISTS (SELECT 1 FROM ledger.refunds x WHERE x.payment = d.payment)
       -- a duplicate event of a late payment that is waiting for seats
       AND NOT EXISTS (SELECT 1 FROM ledger.late_payments x WHERE x.payment = d.payment)
       AND NOT EXISTS (SELECT 1 FROM ledger.payment_event_results x
           WHERE x.provider = e_provider[d.i] AND x.event_id = e_id[d.i]);
    IF v_facts IS NULL THEN RETURN '{}'; END IF;

    INSERT INTO ledger.order_events(order_id, ver, prev_ver, from_state, to_state, event, attempt, reason, at)
        SELECT o.id, o.ver + 1, o.ver, o.state, ledger.order_state('paid'), 'pay_ok', o.attempt, '', p_now
          FROM ledger.orders o
            WHERE o.id = ANY (v_orders);
    UPDATE ledger.orders SET ver = ver + 1, state = ledger.order_state('paid'), paying_until = NULL, updated_at = p_now
        WHERE id = ANY (v_orders);
    UPDATE ledger.payments SET placed = true, state = CASE WHEN state IN ('created', 'failed', 'voided')
        THEN 'authorized' ELSE state END, updated_at = p_now WHERE id = ANY (v_payments);
    WITH legs AS MATERIALIZED (
        SELECT o.id AS order_id, o.attempt, o.currency, x.leg, x.credit, x.amount
          FROM ledger.orders o,
               LATERAL (SELECT sum(l.face) AS face, sum(l.fee) AS fee,
                               sum(l.tax) FILTER (WHERE l.tax_rate IS NULL) AS tax, count(l.tax_rate) > 0 AS rated
                          FROM ledger.order_lines l WHERE l.order_id = o.id) t,
               LATERAL (VALUES (1::smallint, '2400:' || o.event, t.face), (2::smallint, '2410:' || o.event, t.fee),
                   (3::smallint, '2300', t.tax)
                   UNION ALL SELECT r.* FROM ledger.tax_legs(o.id, NULL) r WHERE t.rated) x(leg, credit, amount)
         WHERE o.id = ANY (v_orders) AND x.amount > 0),
    opened AS (
        INSERT INTO ledger.accounts(account, currency, name)
            SELECT DISTINCT a.account, g.currency, split_part(a.account, ':', 1)
                FROM legs g, LATERAL (VALUES ('1200'), (g.credit)) a(account) ORDER BY 1, 2 ON CONFLICT DO NOTHING)
    INSERT INTO ledger.transfers(source, leg, debit, credit, currency, amount, order_id, day, effective_at)
        SELECT 'order:' || g.order_id || ':' || g.attempt, g.leg, '1200', g.credit, g.currency, g.amount, g.order_id,
            p_day, p_now FROM legs g
        ON CONFLICT (source, leg) DO NOTHING;
    INSERT INTO ledger.payment_event_results(provider, event_id, outcome, detail)
        SELECT e_provider[i], e_id[i], 'applied', 'the order is paid' FROM unnest(v_facts) i;
    RETURN v_facts;
END $$;
