-- Refunds.

-- Enqueues the provider call that sends a refund. The shop sends the refund of an external payment, which it has
-- captured even if the order was not issued.
CREATE OR REPLACE FUNCTION ledger.call_refund(p_refund uuid, p_due timestamptz) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    r ledger.refunds;
    y ledger.payments;
BEGIN
    SELECT x.* INTO r FROM ledger.refunds x WHERE x.id = p_refund;
    SELECT x.* INTO y FROM ledger.payments x WHERE x.id = r.payment;
    IF NOT y.external THEN
        PERFORM ledger.call_back('refund:' || r.id, 'refund',
            jsonb_build_object('provider', y.provider, 'ref', y.provider_ref, 'payment', y.id, 'refund', r.id,
            'key', r.key, 'amount', r.amount - r.elsewhere, 'currency', r.currency), p_due);
    ELSIF y.placed THEN
        PERFORM ledger.capture_note(y.id, 'the shop owes its refund', ledger.open_day(), p_due);
    END IF;
END $$;

-- Ends order lines on behalf of a refund or dispute (p_by): it voids their tickets and enqueues a job that frees their
-- seats.
CREATE OR REPLACE FUNCTION ledger.lines_end(p_order uuid, p_event int, p_by uuid, p_seats bigint[], p_void text,
    p_now timestamptz) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    UPDATE ledger.order_lines SET refund = p_by WHERE order_id = p_order AND seat = ANY (p_seats) AND refund IS NULL;
    UPDATE ledger.tickets SET voided_at = p_now, void_reason = p_void
        WHERE order_id = p_order AND seat = ANY (p_seats) AND voided_at IS NULL;
    PERFORM ledger.call_back('unsell:' || p_by, 'unsell', jsonb_build_object('order', p_order), p_now);
END $$;

-- Reverses the face value, fee and tax of the lines that a refund or a dispute (p_by) has ended, against p_account.
-- Once the event is recognised, the face value is taken from its organiser.
CREATE OR REPLACE FUNCTION ledger.lines_reverse(p_order uuid, p_by uuid, p_source text, p_account text, p_day date,
    p_now timestamptz) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    e record;
    l record;
BEGIN
    SELECT x.id, x.recognised_at IS NOT NULL AS recognised, x.organiser, o.currency INTO e
      FROM ledger.orders o JOIN ledger.events x ON x.id = o.event WHERE o.id = p_order FOR SHARE OF x;
    SELECT coalesce(sum(x.face), 0)::bigint AS face, coalesce(sum(x.fee), 0)::bigint AS fee,
           coalesce(sum(x.tax) FILTER (WHERE x.tax_rate IS NULL), 0)::bigint AS tax INTO l
      FROM ledger.order_lines x WHERE x.order_id = p_order AND x.refund = p_by;
    PERFORM ledger.post(p_source, 1::smallint, CASE WHEN NOT e.recognised THEN '2400:' || e.id
        ELSE coalesce('2200:' || e.organiser, '4000') END, p_account, e.currency, l.face, p_order, p_day, p_now);
    PERFORM ledger.post(p_source, 2::smallint, CASE WHEN NOT e.recognised THEN '2410:' || e.id ELSE '4100' END,
        p_account, e.currency, l.fee, p_order, p_day, p_now);
    PERFORM ledger.post(p_source, 3::smallint, '2300', p_account, e.currency, l.tax, p_order, p_day, p_now);
    PERFORM ledger.post(p_source, t.leg, t.account, p_account, e.currency, t.amount, p_order, p_day, p_now)
       FROM ledger.tax_legs(p_order, p_by) t;
END $$;

-- Counts refunds that were made directly at the provider towards a new refund, to the extent that the payment's
-- remaining balance cannot cover it. Their postings move to the new refund. Returns the amount that is left to send.
CREATE OR REPLACE FUNCTION ledger.refund_count_elsewhere(p_refund uuid, p_now timestamptz) RETURNS bigint
    LANGUAGE plpgsql AS $$
