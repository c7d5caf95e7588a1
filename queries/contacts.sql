-- Contact details of buyers. OFFSET 0 forces a lookup by key.

-- Skips orders that have a contact, and erased orders, which have no pseudonym. Each entry of words is an array
-- literal.
-- name: ContactsInsert :exec
INSERT INTO ledger.contacts(order_id, event, sealed, addressed, words, opened_at)
SELECT c.id, o.event, c.sealed, c.addressed, nullif(c.words, '{}')::bigint[], o.created_at
  FROM (SELECT unnest(@orders::uuid[]) AS id, unnest(@sealed::bytea[]) AS sealed,
               unnest(@addressed::boolean[]) AS addressed, unnest(@words::text[]) AS words) c,
       LATERAL (SELECT x.event, x.created_at, x.buyer_ref FROM ledger.orders x WHERE x.id = c.id OFFSET 0) o
 WHERE o.buyer_ref <> '' ORDER BY c.id
ON CONFLICT DO NOTHING;

-- name: ContactGet :one
SELECT sealed FROM ledger.contacts WHERE order_id = @order_id;

-- Replaces the contact and the pseudonym of an order.
-- name: ContactReplace :exec
WITH o AS (UPDATE ledger.orders SET buyer_ref = @buyer WHERE id = @order_id RETURNING id, event, created_at)
INSERT INTO ledger.contacts(order_id, event, sealed, addressed, words, opened_at)
SELECT o.id, o.event, @sealed::bytea, true, nullif(@words::text, '{}')::bigint[], o.created_at FROM o
ON CONFLICT (order_id) DO UPDATE
   SET sealed = excluded.sealed, addressed = true, words = excluded.words, opened_at = excluded.opened_at;

-- name: GuestsPlain :many
SELECT order_id, name, email FROM ledger.guests WHERE email <> '' LIMIT @most;

-- name: GuestsSealed :exec
UPDATE ledger.guests SET email = '' WHERE order_id = ANY (@orders::uuid[]);
