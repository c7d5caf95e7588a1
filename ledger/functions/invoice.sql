-- Invoices and credit notes.

-- Creates the missing invoice and credit notes of an order, and returns their number. The number series stays locked
-- until the commit, which keeps it gapless. An order gets no documents before it is issued.
CREATE OR REPLACE FUNCTION ledger.invoices_make(p_order uuid, p_now timestamptz) RETURNS int LANGUAGE plpgsql AS $$
#variable_conflict use_column
DECLARE
    o record;
    v_base text;
    v_series text;
    v_issuer text;
    v_number bigint;
    v_made int := 0;
    r record;
BEGIN
    SELECT x.id, x.event, x.currency INTO o FROM ledger.orders x WHERE x.id = p_order FOR NO KEY UPDATE;
    IF NOT FOUND OR NOT ledger.order_was_issued(p_order)
        OR NOT ledger.order_gets(p_order, 'invoice') THEN RETURN 0; END IF;
    FOR r IN SELECT NULL::uuid AS refund, 'invoice' AS kind, sum(l.face + l.fee)::bigint AS net,
        sum(l.tax)::bigint AS tax FROM ledger.order_lines l WHERE l.order_id = p_order
             UNION ALL
             (SELECT l.refund, 'credit_note', sum(l.face + l.fee)::bigint, sum(l.tax)::bigint
                -- no refund: a dispute, sorted last
                FROM ledger.order_lines l LEFT JOIN ledger.refunds f ON f.id = l.refund
               WHERE l.order_id = p_order AND l.refund IS NOT NULL
               GROUP BY l.refund, f.created_at ORDER BY f.created_at NULLS LAST, l.refund) LOOP
        CONTINUE WHEN EXISTS (SELECT 1 FROM ledger.invoices i WHERE i.order_id = p_order AND i.refund IS NOT DISTINCT
            FROM r.refund);
        PERFORM ledger.reject_if_halted();
        SELECT coalesce(e.organiser, 'house') INTO v_base FROM ledger.events e WHERE e.id = o.event;
        v_series := ledger.current_series(v_base);
        INSERT INTO ledger.invoice_series(series) VALUES (v_series) ON CONFLICT DO NOTHING;
        UPDATE ledger.invoice_series SET last = last + 1 WHERE series = v_series
            RETURNING last, issuer INTO v_number, v_issuer;
        IF v_series <> v_base THEN
            v_issuer := coalesce(nullif(v_issuer, ''),
                (SELECT s.issuer FROM ledger.invoice_series s WHERE s.series = v_base), '');
        END IF;
        INSERT INTO ledger.invoices(series, number, kind, order_id, refund, currency, net, tax, issuer, at)
            VALUES (v_series, v_number, r.kind, p_order, r.refund, o.currency, r.net, r.tax, v_issuer, p_now);
        v_made := v_made + 1;
    END LOOP;
    RETURN v_made;
END $$;

-- Creates the missing documents of up to p_count orders, by ID after p_after. Returns the number created and the last
-- order, or the zero UUID if none is left. Only one call runs at a time; another waits if p_wait, and otherwise returns
-- -1. Locked orders are skipped, because waiting for an order while holding a series could deadlock.
CREATE OR REPLACE FUNCTION ledger.invoices_due(p_after uuid, p_count int, p_wait boolean, p_now timestamptz)
    RETURNS TABLE (made int, last_order uuid) LANGUAGE plpgsql AS $$
DECLARE
    c_lock constant bigint := hashtextextended('ticketrush/invoices', 0);
    v_ids uuid[];
    v_id uuid;
BEGIN
    made := 0;
    last_order := '00000000-0000-0000-0000-000000000000';
    IF p_wait THEN
        PERFORM pg_advisory_xact_lock(c_lock);
    ELSIF NOT pg_try_advisory_xact_lock(c_lock) THEN
        made := -1;
        RETURN NEXT;
        RETURN;
    END IF;
    v_ids := ARRAY(
        -- Each branch reads an index in order, up to the limit. OFFSET 0 keeps a plan that was made on an empty table
        -- from using joins.
        SELECT x.order_id FROM (
            (SELECT DISTINCT t.order_id FROM ledger.tickets t
                WHERE t.order_id > p_after AND NOT EXISTS (SELECT 1 FROM ledger.invoices i
                WHERE i.order_id = t.order_id AND i.refund IS NULL OFFSET 0)
              ORDER BY 1 LIMIT p_count)
            UNION
            (SELECT g.id FROM ledger.events e,
                LATERAL (SELECT o.id FROM ledger.orders o WHERE o.event = e.id AND o.id > p_after
                    AND EXISTS (SELECT 1 FROM ledger.order_events v
                        WHERE v.order_id = o.id AND v.to_state = ledger.order_state('issued') OFFSET 0)
                    AND NOT EXISTS (SELECT 1 FROM ledger.invoices i
                        WHERE i.order_id = o.id AND i.refund IS NULL OFFSET 0) ORDER BY o.id LIMIT p_count) g
              WHERE e.goods ORDER BY 1 LIMIT p_count)
            UNION
            (SELECT DISTINCT f.order_id FROM ledger.refunds f
                WHERE f.order_id > p_after AND f.lines AND ledger.order_was_issued(f.order_id)
                AND NOT EXISTS (SELECT 1 FROM ledger.invoices i
                    WHERE i.order_id = f.order_id AND i.refund = f.id OFFSET 0) ORDER BY 1 LIMIT p_count)
            UNION
            (SELECT DISTINCT d.order_id FROM ledger.disputes d WHERE d.order_id > p_after
                AND EXISTS (SELECT 1 FROM ledger.order_lines l
                    WHERE l.order_id = d.order_id AND l.refund = d.id OFFSET 0)
                AND ledger.order_was_issued(d.order_id)
                AND NOT EXISTS (SELECT 1 FROM ledger.invoices i
                    WHERE i.order_id = d.order_id AND i.refund = d.id OFFSET 0) ORDER BY 1 LIMIT p_count)) x
         ORDER BY 1 LIMIT p_count);
    FOR v_id IN SELECT o.id FROM ledger.orders o WHERE o.id = ANY (v_ids) AND ledger.order_gets(o.id, 'invoice')
        ORDER BY o.id FOR NO KEY UPDATE SKIP LOCKED LOOP
        made := made + ledger.invoices_make(v_id, p_now);
    END LOOP;
    IF cardinality(v_ids) > 0 THEN last_order := v_ids[cardinality(v_ids)]; END IF;
    RETURN NEXT;
