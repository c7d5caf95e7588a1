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

-- Splits the sold tickets into paid and complimentary ones, and sums what was taken off their list prices. The rows
-- have every key that a report groups by. at is that of QuarterSales if timed is true.
-- name: SoldPrices :many
SELECT s.segment, g.section, s.category, s.type, s.allocation,
       CASE WHEN sqlc.arg(timed)::boolean THEN (SELECT date_bin('15 minutes', min(e.at), 'epoch')
           FROM ledger.order_events e WHERE e.order_id = x.order_id AND e.to_state = ledger.order_state('paid'))
           ELSE 'epoch' END::timestamptz AS at,
       count(*) FILTER (WHERE x.price > 0)::bigint AS paid, sum(x.price)::bigint AS amount,
       count(*) FILTER (WHERE x.price = 0)::bigint AS complimentary,
       coalesce(sum(l.reduction) FILTER (WHERE x.price = 0), 0)::bigint AS complimentary_value,
       count(*) FILTER (WHERE x.price > 0 AND l.reduction > 0)::bigint AS discounted,
       coalesce(sum(l.reduction) FILTER (WHERE x.price > 0), 0)::bigint AS discount
  FROM ledger.sales x JOIN ledger.seats s ON s.event = x.event AND s.seat = x.seat
  JOIN ledger.segments g ON g.event = s.event AND g.segment = s.segment,
       LATERAL (SELECT max(y.list_face + y.list_fee + y.list_tax - y.face - y.fee - y.tax) AS reduction
                  FROM ledger.order_lines y WHERE y.order_id = x.order_id AND y.seat = x.seat) l
 WHERE x.event = sqlc.arg(event) AND x.ended_seq IS NULL
   AND x.seat NOT IN (SELECT w.seat FROM ledger.write_offs w WHERE w.event = sqlc.arg(event))
 GROUP BY 1, 2, 3, 4, 5, 6;
