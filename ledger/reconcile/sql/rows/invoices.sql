-- Each recovery from lost commits appends a suffix to the series, and shortens a long name to make room for it.
SELECT format('invoice %s %s', i.series, i.number), i.order_id, x.problem, NULL::text, NULL::bigint[]
  FROM ledger.invoices i LEFT JOIN ledger.orders o ON o.id = i.order_id LEFT JOIN ledger.events e ON e.id = o.event
  LEFT JOIN ledger.invoice_series s ON s.series = i.series,
       LATERAL (SELECT coalesce(e.organiser, 'house')) b(series),
       LATERAL (SELECT CASE
           WHEN e.id IS NULL THEN 'its order or that order''s event does not exist'
           WHEN s.series IS NULL THEN 'series ' || i.series || ' does not exist'
           WHEN i.series <> b.series
               AND substring(i.series FROM '^(.*)-r[0-9]{12}$') IS DISTINCT FROM left(b.series, 49)
               THEN format('event %s belongs to the series %s', e.id, b.series)
           WHEN i.kind <> CASE WHEN i.refund IS NULL THEN 'invoice' ELSE 'credit_note' END
               THEN 'only a credit note has a refund, and each has one'
           WHEN o.state <> ledger.order_state('issued') AND NOT EXISTS (SELECT FROM ledger.order_events v
               WHERE v.order_id = o.id AND v.to_state = ledger.order_state('issued')) THEN 'its order was never issued'
           END) x(problem)
 WHERE x.problem IS NOT NULL
