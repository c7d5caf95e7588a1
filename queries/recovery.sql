-- Recovery from lost commits: `stockd restored` and the quarantine.

-- name: LedgerOwner :one
SELECT current_user::text AS current_name, pg_get_userbyid(c.relowner)::text AS owner_name,
       pg_has_role(c.relowner, 'USAGE')::boolean AS permitted
  FROM pg_catalog.pg_class c WHERE c.oid = 'ledger.identity'::regclass;

-- name: IdentityLock :one
SELECT halted_at, halt_reason FROM ledger.identity WHERE one FOR NO KEY UPDATE;

-- name: GenerationStart :exec
UPDATE ledger.identity SET halted_at = NULL, halt_reason = '',
       generation = greatest(generation + 1, (extract(epoch FROM clock_timestamp()) * 1000000)::bigint) WHERE one;

-- Live nodes that have not stored their evidence.
-- name: NodesUnreported :many
SELECT DISTINCT s.node FROM ledger.sess s, ledger.identity i
 WHERE i.one AND NOT s.dead AND s.expires_at > clock_timestamp()
   AND NOT EXISTS (SELECT 1 FROM ledger.loss_reports r WHERE r.generation = i.generation AND r.node = s.node)
 ORDER BY s.node;

-- name: NodesReported :many
SELECT r.node FROM ledger.loss_reports r JOIN ledger.identity i ON i.one AND i.generation = r.generation ORDER BY 1;

-- Locks in the same order as a flush.
-- name: PartsLockAll :exec
SELECT 1 FROM ledger.part ORDER BY part FOR NO KEY UPDATE;

-- name: QuarantineEvidence :one
SELECT ledger.quarantine_evidence()::int;

-- Includes the events that are paused already, because an ordinary pause does not protect lost seats.
-- name: EventsPause :many
UPDATE ledger.events SET state = 'paused', recovery_paused = true, ver = ver + (state = 'on_sale')::int
 WHERE state IN ('on_sale', 'paused') RETURNING slug;

-- Pauses the refunds of unmatched payments and starts new invoice series. The suffix comes from the clock, because a
-- counter would repeat when the same backup is restored twice. A repeated recovery keeps the time of the first loss.
-- name: LossRecord :one
UPDATE ledger.identity i SET invoice_suffix = '-r' || to_char(clock_timestamp() AT TIME ZONE 'UTC', 'YYMMDDHH24MISS'),
       recovered_at = clock_timestamp(), lost_after = coalesce(i.lost_after,
           (SELECT max(b.recorded_at) FROM ledger.part p,
                   LATERAL (SELECT x.recorded_at FROM ledger.flush_batches x
                             WHERE x.part = p.part AND x.recorded_at < coalesce(i.halted_at, 'infinity')
                             ORDER BY x.seq DESC LIMIT 1) b),
           (SELECT min(e.created_at) FROM ledger.events e), 'epoch')
 WHERE i.one RETURNING i.invoice_suffix, i.lost_after::timestamptz AS lost_after;

-- Evidence for events that the ledger lacks.
-- name: EvidenceOfLostEvents :many
SELECT x.event_uid, count(DISTINCT x.seat) AS seats, count(DISTINCT x.order_id) AS orders FROM ledger.loss_evidence x
 WHERE NOT EXISTS (SELECT 1 FROM ledger.events e WHERE e.uid = x.event_uid) GROUP BY 1 ORDER BY 1;

-- name: QuarantineOfEvents :many
SELECT DISTINCT q.event, q.segment, q.seat, q.hold, q.order_id FROM ledger.quarantine q
 WHERE q.event = ANY (sqlc.arg(events)::int[]) AND q.resolution IS NULL ORDER BY 1, 2, 3, 4, 5;

-- The unresolved rows, with the ledger's own state of each seat. area is empty for a numbered seat.
-- name: QuarantineList :many
SELECT q.event, e.slug, q.seat, coalesce(s.label, g.name || '#' || (q.seat & 16777215))::text AS label,
       (CASE WHEN g.area THEN h.name ELSE '' END)::text AS area, q.order_id, q.attempt, q.state,
       coalesce(s.state, 0)::smallint AS ledger_state, s.order_id AS ledger_order
  FROM ledger.quarantine q JOIN ledger.events e ON e.id = q.event
  JOIN ledger.segments g ON g.event = q.event AND g.segment = q.seat >> 24
  JOIN ledger.segments h ON h.event = g.event AND h.segment = g.home
  LEFT JOIN ledger.seats s ON s.event = q.event AND s.seat = q.seat
 WHERE q.resolution IS NULL ORDER BY e.slug, q.seat, q.order_id, q.attempt;

-- name: QuarantineRelease :many
UPDATE ledger.quarantine q SET resolution = 'released', resolved_at = clock_timestamp()
  FROM (SELECT unnest(sqlc.arg(events)::int[]) AS event, unnest(sqlc.arg(seats)::bigint[]) AS seat) w
 WHERE q.event = w.event AND q.seat = w.seat AND q.resolution IS NULL RETURNING q.order_id;

-- Applies the payments that payment_apply skipped while their orders awaited adoption.
-- name: PaymentsReapply :exec
SELECT ledger.payment_apply(p.id, e.kind, p.amount, p.currency, 'payment_event:' || p.provider || ':' || e.event_id,
       ledger.open_day(), clock_timestamp())
  FROM ledger.payments p,
       LATERAL (SELECT x.kind, x.event_id FROM ledger.payment_events x
                 WHERE x.provider = p.provider AND x.provider_ref = p.provider_ref
                   AND x.kind IN ('authorized', 'captured') ORDER BY x.kind = 'captured' DESC LIMIT 1) e
 WHERE p.order_id = ANY (sqlc.arg(orders)::uuid[]) AND p.state = 'authorized' AND NOT p.placed
 ORDER BY p.order_id;

-- name: RecoveryState :one
SELECT i.lost_after,
       (SELECT count(*) FROM ledger.quarantine q WHERE q.resolution IS NULL
           AND sqlc.arg(event)::int IN (0, q.event))::bigint AS quarantined
  FROM ledger.identity i WHERE i.one;

-- name: OrphansWaiting :many
SELECT (x.payload ->> 'provider')::text AS provider, (x.payload ->> 'ref')::text AS ref,
       coalesce((x.payload ->> 'amount')::bigint, 0)::bigint AS amount,
       coalesce(x.payload ->> 'currency', '')::text AS currency, coalesce(x.last_error, '')::text AS reason
  FROM ledger.outbox x WHERE x.topic = 'orphan' AND x.done_at IS NULL ORDER BY x.id;

-- name: OrphanRefundApprove :execrows
UPDATE ledger.outbox SET payload = payload || '{"approved": true}', due_at = clock_timestamp(), dead_at = NULL,
       last_error = NULL
 WHERE topic = 'orphan' AND done_at IS NULL AND payload ->> 'ref' = sqlc.arg(ref)::text;

-- name: OrphanRefundsResume :execrows
UPDATE ledger.identity SET lost_after = NULL WHERE one AND lost_after IS NOT NULL;

-- Like AuditInsert. detail is text, because an adoption's connection sends bytes in binary format.
-- name: RecoveryAudit :exec
INSERT INTO ledger.audit_log(actor, action, subject, detail, event)
VALUES (@actor, @action, @subject, (@detail::text)::jsonb, ledger.subject_event(@subject));
