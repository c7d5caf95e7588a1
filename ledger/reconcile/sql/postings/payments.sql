-- payment_event:PROVIDER:ID and orphan:PROVIDER:REFERENCE are the money that a provider has moved.
WITH dispute_events AS (
    -- Leg 1 belongs to the event that opened the dispute, which may be its end. Several events can have the same time.
    SELECT e.*, g.leg, row_number() OVER (PARTITION BY e.payment, e.provider_at, g.leg ORDER BY
               EXISTS (SELECT FROM ledger.transfers t WHERE t.source = e.source AND t.leg = g.leg) DESC,
               e.applied_at) AS rank
      FROM provider_events e, (VALUES (1), (2)) g(leg)
     WHERE e.outcome = 'applied' AND e.kind LIKE 'dispute%' AND (g.leg = 1 OR e.kind = 'dispute_won')),
dispute_legs AS (
    SELECT d.*, g.*, row_number() OVER (PARTITION BY d.payment, g.at, g.leg ORDER BY d.n) AS rank
      FROM ledger.disputes d, LATERAL (VALUES (1, 1, d.opened_at), (2, -1, d.ended_at)) g(leg, sign, at)
     WHERE g.leg = 1 OR d.state = 'won'),
provider_refunds AS (
    SELECT e.*, a.event_id IS NOT NULL AND a.refund IS NULL AS goodwill, t.id AS posting,
           -- It is reversed when it fails or becomes part of a refund of the ledger. Only an assignment records that.
           a.refund IS NOT NULL OR EXISTS (SELECT FROM ledger.transfers x WHERE x.source = e.source AND x.leg = 2)
               AND (EXISTS (SELECT FROM ledger.refunds r WHERE r.payment = e.payment AND r.elsewhere > 0)
                   OR e.payment IN (SELECT x.payment FROM provider_events x
                                     WHERE x.kind IN ('refunded', 'refund_failed'))) AS reversed
      FROM provider_events e
      LEFT JOIN ledger.refund_assignments a ON a.provider = e.provider AND a.event_id = e.event_id
      LEFT JOIN ledger.transfers t ON t.source = e.source AND t.leg = 1
     WHERE e.kind = 'refund_sent' AND e.outcome = 'conflict' AND e.detail = 'a refund that we did not decide')
-- the capture of an order's payment
SELECT 'payment_event:' || y.provider || ':' || e.event_id, 1, '1100:' || y.provider, '1200', y.currency, y.captured,
       y.order_id, NULL::bigint, e.provider_at
  FROM ledger.payments y
  JOIN ledger.payment_events e ON e.provider = y.provider AND e.event_id = 'capture:' || y.provider_ref
 WHERE y.placed AND e.amount = y.captured
UNION ALL
-- the capture of a payment that paid no order
(SELECT DISTINCT ON (r.id) e.source, 1, '1100:' || e.provider, '2900', e.currency, e.amount, r.order_id,
        NULL::bigint, NULL::timestamptz
   FROM ledger.refunds r
   JOIN provider_events e ON e.payment = r.payment AND e.kind = 'captured' AND e.outcome = 'conflict'
  WHERE NOT r.lines
  ORDER BY r.id, EXISTS (SELECT FROM ledger.transfers t WHERE t.source = e.source) DESC, e.applied_at)
UNION ALL
-- the capture of an unknown payment
SELECT e.source, 1, '1100:' || e.provider, '2900', e.currency, e.amount, NULL, NULL, NULL
  FROM provider_events e WHERE e.kind = 'captured' AND e.outcome = 'orphan'
UNION ALL
-- its return, which is posted before its job is marked as done
(SELECT DISTINCT ON (s.source) s.source, 1, '2900', '1100:' || e.provider, e.currency, e.amount, NULL::uuid,
        NULL::bigint, NULL::timestamptz
   FROM provider_events e CROSS JOIN LATERAL (SELECT 'orphan:' || e.provider || ':' || e.provider_ref) s(source)
   LEFT JOIN ledger.transfers t ON t.source = s.source AND t.leg = 1
   LEFT JOIN ledger.outbox j ON j.dedup = s.source
  WHERE e.kind = 'captured' AND e.outcome = 'orphan'
    AND (t.id IS NOT NULL OR j.done_at IS NOT NULL AND j.payload @> '{"posted": true}')
  ORDER BY s.source, e.amount = t.amount DESC, e.applied_at)
UNION ALL
SELECT e.source, d.leg, '5200', '1100:' || e.provider, d.currency, d.sign * d.amount, d.order_id, NULL, NULL
  FROM dispute_legs d
  JOIN dispute_events e ON (e.payment, e.provider_at, e.leg, e.rank) = (d.payment, d.at, d.leg, d.rank)
UNION ALL
-- a refund that was made at the provider
SELECT e.source, x.leg, x.debit, x.credit, e.currency, e.amount, e.order_id, x.reverses, NULL
  FROM provider_refunds e, LATERAL (VALUES
           (true, 1, '2900', '1100:' || e.provider, NULL), (e.reversed, 2, '1100:' || e.provider, '2900', e.posting),
           (e.goodwill, 3, '5300', '2900', NULL),
           (e.goodwill AND e.reversed, 4, '2900', '5300',
               (SELECT t.id FROM ledger.transfers t WHERE t.source = e.source AND t.leg = 3)))
           x(applies, leg, debit, credit, reverses)
 WHERE x.applies
UNION ALL
-- A full refund by the provider repeats what had been paid by other means. If several refunds were, the event may
-- have preceded some of them.
SELECT e.source, 1, '2900', '1100:' || e.provider, e.currency,
       CASE WHEN r.n > 1 THEN least(t.amount, r.amount) ELSE r.amount END, e.order_id, NULL, NULL
  FROM provider_events e LEFT JOIN ledger.transfers t ON t.source = e.source AND t.leg = 1,
       LATERAL (SELECT count(*) AS n, sum(x.paid_directly)::bigint AS amount FROM ledger.refunds x
                 WHERE x.payment = e.payment AND x.paid_directly > 0) r
 WHERE e.kind = 'refunded' AND e.outcome = 'conflict' AND e.detail = 'a refund that we did not decide'
