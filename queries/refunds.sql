-- Refunds, disputes and late payments. Functions are in ledger/functions/refund.sql, dispute.sql and payment_late.sql.

-- name: RefundDecide :one
SELECT (CASE WHEN sqlc.arg(write_off)::boolean THEN ledger.refund_write_off(sqlc.arg(order_id)::uuid,
    sqlc.arg(id)::uuid, sqlc.arg(fingerprint)::uuid, sqlc.arg(seats)::bigint[], sqlc.arg(reason)::text,
    sqlc.arg(void_reason)::text, sqlc.arg(actor)::text, sqlc.arg(now)::timestamptz)
ELSE ledger.refund_decide(sqlc.arg(order_id)::uuid, sqlc.arg(id)::uuid, sqlc.arg(fingerprint)::uuid,
    sqlc.arg(seats)::bigint[], sqlc.arg(reason)::text, sqlc.arg(void_reason)::text,
       sqlc.arg(actor)::text, sqlc.narg(mass)::uuid, sqlc.arg(now)::timestamptz) END)::int;

-- name: RefundOwn :one
SELECT ledger.refund_own(sqlc.arg(order_id)::uuid, sqlc.arg(id)::uuid, sqlc.arg(fingerprint)::uuid,
    sqlc.arg(seats)::bigint[], sqlc.arg(tickets)::uuid[], sqlc.arg(reason)::text,
       sqlc.arg(void_reason)::text, sqlc.arg(actor)::text, sqlc.arg(now)::timestamptz)::int;

-- name: RefundGet :one
SELECT r.id, r.payment, r.order_id, r.lines, r.amount, r.currency, r.reason, r.actor, r.state, r.failures, r.created_at,
    r.paid_directly, y.state AS payment_state, y.placed, y.captured
  FROM ledger.refunds r JOIN ledger.payments y ON y.id = r.payment WHERE r.id = sqlc.arg(id);

-- Returns an order's refunds, oldest first.
-- name: RefundsOfOrder :many
SELECT r.id, r.payment, r.order_id, r.lines, r.amount, r.currency, r.reason, r.actor, r.state, r.failures, r.created_at,
       r.paid_directly, r.paid_reference, r.charged_back,
       (r.state = 'failed' AND EXISTS (SELECT 1 FROM ledger.outbox x
            WHERE x.dedup = 'refund:' || r.id::text AND x.dead_at = r.rejected_at OFFSET 0))::boolean AS rejected,
       EXISTS (SELECT 1 FROM ledger.write_offs w WHERE w.order_id = r.order_id AND w.refund = r.id OFFSET 0)::boolean
           AS written_off
  FROM ledger.refunds r WHERE r.order_id = sqlc.arg(order_id) ORDER BY r.created_at, r.id;

-- name: RefundReject :exec
SELECT ledger.refund_reject(sqlc.arg(id)::uuid, sqlc.arg(key)::uuid, sqlc.arg(error)::text, sqlc.arg(now)::timestamptz);

-- name: RefundPay :one
SELECT ledger.refund_pay(sqlc.arg(id)::uuid, sqlc.arg(reference)::text, sqlc.arg(actor)::text, sqlc.arg(key_name)::text,
    nullif(sqlc.arg(from_addr)::text, '')::inet, sqlc.arg(now)::timestamptz)::int;

-- name: RefundAssignUnpaid :one
SELECT ledger.refund_assign_unpaid(sqlc.arg(provider)::text, sqlc.arg(event_id)::text, sqlc.arg(refund)::uuid,
    sqlc.arg(reason)::text, sqlc.arg(actor)::text, sqlc.arg(now)::timestamptz)::int;

-- name: RefundsUnpaid :many
SELECT u.id, u.order_id, e.slug, u.currency, ledger.refund_due(u.id)::bigint AS due, u.status::text AS status,
       u.error::text AS error, u.at::timestamptz AS at, y.provider, y.provider_ref
  FROM ledger.v_refunds_unpaid u JOIN ledger.orders o ON o.id = u.order_id JOIN ledger.events e ON e.id = o.event
  JOIN ledger.payments y ON y.id = u.payment
 ORDER BY u.at, u.id;

-- name: RefundsUnpaidCounts :one
SELECT count(*) FILTER (WHERE u.status = 'rejected')::bigint AS rejected,
       count(*) FILTER (WHERE u.status = 'external')::bigint AS external
  FROM ledger.v_refunds_unpaid u JOIN ledger.orders o ON o.id = u.order_id
 WHERE sqlc.arg(event)::int = 0 OR o.event = sqlc.arg(event)::int;

