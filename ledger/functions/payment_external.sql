-- External payments: the shop takes the money at its own provider, and reports the outcome. Package steps defines the
-- same result codes.

-- Reports whether an order gets a document of a kind, 'mail' or 'invoice'. An externally paid order does only if its
-- event asks for it. One that has an invoice always gets its credit notes.
CREATE OR REPLACE FUNCTION ledger.order_gets(p_order uuid, p_kind text) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
BEGIN
    IF NOT EXISTS (SELECT 1 FROM ledger.payments p WHERE p.order_id = p_order AND p.placed AND p.external) THEN
        RETURN true;
    END IF;
    RETURN (SELECT CASE p_kind WHEN 'mail' THEN e.external_mail
                   ELSE e.external_invoices OR EXISTS (SELECT 1 FROM ledger.invoices i WHERE i.order_id = p_order) END
              FROM ledger.events e WHERE e.id = (SELECT o.event FROM ledger.orders o WHERE o.id = p_order));
END $$;

-- Opens orders together with their external payments. Each element of p_requests either writes everything or nothing.
-- The order of an active hold starts its first attempt. If the hold has ended and the request is paid, the order is
-- stored as expired, so that the payment is a late one.
--
-- Returns for each request its code, the hold's order, and the order's reference and metadata. The codes are 0 paying,
-- 1 stored as expired, 2 the hold has an order, 3 retry, 4 the payment reference is in use, 5 the hold has ended, 6 the
-- event is cancelled.
CREATE OR REPLACE FUNCTION ledger.external_open(p_holds uuid[], p_requests json, p_now timestamptz) RETURNS json
    LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    v_locked uuid[];
    v_results json;
BEGIN
    PERFORM ledger.reject_if_halted();
    PERFORM ledger.require_format(2);
    -- A flush locks holds in several steps, so waiting for one could deadlock.
    v_locked := ARRAY(SELECT x.id FROM ledger.holds x WHERE x.id = ANY (p_holds) FOR NO KEY UPDATE SKIP LOCKED);
    -- A separate statement, so that its snapshot follows the locks. OFFSET 0 forces lookups by key.
    WITH requests AS MATERIALIZED (
        SELECT r.*, h.event, h.deadline, h.order_id AS hold_order, h.state = ledger.hold_state('held') AS active,
               coalesce(r.reference, h.reference) AS order_reference,
               coalesce(r.metadata, h.metadata) AS order_metadata,
               CASE WHEN h.order_id IS NOT NULL THEN 2
                    WHEN r.hold <> ALL (v_locked) OR array_position(p_holds, r.hold) < r.i THEN 3
                    WHEN (SELECT e.cancelled_at FROM ledger.events e WHERE e.id = h.event) IS NOT NULL THEN 6
                    WHEN h.state = ledger.hold_state('held')
                        THEN CASE WHEN json_array_length(r.lines) = h.quantity THEN 0 ELSE 3 END
                    WHEN NOT r.paid OR h.state <> ledger.hold_state('ended') THEN 5
                    WHEN cardinality(h.ended_seats) = h.quantity
                        THEN CASE WHEN json_array_length(r.lines) = h.quantity THEN 1 ELSE 3 END
                    WHEN h.decided_at > p_now - interval '1 minute' THEN 3 -- its segments are being freed
                    ELSE 5 END AS code
          FROM ROWS FROM (json_to_recordset(p_requests) AS (hold uuid, order_id uuid, payment uuid, provider text,
                   ref text, key uuid, paid boolean, api_key uuid, buyer text, total bigint, currency text, ip inet,
                   reference text, metadata jsonb, until timestamptz, lines json))
               WITH ORDINALITY r(hold, order_id, payment, provider, ref, key, paid, api_key, buyer, total, currency, ip,
                   reference, metadata, until, lines, i),
               LATERAL (SELECT x.* FROM ledger.holds x WHERE x.id = r.hold OFFSET 0) h),
    stored AS (
        INSERT INTO ledger.payments(id, order_id, attempt, provider, provider_ref, pay_url, key, amount, currency,
            state, external)
            SELECT r.payment, r.order_id, 1, r.provider, r.ref, '', r.key, r.total, r.currency, 'created', true
              FROM requests r WHERE r.code <= 1 ORDER BY r.provider, r.ref
            ON CONFLICT (provider, provider_ref) DO NOTHING RETURNING id),
    opened AS MATERIALIZED (
        SELECT r.*, ledger.order_state(CASE WHEN r.active THEN 'paying' ELSE 'expired' END) AS state
          FROM requests r WHERE r.code <= 1 AND r.payment = ANY (ARRAY(SELECT s.id FROM stored s))),
    orders AS (
        INSERT INTO ledger.orders(id, event, hold, state, ver, attempt, buyer_ref, total, currency, hold_until,
            paying_until, client_ip, created_at, updated_at, reference, metadata)
            SELECT o.order_id, o.event, o.hold, o.state, 2, o.active::int, o.buyer, o.total, o.currency, o.deadline,
                   CASE WHEN o.active THEN o.until END, o.ip, p_now, p_now, o.order_reference, o.order_metadata
              FROM opened o),
    history AS (
        INSERT INTO ledger.order_events(order_id, ver, prev_ver, from_state, to_state, event, attempt, at)
            SELECT o.order_id, x.*, p_now FROM opened o, LATERAL (VALUES
                (1, NULL, ledger.order_state('none'), ledger.order_state('pending_payment'), 'open', 0),
                (2, 1, ledger.order_state('pending_payment'), o.state,
                    CASE WHEN o.active THEN 'pay_start' ELSE 'deadline' END, o.active::int)) x),
    lines AS (
        INSERT INTO ledger.order_lines(order_id, seat, type, face, fee, tax, tax_rate, fee_tax_rate, fee_tax,
            list_face, list_fee, list_tax)
            -- The JSON omits the amounts that are 0.
            SELECT o.order_id, l.seat, l.type, l.face, l.fee, l.tax, l.tax_rate, l.fee_tax_rate,
                   coalesce(l.fee_tax, 0 * l.tax_rate), coalesce(l.list_face, 0 * coalesce(l.list_fee, l.list_tax)),
                   coalesce(l.list_fee, 0 * coalesce(l.list_face, l.list_tax)),
                   coalesce(l.list_tax, 0 * coalesce(l.list_face, l.list_fee))
              FROM opened o,
                   json_to_recordset(o.lines) l(seat bigint, type smallint, face bigint, fee bigint, tax bigint,
                       tax_rate int, fee_tax_rate int, fee_tax bigint, list_face bigint, list_fee bigint,
                       list_tax bigint)),
    origins AS (
        INSERT INTO ledger.key_origins(id, api_key) SELECT o.order_id, o.api_key FROM opened o ON CONFLICT DO NOTHING),
    -- As in ledger.payment_begin, the pin sets the attempt of a single-segment hold.
    holds AS (
        UPDATE ledger.holds h SET order_id = o.order_id, attempt = (h.segment = 0 AND o.active)::int
          FROM opened o WHERE h.id = ANY (ARRAY[o.hold]))
    SELECT json_strip_nulls(json_agg(json_build_object('order', coalesce(r.hold_order, r.order_id),
               'reference', r.order_reference, 'metadata', r.order_metadata, 'code', CASE WHEN r.code <= 1
                   AND r.payment <> ALL (ARRAY(SELECT s.id FROM stored s)) THEN 4 ELSE r.code END) ORDER BY r.i))
      INTO v_results FROM requests r;
    RETURN v_results;
