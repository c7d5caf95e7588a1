-- External payments, and a shop's reference and metadata. Functions are in ledger/functions/payment_external.sql.

-- name: ExternalOpen :one
SELECT ledger.external_open(@holds::uuid[], @requests::json, @now::timestamptz)::json;

-- name: ExternalBegin :one
SELECT ledger.external_begin(@order_id::uuid, @attempt::int, @late::boolean, @payment::uuid, @provider::text,
    @ref::text, @key::uuid, @until::timestamptz, @now::timestamptz)::int;

-- An amount of -1 is unspecified.
-- name: ExternalReport :one
SELECT ledger.external_report(@providers::text[], @refs::text[], @outcomes::text[], @refunds::uuid[],
    @amounts::bigint[], @digests::bytea[], @organisers::text[], @pinned::boolean[], @now::timestamptz)::json;

-- Sets the reference and metadata of holds that have no order. An empty string keeps the stored value.
-- name: HoldsAnnotate :exec
UPDATE ledger.holds h SET reference = coalesce(nullif(w.reference, ''), h.reference),
       metadata = coalesce(nullif(w.metadata, '')::jsonb, h.metadata)
  FROM (SELECT unnest(@ids::uuid[]) AS id, unnest(@refs::text[]) AS reference, unnest(@metadata::text[]) AS metadata
         ORDER BY 1) w
 WHERE h.id = ANY (ARRAY[w.id]) AND h.order_id IS NULL;
