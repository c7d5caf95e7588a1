-- ledger.flush and its steps. The steps run in the order of this file, which is also the lock order.
--
-- Arguments are parallel arrays. The prefix shows what each entry represents:
--   - w_: a partition's work, in ascending order of part. Its operations are o_*[w_lo..w_hi].
--   - o_: an operation. Its limits are q_*[o_q_lo..o_q_hi].
--   - q_: a limit of operation q_op. A document counts its q_seat; other dimensions count all seats.
--   - s_: a seat that operation s_op moves. s_type is its ticket type + 256 × its allocation. s_op is sorted, so the
--     seats of operation i end at width_bucket(i, s_op).
--   - n_: an order that operation n_op opens. l_: a line of that order; see ledger.decode_lines.
--   - g_: a capacity transfer that operation g_op sends or receives. g_other is the other segment.
--   - t_op: the operations on legs (the sub-holds of multi-segment holds). Their generation is the hold's try.
--     The limits of one that takes seats are those seats' documents, which the hold has already counted.
--
-- v_out holds each operation's outcome so far, with 0 for those still to be applied. A step sets the outcome of the
-- operations that it rejects. A batch has at most one operation for each single-segment hold.
--
-- Starting a statement costs as much as writing several rows, so each runs only if the batch needs it. Statements
-- iterate over indexes and subscript the arrays, because unnest copies each of its arrays into a tuple store.

-- Reports whether an order's state allows an operation of the given kind and attempt. A pin needs the attempt that is
-- being paid, and a sale the attempt that was paid. An unpin needs an attempt that was superseded or has ended, and may
-- free the seats only if the order has ended too. A refund needs a failed capture or an ended line; flush_orders checks
-- the lines.
CREATE OR REPLACE FUNCTION ledger.order_allows(kind smallint, attempt int, free boolean, order_state smallint,
    order_attempt int) RETURNS boolean
LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE kind
        WHEN ledger.kind('pin') THEN order_state = ledger.order_state('paying') AND order_attempt = attempt
        WHEN ledger.kind('unpin') THEN (order_attempt > attempt OR order_attempt = attempt
                AND (order_state = ledger.order_state('pending_payment') OR ledger.order_ended(order_state)))
            AND (NOT free OR ledger.order_ended(order_state))
        WHEN ledger.kind('sell') THEN order_attempt = attempt AND order_state IN (ledger.order_state('paid'),
            ledger.order_state('issued'), ledger.order_state('disputed'))
        WHEN ledger.kind('refund') THEN order_state IN (ledger.order_state('issued'), ledger.order_state('cancelled'),
            ledger.order_state('refunding'), ledger.order_state('refunded'), ledger.order_state('disputed'))
        ELSE false END
$$;

-- Returns the amount that uncommitted multi-segment holds count against a limit. Unlike the statements in ledger.flush,
-- it is planned at each call: a plan cached while there were few holds would scan all active ones.
CREATE OR REPLACE FUNCTION ledger.trying(p_event int, p_dimension int, p_key uuid) RETURNS bigint
    LANGUAGE sql VOLATILE AS $$
    SELECT coalesce(sum(ledger.counts(x.dimension, h.quantity)), 0)
      FROM ledger.holds h, LATERAL unnest(h.quota_dims, h.quota_keys) x(dimension, key)
     WHERE h.event = p_event AND h.state = ledger.hold_state('trying') AND x.dimension = p_dimension AND x.key = p_key
$$;

-- Checks that the holds of the p_asked extend, release, expire and order operations are active. An order ends together
-- with its hold, but only while it is pending payment. "state + 0" makes the planner use the primary key instead of the
-- index of active holds, and "= ANY" keeps a plan made for a small table from scanning it.
CREATE OR REPLACE FUNCTION ledger.flush_holds(v_out smallint[], o_kind smallint[], o_hold uuid[], o_order uuid[],
    p_now timestamptz, p_asked int) RETURNS smallint[] LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    v_live int[];
    v_orders uuid[];
    v_was record;
    v_to smallint;
    r record;
    i int;
BEGIN
    SELECT array_agg(f.i), array_agg(f.order_id) INTO v_live, v_orders FROM (
        SELECT o.i, h.order_id
          FROM unnest(o_kind) WITH ORDINALITY o(kind, i) JOIN ledger.holds h ON h.id = ANY (ARRAY[o_hold[o.i]])
         WHERE o.kind IN (ledger.kind('extend'), ledger.kind('release'), ledger.kind('expire'), ledger.kind('order'))
           AND v_out[o.i] = 0 AND h.state + 0 = ledger.hold_state('held')
           AND (o.kind <> ledger.kind('expire') OR h.deadline <= clock_timestamp())
         ORDER BY h.id FOR NO KEY UPDATE OF h) f;
    IF coalesce(cardinality(v_live), 0) < p_asked THEN
        FOR r IN
            SELECT o.i, o.kind, h.state
              FROM unnest(o_kind, o_hold) WITH ORDINALITY o(kind, hold, i)
              LEFT JOIN ledger.holds h ON h.id = o.hold
             WHERE o.kind IN (ledger.kind('extend'), ledger.kind('release'), ledger.kind('expire'),
                 ledger.kind('order'))
               AND v_out[o.i] = 0 AND o.i <> ALL (coalesce(v_live, '{}'))
        LOOP
            v_out[r.i] := CASE WHEN r.kind = ledger.kind('expire') AND r.state = ledger.hold_state('held')
                THEN ledger.outcome('not_expired') ELSE ledger.outcome('hold_gone') END;
        END LOOP;
    END IF;
    FOR n IN 1..coalesce(cardinality(v_live), 0) LOOP
        i := v_live[n];
        CONTINUE WHEN v_orders[n] IS NULL OR o_kind[i] = ledger.kind('extend');
        IF o_kind[i] = ledger.kind('order') THEN
            -- An order that has expired or was cancelled does not block a new one on the same hold.
            IF NOT EXISTS (SELECT 1 FROM ledger.orders x WHERE x.id = v_orders[n]
                AND x.state IN (ledger.order_state('expired'), ledger.order_state('cancelled')))
                THEN v_out[i] := ledger.outcome('order_open'); END IF;
            CONTINUE;
        ELSIF o_kind[i] = ledger.kind('release') AND o_order[i] <> v_orders[n] THEN
            v_out[i] := ledger.outcome('order_no');
            CONTINUE;
        END IF;
        SELECT o.state, o.ver, o.attempt INTO v_was FROM ledger.orders o WHERE o.id = v_orders[n]
            FOR NO KEY UPDATE SKIP LOCKED;
        IF NOT FOUND THEN
            v_out[i] := ledger.outcome('order_locked');
        ELSIF v_was.state = ledger.order_state('pending_payment') THEN
            v_to := CASE o_kind[i] WHEN ledger.kind('release') THEN ledger.order_state('cancelled')
                ELSE ledger.order_state('expired') END;
            INSERT INTO ledger.order_events(order_id, ver, prev_ver, from_state, to_state, event, attempt, at)
                VALUES (v_orders[n], v_was.ver + 1, v_was.ver, v_was.state, v_to,
                    CASE o_kind[i] WHEN ledger.kind('release') THEN 'cancel' ELSE 'deadline' END, v_was.attempt, p_now);
            UPDATE ledger.orders SET state = v_to, ver = v_was.ver + 1, updated_at = p_now WHERE id = v_orders[n];
        ELSIF NOT ledger.order_ended(v_was.state) THEN -- the order still needs its seats
            v_out[i] := ledger.outcome('order_no');
        END IF;
    END LOOP;
    RETURN v_out;