END $$;

-- Returns the tax rate in percent that yields p_tax on p_net: a whole percent if exactly one matches, or a tenth of a
-- percent if no whole one does. Returns null if several rates match, or none.
CREATE OR REPLACE FUNCTION ledger.tax_rate(p_net bigint, p_tax bigint) RETURNS numeric LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE WHEN p_tax = 0 THEN 0 WHEN p_net <= 0 THEN NULL
                WHEN r.percent_after - r.percent = 1 THEN r.percent
                WHEN r.percent_after = r.percent AND r.tenth_after - r.tenth = 1 THEN r.tenth / 10 END
      FROM (SELECT ceil((p_tax - 0.5) * 100 / nullif(p_net, 0)) AS percent,
          ceil((p_tax + 0.5) * 100 / nullif(p_net, 0)) AS percent_after,
                   ceil((p_tax - 0.5) * 1000 / nullif(p_net, 0)) AS tenth,
                       ceil((p_tax + 0.5) * 1000 / nullif(p_net, 0)) AS tenth_after) r
$$;

-- Returns the tax rate in percent of a line that has only a tax amount. A discount rounds the tax, so the rate is that
-- of the list price. Lines of earlier releases have no list price. For them it is any current or former price of the
-- seat and ticket type that a discount turns into the line; the result is null if those prices differ in their rate.
-- A complimentary ticket is not a discounted one, and has the rate 0.
CREATE OR REPLACE FUNCTION ledger.implied_tax_rate(l ledger.order_lines, p_event int) RETURNS numeric
LANGUAGE plpgsql STABLE AS $$
DECLARE
    v_rates numeric[];
    v_undiscounted boolean;
BEGIN
    IF l.face = 0 AND EXISTS (SELECT 1 FROM ledger.payments p JOIN ledger.desk_payments d ON d.payment = p.id
        WHERE p.order_id = l.order_id AND d.waived > 0) THEN
        RETURN 0;
    ELSIF l.list_face IS NOT NULL THEN
        RETURN ledger.tax_rate(l.list_face + l.list_fee, l.list_tax);
    END IF;
    SELECT array_agg(DISTINCT ledger.tax_rate(p.face + p.fee, p.tax)), bool_or(p.face = l.face)
      INTO v_rates, v_undiscounted
      FROM (SELECT t.category, t.type, t.face, t.fee, t.tax FROM ledger.price_tiers t WHERE t.event = p_event
            UNION ALL
            SELECT t.category, t.type, t.face, t.fee, t.tax FROM ledger.former_terms f,
                   jsonb_populate_recordset(NULL::ledger.price_tiers, f.prices) t WHERE f.event = p_event) p
     WHERE p.type = l.type
       AND p.category = (SELECT s.category FROM ledger.v_seat_by_id s WHERE s.event = p_event AND s.seat = l.seat)
       AND (l.face + l.fee + l.tax = 0 OR p.face >= l.face AND p.fee = l.fee
            AND l.tax = div(p.tax::numeric * (l.face + l.fee), nullif(p.face + p.fee, 0)));
    IF v_rates IS NULL OR v_undiscounted THEN RETURN ledger.tax_rate(l.face + l.fee, l.tax); END IF;
    RETURN CASE WHEN cardinality(v_rates) = 1 THEN v_rates[1] END;
END $$;

-- Stores the encrypted billing details of an order, and returns false if it already has an invoice. Existing details,
-- even erased ones, are replaced only if p_replace. invoices_make locks the order too, so the recipient of an issued
-- invoice never changes.
CREATE OR REPLACE FUNCTION ledger.billing_set(p_order uuid, p_sealed bytea, p_replace boolean, p_now timestamptz)
    RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    v_event int;
BEGIN
    SELECT o.event INTO STRICT v_event FROM ledger.orders o WHERE o.id = p_order FOR NO KEY UPDATE;
    IF EXISTS (SELECT 1 FROM ledger.invoices i WHERE i.order_id = p_order) THEN RETURN false; END IF;
    INSERT INTO ledger.billing(order_id, event, sealed, given_at) VALUES (p_order, v_event, p_sealed, p_now)
        ON CONFLICT (order_id) DO UPDATE SET sealed = p_sealed, given_at = p_now, reviewed = false WHERE p_replace;
    RETURN true;
END $$;
