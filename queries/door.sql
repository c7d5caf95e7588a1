-- Scans, door links and the scanners' change feed; see internal/admission. OFFSET 0 forces a lookup by key.

-- Locks tickets in ID order, which serializes concurrent scans.
-- name: CheckinLock :many
SELECT t.id, t.order_id, t.seat, t.type, coalesce(t.void_reason, '')::text AS void_reason
  FROM (SELECT DISTINCT unnest(@tickets::uuid[]) AS id ORDER BY 1) w,
       LATERAL (SELECT x.id, x.event, x.order_id, x.seat, x.type, x.void_reason FROM ledger.tickets x
                 WHERE x.id = w.id FOR NO KEY UPDATE) t
 WHERE t.event = @event::int;

-- Returns the latest scans of each seat, including those that were undone.
-- name: ScansOfSeats :many
SELECT s.id, s.ticket, s.seat, s.type, s.exit, s.offline, s.gate, s.at, s.api_key,
       EXISTS (SELECT 1 FROM ledger.door_undos u
                WHERE u.scan = s.id AND u.ticket = s.ticket AND u.rehearsal = @rehearsal::boolean OFFSET 0) AS undone
  FROM unnest(@seats::bigint[]) AS w(seat),
       LATERAL (SELECT x.id, x.ticket, x.seat, x.type, x.exit, x.offline, x.gate, x.at, x.api_key
                  FROM ledger.door_scans x
                 WHERE x.event = @event::int AND x.rehearsal = @rehearsal::boolean AND x.seat = w.seat
                 ORDER BY x.at DESC, x.id DESC LIMIT @most::int) s;

-- name: ScanTicket :one
SELECT s.ticket FROM (SELECT x.ticket, x.event, x.rehearsal FROM ledger.door_scans x WHERE x.id = @id OFFSET 0) s
 WHERE s.event = @event::int AND s.rehearsal = @rehearsal::boolean LIMIT 1;

-- name: ScansInsert :exec
INSERT INTO ledger.door_scans(event, rehearsal, id, ticket, seat, type, exit, offline, gate, at, api_key)
SELECT @event::int, @rehearsal::boolean, unnest(@ids::uuid[]), unnest(@tickets::uuid[]), unnest(@seats::bigint[]),
       unnest(@types::smallint[]), unnest(@exits::boolean[]), unnest(@offline::boolean[]), unnest(@gates::text[]),
       unnest(@ats::timestamptz[]), unnest(@keys::uuid[])
    ON CONFLICT DO NOTHING;

-- name: UndosInsert :exec
INSERT INTO ledger.door_undos(rehearsal, scan, ticket)
SELECT @rehearsal::boolean, unnest(@scans::uuid[]), unnest(@tickets::uuid[]) ON CONFLICT DO NOTHING;

-- Writes entries and rejected repeats, which ledger.checked_in reads. A retry of an online scan has another time, so it
-- is recognized by its request. The ticket of a restored scan may be lost.
-- name: CheckinsInsert :exec
INSERT INTO ledger.checkins(ticket, gate, at, offline, again, api_key, request)
SELECT s.ticket, s.gate, s.at, s.offline, s.again, s.api_key, CASE WHEN NOT s.offline THEN s.id END
  FROM (SELECT unnest(@ids::uuid[]) AS id, unnest(@tickets::uuid[]) AS ticket, unnest(@gates::text[]) AS gate,
               unnest(@ats::timestamptz[]) AS at, unnest(@offline::boolean[]) AS offline,
               unnest(@repeats::boolean[]) AS again, unnest(@keys::uuid[]) AS api_key) s
 WHERE EXISTS (SELECT 1 FROM ledger.tickets t WHERE t.id = s.ticket OFFSET 0) AND (s.offline
    OR NOT EXISTS (SELECT 1 FROM ledger.checkins c WHERE c.ticket = s.ticket AND c.request = s.id OFFSET 0))
    ON CONFLICT (ticket, gate, at) DO NOTHING;

-- Returns the transactions that have not committed: those from next on, and those in running.
-- name: DoorSnapshot :one
SELECT pg_postmaster_start_time()::timestamptz AS started,
       pg_snapshot_xmax(pg_current_snapshot())::text::bigint AS next,
       ARRAY(SELECT pg_snapshot_xip(pg_current_snapshot())::text::bigint)::bigint[] AS running;