END $$;

-- Adds an external payment to an order that has had p_attempt - 1 attempts. A pending order starts the attempt. For an
-- order that has ended, the payment is a late one. Returns what ledger.payment_begin returns; a reference that is in
-- use raises a unique violation.
CREATE OR REPLACE FUNCTION ledger.external_begin(p_order uuid, p_attempt int, p_late boolean, p_payment uuid,
    p_provider text, p_ref text, p_key uuid, p_until timestamptz, p_now timestamptz) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    o ledger.orders;
    v int;
BEGIN
    PERFORM ledger.reject_if_halted();
    PERFORM ledger.require_format(2);
    SELECT x.* INTO o FROM ledger.orders x WHERE x.id = p_order FOR NO KEY UPDATE;
    IF o.attempt IS DISTINCT FROM p_attempt - 1 THEN RETURN -2; END IF;
    IF NOT p_late THEN
        v := ledger.payment_begin(p_order, p_attempt, p_until, p_now);
        IF v < 0 THEN RETURN v; END IF;
    ELSIF o.state NOT IN (ledger.order_state('expired'), ledger.order_state('cancelled'))
        OR EXISTS (SELECT 1 FROM ledger.payments y WHERE y.order_id = p_order AND y.attempt = p_attempt) THEN
        RETURN -2;
    ELSIF (SELECT e.cancelled_at FROM ledger.events e WHERE e.id = o.event) IS NOT NULL THEN
        RETURN -5;
    END IF;
    INSERT INTO ledger.payments(id, order_id, attempt, provider, provider_ref, pay_url, key, amount, currency, state,
        external) VALUES (p_payment, p_order, p_attempt, p_provider, p_ref, '', p_key, o.total, o.currency, 'created',
        true);
    RETURN p_attempt;
END $$;

