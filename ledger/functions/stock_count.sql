-- The places that another segment of its area has given to a segment, and that it has not taken yet. They are free, and
-- in no segment's capacity: whoever counts the places of an area adds them.
CREATE OR REPLACE FUNCTION ledger.arriving(p_area boolean, p_event int, p_segment int) RETURNS int
    LANGUAGE sql STABLE AS $$
SELECT coalesce(sum(x.n), 0)::int FROM ledger.grants x
 WHERE p_area AND x.event = p_event AND x.to_seg = p_segment AND x.taken_part IS NULL
$$;