-- Returns the tickets that were changed by transactions which had not committed in an earlier DoorSnapshot.
-- name: DoorTicketsChanged :many
SELECT t.id, t.order_id, t.seat, t.type, t.code, coalesce(t.void_reason, '')::text AS void_reason, t.xact,
       coalesce(h.name, '')::text AS holder, h.document, h.salt
  FROM (SELECT x.id, x.order_id, x.seat, x.type, x.code, x.void_reason, x.xact FROM ledger.tickets x
         WHERE x.event = @event::int AND x.xact >= 0 AND x.xact >= @lowest::bigint AND x.xact < @below::bigint
           AND (x.xact >= @next::bigint OR x.xact = ANY (@running::bigint[]))
           AND (x.xact > @lowest::bigint OR x.id > @after::uuid)
         ORDER BY x.xact, x.id LIMIT @most::int) t
  LEFT JOIN ledger.ticket_holders h ON h.ticket = t.id
 ORDER BY t.xact, t.id;

-- Likewise returns the seats with a new scan or undo, each with its latest scan that was not undone.
-- name: DoorSeatsChanged :many
WITH changed AS MATERIALIZED (
    SELECT x.seat, x.rehearsal, x.xact FROM ledger.door_scans x
     WHERE x.event = @event::int AND x.xact >= 0 AND x.xact >= @lowest::bigint AND x.xact < @below::bigint
     UNION ALL
    SELECT s.seat, u.rehearsal, u.xact FROM ledger.door_undos u,
           LATERAL (SELECT x.event, x.seat FROM ledger.door_scans x
                     WHERE x.id = u.scan AND x.ticket = u.ticket AND x.rehearsal = u.rehearsal OFFSET 0) s
     WHERE s.event = @event::int AND u.xact >= @lowest::bigint AND u.xact < @below::bigint)
SELECT w.seat::bigint AS seat, (s.ticket IS NOT NULL)::boolean AS scanned,
       coalesce(s.ticket, '00000000-0000-0000-0000-000000000000')::uuid AS ticket,
       coalesce(s.exit, false)::boolean AS exit, coalesce(s.gate, '')::text AS gate,
       coalesce(s.at, 'epoch')::timestamptz AS at
  FROM (SELECT DISTINCT c.seat FROM changed c
         WHERE c.rehearsal = @rehearsal::boolean AND c.seat > @after::bigint
           AND (c.xact >= @next::bigint OR c.xact = ANY (@running::bigint[]))
         ORDER BY c.seat LIMIT @most::int) w
  LEFT JOIN LATERAL (SELECT x.ticket, x.exit, x.gate, x.at FROM ledger.v_door_scans x
                      WHERE x.event = @event::int AND x.rehearsal = @rehearsal::boolean AND x.seat = w.seat
                      ORDER BY x.at DESC, x.id DESC LIMIT 1) s ON true
 ORDER BY w.seat;

-- Counts an event's visitors, and returns its newest conflicts. The arrays types, froms and untils list the days of
-- those ticket types that have any. It applies the rules of admission.History to all seats at once.
-- name: DoorStatus :one
WITH days AS MATERIALIZED (
    SELECT unnest(@types::smallint[]) AS type, unnest(@froms::timestamptz[]) AS begins,
           unnest(@untils::timestamptz[]) AS ends),
scans AS (
    SELECT s.id, s.ticket, s.seat, s.type, s.exit, s.offline, s.gate, s.at, s.recorded_at,
           lag(s.exit) OVER w AS previous_exit, lag(s.at) OVER w AS previous_at, lead(s.id) OVER w IS NULL AS latest
      FROM ledger.v_door_scans s WHERE s.event = @event::int AND s.rehearsal = @rehearsal::boolean
    WINDOW w AS (PARTITION BY s.seat ORDER BY s.at, s.id)),
entries AS MATERIALIZED (
    SELECT s.id, s.ticket, s.seat, s.at,
           s.latest AND (s.type <> ALL (@types::smallint[]) OR EXISTS (SELECT 1 FROM days d
               WHERE d.type = s.type AND d.begins <= least(s.at, @now::timestamptz) AND @now::timestamptz < d.ends))
               AS inside,
           s.previous_exit IS FALSE AND NOT EXISTS (SELECT 1 FROM days d
               WHERE d.type = s.type AND s.previous_at < d.begins AND d.begins <= s.at) AS repeated,
           s.offline AND (s.at < @valid_from::timestamptz OR s.at > @valid_until::timestamptz
               OR s.type = ANY (@types::smallint[]) AND NOT EXISTS (SELECT 1 FROM days d
                   WHERE d.type = s.type AND d.begins <= s.at AND s.at < d.ends)) AS untimely,
           s.offline AND EXISTS (SELECT 1 FROM ledger.tickets t
               WHERE t.id = s.ticket AND t.voided_at <= s.recorded_at OFFSET 0) AS void
      FROM scans s WHERE NOT s.exit)
