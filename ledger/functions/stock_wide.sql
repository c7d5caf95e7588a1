-- Multi-segment ("wide") holds. The hold's row is authoritative, and its sub-holds (legs) follow it. Each attempt to
-- take all legs is a try. Numeric results are the codes of ledger.outcome.

-- Subtracts a hold from the purchase limit counters.
CREATE OR REPLACE FUNCTION ledger.wide_give_back(h ledger.holds) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    r record;
BEGIN
    FOR r IN SELECT d, k, sum(ledger.counts(d, h.quantity)) AS counts
        FROM unnest(h.quota_dims, h.quota_keys) q(d, k) GROUP BY d, k ORDER BY d, k LOOP
        UPDATE ledger.quota SET n = n - r.counts WHERE event = h.event AND dimension = r.d AND key = r.k
            AND n >= r.counts;
        IF NOT FOUND THEN
            RAISE EXCEPTION 'wide hold: a quota counter fell below 0' USING ERRCODE = 'integrity_constraint_violation';
        END IF;
    END LOOP;
END $$;

-- Records which seats of a leg the hold's documents cover, using the first unassigned entry of each key. The caller has
-- locked the hold. Returns false, and writes nothing, if a document does not belong to the hold.
CREATE OR REPLACE FUNCTION ledger.wide_documents(p_id uuid, p_keys uuid[], p_seats bigint[]) RETURNS boolean
    LANGUAGE plpgsql AS $$
DECLARE
    h ledger.holds;
    v_at int;
BEGIN
    SELECT x.* INTO h FROM ledger.holds x WHERE x.id = p_id;
    FOR i IN 1..cardinality(p_keys) LOOP
        SELECT min(q.at) INTO v_at
            FROM unnest(h.quota_dims, h.quota_keys, h.quota_seats) WITH ORDINALITY q(d, k, seat, at)
            WHERE q.d = ledger.dimension('document') AND q.k = p_keys[i] AND q.seat = 0;
        IF v_at IS NULL THEN RETURN false; END IF;
        h.quota_seats[v_at] := p_seats[i];
    END LOOP;
    UPDATE ledger.holds SET quota_seats = h.quota_seats WHERE id = p_id;
    RETURN true;
END $$;

-- Idempotency check. Returns 0 for a new request, which it records with p_refused, 10 for a replay and 11 for a reused
-- key. A request without a key is always new.
CREATE OR REPLACE FUNCTION ledger.wide_wall(p_scope uuid, p_key uuid, p_fingerprint uuid, p_part int, p_kind smallint,
    p_hold uuid, p_order uuid, p_refused smallint, p_now timestamptz)
RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    c_none constant uuid := '00000000-0000-0000-0000-000000000000';
    v_same boolean;
BEGIN
    IF p_key = c_none THEN RETURN 0; END IF;
    PERFORM pg_advisory_xact_lock(ledger.key_lock(p_scope, p_key));
    SELECT x.fingerprint = p_fingerprint INTO v_same FROM ledger.idempotency x WHERE x.scope = p_scope AND x.key = p_key
     UNION ALL
    SELECT h.request_fingerprint = p_fingerprint FROM ledger.holds h
     WHERE h.request_key = p_key AND h.request_scope = p_scope;
    IF NOT FOUND THEN
        INSERT INTO ledger.idempotency(scope, key, fingerprint, part, seq, row_no, kind, hold, order_id, refused,
            expires_at)
            VALUES (p_scope, p_key, p_fingerprint, p_part, 0, 0, p_kind, p_hold, nullif(p_order, c_none), p_refused,
                p_now + interval '24 hours');
        RETURN 0;
    END IF;
    RETURN CASE WHEN v_same THEN ledger.outcome('replay') ELSE ledger.outcome('key_reused') END;
END $$;

-- Deletes the idempotency key of a request without a final result.
CREATE OR REPLACE FUNCTION ledger.wide_forget(p_scope uuid, p_key uuid) RETURNS void LANGUAGE sql AS $$
    DELETE FROM ledger.idempotency WHERE scope = p_scope AND key = p_key
$$;

-- Records the final rejection of a request.
CREATE OR REPLACE FUNCTION ledger.wide_refuse(p_scope uuid, p_key uuid, p_refused smallint) RETURNS void
    LANGUAGE sql AS $$
    UPDATE ledger.idempotency SET refused = p_refused WHERE scope = p_scope AND key = p_key
