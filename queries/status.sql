-- The stock of some events, for the history of the admin page. Capacities would lack what is under way between
-- the segments of an area.
-- name: EventTotals :many
SELECT event, sum(opened + added - held - paying - sold)::bigint AS free, sum(held)::bigint AS held,
    sum(paying)::bigint AS paying, sum(sold)::bigint AS sold
  FROM ledger.segments WHERE event = ANY(sqlc.arg(events)::int[]) GROUP BY event;
