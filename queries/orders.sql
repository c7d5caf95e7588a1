-- Orders. Functions are in ledger/functions/order_*.sql and payment.sql.

-- Returns orders with their lines and payments, as JSON for the types of package ledger. For the entries marked in
-- with_tickets, it adds the tickets, their change counts and the event's ticket rules. n is the entry's index, from 1.
-- An area's unit may have no seat row before it is pinned. OFFSET 0 forces lookups by key.
-- name: OrdersRead :many
SELECT w.n::int AS n, o.event, o.hold, o.state, o.ver, o.attempt, o.buyer_ref, o.total, o.currency, o.paying_until,
    o.created_at, o.updated_at, h.segment, h.part, h.deadline, h.max_expires_at,
    coalesce(o.reference, '')::text AS reference, o.metadata, c.consent_version, c.consent_at,
    (o.state = ledger.order_state('paying') AND EXISTS (SELECT 1 FROM ledger.late_payments x
        WHERE x.order_id = w.id AND x.attempt = o.attempt OFFSET 0))::boolean AS late,
    json_strip_nulls(array_to_json(ARRAY(SELECT r FROM (
        SELECT l.seat, l.type, l.face, l.fee, l.tax, l.refund, l.tax_rate, l.fee_tax_rate, l.fee_tax, l.list_face,
               l.list_fee, l.list_tax,
               coalesce(s.label, (SELECT g.name || '#' || (l.seat & 16777215) FROM ledger.segments g
                   WHERE g.event = o.event AND g.segment = (l.seat >> 24)::int)) AS label,
               coalesce(s.category, (SELECT g.category FROM ledger.segments g
                   WHERE g.event = o.event AND g.segment = (l.seat >> 24)::int)) AS category
          FROM ledger.order_lines l LEFT JOIN LATERAL (SELECT x.label, x.category FROM ledger.seats x
              WHERE x.event = o.event AND x.seat = l.seat OFFSET 0) s ON true
         WHERE l.order_id = w.id ORDER BY l.seat) r)))::json AS lines,
    array_to_json(ARRAY(SELECT r FROM (
        SELECT p.id, p.order_id AS "OrderID", p.attempt, p.provider, p.provider_ref AS "ProviderRef",
               p.pay_url AS "PayUrl", p.key, p.amount, p.currency, p.state, p.placed, p.captured, p.refunded,
               p.external
          FROM ledger.payments p
         WHERE (o.attempt > 0 OR o.state <> ledger.order_state('pending_payment')) AND p.order_id = w.id
         ORDER BY p.attempt, p.created_at) r))::json AS payments,
    (CASE WHEN w.with_tickets THEN ledger.order_tickets(w.id, o.event) ELSE 'null' END)::json AS tickets
  FROM (SELECT unnest(@ids::uuid[]) AS id, unnest(@with_tickets::boolean[]) AS with_tickets,
               generate_series(1, cardinality(@ids::uuid[])) AS n) w,
       LATERAL (SELECT x.event, x.hold, x.state, x.ver, x.attempt, x.buyer_ref, x.total, x.currency, x.paying_until,
           x.created_at, x.updated_at, x.reference, x.metadata FROM ledger.orders x WHERE x.id = w.id OFFSET 0) o,
       LATERAL (SELECT x.segment, x.part, x.deadline, x.max_expires_at FROM ledger.holds x
           WHERE x.id = o.hold OFFSET 0) h
  LEFT JOIN LATERAL (SELECT x.consent_version, x.consent_at FROM ledger.contacts x
      WHERE x.order_id = w.id OFFSET 0) c ON true;

-- Returns the orders among ids that no longer wait for a payment or for their tickets, or that offer other seats.
-- name: OrdersSettled :many
SELECT w.id::uuid FROM unnest(@ids::uuid[]) AS w(id),
       LATERAL (SELECT x.state FROM ledger.orders x WHERE x.id = w.id OFFSET 0) o
 WHERE o.state NOT IN (ledger.order_state('paying'), ledger.order_state('paid'), ledger.order_state('stuck'))
    OR EXISTS (SELECT 1 FROM ledger.late_payments x WHERE x.order_id = w.id AND x.state = 'offered' OFFSET 0);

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

-- name: PaymentsBeginTogether :one
SELECT ledger.payment_begin_together(@ids::uuid[], @max_attempts::int[], @until::timestamptz[],
    @now::timestamptz[])::int[];

-- Stores and applies payment events. Their raw bodies commit with them, but in a separate, unhashed table, because they
-- contain personal data and expire. It also returns the events' orders that are now paid.
-- name: PaymentTake :one
SELECT t.verdicts::bytea AS verdicts,
       ledger.orders_paid(ARRAY(SELECT encode(substr(t.verdicts, i, 16), 'hex')::uuid
           FROM generate_series(2, length(t.verdicts), 17) i))::json AS paid
  FROM (SELECT ledger.payment_bodies(@providers::text[], @ids::text[], @bodies::bytea[], @now::timestamptz) ||
               ledger.payment_take(@providers::text[], @ids::text[], @refs::text[], @kinds::text[], @amounts::bigint[],
                   @currencies::text[], @moments::timestamptz[], @digests::bytea[], @refunds::uuid[],
                   @now::timestamptz) AS verdicts OFFSET 0) t;

-- Cancels a paid order whose capture has failed permanently, reverses its postings and enqueues an "unsell" job.
-- Returns false if the order is not paid.
-- name: CaptureFail :one
SELECT ledger.capture_fail(sqlc.arg(id)::uuid, sqlc.arg(payment)::uuid, sqlc.arg(reason)::text,
    sqlc.arg(now)::timestamptz)::boolean;

-- name: Issue :one
SELECT ledger.issue(sqlc.arg(orders)::uuid[], sqlc.arg(payments)::uuid[], sqlc.arg(ticket_orders)::int[],
    sqlc.arg(tickets)::uuid[], sqlc.arg(seats)::bigint[], sqlc.arg(codes)::text[],
       sqlc.arg(now)::timestamptz)::int[];

-- name: OrdersPaid :one
SELECT ledger.orders_paid(@ids::uuid[])::json;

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
