-- Sales reports of an event.

-- Counts seats and units by allocation, and by category or area.
-- name: AllocationSales :many
SELECT s.allocation, 0::int AS area, s.category,
       count(*) FILTER (WHERE s.state = ledger.seat_state('available') AND s.segment <> ALL (ARRAY(
           SELECT y.segment FROM ledger.segments y WHERE y.event = sqlc.arg(event) AND y.area)))::bigint AS free,
       count(*) FILTER (WHERE s.state = ledger.seat_state('held'))::bigint AS held,
       count(*) FILTER (WHERE s.state = ledger.seat_state('paying'))::bigint AS paying,
       count(*) FILTER (WHERE s.state = ledger.seat_state('sold'))::bigint AS sold,
       coalesce(sum((SELECT x.price FROM ledger.sales x WHERE x.event = s.event AND x.seat = s.seat
           AND x.ended_seq IS NULL)) FILTER (WHERE s.state = ledger.seat_state('sold')
           AND s.seat NOT IN (SELECT w.seat FROM ledger.write_offs w WHERE w.event = sqlc.arg(event))), 0)::bigint
           AS amount
  FROM ledger.v_seats s WHERE s.event = sqlc.arg(event) GROUP BY 1, 3
 UNION ALL
SELECT 0::smallint, g.segment, 0::smallint,
       g.capacity + ledger.arriving(g.area, g.event, g.segment) - g.held - g.paying - g.sold - g.kept, 0, 0, 0, 0
  FROM ledger.segments g WHERE g.event = sqlc.arg(event) AND g.area
 UNION ALL
SELECT a.allocation, a.segment, 0::smallint, a.capacity - a.taken, 0, 0, 0, 0
  FROM ledger.area_allocations a WHERE a.event = sqlc.arg(event);

-- Counts sold tickets by the 15-minute interval in which they were paid. These add up to whole hours in every time
-- zone.
-- name: QuarterSales :many
SELECT date_bin('15 minutes', p.at, 'epoch')::timestamptz AS at, sum(s.sold)::bigint AS sold,
       sum(s.amount)::bigint AS amount
  FROM (SELECT x.order_id, count(*) AS sold, sum(x.price) AS amount FROM ledger.sales x
         WHERE x.event = sqlc.arg(event) AND x.ended_seq IS NULL
           AND x.seat NOT IN (SELECT w.seat FROM ledger.write_offs w WHERE w.event = sqlc.arg(event)) GROUP BY 1) s,
       LATERAL (SELECT min(e.at) AS at FROM ledger.order_events e
                 WHERE e.order_id = s.order_id AND e.to_state = ledger.order_state('paid')) p
 GROUP BY 1 ORDER BY 1;