$$;

-- Starts a try of a hold that is new, dropped or overdue. Returns the try's number, or 0 a try is in progress, -10
-- replay, -11 key reused, -20 the hold has ended, -41 over a limit only due to uncommitted holds, -100 or less over a
-- limit (a negated ledger.over_limit).
CREATE OR REPLACE FUNCTION ledger.wide_begin(p_id uuid, p_event int, p_part int, p_legs int[], p_quantity int,
    p_dims int[], p_keys uuid[], p_limits int[],
    p_scope uuid, p_key uuid, p_fingerprint uuid, p_try_ms bigint, p_now timestamptz) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    h ledger.holds;
    v_wall int;
    v_try int := 1;
    v_until timestamptz := clock_timestamp() + p_try_ms * interval '1 millisecond';
    v_n int;
    v_over int := 0;
    v_first bigint := 0; -- which of the limits v_over is about
    r record;
BEGIN
    v_wall := ledger.wide_wall(p_scope, p_key, p_fingerprint, p_part, ledger.kind('hold'), p_id, NULL,
        ledger.refusal('limit_reached'), p_now);
    IF v_wall <> 0 THEN RETURN -v_wall; END IF;
    SELECT x.* INTO h FROM ledger.holds x WHERE x.id = p_id FOR NO KEY UPDATE;
    IF FOUND THEN
        IF h.state = ledger.hold_state('trying') AND h.deadline <= clock_timestamp() THEN
            PERFORM ledger.wide_give_back(h);
            UPDATE ledger.holds SET state = ledger.hold_state('dropped'), decided_at = p_now WHERE id = p_id;
        ELSIF h.state <> ledger.hold_state('dropped') THEN
            PERFORM ledger.wide_forget(p_scope, p_key);
            RETURN CASE h.state WHEN ledger.hold_state('trying') THEN 0 WHEN ledger.hold_state('held')
                THEN -ledger.outcome('replay') ELSE -ledger.outcome('hold_gone') END;
        END IF;
        v_try := h.try + 1;
    END IF;
    -- A repeated document uses its lowest limit. Of several exceeded limits, the first in the request is reported.
    FOR r IN SELECT d, k, min(lim) AS lim, sum(ledger.counts(d, p_quantity)) AS counts, min(i) AS i
               FROM unnest(p_dims, p_keys, p_limits) WITH ORDINALITY q(d, k, lim, i) GROUP BY d, k ORDER BY d, k LOOP
        INSERT INTO ledger.quota AS t (event, dimension, key, n) VALUES (p_event, r.d, r.k, r.counts)
            ON CONFLICT (event, dimension, key) DO UPDATE SET n = t.n + excluded.n RETURNING t.n INTO v_n;
        CONTINUE WHEN v_n <= r.lim OR v_over >= ledger.over_limit(1, 0) AND r.i > v_first;
        IF v_n - ledger.trying(p_event, r.d, r.k) > r.lim THEN
            v_over := ledger.over_limit(r.d, v_n - r.counts);
            v_first := r.i;
        ELSIF v_over = 0 THEN
            v_over := ledger.outcome('limit_busy');
        END IF;
    END LOOP;
    IF v_over > 0 THEN
        UPDATE ledger.quota t SET n = t.n - q.counts
          FROM (SELECT d, k, sum(ledger.counts(d, p_quantity)) AS counts
              FROM unnest(p_dims, p_keys) q(d, k) GROUP BY d, k) q
         WHERE t.event = p_event AND t.dimension = q.d AND t.key = q.k;
        IF v_over = ledger.outcome('limit_busy') THEN
            PERFORM ledger.wide_forget(p_scope, p_key);
        ELSE
            UPDATE ledger.idempotency SET outcome = v_over WHERE scope = p_scope AND key = p_key;
        END IF;
        RETURN -v_over;
    END IF;
    INSERT INTO ledger.holds AS x (id, event, segment, part, state, try, legs, decided_at, generation, quantity,
        quota_dims, quota_keys, quota_limits, quota_seats, deadline, max_expires_at)
        VALUES (p_id, p_event, 0, p_part, ledger.hold_state('trying'), v_try, p_legs, p_now, 0, p_quantity, p_dims,
            p_keys, p_limits,
            array_fill(0::bigint, ARRAY[cardinality(p_keys)]), v_until, v_until)
        ON CONFLICT (id) DO UPDATE SET state = ledger.hold_state('trying'), try = v_try, legs = p_legs,
            decided_at = p_now, quantity = p_quantity,
            quota_dims = p_dims, quota_keys = p_keys,
            quota_limits = p_limits, quota_seats = excluded.quota_seats, deadline = v_until, max_expires_at = v_until;
    PERFORM ledger.wide_forget(p_scope, p_key);
    RETURN v_try;
