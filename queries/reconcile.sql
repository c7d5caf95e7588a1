-- Consistency checks of the stock, run on one snapshot. Each check returns the rows that violate it. Event 0 means all
-- events.

-- name: ReconcileSegments :many
WITH counted AS (
    SELECT s.event, s.segment, count(*) AS seats,
           count(*) FILTER (WHERE s.state = ledger.seat_state('available')) AS available,
           count(*) FILTER (WHERE s.state = ledger.seat_state('held')) AS held,
           count(*) FILTER (WHERE s.state = ledger.seat_state('paying')) AS paying,
           count(*) FILTER (WHERE s.state = ledger.seat_state('sold')) AS sold
      FROM ledger.v_seats s WHERE @event::int = 0 OR s.event = @event GROUP BY s.event, s.segment)
SELECT g.event, g.segment, g.area, g.capacity, g.held, g.paying, g.sold,
       coalesce(c.seats, 0)::bigint AS seats_total, coalesce(c.available, 0)::bigint AS seats_available,
           coalesce(c.held, 0)::bigint AS seats_held,
       coalesce(c.paying, 0)::bigint AS seats_paying, coalesce(c.sold, 0)::bigint AS seats_sold
  FROM ledger.segments g LEFT JOIN counted c ON c.event = g.event AND c.segment = g.segment
 WHERE (@event::int = 0 OR g.event = @event)
   AND (coalesce(c.held, 0) <> g.held OR coalesce(c.paying, 0) <> g.paying OR coalesce(c.sold, 0) <> g.sold
        OR (NOT g.area AND coalesce(c.available, 0) + g.held + g.paying + g.sold <> g.capacity)
        OR g.held + g.paying + g.sold > g.capacity)
 ORDER BY g.event, g.segment LIMIT @max_rows;

-- name: ReconcileSegmentsRows :one
SELECT count(*) FROM ledger.segments g WHERE @event::int = 0 OR g.event = @event;

-- name: ReconcileSequences :many
WITH batches AS (
    SELECT b.part, count(*) AS n, max(b.seq) AS last FROM ledger.flush_batches b GROUP BY b.part),
epochs AS (
    SELECT e.part, count(*) AS n, max(e.epoch) AS last FROM ledger.part_epochs e GROUP BY e.part)
SELECT p.part, p.applied_seq, p.epoch, p.jumped, p.session, coalesce(b.n, 0)::bigint AS batches,
    coalesce(b.last, 0)::bigint AS last_seq,
       coalesce(e.n, 0)::bigint AS claims, coalesce(e.last, 0)::bigint AS last_epoch
  FROM ledger.part p LEFT JOIN batches b ON b.part = p.part LEFT JOIN epochs e ON e.part = p.part
 WHERE p.applied_seq <> coalesce(b.last, 0) OR p.applied_seq <> coalesce(b.n, 0)
     OR p.epoch - p.jumped <> coalesce(e.n, 0)
    -- a partition may still be unclaimed after a restore
    OR coalesce(e.last, 0) > p.epoch OR ((p.jumped = 0 OR p.session <> 0) AND coalesce(e.last, 0) <> p.epoch)
 ORDER BY p.part LIMIT @max_rows;

-- Compares hold rows with the seats that refer to them.
-- name: ReconcileHolds :many
WITH kept AS (
    SELECT s.hold, s.event, s.segment,
        count(*) FILTER (WHERE s.state IN (ledger.seat_state('held'), ledger.seat_state('paying'))) AS kept,
        count(*) FILTER (WHERE s.state = ledger.seat_state('sold')) AS sold
      FROM ledger.v_seats s
     WHERE s.hold IS NOT NULL AND (@event::int = 0 OR s.event = @event)
         AND NOT EXISTS (SELECT 1 FROM ledger.holds w WHERE w.id = s.hold AND w.segment = 0)
     GROUP BY s.hold, s.event, s.segment),
rows AS (
    SELECT h.id, h.event, h.segment, h.state, h.quantity FROM ledger.holds h
        WHERE h.segment > 0 AND (@event::int = 0 OR h.event = @event))
