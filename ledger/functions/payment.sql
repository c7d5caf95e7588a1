-- Payments and their provider events.

-- Starts a payment attempt: pending_payment → paying. Returns the attempt's number, or -1 no such order, -2 another
-- state, -3 too many attempts, -4 the hold has ended, -5 the event is cancelled. Only the hold's maximum expiry is
-- checked, with one session TTL of grace. The owner checks the deadline, which may be later than the row's after a
-- takeover.
CREATE OR REPLACE FUNCTION ledger.payment_begin(p_order uuid, p_max_attempts int, p_until timestamptz,
    p_now timestamptz) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    v_state smallint;
    v_attempt int;
    v_hold uuid;
    v_event int;
BEGIN
    PERFORM ledger.reject_if_halted();
    SELECT state, attempt, hold, event INTO v_state, v_attempt, v_hold, v_event FROM ledger.orders
        WHERE id = p_order FOR NO KEY UPDATE;
    IF NOT FOUND THEN RETURN -1; END IF;
    IF v_state <> ledger.order_state('pending_payment') THEN RETURN -2; END IF;
    IF v_attempt >= p_max_attempts THEN RETURN -3; END IF;
    IF (SELECT cancelled_at FROM ledger.events WHERE id = v_event) IS NOT NULL THEN RETURN -5; END IF;
    IF NOT EXISTS (SELECT 1 FROM ledger.holds WHERE id = v_hold AND state = ledger.hold_state('held')
        AND max_expires_at + interval '3 seconds' > p_now) THEN RETURN -4; END IF;
    PERFORM ledger.order_move(p_order, ledger.order_state('pending_payment'), ledger.order_state('paying'), 'pay_start',
        v_attempt + 1, '', p_until, p_now);
    -- For a single-segment hold, the pin sets the attempt. Locking the hold after the order cannot deadlock, because no
    -- transaction waits for an order while it has locked a hold.
    UPDATE ledger.holds SET attempt = v_attempt + 1 WHERE id = v_hold AND segment = 0;
    RETURN v_attempt + 1;
END $$;

-- Batched fast path of ledger.payment_begin, with one array entry per request. Returns the number of each attempt that
-- it started, and 0 where the caller must use payment_begin: for any rejection, a multi-segment hold, or a locked
-- order, which would delay the others.
CREATE OR REPLACE FUNCTION ledger.payment_begin_together(p_orders uuid[], p_max_attempts int[], p_until timestamptz[],
    p_now timestamptz[]) RETURNS int[] LANGUAGE plpgsql AS $$
DECLARE
    v_attempts int[] := array_fill(0, ARRAY[cardinality(p_orders)]);
    v_locked uuid[];
    r record;
BEGIN
    IF ledger.halted() THEN RETURN v_attempts; END IF;
    v_locked := ARRAY(SELECT x.id FROM ledger.orders x WHERE x.id = ANY (p_orders) FOR NO KEY UPDATE SKIP LOCKED);
    -- A separate statement, so that its snapshot follows the order locks.
    FOR r IN
        WITH moved AS (
            UPDATE ledger.orders o SET ver = o.ver + 1, state = ledger.order_state('paying'), attempt = o.attempt + 1,
                   paying_until = p_until[u.i], updated_at = p_now[u.i]
              FROM unnest(p_orders) WITH ORDINALITY u(id, i)
             WHERE o.id = ANY (ARRAY[u.id]) AND u.id = ANY (v_locked) AND o.attempt < p_max_attempts[u.i]
               AND o.state = ledger.order_state('pending_payment')
               AND (SELECT e.cancelled_at IS NULL FROM ledger.events e WHERE e.id = o.event)
               AND (SELECT h.state = ledger.hold_state('held') AND h.segment > 0
                           AND h.max_expires_at + interval '3 seconds' > p_now[u.i]
                      FROM ledger.holds h WHERE h.id = o.hold)
            RETURNING u.i, o.id, o.ver, o.attempt, o.updated_at),
        history AS (
            INSERT INTO ledger.order_events(order_id, ver, prev_ver, from_state, to_state, event, attempt, at)
                SELECT m.id, m.ver, m.ver - 1, ledger.order_state('pending_payment'), ledger.order_state('paying'),
                       'pay_start', m.attempt, m.updated_at FROM moved m)
        SELECT m.i, m.attempt FROM moved m
    LOOP
        v_attempts[r.i] := r.attempt;
    END LOOP;
    RETURN v_attempts;