-- Returns the ID of the payment event that stores a reported outcome. p_refund is null except for one refund.
CREATE OR REPLACE FUNCTION ledger.outcome_id(p_outcome text, p_payment uuid, p_refund uuid) RETURNS text
    LANGUAGE sql IMMUTABLE AS $$ SELECT p_outcome || ':' || coalesce(p_refund, p_payment)::text $$;

-- Checks the outcome "refunded" or "charged_back" of a payment whose order is locked. Returns a code of
-- ledger.external_report, and the amount of the event.
CREATE OR REPLACE FUNCTION ledger.external_check_reversal(p_payment uuid, p_outcome text, p_refund uuid,
    p_amount bigint, OUT code int, OUT amount bigint) LANGUAGE plpgsql STABLE AS $$
DECLARE
    y ledger.payments;
    r ledger.refunds;
    v_open boolean;
    v_sold boolean;
BEGIN
    SELECT x.* INTO y FROM ledger.payments x WHERE x.id = p_payment;
    IF p_outcome = 'charged_back' THEN
        amount := coalesce(p_amount, y.amount);
        code := CASE WHEN NOT y.placed AND y.captured = 0 THEN 4 WHEN amount > y.amount THEN 8 ELSE 0 END;
        RETURN;
    ELSIF p_refund IS NOT NULL THEN
        SELECT x.* INTO r FROM ledger.refunds x WHERE x.id = p_refund AND x.payment = y.id;
        amount := r.amount - r.elsewhere;
        code := CASE WHEN NOT FOUND THEN 7 WHEN r.state = 'sent' THEN 3 WHEN p_amount <> amount THEN 8 ELSE 0 END;
        RETURN;
    END IF;
    amount := y.amount;
    v_open := EXISTS (SELECT 1 FROM ledger.refunds x WHERE x.payment = y.id AND x.state <> 'sent');
    v_sold := y.placed AND
        EXISTS (SELECT 1 FROM ledger.order_lines l WHERE l.order_id = y.order_id AND l.refund IS NULL);
    code := CASE WHEN EXISTS (SELECT 1 FROM ledger.disputes d WHERE d.payment = y.id) OR NOT (v_open OR v_sold) THEN 4
                 WHEN p_amount <> y.amount - y.refunded THEN 8
                 WHEN p_amount IS NULL AND v_open AND v_sold THEN 8 -- the shop probably means the open partial refund
                 ELSE 0 END;
END $$;

-- Applies reported outcomes: paid, failed, refunded or charged_back. An accepted one is stored and applied as a payment
-- event, whose digest identifies the request; any other changes nothing. A request with an organiser sees only that
-- organiser's payments. e_pinned skips the check for code 5, because the request itself has pinned the seats.
--
-- Returns the orders that are now paid, and for each request its order, its code, and the result of its event. The
-- codes are 0 accepted, 1 no such payment, 2 a replay, 3 reported before, 4 it contradicts the payment's state, 5 pin
-- the seats first, 6 retry, 7 no such refund, 8 wrong amount.
CREATE OR REPLACE FUNCTION ledger.external_report(e_provider text[], e_ref text[], e_outcome text[], e_refund uuid[],
    e_amount bigint[], e_digest bytea[], e_organiser text[], e_pinned boolean[], p_now timestamptz) RETURNS json
    LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    v_orders uuid[];
    v_verdicts bytea;
    b record;