SELECT coalesce(h.id, k.hold)::uuid AS id, coalesce(h.event, k.event)::int AS event,
    coalesce(h.segment, k.segment)::int AS segment, coalesce(h.state, -1)::smallint AS state,
       coalesce(h.quantity, 0)::int AS quantity, coalesce(k.kept, 0)::bigint AS kept,
           coalesce(k.sold, 0)::bigint AS sold
  FROM rows h FULL JOIN kept k ON k.hold = h.id AND k.event = h.event AND k.segment = h.segment
 WHERE h.id IS NULL OR (h.state = ledger.hold_state('held') AND coalesce(k.kept, 0) <> h.quantity)
    OR (h.state <> ledger.hold_state('held') AND coalesce(k.kept, 0) > 0)
 ORDER BY 2, 1 LIMIT @max_rows;

-- Compares multi-segment holds with the seats that refer to them. Sub-holds follow their row asynchronously, so a
-- mismatch is allowed for a minute after a decision. A committed hold has all its seats, except those that were sold
-- and refunded while the others were still being sold.
-- name: ReconcileWide :many
WITH legs AS (
    SELECT s.hold, s.event, s.generation, s.segment, s.state, count(*) AS n
      FROM ledger.seats s JOIN ledger.holds h ON h.id = s.hold AND h.segment = 0
     WHERE s.state <> ledger.seat_state('available') AND (@event::int = 0 OR s.event = @event)
         GROUP BY s.hold, s.event, s.generation, s.segment, s.state),
counted AS (
    SELECT h.id, h.event, h.state, h.try, h.quantity, (h.decided_at < clock_timestamp() - interval '1 minute') AS old,
           (h.deadline < clock_timestamp() - interval '1 minute') AS overdue,
           coalesce(sum(l.n) FILTER (WHERE l.state IN (ledger.seat_state('held'), ledger.seat_state('paying'))
               AND l.generation = h.try), 0) AS kept,
           coalesce(sum(l.n) FILTER (WHERE l.state = ledger.seat_state('sold') AND l.generation = h.try), 0) AS sold,
           (SELECT count(*) FROM ledger.sales x WHERE x.order_id = h.order_id AND x.hold = h.id
               AND x.ended_seq IS NOT NULL) AS back,
           coalesce(sum(l.n) FILTER (WHERE l.generation <> h.try), 0) AS former,
           coalesce(sum(l.n) FILTER (WHERE l.segment <> ALL (h.legs) AND l.generation = h.try), 0) AS elsewhere
      FROM ledger.holds h LEFT JOIN legs l ON l.hold = h.id AND l.event = h.event
     WHERE h.segment = 0 AND (@event::int = 0 OR h.event = @event)
     GROUP BY h.id)
SELECT c.id, c.event, c.state, c.try, c.quantity, c.kept::bigint AS kept, c.sold::bigint AS sold,
    c.former::bigint AS former, c.elsewhere::bigint AS elsewhere
  FROM counted c
 WHERE (c.state = ledger.hold_state('trying') AND (c.overdue OR c.kept > c.quantity OR c.sold > 0))
    OR (c.state = ledger.hold_state('held') AND c.kept + c.sold + c.back <> c.quantity)
    OR (c.state = ledger.hold_state('dropped') AND (c.sold > 0 OR (c.kept > 0 AND c.old)))
    OR (c.state = ledger.hold_state('ended') AND c.kept > 0 AND c.old)
    OR (c.former > 0 AND c.old) OR c.elsewhere > 0
 ORDER BY c.event, c.id LIMIT @max_rows;

-- name: ReconcileHoldsRows :one
SELECT count(*) FROM ledger.holds h WHERE @event::int = 0 OR h.event = @event;