END $$;

-- Applies one event to a known payment. Returns a code of ledger.decide, or 5 the attempt has failed, 6 ignored, 8
-- wrong amount, 15 late payment. The order is locked before its payments.
CREATE OR REPLACE FUNCTION ledger.payment_apply(p_payment uuid, p_kind text, p_amount bigint, p_currency text,
    p_source text, p_day date, p_now timestamptz)
RETURNS smallint LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    o record;
    y record;
    v smallint;
BEGIN
    SELECT x.* INTO o FROM ledger.orders x WHERE x.id = (SELECT p.order_id FROM ledger.payments p
        WHERE p.id = p_payment) FOR NO KEY UPDATE;
    SELECT x.* INTO y FROM ledger.payments x WHERE x.id = p_payment FOR NO KEY UPDATE;
    v := ledger.late_told(p_payment, p_kind, p_now);
    IF v IS NOT NULL THEN RETURN v; END IF;
    IF p_kind = 'failed' THEN
        IF y.placed THEN RETURN 6; END IF; -- stale: the payment has succeeded since
        UPDATE ledger.payments SET state = 'failed', updated_at = p_now
            WHERE id = p_payment AND state IN ('created', 'authorized');
        IF o.state NOT IN (ledger.order_state('paying'), ledger.order_state('stuck')) OR o.attempt <> y.attempt
            THEN RETURN 6; END IF;
        IF EXISTS (SELECT 1 FROM ledger.payments x WHERE x.order_id = o.id AND x.attempt = o.attempt
            AND x.state IN ('created', 'authorized')) THEN
            RETURN 6; -- another payment of the attempt may still succeed
        END IF;
        IF o.state = ledger.order_state('paying') AND EXISTS (SELECT 1 FROM ledger.holds h WHERE h.id = o.hold
            AND h.deadline > p_now) THEN
            PERFORM ledger.order_move(o.id, o.state, ledger.order_state('pending_payment'), 'pay_fail', o.attempt,
                'declined', NULL, p_now);
        ELSE
            PERFORM ledger.order_move(o.id, o.state, ledger.order_state('expired'), 'pay_fail', o.attempt,
                'declined, and the hold is over', NULL, p_now);
        END IF;
        RETURN 5;
    ELSIF p_kind NOT IN ('authorized', 'captured') THEN
        RETURN 6;
    END IF;
    UPDATE ledger.payments SET state = 'authorized', updated_at = p_now
        WHERE id = p_payment AND state IN ('created', 'failed', 'voided');
    IF (p_amount, p_currency) IS DISTINCT FROM (y.amount, y.currency) THEN
        v := 8;
    ELSE
        v := ledger.decide(o.id, y.attempt, y.id, p_day, p_now);
    END IF;
    IF v IN (2, 3) AND ledger.order_awaits_adoption(o.id) THEN RETURN 6; END IF;
    IF v = 3 AND ledger.late_begin(o.id, y.id, p_kind = 'captured', p_now) THEN RETURN 15; END IF;
    IF v > 1 AND NOT y.placed THEN
        PERFORM ledger.give_back(y.id, p_kind = 'captured', p_amount, p_currency, p_source, 'it pays nothing', p_day,
            p_now);
    END IF;
    RETURN v;
END $$;

