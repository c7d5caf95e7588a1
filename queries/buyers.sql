-- The buyers of an event: its orders that were paid, even if they were refunded or disputed later.

-- Returns the orders that sort before (before, before_id), newest first. It reads at most one page from the index
-- orders_list for each state. tickets, amount and checked_in leave out refunded lines.
-- name: BuyersPage :many
SELECT o.id, o.created_at, o.state, o.total,
       (SELECT c.sealed FROM ledger.contacts c WHERE c.order_id = o.id)::bytea AS contact,
       coalesce((SELECT g.name FROM ledger.guests g WHERE g.order_id = o.id), '')::text AS guest,
       n.tickets::int AS tickets, n.amount::bigint AS amount, n.checked_in::int AS checked_in
  FROM (SELECT x.id, x.created_at, x.state, x.total FROM ledger.order_states s,
               LATERAL (SELECT y.id, y.created_at, y.state, y.total FROM ledger.orders y
                         WHERE y.event = @event::int AND y.state = s.state
                           AND (y.created_at, y.id) < (@before::timestamptz, @before_id::uuid)
                         ORDER BY y.created_at DESC, y.id DESC LIMIT @most::int) x
         WHERE s.name IN ('paid', 'issued', 'refunding', 'refunded', 'disputed')
         ORDER BY x.created_at DESC, x.id DESC LIMIT @most::int) o,
       LATERAL (SELECT count(*) AS tickets, coalesce(sum(l.face + l.fee + l.tax), 0) AS amount,
                       count(*) FILTER (WHERE ledger.checked_in(l.order_id, l.seat)) AS checked_in
                  FROM ledger.order_lines l WHERE l.order_id = o.id AND l.refund IS NULL) n
 ORDER BY o.created_at DESC, o.id DESC;

-- Sums the paid lines that are not refunded. The same snapshot counts the refunds of the event's cancellation, so that
-- both add up to a constant while it runs.
-- name: BuyerTotals :one
SELECT live.orders::bigint AS orders, live.tickets::bigint AS tickets, live.amount::bigint AS amount,
       mass.orders::bigint AS cancelled_orders, mass.amount::bigint AS cancelled_amount
  FROM (SELECT count(*) AS orders, coalesce(sum(n.tickets), 0) AS tickets, coalesce(sum(n.amount), 0) AS amount
          FROM ledger.orders o,
               LATERAL (SELECT count(*) AS tickets, sum(l.face + l.fee + l.tax) AS amount FROM ledger.order_lines l
                         WHERE l.order_id = o.id AND l.refund IS NULL) n
         WHERE o.event = @event::int AND n.tickets > 0 AND o.state IN (ledger.order_state('paid'),
               ledger.order_state('issued'), ledger.order_state('refunding'), ledger.order_state('disputed'))) live,
       (SELECT count(*) AS orders, coalesce(sum(f.amount), 0) AS amount FROM ledger.mass_refunds m
          JOIN ledger.refunds f ON f.mass = m.id WHERE m.event = @event::int) mass;
