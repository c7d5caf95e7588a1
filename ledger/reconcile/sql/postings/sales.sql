-- order:ID:ATTEMPT is the sale of an order's lines, posted when the attempt pays the order.
WITH paid AS NOT MATERIALIZED (
    SELECT 'order:' || o.id || ':' || v.attempt AS source, o.id, o.event, o.currency, v.at,
           coalesce(a.attempt > v.attempt, false) AS replaced
      FROM ledger.order_events v JOIN ledger.orders o ON o.id = v.order_id
      LEFT JOIN adoptions a ON a.order_id = v.order_id
     WHERE v.to_state = ledger.order_state('paid') AND v.from_state <> ledger.order_state('disputed'))
SELECT p.source, x.leg, '1200', x.account, p.currency, x.amount, p.id, NULL::bigint, p.at
  FROM (SELECT p.*, l.face, l.fee, l.tax FROM paid p
          JOIN (SELECT order_id, sum(face)::bigint AS face, sum(fee)::bigint AS fee,
                       (sum(tax) FILTER (WHERE tax_rate IS NULL))::bigint AS tax
                  FROM ledger.order_lines GROUP BY 1) l ON l.order_id = p.id
         WHERE NOT p.replaced OFFSET 0) p,
       LATERAL (VALUES (1, '2400:' || p.event, p.face), (2, '2410:' || p.event, p.fee), (3, '2300', p.tax))
           x(leg, account, amount)
UNION ALL
SELECT p.source, x.leg, '1200', x.account, p.currency, x.amount, p.id, NULL, p.at
  FROM (SELECT order_id, account, sum(tax)::bigint AS amount,
               20000 + (row_number() OVER (PARTITION BY order_id ORDER BY rate))::int AS leg
          FROM ledger.v_line_taxes WHERE rate IS NOT NULL AND tax > 0 GROUP BY order_id, rate, account) x
  JOIN paid p ON p.id = x.order_id WHERE NOT p.replaced
UNION ALL
-- A failed capture reverses the sale. If an adoption has replaced the lines since, the two only have to cancel out.
SELECT x.source, t.leg, x.debit, x.credit, t.currency, t.amount, f.order_id, x.reverses, x.at
  FROM failed_captures f JOIN ledger.transfers t ON t.source = 'order:' || f.order_id || ':' || f.attempt
  LEFT JOIN adoptions a ON a.order_id = f.order_id,
       LATERAL (SELECT 'reversal:' || t.source, t.credit, '1200', t.id, f.at
                UNION ALL SELECT t.source, '1200', t.credit, NULL, NULL WHERE a.attempt > f.attempt)
           x(source, debit, credit, reverses, at)
