-- After a failed capture, a late payment may move the lines to other seats, and an adoption may replace them.
SELECT format('sales event %s seat %s version %s', s.event, s.seat, s.sold_ver), s.order_id,
       CASE WHEN l.seat IS NULL THEN 'its price is {}, but its order has no line for the seat'
            ELSE 'its price is {}, but its order line has {}' END,
       (SELECT e.currency FROM ledger.events e WHERE e.id = s.event),
       ARRAY[s.price, coalesce(l.face + l.fee + l.tax, 0)]
  FROM ledger.sales s LEFT JOIN ledger.order_lines l ON l.order_id = s.order_id AND l.seat = s.seat
 WHERE s.price IS DISTINCT FROM l.face + l.fee + l.tax
   AND NOT (s.order_id IN (SELECT order_id FROM failed_captures)
       AND (l.seat IS NULL OR s.order_id IN (SELECT order_id FROM adoptions)
           -- another line has moved to its seat
           OR s.ended_seq IS NOT NULL AND EXISTS (SELECT FROM ledger.order_lines x
               WHERE x.order_id = s.order_id AND x.face + x.fee + x.tax = s.price)))
UNION ALL
-- An included tax is rounded on the gross amount, so it can differ from net × rate by up to (1 + rate) / 2.
SELECT format('order_lines order %s seat %s', t.order_id, t.seat), t.order_id,
       format('the tax on its %s of {} is {}, which is not %s %%', t.component, trim_scale(t.rate * 0.001)),
       (SELECT o.currency FROM ledger.orders o WHERE o.id = t.order_id), ARRAY[t.net, t.tax]
  FROM ledger.v_line_taxes t
 WHERE t.rate IS NOT NULL AND 2 * abs(t.tax * 100000.0 - t.net::numeric * t.rate) > 100000 + t.rate
UNION ALL
SELECT format('order_lines order %s seat %s', l.order_id, l.seat), l.order_id, x.problem, NULL, NULL
  FROM ledger.order_lines l, LATERAL (SELECT CASE
           WHEN num_nulls(l.tax_rate, l.fee_tax_rate, l.fee_tax) NOT IN (0, 3) THEN 'its tax rates are incomplete'
           WHEN num_nulls(l.list_face, l.list_fee, l.list_tax) NOT IN (0, 3) THEN 'its list price is incomplete'
           WHEN l.list_face + l.list_fee + l.list_tax < l.face + l.fee + l.tax THEN 'it costs more than its list price'
           WHEN l.refund IS NOT NULL
               AND NOT EXISTS (SELECT FROM ledger.refunds r WHERE r.id = l.refund AND r.order_id = l.order_id)
               AND NOT EXISTS (SELECT FROM ledger.disputes d WHERE d.id = l.refund AND d.order_id = l.order_id)
               THEN 'it was ended by ' || l.refund || ', which is no refund or dispute of its order' END) x(problem)
 WHERE x.problem IS NOT NULL
UNION ALL
SELECT DISTINCT 'order_lines order ' || l.order_id, l.order_id, 'the order does not exist', NULL, NULL::bigint[]
  FROM ledger.order_lines l WHERE NOT EXISTS (SELECT FROM ledger.orders o WHERE o.id = l.order_id)
