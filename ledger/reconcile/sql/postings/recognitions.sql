-- event:ID:N moves the balances of an event's deferred accounts, as they were before its first posting.
WITH legs AS (
    SELECT credit AS account, currency, id, amount, source, recorded_at FROM ledger.transfers WHERE credit LIKE '24%'
    UNION ALL
    SELECT debit, currency, id, -amount, source, recorded_at FROM ledger.transfers WHERE debit LIKE '24%'),
balances AS (
    SELECT r.source, r.n, CASE WHEN r.n = 1 THEN e.recognised_at END AS at, a.*, g.currency, sum(g.amount) AS final,
           coalesce(sum(g.amount) FILTER (WHERE g.id < r.first_id), 0) AS balance,
           coalesce(-sum(g.amount) FILTER (WHERE g.source = r.source), 0) AS posted,
           sum(abs(g.amount)) FILTER (WHERE g.id < r.first_id AND g.source LIKE '%order:%'
               AND g.recorded_at > r.recorded_at - interval '5 minutes') AS concurrent
      FROM recognitions r JOIN ledger.events e ON e.id = r.event
     CROSS JOIN LATERAL (VALUES (1, '2400:' || e.id, coalesce('2200:' || e.organiser, '4000')),
                                (2, '2410:' || e.id, '4100')) a(rank, account, target)
      JOIN legs g ON g.account = a.account
     GROUP BY 1, 2, 3, 4, 5, 6, 7),
amounts AS (
    SELECT b.*, CASE
               -- Earlier versions left a negative balance in place.
               WHEN b.balance < 0 AND b.posted = 0 THEN 0
               -- A sale does not lock its event, so a recognition can miss one that commits meanwhile. That is
               -- accepted once the account has been cleared.
               WHEN abs(b.balance - b.posted) <= b.concurrent AND (b.final = 0 OR first_value(b.balance = b.posted)
                   OVER (PARTITION BY b.account, b.currency ORDER BY b.n DESC)) THEN b.posted
               ELSE b.balance END AS amount
      FROM balances b)
SELECT source, row_number() OVER (PARTITION BY source ORDER BY rank, currency), account, target, currency, amount,
       NULL::uuid, NULL::bigint, at
  FROM amounts WHERE amount <> 0
