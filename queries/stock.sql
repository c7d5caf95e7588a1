-- Queries with which an owner loads segments, holds and idempotency records.

-- Returns the segments that an owner keeps in memory: those of events that are not over, and those with holds or pins.
-- handed is true if the previous owner released the partition cleanly.
-- name: SegmentsOfParts :many
SELECT g.event, g.segment, g.part, g.area, g.home, g.capacity, g.held, g.paying, g.sold, g.added,
    (p.released = p.epoch - 1)::boolean AS handed
  FROM ledger.part p JOIN ledger.segments g ON g.part = p.part JOIN ledger.events e ON e.id = g.event
 WHERE p.part = ANY(@parts::int[]) AND (g.held + g.paying > 0
     OR coalesce(e.ends_at,
                 coalesce(e.starts_at, least(e.sales_until, e.closed_at, e.cancelled_at)) + interval '24 hours',
                 'infinity') > clock_timestamp())
 ORDER BY g.event, g.segment;

-- name: SegmentsByID :many
SELECT g.event, g.segment, g.part, g.area, g.home, g.capacity, g.held, g.paying, g.sold, g.added,
    (p.released = p.epoch - 1)::boolean AS handed
  FROM ledger.segments g JOIN ledger.part p ON p.part = g.part
 WHERE g.event = @event AND g.segment = ANY(@segments::int[]) ORDER BY g.segment;

-- Returns the seats that have ever changed; the others are as in the chart. It omits units that a hold's row lists.
-- name: SeatsOfSegments :many
SELECT s.event, s.seat, s.state, s.ver, s.type, s.hold, s.generation, s.order_id, s.attempt, s.allocation
  FROM (SELECT unnest(@events::int[]) AS event, unnest(@segments::bigint[]) AS segment) w
  JOIN ledger.seats s ON s.event = w.event AND s.seat >= w.segment << 24 AND s.seat < (w.segment + 1) << 24
 WHERE s.ver > 0 ORDER BY s.event, s.seat;

-- Returns the highest unit that each area segment has issued. Only the journal has all units.
-- name: LastUnits :many
SELECT m.event, m.seat
  FROM (SELECT unnest(@events::int[]) AS event, unnest(@segments::bigint[]) AS segment) w,
       LATERAL (SELECT x.event, x.seat FROM ledger.seat_movements x
                 WHERE x.event = w.event AND x.seat >= w.segment << 24 AND x.seat < (w.segment + 1) << 24
                 ORDER BY x.seat DESC LIMIT 1) m;

-- name: HoldsOfSegments :many
SELECT sqlc.embed(h)
  FROM (SELECT unnest(@events::int[]) AS event, unnest(@segments::int[]) AS segment, unnest(@parts::int[]) AS part) w
  JOIN ledger.holds h ON h.part = w.part AND h.event = w.event AND h.segment = w.segment
 WHERE h.state IN (ledger.hold_state('trying'), ledger.hold_state('held')) ORDER BY h.id;

-- Returns the holds of sold seats, whose limit entries a refund needs. They have ended, except for multi-segment holds
-- that are not fully sold yet.
-- name: HoldsOfSales :many
SELECT sqlc.embed(h) FROM ledger.holds h WHERE h.id = ANY(@ids::uuid[])
    AND (h.state = ledger.hold_state('ended') OR h.segment = 0)
    ORDER BY h.id;

-- Returns multi-segment holds in any state, because a sub-hold may still have to follow its row.
-- name: HoldsOfLegs :many
SELECT sqlc.embed(h) FROM ledger.holds h WHERE h.id = ANY(@ids::uuid[]) AND h.segment = 0 ORDER BY h.id;

-- name: HoldGet :one
SELECT sqlc.embed(h) FROM ledger.holds h WHERE h.id = @id;

-- name: SeatsOfHold :many
SELECT s.seat, s.label, s.category, s.state, s.type FROM ledger.seats s
 WHERE s.event = @event AND s.seat BETWEEN @low AND @high AND s.hold = @hold
 UNION ALL
SELECT u.seat, u.label, u.category, u.state, u.type FROM ledger.v_listed_units u
 WHERE u.origin = @hold AND u.state = ledger.seat_state('held')
 ORDER BY 1;

-- A request on a multi-segment hold's row belongs to no batch, so its outcome is stored with the key. A key in a hold's
-- row belongs to the request that created the hold.
-- name: IdempotencyGet :one
SELECT i.fingerprint, i.kind, i.hold, i.order_id, i.refused, i.row_no,
    coalesce(b.outcomes, int2send(i.outcome))::bytea AS outcomes
  FROM ledger.idempotency i LEFT JOIN ledger.flush_batches b ON b.part = i.part AND b.seq = i.seq AND i.seq > 0
 WHERE i.scope = @scope AND i.key = @key
 UNION ALL
SELECT h.request_fingerprint, ledger.kind('hold'), h.id, NULL, ledger.refusal('none'), 0,
    int2send(ledger.outcome('applied'))
  FROM ledger.holds h WHERE h.request_key = @key AND h.request_scope = @scope;

-- name: SettingsOfServer :one
SELECT current_setting('fsync') AS fsync, current_setting('synchronous_commit') AS synchronous_commit,
    current_setting('server_version_num')::int AS version,
       current_setting('default_transaction_isolation') AS isolation, pg_is_in_recovery() AS recovery;

-- Returns capacity transfers that were sent but not received, because they are in flight or a node crashed.
-- name: GrantsUntaken :many
SELECT id, event, from_seg, to_seg, n FROM ledger.grants WHERE taken_part IS NULL
    ORDER BY event, to_seg, id LIMIT @max_rows;