END $$;

-- Checks operations on legs against their hold's row, which stays locked until the commit. A leg may take seats only
-- during its own try, and free them only once the hold is dropped, has ended or is in a later try. The lock also makes
-- the later of two sales see the seats of the earlier one.
CREATE OR REPLACE FUNCTION ledger.flush_legs(v_out smallint[], t_op int[], o_kind smallint[], o_hold uuid[],
    o_generation int[], o_q_lo int[], o_q_hi int[], q_key uuid[], q_seat bigint[]) RETURNS smallint[]
    LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    v_fit int[] := '{}';
    r record;
    i int;
BEGIN
    FOR r IN SELECT t.op, h.state, h.try FROM unnest(t_op) t(op) JOIN ledger.holds h ON h.id = o_hold[t.op]
              WHERE o_kind[t.op] IN (ledger.kind('sell'), ledger.kind('leg'), ledger.kind('unleg')) AND v_out[t.op] = 0
                AND h.id = ANY (o_hold) ORDER BY h.id FOR NO KEY UPDATE OF h LOOP
        IF (CASE o_kind[r.op]
                WHEN ledger.kind('leg') THEN r.state = ledger.hold_state('trying') AND r.try = o_generation[r.op]
                WHEN ledger.kind('unleg') THEN r.state IN (ledger.hold_state('dropped'), ledger.hold_state('ended'))
                    OR r.try > o_generation[r.op]
                ELSE true END) THEN
            v_fit := v_fit || r.op;
        END IF;
    END LOOP;
    FOREACH i IN ARRAY t_op LOOP
        CONTINUE WHEN o_kind[i] NOT IN (ledger.kind('leg'), ledger.kind('unleg')) OR v_out[i] <> 0;
        IF i = ANY (v_fit) THEN
            CONTINUE WHEN o_kind[i] = ledger.kind('unleg') OR o_q_lo[i] > o_q_hi[i];
            CONTINUE WHEN ledger.wide_documents(o_hold[i], q_key[o_q_lo[i]:o_q_hi[i]], q_seat[o_q_lo[i]:o_q_hi[i]]);
        END IF;
        v_out[i] := CASE o_kind[i] WHEN ledger.kind('leg') THEN ledger.outcome('not_trying')
            ELSE ledger.outcome('leg_stays') END;
    END LOOP;
    RETURN v_out;
END $$;

-- Adds the seats of freed legs to the row of their hold, if it has ended without an order. flush_legs has locked it.
CREATE OR REPLACE FUNCTION ledger.flush_ended_legs(v_out smallint[], o_kind smallint[], o_hold uuid[],
    o_generation int[], s_op int[], s_seat bigint[], s_type smallint[]) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    UPDATE ledger.holds h SET ended_seats = h.ended_seats || f.seats, ended_types = h.ended_types || f.types
      FROM (SELECT o_hold[s.op] AS hold, o_generation[s.op] AS try, array_agg(s.seat) AS seats,
                   array_agg(s.type::int) AS types
              FROM unnest(s_op, s_seat, s_type) s(op, seat, type)
             WHERE o_kind[s.op] = ledger.kind('unleg') AND v_out[s.op] = 0 GROUP BY 1, 2) f
     WHERE h.id = ANY (ARRAY[f.hold]) AND h.try = f.try AND h.state + 0 = ledger.hold_state('ended')
       AND h.order_id IS NULL;
END $$;

-- Checks the p_asked pin, unpin, sell and refund operations against their orders. SKIP LOCKED never waits, so this step
-- need not follow the lock order.
CREATE OR REPLACE FUNCTION ledger.flush_orders(v_out smallint[], o_kind smallint[], o_order uuid[], o_attempt int[],
    o_hold uuid[], o_free boolean[], s_op int[], s_seat bigint[], p_asked int) RETURNS smallint[] LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    v_fit int[];
    v_allows boolean;
    r record;
BEGIN
    -- A refund frees seats whose line has ended, or whose order was cancelled.
    IF ledger.kind('refund') = ANY (o_kind) THEN
        FOR r IN SELECT DISTINCT s.op FROM unnest(s_op, s_seat) s(op, seat)
                  WHERE o_kind[s.op] = ledger.kind('refund') AND v_out[s.op] = 0
                    AND (SELECT x.state FROM ledger.orders x WHERE x.id = o_order[s.op])
                        IS DISTINCT FROM ledger.order_state('cancelled')
                    AND (SELECT l.refund FROM ledger.order_lines l
                        WHERE l.order_id = o_order[s.op] AND l.seat = s.seat) IS NULL LOOP
            v_out[r.op] := ledger.outcome('order_no');
        END LOOP;
    END IF;
    SELECT array_agg(f.i) INTO v_fit FROM (
        SELECT o.i
          FROM unnest(o_kind) WITH ORDINALITY o(kind, i) JOIN ledger.orders x ON x.id = ANY (ARRAY[o_order[o.i]])
         WHERE ledger.names_order(o.kind) AND v_out[o.i] = 0 AND x.hold = o_hold[o.i]
           AND ledger.order_allows(o.kind, o_attempt[o.i], o_free[o.i], x.state, x.attempt)
         FOR SHARE OF x SKIP LOCKED) f;
    IF cardinality(v_fit) = p_asked THEN RETURN v_out; END IF;
    FOR i IN 1..cardinality(o_kind) LOOP
        CONTINUE WHEN v_out[i] <> 0 OR NOT ledger.names_order(o_kind[i]) OR i = ANY (coalesce(v_fit, '{}'));
        SELECT ledger.order_allows(o_kind[i], o_attempt[i], o_free[i], x.state, x.attempt) INTO v_allows
            FROM ledger.orders x WHERE x.id = o_order[i] AND x.hold = o_hold[i];
        v_out[i] := CASE WHEN v_allows THEN ledger.outcome('order_locked') ELSE ledger.outcome('order_no') END;
    END LOOP;
    RETURN v_out;
END $$;

-- Handles counters that exceed their limit. It decides their holds one by one, on all dimensions, and subtracts the
-- rejected holds again. v_keys identifies the counters as event/dimension/key, and v_sums has their values.
CREATE OR REPLACE FUNCTION ledger.flush_over(v_out smallint[], v_keys text[], v_sums int[], o_kind smallint[],
    o_event int[], o_quantity int[], q_op int[], q_dimension int[], q_key uuid[], q_limit int[]) RETURNS smallint[]
    LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    r record;