-- Stores payment events and applies each exactly once, in one transaction. The e_* arrays have one entry per event.
-- Returns 17 bytes per event: a code and the order ID. The code is that of payment_apply, or 7 for an unknown payment,
-- plus 32 if the event was already applied. A deferred event (payment_defer) has code 6 and no order.
CREATE OR REPLACE FUNCTION ledger.payment_take(e_provider text[], e_id text[], e_ref text[], e_kind text[],
    e_amount bigint[], e_currency text[], e_at timestamptz[],
    e_digest bytea[], e_refund uuid[], p_now timestamptz) RETURNS bytea LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO ledger.payment_events(provider, event_id, provider_ref, kind, amount, currency, provider_at,
        payload_sha256)
        SELECT e.provider, e.id, e.ref, e.kind, e.amount, nullif(e.currency, ''), e.at, e.digest
          FROM unnest(e_provider, e_id, e_ref, e_kind, e_amount, e_currency, e_at, e_digest) e(provider, id, ref, kind,
              amount, currency, at, digest)
         ORDER BY e.provider, e.id ON CONFLICT DO NOTHING;
    RETURN ledger.payment_apply_events(e_provider, e_id,
        ledger.payment_defer(e_provider, e_id, e_ref, e_digest, e_refund), e_kind, e_amount, e_currency, e_at, e_refund,
        p_now);
END $$;

-- Applies stored events in order, each once, and returns what payment_take returns. It skips events with a null e_ref.
CREATE OR REPLACE FUNCTION ledger.payment_apply_events(e_provider text[], e_id text[], e_ref text[], e_kind text[],
    e_amount bigint[], e_currency text[], e_at timestamptz[], e_refund uuid[], p_now timestamptz)
    RETURNS bytea LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    c_outcomes constant text[] := ARRAY['applied', 'ignored', 'conflict', 'conflict', 'conflict', 'applied', 'ignored',
        'orphan', 'conflict',
        'applied', 'applied', 'applied', 'applied', 'applied', 'conflict', 'applied'];
    c_details constant text[] := ARRAY['the order is paid', 'the order was paid by this payment before',
        'a seat is not pinned', 'the order does not wait for this attempt',
        'another payment has paid the order', 'the attempt has failed', 'nothing follows',
            'no payment has this reference', 'another amount or currency than the order''s',
        'a refund has failed; it is tried again', 'a dispute was opened', 'a dispute was won', 'a dispute was lost',
            'a refund was sent', 'a refund that we did not decide', 'it comes late: seats are looked for'];
    v_codes smallint[] := array_fill(0::smallint, ARRAY[cardinality(e_id)]);
    v_orders uuid[] := array_fill('00000000-0000-0000-0000-000000000000'::uuid, ARRAY[cardinality(e_id)]);
    v_paid int[];
    v_day date;
    v_source text;
    v smallint;
    r record;