-- Compares each purchase limit counter with the buyer's holds, pins and sales. A document counts one seat, and other
-- dimensions the whole hold minus refunded seats. A multi-segment hold is sold one segment at a time, so some seats may
-- be refunded before the last is sold.
-- name: ReconcileQuota :many
WITH sold AS (
    SELECT x.hold, x.event, count(*) FILTER (WHERE x.ended_seq IS NULL) AS n,
        count(*) FILTER (WHERE x.ended_seq IS NOT NULL) AS back
      FROM ledger.sales x WHERE @event::int = 0 OR x.event = @event GROUP BY x.hold, x.event),
due AS (
    SELECT k.event, k.dimension, k.key,
           sum(CASE WHEN k.dimension <> ledger.dimension('document') THEN k.n
                    WHEN k.whole THEN (NOT EXISTS (SELECT 1 FROM ledger.sales x
                        WHERE x.event = k.event AND x.seat = k.seat AND x.hold = k.id AND x.ended_seq IS NOT NULL))::int
                    ELSE (EXISTS (SELECT 1 FROM ledger.sales x WHERE x.event = k.event AND x.seat = k.seat
                        AND x.hold = k.id AND x.ended_seq IS NULL))::int END) AS n
      FROM (SELECT h.id, h.event,
                   CASE h.state WHEN ledger.hold_state('ended') THEN s.n ELSE h.quantity - coalesce(s.back, 0) END AS n,
                   h.state <> ledger.hold_state('ended') AS whole,
                   unnest(h.quota_dims) AS dimension, unnest(h.quota_keys) AS key, unnest(h.quota_seats) AS seat
              FROM ledger.holds h LEFT JOIN sold s ON s.hold = h.id AND s.event = h.event
             WHERE (h.state IN (ledger.hold_state('trying'), ledger.hold_state('held'))
                 OR (h.state = ledger.hold_state('ended') AND s.n > 0)) AND (@event::int = 0 OR h.event = @event)) k
     GROUP BY k.event, k.dimension, k.key),
kept AS (SELECT q.event, q.dimension, q.key, q.n FROM ledger.quota q
    WHERE q.n <> 0 AND (@event::int = 0 OR q.event = @event))
SELECT coalesce(q.event, d.event)::int AS event, coalesce(q.dimension, d.dimension)::smallint AS dimension,
    coalesce(q.key, d.key)::uuid AS key,
       coalesce(q.n, 0)::int AS counter, coalesce(d.n, 0)::bigint AS due
  FROM kept q FULL JOIN due d ON d.event = q.event AND d.dimension = q.dimension AND d.key = q.key
 WHERE coalesce(q.n, 0) <> coalesce(d.n, 0)
 ORDER BY 1, 2, 3 LIMIT @max_rows;

-- In a hold with documents, each seat has exactly one, or its refund would subtract the wrong amount. Dropped and
-- uncommitted holds are exempt, because they are subtracted as a whole.
-- name: ReconcileDocuments :many
WITH documents AS (
    SELECT k.id, k.seat FROM (
        SELECT h.id, unnest(h.quota_dims) AS dimension, unnest(h.quota_seats) AS seat FROM ledger.holds h
         WHERE h.state IN (ledger.hold_state('held'), ledger.hold_state('ended'))
             AND ledger.dimension('document') = ANY (h.quota_dims) AND (@event::int = 0 OR h.event = @event)) k
     WHERE k.dimension = ledger.dimension('document'))
SELECT h.id, h.event, s.seat, count(d.id) AS documents
  FROM ledger.holds h JOIN ledger.v_seats s ON s.event = h.event AND s.hold = h.id LEFT
      JOIN documents d ON d.id = h.id AND d.seat = s.seat
 WHERE h.state IN (ledger.hold_state('held'), ledger.hold_state('ended'))
     AND ledger.dimension('document') = ANY (h.quota_dims) AND s.state <> ledger.seat_state('available')
     AND (h.segment > 0 OR s.generation = h.try)
     AND (@event::int = 0 OR h.event = @event)
 GROUP BY h.id, h.event, s.seat HAVING count(d.id) <> 1
 ORDER BY 2, 1, 3 LIMIT @max_rows;

-- name: ReconcileQuotaRows :one
SELECT count(*) FROM ledger.quota q WHERE @event::int = 0 OR q.event = @event;