DECLARE
    r ledger.refunds;
    e record;
    v_missing bigint;
    v_sum bigint := 0;
BEGIN
    SELECT x.* INTO r FROM ledger.refunds x WHERE x.id = p_refund;
    SELECT y.refunded + (SELECT sum(x.amount) FROM ledger.refunds x WHERE x.payment = y.id AND x.state <> 'sent')
           + (SELECT coalesce(sum(x.amount), 0) FROM ledger.v_refunds_elsewhere x
               WHERE x.order_id = y.order_id AND x.payment = y.id) - y.captured
      INTO v_missing FROM ledger.payments y WHERE y.id = r.payment AND y.captured > 0;
    IF v_missing > 0 THEN
        FOR e IN SELECT x.* FROM ledger.v_refunds_elsewhere x WHERE x.order_id = r.order_id AND x.payment = r.payment
            ORDER BY x.assigned IS NOT NULL, x.effective_at, x.event_id LOOP
            EXIT WHEN v_sum >= v_missing;
            CONTINUE WHEN v_sum + e.amount > r.amount;
            PERFORM ledger.refund_elsewhere_end(r.payment, e.event_id, p_now);
            v_sum := v_sum + e.amount;
        END LOOP;
        UPDATE ledger.refunds SET elsewhere = v_sum WHERE id = p_refund;
    END IF;
    RETURN r.amount - v_sum;
END $$;

-- Decides a refund of some seats of an order, or of all remaining ones if p_seats is empty. It moves the order to
-- refunding, ends the lines, voids the tickets with reason p_void, posts the amount as owed to the buyer, and enqueues
-- the jobs for money and seats. Returns 0 decided, 1 already decided under this ID, -1 no such order, 2 another order
-- state, 3 a seat is not the order's, 4 partial refund before the tickets are issued (retry), 5 nothing left to refund,
-- 6 the ID belongs to a different request.
CREATE OR REPLACE FUNCTION ledger.refund_decide(p_order uuid, p_refund uuid, p_fingerprint uuid, p_seats bigint[],
    p_reason text, p_void text, p_actor text, p_mass uuid, p_now timestamptz)
RETURNS int LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    o record;
    r record;
    l record;
    v_payment uuid;
    v_live bigint;
    v_day date;
BEGIN
    SELECT x.* INTO o FROM ledger.orders x WHERE x.id = p_order FOR NO KEY UPDATE;
    IF NOT FOUND THEN RETURN -1; END IF;
    SELECT x.* INTO r FROM ledger.refunds x WHERE x.id = p_refund;
    IF FOUND THEN RETURN CASE WHEN r.order_id = p_order AND r.fingerprint IS NOT DISTINCT
        FROM p_fingerprint THEN 1 ELSE 6 END; END IF;
    PERFORM ledger.reject_if_halted();
    SELECT y.id INTO v_payment FROM ledger.payments y WHERE y.order_id = p_order AND y.placed FOR NO KEY UPDATE;
    IF NOT FOUND OR o.state NOT IN (ledger.order_state('paid'), ledger.order_state('issued'),
        ledger.order_state('refunding')) THEN RETURN 2; END IF;
    SELECT count(*) INTO v_live FROM ledger.order_lines x WHERE x.order_id = p_order AND x.refund IS NULL;
    IF v_live = 0 THEN RETURN 5; END IF;
    SELECT array_agg(x.seat) AS seats, count(*) AS n, sum(x.face)::bigint AS face, sum(x.fee)::bigint AS fee,
        sum(x.tax)::bigint AS tax INTO l
      FROM ledger.order_lines x WHERE x.order_id = p_order AND x.refund IS NULL
          AND (cardinality(p_seats) = 0 OR x.seat = ANY (p_seats));
    IF cardinality(p_seats) > 0 AND l.n <> cardinality(p_seats) THEN RETURN 3; END IF;
    IF o.state = ledger.order_state('paid') AND l.n <> v_live THEN RETURN 4; END IF;
    v_day := ledger.open_day();
    INSERT INTO ledger.refunds(id, payment, order_id, lines, amount, currency, reason, actor, fingerprint, state, key,
        mass, created_at, updated_at)
        VALUES (p_refund, v_payment, p_order, true, l.face + l.fee + l.tax, o.currency, p_reason, p_actor,
            p_fingerprint, 'decided', p_refund, p_mass, p_now, p_now);
    PERFORM ledger.lines_end(p_order, o.event, p_refund, l.seats, p_void, p_now);
    -- The history is append-only, so it gets no text that a buyer may have written (see refund_reason.sql).
    PERFORM ledger.order_move(p_order, o.state, ledger.order_state('refunding'), 'cancel', o.attempt,
        CASE WHEN p_fingerprint IS NOT NULL AND p_mass IS NULL THEN 'refund requested' ELSE p_reason END, NULL, p_now);
    PERFORM ledger.lines_reverse(p_order, p_refund, 'refund:' || p_refund, '2500', v_day, p_now);
    IF ledger.refund_count_elsewhere(p_refund, p_now) = 0 THEN
        PERFORM ledger.refund_sent(p_refund, p_now);
    ELSE
        PERFORM ledger.call_refund(p_refund, p_now);
    END IF;
    RETURN 0;
