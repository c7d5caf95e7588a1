-- State transitions of orders.

-- Changes an order's state and appends to its history. Returns false if the order is not in state p_from or has a later
-- attempt: a provider's response about an earlier attempt may arrive while the buyer is paying again.
CREATE OR REPLACE FUNCTION ledger.order_move(p_order uuid, p_from smallint, p_to smallint, p_event text, p_attempt int,
    p_reason text, p_paying_until timestamptz, p_now timestamptz)
RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    v_ver int;
    v_state smallint;
    v_attempt int;
BEGIN
    SELECT ver, state, attempt INTO v_ver, v_state, v_attempt FROM ledger.orders WHERE id = p_order FOR NO KEY UPDATE;
    IF NOT FOUND OR v_state <> p_from OR v_attempt > p_attempt THEN RETURN false; END IF;
    INSERT INTO ledger.order_events(order_id, ver, prev_ver, from_state, to_state, event, attempt, reason, at)
        VALUES (p_order, v_ver + 1, v_ver, p_from, p_to, p_event, p_attempt, p_reason, p_now);
    UPDATE ledger.orders SET ver = v_ver + 1, state = p_to, attempt = p_attempt, paying_until = p_paying_until,
        updated_at = p_now WHERE id = p_order;
    RETURN true;
END $$;

-- Expires an order and enqueues the calls that void its attempt's open payments. Both commit together, so that a crash
-- cannot leave a payment unvoided. Returns false in the same cases as order_move.
CREATE OR REPLACE FUNCTION ledger.order_expire(p_order uuid, p_from smallint, p_attempt int, p_reason text,
    p_now timestamptz) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
    PERFORM ledger.reject_if_halted();
    IF NOT ledger.order_move(p_order, p_from, ledger.order_state('expired'), 'deadline', p_attempt, p_reason, NULL,
        p_now)
        THEN RETURN false; END IF;
    PERFORM ledger.call_back('void:' || y.id, 'void',
        jsonb_build_object('provider', y.provider, 'ref', y.provider_ref, 'payment', y.id), p_now)
       FROM ledger.payments y WHERE y.order_id = p_order AND y.attempt = p_attempt AND y.state = 'created'
        AND NOT y.external;
    RETURN true;
END $$;

-- Posts the captures and issues the tickets of paid orders whose seats are all sold, in one transaction. Orders are
-- locked by ID and decided independently. The o_* arrays have one entry per order and the t_* arrays one per ticket;
-- t_o is the index of the ticket's order. Returns for each order 0 issued, 1 already issued, 2 a seat is not sold yet,
-- 3 another state. Each statement handles all orders at once.
CREATE OR REPLACE FUNCTION ledger.issue(o_order uuid[], o_payment uuid[], t_o int[], t_ticket uuid[], t_seat bigint[],
    t_code text[], p_now timestamptz)
RETURNS smallint[] LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    v_day date;
    v_out smallint[];
    v_orders uuid[];
    v_payments uuid[];
    v_count bigint;
    v_want bigint;