-- Returns the partitions that have a segment, a batch or a movement.
-- name: ReconcileParts :many
SELECT p.part, p.applied_seq, p.head_hash FROM ledger.part p
 WHERE CASE WHEN @event::int <> 0 THEN EXISTS (SELECT 1 FROM ledger.segments g
     WHERE g.part = p.part AND g.event = @event)
            ELSE p.applied_seq > 0 OR EXISTS (SELECT 1 FROM ledger.segments g WHERE g.part = p.part)
                OR EXISTS (SELECT 1 FROM ledger.flush_batches b WHERE b.part = p.part)
                 OR EXISTS (SELECT 1 FROM ledger.seat_movements m WHERE m.part = p.part) END
 ORDER BY p.part;

-- name: ReconcileTenures :many
SELECT e.part, e.epoch, e.start_seq FROM ledger.part_epochs e WHERE e.part BETWEEN @first_part::int AND @last_part::int
    ORDER BY e.part, e.epoch;

-- name: BatchPage :many
SELECT b.part, b.seq, b.epoch, b.batch, b.digest, b.outcomes, b.prev_hash, b.hash FROM ledger.flush_batches b
 WHERE (b.part, b.seq) > (@part::int, @after::bigint) AND b.part <= @last_part::int
     ORDER BY b.part, b.seq LIMIT @max_rows;

-- Returns the movements in a range of batches, in order, encoded as ledger/reconcile/record.go expects. Small
-- non-negative numbers share a field, because each function call per row is costly.
-- name: MovementPage :one
SELECT coalesce(string_agg(int8send(m.part::bigint << 32 | m.row_no) || int8send(m.seq) || int8send(m.epoch)
    || int8send(m.event::bigint << 32 | m.seat_ver) || int8send(m.seat)
       || int8send(m.kind::bigint << 32 | (m.from_state::bigint << 16) | m.to_state) || int4send(m.attempt)
           || int8send(m.price) || timestamptz_send(m.occurred_at)
       || uuid_send(m.hold) || coalesce(uuid_send(m.order_id), '\x00000000000000000000000000000000'::bytea), ''::bytea),
           ''::bytea)::bytea AS movements
  FROM (SELECT x.part, x.seq, x.row_no, x.epoch, x.event, x.seat, x.seat_ver, x.kind, x.from_state, x.to_state,
      x.attempt, x.price, x.occurred_at, x.hold, x.order_id
          FROM ledger.seat_movements x
         WHERE (x.part, x.seq) > (@part::int, @after::bigint)
             AND (x.part, x.seq) <= (@last_part::int, @last_seq::bigint) ORDER BY x.part, x.seq, x.row_no) m;

-- Returns the encoded seats in a range of partitions that have ever changed state.
-- name: SeatPage :one
SELECT coalesce(string_agg(int4send(s.event) || int8send(s.seat) || int2send(s.state) || int4send(s.ver)
    || int4send(s.attempt)
       || coalesce(uuid_send(s.hold), '\x00000000000000000000000000000000'::bytea)
           || coalesce(uuid_send(s.order_id), '\x00000000000000000000000000000000'::bytea), ''::bytea),
           ''::bytea)::bytea AS seats
  FROM ledger.segments g, LATERAL (SELECT x.event, x.seat, x.state, x.ver, x.attempt, x.hold, x.order_id
          FROM ledger.v_seats x
         WHERE x.event = g.event AND x.segment = g.segment AND x.seat >= g.segment::bigint << 24
           AND x.seat < (g.segment + 1)::bigint << 24 AND (x.ver > 0 OR x.state <> ledger.seat_state('available'))
        OFFSET 0) s
 WHERE g.part BETWEEN @first_part::int AND @last_part::int AND (@event::int = 0 OR g.event = @event);

-- name: AreasOfParts :many
SELECT g.event, g.segment FROM ledger.segments g WHERE g.area AND g.part BETWEEN @first_part::int AND @last_part::int;