BEGIN
    PERFORM 1 FROM ledger.orders WHERE id IN (SELECT p.order_id
        FROM unnest(e_provider, e_ref) e(provider, ref)
        JOIN ledger.payments p ON p.provider = e.provider AND p.provider_ref = e.ref)
      ORDER BY id FOR NO KEY UPDATE;
    v_day := ledger.open_day();
    IF v_day IS NULL THEN RAISE EXCEPTION 'no business day is open'
        USING ERRCODE = 'object_not_in_prerequisite_state'; END IF;
    v_paid := ledger.decide_together(e_provider, e_id, e_ref, e_kind, e_amount, e_currency, v_day, p_now);
    FOR r IN SELECT e.*, p.id AS payment, p.order_id
               FROM unnest(e_provider, e_id, e_ref, e_kind, e_amount, e_currency, e_at,
                   e_refund) WITH ORDINALITY e(provider, event, ref, kind, amount, currency, at, refund, i)
               LEFT JOIN ledger.payments p ON p.provider = e.provider AND p.provider_ref = e.ref ORDER BY e.i LOOP
        v_orders[r.i] := coalesce(r.order_id, v_orders[r.i]);
        CONTINUE WHEN r.i = ANY (v_paid);
        IF r.ref IS NULL THEN
            v_codes[r.i] := 6;
            CONTINUE;
        END IF;
        v_source := 'payment_event:' || r.provider || ':' || r.event;
        SELECT array_position(c_details, x.detail) - 1 INTO v FROM ledger.payment_event_results x
            WHERE x.provider = r.provider AND x.event_id = r.event;
        IF FOUND THEN
            v := coalesce(v, 6) + 32;
        ELSE
            IF r.payment IS NOT NULL AND r.kind IN ('refund_sent', 'refund_failed', 'refunded') THEN
                v := ledger.refund_told(r.payment, r.kind, r.refund, r.amount, r.currency, v_source, v_day, p_now);
            ELSIF r.payment IS NOT NULL AND r.kind IN ('dispute_opened', 'dispute_won', 'dispute_lost') THEN
                v := ledger.dispute_told(r.payment, r.kind, r.amount, r.currency, r.at, v_source, v_day, p_now);
            ELSIF r.payment IS NOT NULL THEN
                v := ledger.payment_apply(r.payment, r.kind, r.amount, r.currency, v_source, v_day, p_now);
            ELSE
                v := 7;
                -- The refund is delayed, because an event may arrive before its payment is stored.
                IF r.kind = 'captured' THEN
                    PERFORM ledger.post(v_source, 1::smallint, '1100:' || r.provider, '2900', r.currency, r.amount,
                        NULL, v_day, p_now);
                    -- An earlier "authorized" may have queued the call, which now has a posting to reverse.
                    UPDATE ledger.outbox SET payload = payload || jsonb_build_object('posted', true, 'amount', r.amount)
                     WHERE dedup = 'orphan:' || r.provider || ':' || r.ref AND done_at IS NULL;
                END IF;
                IF r.kind IN ('authorized', 'captured') THEN
                    PERFORM ledger.call_back('orphan:' || r.provider || ':' || r.ref, 'orphan',
                        jsonb_build_object('provider', r.provider, 'ref', r.ref, 'amount', r.amount,
                        'currency', r.currency, 'posted', r.kind = 'captured'), p_now + interval '30 seconds');
                END IF;
            END IF;
            INSERT INTO ledger.payment_event_results(provider, event_id, outcome, detail)
                VALUES (r.provider, r.event, c_outcomes[v + 1], c_details[v + 1]);
        END IF;
        v_codes[r.i] := v;
    END LOOP;
    RETURN (SELECT string_agg(set_byte('\x00'::bytea, 0, x.v) || uuid_send(x.id), ''::bytea ORDER BY x.i)
        FROM unnest(v_codes, v_orders) WITH ORDINALITY x(v, id, i));
END $$;

-- Stores the non-empty raw bodies of events. Returns zero bytes, so that it can be concatenated with payment_take.
CREATE OR REPLACE FUNCTION ledger.payment_bodies(e_provider text[], e_id text[], e_body bytea[], p_now timestamptz)
    RETURNS bytea LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO ledger.payment_event_bodies(provider, event_id, body, received_at)
        SELECT b.provider, b.id, b.body, p_now FROM unnest(e_provider, e_id, e_body) b(provider, id, body)
            WHERE length(b.body) > 0
         ORDER BY b.provider, b.id ON CONFLICT DO NOTHING;
    RETURN '';
END $$;

-- Resolves a payment from its ID or any provider reference, and returns the reference that it is stored under, or null
-- if it is unknown. It records p_name and p_also as aliases.
CREATE OR REPLACE FUNCTION ledger.payment_named(p_provider text, p_name text, p_also text, p_payment uuid) RETURNS text
    LANGUAGE plpgsql AS $$
DECLARE
    v_payment uuid;
    v_ref text;