END $$;

-- Decides a buyer's own refund request. Transferred tickets stay valid: a refund without seats skips them, and one that
-- names such a seat is rejected. p_tickets lists the tickets that were transferred back to the buyer. Returns a code of
-- refund_decide, or 7 if a requested seat or every remaining seat was transferred, or a seat to be refunded is checked
-- in.
CREATE OR REPLACE FUNCTION ledger.refund_own(p_order uuid, p_refund uuid, p_fingerprint uuid, p_seats bigint[],
    p_tickets uuid[], p_reason text, p_void text, p_actor text, p_now timestamptz)
RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    v_given bigint[];
    v_seats bigint[] := p_seats;
BEGIN
    PERFORM 1 FROM ledger.orders x WHERE x.id = p_order FOR NO KEY UPDATE; -- transfers take this lock too
    PERFORM ledger.checkins_lock(p_order);
    SELECT coalesce(array_agg(t.seat), '{}') INTO v_given FROM ledger.tickets t
        WHERE t.order_id = p_order AND t.voided_at IS NULL AND t.transferred AND t.id <> ALL (p_tickets);
    IF NOT EXISTS (SELECT 1 FROM ledger.refunds x WHERE x.id = p_refund) THEN
        IF cardinality(p_seats) = 0 AND cardinality(v_given) > 0 THEN
            SELECT coalesce(array_agg(l.seat), '{}') INTO v_seats FROM ledger.order_lines l
                WHERE l.order_id = p_order AND l.refund IS NULL AND l.seat <> ALL (v_given);
            IF cardinality(v_seats) = 0 THEN RETURN 7; END IF;
        END IF;
        IF v_seats && v_given OR EXISTS (SELECT 1 FROM ledger.order_lines l WHERE l.order_id = p_order
            AND l.refund IS NULL AND (cardinality(v_seats) = 0 OR l.seat = ANY (v_seats))
            AND ledger.checked_in(l.order_id, l.seat)) THEN RETURN 7; END IF;
    END IF;
    RETURN ledger.refund_decide(p_order, p_refund, p_fingerprint, v_seats, p_reason, p_void, p_actor, NULL, p_now);
END $$;

-- Records and posts the capture of an order's payment, once. The caller knows of it from the provider's response or
-- from a later event that implies it.
CREATE OR REPLACE FUNCTION ledger.capture_note(p_payment uuid, p_detail text, p_day date, p_now timestamptz)
    RETURNS void LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    y record;
    v_fact text;
