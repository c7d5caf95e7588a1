-- Adoption of lost sales. Functions are in ledger/functions/adoption.sql.

-- name: AdoptionEvent :one
SELECT id, slug, currency,
       -- goods have no tickets that could use it
       coalesce(ends_at, starts_at + interval '24 hours', created_at)::timestamptz AS valid_until,
       (cancelled_at IS NOT NULL)::boolean AS cancelled
  FROM ledger.events WHERE uid = sqlc.arg(uid);

-- name: AdoptionLockParts :exec
SELECT 1 FROM ledger.part p WHERE p.part IN (SELECT g.part FROM ledger.segments g WHERE g.event = sqlc.arg(event))
 ORDER BY p.part FOR NO KEY UPDATE;

-- Takes a locked partition from its owner and leaves it without one.
-- name: AdoptionFence :one
WITH taken AS (
    UPDATE ledger.part p SET session = 0, epoch = p.epoch + 1 WHERE p.part = sqlc.arg(part)
    RETURNING p.part, p.epoch, p.applied_seq),
noted AS (
    INSERT INTO ledger.part_epochs(part, epoch, session, start_seq) SELECT part, epoch, 0, applied_seq FROM taken)
SELECT epoch, applied_seq FROM taken;

-- name: AdoptionSegments :many
SELECT g.segment, g.part, g.area, g.home FROM ledger.segments g WHERE g.event = sqlc.arg(event) ORDER BY g.segment;

-- Returns the free public capacity of an area's segments, in total (free) and without the quarantine (room).
-- name: AdoptionRoom :many
SELECT g.segment, (g.capacity - g.held - g.paying - g.sold - g.kept)::int AS free,
       (ledger.quarantine_room(g.event, g.segment, ledger.seat_state('held')) - g.kept)::int AS room
  FROM ledger.segments g WHERE g.event = sqlc.arg(event) AND g.home = sqlc.arg(home) ORDER BY g.segment;

-- name: AdoptionAllocation :one
SELECT a.allocation FROM ledger.area_allocations a
 WHERE a.event = sqlc.arg(event) AND a.segment = sqlc.arg(segment) AND a.capacity - a.taken >= sqlc.arg(units)::int
 ORDER BY a.allocation LIMIT 1;

-- name: WriteUnitRows :exec
SELECT ledger.write_unit_rows(sqlc.arg(event)::int, sqlc.arg(seats)::bigint[]);

-- name: AdoptionSeats :many
SELECT * FROM ledger.seats WHERE event = sqlc.arg(event) AND seat = ANY (sqlc.arg(seats)::bigint[]) ORDER BY seat;

-- name: AdoptionHoldSeats :many
SELECT s.* FROM ledger.holds h, LATERAL unnest(h.legs || h.segment) g(segment)
  JOIN ledger.seats s ON s.event = sqlc.arg(event) AND s.seat >= g.segment::bigint << 24
      AND s.seat < (g.segment + 1)::bigint << 24
 WHERE h.id = sqlc.arg(hold) AND s.hold = h.id AND s.state <> ledger.seat_state('sold') ORDER BY s.seat;

-- Returns the payments of all attempts that have pinned a seat.
-- name: AdoptionPaymentsOfSeat :many
SELECT DISTINCT p.order_id, p.attempt, p.provider, p.provider_ref, p.placed
  FROM ledger.seat_movements m JOIN ledger.payments p ON p.order_id = m.order_id AND p.attempt = m.attempt
 WHERE m.event = sqlc.arg(event) AND m.seat = sqlc.arg(seat) ORDER BY p.placed DESC, p.order_id, p.provider;

-- name: QuarantineOfSeat :many
SELECT q.order_id, q.attempt FROM ledger.quarantine q
 WHERE q.event = sqlc.arg(event) AND q.seat = sqlc.arg(seat) AND q.resolution IS NULL;

-- Returns the quarantined seats of an order's last attempt.
-- name: QuarantineOfOrder :many
SELECT q.seat, q.attempt, coalesce(q.resolution, '')::text AS resolution FROM ledger.quarantine q
 WHERE q.order_id = sqlc.arg(order_id)
   AND q.attempt = (SELECT max(x.attempt) FROM ledger.quarantine x WHERE x.order_id = q.order_id) ORDER BY q.seat;

-- Seat 0 means all seats of the order.
-- name: QuarantineAdopt :execrows
UPDATE ledger.quarantine SET resolution = 'adopted', resolved_at = clock_timestamp()
 WHERE order_id = sqlc.arg(order_id) AND sqlc.arg(seat)::bigint IN (0, seat) AND resolution IS NULL;

-- name: AdoptionEndOrder :one
SELECT ledger.adoption_end_order(sqlc.arg(order_id)::uuid, sqlc.arg(payment)::uuid,
    sqlc.arg(now)::timestamptz)::boolean;