BEGIN
    SELECT id, provider_ref INTO v_payment, v_ref FROM ledger.payments
        WHERE provider = p_provider AND provider_ref = p_name;
    IF NOT FOUND THEN
        SELECT id, provider_ref INTO v_payment, v_ref FROM ledger.payments
            WHERE id = p_payment AND provider = p_provider;
    END IF;
    IF NOT FOUND THEN
        SELECT y.id, y.provider_ref INTO v_payment, v_ref
            FROM ledger.payment_names n JOIN ledger.payments y ON y.id = n.payment
         WHERE n.provider = p_provider AND n.name IN (p_name, p_also) LIMIT 1;
    END IF;
    IF NOT FOUND THEN RETURN NULL; END IF;
    INSERT INTO ledger.payment_names(provider, name, payment) SELECT p_provider, n, v_payment
        FROM unnest(ARRAY[p_name, p_also]) n
     WHERE n NOT IN ('', v_ref) ON CONFLICT DO NOTHING;
    RETURN v_ref;
END $$;

-- Handles a permanent capture failure. It cancels the order, reverses its postings, and enqueues the jobs that free its
-- seats and void the authorisation, which would otherwise block the buyer's funds. Returns false if the order is not
-- paid.
CREATE OR REPLACE FUNCTION ledger.capture_fail(p_order uuid, p_payment uuid, p_reason text, p_now timestamptz)
    RETURNS boolean LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    o record;
    v_day date;
BEGIN
    PERFORM ledger.reject_if_halted();
    SELECT x.* INTO o FROM ledger.orders x WHERE x.id = p_order FOR NO KEY UPDATE;
    IF NOT FOUND OR o.state <> ledger.order_state('paid') THEN RETURN false; END IF;
    v_day := ledger.open_day();
    PERFORM ledger.order_move(p_order, ledger.order_state('paid'), ledger.order_state('cancelled'), 'capture_fail',
        o.attempt, p_reason, NULL, p_now);
    UPDATE ledger.payments SET placed = false, state = 'failed', updated_at = p_now WHERE id = p_payment AND placed;
    INSERT INTO ledger.transfers(source, leg, debit, credit, currency, amount, order_id, day, effective_at, reverses)
        SELECT 'reversal:' || t.source, t.leg, t.credit, t.debit, t.currency, t.amount, t.order_id, v_day, p_now, t.id
          FROM ledger.transfers t WHERE t.source = 'order:' || p_order || ':' || o.attempt;
    PERFORM ledger.call_back('unsell:' || p_order, 'unsell', jsonb_build_object('order', p_order), p_now);
    PERFORM ledger.call_back('void:' || y.id, 'void',
        jsonb_build_object('provider', y.provider, 'ref', y.provider_ref, 'payment', y.id), p_now)
       FROM ledger.payments y WHERE y.id = p_payment;
    RETURN true;
END $$;

-- Posts the refund of an unmatched payment.
CREATE OR REPLACE FUNCTION ledger.orphan_refunded(p_provider text, p_ref text, p_amount bigint, p_currency text,
    p_now timestamptz) RETURNS void LANGUAGE sql AS $$
    SELECT ledger.post('orphan:' || p_provider || ':' || p_ref, 1::smallint, '2900', '1100:' || p_provider, p_currency,
        p_amount, NULL, ledger.open_day(), p_now)
$$;

-- Enqueues an outbox job. A finished or abandoned job with the same key is restarted.
CREATE OR REPLACE FUNCTION ledger.call_back(p_dedup text, p_topic text, p_payload jsonb, p_due timestamptz) RETURNS void
    LANGUAGE sql AS $$
    INSERT INTO ledger.outbox AS x (dedup, topic, payload, due_at) VALUES (p_dedup, p_topic, p_payload, p_due)
        ON CONFLICT (dedup) DO UPDATE SET done_at = NULL, dead_at = NULL, attempts = 0, due_at = excluded.due_at,
            payload = excluded.payload WHERE x.done_at IS NOT NULL OR x.dead_at IS NOT NULL
$$;