BEGIN
    SELECT x.* INTO y FROM ledger.payments x WHERE x.id = p_payment FOR NO KEY UPDATE;
    IF y.captured > 0 OR y.amount = 0 AND y.state IN ('captured', 'refunded') THEN RETURN; END IF;
    UPDATE ledger.payments SET state = 'captured', captured = amount, updated_at = p_now WHERE id = p_payment;
    v_fact := 'capture:' || y.provider_ref;
    INSERT INTO ledger.payment_events(provider, event_id, provider_ref, kind, amount, currency, provider_at,
        payload_sha256)
        VALUES (y.provider, v_fact, y.provider_ref, 'captured', y.amount, y.currency, p_now, sha256(''));
    INSERT INTO ledger.payment_event_results(provider, event_id, outcome, detail)
        VALUES (y.provider, v_fact, 'applied', p_detail);
    PERFORM ledger.post('payment_event:' || y.provider || ':' || v_fact, 1::smallint, '1100:' || y.provider, '1200',
        y.currency, y.amount, y.order_id, p_day, p_now);
END $$;

-- Ends the refunding state once all of an order's refunds are sent. The order becomes refunded if no line is left, and
-- otherwise issued again.
CREATE OR REPLACE FUNCTION ledger.refund_ok(p_order uuid, p_now timestamptz) RETURNS void LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    o record;
    v_left boolean;
BEGIN
    SELECT x.* INTO o FROM ledger.orders x WHERE x.id = p_order;
    IF o.state <> ledger.order_state('refunding') OR EXISTS (SELECT 1 FROM ledger.refunds r
        WHERE r.order_id = p_order AND r.lines AND r.state <> 'sent') THEN RETURN; END IF;
    v_left := EXISTS (SELECT 1 FROM ledger.order_lines l WHERE l.order_id = p_order AND l.refund IS NULL);
    PERFORM ledger.order_move(p_order, ledger.order_state('refunding'), 
        CASE WHEN v_left THEN ledger.order_state('issued') ELSE ledger.order_state('refunded') END,
        'refund_ok',
        o.attempt, '', NULL, p_now);
END $$;

-- Records and posts that the provider has sent a refund. Returns false if that was already recorded.
CREATE OR REPLACE FUNCTION ledger.refund_sent(p_refund uuid, p_now timestamptz) RETURNS boolean LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    r record;
    y record;
    v_day date;
BEGIN
    PERFORM 1 FROM ledger.orders x WHERE x.id = (SELECT f.order_id FROM ledger.refunds f
        WHERE f.id = p_refund) FOR NO KEY UPDATE;
    SELECT x.* INTO r FROM ledger.refunds x WHERE x.id = p_refund FOR NO KEY UPDATE;
    IF NOT FOUND OR r.state = 'sent' THEN RETURN false; END IF;
    SELECT x.* INTO y FROM ledger.payments x WHERE x.id = r.payment FOR NO KEY UPDATE;
    v_day := ledger.open_day();
    IF y.placed THEN
        PERFORM ledger.capture_note(y.id, 'its refund was sent', v_day, p_now);
    ELSIF y.captured = 0 THEN
        PERFORM ledger.late_captured(p_refund, v_day, p_now);
    END IF;
    UPDATE ledger.refunds SET state = 'sent', updated_at = p_now WHERE id = p_refund;
    UPDATE ledger.payments SET refunded = least(captured, refunded + r.amount),
        state = CASE WHEN refunded + r.amount >= captured THEN 'refunded' ELSE 'captured' END, updated_at = p_now
        WHERE id = y.id;
    PERFORM ledger.post('refund:' || p_refund, (4 + 2 * r.failures)::smallint, '2500', '1100:' || y.provider,
        r.currency, r.amount, r.order_id, v_day, p_now);
    UPDATE ledger.outbox SET done_at = p_now, dead_at = NULL
        WHERE dedup = 'refund:' || p_refund AND dead_at IS NOT NULL;
    PERFORM ledger.refund_ok(r.order_id, p_now);
    RETURN true;
END $$;

