-- Compares the postings whose source matches a pattern in $3 with those that their causes require (due). A due posting
-- with a negative amount has its accounts swapped. Its effective_at is null if no cause records the time.
SELECT coalesce(t.source, d.source), coalesce(t.leg, d.leg),
       t.id, t.debit, t.credit, t.currency, t.amount, t.order_id, t.reverses, t.effective_at::text,
       d.debit, d.credit, d.currency, d.amount, d.order_id, d.reverses, d.effective_at::text
  FROM (SELECT x.source, x.leg::int, CASE WHEN x.amount > 0 THEN x.debit ELSE x.credit END AS debit,
               CASE WHEN x.amount > 0 THEN x.credit ELSE x.debit END AS credit, x.currency,
               abs(x.amount)::bigint AS amount, x.order_id, x.reverses, x.effective_at
          FROM due x(source, leg, debit, credit, currency, amount, order_id, reverses, effective_at)
         WHERE x.amount <> 0) d
  FULL JOIN (SELECT * FROM ledger.transfers x WHERE x.source LIKE ANY ($3::text[])) t
    ON t.source = d.source AND t.leg = d.leg
 WHERE ((t.debit, t.credit, t.currency, t.amount, t.order_id, t.reverses)
           IS DISTINCT FROM (d.debit, d.credit, d.currency, d.amount, d.order_id, d.reverses)
       OR t.effective_at <> d.effective_at)
   AND coalesce(t.source, d.source) LIKE ANY ($3::text[])
   AND ($1::int = 0 OR coalesce(t.source, d.source) LIKE 'event:' || $1::int || ':%'
       OR $1::int IN (SELECT o.event FROM ledger.orders o WHERE o.id IN (t.order_id, d.order_id)))
 ORDER BY 1, 2 LIMIT $2
