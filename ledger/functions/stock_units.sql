-- Area units without a row in ledger.seats. At format level 2, a single-segment hold lists its units in its own row.
-- Its first pin moves them to ledger.seats, so the units of a hold that ends unpaid never get rows. The journal has
-- every unit's movements, and its unique versions keep a number from being reused.

CREATE OR REPLACE VIEW ledger.v_listed_units AS
SELECT h.event, u.seat::bigint AS seat, h.segment, (g.name || '#' || (u.seat & 16777215))::text AS label,
       coalesce(g.category, 0)::smallint AS category,
       (CASE h.state WHEN ledger.hold_state('held') THEN ledger.seat_state('held')
           ELSE ledger.seat_state('available') END)::smallint AS state,
       (CASE h.state WHEN ledger.hold_state('held') THEN 1 ELSE 2 END)::int AS ver,
       (u.type & 255)::smallint AS type, (CASE h.state WHEN ledger.hold_state('held') THEN h.id END)::uuid AS hold,
       h.generation, (u.type >> 8)::smallint AS allocation, h.id AS origin, h.part, h.state AS hold_state
  FROM ledger.holds h JOIN ledger.segments g ON g.event = h.event AND g.segment = h.segment,
       LATERAL (SELECT unnest(h.units) AS seat, unnest(h.unit_types) AS type) u
 WHERE h.units IS NOT NULL;
COMMENT ON VIEW ledger.v_listed_units IS
    'The rows that listed units would have in ledger.seats. origin is the hold that lists them.';

CREATE OR REPLACE VIEW ledger.v_seats AS
SELECT s.event, s.seat, s.segment, s.category, s.state, s.ver, s.type, s.hold, s.generation, s.order_id, s.attempt,
       s.allocation
  FROM ledger.seats s
 UNION ALL
SELECT g.event, u.seat, g.segment, u.category, u.state, u.ver, u.type, u.hold, u.generation, NULL, 0, u.allocation
  FROM ledger.segments g, LATERAL (SELECT x.* FROM ledger.v_listed_units x WHERE x.part = g.part
           AND x.hold_state = ledger.hold_state('held') AND x.event = g.event AND x.segment = g.segment OFFSET 0) u
 WHERE g.area;
COMMENT ON VIEW ledger.v_seats IS
    'ledger.seats with the listed units that are held, for queries by event or segment.';

CREATE OR REPLACE VIEW ledger.v_seat_by_id AS
SELECT s.event, s.seat, s.label, s.category, s.state, s.hold, s.order_id, s.allocation FROM ledger.seats s
 UNION ALL
SELECT m.event, m.seat, u.label, u.category, u.state, u.hold, NULL, u.allocation
  FROM ledger.seat_movements m,
       LATERAL (SELECT x.* FROM ledger.v_listed_units x WHERE x.origin = m.hold AND x.seat = m.seat OFFSET 0) u
 WHERE m.seat_ver = 1;
COMMENT ON VIEW ledger.v_seat_by_id IS
    'ledger.seats with all listed units, for lookups by event and seat.';

GRANT SELECT ON ledger.v_listed_units, ledger.v_seats, ledger.v_seat_by_id
    TO ledger_stockd, ledger_checkout, ledger_finance, ledger_closer, ledger_audit;

-- Checks the operations of a flush that pin or free listed units, and returns the number of their units. Each must name
-- exactly the units of its hold. Pinned units get their rows; ledger.flush then removes them from the hold's row.
CREATE OR REPLACE FUNCTION ledger.flush_units(v_out smallint[], o_kind smallint[], o_area boolean[], o_event int[],
    o_segment int[], o_hold uuid[], o_generation int[], o_order uuid[], o_attempt int[], s_op int[], s_seat bigint[],
    s_ver int[], s_from smallint[], s_type smallint[]) RETURNS bigint LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    v_count bigint;
BEGIN
    WITH moved AS (
        SELECT o.i, generate_series(o.lo, o.hi) AS s
          FROM (SELECT i, width_bucket(i - 1, s_op) + 1 AS lo, width_bucket(i, s_op) AS hi
                  FROM unnest(array_positions(o_area, true)) i WHERE v_out[i] = 0
                   AND o_kind[i] IN (ledger.kind('pin'), ledger.kind('release'), ledger.kind('expire')) OFFSET 0) o,
               LATERAL (SELECT x.* FROM ledger.holds x WHERE x.id = o_hold[o.i] OFFSET 0) h
         WHERE h.units = s_seat[o.lo:o.hi] AND h.unit_types = s_type[o.lo:o.hi]::int[]
           AND h.state = ledger.hold_state('held') AND h.generation = o_generation[o.i] AND h.event = o_event[o.i]
           AND h.segment = o_segment[o.i] AND 2 = ALL (s_ver[o.lo:o.hi])
           AND ledger.seat_state('held') = ALL (s_from[o.lo:o.hi])),
    pinned AS (
        INSERT INTO ledger.seats(event, seat, segment, label, category, state, ver, type, allocation, hold, generation,
            order_id, attempt)
            SELECT g.event, s_seat[m.s], g.segment, g.name || '#' || (s_seat[m.s] & 16777215), coalesce(g.category, 0),
                   ledger.seat_state('paying'), 2, s_type[m.s] & 255, s_type[m.s] >> 8, o_hold[m.i], o_generation[m.i],
                   o_order[m.i], o_attempt[m.i]
              FROM moved m JOIN ledger.segments g ON g.event = o_event[m.i] AND g.segment = o_segment[m.i]
             WHERE o_kind[m.i] = ledger.kind('pin'))
    SELECT count(*) INTO v_count FROM moved;
    RETURN v_count;
END $$;

-- Moves the listed units among p_seats to ledger.seats, with the other units of their holds. The recovery from a loss
-- calls it, so that it needs to handle only rows. The caller has locked the event's partitions.
CREATE OR REPLACE FUNCTION ledger.write_unit_rows(p_event int, p_seats bigint[]) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    v_holds uuid[] := ARRAY(SELECT DISTINCT m.hold FROM ledger.seat_movements m
        WHERE m.event = p_event AND m.seat = ANY (p_seats) AND m.seat_ver = 1);
BEGIN
    INSERT INTO ledger.seats(event, seat, segment, label, category, state, ver, type, allocation, hold, generation)
        SELECT u.event, u.seat, u.segment, u.label, u.category, u.state, u.ver, u.type, u.allocation, u.hold,
               u.generation
          FROM unnest(v_holds) h(id),
               LATERAL (SELECT x.* FROM ledger.v_listed_units x WHERE x.origin = h.id OFFSET 0) u;
    UPDATE ledger.holds h SET units = NULL, unit_types = NULL WHERE h.id = ANY (v_holds) AND h.units IS NOT NULL;
END $$;
