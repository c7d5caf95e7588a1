-- The steps of ledger.flush that concern allocations; stock_flush.sql explains the arrays.

-- Applies the steps of allocation moves, once per segment. In such an operation, hold is the move's ID, generation the
-- source allocation and attempt the target. ledger.flush updates the seats, as for any other operation.
CREATE OR REPLACE FUNCTION ledger.flush_allots(v_out smallint[], o_kind smallint[], o_hold uuid[], o_event int[],
    o_segment int[], o_area boolean[], o_quantity int[], o_source int[], o_target int[], o_w int[], w_part int[],
    w_seq bigint[]) RETURNS smallint[] LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    v_more int;
BEGIN
    FOR i IN 1..cardinality(o_kind) LOOP
        CONTINUE WHEN o_kind[i] <> ledger.kind('allot') OR v_out[i] <> 0;
        INSERT INTO ledger.move_steps(move, event, segment, source, target, n, part, seq)
            VALUES (o_hold[i], o_event[i], o_segment[i], o_source[i], o_target[i], o_quantity[i], w_part[o_w[i]],
                w_seq[o_w[i]]) ON CONFLICT DO NOTHING;
        IF NOT FOUND THEN
            v_out[i] := ledger.outcome('replay');
            CONTINUE;
        END IF;
        IF NOT EXISTS (SELECT 1 FROM ledger.moves m WHERE m.id = o_hold[i] AND m.event + 0 = o_event[i]
            AND m.state = 'running' AND m.target = greatest(o_target[i], 0)
            AND m.resize = (least(o_source[i], o_target[i]) < 0)
            AND (m.quantity = 0 OR m.quantity >= (SELECT sum(x.n) FROM ledger.move_steps x WHERE x.move = m.id))) THEN
            RAISE EXCEPTION 'flush: move % does not include this step of segment %', o_hold[i], o_segment[i]
                USING ERRCODE = 'integrity_constraint_violation';
        END IF;
        CONTINUE WHEN NOT o_area[i];
        v_more := o_quantity[i] * ((o_source[i] < 0)::int - (o_target[i] < 0)::int);
        UPDATE ledger.segments g SET capacity = g.capacity + v_more, added = g.added + v_more,
               kept = g.kept + o_quantity[i] * ((o_target[i] > 0)::int - (o_source[i] > 0)::int)
         WHERE g.event = o_event[i] AND g.segment = o_segment[i];
        PERFORM ledger.area_allocation_add(o_event[i], o_segment[i], o_source[i], -o_quantity[i], 0);
        PERFORM ledger.area_allocation_add(o_event[i], o_segment[i], o_target[i], o_quantity[i], 0);
    END LOOP;
    RETURN v_out;
END $$;

-- Adjusts the counters of an area's named allocation. Their check constraint is the final safeguard.
CREATE OR REPLACE FUNCTION ledger.area_allocation_add(p_event int, p_segment int, p_allocation int, p_capacity int,
    p_taken int) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    IF p_allocation <= 0 THEN RETURN; END IF;
    UPDATE ledger.area_allocations a SET capacity = a.capacity + p_capacity, taken = a.taken + p_taken
     WHERE a.event = p_event AND a.segment = p_segment AND a.allocation = p_allocation;
    IF NOT FOUND THEN
        INSERT INTO ledger.area_allocations(event, segment, allocation, capacity, taken)
            VALUES (p_event, p_segment, p_allocation, p_capacity, p_taken);
    END IF;
END $$;

-- Counts the units of named allocations that are taken (p_sign 1) or freed (-1). The flush counts the former before it
-- updates the segment counters and the latter afterwards, so that the segment's check holds after each statement.
CREATE OR REPLACE FUNCTION ledger.flush_kept(p_sign int, v_out smallint[], o_event int[], o_segment int[],
    o_area boolean[], s_op int[], s_free smallint[], s_type smallint[]) RETURNS void LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    r record;
BEGIN
    FOR r IN SELECT o_event[s.op] AS event, o_segment[s.op] AS segment, s.type >> 8 AS allocation,
                    p_sign * count(*)::int AS n
               FROM unnest(s_op, s_free, s_type) s(op, state, type)
              WHERE v_out[s.op] = 0 AND o_area[s.op] AND s.type >> 8 > 0 AND s.state = ledger.seat_state('available')
              GROUP BY 1, 2, 3 LOOP
        UPDATE ledger.segments g SET kept = g.kept - r.n WHERE g.event = r.event AND g.segment = r.segment;
        PERFORM ledger.area_allocation_add(r.event, r.segment, r.allocation, 0, r.n);
    END LOOP;
END $$;

-- Denies a session to nodes that do not support allocations once any move exists, because they would sell held-back
-- seats.
CREATE OR REPLACE FUNCTION ledger.refuse_old_session() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    IF EXISTS (SELECT 1 FROM ledger.moves m WHERE m.state <> 'cancelled') THEN
        RAISE EXCEPTION 'stock was moved between allocations, which node % does not support: upgrade it', NEW.node;
    END IF;
    RETURN NEW;
END $$;
CREATE OR REPLACE TRIGGER knows_allocations BEFORE INSERT ON ledger.sess FOR EACH ROW WHEN (NOT NEW.allots)
    EXECUTE FUNCTION ledger.refuse_old_session();
