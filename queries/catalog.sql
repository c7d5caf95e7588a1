-- The event catalog. Each change increments catalog_version, which nodes poll.

-- Returns a number that increases with each change to the catalog.
-- name: CatalogVersion :one
SELECT ver FROM ledger.catalog_version;

-- name: CatalogBump :exec
UPDATE ledger.catalog_version SET ver = ver + 1;

-- name: VolumeTurn :exec
SELECT ledger.turn_volume();

-- name: ChartInsert :one
INSERT INTO ledger.charts(uid, name, digest, body, organisers) VALUES (@uid, @name, @digest, @body, @organisers)
RETURNING id;

-- Gives another organiser access to a chart. An empty organiser (the operator) opens it to all.
-- name: ChartShare :execrows
UPDATE ledger.charts SET organisers = CASE WHEN @organiser::text <> '' THEN organisers || @organiser::text END
 WHERE uid = @uid AND organisers IS NOT NULL AND @organiser::text <> ALL (organisers);

-- name: ChartGet :one
SELECT id, uid, name, digest, body, organisers FROM ledger.charts WHERE id = @id;

-- name: ChartByUID :one
SELECT id, uid, name, digest, body, organisers FROM ledger.charts WHERE uid = @uid;

-- name: EventInsert :one
INSERT INTO ledger.events(uid, slug, name, chart, state, opens_at, starts_at, venue, currency, room, hold_ttl_s,
    max_hold_ttl_s, limit_tid, limit_account, limit_document, more_limits, refunds_until, organiser,
                          time_zone, ends_at, sales_until, description, doors_before_s, type_access,
    goods, key_holds, external_invoices, external_mail, type_days)
VALUES (@uid, @slug, @name, @chart, @state, sqlc.narg(opens_at), sqlc.narg(starts_at), @venue, @currency, @room,
    @hold_ttl_s,
    @max_hold_ttl_s, @limit_tid, @limit_account, @limit_document, @more_limits::int[], sqlc.narg(refunds_until),
    nullif(@organiser::text, ''),
        @time_zone, sqlc.narg(ends_at), sqlc.narg(sales_until), @description, @doors_before_s,
        coalesce(@type_access::text[], '{}'), @goods, @key_holds, @external_invoices, @external_mail,
        coalesce(@type_days::bigint[], '{}'))
RETURNING id;

-- Returns each event with the ID of the transaction that last wrote its row.
-- name: EventStamps :many
SELECT e.id, e.xmin::text::bigint AS stamp FROM ledger.events e ORDER BY e.id;

-- name: EventList :many
SELECT id, uid, slug, name, chart, state, ver, opens_at, starts_at, venue, currency, room, hold_ttl_s, max_hold_ttl_s,
    limit_tid, limit_account, limit_document, more_limits, refunds_until,
       coalesce(organiser, '')::text AS organiser, cancelled_at, recognised_at, time_zone, ends_at, sales_until,
       description, picture, doors_before_s, type_access, terms, goods, key_holds, external_invoices, external_mail,
       closed_at, type_days
  FROM ledger.events WHERE id = ANY (@ids::int[]) ORDER BY id;

-- name: SectionInsert :exec
INSERT INTO ledger.sections(event, section, name) SELECT @event::int, unnest(@sections::text[]), unnest(@names::text[]);

-- tiers is the JSON form of ledger.Tier values.
-- name: TierInsert :exec
INSERT INTO ledger.price_tiers(event, category, type, category_name, type_name, face, fee, tax, tax_rate, fee_tax_rate,
    fee_tax, tax_included)
SELECT @event::int, (t ->> 'Category')::smallint, (t ->> 'Type')::smallint, t ->> 'category_name', t ->> 'type_name',
       (t ->> 'Face')::bigint, (t ->> 'Fee')::bigint, (t ->> 'Tax')::bigint, (t ->> 'tax_rate')::int,
       (t ->> 'fee_tax_rate')::int,
       CASE WHEN t ->> 'tax_rate' IS NOT NULL THEN coalesce((t ->> 'fee_tax')::bigint, 0) END,
       CASE WHEN t ->> 'tax_rate' IS NOT NULL THEN (t ->> 'tax_included')::boolean END
  FROM jsonb_array_elements(@tiers::jsonb) t;