END $$;

-- Commits a multi-segment hold, if p_try is current and holds all the seats. Returns 0 held, 10 replay, 11 key reused,
-- 60 not in this try, 62 seats are missing or a document has no seat. The latter happens when a node without support
-- for documents has taken a leg.
CREATE OR REPLACE FUNCTION ledger.wide_commit(p_id uuid, p_try int, p_seats bigint[], p_deadline timestamptz,
    p_max timestamptz,
    p_scope uuid, p_key uuid, p_fingerprint uuid, p_now timestamptz) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    h ledger.holds;
    v_wall int;
    v_seats int;
BEGIN
    v_wall := ledger.wide_wall(p_scope, p_key, p_fingerprint, 0, ledger.kind('hold'), p_id, NULL,
        ledger.refusal('none'), p_now);
    IF v_wall <> 0 THEN RETURN v_wall; END IF;
    SELECT x.* INTO h FROM ledger.holds x WHERE x.id = p_id FOR NO KEY UPDATE;
    IF NOT FOUND OR h.state <> ledger.hold_state('trying') OR h.try <> p_try THEN
        PERFORM ledger.wide_forget(p_scope, p_key);
        RETURN ledger.outcome('not_trying');
    END IF;
    -- A separate statement, so that its snapshot follows the row lock.
    SELECT count(*) INTO v_seats FROM (SELECT DISTINCT unnest(p_seats) AS seat) w,
        LATERAL (SELECT x.hold, x.generation, x.state FROM ledger.seats x
            WHERE x.event = h.event AND x.seat = w.seat OFFSET 0) s
        WHERE s.hold = p_id AND s.generation = p_try AND s.state = ledger.seat_state('held');
    IF v_seats <> h.quantity OR cardinality(p_seats) <> h.quantity
        OR EXISTS (SELECT 1 FROM unnest(h.quota_dims, h.quota_seats) q(d, seat)
            WHERE q.d = ledger.dimension('document') AND q.seat = 0) THEN
        PERFORM ledger.wide_forget(p_scope, p_key);
        RETURN ledger.outcome('lacking');
    END IF;
    UPDATE ledger.idempotency SET part = h.part WHERE scope = p_scope AND key = p_key;
    UPDATE ledger.holds SET state = ledger.hold_state('held'), decided_at = p_now, deadline = p_deadline,
        max_expires_at = p_max
        WHERE id = p_id;
    RETURN 0;
END $$;

-- Drops a try. Nodes other than the coordinator set p_overdue, which requires the try's deadline to have passed.
-- Returns false if p_try is not in progress or not yet overdue.
CREATE OR REPLACE FUNCTION ledger.wide_drop(p_id uuid, p_try int, p_overdue boolean, p_now timestamptz) RETURNS boolean
    LANGUAGE plpgsql AS $$
DECLARE
    h ledger.holds;
BEGIN
    SELECT x.* INTO h FROM ledger.holds x WHERE x.id = p_id FOR NO KEY UPDATE;
    IF NOT FOUND OR h.state <> ledger.hold_state('trying') OR h.try <> p_try OR (p_overdue
        AND h.deadline > clock_timestamp())
        THEN RETURN false; END IF;
    PERFORM ledger.wide_give_back(h);
    UPDATE ledger.holds SET state = ledger.hold_state('dropped'), decided_at = p_now WHERE id = p_id;
    RETURN true;
END $$;

-- Extends a hold, up to its maximum expiry. Returns 0 done, 10 replay, 11 key reused, 20 the hold has ended, 30 its
-- order is not pending payment.
CREATE OR REPLACE FUNCTION ledger.wide_extend(p_id uuid, p_deadline timestamptz, p_scope uuid, p_key uuid,
    p_fingerprint uuid, p_now timestamptz) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    h ledger.holds;
    v_wall int;
