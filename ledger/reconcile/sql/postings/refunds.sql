-- refund:ID and refund_payment:ID move the money of a refund.
WITH refunds AS (
    SELECT r.*, 'refund:' || r.id AS source, '1100:' || y.provider AS clearing, y.placed, y.captured > 0 AS captured,
           r.state = 'sent' AS sent, r.paid_directly + r.charged_back > 0 AS settled
      FROM ledger.refunds r JOIN ledger.payments y ON y.id = r.payment)
SELECT x.source, x.leg, x.debit, x.credit, r.currency, x.amount, r.order_id, NULL::bigint, NULL::timestamptz
  FROM refunds r, LATERAL (VALUES
           -- a payment that paid no order
           (NOT r.lines, r.source, 1, '2900', '2500', r.amount),
           -- a late payment that found no seats
           (r.lines AND NOT r.placed AND r.captured, r.source, 1, r.clearing, '2900', r.amount),
           (r.lines AND NOT r.placed AND r.captured, r.source, 2, '2900', '2500', r.amount),
           -- sent by the provider, or voided before the capture
           (r.sent AND NOT r.settled AND r.captured, r.source, 4 + 2 * r.failures, '2500', r.clearing, r.amount),
           (r.sent AND NOT r.settled AND NOT r.captured AND r.placed, r.source, 4, '2500', '1200', r.amount),
           -- settled without the provider, except for what had been refunded there
           (true, 'refund_payment:' || r.id, 1, '2500', '1000', r.paid_directly),
           (true, 'refund_payment:' || r.id, 2, '2500', '5200', r.charged_back),
           (r.settled, r.source, 4 + 2 * r.failures, '2500', r.clearing, r.elsewhere))
           x(applies, source, leg, debit, credit, amount)
 WHERE x.applies
UNION ALL
-- An attempt that failed has either no postings, or one that sent the money and its reversal.
SELECT r.source, 4 + 2 * a.attempt + x.back, '2500', r.clearing, r.currency, x.sign * r.amount, r.order_id,
       CASE WHEN x.back = 1 THEN a.sent END, NULL
  FROM refunds r,
       LATERAL (SELECT t.leg / 2 - 2 AS attempt, min(t.id) FILTER (WHERE t.leg % 2 = 0) AS sent FROM ledger.transfers t
                 WHERE t.source = r.source AND t.leg >= 4 AND t.leg < 4 + 2 * r.failures GROUP BY 1) a,
       (VALUES (0, 1), (1, -1)) x(back, sign)
 WHERE r.failures > 0
