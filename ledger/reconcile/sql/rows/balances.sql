SELECT format('day %s account %s', b.day, b.account), NULL::uuid,
       'it opens with {} and closes with {}, but its postings give {} and {}', b.currency,
       ARRAY[b.opening, b.closing, b.total - b.debits + b.credits, b.total]::bigint[]
  FROM (SELECT x.*, sum(x.debits - x.credits) OVER (PARTITION BY x.account, x.currency ORDER BY x.day) AS total
          FROM ledger.account_day_balances x) b
 WHERE b.closing <> b.total OR b.opening <> b.total - b.debits + b.credits