SELECT (SELECT count(*) FROM ledger.tickets t WHERE t.event = @event::int AND t.voided_at IS NULL)::int AS tickets,
       count(DISTINCT e.seat)::int AS admitted, count(*) FILTER (WHERE e.inside)::int AS inside,
       count(*) FILTER (WHERE e.repeated)::int AS double_entries,
       array_to_json(ARRAY(SELECT c FROM (SELECT x.id, x.ticket, x.seat, x.void FROM entries x
           WHERE x.repeated OR x.untimely OR x.void ORDER BY x.at DESC, x.id LIMIT @most::int) c))::json AS conflicts
  FROM entries e;

-- Returns the names of an event's guests and ticket holders. id is the guest's order or the holder's ticket.
-- name: DoorNames :many
SELECT g.order_id AS id, g.name, true AS guest FROM ledger.guests g WHERE g.event = @event::int AND g.name <> ''
 UNION ALL
SELECT t.id, h.name::text, false FROM ledger.tickets t,
       LATERAL (SELECT x.name FROM ledger.ticket_holders x WHERE x.ticket = t.id AND x.name IS NOT NULL OFFSET 0) h
 WHERE t.event = @event::int AND t.voided_at IS NULL;

-- Returns the given tickets, and those of the given orders that were not replaced. The tickets of buyers_orders are
-- returned only if they were not transferred.
-- name: DoorTickets :many
SELECT t.id, t.order_id, t.seat, t.type, t.transferred, coalesce(t.void_reason, '')::text AS void_reason,
       coalesce((SELECT h.name FROM ledger.ticket_holders h WHERE h.ticket = t.id), '')::text AS holder,
       coalesce((SELECT g.name FROM ledger.guests g WHERE g.order_id = t.order_id), '')::text AS guest,
       (SELECT c.sealed FROM ledger.contacts c WHERE c.order_id = t.order_id)::bytea AS contact
  FROM (SELECT unnest(@tickets::uuid[]) AS id
         UNION
        SELECT y.id FROM unnest(@orders::uuid[] || @buyers_orders::uuid[]) AS o(id),
               LATERAL (SELECT x.id, x.transferred, x.void_reason FROM ledger.tickets x
                         WHERE x.order_id = o.id OFFSET 0) y
         WHERE coalesce(y.void_reason, '') NOT IN ('reissued', 'transferred')
           AND (NOT y.transferred OR o.id = ANY (@orders::uuid[]))) w,
       LATERAL (SELECT x.id, x.event, x.order_id, x.seat, x.type, x.transferred, x.void_reason FROM ledger.tickets x
                 WHERE x.id = w.id OFFSET 0) t
 WHERE t.event = @event::int ORDER BY t.void_reason IS NOT NULL, t.order_id, t.seat LIMIT @most::int;

-- name: DoorLinkInsert :exec
INSERT INTO ledger.door_links(id, event, name, rehearsal, api_key, created_at)
VALUES (@id, @event, @name, @rehearsal, @api_key, @created_at) ON CONFLICT DO NOTHING;

-- Returns a link with its API key. It counts as revoked if that key is.
-- name: DoorLinkGet :one
SELECT l.id, l.event, l.name, l.rehearsal, l.api_key, l.created_at, k.name AS key_name, k.person, k.ends_at,
       (l.revoked_at IS NOT NULL OR k.revoked_at IS NOT NULL)::boolean AS revoked
  FROM ledger.door_links l JOIN ledger.api_keys k ON k.id = l.api_key WHERE l.id = @id;

-- name: DoorLinksActive :many
SELECT l.id, l.event, l.name, l.rehearsal, l.api_key, l.created_at, k.name AS key_name, k.person, k.ends_at,
       false AS revoked
  FROM ledger.door_links l JOIN ledger.api_keys k ON k.id = l.api_key
 WHERE l.event = @event AND l.revoked_at IS NULL AND k.revoked_at IS NULL
   AND (k.ends_at IS NULL OR k.ends_at > @now::timestamptz)
 ORDER BY l.created_at DESC, l.id LIMIT @most::int;

-- name: DoorLinkRevoke :execrows
UPDATE ledger.door_links SET revoked_at = @now::timestamptz WHERE id = @id AND revoked_at IS NULL;
