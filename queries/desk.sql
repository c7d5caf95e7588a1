-- The box office: payments, tills and guest lists. OFFSET 0 forces a lookup by key.

-- name: OrdersLock :many
SELECT state FROM ledger.orders WHERE id = ANY (@ids::uuid[]) ORDER BY id FOR NO KEY UPDATE;

-- Starts the first payment attempt of each order, and returns the number started.
-- name: PaymentsBegin :one
SELECT count(*) FILTER (WHERE ledger.payment_begin(o.id, 1, @until::timestamptz, @now::timestamptz) = 1)::int
  FROM (SELECT unnest(@ids::uuid[]) AS id ORDER BY 1) o;

-- name: OrdersWaive :exec
SELECT ledger.orders_waive(@ids::uuid[]);

-- name: PaymentsInsert :exec
INSERT INTO ledger.payments(id, order_id, attempt, provider, provider_ref, pay_url, key, amount, currency, state)
SELECT unnest(@ids::uuid[]), unnest(@orders::uuid[]), unnest(@attempts::int[]), @provider::text, unnest(@refs::text[]),
       '', @key::uuid, unnest(@amounts::bigint[]), @currency::text, @state::text
ON CONFLICT DO NOTHING;

-- name: DeskPaymentsInsert :exec
INSERT INTO ledger.desk_payments(payment, person, method, amount, waived, reference, at)
SELECT unnest(@payments::uuid[]), @person::text, @method::text, unnest(@amounts::bigint[]), unnest(@waived::bigint[]),
       @reference::text, @at::timestamptz;

-- name: BusinessDaySpan :one
SELECT ledger.business_day_end(sqlc.arg(day)::date - 1)::timestamptz AS begins,
       ledger.business_day_end(sqlc.arg(day)::date)::timestamptz AS ends;

-- Returns box office sales and refunds, each with its total on the box office account. A refund has negative figures,
-- and is attributed to the person whose API key decided it.
-- name: TillEntries :many
SELECT e.at::timestamptz AS at, e.person::text AS person, e.method::text AS method, e.reference::text AS reference,
       e.order_id::uuid AS order_id, e.amount::bigint AS amount, e.waived::bigint AS waived,
       e.tickets::bigint AS tickets, o.event, o.currency,
       (SELECT coalesce(sum(CASE '1100:desk' WHEN t.debit THEN t.amount WHEN t.credit THEN -t.amount END), 0)
          FROM ledger.transfers t WHERE t.source = e.source)::bigint AS posted
  FROM (SELECT d.at, d.person, d.method, d.reference, p.order_id, d.amount, d.waived,
               (SELECT count(*) FROM ledger.order_lines l WHERE l.order_id = p.order_id) AS tickets,
               'payment_event:desk:capture:' || p.provider_ref AS source
          FROM ledger.desk_payments d,
               LATERAL (SELECT x.order_id, x.provider_ref FROM ledger.payments x WHERE x.id = d.payment OFFSET 0) p
         WHERE d.at >= sqlc.arg(begins)::timestamptz AND d.at < sqlc.arg(ends)::timestamptz
         UNION ALL
        SELECT r.created_at,
               coalesce((SELECT k.person FROM ledger.api_keys k WHERE k.name = r.actor AND r.mass IS NULL), ''),
               s.method, s.reference, r.order_id, -r.amount, 0,
               -(SELECT count(*) FROM ledger.order_lines l WHERE l.order_id = r.order_id AND l.refund = r.id),
               'refund:' || r.id
          FROM ledger.refunds r,
               LATERAL (SELECT x.method, x.reference FROM ledger.desk_payments x WHERE x.payment = r.payment OFFSET 0) s
         WHERE r.created_at >= sqlc.arg(begins)::timestamptz AND r.created_at < sqlc.arg(ends)::timestamptz) e,
       LATERAL (SELECT x.event, x.currency FROM ledger.orders x WHERE x.id = e.order_id OFFSET 0) o
 ORDER BY 1, 5;

