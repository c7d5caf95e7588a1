-- Orders. Functions are in ledger/functions/order_*.sql and payment.sql.

-- name: OrderGet :one
SELECT o.id, o.event, o.hold, o.state, o.ver, o.attempt, o.buyer_ref, o.total, o.currency, o.hold_until, o.paying_until,
    o.created_at, h.segment, h.part, h.deadline, h.max_expires_at, o.updated_at
  FROM ledger.orders o JOIN ledger.holds h ON h.id = o.hold WHERE o.id = sqlc.arg(id);

-- Returns an order's lines with their seat labels. OFFSET 0 forces a lookup by key; without statistics, the planner
-- would scan all seats of the event.
-- name: OrderLines :many
SELECT l.seat, l.type, l.face, l.fee, l.tax, l.refund, s.label, s.category
  FROM ledger.order_lines l, LATERAL (SELECT x.label, x.category FROM ledger.v_seat_by_id x
      WHERE x.event = sqlc.arg(event) AND x.seat = l.seat OFFSET 0) s
 WHERE l.order_id = sqlc.arg(id) ORDER BY l.seat;

-- name: OrderMove :one
SELECT ledger.order_move(sqlc.arg(id)::uuid, sqlc.arg(from_state)::smallint, sqlc.arg(to_state)::smallint,
    sqlc.arg(event)::text, sqlc.arg(attempt)::int, sqlc.arg(reason)::text, sqlc.narg(paying_until)::timestamptz,
    sqlc.arg(now)::timestamptz)::boolean;

-- name: OrderExpire :one
SELECT ledger.order_expire(sqlc.arg(id)::uuid, sqlc.arg(from_state)::smallint, sqlc.arg(attempt)::int,
    sqlc.arg(reason)::text, sqlc.arg(now)::timestamptz)::boolean;

-- name: PaymentBegin :one
SELECT ledger.payment_begin(sqlc.arg(id)::uuid, sqlc.arg(max_attempts)::int, sqlc.arg(until)::timestamptz,
    sqlc.arg(now)::timestamptz)::int;

-- Stores and applies payment events. Their raw bodies commit with them, but in a separate, unhashed table, because they
-- contain personal data and expire.
-- name: PaymentTake :one
SELECT (ledger.payment_bodies(sqlc.arg(providers)::text[], sqlc.arg(ids)::text[], sqlc.arg(bodies)::bytea[],
    sqlc.arg(now)::timestamptz) ||
       ledger.payment_take(sqlc.arg(providers)::text[], sqlc.arg(ids)::text[], sqlc.arg(refs)::text[],
           sqlc.arg(kinds)::text[], sqlc.arg(amounts)::bigint[], sqlc.arg(currencies)::text[],
       sqlc.arg(moments)::timestamptz[], sqlc.arg(digests)::bytea[], sqlc.arg(refunds)::uuid[],
           sqlc.arg(now)::timestamptz))::bytea;

-- Cancels a paid order whose capture has failed permanently, reverses its postings and enqueues an "unsell" job.
-- Returns false if the order is not paid.
-- name: CaptureFail :one
SELECT ledger.capture_fail(sqlc.arg(id)::uuid, sqlc.arg(payment)::uuid, sqlc.arg(reason)::text,
    sqlc.arg(now)::timestamptz)::boolean;

-- name: Issue :one
SELECT ledger.issue(sqlc.arg(orders)::uuid[], sqlc.arg(payments)::uuid[], sqlc.arg(ticket_orders)::int[],
    sqlc.arg(tickets)::uuid[], sqlc.arg(seats)::bigint[], sqlc.arg(codes)::text[],
       sqlc.arg(now)::timestamptz)::int[];

