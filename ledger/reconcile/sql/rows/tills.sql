SELECT 'desk_payments ' || d.payment, y.order_id, x.problem, y.currency, ARRAY[d.amount, d.waived]
  FROM ledger.desk_payments d LEFT JOIN ledger.payments y ON y.id = d.payment, LATERAL (SELECT CASE
           WHEN d.amount IS DISTINCT FROM y.amount OR y.provider NOT IN ('desk', 'free')
               THEN 'there is no such box office payment of {}'
           WHEN (d.method = 'free') <> (d.amount = 0) OR d.amount > 0 AND d.waived <> 0
               THEN 'its method is ' || d.method || ', but {} was taken and {} waived' END) x(problem)
 WHERE x.problem IS NOT NULL
UNION ALL
SELECT 'desk_invoice_payments ' || p.id, p.order_id, 'it pays {}, but its order is no sale on invoice in that currency',
       p.currency, ARRAY[p.amount]
  FROM ledger.desk_invoice_payments p
 WHERE NOT EXISTS (SELECT FROM ledger.payments y JOIN ledger.desk_payments d ON d.payment = y.id
                    WHERE y.order_id = p.order_id AND d.method = 'invoice' AND y.currency = p.currency)
UNION ALL
SELECT e.kind || ' ' || e.id, e.order_id, CASE WHEN t.day <> e.day THEN 'its day is not that of its posting'
           ELSE 'it is not the opposite of the entry that it reverses' END, NULL, NULL
  FROM (SELECT 'desk_deposits' AS kind, 'deposit:' || x.id AS source, x.id, NULL::uuid AS order_id, x.day, x.reverses,
               (y.method, y.currency, y.amount) = (x.method, x.currency, -x.amount) AS opposite
          FROM ledger.desk_deposits x LEFT JOIN ledger.desk_deposits y ON y.id = x.reverses
        UNION ALL
        SELECT 'desk_invoice_payments', 'invoice-payment:' || x.id, x.id, x.order_id, x.day, x.reverses,
               (y.order_id, y.currency, y.amount) = (x.order_id, x.currency, -x.amount)
          FROM ledger.desk_invoice_payments x LEFT JOIN ledger.desk_invoice_payments y ON y.id = x.reverses) e
  LEFT JOIN ledger.transfers t ON t.source = e.source AND t.leg = 1
 WHERE t.day <> e.day OR e.reverses IS NOT NULL AND e.opposite IS NOT TRUE