BEGIN
    v_wall := ledger.wide_wall(p_scope, p_key, p_fingerprint, 0, ledger.kind('extend'), p_id, NULL,
        ledger.refusal('none'), p_now);
    IF v_wall <> 0 THEN RETURN v_wall; END IF;
    SELECT x.* INTO h FROM ledger.holds x WHERE x.id = p_id FOR NO KEY UPDATE;
    IF NOT FOUND OR h.state <> ledger.hold_state('held') OR h.deadline <= clock_timestamp() THEN
        PERFORM ledger.wide_refuse(p_scope, p_key, ledger.refusal('hold_expired'));
        RETURN ledger.outcome('hold_gone');
    END IF;
    IF EXISTS (SELECT 1 FROM ledger.orders o WHERE o.id = h.order_id
        AND o.state <> ledger.order_state('pending_payment')) THEN
        PERFORM ledger.wide_refuse(p_scope, p_key, ledger.refusal('illegal'));
        RETURN ledger.outcome('order_no');
    END IF;
    UPDATE ledger.holds SET deadline = greatest(h.deadline, least(p_deadline, h.max_expires_at)) WHERE id = p_id;
    RETURN 0;
END $$;

-- Releases a hold or, if p_expire, expires it. Its order must be pending payment, and then ends with it, or have ended.
-- Returns 0 done, 10 replay, 11 key reused, 20 already ended, 21 not expired, 30 the order forbids it, 31 the order is
-- locked (retry).
CREATE OR REPLACE FUNCTION ledger.wide_end(p_id uuid, p_order uuid, p_expire boolean, p_scope uuid, p_key uuid,
    p_fingerprint uuid, p_now timestamptz) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    c_none constant uuid := '00000000-0000-0000-0000-000000000000';
    h ledger.holds;
    v_wall int;
    v_state smallint;
    v_ver int;
    v_attempt int;
BEGIN
    v_wall := ledger.wide_wall(p_scope, p_key, p_fingerprint, 0, ledger.kind('release'), p_id, p_order,
        ledger.refusal('none'), p_now);
    IF v_wall <> 0 THEN RETURN v_wall; END IF;
    SELECT x.* INTO h FROM ledger.holds x WHERE x.id = p_id FOR NO KEY UPDATE;
    IF NOT FOUND OR h.state <> ledger.hold_state('held') THEN
        PERFORM ledger.wide_refuse(p_scope, p_key, ledger.refusal('hold_expired'));
        RETURN ledger.outcome('hold_gone');
    END IF;
    IF p_expire AND h.deadline > clock_timestamp() THEN RETURN ledger.outcome('not_expired'); END IF;
    IF NOT p_expire AND p_order <> coalesce(h.order_id, c_none) THEN
        PERFORM ledger.wide_refuse(p_scope, p_key, ledger.refusal('illegal'));
        RETURN ledger.outcome('order_no');
    END IF;
    IF h.order_id IS NOT NULL THEN
        SELECT o.state, o.ver, o.attempt INTO v_state, v_ver, v_attempt FROM ledger.orders o
            WHERE o.id = h.order_id FOR NO KEY UPDATE SKIP LOCKED;
        IF NOT FOUND THEN
            PERFORM ledger.wide_forget(p_scope, p_key);
            RETURN ledger.outcome('order_locked');
        ELSIF v_state = ledger.order_state('pending_payment') THEN
            INSERT INTO ledger.order_events(order_id, ver, prev_ver, from_state, to_state, event, attempt, at)
                VALUES (h.order_id, v_ver + 1, v_ver, v_state, CASE WHEN p_expire THEN ledger.order_state('expired')
                    ELSE ledger.order_state('cancelled') END,
                    CASE WHEN p_expire THEN 'deadline' ELSE 'cancel' END, v_attempt, p_now);
            UPDATE ledger.orders SET state = CASE WHEN p_expire THEN ledger.order_state('expired')
                ELSE ledger.order_state('cancelled') END, ver = v_ver + 1, updated_at = p_now
                WHERE id = h.order_id;
        ELSIF NOT ledger.order_ended(v_state) THEN
            PERFORM ledger.wide_refuse(p_scope, p_key, ledger.refusal('illegal'));
            RETURN ledger.outcome('order_no');
        END IF;
    END IF;
    -- Sold seats are subtracted from the limits by their refund. The order may also have sales from an earlier hold.
    SELECT h.quantity - count(*) INTO h.quantity FROM ledger.sales s WHERE s.order_id = h.order_id AND s.hold = h.id;
    SELECT array_agg(q.d ORDER BY q.i), array_agg(q.k ORDER BY q.i) INTO h.quota_dims, h.quota_keys
      FROM unnest(h.quota_dims, h.quota_keys, h.quota_seats) WITH ORDINALITY q(d, k, seat, i)
     WHERE q.d <> ledger.dimension('document') OR NOT EXISTS (SELECT 1 FROM ledger.sales s
         WHERE s.order_id = h.order_id AND s.hold = h.id AND s.seat = q.seat);
    PERFORM ledger.wide_give_back(h);
    UPDATE ledger.holds SET state = ledger.hold_state('ended'), decided_at = p_now WHERE id = p_id;
    IF p_expire THEN PERFORM ledger.feed_stage_expiry(h.event, p_id, p_now); END IF;
    RETURN 0;
