-- Returns the stock totals of events, for the admin page's history. It avoids the capacity column, which omits capacity
-- in transit between an area's segments.
-- name: EventTotals :many
SELECT event, sum(opened + added - held - paying - sold)::bigint AS free, sum(held)::bigint AS held,
    sum(paying)::bigint AS paying, sum(sold)::bigint AS sold
  FROM ledger.segments WHERE event = ANY(sqlc.arg(events)::int[]) GROUP BY event;
