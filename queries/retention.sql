-- Data retention and erasure. This is the only query file that deletes rows: from payment_event_bodies, idempotency,
-- outbox and mails. None of these is hashed, chained or append-only, and no reconciliation check counts their old rows.
-- Deletions by age are bounded, and skip rows that another node has locked.

-- name: BodiesEnd :execrows
-- @sqlc-vet-disable no-delete
DELETE FROM ledger.payment_event_bodies b USING (
    SELECT x.provider, x.event_id FROM ledger.payment_event_bodies x
        WHERE x.received_at <= sqlc.arg(before)::timestamptz
        ORDER BY x.received_at LIMIT sqlc.arg(count) FOR UPDATE SKIP LOCKED) d
 WHERE b.provider = d.provider AND b.event_id = d.event_id;

-- Deletes idempotency keys that expired after since; the caller has handled earlier ones. A key that created a hold or
-- an order is kept, because reusing it would derive an ID that is taken.
-- name: IdempotencyEnd :execrows
-- @sqlc-vet-disable no-delete
DELETE FROM ledger.idempotency i USING (
    SELECT x.scope, x.key FROM ledger.idempotency x
     WHERE x.expires_at > sqlc.arg(since)::timestamptz AND x.expires_at <= sqlc.arg(now)::timestamptz
       AND (x.kind IN (ledger.kind('extend'), ledger.kind('release'), ledger.kind('note'))
           OR NOT EXISTS (SELECT 1 FROM ledger.holds h WHERE h.id = x.hold))
     LIMIT sqlc.arg(count) FOR UPDATE SKIP LOCKED) d
 WHERE i.scope = d.scope AND i.key = d.key;

-- Deletes delivered sandbox webhooks.
-- name: OutboxMessagesEnd :execrows
-- @sqlc-vet-disable no-delete
DELETE FROM ledger.outbox o USING (
    SELECT x.id FROM ledger.outbox x WHERE x.topic = 'sandbox-webhook' AND x.done_at <= sqlc.arg(before)::timestamptz
        LIMIT sqlc.arg(count) FOR UPDATE SKIP LOCKED) d
 WHERE o.id = d.id;

-- name: ClientAddressesEnd :execrows
UPDATE ledger.orders o SET client_ip = NULL FROM (
    SELECT x.id FROM ledger.orders x WHERE x.client_ip IS NOT NULL AND x.created_at <= sqlc.arg(before)::timestamptz
        ORDER BY x.created_at LIMIT sqlc.arg(count) FOR NO KEY UPDATE SKIP LOCKED) d
 WHERE o.id = d.id;

-- Returns the orders of a buyer's pseudonym.
-- name: OrdersOfBuyer :many
SELECT id FROM ledger.orders WHERE buyer_ref = sqlc.arg(buyer) AND buyer_ref <> '' ORDER BY created_at;

-- Locks the order first, like every transaction that changes its tickets.
-- An order of goods has no tickets to wait for.
-- name: OrderToErase :many
SELECT o.id, o.state, coalesce(e.starts_at, '0001-01-01Z')::timestamptz AS starts_at
  FROM ledger.orders o JOIN ledger.events e ON e.id = o.event
    WHERE o.id = sqlc.arg(id) FOR NO KEY UPDATE OF o;

-- Locks a ticket's order. live is true if the ticket, or a predecessor or successor with the same owner, is valid.
-- name: TicketToErase :many
SELECT o.id, e.starts_at::timestamptz AS starts_at,
    EXISTS (SELECT 1 FROM ledger.ticket_chain(t.id) c JOIN ledger.tickets x ON x.id = c.ticket
    WHERE x.voided_at IS NULL)::boolean AS live
  FROM ledger.tickets t JOIN ledger.orders o ON o.id = t.order_id JOIN ledger.events e ON e.id = t.event
      WHERE t.id = sqlc.arg(id) FOR NO KEY UPDATE OF o;

-- Returns the tickets that were transferred to an account.
-- name: TicketsOfOwner :many
SELECT id FROM ledger.tickets WHERE owner_ref = sqlc.arg(owner) AND owner_ref <> '' ORDER BY issued_at, id;

-- name: OrderForget :execrows
WITH hold AS (
    UPDATE ledger.holds h SET metadata = NULL FROM ledger.orders o
     WHERE o.id = sqlc.arg(id) AND h.id = o.hold AND h.metadata IS NOT NULL)
UPDATE ledger.orders x SET client_ip = NULL, buyer_ref = '', metadata = NULL
    WHERE x.id = sqlc.arg(id) AND (x.client_ip IS NOT NULL OR x.buyer_ref <> '' OR x.metadata IS NOT NULL);

-- Skips transferred tickets, which belong to their recipients.
-- name: OwnersForget :execrows
UPDATE ledger.tickets SET owner_ref = '' WHERE order_id = sqlc.arg(order_id) AND NOT transferred AND owner_ref <> '';

