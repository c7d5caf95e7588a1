-- Payments.

-- name: PaymentsCreate :exec
INSERT INTO ledger.payments(id, order_id, attempt, provider, provider_ref, pay_url, key, amount, currency, state)
SELECT unnest(@ids::uuid[]), unnest(@orders::uuid[]), unnest(@attempts::int[]), unnest(@providers::text[]),
       unnest(@refs::text[]), unnest(@urls::text[]), unnest(@keys::uuid[]), unnest(@amounts::bigint[]),
       unnest(@currencies::text[]), 'created'
 ORDER BY 1
    ON CONFLICT (order_id, attempt, provider) DO NOTHING;

-- name: PaymentByRef :one
SELECT id, order_id, attempt, provider, provider_ref, pay_url, key, amount, currency, state, placed, captured, refunded,
    external FROM ledger.payments
 WHERE provider = sqlc.arg(provider) AND provider_ref = sqlc.arg(provider_ref);

-- Sets a payment's state, unless it is already final.
-- name: PaymentState :exec
UPDATE ledger.payments SET state = sqlc.arg(state), updated_at = sqlc.arg(now)
    WHERE id = sqlc.arg(id) AND state IN ('created', 'authorized');

-- Posts the refund of a captured, unmatched payment.
-- name: OrphanRefunded :exec
SELECT ledger.orphan_refunded(sqlc.arg(provider)::text, sqlc.arg(ref)::text, sqlc.arg(amount)::bigint,
    sqlc.arg(currency)::text, sqlc.arg(now)::timestamptz);