END $$;

-- Opens the order of a hold while its row is locked, so that the hold cannot end concurrently. Returns 0 done, 10
-- replay, 11 key reused, 20 the hold has ended, 32 it has an order, 62 the lines do not match its seats.
CREATE OR REPLACE FUNCTION ledger.wide_order(p_id uuid, p_order uuid, p_buyer text, p_currency text, p_ip text,
    l_seat bigint[], l_type smallint[], l_face bigint[], l_fee bigint[], l_tax bigint[],
    p_scope uuid, p_key uuid, p_fingerprint uuid, p_now timestamptz) RETURNS int LANGUAGE plpgsql AS $$
DECLARE
    h ledger.holds;
    v_wall int;
    v_seats int;
BEGIN
    PERFORM ledger.reject_if_halted();
    v_wall := ledger.wide_wall(p_scope, p_key, p_fingerprint, 0, ledger.kind('order'), p_id, p_order,
        ledger.refusal('none'), p_now);
    IF v_wall <> 0 THEN RETURN v_wall; END IF;
    SELECT x.* INTO h FROM ledger.holds x WHERE x.id = p_id FOR NO KEY UPDATE;
    IF NOT FOUND OR h.state <> ledger.hold_state('held') OR h.deadline <= clock_timestamp() THEN
        PERFORM ledger.wide_refuse(p_scope, p_key, ledger.refusal('hold_expired'));
        RETURN ledger.outcome('hold_gone');
    END IF;
    IF h.order_id IS NOT NULL THEN
        PERFORM ledger.wide_refuse(p_scope, p_key, ledger.refusal('illegal'));
        RETURN ledger.outcome('order_open');
    END IF;
    SELECT count(*) INTO v_seats FROM (SELECT DISTINCT unnest(l_seat) AS seat) w,
        LATERAL (SELECT x.hold, x.generation, x.state FROM ledger.seats x
            WHERE x.event = h.event AND x.seat = w.seat OFFSET 0) s
        WHERE s.hold = p_id AND s.generation = h.try AND s.state = ledger.seat_state('held');
    IF v_seats <> h.quantity OR cardinality(l_seat) <> h.quantity THEN
        PERFORM ledger.wide_forget(p_scope, p_key);
        RETURN ledger.outcome('lacking');
    END IF;
    INSERT INTO ledger.order_events(order_id, ver, from_state, to_state, event, at)
        VALUES (p_order, 1, ledger.order_state('none'), ledger.order_state('pending_payment'), 'open', p_now);
    INSERT INTO ledger.order_lines(order_id, seat, type, face, fee, tax, tax_rate, fee_tax_rate, fee_tax,
        list_face, list_fee, list_tax)
        SELECT p_order, l.seat, l.type, l.face, l.fee, l.tax, l.tax_rate, l.fee_tax_rate, l.fee_tax,
               l.list_face, l.list_fee, l.list_tax
          FROM ledger.decode_lines(l_seat, l_type, l_face, l_fee, l_tax) l;
    INSERT INTO ledger.orders(id, event, hold, state, ver, buyer_ref, total, currency, hold_until, client_ip,
        created_at, updated_at, reference, metadata)
        SELECT p_order, h.event, p_id, ledger.order_state('pending_payment'), 1, p_buyer,
            sum(l.face + l.fee + l.tax), p_currency, h.deadline,
            nullif(p_ip, '')::inet, p_now, p_now, h.reference, h.metadata
          FROM ledger.decode_lines(l_seat, l_type, l_face, l_fee, l_tax) l;
    UPDATE ledger.holds SET order_id = p_order WHERE id = p_id;
    RETURN 0;
END $$;