-- name: OwnerForget :execrows
UPDATE ledger.tickets t SET owner_ref = '' FROM ledger.ticket_chain(sqlc.arg(ticket)::uuid) c
    WHERE t.id = c.ticket AND t.owner_ref <> '';

-- name: StaffSessionDelete :exec
-- @sqlc-vet-disable no-delete
DELETE FROM ledger.staff_sessions WHERE hash = @hash;

-- Deletes all expired sessions, and all but the newest sessions of one API key.
-- name: StaffSessionsPrune :exec
-- @sqlc-vet-disable no-delete
DELETE FROM ledger.staff_sessions s WHERE s.expires_at <= @now::timestamptz OR s.hash = ANY (ARRAY(
    SELECT x.hash FROM ledger.staff_sessions x WHERE x.api_key = @api_key::uuid
     ORDER BY x.created_at DESC OFFSET @keep::int));

-- name: BodiesErase :execrows
-- @sqlc-vet-disable no-delete
DELETE FROM ledger.payment_event_bodies b USING ledger.payment_events e
 WHERE e.provider = b.provider AND e.event_id = b.event_id
   AND EXISTS (SELECT 1 FROM ledger.payments p LEFT JOIN ledger.payment_names n ON n.payment = p.id
                WHERE p.order_id = sqlc.arg(order_id) AND p.provider = e.provider
                    AND (p.provider_ref = e.provider_ref OR n.name = e.provider_ref));

-- name: OutboxMessagesErase :execrows
-- @sqlc-vet-disable no-delete
DELETE FROM ledger.outbox x WHERE x.topic = 'sandbox-webhook' AND x.done_at IS NOT NULL
   AND EXISTS (SELECT 1 FROM ledger.sandbox_payments p
       WHERE p.order_id = sqlc.arg(order_id) AND x.dedup LIKE 'sandbox-webhook:' || p.ref || '%');

-- name: ReturnAddressesForget :execrows
UPDATE ledger.sandbox_payments SET return_url = '' WHERE order_id = sqlc.arg(order_id) AND return_url <> '';

-- The pay_url of a free order's payment is the return URL of the request.
-- name: FreeReturnURLsErase :execrows
UPDATE ledger.payments SET pay_url = '' WHERE order_id = sqlc.arg(order_id) AND provider = 'free' AND pay_url <> '';

-- name: FreeReturnURLsExpire :execrows
UPDATE ledger.payments SET pay_url = '' WHERE id = ANY (ARRAY(
    SELECT x.id FROM ledger.payments x
     WHERE x.provider = 'free' AND x.pay_url <> '' AND x.created_at <= sqlc.arg(before)::timestamptz
     ORDER BY x.created_at LIMIT sqlc.arg(count) FOR NO KEY UPDATE SKIP LOCKED));

-- name: SandboxReturnURLsExpire :exec
UPDATE ledger.sandbox_payments SET return_url = '' WHERE ref = ANY (ARRAY(
    SELECT x.ref FROM ledger.sandbox_payments x
     WHERE x.return_url <> '' AND x.created_at <= sqlc.arg(before)::timestamptz
     ORDER BY x.created_at LIMIT sqlc.arg(count) FOR NO KEY UPDATE SKIP LOCKED));

-- name: RefundReasonsErase :one
SELECT ledger.refund_reasons_erase(ARRAY[sqlc.arg(order_id)::uuid])::bigint AS erased;

-- Erases the refund reasons of events that began before a time, and of refunds of goods that were made before it. It
-- locks the orders first, as refunds do.
-- name: RefundReasonsExpire :one
SELECT ledger.refund_reasons_erase(ARRAY(
    SELECT o.id FROM ledger.refunds r JOIN ledger.orders o ON o.id = r.order_id JOIN ledger.events e ON e.id = o.event
     WHERE r.reason <> '' AND r.fingerprint IS NOT NULL AND r.mass IS NULL
       AND coalesce(e.starts_at, r.created_at) < sqlc.arg(before)::timestamptz
     LIMIT sqlc.arg(count) FOR NO KEY UPDATE OF o SKIP LOCKED))::bigint AS erased;

-- name: GuestErase :execrows
UPDATE ledger.guests SET name = '', email = '', note = '' WHERE order_id = sqlc.arg(order_id) AND name <> '';

-- Erases the guests of events that started before the given time.
-- name: GuestsExpire :execrows
UPDATE ledger.guests g SET name = '', email = '', note = '' FROM (
    SELECT x.order_id FROM ledger.guests x JOIN ledger.events e ON e.id = x.event
     WHERE x.name <> '' AND e.starts_at < sqlc.arg(before)::timestamptz
     LIMIT sqlc.arg(count) FOR UPDATE OF x SKIP LOCKED) d
 WHERE g.order_id = d.order_id;