-- name: AdoptionOpenOrder :one
SELECT ledger.adoption_open_order(sqlc.arg(order_id)::uuid, sqlc.arg(attempt)::int, sqlc.arg(hold)::uuid,
    sqlc.arg(seats)::bigint[], sqlc.arg(types)::smallint[], sqlc.arg(faces)::bigint[], sqlc.arg(fees)::bigint[],
    sqlc.arg(taxes)::bigint[], sqlc.arg(payment)::uuid, sqlc.arg(provider)::text, sqlc.arg(ref)::text,
    sqlc.arg(amount)::bigint, sqlc.arg(currency)::text, sqlc.arg(now)::timestamptz)::int;

-- name: AdoptionDecide :one
SELECT ledger.decide(sqlc.arg(order_id)::uuid, sqlc.arg(attempt)::int, sqlc.arg(payment)::uuid, ledger.open_day(),
    sqlc.arg(now)::timestamptz)::smallint;

-- name: AdoptionKeepPayment :exec
SELECT ledger.adoption_keep_payment(sqlc.arg(payment)::uuid, sqlc.arg(now)::timestamptz);

-- name: IsPlaceholder :one
SELECT ledger.is_placeholder(sqlc.arg(order_id)::uuid)::boolean;

-- name: AdoptionEndPlaceholder :exec
SELECT ledger.adoption_end_placeholder(sqlc.arg(order_id)::uuid, sqlc.arg(now)::timestamptz);

-- Moves a placeholder's tickets to the current sale of their seat.
-- name: AdoptionMoveTickets :exec
UPDATE ledger.tickets t SET order_id = s.order_id, sold_ver = s.sold_ver FROM ledger.sales s
 WHERE t.order_id = sqlc.arg(placeholder) AND s.event = t.event AND s.seat = t.seat AND s.ended_seq IS NULL;

-- A ticket with a holder keeps its code, which contains a hash of that holder's name and salt.
-- name: AdoptionSetCode :execrows
UPDATE ledger.tickets t SET code = sqlc.arg(code) WHERE t.id = sqlc.arg(id)
   AND NOT EXISTS (SELECT 1 FROM ledger.ticket_holders h WHERE h.ticket = t.id);

-- name: PaymentHasRefund :one
SELECT EXISTS (SELECT 1 FROM ledger.refunds r WHERE r.payment = sqlc.arg(payment))::boolean;

-- Whether the refund of an unmatched payment must be checked: there was a loss, and the operator has not approved it.
-- name: OrphanNeedsCheck :one
SELECT (i.recovered_at IS NOT NULL AND NOT EXISTS (SELECT 1 FROM ledger.outbox x
    WHERE x.dedup = 'orphan:' || sqlc.arg(provider)::text || ':' || sqlc.arg(ref)::text
      AND x.payload @> '{"approved": true}'))::boolean FROM ledger.identity i WHERE i.one;

-- Whether the buyer of a lost order may hold a ticket for one of the seats, although the ledger lacks its payment.
-- name: SaleAwaitsAdoption :one
SELECT (ledger.order_awaits_adoption(sqlc.arg(order_id)::uuid) OR EXISTS (SELECT 1 FROM ledger.events e
    JOIN ledger.tickets t ON t.event = e.id AND t.seat = ANY (sqlc.arg(seats)::bigint[]) AND t.voided_at IS NULL
    WHERE e.uid = sqlc.arg(event)::uuid AND ledger.is_placeholder(t.order_id)))::boolean;

-- Reports whether a payment with unknown seats may belong to a quarantined seat or a placeholder. Events without a
-- timestamp use their arrival time, and providers resend them for up to three days.
-- name: PaymentMayBeLost :one
SELECT (EXISTS (SELECT 1 FROM ledger.payment_events x, ledger.identity i
                 WHERE i.one AND x.provider = sqlc.arg(provider)::text AND x.provider_ref = sqlc.arg(ref)::text
                   AND coalesce(x.provider_at, x.recorded_at) < i.recovered_at + interval '3 days')
    AND (EXISTS (SELECT 1 FROM ledger.quarantine q WHERE q.resolution IS NULL)
        OR EXISTS (SELECT 1 FROM ledger.payments p
            JOIN ledger.tickets t ON t.order_id = p.order_id AND t.voided_at IS NULL
            WHERE p.provider = 'free' AND p.provider_ref LIKE '%-adopted-%')))::boolean;

-- Whether the evidence shows that a seat was adopted for another order.
-- name: SeatAdoptedForOther :one
SELECT EXISTS (SELECT 1 FROM ledger.quarantine q WHERE q.event = sqlc.arg(event) AND q.seat = sqlc.arg(seat)
    AND q.resolution = 'adopted' AND q.order_id <> sqlc.arg(order_id))::boolean;

-- name: AdoptionReplayEvents :one
SELECT ledger.adoption_replay_events(sqlc.arg(payment)::uuid, sqlc.arg(first)::boolean,
    sqlc.arg(now)::timestamptz)::int;

-- Whether the event requires names, and a valid ticket of the order has none.
-- name: OrderLacksNames :one
SELECT EXISTS (SELECT 1 FROM ledger.tickets t JOIN ledger.ticket_rules r ON r.event = t.event AND r.names = 'required'
    WHERE t.order_id = sqlc.arg(order_id) AND t.voided_at IS NULL
      AND NOT EXISTS (SELECT 1 FROM ledger.ticket_holders h WHERE h.ticket = t.id))::boolean;