-- Records and posts that the provider has sent a refund. Returns false if that was already recorded.
-- name: RefundSent :one
SELECT ledger.refund_sent(sqlc.arg(id)::uuid, sqlc.arg(now)::timestamptz)::boolean;

-- Completes a refund whose payment was only authorised and has been voided. Returns false if the refund is already
-- complete or the payment was captured.
-- name: RefundVoided :one
SELECT ledger.refund_voided(sqlc.arg(id)::uuid, sqlc.arg(now)::timestamptz)::boolean;

-- Returns an order's pinned or sold seats whose lines have ended, or all of them if the order is cancelled. It omits
-- seats that are written off.
-- name: SeatsToUnsell :many
SELECT l.seat, s.state
  FROM ledger.orders o JOIN ledger.order_lines l ON l.order_id = o.id,
      LATERAL (SELECT x.state, x.order_id FROM ledger.seats x WHERE x.event = o.event AND x.seat = l.seat OFFSET 0) s
 WHERE o.id = sqlc.arg(id) AND s.order_id = o.id
     AND s.state IN (ledger.seat_state('paying'), ledger.seat_state('sold'))
     AND (l.refund IS NOT NULL OR o.state = ledger.order_state('cancelled'))
     AND NOT EXISTS (SELECT 1 FROM ledger.write_offs w WHERE w.order_id = o.id AND w.seat = l.seat OFFSET 0)
     ORDER BY l.seat;

-- Returns disputed orders that still have pins, because their sale was interrupted. It starts from the few pinned
-- holds.
-- name: OrdersToSell :many
SELECT o.id FROM (SELECT h.order_id FROM ledger.holds h
        WHERE h.state = ledger.hold_state('held') AND h.attempt > 0 OFFSET 0) p,
    LATERAL (SELECT x.id, x.state FROM ledger.orders x WHERE x.id = p.order_id OFFSET 0) o
 WHERE o.state = ledger.order_state('disputed') LIMIT sqlc.arg(count);

-- name: LateGet :one
SELECT l.order_id, l.attempt, l.payment, l.captured, l.state, l.hold, l.seats, l.until
    FROM ledger.late_payments l JOIN ledger.orders o ON o.id = l.order_id AND o.attempt = l.attempt
 WHERE l.order_id = sqlc.arg(order_id);

-- Returns the late payments that need processing. Those with an offer are returned only once it has expired.
-- name: LateOpen :many
SELECT l.order_id FROM ledger.late_payments l
    WHERE (l.state IN ('looking', 'accepted') OR (l.state = 'offered' AND l.until <= sqlc.arg(now)::timestamptz))
      AND NOT ledger.late_waits(l.order_id)
    ORDER BY random() LIMIT sqlc.arg(count);

-- name: LateAdopt :one
SELECT ledger.late_adopt(sqlc.arg(order_id)::uuid, sqlc.arg(attempt)::int, sqlc.arg(hold)::uuid,
    sqlc.arg(seats)::bigint[], sqlc.arg(now)::timestamptz)::int;

-- name: LateOffer :one
SELECT ledger.late_offer(sqlc.arg(order_id)::uuid, sqlc.arg(attempt)::int, sqlc.arg(hold)::uuid,
    sqlc.arg(seats)::bigint[], sqlc.arg(until)::timestamptz)::boolean;

-- Accepts an offer of replacement seats. The result is one of the Late constants of package ledger.
-- name: LateAccept :one
SELECT ledger.late_accept(sqlc.arg(order_id)::uuid, sqlc.arg(now)::timestamptz)::int;

-- Decides an order that was paid late. The result is one of the Fact constants of package steps.
-- name: LateDecide :one
SELECT ledger.late_decide(sqlc.arg(order_id)::uuid, sqlc.arg(attempt)::int, sqlc.arg(payment)::uuid,
    sqlc.arg(now)::timestamptz)::smallint;

-- Refunds a late payment. Returns false if its order is no longer waiting for seats, or must wait for a recovery's
-- pause.
-- name: LateReturn :one
SELECT ledger.late_return(sqlc.arg(order_id)::uuid, sqlc.arg(attempt)::int, sqlc.arg(reason)::text,
    sqlc.arg(now)::timestamptz)::boolean;

