-- Cancellation, postponement, revenue recognition and payouts. Functions are in ledger/functions/event_end.sql.

-- name: EventCancel :one
SELECT ledger.event_cancel(sqlc.arg(event)::int, sqlc.arg(mass)::uuid, sqlc.arg(reason)::text, sqlc.arg(actor)::text,
    sqlc.arg(now)::timestamptz)::int;

-- name: EventPostpone :one
SELECT ledger.event_reschedule(sqlc.arg(event)::int, sqlc.arg(starts_at)::timestamptz,
    sqlc.narg(refunds_until)::timestamptz, sqlc.narg(ends_at)::timestamptz, sqlc.narg(sales_until)::timestamptz,
    sqlc.arg(message)::text)::int;

-- name: EventRecognise :one
SELECT ledger.event_recognise(sqlc.arg(event)::int, sqlc.arg(now)::timestamptz)::int;

-- Returns the unfinished mass refunds.
-- name: MassRefundsOpen :many
SELECT id FROM ledger.mass_refunds WHERE finished_at IS NULL ORDER BY begun_at;

-- Decides the refunds of the next orders in one transaction, and returns the last order's ID. The zero ID means that
-- none is left or another process is running this step.
-- name: MassRefundStep :one
SELECT coalesce(ledger.mass_refund_step(sqlc.arg(mass)::uuid, sqlc.arg(after)::uuid, sqlc.arg(count)::int,
    sqlc.arg(now)::timestamptz), '00000000-0000-0000-0000-000000000000')::uuid;

-- Returns the progress of an event's mass refund. open counts orders that are paid, can still be paid or are being
-- refunded. failed counts refunds that the provider could not send, including rejected ones, which are not retried.
-- box_office counts the sent refunds that staff must pay out. external counts all refunds of the event that a shop
-- has yet to send, and open_external the open orders that wait for nothing else.
-- name: MassRefundGet :one
SELECT m.id, m.reason, m.actor, m.begun_at, m.finished_at, e.currency, o.open, o.open_external, r.refunds, r.amount,
       r.sent, r.amount_sent, r.failed, r.rejected, r.box_office, r.amount_box_office, r.external, r.amount_external
  FROM ledger.mass_refunds m JOIN ledger.events e ON e.id = m.event,
       LATERAL (SELECT count(*)::bigint AS open, count(*) FILTER (WHERE x.state = ledger.order_state('refunding')
                    AND NOT EXISTS (SELECT 1 FROM ledger.order_lines l WHERE l.order_id = x.id AND l.refund IS NULL)
                    AND (SELECT bool_and(y.external) FROM ledger.refunds f JOIN ledger.payments y ON y.id = f.payment
                          WHERE f.order_id = x.id AND f.state <> 'sent'))::bigint AS open_external
                  FROM ledger.orders x WHERE x.event = m.event AND x.state NOT IN (ledger.order_state('expired'),
                       ledger.order_state('cancelled'), ledger.order_state('refunded'))) o,
       LATERAL (SELECT count(*) FILTER (WHERE f.mass = m.id)::bigint AS refunds,
                    coalesce(sum(f.amount) FILTER (WHERE f.mass = m.id), 0)::bigint AS amount,
                    count(*) FILTER (WHERE y.status IN ('sent', 'desk'))::bigint AS sent,
                    coalesce(sum(f.amount) FILTER (WHERE y.status IN ('sent', 'desk')), 0)::bigint AS amount_sent,
                    count(*) FILTER (WHERE y.status = 'failed')::bigint AS failed,
                    count(*) FILTER (WHERE y.status = 'failed' AND EXISTS (SELECT 1 FROM ledger.outbox j
                        WHERE j.dedup = 'refund:' || f.id::text AND j.dead_at = f.rejected_at))::bigint AS rejected,
                    count(*) FILTER (WHERE y.status = 'desk')::bigint AS box_office,
                    coalesce(sum(f.amount) FILTER (WHERE y.status = 'desk'), 0)::bigint AS amount_box_office,
                    count(*) FILTER (WHERE y.status = 'external')::bigint AS external,
                    coalesce(sum(CASE WHEN EXISTS (SELECT 1 FROM ledger.disputes d WHERE d.order_id = x.id)
                                      THEN ledger.refund_due(f.id) ELSE f.amount - f.elsewhere END)
                        FILTER (WHERE y.status = 'external'), 0)::bigint AS amount_external
                  FROM ledger.orders x JOIN ledger.refunds f ON f.order_id = x.id,
                       LATERAL (SELECT CASE WHEN p.external AND f.state <> 'sent' THEN 'external'
                                            WHEN f.mass IS DISTINCT FROM m.id THEN 'earlier'
                                            WHEN p.provider = 'desk' AND f.state = 'sent' THEN 'desk'
                                            ELSE f.state END AS status
                                  FROM ledger.payments p WHERE p.id = f.payment OFFSET 0) y
                 WHERE x.event = m.event) r
 WHERE m.event = sqlc.arg(event);

-- name: OrganiserList :many
SELECT organiser::text AS organiser, currency, recognised, refunded, paid_out, owed FROM ledger.v_organisers
    ORDER BY organiser, currency;

-- name: PayoutRecord :one
SELECT ledger.payout_record(sqlc.arg(id)::uuid, sqlc.arg(organiser)::text, sqlc.arg(currency)::text,
    sqlc.arg(amount)::bigint, sqlc.arg(reference)::text, sqlc.arg(actor)::text, sqlc.arg(now)::timestamptz)::int;

-- The organiser is empty for the operator's own events.
-- name: EventBySlug :one
SELECT id, uid, slug, currency, coalesce(organiser, '')::text AS organiser FROM ledger.events
    WHERE slug = sqlc.arg(slug);
