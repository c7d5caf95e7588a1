-- Tickets and invoices.

-- name: TicketGet :one
SELECT t.id, t.order_id, t.event, t.seat, t.type, t.code, t.issued_at, t.voided_at,
    coalesce(t.void_reason, '')::text AS void_reason, t.transferred, t.owner_ref,
       s.label, s.category, g.section, g.name AS section_name, (h.ticket IS NOT NULL)::boolean AS named,
           coalesce(h.name, '')::text AS holder, h.document, h.salt,
       f.id AS offer, f.expires_at AS offer_expires_at, f.code_hash AS offer_hash,
       ledger.checked_in(t.order_id, t.seat)::boolean AS checked_in
  FROM ledger.tickets t
  LEFT JOIN ledger.ticket_holders h ON h.ticket = t.id
  LEFT JOIN ledger.ticket_offers f ON f.ticket = t.id AND f.state = 'open'
  JOIN ledger.seats s ON s.event = t.event AND s.seat = t.seat
      JOIN ledger.segments g ON g.event = s.event AND g.segment = s.segment
 WHERE t.id = sqlc.arg(id);

-- Returns summaries of the given tickets, newest first. It omits reissued tickets, whose replacements have their own
-- tokens.
-- name: TicketsKnown :many
SELECT t.id, t.event, t.seat, t.type, t.issued_at, coalesce(t.void_reason, '')::text AS void_reason
  FROM unnest(sqlc.arg(ids)::uuid[]) AS w(id),
       LATERAL (SELECT x.id, x.event, x.seat, x.type, x.issued_at, x.void_reason FROM ledger.tickets x
           WHERE x.id = w.id OFFSET 0) t
 WHERE t.void_reason IS DISTINCT FROM 'reissued' ORDER BY t.issued_at DESC, t.id;

-- Here and in OrdersPaid, the tickets of an event without an end time are valid until 24 hours after its start.
-- Goods have no tickets, so their time is not used.
-- name: EventForTickets :one
SELECT uid, coalesce(ends_at, starts_at + interval '24 hours', created_at)::timestamptz AS valid_until
  FROM ledger.events WHERE id = sqlc.arg(id);

-- name: TicketRulesGet :one
SELECT coalesce(r.names, 'none')::text AS names, coalesce(r.name_changes, 3)::int AS name_changes,
    coalesce(r.transfers, 3)::int AS transfers, coalesce(r.changes_end_s, 0)::int AS changes_end_s
  FROM ledger.events e LEFT JOIN ledger.ticket_rules r ON r.event = e.id WHERE e.id = sqlc.arg(event);

-- name: TicketRulesSet :exec
INSERT INTO ledger.ticket_rules(event, names, name_changes, transfers, changes_end_s, updated_at)
VALUES (sqlc.arg(event), sqlc.arg(names), sqlc.arg(name_changes), sqlc.arg(transfers), sqlc.arg(changes_end_s),
    sqlc.arg(now))
    ON CONFLICT (event) DO UPDATE SET names = excluded.names, name_changes = excluded.name_changes,
        transfers = excluded.transfers, changes_end_s = excluded.changes_end_s,
       updated_at = excluded.updated_at;

-- Counts the name changes and transfers of each order line.
-- name: TicketChangesOfOrder :many
SELECT seat, count(*) FILTER (WHERE kind = 'renamed')::int AS renamed,
    count(*) FILTER (WHERE kind = 'transferred')::int AS transferred
  FROM ledger.ticket_transfers WHERE order_id = sqlc.arg(order_id) GROUP BY seat;

-- Sets a ticket's holder, which voids it and issues new_id. The result, here and below, is a ledger.TicketChange.
-- name: TicketName :one
SELECT ledger.ticket_name(sqlc.arg(ticket)::uuid, sqlc.arg(new_id)::uuid, sqlc.arg(code)::text, sqlc.arg(name)::text,
    sqlc.narg(document)::bytea, sqlc.arg(salt)::bytea,
    sqlc.arg(document_max)::int, sqlc.arg(force)::boolean, sqlc.arg(fingerprint)::uuid,
        sqlc.arg(now)::timestamptz)::int AS outcome;

-- Creates a transfer offer. Only the code's SHA-256 is stored. The offer expires by the event's deadline for changes.
-- name: TicketOfferInsert :one
SELECT ledger.ticket_offer(sqlc.arg(ticket)::uuid, sqlc.arg(offer)::uuid, sqlc.arg(code_hash)::bytea,
    sqlc.arg(expires_at)::timestamptz, sqlc.arg(now)::timestamptz)::int AS outcome;

-- name: TicketOfferCancel :one
SELECT ledger.ticket_offer_cancel(sqlc.arg(ticket)::uuid, sqlc.arg(offer)::uuid,
    sqlc.arg(now)::timestamptz)::int AS outcome;