BEGIN
    PERFORM ledger.reject_if_halted();
    v_orders := ARRAY(SELECT (SELECT p.order_id FROM ledger.payments p
                               WHERE p.provider = e_provider[i] AND p.provider_ref = e_ref[i] AND p.external)
                        FROM generate_subscripts(e_ref, 1) i ORDER BY i);
    PERFORM 1 FROM ledger.orders x WHERE x.id = ANY (v_orders) ORDER BY x.id FOR NO KEY UPDATE;
    -- A separate statement, so that its snapshot follows the order locks. OFFSET 0 forces lookups by key.
    SELECT array_agg(c.code ORDER BY c.i) AS codes, array_agg(c.id ORDER BY c.i) AS ids,
           array_agg(CASE WHEN c.code = 0 THEN e_ref[c.i] END ORDER BY c.i) AS refs,
           array_agg(c.kind ORDER BY c.i) AS kinds, array_agg(c.amount ORDER BY c.i) AS amounts,
           array_agg(c.currency ORDER BY c.i) AS currencies,
           array_agg(v_orders[c.i]) FILTER (WHERE c.code = 0 AND c.kind = 'captured' AND c.pending) AS pending INTO b
      FROM (SELECT r.i, y.event_id AS id, y.currency, o.state = ledger.order_state('pending_payment') AS pending,
                   CASE r.outcome WHEN 'paid' THEN 'captured' WHEN 'charged_back' THEN 'dispute_lost' WHEN 'refunded'
                       THEN CASE WHEN r.refund IS NULL THEN 'refunded' ELSE 'refund_sent' END ELSE 'failed' END AS kind,
                   coalesce(reversal.amount, y.amount) AS amount,
                   CASE WHEN o.state IS NULL OR e_organiser[r.i] <> '' AND e_organiser[r.i] IS DISTINCT FROM
                            (SELECT e.organiser FROM ledger.events e WHERE e.id = o.event) THEN 1
                        WHEN array_position(v_orders, v_orders[r.i]) < r.i THEN 6
                        WHEN reversal.code = 7 THEN 7
                        WHEN known.digest IS NOT NULL THEN CASE WHEN known.digest = e_digest[r.i] THEN 2 ELSE 3 END
                        WHEN reversal.code IS NOT NULL THEN reversal.code
                        WHEN EXISTS (SELECT 1 FROM ledger.payment_events x WHERE x.provider = e_provider[r.i]
                            AND x.event_id = ledger.outcome_id(CASE r.outcome WHEN 'paid' THEN 'failed' ELSE 'paid' END,
                                y.id, NULL) OFFSET 0) THEN 4
                        WHEN r.amount <> y.amount THEN 8
                        WHEN r.outcome = 'paid' AND o.state = ledger.order_state('paying') AND o.attempt = y.attempt
                            AND NOT e_pinned[r.i]
                            AND EXISTS (SELECT 1 FROM ledger.order_lines l WHERE l.order_id = v_orders[r.i]
                                AND (SELECT (s.state, s.order_id, s.attempt) FROM ledger.seats s
                                      WHERE s.event = o.event AND s.seat = l.seat)
                                    IS DISTINCT FROM (ledger.seat_state('paying'), l.order_id, o.attempt) OFFSET 0)
                            THEN 5
                        ELSE 0 END AS code
              FROM (SELECT i, e_outcome[i] AS outcome, nullif(e_amount[i], -1) AS amount,
                           nullif(e_refund[i], '00000000-0000-0000-0000-000000000000') AS refund
                      FROM generate_subscripts(e_ref, 1) i) r
              LEFT JOIN LATERAL (SELECT x.id, x.amount, x.currency, x.attempt,
                      ledger.outcome_id(r.outcome, x.id, r.refund) AS event_id FROM ledger.payments x
                  WHERE x.provider = e_provider[r.i] AND x.provider_ref = e_ref[r.i] OFFSET 0) y ON true
              LEFT JOIN LATERAL (SELECT x.* FROM ledger.external_check_reversal(y.id, r.outcome, r.refund, r.amount) x
                  WHERE r.outcome IN ('refunded', 'charged_back') OFFSET 0) reversal ON true
              LEFT JOIN LATERAL (SELECT x.state, x.attempt, x.event FROM ledger.orders x
                  WHERE x.id = v_orders[r.i] OFFSET 0) o ON true
              LEFT JOIN LATERAL (SELECT x.payload_sha256 AS digest FROM ledger.payment_events x
                  WHERE x.provider = e_provider[r.i] AND x.event_id = y.event_id OFFSET 0) known ON true
            OFFSET 0) c;
    -- The attempt of such a payment has ended without an outcome. Ending the order too makes the payment a late one.
    IF b.pending IS NOT NULL THEN
        PERFORM ledger.order_move(x.id, x.state, ledger.order_state('expired'), 'deadline', x.attempt,
            'its attempt had ended', NULL, p_now) FROM ledger.orders x WHERE x.id = ANY (b.pending);
    END IF;
    INSERT INTO ledger.payment_events(provider, event_id, provider_ref, kind, amount, currency, provider_at,
        payload_sha256)
        SELECT e_provider[i], b.ids[i], e_ref[i], b.kinds[i], b.amounts[i], b.currencies[i], p_now, e_digest[i]
          FROM unnest(array_positions(b.codes, 0)) i;
    v_verdicts := ledger.payment_apply_events(e_provider, b.ids, b.refs, b.kinds, b.amounts, b.currencies,
        array_fill(p_now, ARRAY[cardinality(e_ref)]), e_refund, p_now);
    RETURN json_build_object(
        'paid', ledger.orders_paid(ARRAY(SELECT v_orders[i] FROM unnest(array_positions(b.codes, 0)) i)),
        'results', (SELECT json_agg(json_build_object('order', v_orders[i], 'code', b.codes[i],
                        'fact', get_byte(v_verdicts, 17 * (i - 1))) ORDER BY i) FROM generate_subscripts(e_ref, 1) i));
END $$;