-- Completes a refund whose payment was only authorised and has been voided, so that no money is sent. Returns false if
-- the refund is already complete or the payment was captured.
CREATE OR REPLACE FUNCTION ledger.refund_voided(p_refund uuid, p_now timestamptz) RETURNS boolean LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    r record;
    y record;
BEGIN
    PERFORM 1 FROM ledger.orders x WHERE x.id = (SELECT f.order_id FROM ledger.refunds f
        WHERE f.id = p_refund) FOR NO KEY UPDATE;
    SELECT x.* INTO r FROM ledger.refunds x WHERE x.id = p_refund FOR NO KEY UPDATE;
    IF NOT FOUND OR r.state = 'sent' THEN RETURN false; END IF;
    SELECT x.* INTO y FROM ledger.payments x WHERE x.id = r.payment FOR NO KEY UPDATE;
    IF y.captured > 0 THEN RETURN false; END IF;
    UPDATE ledger.refunds SET state = 'sent', updated_at = p_now WHERE id = p_refund;
    UPDATE ledger.payments SET state = 'voided', updated_at = p_now WHERE id = y.id;
    -- Cancel the order's receivable (1200). A payment that never paid an order has no postings.
    IF y.placed THEN
        PERFORM ledger.post('refund:' || p_refund, 4::smallint, '2500', '1200', r.currency, r.amount, r.order_id,
            ledger.open_day(), p_now);
    END IF;
    PERFORM ledger.refund_ok(r.order_id, p_now);
    RETURN true;
END $$;

-- Records that a refund has failed, possibly after it was reported as sent. The money is owed again, and the call is
-- retried with a new idempotency key and exponential backoff. Returns false if the failure changes nothing.
CREATE OR REPLACE FUNCTION ledger.refund_failed(p_refund uuid, p_now timestamptz) RETURNS boolean LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    r record;
    y record;
    t record;
BEGIN
    PERFORM 1 FROM ledger.orders x WHERE x.id = (SELECT f.order_id FROM ledger.refunds f
        WHERE f.id = p_refund) FOR NO KEY UPDATE;
    SELECT x.* INTO r FROM ledger.refunds x WHERE x.id = p_refund FOR NO KEY UPDATE;
    IF NOT FOUND OR r.state = 'failed' OR r.paid_directly + r.charged_back > 0 THEN RETURN false; END IF;
    SELECT x.* INTO y FROM ledger.payments x WHERE x.id = r.payment FOR NO KEY UPDATE;
    IF r.state = 'sent' THEN
        SELECT x.* INTO t FROM ledger.transfers x WHERE x.source = 'refund:' || p_refund AND x.leg = 4 + 2 * r.failures
            AND x.debit = '2500';
        IF NOT FOUND OR t.credit = '1200' THEN RETURN false; END IF; -- nothing was sent
        INSERT INTO ledger.transfers(source, leg, debit, credit, currency, amount, order_id, day, effective_at,
            reverses)
            VALUES (t.source, t.leg + 1, t.credit, t.debit, t.currency, t.amount, t.order_id, ledger.open_day(), p_now,
                t.id);
        UPDATE ledger.payments SET refunded = greatest(0, refunded - r.amount), state = 'captured', updated_at = p_now
            WHERE id = y.id;
    END IF;
    UPDATE ledger.refunds SET state = 'failed', failures = failures + 1, key = gen_random_uuid(), updated_at = p_now
        WHERE id = p_refund;
    PERFORM ledger.call_refund(p_refund, p_now + least(interval '1 hour',
        interval '30 seconds' * (2 ^ least(r.failures, 10))));
    -- A pending job keeps its due time, but needs the new key.
    UPDATE ledger.outbox x SET payload = jsonb_set(x.payload, '{key}', to_jsonb(f.key)) FROM ledger.refunds f
        WHERE f.id = p_refund AND x.dedup = 'refund:' || p_refund;
    PERFORM ledger.refunds_settle_charged_back(r.order_id, p_now);
    RETURN true;
