-- The quarantine keeps seats off sale whose pin or sale the ledger has lost. A numbered seat is blocked by its ID. A
-- lost area unit also reserves capacity in one segment of its area, so that the partition's fence protects the count.

-- Returns the capacity of an area's segment that is neither reserved by the quarantine nor taken by a unit in state
-- p_from or later. A quarantined unit whose own hold survived counts once. The result is negative if the segment is
-- overbooked.
CREATE OR REPLACE FUNCTION ledger.quarantine_room(p_event int, p_segment int, p_from smallint) RETURNS int
    LANGUAGE sql VOLATILE AS $$
    SELECT (g.capacity - g.sold - CASE WHEN p_from <= ledger.seat_state('paying') THEN g.paying ELSE 0 END
            - CASE WHEN p_from = ledger.seat_state('held') THEN g.held
                ELSE -ledger.arriving(true, p_event, p_segment) END
            - (SELECT count(DISTINCT (q.seat, q.hold)) FROM ledger.quarantine q
                WHERE q.event = p_event AND q.segment = p_segment AND q.resolution IS NULL
                  AND NOT EXISTS (SELECT 1 FROM ledger.seats s WHERE s.event = q.event AND s.seat = q.seat
                      AND s.hold = q.hold AND s.state >= p_from OFFSET 0)))::int
      FROM ledger.segments g WHERE g.event = p_event AND g.segment = p_segment
$$;

-- Quarantines the evidence that is not in the quarantine yet, and returns the number of new unresolved rows. A seat
-- that was released as unpaid returns if later evidence shows it as sold. The caller has locked all partitions.
CREATE OR REPLACE FUNCTION ledger.quarantine_evidence() RETURNS int LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    r record;
    v_left int := 0; -- how many more units of the area v_home fit into v_segment
    v_event int;
    v_home int;
    v_segment int;
    v_count int := 0;
BEGIN
    PERFORM ledger.write_unit_rows(e.id, array_agg(x.seat))
       FROM ledger.loss_evidence x JOIN ledger.events e ON e.uid = x.event_uid GROUP BY e.id;
    UPDATE ledger.quarantine q SET state = x.state
      FROM ledger.loss_evidence x JOIN ledger.events e ON e.uid = x.event_uid
     WHERE (q.event, q.seat, q.order_id, q.attempt) = (e.id, x.seat, x.order_id, x.attempt) AND q.state < x.state
       AND q.resolution IS DISTINCT FROM 'released';
    -- Units whose row survived come first, because they cannot be counted in another segment.
    FOR r IN SELECT e.id AS event, x.seat, x.order_id, x.attempt, x.state, x.hold, g.segment, g.home,
                    g.area AND s.hold IS DISTINCT FROM x.hold AS movable,
                    coalesce(s.state = ledger.seat_state('sold') AND s.order_id = x.order_id, false) AS completed
               FROM ledger.loss_evidence x JOIN ledger.events e ON e.uid = x.event_uid
               JOIN ledger.segments g ON g.event = e.id AND g.segment = x.seat >> 24
               LEFT JOIN ledger.seats s ON s.event = e.id AND s.seat = x.seat
              WHERE NOT EXISTS (SELECT 1 FROM ledger.quarantine q WHERE q.event = e.id AND q.seat = x.seat
                  AND q.order_id = x.order_id AND q.attempt = x.attempt AND q.state >= x.state)
              ORDER BY movable, e.id, g.home, x.seat LOOP
        IF r.movable AND NOT r.completed THEN
            -- The transfers that gave the unit's segment its capacity may be lost too. Prefer free capacity, then held
            -- capacity, then pinned capacity.
            IF v_left <= 0 OR (r.event, r.home) IS DISTINCT FROM (v_event, v_home) THEN
                SELECT x.segment, x.room INTO v_segment, v_left
                  FROM (SELECT g.segment, f.state, ledger.quarantine_room(g.event, g.segment, f.state::smallint) AS room
                          FROM ledger.segments g, generate_series(1, 3) f(state)
                         WHERE g.event = r.event AND g.home = r.home OFFSET 0) x
                 ORDER BY x.room > 0 DESC, x.state, x.segment = r.segment DESC, x.room DESC, x.segment LIMIT 1;
                v_event := r.event;
                v_home := r.home;
            END IF;
            v_left := v_left - 1;
            r.segment := v_segment;
        END IF;
        INSERT INTO ledger.quarantine(event, seat, order_id, attempt, state, hold, segment, resolution, resolved_at)
            VALUES (r.event, r.seat, r.order_id, r.attempt, r.state, r.hold, r.segment,
                CASE WHEN r.completed THEN 'completed' END, CASE WHEN r.completed THEN clock_timestamp() END)
            ON CONFLICT (event, seat, order_id, attempt) DO UPDATE SET state = excluded.state,
                segment = excluded.segment, resolution = excluded.resolution, resolved_at = excluded.resolved_at;
        v_count := v_count + (NOT r.completed)::int;
    END LOOP;
    -- A late payment that waits for seats would get other ones or be refunded, although it may have bought these.
    FOR r IN DELETE FROM ledger.late_payments l WHERE l.state IN ('looking', 'offered', 'accepted')
                 AND ledger.order_awaits_adoption(l.order_id) RETURNING l.order_id, l.attempt LOOP
        PERFORM ledger.order_move(r.order_id, ledger.order_state('paying'), ledger.order_state('expired'), 'deadline',
            r.attempt, 'its seats are in quarantine', NULL, clock_timestamp());
    END LOOP;
    RETURN v_count;
