-- Order search for support staff. Each query reads one index, which OFFSET 0 enforces. events lists the events that the
-- caller may see.

-- name: SearchBuyer :many
SELECT o.id FROM (SELECT x.id, x.event, x.created_at FROM ledger.orders x
                   WHERE x.buyer_ref = ANY (@buyers::text[]) AND x.buyer_ref <> '' OFFSET 0) o
 WHERE o.event = ANY (@events::int[]) ORDER BY o.created_at DESC LIMIT @most;

-- name: SearchName :many
SELECT c.order_id FROM (SELECT x.order_id, x.event FROM ledger.contacts x WHERE x.words @> @words::bigint[] OFFSET 0) c
 WHERE c.event = ANY (@events::int[]) LIMIT @most;

-- name: SearchNumber :many
SELECT id FROM ledger.orders WHERE substr(uuid_send(id), 11) = @number::bytea;

-- name: SearchID :many
SELECT o.id FROM ledger.orders o WHERE o.id = @id::uuid
UNION ALL SELECT t.order_id FROM ledger.tickets t WHERE t.id = @id::uuid
UNION ALL SELECT p.order_id FROM ledger.payments p WHERE p.id = @id::uuid
UNION ALL SELECT r.order_id FROM ledger.refunds r WHERE r.id = @id::uuid;

-- name: SearchInvoice :many
SELECT order_id FROM ledger.invoices WHERE series = @series AND number = @number;

-- The indexes of references begin with the provider, so the query looks the reference up for each provider.
-- name: SearchPayment :many
WITH providers AS (SELECT unnest(ledger.payment_providers()) AS provider)
SELECT p.order_id
  FROM (SELECT (SELECT x.id FROM ledger.payments x WHERE x.provider = v.provider AND x.provider_ref = @ref::text) AS id
          FROM providers v
         UNION ALL
        SELECT (SELECT n.payment FROM ledger.payment_names n WHERE n.provider = v.provider AND n.name = @ref::text)
          FROM providers v
         UNION ALL
        SELECT d.payment FROM ledger.desk_payments d
         WHERE lower(d.reference) = lower(@ref::text) AND d.reference <> '') f,
       LATERAL (SELECT y.order_id FROM ledger.payments y WHERE y.id = f.id OFFSET 0) p
 WHERE (SELECT o.event FROM ledger.orders o WHERE o.id = p.order_id) = ANY (@events::int[]) LIMIT @most;

-- name: SearchReference :many
SELECT o.id FROM (SELECT x.id, x.event FROM ledger.orders x WHERE x.reference = @reference::text
                   ORDER BY x.created_at DESC OFFSET 0) o
 WHERE o.event = ANY (@events::int[]) LIMIT @most;

-- name: SearchMetadata :many
SELECT o.id FROM (SELECT x.id, x.event FROM ledger.orders x WHERE x.metadata IS NOT NULL
                     AND jsonb_path_query_array(x.metadata, '$.*') @> jsonb_build_array(@value::text) OFFSET 0) o
 WHERE o.event = ANY (@events::int[]) LIMIT @most;

-- Returns each order that has or had one of the seats.
-- name: SearchSeats :many
SELECT s.order_id FROM (SELECT unnest(@events::int[]) AS event, unnest(@seats::bigint[]) AS seat) w,
       LATERAL (SELECT x.order_id FROM ledger.sales x WHERE x.event = w.event AND x.seat = w.seat
                 ORDER BY x.sold_ver DESC OFFSET 0) s
 LIMIT @most;

-- Returns summaries of the given orders, newest first, without refunded seats.
-- name: OrdersFound :many
SELECT o.id, o.event, o.state, o.total, o.currency, o.created_at,
       ARRAY(SELECT l.seat FROM ledger.order_lines l WHERE l.order_id = o.id AND l.refund IS NULL
              ORDER BY l.seat)::bigint[] AS seats, coalesce(o.reference, '')::text AS reference, o.metadata,
       ARRAY(SELECT coalesce(d.reference, p.provider_ref) FROM ledger.payments p
               LEFT JOIN LATERAL (SELECT x.reference FROM ledger.desk_payments x
                                   WHERE x.payment = p.id OFFSET 0) d ON true
              WHERE p.order_id = o.id AND (p.external OR d.reference <> '')
              ORDER BY p.attempt)::text[] AS payment_references
  FROM unnest(sqlc.arg(ids)::uuid[]) AS w(id),
       LATERAL (SELECT x.id, x.event, x.state, x.total, x.currency, x.created_at, x.reference, x.metadata
                  FROM ledger.orders x WHERE x.id = w.id OFFSET 0) o
 WHERE o.event = ANY (@events::int[]) ORDER BY o.created_at DESC, o.id LIMIT @most;

-- The function is in ledger/functions/order_list.sql.
-- name: OrdersPage :one
SELECT p.ids::uuid[] AS ids, coalesce(p.examined_to, '00000000-0000-0000-0000-000000000000')::uuid AS examined_to
  FROM ledger.orders_page(@event::int, @state::int, @reference::text, @provider::text, @payment_reference::text,
      @created_from::timestamptz, @created_before::timestamptz, @before_id::uuid, @most::int, @examine::int) p;