-- Returns a payment that pays no order: it voids an authorisation, or posts and refunds a capture, once. The refund
-- uses the provider's amount, which may differ from the ledger's.
CREATE OR REPLACE FUNCTION ledger.give_back(p_payment uuid, p_captured boolean, p_amount bigint, p_currency text,
    p_source text, p_reason text, p_day date, p_now timestamptz)
RETURNS void LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    y record;
    v_refund uuid := gen_random_uuid();
BEGIN
    SELECT x.* INTO y FROM ledger.payments x WHERE x.id = p_payment FOR NO KEY UPDATE;
    IF NOT p_captured THEN
        PERFORM ledger.call_back('void:' || p_payment, 'void',
            jsonb_build_object('provider', y.provider, 'ref', y.provider_ref, 'payment', p_payment), p_now);
        RETURN;
    END IF;
    IF EXISTS (SELECT 1 FROM ledger.refunds r WHERE r.payment = p_payment) THEN RETURN; END IF;
    UPDATE ledger.payments SET state = 'captured', captured = least(p_amount, amount), updated_at = p_now
        WHERE id = p_payment;
    INSERT INTO ledger.refunds(id, payment, order_id, lines, amount, currency, reason, state, key, created_at,
        updated_at)
        VALUES (v_refund, p_payment, y.order_id, false, p_amount, p_currency, p_reason, 'decided', v_refund, p_now,
            p_now);
    PERFORM ledger.post(p_source, 1::smallint, '1100:' || y.provider, '2900', p_currency, p_amount, y.order_id, p_day,
        p_now);
    PERFORM ledger.post('refund:' || v_refund, 1::smallint, '2900', '2500', p_currency, p_amount, y.order_id, p_day,
        p_now);
    PERFORM ledger.call_refund(v_refund, p_now);
END $$;

-- Processes a sandbox refund, which succeeds or fails as the payment is configured, and enqueues its webhook. A failed
-- refund may be retried. Returns 0 accepted, 1 already sent, 2 rejected, 3 the amount exceeds the captured balance, 4
-- no such payment.
CREATE OR REPLACE FUNCTION ledger.sandbox_refund(p_ref text, p_id uuid, p_amount bigint, p_topic text, p_sent jsonb,
    p_failed jsonb, p_due timestamptz) RETURNS smallint LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    y record;
    v_fails boolean;
    v_tries int;
BEGIN
    SELECT x.* INTO y FROM ledger.sandbox_payments x WHERE x.ref = p_ref FOR UPDATE;
    IF NOT FOUND THEN RETURN 4; END IF;
    IF EXISTS (SELECT 1 FROM ledger.sandbox_refunds r WHERE r.id = p_id AND r.state = 'sent') THEN RETURN 1; END IF;
    IF y.state <> 'captured' OR p_amount <= 0 OR p_amount > y.amount - y.refunded THEN RETURN 3; END IF;
    IF y.refunds = 'refuse' THEN RETURN 2; END IF;
    v_fails := y.refunds = 'fail';
    INSERT INTO ledger.sandbox_refunds AS r (id, ref, amount, state)
        VALUES (p_id, p_ref, p_amount, CASE WHEN v_fails THEN 'failed' ELSE 'sent' END)
        ON CONFLICT (id) DO UPDATE SET state = excluded.state, tries = r.tries + 1 RETURNING r.tries INTO v_tries;
    IF NOT v_fails THEN
        UPDATE ledger.sandbox_payments SET refunded = refunded + p_amount,
            state = CASE WHEN refunded + p_amount = amount THEN 'refunded' ELSE state END,
            updated_at = clock_timestamp() WHERE ref = p_ref;
    END IF;
    INSERT INTO ledger.outbox(dedup, topic, payload, due_at)
        VALUES (p_topic || ':refund:' || p_id || ':' || v_tries, p_topic,
            CASE WHEN v_fails THEN p_failed ELSE p_sent END, p_due) ON CONFLICT DO NOTHING;
    RETURN 0;
END $$;