-- Serializes the commits of an event's guest lists.
-- name: GuestsLock :exec
SELECT pg_advisory_xact_lock(hashtextextended('ticketrush/guests', @event::bigint));

-- name: GuestListClaim :one
SELECT pg_try_advisory_lock(hashtextextended(sqlc.arg(list)::uuid::text, 0))::boolean;

-- name: GuestsInsert :exec
INSERT INTO ledger.guests(order_id, position, name, email, note, event, list, fingerprint)
SELECT unnest(@orders::uuid[]), generate_subscripts(@orders::uuid[], 1), unnest(@names::text[]),
       '', unnest(@notes::text[]), @event::int, @list::uuid, @fingerprint::uuid;

-- Returns an event's guests with their remaining seats. waiting lists their tickets that are not checked in, entered
-- the others, and entered_at the Unix time of each one's latest entry.
-- name: Guests :many
SELECT g.order_id, g.list, g.fingerprint, g.name, g.email, g.note,
       (SELECT b.sealed FROM ledger.contacts b WHERE b.order_id = g.order_id)::bytea AS contact,
       ARRAY(SELECT l.seat FROM ledger.order_lines l WHERE l.order_id = g.order_id AND l.refund IS NULL
              ORDER BY l.seat)::bigint[] AS seats,
       (SELECT min(l.type) FROM ledger.order_lines l WHERE l.order_id = g.order_id)::smallint AS type,
       n.arrived::int AS arrived, coalesce(n.waiting, '{}')::uuid[] AS waiting,
       coalesce(n.entered, '{}')::uuid[] AS entered, coalesce(n.entered_at, '{}')::bigint[] AS entered_at
  FROM ledger.guests g,
       LATERAL (SELECT count(*) FILTER (WHERE t.checked_in) AS arrived,
                       array_agg(t.id ORDER BY t.seat) FILTER (WHERE NOT t.checked_in) AS waiting,
                       array_agg(t.id ORDER BY t.seat) FILTER (WHERE t.checked_in) AS entered,
                       array_agg((SELECT coalesce(floor(extract(epoch FROM max(s.at))), 0) FROM ledger.v_door_scans s
                                   WHERE s.event = g.event AND NOT s.rehearsal AND s.seat = t.seat AND NOT s.exit)
                                 ORDER BY t.seat) FILTER (WHERE t.checked_in) AS entered_at
                  FROM (SELECT x.id, x.seat, x.voided_at, ledger.checked_in(x.order_id, x.seat) AS checked_in
                          FROM ledger.tickets x WHERE x.order_id = g.order_id OFFSET 0) t
                 WHERE t.voided_at IS NULL) n
 WHERE g.event = @event ORDER BY g.list, g.position;

-- Returns an allocation's free seats in each segment, or for an area the number of free units.
-- name: FreePlaces :many
SELECT g.segment,
       ARRAY(SELECT s.seat FROM ledger.seats s
              WHERE NOT g.area AND s.event = g.event AND s.seat >= g.segment::bigint << 24
                AND s.seat < (g.segment + 1)::bigint << 24 AND s.state = ledger.seat_state('available')
                AND s.allocation = sqlc.arg(allocation)::smallint
                AND NOT EXISTS (SELECT 1 FROM ledger.quarantine q
                    WHERE q.event = s.event AND q.seat = s.seat AND q.resolution IS NULL))::bigint[] AS seats,
       (CASE WHEN NOT g.area THEN 0
             WHEN sqlc.arg(allocation)::smallint = 0
                 THEN greatest(0, ledger.quarantine_room(g.event, g.segment, ledger.seat_state('held'))
                     + ledger.arriving(g.area, g.event, g.segment) - g.kept)
             ELSE coalesce((SELECT a.capacity - a.taken FROM ledger.area_allocations a WHERE a.event = g.event
                               AND a.segment = g.segment AND a.allocation = sqlc.arg(allocation)::smallint), 0)
        END)::int AS places
  FROM ledger.segments g WHERE g.event = @event ORDER BY g.segment;
