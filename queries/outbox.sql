-- The outbox of provider calls, and the state of the sandbox provider.

-- Leases due jobs by postponing them for longer than a call may take, so a crash only delays them. Jobs that move money
-- wait until a halt has ended.
-- name: OutboxTake :many
UPDATE ledger.outbox x SET attempts = x.attempts + 1, due_at = sqlc.arg(lease)::timestamptz
  FROM (SELECT id FROM ledger.outbox WHERE done_at IS NULL AND dead_at IS NULL AND due_at <= sqlc.arg(now)::timestamptz
        AND NOT (ledger.moves_money(topic) AND (SELECT ledger.halted()))
        AND NOT (topic = 'orphan' AND (SELECT ledger.orphan_refunds_paused()))
      ORDER BY due_at LIMIT sqlc.arg(count) FOR UPDATE SKIP LOCKED) d
 WHERE x.id = d.id
RETURNING x.id, x.topic, x.payload, x.attempts;

-- Marks a job as done, unless its payload has changed. That happens when a refund fails after it was sent, and must be
-- retried with a new key.
-- name: OutboxDone :exec
UPDATE ledger.outbox SET done_at = sqlc.arg(now)::timestamptz, last_error = NULL
    WHERE id = sqlc.arg(id) AND payload = sqlc.arg(payload)::jsonb;

-- name: OutboxDoneByKey :exec
UPDATE ledger.outbox SET done_at = sqlc.arg(now)::timestamptz, last_error = NULL
    WHERE dedup = sqlc.arg(dedup) AND done_at IS NULL;

-- Records a failed attempt. After max_attempts the job is abandoned until the operator retries it.
-- name: OutboxFailed :exec
UPDATE ledger.outbox SET last_error = sqlc.arg(error)::text, due_at = sqlc.arg(again)::timestamptz,
       dead_at = CASE WHEN attempts >= sqlc.arg(max_attempts)::int THEN sqlc.arg(now)::timestamptz END
           WHERE id = sqlc.arg(id);

-- Postpones a job without counting the attempt, because the provider was unavailable.
-- name: OutboxPutOff :exec
UPDATE ledger.outbox SET last_error = sqlc.arg(error)::text, due_at = sqlc.arg(again)::timestamptz,
    attempts = attempts - 1
 WHERE id = sqlc.arg(id) AND attempts > 0;

-- Returns unfinished jobs, abandoned ones first.
-- name: OutboxList :many
SELECT id, topic, payload, attempts, due_at AS due, dead_at, coalesce(last_error, '')::text AS error
  FROM ledger.outbox WHERE done_at IS NULL AND (dead_at IS NOT NULL OR NOT sqlc.arg(dead_only)::boolean)
      ORDER BY (dead_at IS NULL), id LIMIT sqlc.arg(count);

-- Counts pending and abandoned jobs.
-- name: OutboxCount :one
SELECT (SELECT count(*) FROM ledger.outbox WHERE done_at IS NULL AND dead_at IS NULL)::bigint AS waiting,
       (SELECT count(*) FROM ledger.outbox WHERE done_at IS NULL AND dead_at IS NOT NULL)::bigint AS dead;

-- Makes an unfinished job due now and resets its attempts. ID 0 selects all abandoned jobs.
-- name: OutboxRetry :execrows
UPDATE ledger.outbox SET dead_at = NULL, attempts = 0, due_at = sqlc.arg(now)::timestamptz
 WHERE done_at IS NULL AND CASE WHEN sqlc.arg(id)::bigint = 0 THEN dead_at IS NOT NULL
     ELSE id = sqlc.arg(id)::bigint END;

-- n is the entry's index, from 1. Entries are sorted, so that concurrent calls store aliases in the same order.
-- name: PaymentsNamed :many
SELECT w.n::int AS n, coalesce(ledger.payment_named(w.provider, w.name, w.also, w.payment), '')::text AS ref
  FROM (SELECT unnest(@providers::text[]) AS provider, unnest(@names::text[]) AS name, unnest(@aliases::text[]) AS also,
               unnest(@payments::uuid[]) AS payment, generate_series(1, cardinality(@names::text[])) AS n
         ORDER BY 1, 2) w;

-- name: SandboxInsert :exec
INSERT INTO ledger.sandbox_payments(ref, payment, order_id, amount, currency, return_url, webhook_url, pay_by, state)
SELECT unnest(@refs::text[]), unnest(@payments::uuid[]), unnest(@orders::uuid[]), unnest(@amounts::bigint[]),
       unnest(@currencies::text[]), unnest(@return_urls::text[]), unnest(@webhook_urls::text[]),
       unnest(@deadlines::timestamptz[]), unnest(@states::text[])
 ORDER BY 1
    ON CONFLICT DO NOTHING;