END $$;

-- Reverses the postings of refunds that were made directly at the provider, because they failed or became part of one
-- of the ledger's refunds. p_event selects one of them; null selects all of the payment's.
CREATE OR REPLACE FUNCTION ledger.refund_elsewhere_end(p_payment uuid, p_event text, p_now timestamptz) RETURNS void
    LANGUAGE sql AS $$
    INSERT INTO ledger.transfers(source, leg, debit, credit, currency, amount, order_id, day, effective_at, reverses)
        SELECT t.source, t.leg + 1, t.credit, t.debit, t.currency, t.amount, t.order_id, ledger.open_day(), p_now, t.id
          FROM ledger.payments y JOIN ledger.transfers t ON t.order_id = y.order_id
          JOIN ledger.payment_events e ON e.provider = y.provider
              AND e.event_id = substr(t.source, length('payment_event:' || y.provider || ':') + 1)
         WHERE y.id = p_payment AND t.source LIKE 'payment_event:%' AND e.provider_ref = y.provider_ref
             AND e.kind = 'refund_sent' AND (p_event IS NULL OR e.event_id = p_event)
           AND t.reverses IS NULL AND NOT EXISTS (SELECT 1 FROM ledger.transfers r WHERE r.reverses = t.id)
         ORDER BY t.id
$$;

-- Applies a provider's refund event. p_kind is refund_sent or refund_failed for p_refund (an ID or idempotency key), or
-- refunded if the whole payment was refunded by any means. A refund made directly at the provider stays in suspense
-- until refund_assign assigns it; its event IDs are NAME:refund_sent and NAME:refund_failed. Returns 6 ignored, 8 wrong
-- amount, 9 failed, 13 sent, 14 a refund that the ledger did not decide.
CREATE OR REPLACE FUNCTION ledger.refund_told(p_payment uuid, p_kind text, p_refund uuid, p_amount bigint,
    p_currency text, p_source text, p_day date, p_now timestamptz)
RETURNS smallint LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    o record;
    y record;
    r record;
    v_id uuid := gen_random_uuid();
    v_event text;
    v_twice boolean;
    v_excess bigint;
    v smallint := 6;
