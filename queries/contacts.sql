-- Contact details of buyers. OFFSET 0 forces a lookup by key.

-- Skips orders that have a contact. Of an erased or anonymous order, which has no pseudonym, it stores only a consent.
-- Each entry of words is an array literal. A consent of 0 means none; its time is in Unix milliseconds.
-- name: ContactsInsert :exec
INSERT INTO ledger.contacts(order_id, event, sealed, addressed, words, opened_at, consent_version, consent_at)
SELECT c.id, o.event, CASE WHEN o.named THEN c.sealed END, o.named AND c.addressed,
       CASE WHEN o.named THEN nullif(c.words, '{}')::bigint[] END, CASE WHEN o.named THEN o.created_at END,
       nullif(c.consent, 0),
       CASE WHEN c.consent > 0 THEN 'epoch'::timestamptz + c.consent_ms * interval '1 millisecond' END
  FROM (SELECT unnest(@orders::uuid[]) AS id, unnest(@sealed::bytea[]) AS sealed,
               unnest(@addressed::boolean[]) AS addressed, unnest(@words::text[]) AS words,
               unnest(@consents::int[]) AS consent, unnest(@consents_ms::bigint[]) AS consent_ms) c,
       LATERAL (SELECT x.event, x.created_at, x.buyer_ref <> '' AS named FROM ledger.orders x
           WHERE x.id = c.id OFFSET 0) o
 WHERE o.named OR c.consent > 0 ORDER BY c.id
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