BEGIN
    FOR r IN SELECT p.p, sum(ledger.counts(q.dimension, o_quantity[q.op])) AS s
               FROM unnest(q_op, q_dimension, q_key) q(op, dimension, key),
                   LATERAL (SELECT array_position(v_keys, o_event[q.op] || '/' || q.dimension || '/' || q.key) AS p) p
              WHERE v_out[q.op] = 0 AND o_kind[q.op] = ledger.kind('hold') AND p.p IS NOT NULL GROUP BY 1 LOOP
        v_sums[r.p] := v_sums[r.p] - r.s;
    END LOOP;
    -- Group each hold's limits by key, since one document may cover several seats, and keep their order.
    FOR r IN SELECT k.op, array_agg(k.p ORDER BY k.i) AS ps, array_agg(k.lim ORDER BY k.i) AS ls,
                 array_agg(k.n::int ORDER BY k.i) AS ns,
                 array_agg(k.dimension ORDER BY k.i) AS ds, array_agg(k.key ORDER BY k.i) AS ks
               FROM (SELECT q.op, p.p, q.dimension, q.key, min(q.lim) AS lim,
                         sum(ledger.counts(q.dimension, o_quantity[q.op])) AS n, min(q.i) AS i
                       FROM unnest(q_op, q_dimension, q_key, q_limit) WITH ORDINALITY q(op, dimension, key, lim, i),
                           LATERAL (SELECT array_position(v_keys, o_event[q.op] || '/' || q.dimension || '/' || q.key)
                               AS p) p
                      WHERE v_out[q.op] = 0 AND o_kind[q.op] = ledger.kind('hold') AND p.p IS NOT NULL
                      GROUP BY 1, 2, 3, 4) k
              GROUP BY k.op ORDER BY k.op LOOP
        FOR i IN 1..cardinality(r.ps) LOOP
            CONTINUE WHEN v_sums[r.ps[i]] + r.ns[i] <= r.ls[i];
            -- Uncommitted holds may still be dropped. None has been since the counter was locked.
            v_out[r.op] := ledger.outcome('limit_busy');
            IF v_sums[r.ps[i]] + r.ns[i] - ledger.trying(o_event[r.op], r.ds[i], r.ks[i]) > r.ls[i] THEN
                v_out[r.op] := ledger.over_limit(r.ds[i], v_sums[r.ps[i]]);
                EXIT;
            END IF;
        END LOOP;
        IF v_out[r.op] = 0 THEN
            FOR i IN 1..cardinality(r.ps) LOOP v_sums[r.ps[i]] := v_sums[r.ps[i]] + r.ns[i]; END LOOP;
        END IF;
    END LOOP;
    UPDATE ledger.quota t SET n = t.n - d.n
      FROM (SELECT o_event[q.op] AS event, q.dimension, q.key, sum(ledger.counts(q.dimension, o_quantity[q.op])) AS n
              FROM unnest(q_op, q_dimension, q_key) q(op, dimension, key)
             WHERE v_out[q.op] = ledger.outcome('limit_busy') OR v_out[q.op] >= ledger.over_limit(1, 0)
             GROUP BY 1, 2, 3) d
     WHERE t.event = d.event AND t.dimension = d.dimension AND t.key = d.key;
    RETURN v_out;
END $$;

-- Applies capacity transfers (grants). This call has locked the segments' partitions, so no other call locks their
-- rows. The donor's owner writes a grant first, and the receiver's owner updates it after that has committed.
CREATE OR REPLACE FUNCTION ledger.flush_grants(v_out smallint[], g_op int[], g_other int[], o_kind smallint[],
    o_hold uuid[], o_event int[], o_segment int[], o_quantity int[], o_w int[], w_part int[], w_seq bigint[])
    RETURNS smallint[] LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    v_taken int[];
    v_count bigint;
    v_want bigint;
    r record;
    i int;
BEGIN
    FOR r IN SELECT g.op FROM unnest(g_op) g(op) JOIN ledger.grants x ON x.id = o_hold[g.op]
        WHERE o_kind[g.op] = ledger.kind('grant_out') AND v_out[g.op] = 0 LOOP
        v_out[r.op] := ledger.outcome('replay'); -- the ID was already used; transfer only once
    END LOOP;
    SELECT count(*) INTO v_want FROM unnest(g_op) g(op)
        WHERE o_kind[g.op] = ledger.kind('grant_out') AND v_out[g.op] = 0;
    INSERT INTO ledger.grants(id, event, from_seg, to_seg, n, given_part, given_seq)
        SELECT o_hold[g.op], a.event, a.segment, b.segment, o_quantity[g.op], w_part[o_w[g.op]], w_seq[o_w[g.op]]
          FROM unnest(g_op, g_other) g(op, other)
          JOIN ledger.segments a ON a.event = o_event[g.op] AND a.segment = o_segment[g.op]
          JOIN ledger.segments b ON b.event = a.event AND b.segment = g.other AND b.home = a.home
         WHERE o_kind[g.op] = ledger.kind('grant_out') AND v_out[g.op] = 0;
    GET DIAGNOSTICS v_count = ROW_COUNT;
    IF v_count <> v_want THEN
        RAISE EXCEPTION 'flush: % of % transfers were applied: the segments are not in one area', v_count, v_want
            USING ERRCODE = 'integrity_constraint_violation';
    END IF;
    WITH taken AS (
        UPDATE ledger.grants x SET taken_part = w_part[o_w[g.op]], taken_seq = w_seq[o_w[g.op]]
          FROM unnest(g_op, g_other) g(op, other)
         WHERE o_kind[g.op] = ledger.kind('grant_in') AND v_out[g.op] = 0 AND x.id = o_hold[g.op]
           AND x.taken_part IS NULL AND x.event = o_event[g.op] AND x.from_seg = g.other
           AND x.to_seg = o_segment[g.op] AND x.n = o_quantity[g.op]
        RETURNING g.op)
    SELECT array_agg(t.op) INTO v_taken FROM taken t;
    FOREACH i IN ARRAY g_op LOOP
        CONTINUE WHEN o_kind[i] <> ledger.kind('grant_in') OR v_out[i] <> 0 OR i = ANY (coalesce(v_taken, '{}'));
        v_out[i] := ledger.outcome('grant_gone');
    END LOOP;
    UPDATE ledger.segments g SET capacity = g.capacity + d.n
      FROM (SELECT o_event[g.op] AS event, o_segment[g.op] AS segment,
                sum(CASE o_kind[g.op] WHEN ledger.kind('grant_out') THEN -o_quantity[g.op] ELSE o_quantity[g.op] END)
                    AS n
              FROM unnest(g_op) g(op) WHERE v_out[g.op] = 0 GROUP BY 1, 2) d
     WHERE g.event = d.event AND g.segment = d.segment;
    RETURN v_out;
END $$;