BEGIN
    PERFORM ledger.reject_if_halted();
    PERFORM 1 FROM ledger.orders x WHERE x.id = ANY (o_order) ORDER BY x.id FOR NO KEY UPDATE;
    v_day := ledger.open_day();
    -- A separate statement, so that its snapshot follows the order locks. OFFSET 0 forces lookups by key.
    SELECT array_agg(CASE WHEN x.state = ledger.order_state('issued') OR array_position(o_order, u.id) < u.i THEN 1
                          WHEN x.state IS DISTINCT FROM ledger.order_state('paid') OR NOT coalesce(y.placed, false)
                              THEN 3
                          WHEN EXISTS (SELECT 1 FROM ledger.order_lines l
                                         LEFT JOIN LATERAL (SELECT 1 AS sold FROM ledger.sales z
                                             WHERE z.event = x.event AND z.seat = l.seat AND z.ended_seq IS NULL
                                             AND z.order_id = u.id OFFSET 0) s ON true
                                        WHERE l.order_id = u.id AND s.sold IS NULL) THEN 2
                          ELSE 0 END ORDER BY u.i) INTO v_out
      FROM unnest(o_order, o_payment) WITH ORDINALITY u(id, payment, i)
      LEFT JOIN LATERAL (SELECT o.state, o.event FROM ledger.orders o WHERE o.id = u.id OFFSET 0) x ON true
      LEFT JOIN LATERAL (SELECT p.placed FROM ledger.payments p
          WHERE p.id = u.payment AND p.order_id = u.id OFFSET 0) y ON true;
    SELECT array_agg(u.id), array_agg(u.payment) INTO v_orders, v_payments
      FROM unnest(o_order, o_payment) WITH ORDINALITY u(id, payment, i) WHERE v_out[u.i] = 0;
    IF v_orders IS NULL THEN RETURN v_out; END IF;

    UPDATE ledger.payments SET state = 'captured', captured = amount, updated_at = p_now WHERE id = ANY (v_payments);
    WITH fact AS (
        INSERT INTO ledger.payment_events(provider, event_id, provider_ref, kind, amount, currency, provider_at,
            payload_sha256)
            SELECT y.provider, 'capture:' || y.provider_ref, y.provider_ref, 'captured', y.amount, y.currency, p_now,
                sha256('') FROM ledger.payments y WHERE y.id = ANY (v_payments)
            RETURNING provider, event_id)
    INSERT INTO ledger.payment_event_results(provider, event_id, outcome, detail)
        SELECT f.provider, f.event_id, 'applied', 'the order is issued' FROM fact f;
    INSERT INTO ledger.accounts(account, currency, name)
        SELECT DISTINCT '1100:' || y.provider, y.currency, '1100' FROM ledger.payments y WHERE y.id = ANY (v_payments)
            ORDER BY 1, 2 ON CONFLICT DO NOTHING;
    INSERT INTO ledger.transfers(source, leg, debit, credit, currency, amount, order_id, day, effective_at)
        SELECT 'payment_event:' || y.provider || ':capture:' || y.provider_ref, 1, '1100:' || y.provider, '1200',
            y.currency, y.amount, y.order_id, v_day, p_now
          FROM ledger.payments y WHERE y.id = ANY (v_payments) AND y.amount > 0
        ON CONFLICT (source, leg) DO NOTHING;
    INSERT INTO ledger.tickets(id, order_id, event, seat, sold_ver, type, code, issued_at)
        SELECT t.ticket, u.id, x.event, t.seat, s.sold_ver, l.type, t.code, p_now
          FROM unnest(t_o, t_ticket, t_seat, t_code) t(o, ticket, seat, code),
               LATERAL (SELECT o_order[t.o] AS id) u,
               LATERAL (SELECT o.event FROM ledger.orders o WHERE o.id = u.id OFFSET 0) x,
               LATERAL (SELECT z.sold_ver FROM ledger.sales z
                   WHERE z.event = x.event AND z.seat = t.seat AND z.ended_seq IS NULL
                   AND z.order_id = u.id OFFSET 0) s,
               LATERAL (SELECT z.type FROM ledger.order_lines z WHERE z.order_id = u.id AND z.seat = t.seat OFFSET 0) l
         WHERE v_out[t.o] = 0 AND NOT (SELECT e.goods FROM ledger.events e WHERE e.id = x.event);
    GET DIAGNOSTICS v_count = ROW_COUNT;
    SELECT count(*) INTO v_want FROM ledger.order_lines l WHERE l.order_id = ANY (v_orders);
    IF v_count < v_want THEN -- goods get no tickets
        SELECT count(*) INTO v_want FROM ledger.order_lines l WHERE l.order_id = ANY (ARRAY(
            SELECT u.id FROM unnest(v_orders) u(id) WHERE NOT ledger.order_has_goods(u.id)));
    END IF;
    IF v_count < v_want THEN -- an adoption has moved the other tickets to the order
        SELECT count(*) INTO v_count FROM ledger.tickets t WHERE t.order_id = ANY (v_orders) AND t.voided_at IS NULL;
    END IF;
    IF v_count <> v_want THEN
        RAISE EXCEPTION 'issued % tickets for orders with % seats', v_count, v_want
            USING ERRCODE = 'integrity_constraint_violation';
    END IF;
    INSERT INTO ledger.order_events(order_id, ver, prev_ver, from_state, to_state, event, attempt, reason, at)
        SELECT o.id, o.ver + 1, o.ver, o.state, ledger.order_state('issued'), 'issue', o.attempt, '', p_now
          FROM ledger.orders o
            WHERE o.id = ANY (v_orders);
    UPDATE ledger.orders SET ver = ver + 1, state = ledger.order_state('issued'), paying_until = NULL,
        updated_at = p_now
        WHERE id = ANY (v_orders);
    PERFORM ledger.mail_tickets(v_orders, '0');
    RETURN v_out;
END $$;