-- name: ContactErase :execrows
UPDATE ledger.contacts SET sealed = NULL, addressed = false, words = NULL, opened_at = NULL
 WHERE order_id = sqlc.arg(order_id) AND sealed IS NOT NULL;

-- Erases the contacts of events that ended before the given time, and of orders of goods that were opened before it.
-- name: ContactsExpire :execrows
UPDATE ledger.contacts SET sealed = NULL, addressed = false, words = NULL, opened_at = NULL
 WHERE order_id = ANY (ARRAY(
    SELECT d.order_id FROM ledger.events e,
           LATERAL (SELECT x.order_id FROM ledger.contacts x WHERE x.event = e.id AND x.sealed IS NOT NULL
                       AND (NOT e.goods OR (SELECT o.created_at FROM ledger.orders o WHERE o.id = x.order_id)
                           < sqlc.arg(before)::timestamptz)
                     LIMIT sqlc.arg(count) FOR UPDATE SKIP LOCKED) d
     WHERE e.goods OR greatest(e.starts_at, e.ends_at) < sqlc.arg(before)::timestamptz LIMIT sqlc.arg(count)));

-- Reviews the contact of each order opened before the given time, once, and erases it if the order is unpaid.
-- name: ContactsReview :many
UPDATE ledger.contacts c SET opened_at = NULL, (sealed, addressed, words) = (
    SELECT CASE WHEN o.paid THEN c.sealed END, o.paid AND c.addressed, CASE WHEN o.paid THEN c.words END
      FROM (SELECT x.state NOT IN (ledger.order_state('pending_payment'), ledger.order_state('expired'),
                                   ledger.order_state('cancelled')) AS paid
              FROM ledger.orders x WHERE x.id = c.order_id) o)
 WHERE c.order_id = ANY (ARRAY(
    SELECT y.order_id FROM ledger.contacts y WHERE y.opened_at <= sqlc.arg(before)::timestamptz
     ORDER BY y.opened_at LIMIT sqlc.arg(count) FOR UPDATE SKIP LOCKED))
RETURNING (c.sealed IS NULL)::boolean AS ended;

-- name: BillingErase :execrows
UPDATE ledger.billing SET sealed = NULL, reviewed = true WHERE order_id = sqlc.arg(order_id) AND sealed IS NOT NULL;

-- Erases billing details once both their event's end and their last change are before the given time.
-- name: BillingExpire :execrows
UPDATE ledger.billing SET sealed = NULL, reviewed = true WHERE order_id = ANY (ARRAY(
    SELECT d.order_id FROM ledger.events e,
           LATERAL (SELECT x.order_id FROM ledger.billing x
                     WHERE x.event = e.id AND x.sealed IS NOT NULL AND x.given_at < sqlc.arg(before)::timestamptz
                     LIMIT sqlc.arg(count) FOR UPDATE SKIP LOCKED) d
     WHERE e.goods OR greatest(e.starts_at, e.ends_at) < sqlc.arg(before)::timestamptz LIMIT sqlc.arg(count)));

-- Reviews billing details that were given before a time, once, and erases them if the order is unpaid. It returns the
-- number erased.
-- name: BillingReview :one
WITH seen AS (
    UPDATE ledger.billing b SET reviewed = true, sealed = (
        SELECT b.sealed FROM ledger.orders o WHERE o.id = b.order_id AND o.state NOT IN (
            ledger.order_state('pending_payment'), ledger.order_state('expired'), ledger.order_state('cancelled')))
     WHERE b.order_id = ANY (ARRAY(
        SELECT x.order_id FROM ledger.billing x WHERE NOT x.reviewed AND x.given_at <= sqlc.arg(before)::timestamptz
         ORDER BY x.given_at LIMIT sqlc.arg(count) FOR UPDATE SKIP LOCKED))
    RETURNING b.sealed IS NULL AS erased)
SELECT count(*) FROM seen WHERE erased;

-- name: MailsErase :execrows
-- @sqlc-vet-disable no-delete
DELETE FROM ledger.mails WHERE order_id = sqlc.arg(order_id);

-- name: MailsEnd :execrows
-- @sqlc-vet-disable no-delete
DELETE FROM ledger.mails WHERE id = ANY (ARRAY(
    SELECT x.id FROM ledger.mails x WHERE x.queued_at <= sqlc.arg(before)::timestamptz
     ORDER BY x.queued_at LIMIT sqlc.arg(count) FOR UPDATE SKIP LOCKED));

-- Deletes the progress of a webhook, with its retries.
-- name: WebhookForget :execrows
-- @sqlc-vet-disable no-delete
DELETE FROM ledger.feed_webhooks WHERE name = @name;