-- name: TierList :many
SELECT t.event, json_agg(t ORDER BY t.category, t.type)::json AS prices FROM ledger.price_tiers t
 WHERE t.event = ANY (@events::int[]) GROUP BY t.event;

-- name: SegmentInsert :exec
INSERT INTO ledger.segments(event, segment, part, section, name, area, score, home, opened, capacity, category)
SELECT @event::int, unnest(@segments::int[]), unnest(@parts::int[]), unnest(@sections::text[]), unnest(@names::text[]),
    unnest(@areas::boolean[]),
       unnest(@scores::double precision[]), unnest(@homes::int[]), unnest(@capacities::int[]),
           unnest(@capacities::int[]),
       nullif(unnest(@categories::smallint[]), -1);

-- name: SegmentList :many
SELECT event, segment, part, section, name, area, score, home, opened, added FROM ledger.segments
 WHERE event = ANY (@events::int[]) ORDER BY event, segment;

-- name: SeatInsert :exec
INSERT INTO ledger.seats(event, seat, segment, label, category)
SELECT @event::int, unnest(@seats::bigint[]), unnest(@segments::int[]), unnest(@labels::text[]),
    unnest(@categories::smallint[]);

-- name: APIKeyInsert :exec
INSERT INTO ledger.api_keys(id, name, person, scopes, hash, organiser, ends_at)
VALUES (@id, @name, @person, @scopes::text[], @hash, nullif(@organiser::text, ''), sqlc.narg(ends_at));

-- Returns the keys with one of the hashes or IDs, including revoked ones.
-- name: APIKeysFind :many
SELECT id, name, person, scopes, hash, coalesce(organiser, '')::text AS organiser, ends_at, revoked_at
  FROM ledger.api_keys WHERE hash = ANY (@hashes::bytea[]) OR id = ANY (@ids::uuid[]);

-- Reports whether an organiser has any event.
-- name: OrganiserKnown :one
SELECT EXISTS (SELECT 1 FROM ledger.events WHERE organiser = @organiser::text) AS known;

-- Returns all keys, including revoked ones, oldest first.
-- name: APIKeys :many
SELECT id, name, person, scopes, coalesce(organiser, '')::text AS organiser, created_at, ends_at, revoked_at
  FROM ledger.api_keys ORDER BY created_at, name;

-- Revokes the active key with the given name, effective from the next request.
-- name: APIKeyRevoke :execrows
UPDATE ledger.api_keys SET revoked_at = sqlc.arg(now)::timestamptz WHERE name = sqlc.arg(name) AND revoked_at IS NULL;

-- name: AuditInsert :exec
INSERT INTO ledger.audit_log(actor, action, subject, detail, from_addr, event)
VALUES (@actor, @action, @subject, sqlc.narg(detail), sqlc.narg(from_addr), ledger.subject_event(@subject));

-- An empty detail or address is stored as null.
-- name: AuditsInsert :exec
INSERT INTO ledger.audit_log(actor, action, subject, detail, from_addr, event)
SELECT w.actor, w.action, w.subject, nullif(w.detail, '')::jsonb, nullif(w.addr, '')::inet,
       ledger.subject_event(w.subject)
  FROM (SELECT unnest(@actors::text[]) AS actor, unnest(@actions::text[]) AS action,
               unnest(@subjects::text[]) AS subject, unnest(@details::text[]) AS detail,
               unnest(@addresses::text[]) AS addr) w;