-- Returns the number of a flush's seats that enter a state, minus those that leave it.
CREATE OR REPLACE FUNCTION ledger.net_change(state smallint, s_from smallint[], s_to smallint[]) RETURNS int
    LANGUAGE sql IMMUTABLE AS $$
    SELECT cardinality(array_positions(s_to, state)) - cardinality(array_positions(s_from, state))
$$;

-- Updates the segments' counters. Returns the number of valid new units of single-segment holds: those that have their
-- first version and belong to their operation's segment, which is an area.
CREATE OR REPLACE FUNCTION ledger.flush_counters(v_out smallint[], o_kind smallint[], o_event int[], o_segment int[],
    o_area boolean[], s_op int[], s_seat bigint[], s_ver int[], s_from smallint[], s_to smallint[]) RETURNS bigint
    LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    v_count bigint;
BEGIN
    -- All operations apply to one segment, and only holds take available seats.
    IF 0 = ALL (v_out) AND o_event[1] = ALL (o_event) AND o_segment[1] = ALL (o_segment) AND o_area[1] = ALL (o_area)
        AND NOT o_kind && ARRAY[ledger.kind('leg'), ledger.kind('allot')] THEN
        UPDATE ledger.segments g SET held = g.held + ledger.net_change(ledger.seat_state('held'), s_from, s_to),
               paying = g.paying + ledger.net_change(ledger.seat_state('paying'), s_from, s_to),
               sold = g.sold + ledger.net_change(ledger.seat_state('sold'), s_from, s_to)
         WHERE g.event = o_event[1] AND g.segment = o_segment[1]
        RETURNING g.area::int INTO v_count;
        IF v_count = 1 AND o_area[1] AND o_segment[1]::bigint << 24 <= ALL (s_seat)
            AND (o_segment[1]::bigint + 1) << 24 > ALL (s_seat)
            AND array_positions(s_ver, 1) = array_positions(s_from, ledger.seat_state('available')) THEN
            RETURN cardinality(array_positions(s_ver, 1));
        END IF;
        RETURN 0;
    END IF;
    WITH counted AS (
        UPDATE ledger.segments g SET held = g.held + d.held, paying = g.paying + d.paying, sold = g.sold + d.sold
          FROM (SELECT o_event[s.op] AS event, o_segment[s.op] AS segment,
                       sum((s_to[s.i] = ledger.seat_state('held'))::int
                           - (s_from[s.i] = ledger.seat_state('held'))::int) AS held,
                       sum((s_to[s.i] = ledger.seat_state('paying'))::int
                           - (s_from[s.i] = ledger.seat_state('paying'))::int) AS paying,
                       sum((s_to[s.i] = ledger.seat_state('sold'))::int
                           - (s_from[s.i] = ledger.seat_state('sold'))::int) AS sold,
                       count(*) FILTER (WHERE o_area[s.op] AND o_kind[s.op] = ledger.kind('hold') AND s_ver[s.i] = 1
                           AND s_seat[s.i] >> 24 = o_segment[s.op]) AS units
                  FROM unnest(s_op) WITH ORDINALITY s(op, i) WHERE v_out[s.op] = 0 GROUP BY 1, 2) d
         WHERE g.event = d.event AND g.segment = d.segment
        RETURNING g.area, d.units)
    SELECT coalesce(sum(c.units::int), 0) INTO v_count FROM counted c WHERE c.area;
    RETURN v_count;
END $$;

-- Accepts "sold out" only if all segments of the area together have sold its whole capacity, including capacity in
-- transit. One statement reads them all from the same snapshot.
CREATE OR REPLACE FUNCTION ledger.flush_sold_out(v_out smallint[], o_kind smallint[], o_refused smallint[],
    o_event int[], o_segment int[]) RETURNS smallint[] LANGUAGE plpgsql AS $$
#variable_conflict use_column
BEGIN
    FOR i IN 1..cardinality(o_kind) LOOP
        CONTINUE WHEN o_kind[i] <> ledger.kind('note') OR o_refused[i] <> ledger.refusal('sold_out') OR v_out[i] <> 0;
        IF (SELECT sum(x.opened + x.added) <> sum(x.sold)
              FROM ledger.segments g JOIN ledger.segments x ON x.event = g.event AND x.home = g.home
             WHERE g.event = o_event[i] AND g.segment = o_segment[i]) THEN
            v_out[i] := ledger.outcome('not_sold');
        END IF;
    END LOOP;
    RETURN v_out;
END $$;

-- Detects resends among the works that the fence rejected, by part, seq and batch ID. Their recorded outcomes are
-- stored in v_out as -1 - outcome, so that nothing is applied again.
CREATE OR REPLACE FUNCTION ledger.flush_recorded(v_out smallint[], INOUT v_status smallint[], p_batch uuid,
    w_part int[], w_seq bigint[], w_lo int[], w_hi int[], OUT v_outcomes smallint[]) LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    r record;
BEGIN
    v_outcomes := v_out;
    FOR i IN 1..cardinality(w_part) LOOP
        CONTINUE WHEN v_status[i] = 1;
        FOR j IN w_lo[i]..w_hi[i] LOOP v_outcomes[j] := ledger.outcome('fenced'); END LOOP;
        FOR r IN SELECT b.outcomes FROM ledger.flush_batches b
            WHERE b.part = w_part[i] AND b.seq = w_seq[i] AND b.batch = p_batch LOOP
            v_status[i] := 2;
            FOR j IN w_lo[i]..w_hi[i] LOOP
                v_outcomes[j] := -1 - (get_byte(r.outcomes, 2*(j - w_lo[i])) * 256
                    + get_byte(r.outcomes, 2*(j - w_lo[i]) + 1));
            END LOOP;
        END LOOP;
    END LOOP;
END $$;

-- Encodes statuses or outcomes as big-endian int2s, and turns a recorded -1 - outcome back into the outcome. It uses a
-- loop, because starting a query would cost more.
CREATE OR REPLACE FUNCTION ledger.int2s(p_codes smallint[]) RETURNS bytea LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
    v_bytes bytea := '';
    v_code smallint;
BEGIN
    IF 0 = ALL (p_codes) THEN RETURN decode(repeat('0000', cardinality(p_codes)), 'hex'); END IF;
    FOREACH v_code IN ARRAY p_codes LOOP
        v_bytes := v_bytes || int2send(greatest(v_code, ~v_code));
    END LOOP;
    RETURN v_bytes;
END $$;

-- Returns a batch's hash in its partition's chain. Package journal defines the same format.
CREATE OR REPLACE FUNCTION ledger.batch_hash(part int, seq bigint, epoch bigint, batch uuid, prev bytea, digest bytea,
    outcomes bytea) RETURNS bytea LANGUAGE sql IMMUTABLE AS $$
    SELECT sha256('ticketrush/batch/v1'::bytea || int4send(part) || int8send(seq) || int8send(epoch)
        || uuid_send(batch) || prev || digest || outcomes)
$$;

