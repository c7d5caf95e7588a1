SELECT 'payments ' || y.id, y.order_id, x.problem, y.currency, ARRAY[y.captured, y.amount, y.refunded]
  FROM ledger.payments y LEFT JOIN ledger.orders o ON o.id = y.order_id LEFT JOIN ledger.events e ON e.id = o.event,
       LATERAL (SELECT CASE
           WHEN e.id IS NULL THEN 'its order or that order''s event does not exist'
           WHEN y.currency <> o.currency OR o.currency <> e.currency
               THEN format('its currency is %s, its order''s %s, and that of event %s is %s', y.currency, o.currency,
                   e.id, e.currency)
           WHEN y.placed AND y.attempt <> o.attempt
               THEN format('it pays attempt %s, but its order was paid in attempt %s', y.attempt, o.attempt)
           WHEN y.placed AND y.captured NOT IN (0, y.amount) OR y.refunded > y.captured
               OR y.amount > 0 AND (y.captured > 0) <> (y.state IN ('captured', 'refunded'))
               OR y.state = 'refunded' AND y.refunded < y.captured
               THEN 'it is ' || y.state || ', but {} of {} was captured and {} refunded'
           WHEN y.captured > 0 AND NOT y.placed AND NOT EXISTS (SELECT FROM ledger.refunds r WHERE r.payment = y.id)
               THEN '{} was captured, but it pays no order and has no refund' END) x(problem)
 WHERE x.problem IS NOT NULL
UNION ALL
SELECT 'refunds ' || r.id, r.order_id, x.problem, r.currency, ARRAY[r.amount, r.elsewhere]
  FROM ledger.refunds r LEFT JOIN ledger.payments y ON y.id = r.payment, LATERAL (SELECT CASE
           WHEN y.order_id IS DISTINCT FROM r.order_id THEN 'its payment ' || r.payment || ' is not one of its order'
           WHEN r.lines AND r.currency <> y.currency THEN 'its currency is not that of its payment'
           WHEN NOT r.lines AND (r.payment, r.amount, r.currency) NOT IN (SELECT e.payment, e.amount, e.currency
               FROM provider_events e WHERE e.kind = 'captured' AND (e.payment, e.amount, e.currency) IS NOT NULL)
               THEN 'it returns {}, but the provider has reported no such capture'
           WHEN r.elsewhere <> 0 AND r.elsewhere NOT BETWEEN 0 AND (SELECT coalesce(sum(t.amount), 0)
               FROM ledger.transfers t WHERE t.order_id = r.order_id AND t.credit = '2900' AND t.reverses IS NOT NULL)
               THEN 'of its {}, {} counts as refunded at the provider, which has refunded less' END) x(problem)
 WHERE x.problem IS NOT NULL
UNION ALL
SELECT 'disputes ' || d.id, d.order_id, x.problem, d.currency, ARRAY[d.amount]
  FROM ledger.disputes d LEFT JOIN ledger.payments y ON y.id = d.payment
  LEFT JOIN (SELECT k.id, count(*) FILTER (WHERE (e.provider_at, e.amount, e.currency)
                        = (k.opened_at, k.amount, k.currency)
                        AND EXISTS (SELECT FROM ledger.transfers t WHERE t.source = e.source AND t.leg = 1))
                        AS openings,
                    count(*) FILTER (WHERE e.provider_at = k.ended_at AND e.kind = 'dispute_' || k.state) AS ends
               FROM ledger.disputes k JOIN provider_events e ON e.payment = k.payment
              WHERE e.kind LIKE 'dispute%' AND e.outcome = 'applied' GROUP BY k.id) e ON e.id = d.id,
       LATERAL (SELECT CASE
           WHEN y.order_id IS DISTINCT FROM d.order_id THEN 'its payment ' || d.payment || ' is not one of its order'
           WHEN coalesce(e.openings, 0) < (SELECT count(*) FROM ledger.disputes k
               WHERE (k.payment, k.opened_at, k.amount) = (d.payment, d.opened_at, d.amount))
               THEN 'no posted event of the provider has opened it with {} at its time'
           WHEN CASE WHEN d.state = 'open' THEN d.ended_at IS NOT NULL ELSE e.ends = 0 END
               THEN 'it is ' || d.state || ', but the provider has reported no such end at its time'
           WHEN d.n <> (SELECT count(*) FROM ledger.disputes k WHERE k.payment = d.payment AND k.n <= d.n)
               THEN 'its number leaves a gap among the disputes of its payment' END) x(problem)
 WHERE x.problem IS NOT NULL
UNION ALL
SELECT format('refund_assignments %s %s', a.provider, a.event_id), t.order_id,
       'it names no refund that was made at the provider, or a refund of another order', NULL, NULL
  FROM ledger.refund_assignments a
  LEFT JOIN ledger.transfers t ON t.source = 'payment_event:' || a.provider || ':' || a.event_id AND t.leg = 1
  LEFT JOIN ledger.refunds r ON r.id = a.refund
 WHERE t.debit IS DISTINCT FROM '2900' OR a.refund IS NOT NULL AND r.order_id IS DISTINCT FROM t.order_id