-- Returns the offer with a given code, and whether its ticket may change, by the rules of ledger.ticket_lock.
-- name: TicketOfferByCode :one
SELECT f.id, f.ticket, f.state, f.expires_at, t.order_id, t.event, t.seat, t.type,
    (t.voided_at IS NOT NULL)::boolean AS void, ledger.checked_in(t.order_id, t.seat)::boolean AS checked_in,
    (o.state IN (ledger.order_state('issued'), ledger.order_state('refunding')))::boolean AS changeable
  FROM ledger.ticket_offers f JOIN ledger.tickets t ON t.id = f.ticket JOIN ledger.orders o ON o.id = t.order_id
 WHERE f.code_hash = sqlc.arg(code_hash)::bytea;

-- name: TicketOfferGet :one
SELECT id, ticket, state, expires_at, code_hash FROM ledger.ticket_offers WHERE id = sqlc.arg(id);

-- Accepts an offer, which voids its ticket and issues a new one to owner, a pseudonym. request identifies the recipient
-- and the request.
-- name: TicketAccept :one
SELECT ledger.ticket_accept(sqlc.arg(offer)::uuid, sqlc.arg(new_id)::uuid, sqlc.arg(code)::text, sqlc.arg(owner)::text,
    sqlc.arg(request)::uuid, sqlc.arg(now)::timestamptz)::int AS outcome;

-- name: HoldersErase :one
SELECT ledger.holders_erase(sqlc.arg(order_id)::uuid, sqlc.arg(now)::timestamptz)::bigint AS erased;

-- name: HolderErase :one
SELECT ledger.holder_erase(sqlc.arg(ticket)::uuid, sqlc.arg(now)::timestamptz)::bigint AS erased;

-- name: HoldersExpire :one
SELECT ledger.holders_expire(sqlc.arg(before)::timestamptz, sqlc.arg(count)::int,
    sqlc.arg(now)::timestamptz)::bigint AS erased;

-- Returns the valid tickets of an event, for its gates.
-- name: TicketsForGate :many
SELECT t.id, t.seat, t.code, coalesce(h.name, '')::text AS holder, h.document, h.salt
  FROM ledger.tickets t LEFT JOIN ledger.ticket_holders h ON h.ticket = t.id AND h.erased_at IS NULL
      WHERE t.event = sqlc.arg(event) AND t.voided_at IS NULL;

-- Returns the void tickets after a cursor, sorted by time and ID.
-- name: TicketsRevoked :many
SELECT id, voided_at::timestamptz AS voided_at, void_reason::text AS reason FROM ledger.tickets
 WHERE event = sqlc.arg(event) AND voided_at IS NOT NULL
     AND (voided_at, id) > (sqlc.arg(after)::timestamptz, sqlc.arg(after_id)::uuid)
 ORDER BY voided_at, id LIMIT sqlc.arg(count);

-- name: PostgresStartTime :one
SELECT pg_postmaster_start_time()::timestamptz;

-- Creates the missing invoice and credit notes of an order, and returns how many. Their numbers are assigned in the
-- same transaction.
-- name: InvoicesMake :one
SELECT ledger.invoices_make(sqlc.arg(order_id)::uuid, sqlc.arg(now)::timestamptz)::int AS made;

-- name: InvoicesOfOrder :many
SELECT series, number, kind, refund, currency, net, tax, issuer, at FROM ledger.invoices
    WHERE order_id = sqlc.arg(order_id) ORDER BY kind DESC, at, number;

-- name: LinesOfOrder :many
SELECT seat, refund FROM ledger.order_lines WHERE order_id = sqlc.arg(order_id) AND refund IS NOT NULL;

-- name: InvoicesDue :one
SELECT (x.t).made::int AS made, (x.t).last_order::uuid AS last_order
  FROM (SELECT ledger.invoices_due(sqlc.arg(after)::uuid, sqlc.arg(count)::int, sqlc.arg(wait)::boolean,
      sqlc.arg(now)::timestamptz) AS t OFFSET 0) x;

-- name: InvoiceIssuerSet :exec
INSERT INTO ledger.invoice_series(series, issuer) VALUES (sqlc.arg(series), sqlc.arg(issuer))
    ON CONFLICT (series) DO UPDATE SET issuer = excluded.issuer;

-- Compares tickets presented by their holders with the ledger's ticket and seat rows.
-- name: TicketsOutside :many
SELECT w.n::int AS n, (t.id IS NOT NULL)::boolean AS found,
    coalesce(t.seat = w.seat AND t.event = e.id, false)::boolean AS same, t.voided_at, e.slug,
    coalesce(s.label, '')::text AS label, coalesce(s.state, 0)::smallint AS state, s.hold, s.order_id
  FROM (SELECT unnest(sqlc.arg(tickets)::uuid[]) AS ticket, unnest(sqlc.arg(events)::uuid[]) AS event,
      unnest(sqlc.arg(seats)::bigint[]) AS seat,
               generate_series(1, cardinality(sqlc.arg(tickets)::uuid[])) AS n) w
  LEFT JOIN ledger.tickets t ON t.id = w.ticket
  LEFT JOIN ledger.events e ON e.uid = w.event
  LEFT JOIN LATERAL (SELECT x.label, x.state, x.hold, x.order_id FROM ledger.v_seat_by_id x
      WHERE x.event = e.id AND x.seat = w.seat OFFSET 0) s ON true
 ORDER BY w.n;