-- Returns the categories that can replace an order's seats, cheapest first. For each ticket type in the order, the
-- category must cost at least the highest price paid and the current price of the original seats, so that a discount or
-- a price change never leads to worse seats. A removed price counts with its last amount. Nothing replaces a SKU.
-- name: LateCategories :many
SELECT t.category FROM ledger.price_tiers t
  JOIN (SELECT o.event, l.type, count(*) OVER () AS types, max(greatest(l.face + l.fee + l.tax,
          (SELECT coalesce(x.face + x.fee + x.tax,
                  (SELECT r.face + r.fee + r.tax FROM ledger.former_terms f,
                          jsonb_populate_recordset(NULL::ledger.price_tiers, f.prices) r
                    WHERE f.event = s.event AND r.category = s.category AND r.type = l.type
                    ORDER BY f.terms DESC LIMIT 1))
             FROM ledger.v_seat_by_id s
             LEFT JOIN ledger.price_tiers x ON x.event = s.event AND x.category = s.category AND x.type = l.type
            WHERE s.event = o.event AND s.seat = l.seat))) AS paid
      FROM ledger.orders o JOIN ledger.order_lines l ON l.order_id = o.id WHERE o.id = sqlc.arg(order_id)
      GROUP BY 1, 2) p
    ON p.event = t.event AND p.type = t.type AND t.face + t.fee + t.tax >= p.paid
 WHERE NOT ledger.order_has_goods(sqlc.arg(order_id))
 GROUP BY t.category HAVING count(*) = min(p.types) ORDER BY min(t.face + t.fee + t.tax), t.category;

-- Returns the unassigned refunds that were made directly at a provider.
-- name: RefundsElsewhere :many
SELECT v.refund::text AS refund, v.provider, v.event_id, v.provider_ref, v.order_id::uuid AS order_id, e.slug,
    v.currency, v.amount, v.effective_at AS at
  FROM ledger.v_refunds_elsewhere v JOIN ledger.orders o ON o.id = v.order_id JOIN ledger.events e ON e.id = o.event
      WHERE v.assigned IS NULL ORDER BY v.effective_at, v.event_id;

-- Returns refunds that are known only from a settlement, which shows more refunded than the ledger has sent.
-- name: RefundsSettled :many
SELECT coalesce(l.source_ref, b.provider_ref)::text AS refund, b.provider::text AS provider,
    b.provider_ref::text AS provider_ref, b.order_id::uuid AS order_id, e.slug, b.currency::text AS currency,
       (b.settled_refunded - b.refunded)::bigint AS amount, b.at::timestamptz AS at
  FROM ledger.v_settlement_breaks b JOIN ledger.payments y ON y.provider = b.provider
      AND y.provider_ref = b.provider_ref JOIN ledger.orders o ON o.id = b.order_id
      JOIN ledger.events e ON e.id = o.event
  LEFT JOIN LATERAL (SELECT s.source_ref FROM ledger.settlement_lines s
                      WHERE s.provider = b.provider AND s.category = 'refund'
                          AND -coalesce(s.sold_gross, s.gross) = b.settled_refunded - b.refunded
                        AND s.provider_ref IN (SELECT b.provider_ref UNION ALL SELECT n.name FROM ledger.payment_names n
                            WHERE n.payment = y.id) LIMIT 1) l ON true
 WHERE b.verdict = 'refund_mismatch' AND b.settled_refunded > b.refunded
     AND NOT EXISTS (SELECT 1 FROM ledger.refunds r WHERE r.payment = y.id AND r.state <> 'sent')
 ORDER BY b.at, b.provider_ref;

-- name: RefundSettled :exec
SELECT ledger.refund_settled(sqlc.arg(provider)::text, sqlc.arg(provider_ref)::text, sqlc.arg(event_id)::text,
    sqlc.arg(now)::timestamptz);

-- name: SeatsLeft :many
SELECT l.seat, s.label, (l.face + l.fee + l.tax)::bigint AS price
  FROM ledger.order_lines l JOIN ledger.orders o ON o.id = l.order_id,
      LATERAL (SELECT x.label FROM ledger.v_seat_by_id x WHERE x.event = o.event AND x.seat = l.seat OFFSET 0) s
      WHERE l.order_id = sqlc.arg(order_id) AND l.refund IS NULL ORDER BY l.seat;

-- name: RefundAssign :one
SELECT ledger.refund_assign(sqlc.arg(provider)::text, sqlc.arg(event_id)::text, sqlc.arg(refund)::uuid,
    sqlc.arg(seats)::bigint[], sqlc.arg(reason)::text, sqlc.arg(actor)::text,
       sqlc.arg(now)::timestamptz)::int;
