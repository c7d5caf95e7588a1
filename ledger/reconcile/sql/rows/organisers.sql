SELECT 'payouts of ' || p.organiser, NULL::uuid, '{} was paid out, but only {} was ever recognised', p.currency,
       ARRAY[p.amount, coalesce(t.amount, 0)]::bigint[]
  FROM (SELECT organiser, currency, sum(amount) AS amount FROM ledger.payouts GROUP BY 1, 2) p
  LEFT JOIN (SELECT credit, currency, sum(amount) AS amount FROM ledger.transfers
              WHERE credit LIKE '2200:%' GROUP BY 1, 2) t
    ON t.credit = '2200:' || p.organiser AND t.currency = p.currency
 WHERE p.amount > coalesce(t.amount, 0)
UNION ALL
-- Only clocks can show that a recognition without postings should have had some, so recent sales do not count.
SELECT 'event ' || e.id, NULL, 'it was recognised with {} deferred, but no recognition is posted', s.currency,
       ARRAY[sum(s.amount)]::bigint[]
  FROM ledger.events e
  JOIN (SELECT credit AS account, currency, amount, effective_at FROM ledger.transfers
        UNION ALL SELECT debit, currency, -amount, '-infinity' FROM ledger.transfers) s
    ON s.account = '2400:' || e.id AND s.effective_at < e.recognised_at - interval '5 minutes'
 WHERE e.recognised_at IS NOT NULL AND e.id NOT IN (SELECT event FROM recognitions)
 GROUP BY e.id, s.currency HAVING sum(s.amount) > 0
