-- The stock of some events, for the history of the admin page.
-- name: EventTotals :many
SELECT event, sum(capacity - held - paying - sold)::bigint AS free, sum(held)::bigint AS held,
    sum(paying)::bigint AS paying, sum(sold)::bigint AS sold
  FROM ledger.segments WHERE event = ANY(sqlc.arg(events)::int[]) GROUP BY event;