BEGIN
    SELECT x.* INTO o FROM ledger.orders x WHERE x.id = (SELECT p.order_id FROM ledger.payments p
        WHERE p.id = p_payment) FOR NO KEY UPDATE;
    SELECT x.* INTO y FROM ledger.payments x WHERE x.id = p_payment FOR NO KEY UPDATE;
    IF p_kind <> 'refunded' THEN
        v_event := regexp_replace(substr(p_source, length('payment_event:' || y.provider || ':') + 1),
            ':refund_failed$', ':refund_sent');
        SELECT x.* INTO r FROM ledger.refunds x WHERE x.payment = p_payment
           AND (p_refund IN (x.id, x.key) OR x.id = (SELECT a.refund FROM ledger.refund_assignments a
               WHERE a.provider = y.provider AND a.event_id = v_event));
        -- If the provider sends a refund that was settled without it, the money stays in suspense like that of an
        -- unknown refund. An earlier key is that of an attempt which has failed since.
        v_twice := FOUND AND r.paid_directly + r.charged_back > 0 AND r.key = p_refund;
        IF NOT FOUND OR v_twice THEN
            IF p_kind = 'refund_failed' THEN
                PERFORM ledger.refund_elsewhere_end(p_payment, v_event, p_now);
                RETURN 6;
            END IF;
            -- Providers report the void of an uncaptured payment as a refund. An amount beyond the captured balance was
            -- already reported as part of a full refund.
            IF y.captured = 0
                OR NOT v_twice AND EXISTS (SELECT 1 FROM ledger.refunds x WHERE x.payment = y.id AND x.failures > 1)
                OR ledger.refunded_by_provider(y.id) + p_amount + (SELECT coalesce(sum(e.amount), 0)
                    FROM ledger.v_refunds_elsewhere e WHERE e.order_id = o.id AND e.payment = y.id) > y.captured THEN
                RETURN 6;
            END IF;
            PERFORM ledger.post(p_source, 1::smallint, '2900', '1100:' || y.provider, p_currency, p_amount, o.id, p_day,
                p_now);
            RETURN 14;
        END IF;
        IF (p_amount, p_currency) IS DISTINCT FROM (r.amount - r.elsewhere, r.currency) THEN RETURN 8; END IF;
        IF p_kind = 'refund_failed' THEN RETURN CASE WHEN ledger.refund_failed(r.id, p_now) THEN 9 ELSE 6 END; END IF;
        RETURN CASE WHEN ledger.refund_sent(r.id, p_now) THEN 13 ELSE 6 END;
    END IF;
    IF p_currency IS DISTINCT FROM y.currency OR p_amount NOT IN (y.amount, y.captured) THEN RETURN 8; END IF;
    FOR r IN SELECT x.id FROM ledger.refunds x WHERE x.payment = p_payment AND x.state <> 'sent' ORDER BY x.id LOOP
        PERFORM ledger.refund_sent(r.id, p_now);
        v := 13;
    END LOOP;
    IF y.placed AND ledger.refund_decide(o.id, v_id, NULL, '{}', 'the provider has sent all of it back', 'refunded',
        'the provider', NULL, p_now) = 0 THEN
        PERFORM ledger.refund_sent(v_id, p_now);
        v := 13;
    END IF;
    IF (SELECT x.refunded = x.captured FROM ledger.payments x WHERE x.id = p_payment) THEN
        PERFORM ledger.refund_elsewhere_end(p_payment, NULL, p_now);
        SELECT y.captured - ledger.refunded_by_provider(y.id) - coalesce(sum(e.amount), 0) INTO v_excess
          FROM ledger.v_refunds_elsewhere e WHERE e.order_id = o.id AND e.payment = y.id;
        IF v_excess > 0 THEN -- this part was also paid by other means
            PERFORM ledger.post(p_source, 1::smallint, '2900', '1100:' || y.provider, y.currency, v_excess, o.id, p_day,
                p_now);
            v := 14;
        END IF;
    END IF;
    UPDATE ledger.outbox x SET done_at = p_now FROM ledger.refunds f
        WHERE f.payment = p_payment AND f.state = 'sent' AND x.dedup = 'refund:' || f.id AND x.done_at IS NULL;
    RETURN v;
END $$;

-- Assigns a refund that was made directly at the provider. With p_seats, it must equal their price, and their tickets
-- are voided. Without, it is posted as goodwill at the operator's expense (5300). Returns 0 done, -1 no such refund, 7
-- already assigned or failed, 8 the seats have another price, or a code of refund_decide.
CREATE OR REPLACE FUNCTION ledger.refund_assign(p_provider text, p_event text, p_refund uuid, p_seats bigint[],
    p_reason text, p_actor text, p_now timestamptz) RETURNS int
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
DECLARE
    v_order uuid;
    t record;
    v int;
    v_price bigint;
