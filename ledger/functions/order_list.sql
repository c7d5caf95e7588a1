-- Lists of orders.

-- Returns the providers that have payments. It reads one index entry for each.
CREATE OR REPLACE FUNCTION ledger.payment_providers() RETURNS text[] LANGUAGE sql STABLE AS $$
    WITH RECURSIVE providers(name) AS (
        SELECT min(a.provider) FROM ledger.payments a
         UNION ALL
        SELECT (SELECT min(b.provider) FROM ledger.payments b WHERE b.provider > v.name) FROM providers v
         WHERE v.name IS NOT NULL)
    SELECT ARRAY(SELECT v.name FROM providers v WHERE v.name IS NOT NULL)
$$;

-- Returns the IDs of an event's orders that were created at or after p_from and sort before (p_before, p_before_id),
-- newest first. The state 0 and empty strings match all orders.
--
-- The statement reads one range of the most selective index, or merges one range of orders_list for each state, and
-- stops when the page is full. OFFSET 0 and the settings keep that plan whatever the statistics are. No index has the
-- provider, so the statement also stops after examining p_examine orders. examined_to is then the last of them.
CREATE OR REPLACE FUNCTION ledger.orders_page(p_event int, p_state int, p_reference text, p_provider text,
    p_payment_ref text, p_from timestamptz, p_before timestamptz, p_before_id uuid, p_limit int, p_examine int,
    OUT ids uuid[], OUT examined_to uuid)
LANGUAGE plpgsql STABLE SET enable_sort = off SET enable_incremental_sort = off SET jit = off AS $$
DECLARE
    v_ranges text[];
    v_paid uuid[];
BEGIN
    IF p_payment_ref <> '' THEN
        v_ranges := ARRAY['id = ANY ($10)'];
        v_paid := ARRAY(
            SELECT p.order_id FROM unnest(ledger.payment_providers()) v(name), LATERAL (SELECT x.order_id
                FROM ledger.payments x WHERE x.provider = v.name AND x.provider_ref = p_payment_ref OFFSET 0) p
             WHERE p_provider IN ('', v.name)
             UNION ALL
            SELECT (SELECT x.order_id FROM ledger.payments x WHERE x.id = d.payment AND p_provider IN ('', x.provider))
              FROM ledger.desk_payments d WHERE lower(d.reference) = lower(p_payment_ref) AND d.reference <> '');
    ELSIF p_provider <> '' AND p_provider <> ALL (ledger.payment_providers()) THEN
        ids := '{}';
        RETURN;
    ELSIF p_reference <> '' THEN
        v_ranges := ARRAY['reference = $3'];
    ELSE
        v_ranges := ARRAY(SELECT 'event = $1 AND state = ' || n.state FROM ledger.order_states n
                           WHERE n.state = coalesce(nullif(p_state, 0), n.state));
    END IF;
    EXECUTE format($q$
        SELECT coalesce(array_agg(id) FILTER (WHERE matches), '{}'), (array_agg(id) FILTER (WHERE n = $11))[1]
          FROM (SELECT * FROM (
                    SELECT o.id, row_number() OVER (ROWS UNBOUNDED PRECEDING) AS n, $4 = ''
                           OR $4 = ANY (ARRAY(SELECT p.provider FROM ledger.payments p WHERE p.order_id = o.id))
                           AS matches
                      FROM (SELECT * FROM (%s) u ORDER BY created_at DESC, id DESC OFFSET 0) o
                     WHERE o.event = $1 AND $2 IN (0, o.state) AND $3 IN ('', o.reference) LIMIT $11) examined
                 WHERE matches OR n = $11 LIMIT $9) page$q$,
        (SELECT string_agg(format('(SELECT id, event, state, reference, created_at FROM ledger.orders WHERE %s
             AND created_at >= $6 AND (created_at, id) < ($7, $8) ORDER BY created_at DESC, id DESC)', r),
             ' UNION ALL ') FROM unnest(v_ranges) r))
       INTO ids, examined_to
      USING p_event, p_state, p_reference, p_provider, p_payment_ref, p_from, p_before, p_before_id, p_limit, v_paid,
            p_examine;
END $$;