-- Returns the data needed to capture and issue paid orders, in one round trip. OFFSET 0 forces lookups by key. During a
-- halt it returns no order, so that no payment is captured.
-- name: OrdersPaid :many
SELECT w.id::uuid AS id, o.event, o.hold, o.attempt, h.segment, e.uid, e.valid_until,
       coalesce(p.id, '00000000-0000-0000-0000-000000000000')::uuid AS payment,
           coalesce(p.provider, '')::text AS provider, coalesce(p.provider_ref, '')::text AS provider_ref,
       coalesce(p.amount, 0)::bigint AS amount,
       ARRAY(SELECT l.seat FROM ledger.order_lines l WHERE l.order_id = w.id ORDER BY l.seat)::bigint[] AS seats,
       ARRAY(SELECT l.type FROM ledger.order_lines l WHERE l.order_id = w.id ORDER BY l.seat)::int[] AS types
  FROM unnest(sqlc.arg(ids)::uuid[]) AS w(id),
       LATERAL (SELECT x.event, x.hold, x.attempt FROM ledger.orders x WHERE x.id = w.id
           AND x.state = ledger.order_state('paid') OFFSET 0) o,
       LATERAL (SELECT x.segment FROM ledger.holds x WHERE x.id = o.hold OFFSET 0) h,
       LATERAL (SELECT x.uid, coalesce(x.ends_at, x.starts_at + interval '24 hours')::timestamptz AS valid_until
           FROM ledger.events x WHERE x.id = o.event OFFSET 0) e
  LEFT JOIN LATERAL (SELECT x.id, x.provider, x.provider_ref, x.amount FROM ledger.payments x
      WHERE x.order_id = w.id AND x.placed OFFSET 0) p ON true
 WHERE NOT ledger.halted();

-- Returns orders that have been paid for a while but are not issued, for example after a crash. The order is random, so
-- that stuck orders do not starve the rest. An order whose seat is quarantined for another order waits for the
-- operator.
-- name: OrdersToFollow :many
SELECT o.id FROM ledger.orders o WHERE o.state = ledger.order_state('paid')
    AND o.updated_at <= sqlc.arg(before)::timestamptz AND NOT ledger.order_contested(o.id, o.event, o.attempt)
    ORDER BY random() LIMIT sqlc.arg(count);

-- Returns paying orders that are past their deadline, and stuck orders whose provider is due to be polled. Stuck orders
-- are polled with backoff, and once more at the deadline.
-- name: OrdersOverdue :many
SELECT o.id FROM ledger.orders o
 WHERE (o.state = ledger.order_state('paying') AND o.paying_until <= sqlc.arg(now)::timestamptz)
    OR (o.state = ledger.order_state('stuck') AND (sqlc.arg(stuck)::boolean
        OR o.paying_until <= sqlc.arg(now)::timestamptz OR coalesce(o.ask_at <= sqlc.arg(now)::timestamptz, true)))
 ORDER BY random() LIMIT sqlc.arg(count);

-- Sets the time at which the provider of a stuck order is next polled.
-- name: OrderAskAt :exec
UPDATE ledger.orders SET ask_at = sqlc.arg(at)::timestamptz WHERE id = sqlc.arg(id)
    AND state = ledger.order_state('stuck');

-- Returns pins whose order has ended or awaits a new attempt. There are few pinned holds but many orders, so OFFSET 0
-- forces lookups by key, and seats are checked last.
-- name: PinsToFree :many
SELECT p.order_id, p.attempt, p.hold, p.event, p.segment, p.state
  FROM (SELECT h.order_id, h.attempt, h.id AS hold, h.event, h.segment, o.state
          FROM ledger.holds h, LATERAL (SELECT x.state FROM ledger.orders x WHERE x.id = h.order_id OFFSET 0) o
         WHERE h.state = ledger.hold_state('held') AND h.attempt > 0
             AND (o.state = ledger.order_state('pending_payment') OR ledger.order_ended(o.state)) OFFSET 0) p
 WHERE EXISTS (SELECT 1 FROM ledger.order_lines l,
     LATERAL (SELECT x.state, x.hold FROM ledger.seats x WHERE x.event = p.event AND x.seat = l.seat OFFSET 0) s
                WHERE l.order_id = p.order_id AND s.state = ledger.seat_state('paying') AND s.hold = p.hold)
 LIMIT sqlc.arg(count);

-- Returns summaries of the given orders, newest first. OFFSET 0 forces lookups by key.
-- name: OrdersKnown :many
SELECT o.id, o.event, o.state, o.total, o.currency, o.created_at,
       (SELECT count(*) FROM ledger.order_lines l WHERE l.order_id = o.id)::int AS quantity,
       EXISTS (SELECT 1 FROM ledger.late_payments p WHERE p.order_id = o.id AND p.state = 'offered')::boolean AS offered
  FROM unnest(sqlc.arg(ids)::uuid[]) AS w(id),
       LATERAL (SELECT x.id, x.event, x.state, x.total, x.currency, x.created_at FROM ledger.orders x
           WHERE x.id = w.id OFFSET 0) o
 ORDER BY o.created_at DESC, o.id;
