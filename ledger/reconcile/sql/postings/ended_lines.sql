-- refund:ID and dispute:ID reverse the sale of the lines that they have ended.
WITH causes AS (
    SELECT 'refund:' || r.id AS source, r.id, r.order_id, '2500' AS credit, r.created_at AS at
      FROM ledger.refunds r JOIN ledger.payments y ON y.id = r.payment WHERE r.lines AND y.placed
    UNION ALL
    SELECT 'dispute:' || d.id, d.id, d.order_id, '5200', NULL FROM ledger.disputes d WHERE d.state <> 'open'),
first_recognitions AS (SELECT event, min(first_id) AS first_id, min(n) AS n FROM recognitions GROUP BY 1)
SELECT c.source, x.leg, x.account, c.credit, o.currency, x.amount, o.id, NULL::bigint, c.at
  FROM causes c JOIN ledger.orders o ON o.id = c.order_id JOIN ledger.events e ON e.id = o.event
  LEFT JOIN first_recognitions g ON g.event = e.id
  LEFT JOIN LATERAL (SELECT y.id, y.debit FROM ledger.transfers y WHERE y.source = c.source AND y.leg <= 2
                      ORDER BY y.leg LIMIT 1) t ON true,
       -- If the first recognition found nothing to post, only the posting itself shows which came first.
       LATERAL (SELECT CASE WHEN e.recognised_at IS NULL THEN false WHEN t.id IS NULL THEN c.at >= e.recognised_at
                            WHEN t.id > g.first_id THEN true WHEN g.n = 1 THEN false
                            ELSE t.debit NOT LIKE '24%' END) s(recognised),
       LATERAL (SELECT sum(y.face)::bigint AS face, sum(y.fee)::bigint AS fee,
                       (sum(y.tax) FILTER (WHERE y.tax_rate IS NULL))::bigint AS tax
                  FROM ledger.order_lines y WHERE y.order_id = c.order_id AND y.refund = c.id) l,
       LATERAL (VALUES (1, CASE WHEN s.recognised THEN coalesce('2200:' || e.organiser, '4000')
                                ELSE '2400:' || e.id END, l.face),
                       (2, CASE WHEN s.recognised THEN '4100' ELSE '2410:' || e.id END, l.fee), (3, '2300', l.tax)
                UNION ALL
                SELECT 20000 + (row_number() OVER (ORDER BY y.rate))::int, y.account, sum(y.tax)::bigint
                  FROM ledger.v_line_taxes y
                 WHERE y.order_id = c.order_id AND y.refund = c.id AND y.rate IS NOT NULL AND y.tax > 0
                 GROUP BY y.rate, y.account) x(leg, account, amount)