-- Returns the audit entries of an event and its orders, holds and tickets. A refund's entry includes its reason unless
-- that was erased.
-- name: AuditOfEvent :many
SELECT a.id, a.at, a.actor, a.action, a.subject, a.from_addr, coalesce(
       (SELECT a.detail || jsonb_build_object('detail', (a.detail ->> 'detail') || '; reason: ' || r.reason)
          FROM ledger.refunds r WHERE a.action = 'order.refund' AND r.reason <> ''
           AND r.id = substring(a.detail ->> 'detail' FROM '^ref_([0-9a-f-]{36})$')::uuid)::text,
       a.detail::text, '')::text AS detail
  FROM ledger.audit_log a
 WHERE a.id IN (
       (SELECT n.id FROM ledger.audit_log n WHERE n.event = @event::int AND n.id > @after::bigint
           ORDER BY n.id LIMIT @max_rows)
       UNION ALL
       (SELECT o.id FROM ledger.audit_log o WHERE o.event IS NULL AND o.id > @after
           AND ledger.subject_event(o.subject) = @event
         ORDER BY o.id LIMIT @max_rows))
 ORDER BY a.id LIMIT @max_rows;

-- Returns the counters of each segment, with the revenue of its unrefunded sales.
-- name: SegmentSales :many
SELECT g.segment, g.section, g.name, (g.capacity + ledger.arriving(g.area, g.event, g.segment))::bigint AS capacity,
    g.held::bigint AS held, g.paying::bigint AS paying, g.sold::bigint AS sold, x.amount::bigint AS amount
  FROM ledger.segments g, LATERAL (SELECT coalesce(sum(s.price), 0) AS amount FROM ledger.sales s
         WHERE s.event = g.event AND s.seat >= g.segment::bigint << 24 AND s.seat < (g.segment + 1)::bigint << 24
             AND s.ended_seq IS NULL
             AND NOT EXISTS (SELECT 1 FROM ledger.write_offs w WHERE w.event = s.event AND w.seat = s.seat) OFFSET 0) x
 WHERE g.event = @event ORDER BY g.segment;

-- Counts taken seats and their revenue by category and ticket type. area is the area's segment, or 0 for numbered
-- seats; it is needed because units from before schema 16 are stored in the first category.
-- name: TariffSales :many
SELECT (CASE WHEN g.area THEN g.segment ELSE 0 END)::int AS area, s.category, s.type,
    count(*) FILTER (WHERE s.state = ledger.seat_state('held'))::bigint AS held,
    count(*) FILTER (WHERE s.state = ledger.seat_state('paying'))::bigint AS paying,
    count(*) FILTER (WHERE s.state = ledger.seat_state('sold'))::bigint AS sold,
       coalesce(sum(x.price), 0)::bigint AS amount
  FROM ledger.v_seats s JOIN ledger.segments g ON g.event = s.event AND g.segment = s.segment
  LEFT JOIN ledger.sales x ON x.event = s.event AND x.seat = s.seat AND x.ended_seq IS NULL
       AND x.seat NOT IN (SELECT w.seat FROM ledger.write_offs w WHERE w.event = @event)
 WHERE s.event = @event AND s.state <> ledger.seat_state('available') GROUP BY 1, 2, 3 ORDER BY 1, 2, 3;

-- name: LimitsKeyInsert :exec
INSERT INTO ledger.limits_key(mark) VALUES (sqlc.arg(mark)) ON CONFLICT (one) DO NOTHING;

-- name: LimitsKey :one
SELECT mark FROM ledger.limits_key;

-- name: LimitsKeySet :exec
UPDATE ledger.limits_key SET mark = sqlc.arg(mark);

-- name: CanOpenSessions :one
SELECT current_user::text AS name, has_table_privilege('ledger.sess', 'INSERT')::boolean AS allowed;

-- name: LimitsKeyMarks :one
SELECT mark, last_marks FROM ledger.limits_key;

-- Changes no row if another node has recorded unrelated keys since the caller read the row.
-- name: LimitsKeyRecord :execrows
INSERT INTO ledger.limits_key AS k (mark, last_marks)
VALUES ((sqlc.arg(marks)::bytea[])[1], sqlc.arg(marks)::bytea[])
    ON CONFLICT (one) DO UPDATE SET last_marks = excluded.last_marks
    WHERE k.last_marks = sqlc.arg(read)::bytea[] OR k.last_marks && excluded.last_marks;
