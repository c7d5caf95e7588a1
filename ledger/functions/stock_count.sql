-- Returns the capacity in transit to a segment from others of its area. It is free but belongs to no segment, so any
-- total for an area must add it.
CREATE OR REPLACE FUNCTION ledger.arriving(p_area boolean, p_event int, p_segment int) RETURNS int
    LANGUAGE sql STABLE AS $$
SELECT coalesce(sum(x.n), 0)::int FROM ledger.grants x
 WHERE p_area AND x.event = p_event AND x.to_seg = p_segment AND x.taken_part IS NULL
$$;
