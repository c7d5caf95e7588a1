-- Allocations, and the moves between them.

-- name: AllocationList :many
SELECT event, allocation, name, access FROM ledger.allocations WHERE event = ANY (@events::int[])
 ORDER BY event, allocation;

-- name: AllocationUpsert :exec
INSERT INTO ledger.allocations(event, allocation, name, access) VALUES (@event, @allocation, @name, @access)
ON CONFLICT (event, allocation) DO UPDATE SET access = excluded.access;

-- Increments an event's version, which makes nodes reload its allocations and capacities.
-- name: EventNextVersion :exec
UPDATE ledger.events SET ver = ver + 1 WHERE id = @id;

-- name: AreaAllocations :many
SELECT a.event, a.segment, a.allocation, a.capacity
  FROM (SELECT unnest(@events::int[]) AS event, unnest(@segments::int[]) AS segment) w
  JOIN ledger.area_allocations a ON a.event = w.event AND a.segment = w.segment ORDER BY 1, 2, 3;

-- Returns segments from one snapshot. seats has two bytes, allocation and state, for each seat in order; for an area,
-- for each taken unit of a named allocation. lots holds pairs of a named allocation and its capacity.
-- name: StockOfSegments :many
SELECT g.segment, g.area, (g.capacity + ledger.arriving(g.area, g.event, g.segment))::int AS capacity,
       g.held, g.paying, g.sold, a.lots::int[] AS lots,
       (SELECT coalesce(string_agg(int2send((s.allocation << 8) + s.state), ''::bytea ORDER BY s.seat), ''::bytea)
          FROM ledger.v_seats s
         WHERE @with_seats::boolean AND (NOT g.area OR cardinality(a.lots) > 0) AND s.event = g.event
           AND s.segment = g.segment AND s.seat >= g.segment::bigint << 24 AND s.seat < (g.segment + 1)::bigint << 24
           AND (NOT g.area OR s.allocation > 0 AND s.state <> ledger.seat_state('available')))::bytea AS seats
  FROM ledger.segments g,
       LATERAL (SELECT ARRAY(SELECT unnest(ARRAY[x.allocation, x.capacity]) FROM ledger.area_allocations x
                              WHERE x.event = g.event AND x.segment = g.segment) AS lots OFFSET 0) a
 WHERE g.event = @event AND g.segment = ANY (@segments::int[]);

-- Returns the mask of the allocations that an order's seats came from, ignoring seats that have moved since.
-- name: LateAllocations :one
SELECT coalesce(bit_or(1::bigint << s.allocation), 0)::bigint
  FROM ledger.orders o JOIN ledger.order_lines l ON l.order_id = o.id,
       LATERAL (SELECT x.allocation FROM ledger.v_seat_by_id x WHERE x.event = o.event AND x.seat = l.seat OFFSET 0) s
 WHERE o.id = @order_id AND s.allocation > 0 AND NOT EXISTS (SELECT 1 FROM ledger.seat_movements m
       WHERE m.event = o.event AND m.seat = l.seat AND m.kind = ledger.kind('allot') AND m.occurred_at > o.created_at);

-- name: NodesWithoutAllocations :many
SELECT DISTINCT node FROM ledger.sess WHERE NOT dead AND expires_at > clock_timestamp() AND NOT allots ORDER BY node;

-- name: MoveInsert :exec
INSERT INTO ledger.moves(id, event, state, target, quantity, resize, steps, request, person, due_at)
VALUES (@id, @event, @state, @target, @quantity, @resize, @steps, @request, @person, @due_at);

-- name: MoveGet :one
SELECT m.id, m.state, m.request, m.person, m.due_at,
       (SELECT coalesce(sum(x.n), 0) FROM ledger.move_steps x WHERE x.move = m.id)::int AS moved
  FROM ledger.moves m WHERE m.id = @id AND m.event = @event;

-- name: MoveList :many
SELECT m.id, m.state, m.request, m.person, m.due_at,
       (SELECT coalesce(sum(x.n), 0) FROM ledger.move_steps x WHERE x.move = m.id)::int AS moved
  FROM ledger.moves m WHERE m.event = @event
 ORDER BY CASE WHEN m.ended_at IS NULL THEN m.due_at END, m.ended_at DESC, m.created_at LIMIT @max_rows;

-- Returns planned moves that are due, and running moves that are unfinished after two seconds.
-- name: MovesDue :many
SELECT id, event FROM ledger.moves
 WHERE state IN ('planned', 'running') AND due_at <= now()
   AND (state = 'planned' OR created_at < now() - interval '2 seconds')
 ORDER BY due_at, created_at LIMIT 1000;

-- name: MoveStart :one
UPDATE ledger.moves SET state = 'running'
 WHERE id = @id AND (state = 'running' OR state = 'planned' AND due_at <= clock_timestamp())
RETURNING event, quantity, steps;

-- name: MoveDone :one
UPDATE ledger.moves SET state = 'done', ended_at = clock_timestamp() WHERE id = @id AND state = 'running'
RETURNING event, resize;

-- name: MoveCancel :execrows
UPDATE ledger.moves SET state = 'cancelled', ended_at = clock_timestamp() WHERE id = @id AND state = 'planned';

-- name: MoveSteps :many
SELECT segment, n, seq FROM ledger.move_steps WHERE move = @move;

-- name: MovesDueOf :many
SELECT id FROM ledger.moves WHERE event = @event AND (state = 'running' OR state = 'planned' AND due_at <= now())
 ORDER BY due_at, created_at;