-- ledger.flush is the only writer of stock. One call is one transaction and one round trip. Each step is a separate
-- statement under READ COMMITTED, so that after a lock wait it sees what the other transaction committed.
--
-- p_n counts the operations of each kind. The result is big-endian int2s: a status per partition (0 fenced, 1 applied,
-- 2 already applied), then the outcome of each operation. Expected rejections are outcomes. Any other inconsistency
-- raises an exception and rolls back the whole call.
CREATE OR REPLACE FUNCTION ledger.flush(
    p_session bigint, p_batch uuid, p_now timestamptz, p_n int[],
    w_part int[], w_epoch bigint[], w_seq bigint[], w_lo int[], w_hi int[], w_digest bytea[],
    o_w int[], o_kind smallint[], o_event int[], o_segment int[], o_area boolean[], o_quantity int[], o_hold uuid[],
        o_generation int[],
    o_scope uuid[], o_key uuid[], o_fingerprint uuid[], o_order uuid[], o_attempt int[], o_free boolean[],
    o_deadline timestamptz[], o_max timestamptz[], o_refused smallint[],
    o_q_lo int[], o_q_hi int[], q_op int[], q_dimension int[], q_key uuid[], q_limit int[], q_seat bigint[],
    s_op int[], s_seat bigint[], s_ver int[], s_from smallint[], s_to smallint[], s_type smallint[],
    n_op int[], n_buyer text[], n_currency text[], n_ip text[],
    l_op int[], l_seat bigint[], l_type smallint[], l_face bigint[], l_fee bigint[], l_tax bigint[],
    g_op int[], g_other int[], t_op int[] DEFAULT '{}'
) RETURNS bytea LANGUAGE plpgsql VOLATILE AS $$
#variable_conflict use_column
DECLARE
    c_none constant uuid := '00000000-0000-0000-0000-000000000000';
    n_hold constant int := p_n[ledger.kind('hold')];
    n_extend constant int := p_n[ledger.kind('extend')];
    n_pin constant int := p_n[ledger.kind('pin')];
    n_unpin constant int := p_n[ledger.kind('unpin')];
    n_release constant int := p_n[ledger.kind('release')];
    n_expire constant int := p_n[ledger.kind('expire')];
    n_sell constant int := p_n[ledger.kind('sell')];
    n_refund constant int := p_n[ledger.kind('refund')];
    n_order constant int := p_n[ledger.kind('order')];
    c_kept constant boolean := 256 <= ANY (s_type) AND true = ANY (o_area); -- units of named allocations may move
    -- An adoption flushes without a session. It alone may take quarantined seats, and hold a spent unit again.
    c_adoption constant boolean := p_session = 0;
    c_keys constant int := cardinality(array_remove(o_key, c_none));
    c_single constant boolean := cardinality(w_part) = 1; -- usual in a rush; it needs no joins, sorts or groups
    v_compact boolean;             -- format level 2: a new hold's row contains its key and its units
    v_halted boolean;
    v_recovered boolean;
    v_paused boolean := false;     -- a recovery has paused an event
    v_quarantine boolean := false; -- there are quarantined seats
    v_status smallint[] := array_fill(1::smallint, ARRAY[cardinality(w_part)]);
    v_out smallint[] := array_fill(0::smallint, ARRAY[cardinality(o_kind)]);
    v_fresh smallint[];   -- v_out after the idempotency check
    v_prices bigint[];    -- of each seat that is sold
    v_prev bytea[];       -- the previous batch's hash, for each work
    v_bytes bytea;        -- v_out, as it is stored and returned
    v_hash bytea;
    v_ids int[];
    v_keys text[];
    v_sums int[];
    v_min int;
    v_max int;
    v_count bigint;
    v_moved bigint;       -- the seats that were in the expected state
    v_want bigint;
    r record;