-- name: SandboxGet :many
SELECT ref, payment, order_id, amount, currency, return_url, webhook_url, pay_by, state, refunded, refunds, dispute
    FROM ledger.sandbox_payments WHERE ref = ANY (@refs::text[]);

-- Changes the state of those payments that are in one of from_states, and returns their references.
-- name: SandboxMove :many
UPDATE ledger.sandbox_payments SET state = sqlc.arg(to_state), updated_at = clock_timestamp()
    WHERE ref = ANY(sqlc.arg(refs)::text[]) AND state = ANY(sqlc.arg(from_states)::text[]) RETURNING ref;

-- Stores buyers' decisions, and returns the payments that were in the expected state, with their index from 1. The same
-- commit enqueues one job that resends the webhooks of those marked in resend, so that a crash loses none. Nodes of
-- format level 1 need a job for each payment, with the webhook's body. It locks payments in the same order as
-- SandboxMove.
-- name: SandboxTransitions :many
WITH moved AS (
    UPDATE ledger.sandbox_payments p SET state = w.to_state, updated_at = clock_timestamp()
      FROM (SELECT unnest(@refs::text[]) AS ref, unnest(@from_states::text[]) AS from_state,
                   unnest(@to_states::text[]) AS to_state, unnest(@resend::boolean[]) AS resend,
                   generate_series(1, cardinality(@refs::text[])) AS n ORDER BY 1) w
     WHERE p.ref = ANY (ARRAY[w.ref]) AND p.state = w.from_state
    RETURNING w.n, w.resend, p.ref, p.payment, p.order_id, p.amount, p.currency, p.return_url, p.state),
queued AS (
    INSERT INTO ledger.outbox(dedup, topic, payload, due_at)
        SELECT 'sandbox-webhook:' || gen_random_uuid(), 'sandbox-webhook',
               jsonb_build_object('states', jsonb_object_agg(m.ref, m.state), 'body', m.body), @due::timestamptz
          FROM (SELECT x.ref, x.state, CASE WHEN (SELECT i.format_level FROM ledger.identity i WHERE i.one) = 1
                    THEN jsonb_build_object('id', x.ref || ':' || x.state, 'payment', x.ref, 'type', x.state,
                        'amount', x.amount, 'currency', x.currency, 'at', extract(epoch FROM now())::bigint) END AS body
                  FROM moved x WHERE x.resend) m
         GROUP BY m.body)
SELECT n::int, ref, payment, order_id, amount, currency, return_url, state FROM moved;

-- Changes a payment's state and enqueues its next step in one commit, so that neither is lost.
-- name: SandboxDecide :one
WITH moved AS (
    UPDATE ledger.sandbox_payments p SET state = sqlc.arg(to_state), updated_at = clock_timestamp()
        WHERE p.ref = sqlc.arg(ref) AND p.state = sqlc.arg(from_state) RETURNING p.ref),
told AS (
    INSERT INTO ledger.outbox(dedup, topic, payload, due_at)
        SELECT sqlc.arg(dedup)::text, sqlc.arg(topic)::text, sqlc.arg(payload)::jsonb, sqlc.arg(due_at)::timestamptz
        FROM moved
    ON CONFLICT DO NOTHING)
SELECT count(*)::bigint FROM moved;

-- Changes the dispute state of a captured payment, and enqueues the webhook.
-- name: SandboxDispute :one
WITH moved AS (
    UPDATE ledger.sandbox_payments p SET dispute = sqlc.arg(to_dispute), updated_at = clock_timestamp()
     WHERE p.ref = sqlc.arg(ref) AND p.dispute = sqlc.arg(from_dispute) AND p.state = 'captured' RETURNING p.ref),
told AS (
    INSERT INTO ledger.outbox(dedup, topic, payload, due_at)
        SELECT sqlc.arg(dedup)::text, sqlc.arg(topic)::text, sqlc.arg(payload)::jsonb, sqlc.arg(due_at)::timestamptz
        FROM moved
    ON CONFLICT DO NOTHING)
SELECT count(*)::bigint FROM moved;

-- Sets the result of a payment's future refunds: send, refuse or fail.
-- name: SandboxRefundsAre :exec
UPDATE ledger.sandbox_payments SET refunds = sqlc.arg(refunds), updated_at = clock_timestamp()
    WHERE ref = sqlc.arg(ref);

-- name: SandboxRefund :one
SELECT ledger.sandbox_refund(sqlc.arg(ref)::text, sqlc.arg(id)::uuid, sqlc.arg(amount)::bigint, sqlc.arg(topic)::text,
    sqlc.arg(sent)::jsonb, sqlc.arg(failed)::jsonb, sqlc.arg(due_at)::timestamptz)::smallint;
