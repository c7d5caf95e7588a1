-- settlement:PROVIDER:ID is the part of a settlement line that only the provider knows. A line is posted when it is
-- first imported, and again if it is imported after the withdrawal of its last file, which reversed it. If it had
-- nothing to post, the file that names its payout may add a currency conversion. Its other entries only move it between
-- files.
WITH entries AS (
    SELECT e.*, e.take = 1 OR coalesce(lag(w.withdrawn_at) OVER line < f.imported_at, false)
               OR lag(e.payout_ref IS NULL AND e.fee = 0 AND e.sold_currency IS NULL
                   AND e.category NOT IN ('payout', 'fee', 'adjustment'), 1, false) OVER line AS posted,
           lead(e.take) OVER line IS NULL AND w.file IS NOT NULL AS withdrawn
      FROM ledger.settlement_entries e JOIN ledger.settlement_files f ON f.id = e.file
      LEFT JOIN ledger.settlement_withdrawals w ON w.file = e.file
    WINDOW line AS (PARTITION BY e.provider, e.balance_txn ORDER BY e.take)),
lines AS (
    SELECT e.*, 'settlement:' || e.provider || ':' || e.balance_txn AS source,
           CASE WHEN e.category = 'adjustment' AND e.provider_ref IS NOT NULL THEN '1400' ELSE '5100' END AS cost,
           bool_or(e.withdrawn) OVER line OR max(e.take) FILTER (WHERE e.posted) OVER line > e.take AS reversed
      FROM entries e WINDOW line AS (PARTITION BY e.provider, e.balance_txn))
SELECT s.source, 10 * (s.take - 1) + p.leg + x.step, p.account, '1100:' || s.provider, p.currency, x.sign * p.amount,
       NULL::uuid, CASE WHEN x.sign < 0 THEN (SELECT t.id FROM ledger.transfers t
                                               WHERE t.source = s.source AND t.leg = 10 * (s.take - 1) + p.leg) END,
       CASE WHEN x.sign > 0 THEN s.occurred_at END
  FROM lines s,
       LATERAL (VALUES (1, s.cost, s.currency, s.fee),
                       (2, CASE WHEN s.category = 'payout' THEN '1000'
                                WHEN s.category IN ('fee', 'adjustment') THEN s.cost END, s.currency, -s.gross),
                       (3, '1300', s.sold_currency, s.sold_gross),
                       (4, CASE WHEN s.sold_currency IS NOT NULL THEN '1300' END, s.currency, -s.gross))
           p(leg, account, currency, amount),
       (VALUES (0, 1), (5, -1)) x(step, sign)
 WHERE s.posted AND p.account IS NOT NULL AND (x.sign > 0 OR s.reversed)