BEGIN
    -- Fencing: lock the partition rows in order, and compare session, epoch and sequence number. After a lock wait,
    -- Postgres rechecks the conditions on the updated row.
    IF c_single THEN
        SELECT ARRAY[p.head_hash] INTO v_prev FROM ledger.part p
         WHERE p.part = w_part[1] AND p.epoch = w_epoch[1] AND p.session = p_session AND p.applied_seq = w_seq[1] - 1
           FOR NO KEY UPDATE;
    ELSE
        SELECT array_agg(f.i), array_agg(f.head_hash) INTO v_ids, v_prev FROM (
            SELECT i, p.head_hash FROM generate_subscripts(w_part, 1) i JOIN ledger.part p ON p.part = w_part[i]
             WHERE p.epoch = w_epoch[i] AND p.session = p_session AND p.applied_seq = w_seq[i] - 1
             ORDER BY p.part FOR NO KEY UPDATE OF p) f;
    END IF;
    IF coalesce(cardinality(v_prev), 0) < cardinality(w_part) THEN
        SELECT array_agg((u.i = ANY (coalesce(v_ids, '{}')))::int::smallint ORDER BY u.i),
            array_agg(coalesce(v_prev[array_position(v_ids, u.i::int)], '') ORDER BY u.i) INTO v_status, v_prev
            FROM generate_series(1, cardinality(w_part)) u(i);
        SELECT x.v_status, x.v_outcomes INTO v_status, v_out
            FROM ledger.flush_recorded(v_out, v_status, p_batch, w_part, w_seq, w_lo, w_hi) x;
    END IF;

    -- A ledger that was never recovered pays for one lookup only.
    SELECT i.halted_at IS NOT NULL, i.recovered_at IS NOT NULL, i.format_level >= 2 AND NOT c_adoption
      INTO v_halted, v_recovered, v_compact FROM ledger.identity i WHERE i.one;
    IF v_recovered THEN
        SELECT EXISTS (SELECT 1 FROM ledger.quarantine q WHERE q.resolution IS NULL),
               EXISTS (SELECT 1 FROM ledger.events e WHERE e.recovery_paused) INTO v_quarantine, v_paused;
    END IF;
    IF v_halted THEN v_out := ledger.flush_halted(v_out, o_kind); END IF;
    IF v_paused AND NOT c_adoption THEN v_out := ledger.flush_paused(v_out, o_kind, o_event); END IF;
    IF v_quarantine AND NOT c_adoption THEN
        v_out := ledger.flush_quarantine(v_out, o_kind, o_event, o_segment, o_area, o_quantity, o_order, o_attempt,
            s_op, s_seat, s_from);
    END IF;

    -- Idempotency: reject requests that this or another owner has already applied.
    IF c_keys > 0 THEN
        v_out := ledger.flush_keys(v_out, o_scope, o_key, o_fingerprint, c_keys);
        v_fresh := v_out;
    END IF;

    -- Check the operations against their holds, multi-segment holds and orders.
    IF n_extend + n_release + n_expire + n_order > 0 THEN
        v_out := ledger.flush_holds(v_out, o_kind, o_hold, o_order, p_now, n_extend + n_release + n_expire + n_order);
    END IF;
    IF cardinality(t_op) > 0 THEN
        v_out := ledger.flush_legs(v_out, t_op, o_kind, o_hold, o_generation, o_q_lo, o_q_hi, q_key, q_seat);
    END IF;
    IF n_pin + n_unpin + n_sell + n_refund > 0 THEN
        v_out := ledger.flush_orders(v_out, o_kind, o_order, o_attempt, o_hold, o_free, s_op, s_seat,
            n_pin + n_unpin + n_sell + n_refund);
    END IF;

    -- Limits: add the net amount for each key, in key order. Only counters that end up over their limit are read again
    -- and decided hold by hold.
    IF cardinality(q_op) > 0 THEN
        WITH added AS (
            INSERT INTO ledger.quota AS t (event, dimension, key, n)
                SELECT o_event[q.op], q.dimension, q.key,
                       sum(CASE WHEN o_kind[q.op] = ledger.kind('hold') THEN 1 ELSE -1 END
                           * ledger.counts(q.dimension, o_quantity[q.op]))
                  FROM unnest(q_op, q_dimension, q_key) q(op, dimension, key)
                 WHERE v_out[q.op] = 0 AND (o_kind[q.op] IN (ledger.kind('hold'), ledger.kind('release'),
                         ledger.kind('expire'), ledger.kind('refund'))
                     OR o_kind[q.op] = ledger.kind('unpin') AND o_free[q.op])
                 GROUP BY 1, 2, 3 ORDER BY 1, 2, 3
            ON CONFLICT (event, dimension, key) DO UPDATE SET n = t.n + excluded.n
            RETURNING n)
        SELECT min(a.n), max(a.n) INTO v_min, v_max FROM added a;
        IF v_min < 0 THEN
            RAISE EXCEPTION 'flush: a quota counter fell below 0' USING ERRCODE = 'integrity_constraint_violation';
        END IF;
        IF v_max > (SELECT min(lim) FROM unnest(q_limit) lim) THEN
            SELECT array_agg(t.event || '/' || t.dimension || '/' || t.key), array_agg(t.n) INTO v_keys, v_sums
              FROM (SELECT o_event[q.op] AS event, q.dimension, q.key, min(q.lim) AS lim
                      FROM unnest(q_op, q_dimension, q_key, q_limit) q(op, dimension, key, lim)
                     WHERE o_kind[q.op] = ledger.kind('hold') AND v_out[q.op] = 0 GROUP BY 1, 2, 3) m
              JOIN ledger.quota t ON t.event = m.event AND t.dimension = m.dimension AND t.key = m.key
             WHERE t.n > m.lim;
            IF v_keys IS NOT NULL THEN
                v_out := ledger.flush_over(v_out, v_keys, v_sums, o_kind, o_event, o_quantity, q_op, q_dimension,
                    q_key, q_limit);
            END IF;
        END IF;
    END IF;

    -- Write the hold rows. Units that a hold's row lists are checked before the row changes.
    v_moved := 0;
    IF n_pin + n_release + n_expire > 0 AND true = ANY (o_area) THEN
        v_moved := ledger.flush_units(v_out, o_kind, o_area, o_event, o_segment, o_hold, o_generation, o_order,
            o_attempt, s_op, s_seat, s_ver, s_from, s_type);
    END IF;
    IF n_hold > 0 THEN
        INSERT INTO ledger.holds(id, event, segment, part, state, generation, quantity, quota_dims, quota_keys,
            quota_limits, quota_seats, deadline, max_expires_at, request_scope, request_key, request_fingerprint, units,
            unit_types)
            SELECT o_hold[o.i], o_event[o.i], o_segment[o.i], w_part[o_w[o.i]], ledger.hold_state('held'),
                   o_generation[o.i], o_quantity[o.i], q_dimension[o.q_lo:o.q_hi], q_key[o.q_lo:o.q_hi],
                   q_limit[o.q_lo:o.q_hi], q_seat[o.q_lo:o.q_hi], o_deadline[o.i], o_max[o.i], o_scope[o.keyed],
                   o_key[o.keyed], o_fingerprint[o.keyed], s_seat[o.s_lo:o.s_hi], s_type[o.s_lo:o.s_hi]
              -- A null subscript yields null.
              FROM (SELECT i, o_q_lo[i] AS q_lo, o_q_hi[i] AS q_hi,
                           CASE WHEN v_compact AND o_key[i] <> c_none THEN i END AS keyed,
                           CASE WHEN v_compact AND o_area[i] THEN width_bucket(i - 1, s_op) + 1 END AS s_lo,
                           width_bucket(i, s_op) AS s_hi
                      FROM unnest(array_positions(o_kind, ledger.kind('hold'))) i WHERE v_out[i] = 0 OFFSET 0) o;
    END IF;
    IF n_extend + n_order + n_pin + n_unpin + n_release + n_expire + n_sell > 0 THEN
        UPDATE ledger.holds h SET
               deadline = CASE o.kind WHEN ledger.kind('extend') THEN o_deadline[o.i] ELSE h.deadline END,
               remaining_ms = CASE WHEN o.kind <> ledger.kind('extend') THEN h.remaining_ms END,
               order_id = CASE o.kind WHEN ledger.kind('order') THEN o_order[o.i] ELSE h.order_id END,
               attempt = CASE o.kind WHEN ledger.kind('pin') THEN o_attempt[o.i] ELSE h.attempt END,
               units = CASE WHEN o.kind <> ledger.kind('pin') THEN h.units END,
               unit_types = CASE WHEN o.kind <> ledger.kind('pin') THEN h.unit_types END,
               state = CASE WHEN o.kind IN (ledger.kind('extend'), ledger.kind('order'), ledger.kind('pin'))
                   THEN h.state ELSE ledger.hold_state('ended') END,
               ended_seats = CASE WHEN o.kind IN (ledger.kind('release'), ledger.kind('expire')) AND h.order_id IS NULL
                   THEN s_seat[width_bucket(o.i::int - 1, s_op) + 1:width_bucket(o.i::int, s_op)] END,
               ended_types = CASE WHEN o.kind IN (ledger.kind('release'), ledger.kind('expire')) AND h.order_id IS NULL
                   THEN s_type[width_bucket(o.i::int - 1, s_op) + 1:width_bucket(o.i::int, s_op)] END
          FROM unnest(o_kind) WITH ORDINALITY o(kind, i)
         WHERE v_out[o.i] = 0 AND h.id = ANY (ARRAY[o_hold[o.i]]) AND h.segment > 0
           AND (o.kind IN (ledger.kind('extend'), ledger.kind('order'), ledger.kind('pin'), ledger.kind('release'),
               ledger.kind('expire'), ledger.kind('sell')) OR o.kind = ledger.kind('unpin') AND o_free[o.i]);
    END IF;
    IF p_n[ledger.kind('unleg')] > 0 THEN
        PERFORM ledger.flush_ended_legs(v_out, o_kind, o_hold, o_generation, s_op, s_seat, s_type);
    END IF;

    -- Apply capacity transfers and allocation moves, update the segment counters, and check "sold out" against them.
    IF cardinality(g_op) > 0 THEN
        v_out := ledger.flush_grants(v_out, g_op, g_other, o_kind, o_hold, o_event, o_segment, o_quantity, o_w,
            w_part, w_seq);
    END IF;
    IF p_n[ledger.kind('allot')] > 0 THEN
        v_out := ledger.flush_allots(v_out, o_kind, o_hold, o_event, o_segment, o_area, o_quantity, o_generation,
            o_attempt, o_w, w_part, w_seq);
    END IF;
    IF c_kept THEN PERFORM ledger.flush_kept(1, v_out, o_event, o_segment, o_area, s_op, s_from, s_type); END IF;
    IF cardinality(s_op) > 0 THEN
        v_count := ledger.flush_counters(v_out, o_kind, o_event, o_segment, o_area, s_op, s_seat, s_ver, s_from, s_to);
        IF v_compact THEN v_moved := v_moved + v_count; END IF;
    END IF;
    IF c_kept THEN PERFORM ledger.flush_kept(-1, v_out, o_event, o_segment, o_area, s_op, s_to, s_type); END IF;
    IF ledger.refusal('sold_out') = ANY (o_refused) THEN
        v_out := ledger.flush_sold_out(v_out, o_kind, o_refused, o_event, o_segment);
    END IF;

    -- Seats: each must have the version, state and allocation that the owner expects, and belong to the hold and its
    -- generation. A pin must match its order and attempt; only a later attempt of the same order can replace it.
    IF n_hold < cardinality(o_kind) OR false = ANY (o_area) OR c_adoption THEN -- new units have no rows yet
        UPDATE ledger.seats t SET
               state = s_to[s.i], ver = s_ver[s.i], type = s_type[s.i] & 255,
               allocation = CASE o_kind[s.op] WHEN ledger.kind('allot') THEN o_attempt[s.op] ELSE t.allocation END,
               hold = CASE WHEN s_to[s.i] <> ledger.seat_state('available') THEN o_hold[s.op] END,
               generation = o_generation[s.op],
               order_id = CASE WHEN s_to[s.i] >= ledger.seat_state('paying') THEN o_order[s.op] END,
               attempt = CASE WHEN s_to[s.i] >= ledger.seat_state('paying') THEN o_attempt[s.op] ELSE 0 END
          FROM unnest(s_op) WITH ORDINALITY s(op, i)
         WHERE v_out[s.op] = 0 AND t.event = o_event[s.op] AND t.seat = s_seat[s.i] AND t.ver = s_ver[s.i] - 1
           AND t.state = s_from[s.i] AND t.allocation = s_type[s.i] >> 8 AND CASE
               WHEN o_kind[s.op] IN (ledger.kind('hold'), ledger.kind('leg'), ledger.kind('allot'))
                   THEN NOT o_area[s.op] OR c_adoption
               WHEN t.hold <> o_hold[s.op] OR t.generation <> o_generation[s.op] THEN false
               WHEN o_kind[s.op] IN (ledger.kind('unpin'), ledger.kind('sell'), ledger.kind('refund'))
                   THEN t.order_id = o_order[s.op] AND t.attempt = o_attempt[s.op]
               WHEN o_kind[s.op] = ledger.kind('pin') AND t.state = ledger.seat_state('paying')
                   THEN t.order_id = o_order[s.op] AND t.attempt < o_attempt[s.op]
               ELSE true END;
        GET DIAGNOSTICS v_count = ROW_COUNT;
        v_moved := v_moved + v_count;
    END IF;
    -- New units get their rows, unless their hold's row lists them. The journal rejects a reused number.
    IF (n_hold > 0 AND NOT v_compact OR p_n[ledger.kind('leg')] > 0) AND true = ANY (o_area) THEN
        INSERT INTO ledger.seats(event, seat, segment, label, category, state, ver, type, allocation, hold, generation)
            SELECT g.event, s_seat[s.i], g.segment, g.name || '#' || (s_seat[s.i] & 16777215), coalesce(g.category, 0),
                ledger.seat_state('held'), 1, s_type[s.i] & 255, s_type[s.i] >> 8, o_hold[s.op], o_generation[s.op]
              FROM unnest(s_op) WITH ORDINALITY s(op, i)
              JOIN ledger.segments g ON g.event = o_event[s.op] AND g.segment = o_segment[s.op]
             WHERE v_out[s.op] = 0 AND o_area[s.op] AND s_ver[s.i] = 1
               AND (o_kind[s.op] = ledger.kind('leg') OR o_kind[s.op] = ledger.kind('hold') AND NOT v_compact);
        GET DIAGNOSTICS v_count = ROW_COUNT;
        v_moved := v_moved + v_count;
    END IF;

    -- Append to the journal, and record sales.
    IF n_sell > 0 THEN
        v_prices := ARRAY(SELECT CASE WHEN o_kind[s.op] = ledger.kind('sell') THEN (SELECT l.face + l.fee + l.tax
                    FROM ledger.order_lines l WHERE l.order_id = o_order[s.op] AND l.seat = s_seat[s.i]) END
            FROM unnest(s_op) WITH ORDINALITY s(op, i) ORDER BY s.i);
    END IF;
    INSERT INTO ledger.seat_movements(part, seq, row_no, epoch, event, seat, seat_ver, kind, from_state, to_state, hold,
        order_id, attempt, price, occurred_at)
        SELECT w_part[o_w[s.op]], w_seq[o_w[s.op]], s.i, w_epoch[o_w[s.op]], o_event[s.op], s_seat[s.i], s_ver[s.i],
            o_kind[s.op], s_from[s.i], s_to[s.i], o_hold[s.op],
            CASE WHEN ledger.names_order(o_kind[s.op]) THEN o_order[s.op] END,
            CASE WHEN ledger.names_order(o_kind[s.op]) THEN o_attempt[s.op] ELSE 0 END,
            CASE WHEN o_kind[s.op] = ledger.kind('sell') THEN v_prices[s.i] ELSE 0 END, p_now
          FROM unnest(s_op) WITH ORDINALITY s(op, i) WHERE v_out[s.op] = 0;
    GET DIAGNOSTICS v_want = ROW_COUNT;
    IF v_moved <> v_want THEN
        RAISE EXCEPTION 'flush: % seats moved, % expected: memory and ledger disagree', v_moved, v_want
            USING ERRCODE = 'integrity_constraint_violation';
    END IF;
    IF n_sell > 0 THEN
        INSERT INTO ledger.sales(event, seat, sold_ver, order_id, hold, price, part, sold_seq)
            SELECT o_event[s.op], s_seat[s.i], s_ver[s.i], o_order[s.op], o_hold[s.op], v_prices[s.i],
                   w_part[o_w[s.op]], w_seq[o_w[s.op]]
              FROM unnest(s_op) WITH ORDINALITY s(op, i) WHERE o_kind[s.op] = ledger.kind('sell') AND v_out[s.op] = 0;
        IF v_quarantine THEN
            UPDATE ledger.quarantine q SET resolution = 'completed', resolved_at = p_now
              FROM unnest(s_op, s_seat) s(op, seat)
             WHERE o_kind[s.op] = ledger.kind('sell') AND v_out[s.op] = 0 AND q.event = o_event[s.op]
               AND q.seat = s.seat AND q.order_id = o_order[s.op] AND q.resolution IS NULL;
        END IF;
    END IF;
    IF n_refund > 0 THEN
        UPDATE ledger.sales x SET ended_seq = w_seq[o_w[s.op]]
          FROM unnest(s_op, s_seat, s_ver) s(op, seat, ver)
         WHERE o_kind[s.op] = ledger.kind('refund') AND v_out[s.op] = 0 AND x.event = o_event[s.op]
           AND x.seat = s.seat AND x.ended_seq IS NULL;
        GET DIAGNOSTICS v_count = ROW_COUNT;
        SELECT count(*) INTO v_want FROM unnest(s_op) s(op)
            WHERE o_kind[s.op] = ledger.kind('refund') AND v_out[s.op] = 0;
        IF v_count <> v_want THEN
            RAISE EXCEPTION 'flush: % sales ended, % expected', v_count, v_want
                USING ERRCODE = 'integrity_constraint_violation';
        END IF;
    END IF;
    -- A multi-segment hold ends when its last seat is sold.
    IF cardinality(t_op) > 0 AND n_sell > 0 THEN
        UPDATE ledger.holds h SET state = ledger.hold_state('ended'), decided_at = p_now
          FROM unnest(t_op) t(op)
         WHERE o_kind[t.op] = ledger.kind('sell') AND v_out[t.op] = 0 AND h.id = o_hold[t.op] AND h.id = ANY (o_hold)
           AND h.state + 0 = ledger.hold_state('held')
           AND NOT EXISTS (SELECT 1 FROM ledger.order_lines l,
               LATERAL (SELECT x.state FROM ledger.seats x WHERE x.event = h.event AND x.seat = l.seat OFFSET 0) s
                            WHERE l.order_id = o_order[t.op] AND s.state <> ledger.seat_state('sold'));
    END IF;

    IF n_expire + n_sell + n_refund + p_n[ledger.kind('allot')] > 0 THEN
        PERFORM ledger.feed_stage_flush(v_out, o_kind, o_event, o_hold, p_now);
    END IF;

    -- Open orders on active holds.
    IF n_order > 0 THEN
        INSERT INTO ledger.order_events(order_id, ver, from_state, to_state, event, at)
            SELECT o_order[n.op], 1, ledger.order_state('none'), ledger.order_state('pending_payment'), 'open', p_now
              FROM unnest(n_op) n(op) WHERE v_out[n.op] = 0;
        INSERT INTO ledger.order_lines(order_id, seat, type, face, fee, tax, tax_rate, fee_tax_rate, fee_tax,
            list_face, list_fee, list_tax)
            SELECT o_order[l_op[l.i]], l.seat, l.type, l.face, l.fee, l.tax, l.tax_rate, l.fee_tax_rate, l.fee_tax,
                   l.list_face, l.list_fee, l.list_tax
              FROM ledger.decode_lines(l_seat, l_type, l_face, l_fee, l_tax) l WHERE v_out[l_op[l.i]] = 0;
        INSERT INTO ledger.orders(id, event, hold, state, ver, buyer_ref, total, currency, hold_until, client_ip,
            created_at, updated_at, reference, metadata)
            SELECT o_order[n.op], o_event[n.op], o_hold[n.op], ledger.order_state('pending_payment'), 1, n.buyer,
                   (SELECT sum(l_face[i] + l_fee[i] + l_tax[i]) FROM unnest(array_positions(l_op, n.op)) i),
                   n.currency, h.deadline, nullif(n.ip, '')::inet, p_now, p_now, h.reference, h.metadata
              FROM unnest(n_op, n_buyer, n_currency, n_ip) n(op, buyer, currency, ip)
              JOIN ledger.holds h ON h.id = o_hold[n.op] WHERE v_out[n.op] = 0;
    END IF;

    -- Store the new keys that no hold's row contains. A retryable outcome is not stored, so that the request can be
    -- retried with the same key.
    IF c_keys > 0 AND NOT (v_compact AND n_hold = cardinality(o_kind) AND v_out = v_fresh) THEN
        INSERT INTO ledger.idempotency(scope, key, fingerprint, part, seq, row_no, kind, hold, order_id, refused,
            expires_at)
            SELECT o_scope[i], o_key[i], o_fingerprint[i], w_part[o_w[i]], w_seq[o_w[i]], i - w_lo[o_w[i]], o_kind[i],
                   o_hold[i], nullif(o_order[i], c_none), o_refused[i], p_now + interval '24 hours'
              FROM generate_subscripts(o_key, 1) i
             WHERE o_key[i] <> c_none AND v_fresh[i] = 0
               AND v_out[i] NOT IN (ledger.outcome('order_locked'), ledger.outcome('limit_busy'))
               AND NOT (v_compact AND o_kind[i] = ledger.kind('hold') AND v_out[i] = 0);
    END IF;

    -- Append one hash-chained row per partition, and update each partition row once.
    v_bytes := ledger.int2s(v_out);
    IF c_single AND v_status[1] = 1 THEN
        v_hash := ledger.batch_hash(w_part[1], w_seq[1], w_epoch[1], p_batch, v_prev[1], w_digest[1], v_bytes);
        INSERT INTO ledger.flush_batches(part, seq, epoch, batch, digest, outcomes, prev_hash, hash, source_addr)
            VALUES (w_part[1], w_seq[1], w_epoch[1], p_batch, w_digest[1], v_bytes, v_prev[1], v_hash,
                inet_client_addr());
        UPDATE ledger.part p SET applied_seq = w_seq[1], head_hash = v_hash WHERE p.part = w_part[1];
        RETURN int2send(1::smallint) || v_bytes;
    END IF;
    WITH b AS (
        INSERT INTO ledger.flush_batches(part, seq, epoch, batch, digest, outcomes, prev_hash, hash, source_addr)
            SELECT w_part[i], w_seq[i], w_epoch[i], p_batch, w_digest[i], x.o, v_prev[i],
                   ledger.batch_hash(w_part[i], w_seq[i], w_epoch[i], p_batch, v_prev[i], w_digest[i], x.o),
                   inet_client_addr()
              FROM generate_subscripts(w_part, 1) i,
                   LATERAL (SELECT substr(v_bytes, 2 * w_lo[i] - 1, 2 * (w_hi[i] - w_lo[i] + 1)) AS o) x
             WHERE v_status[i] = 1
            RETURNING part, seq, hash)
    UPDATE ledger.part p SET applied_seq = b.seq, head_hash = b.hash FROM b WHERE p.part = b.part;

    RETURN ledger.int2s(v_status) || v_bytes;
END $$;