BEGIN
    PERFORM ledger.reject_if_halted();
    SELECT x.order_id INTO v_order FROM ledger.transfers x
        WHERE x.source = 'payment_event:' || p_provider || ':' || p_event AND x.leg = 1 AND x.debit = '2900';
    IF NOT FOUND THEN RETURN -1; END IF;
    PERFORM 1 FROM ledger.orders x WHERE x.id = v_order FOR NO KEY UPDATE;
    SELECT x.* INTO t FROM ledger.v_refunds_elsewhere x
        WHERE x.order_id = v_order AND x.event_id = p_event AND x.assigned IS NULL;
    IF NOT FOUND THEN RETURN 7; END IF;
    IF cardinality(p_seats) = 0 THEN
        PERFORM ledger.post('payment_event:' || p_provider || ':' || p_event, 3::smallint, '5300', '2900', t.currency,
            t.amount, v_order, ledger.open_day(), p_now);
    ELSE
        SELECT sum(l.face + l.fee + l.tax) INTO v_price FROM ledger.order_lines l
            WHERE l.order_id = v_order AND l.refund IS NULL AND l.seat = ANY (p_seats);
        IF v_price <> t.amount THEN RETURN 8; END IF;
        v := ledger.refund_decide(v_order, p_refund, NULL, p_seats, p_reason, 'refunded', p_actor, NULL, p_now);
        IF v <> 0 THEN RETURN v; END IF;
        PERFORM ledger.refund_elsewhere_end(t.payment, p_event, p_now);
        PERFORM ledger.refund_sent(p_refund, p_now);
        UPDATE ledger.outbox SET done_at = p_now WHERE dedup = 'refund:' || p_refund AND done_at IS NULL;
    END IF;
    INSERT INTO ledger.refund_assignments(provider, event_id, refund, reason, actor, at)
        VALUES (p_provider, p_event, CASE WHEN cardinality(p_seats) > 0 THEN p_refund END, p_reason, p_actor, p_now);
    RETURN 0;
END $$;
REVOKE EXECUTE ON FUNCTION ledger.refund_assign FROM PUBLIC;
GRANT EXECUTE ON FUNCTION ledger.refund_assign TO ledger_finance;

-- Records the amount by which a payment's settled refunds exceed the ledger's, as an event with the ID p_event. These
-- are refunds made directly at the provider whose webhook never arrived. refund_assign can then assign them.
CREATE OR REPLACE FUNCTION ledger.refund_settled(p_provider text, p_ref text, p_event text, p_now timestamptz)
    RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = ledger, pg_temp AS $$
DECLARE
    y ledger.payments;
    v bigint;
BEGIN
    PERFORM 1 FROM ledger.orders x WHERE x.id = (SELECT p.order_id FROM ledger.payments p
        WHERE p.provider = p_provider AND p.provider_ref = p_ref) FOR NO KEY UPDATE;
    SELECT x.* INTO y FROM ledger.payments x WHERE x.provider = p_provider AND x.provider_ref = p_ref FOR NO KEY UPDATE;
    IF NOT FOUND OR EXISTS (SELECT 1 FROM ledger.refunds r WHERE r.payment = y.id AND r.state <> 'sent')
        THEN RETURN; END IF;
    SELECT -sum(coalesce(s.sold_gross, s.gross)) INTO v FROM ledger.settlement_lines s
     WHERE s.provider = p_provider AND s.category = 'refund' AND coalesce(s.sold_currency, s.currency) = y.currency
       AND s.provider_ref IN (SELECT p_ref UNION ALL SELECT n.name FROM ledger.payment_names n WHERE n.payment = y.id);
    v := v - ledger.refunded_by_provider(y.id) - (SELECT coalesce(sum(e.amount), 0) FROM ledger.v_refunds_elsewhere e
        WHERE e.order_id = y.order_id AND e.payment = y.id);
    IF v > 0 THEN
        INSERT INTO ledger.payment_events(provider, event_id, provider_ref, kind, amount, currency, provider_at,
            payload_sha256)
            VALUES (p_provider, p_event, p_ref, 'refund_sent', v, y.currency, p_now, sha256('')) ON CONFLICT DO NOTHING;
        INSERT INTO ledger.payment_event_results(provider, event_id, outcome, detail)
            VALUES (p_provider, p_event, 'conflict', 'a refund that we did not decide') ON CONFLICT DO NOTHING;
        PERFORM ledger.post('payment_event:' || p_provider || ':' || p_event, 1::smallint, '2900',
            '1100:' || p_provider, y.currency, v, y.order_id, ledger.open_day(), p_now);
    END IF;
END $$;
REVOKE EXECUTE ON FUNCTION ledger.refund_settled FROM PUBLIC;
GRANT EXECUTE ON FUNCTION ledger.refund_settled TO ledger_finance;