END $$;

-- Rejects the operations of a flush that would take a quarantined seat or reserved capacity. Every released node
-- treats the outcome of a hold, leg or grant as "retry", and that of a pin or sale as final. Only a sale to the very
-- order and attempt that the quarantine names passes: its pin survived, and it issues the same tickets again.
CREATE OR REPLACE FUNCTION ledger.flush_quarantine(v_out smallint[], o_kind smallint[], o_event int[], o_segment int[],
    o_area boolean[], o_quantity int[], o_order uuid[], o_attempt int[], s_op int[], s_seat bigint[],
    s_from smallint[]) RETURNS smallint[] LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    v_rejected int[];
    v_keys text[] := '{}'; -- event/segment/state
    v_rooms int[] := '{}'; -- by key; null if the segment reserves nothing
    v_key text;
    v_from smallint;
    k int;
BEGIN
    v_rejected := ARRAY(SELECT s.op FROM unnest(s_op, s_seat) s(op, seat)
         WHERE v_out[s.op] = 0
           AND o_kind[s.op] IN (ledger.kind('hold'), ledger.kind('leg'), ledger.kind('pin'), ledger.kind('sell'))
           AND EXISTS (SELECT 1 FROM ledger.quarantine q WHERE q.event = o_event[s.op] AND q.seat = s.seat
               AND q.resolution IS NULL AND (o_kind[s.op] <> ledger.kind('sell')
                   OR (q.order_id, q.attempt) <> (o_order[s.op], o_attempt[s.op])) OFFSET 0));
    FOR i IN 1..cardinality(o_kind) LOOP
        CONTINUE WHEN v_out[i] <> 0;
        IF i <> ALL (v_rejected) THEN
            CONTINUE WHEN NOT o_area[i];
            v_from := CASE WHEN o_kind[i] IN (ledger.kind('hold'), ledger.kind('leg'), ledger.kind('grant_out'))
                    THEN ledger.seat_state('held')
                WHEN o_kind[i] = ledger.kind('pin') AND s_from[array_position(s_op, i)] = ledger.seat_state('held')
                    THEN ledger.seat_state('paying') END;
            CONTINUE WHEN v_from IS NULL;
            v_key := o_event[i] || '/' || o_segment[i] || '/' || v_from;
            IF v_key <> ALL (v_keys) THEN
                v_keys := v_keys || v_key;
                v_rooms := v_rooms || (SELECT ledger.quarantine_room(o_event[i], o_segment[i], v_from)
                    FROM ledger.quarantine q
                    WHERE q.event = o_event[i] AND q.segment = o_segment[i] AND q.resolution IS NULL LIMIT 1);
            END IF;
            k := array_position(v_keys, v_key);
            IF v_rooms[k] IS NULL OR v_rooms[k] >= o_quantity[i] THEN
                v_rooms[k] := v_rooms[k] - o_quantity[i];
                CONTINUE;
            END IF;
        END IF;
        v_out[i] := CASE WHEN o_kind[i] = ledger.kind('hold') THEN ledger.outcome('limit_busy')
            WHEN ledger.names_order(o_kind[i]) THEN ledger.outcome('order_no') ELSE ledger.outcome('order_locked') END;
    END LOOP;
    RETURN v_out;
END $$;

-- Whether a seat of the order is quarantined for another order or attempt.
CREATE OR REPLACE FUNCTION ledger.order_contested(p_order uuid, p_event int, p_attempt int) RETURNS boolean
    LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN EXISTS (SELECT 1 FROM ledger.order_lines l,
        LATERAL (SELECT 1 FROM ledger.quarantine q WHERE q.event = p_event AND q.seat = l.seat AND q.resolution IS NULL
            AND (q.order_id, q.attempt) <> (p_order, p_attempt) OFFSET 0) x WHERE l.order_id = p_order);
END $$;

-- Whether the buyer of an order may hold tickets although no payment in the ledger pays the order. Such an order's
-- payment is neither refunded nor used for other seats until the operator adopts it or releases the seats.
CREATE OR REPLACE FUNCTION ledger.order_awaits_adoption(p_order uuid) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
BEGIN
    RETURN EXISTS (SELECT 1 FROM ledger.quarantine q WHERE q.order_id = p_order
            AND (q.resolution IS NULL OR q.resolution = 'adopted' AND EXISTS (SELECT 1 FROM ledger.tickets t
                WHERE t.event = q.event AND t.seat = q.seat AND t.voided_at IS NULL
                  AND ledger.is_placeholder(t.order_id) OFFSET 0)))
        AND NOT EXISTS (SELECT 1 FROM ledger.payments p WHERE p.order_id = p_order AND p.placed);
END $$;

-- Returns the series of an organiser's next invoice. Each recovery from a loss changes the suffix.
CREATE OR REPLACE FUNCTION ledger.current_series(p_base text) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT left(p_base, 63 - length(i.invoice_suffix)) || i.invoice_suffix FROM ledger.identity i WHERE i.one
$$;

CREATE OR REPLACE FUNCTION ledger.orphan_refunds_paused() RETURNS boolean LANGUAGE sql STABLE AS $$
    SELECT lost_after IS NOT NULL FROM ledger.identity WHERE one
$$;