-- name: SalePage :one
SELECT coalesce(string_agg(int4send(x.event) || int8send(x.seat) || int4send(x.sold_ver) || int4send(x.part)
    || int8send(x.sold_seq) || int8send(coalesce(x.ended_seq, 0)) || int8send(x.price)
       || uuid_send(x.order_id) || uuid_send(x.hold), ''::bytea), ''::bytea)::bytea AS sales
  FROM ledger.segments g JOIN ledger.sales x ON x.event = g.event AND x.seat >= g.segment::bigint << 24
      AND x.seat < (g.segment + 1)::bigint << 24
 WHERE g.part BETWEEN @first_part::int AND @last_part::int AND (@event::int = 0 OR g.event = @event);

-- name: StockRows :one
SELECT (SELECT count(*) FROM ledger.seat_movements m WHERE @event::int = 0 OR m.event = @event)::bigint AS movements,
    (SELECT count(*) FROM ledger.flush_batches)::bigint AS batches,
       (SELECT count(*) FROM ledger.v_seats s WHERE (s.ver > 0 OR s.state <> ledger.seat_state('available'))
           AND (@event::int = 0 OR s.event = @event))::bigint AS seats,
       (SELECT count(*) FROM ledger.sales x WHERE @event::int = 0 OR x.event = @event)::bigint AS sales;

-- name: SnapshotExport :one
SELECT pg_export_snapshot()::text;

-- name: FlushConflictCount :one
SELECT count(*) FROM ledger.flush_conflicts;

-- name: ReconcileTotals :one
SELECT clock_timestamp()::timestamptz AS at,
       coalesce(sum(g.opened + g.added), 0)::bigint AS capacity, coalesce(sum(g.held), 0)::bigint AS held,
           coalesce(sum(g.paying), 0)::bigint AS paying, coalesce(sum(g.sold), 0)::bigint AS sold
  FROM ledger.segments g WHERE @event::int = 0 OR g.event = @event;

-- name: ReconcilePartsRows :one
SELECT count(*) FROM ledger.part WHERE epoch > 0;

-- A segment's capacity is its initial capacity plus its net transfers. An area's capacities and its transfers in
-- transit add up to its initial capacity.
-- name: ReconcileGrants :many
WITH moved AS (
    SELECT x.event, x.from_seg AS segment, -x.n AS n FROM ledger.grants x WHERE @event::int = 0 OR x.event = @event
    UNION ALL
    SELECT x.event, x.to_seg, x.n FROM ledger.grants x
        WHERE x.taken_part IS NOT NULL AND (@event::int = 0 OR x.event = @event)),
net AS (SELECT m.event, m.segment, sum(m.n) AS n FROM moved m GROUP BY m.event, m.segment)
SELECT g.event, g.segment, (g.opened + g.added)::int AS opened, g.capacity, coalesce(n.n, 0)::bigint AS moved
  FROM ledger.segments g LEFT JOIN net n ON n.event = g.event AND n.segment = g.segment
 WHERE (@event::int = 0 OR g.event = @event) AND g.opened + g.added + coalesce(n.n, 0) <> g.capacity
 ORDER BY g.event, g.segment LIMIT @max_rows;

-- name: ReconcileAreas :many
WITH under AS (
    SELECT a.event, a.home, sum(x.n) AS n FROM ledger.grants x
        JOIN ledger.segments a ON a.event = x.event AND a.segment = x.to_seg
     WHERE x.taken_part IS NULL AND (@event::int = 0 OR x.event = @event) GROUP BY a.event, a.home)
SELECT g.event, g.home, sum(g.opened + g.added)::bigint AS opened, sum(g.capacity)::bigint AS capacity,
    coalesce(max(u.n), 0)::bigint AS under_way
  FROM ledger.segments g LEFT JOIN under u ON u.event = g.event AND u.home = g.home
 WHERE @event::int = 0 OR g.event = @event
 GROUP BY g.event, g.home HAVING sum(g.capacity) + coalesce(max(u.n), 0) <> sum(g.opened + g.added)
 ORDER BY g.event, g.home LIMIT @max_rows;

