-- Subqueries that every query in this directory can use. Postgres skips those that a query does not read.

-- The provider events that can cause a posting, other than the captures of orders. An event may be stored under an
-- alias of its payment.
provider_events AS (
    SELECT e.provider, e.event_id, e.provider_ref, e.kind, e.amount, e.currency, e.provider_at, r.outcome, r.detail,
           r.at AS applied_at, 'payment_event:' || e.provider || ':' || e.event_id AS source, y.id AS payment,
           y.order_id
      FROM ledger.payment_events e
      JOIN ledger.payment_event_results r ON r.provider = e.provider AND r.event_id = e.event_id
      LEFT JOIN LATERAL (SELECT p.id, p.order_id FROM ledger.payments p WHERE p.id = coalesce(
               (SELECT x.id FROM ledger.payments x WHERE x.provider = e.provider AND x.provider_ref = e.provider_ref),
               (SELECT n.payment FROM ledger.payment_names n WHERE n.provider = e.provider AND n.name = e.provider_ref))
           OFFSET 0) y ON true
     WHERE e.kind <> 'authorized' AND e.event_id NOT LIKE 'capture:%'
       AND (e.kind <> 'captured' OR r.outcome IN ('orphan', 'conflict'))),

-- The last attempt of each order whose lines were written by an adoption. The lines of earlier attempts are gone.
adoptions AS (
    SELECT v.order_id, max(v.attempt) AS attempt FROM ledger.order_events v WHERE v.reason = 'adopted' GROUP BY 1),

failed_captures AS (SELECT v.order_id, v.attempt, v.at FROM ledger.order_events v WHERE v.event = 'capture_fail'),

-- The recognitions that have postings. A recognition locks its event against refunds and disputes, so posting IDs
-- order them reliably, which the clocks of different nodes would not.
recognitions AS (
    SELECT e.id AS event, n, t.source, min(t.id) AS first_id, min(t.recorded_at) AS recorded_at
      FROM ledger.events e CROSS JOIN generate_series(1, least(e.recognitions, 100000)) n
      JOIN ledger.transfers t ON t.source = 'event:' || e.id || ':' || n
     WHERE e.recognised_at IS NOT NULL GROUP BY 1, 2, 3)
