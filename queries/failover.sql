-- Detection of lost commits, and the halt that follows it.

-- name: IdentityGet :one
SELECT id, generation, halted_at, halt_reason, server, timeline, (witnesses_from IS NULL)::boolean AS verified,
       format_level
  FROM ledger.identity WHERE one;

-- The first node that connects to a new run of Postgres fixes the set of witnesses, before any renewal changes it. A
-- set that was fixed for an earlier run and never consulted stays in force. Ended sessions count as the newest too, or
-- a process that crashed long ago would become a witness after a clean stop of all nodes.
-- name: ServerRecord :exec
UPDATE ledger.identity SET server = sqlc.arg(server), witnesses_from = coalesce(witnesses_from,
        (SELECT max(s.expires_at) FROM ledger.sess s) - sqlc.arg(window_ms)::bigint * interval '1 millisecond',
        clock_timestamp()),
       timeline = coalesce(nullif(timeline, ''), sqlc.arg(timeline)::text)
 WHERE one AND server <> sqlc.arg(server);

-- name: ServerVerify :exec
UPDATE ledger.identity SET witnesses_from = NULL, timeline = sqlc.arg(timeline)
 WHERE one AND server = sqlc.arg(server);

-- name: Witnesses :many
SELECT DISTINCT s.node, s.internal_addr, s.run FROM ledger.sess s
 WHERE NOT s.dead AND s.expires_at >= (SELECT i.witnesses_from FROM ledger.identity i WHERE i.one) ORDER BY s.node;

-- name: MarkedFlushes :many
SELECT b.part, b.seq, b.batch, substr(b.digest, 1, 32)::bytea AS digest
  FROM (SELECT unnest(sqlc.arg(parts)::int[]) AS part, unnest(sqlc.arg(seqs)::bigint[]) AS seq) m,
       LATERAL (SELECT x.part, x.seq, x.batch, x.digest FROM ledger.flush_batches x
                 WHERE x.part = m.part AND x.seq = m.seq OFFSET 0) b;

-- name: MarkedSessions :many
SELECT id, run, renewals FROM ledger.sess WHERE id = ANY (sqlc.arg(ids)::bigint[]);

-- name: HaltBegin :exec
UPDATE ledger.identity SET halted_at = clock_timestamp(), halt_reason = sqlc.arg(reason)
 WHERE one AND halted_at IS NULL AND generation = sqlc.arg(generation);

-- Returns the number of rows that are new or have advanced from paying to sold. New evidence halts sales, also if it
-- arrives after the recovery because its node was unreachable.
-- name: EvidenceInsert :one
WITH stored AS (
    INSERT INTO ledger.loss_evidence AS x (event_uid, seat, order_id, attempt, state, type, hold, generation, node)
    SELECT v.event_uid, v.seat, v.order_id, v.attempt, v.state, v.type, v.hold,
           (SELECT i.generation FROM ledger.identity i WHERE i.one), sqlc.arg(node)::text
      FROM (SELECT unnest(sqlc.arg(events)::uuid[]) AS event_uid, unnest(sqlc.arg(seats)::bigint[]) AS seat,
                   unnest(sqlc.arg(vers)::int[]) AS ver, unnest(sqlc.arg(states)::int[]) AS state,
                   unnest(sqlc.arg(types)::int[]) AS type, unnest(sqlc.arg(holds)::uuid[]) AS hold,
                   unnest(sqlc.arg(orders)::uuid[]) AS order_id, unnest(sqlc.arg(attempts)::int[]) AS attempt) v
     WHERE NOT EXISTS (SELECT 1 FROM ledger.seat_movements m
            WHERE m.event = (SELECT e.id FROM ledger.events e WHERE e.uid = v.event_uid) AND m.seat = v.seat
              AND m.seat_ver = v.ver AND m.to_state = v.state AND m.order_id = v.order_id AND m.attempt = v.attempt
            OFFSET 0)
     ORDER BY v.event_uid, v.seat
        ON CONFLICT (event_uid, seat, order_id, attempt) DO UPDATE SET state = excluded.state
        WHERE x.state < excluded.state
    RETURNING 1),
halted AS (
    UPDATE ledger.identity SET halted_at = coalesce(halted_at, clock_timestamp()),
           halt_reason = CASE WHEN halted_at IS NOT NULL THEN halt_reason
               ELSE 'node ' || sqlc.arg(node)::text || ' knows of pinned or sold seats that the ledger lacks' END
     WHERE one AND EXISTS (SELECT 1 FROM stored))
SELECT count(*) FROM stored;

-- name: LossReportInsert :exec
INSERT INTO ledger.loss_reports(generation, node)
SELECT i.generation, sqlc.arg(node) FROM ledger.identity i WHERE i.one AND i.halted_at IS NOT NULL
    ON CONFLICT DO NOTHING;

-- Live sessions under a node's name. connected is false if the backend that wrote the row has exited, as it does when
-- its client crashes; it is true if that is unknown.
-- name: SessionsOfNode :many
SELECT s.id, s.internal_addr, s.expires_at,
       (s.backend_pid IS NULL OR EXISTS (SELECT 1 FROM pg_catalog.pg_stat_get_activity(s.backend_pid)))::boolean
           AS connected
  FROM ledger.sess s WHERE s.node = sqlc.arg(node) AND NOT s.dead AND s.expires_at > clock_timestamp()
 ORDER BY s.id;