-- Each side of a capacity transfer was written by an existing batch in that segment's partition.
-- name: ReconcileGrantBatches :many
SELECT x.id, x.event, x.from_seg, x.to_seg, x.n FROM ledger.grants x
  LEFT JOIN ledger.segments a ON a.event = x.event AND a.segment = x.from_seg
  LEFT JOIN ledger.segments b ON b.event = x.event AND b.segment = x.to_seg
 WHERE (@event::int = 0 OR x.event = @event)
   AND (a.segment IS NULL OR b.segment IS NULL OR a.home <> b.home OR a.part <> x.given_part
       OR b.part <> coalesce(x.taken_part, b.part)
        OR NOT EXISTS (SELECT 1 FROM ledger.flush_batches f WHERE f.part = x.given_part AND f.seq = x.given_seq)
        OR (x.taken_part IS NOT NULL AND NOT EXISTS (SELECT 1 FROM ledger.flush_batches f
            WHERE f.part = x.taken_part AND f.seq = x.taken_seq)))
 ORDER BY x.event, x.id LIMIT @max_rows;

-- name: ReconcileGrantsRows :one
SELECT ((SELECT count(*) FROM ledger.segments g WHERE @event::int = 0 OR g.event = @event)
      + (SELECT count(*) FROM ledger.grants x WHERE @event::int = 0 OR x.event = @event))::bigint;

-- Returns box office payments that have no till entry, differ from it, or whose postings differ from their net amount.
-- name: BreaksOfTills :many
SELECT p.id, p.currency, p.amount, coalesce(d.amount, 0)::bigint AS till, (p.captured - p.refunded)::bigint AS kept,
       t.posted::bigint AS posted
  FROM ledger.payments p LEFT JOIN ledger.desk_payments d ON d.payment = p.id,
       LATERAL (SELECT coalesce(sum(CASE '1100:desk' WHEN x.debit THEN x.amount WHEN x.credit THEN -x.amount END), 0)
                       AS posted FROM ledger.transfers x WHERE x.order_id = p.order_id) t
 WHERE p.provider = 'desk' AND (d.amount IS DISTINCT FROM p.amount OR t.posted <> p.captured - p.refunded)
   AND (sqlc.arg(event)::int = 0
       OR sqlc.arg(event)::int = (SELECT o.event FROM ledger.orders o WHERE o.id = p.order_id))
 ORDER BY p.id LIMIT sqlc.arg(count);

-- Counts the moves, their steps, the areas, and the numbered seats of events with allocations.
-- name: ReconcileMovesRows :one
SELECT ((SELECT count(*) FROM ledger.moves m WHERE @event::int = 0 OR m.event = @event)
      + (SELECT count(*) FROM ledger.move_steps x WHERE @event::int = 0 OR x.event = @event)
      + (SELECT coalesce(sum(CASE WHEN g.area THEN 1 ELSE g.capacity END), 0) FROM ledger.segments g
          WHERE (@event::int = 0 OR g.event = @event)
            AND (g.area OR g.event IN (SELECT a.event FROM ledger.allocations a))))::bigint;

-- A seat is in the target allocation of its last move. Only events with allocations are read.
-- name: ReconcileSeatAllocations :many
WITH last AS (
    SELECT DISTINCT ON (m.event, m.seat) m.event, m.seat, x.target
      FROM ledger.move_steps x JOIN ledger.seat_movements m ON m.part = x.part AND m.seq = x.seq AND m.hold = x.move
           AND m.event = x.event
     WHERE @event::int = 0 OR x.event = @event ORDER BY m.event, m.seat, m.seat_ver DESC)
SELECT s.event, s.seat, s.allocation, coalesce(l.target, 0)::smallint AS due
  FROM ledger.seats s JOIN ledger.segments g ON g.event = s.event AND g.segment = s.segment AND NOT g.area
  LEFT JOIN last l ON l.event = s.event AND l.seat = s.seat
 WHERE s.event = ANY (ARRAY(SELECT DISTINCT a.event FROM ledger.allocations a
                             WHERE @event::int = 0 OR a.event = @event))
   AND s.allocation <> coalesce(l.target, 0)
 ORDER BY 1, 2 LIMIT @max_rows;

-- Compares the allocation counters of areas with move steps and units. Allocation -1 is the outside, which holds the
-- negated added capacity. Allocation 0 represents the counter of free non-public units.
-- name: ReconcileAreaAllocations :many
WITH areas AS (
    SELECT g.event, g.segment, g.added, g.kept FROM ledger.segments g
     WHERE g.area AND (@event::int = 0 OR g.event = @event)),
sums AS (
    SELECT a.event, a.segment, a.allocation::int AS no, a.capacity, a.taken FROM ledger.area_allocations a
    UNION ALL SELECT g.event, g.segment, -1, -g.added, 0 FROM areas g
    UNION ALL SELECT g.event, g.segment, 0, g.kept, 0 FROM areas g
    UNION ALL SELECT a.event, a.segment, 0, a.taken - a.capacity, 0 FROM ledger.area_allocations a
    UNION ALL SELECT x.event, x.segment, x.target, -x.n, 0 FROM ledger.move_steps x WHERE x.target <> 0
    UNION ALL SELECT x.event, x.segment, x.source, x.n, 0 FROM ledger.move_steps x WHERE x.source <> 0
    UNION ALL SELECT s.event, s.segment, s.allocation, 0, -1 FROM ledger.v_seats s
               WHERE s.event = ANY (ARRAY(SELECT DISTINCT a.event FROM ledger.allocations a
                                           WHERE @event::int = 0 OR a.event = @event))
                 AND s.allocation > 0 AND s.state <> ledger.seat_state('available'))
SELECT g.event, g.segment, u.no, sum(u.capacity)::bigint AS capacity, sum(u.taken)::bigint AS taken
  FROM sums u JOIN areas g ON g.event = u.event AND g.segment = u.segment
 GROUP BY g.event, g.segment, u.no HAVING sum(u.capacity) <> 0 OR sum(u.taken) <> 0
 ORDER BY 1, 2, 3 LIMIT @max_rows;

-- Each step matches its move and has a batch and movements. A finished move has all its steps.
-- name: ReconcileMoves :many
WITH taken AS (
    SELECT x.move, count(*) AS steps, sum(x.n) AS moved, count(*) FILTER (WHERE g.part <> x.part
               OR greatest(x.target, 0) <> m.target
               OR NOT EXISTS (SELECT 1 FROM ledger.flush_batches b WHERE b.part = x.part AND b.seq = x.seq)
               OR NOT g.area AND x.n <> (SELECT count(*) FROM ledger.seat_movements j WHERE j.part = x.part
                   AND j.seq = x.seq AND j.event = x.event AND j.hold = x.move AND j.seat >> 24 = x.segment)) AS wrong
      FROM ledger.move_steps x JOIN ledger.moves m ON m.id = x.move
      JOIN ledger.segments g ON g.event = x.event AND g.segment = x.segment
     WHERE @event::int = 0 OR x.event = @event GROUP BY x.move)
SELECT m.id, m.event, m.state, m.quantity, jsonb_array_length(m.steps)::int AS asked,
       coalesce(t.steps, 0)::bigint AS steps, coalesce(t.moved, 0)::bigint AS moved,
       coalesce(t.wrong, 0)::bigint AS wrong
  FROM ledger.moves m LEFT JOIN taken t ON t.move = m.id
 WHERE (@event::int = 0 OR m.event = @event)
   AND (t.wrong > 0 OR m.quantity > 0 AND t.moved > m.quantity OR m.state IN ('planned', 'cancelled') AND t.steps > 0
        OR m.state = 'done' AND coalesce(t.steps, 0) < jsonb_array_length(m.steps)
           AND (m.quantity = 0 OR coalesce(t.moved, 0) < m.quantity))
 ORDER BY m.event, m.id LIMIT @max_rows;
